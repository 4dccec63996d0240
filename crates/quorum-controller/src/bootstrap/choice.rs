//! Which file holds the bootstrap records of a new cluster: the central choice of KIP-1170.

use releases::BootstrapRules;
use releases::bootstrap::{BothFiles, MissingFile, ZeroCheckpointUse};

/// Whether a node has the legacy file, `bootstrap.checkpoint`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LegacyFile {
    Absent,
    Present,
}

/// What a node has as its zero checkpoint, the snapshot at offset 0 and epoch 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ZeroCheckpoint {
    Absent,
    /// It has only control records, such as the initial voters.
    WithoutMetadata,
    WithMetadata,
}

/// What a controller with an empty log does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Choice {
    /// It writes the records of the legacy file.
    LegacyFile,
    /// It writes the records of the zero checkpoint.
    ZeroCheckpoint,
    /// It writes the records of the zero checkpoint, and warns that there is a legacy file too.
    ZeroCheckpointWithWarning,
    /// It takes the records of the zero checkpoint for committed state, and writes nothing.
    NothingToWrite,
    /// It writes the release's default records.
    Default,
    /// It starts and votes, and exits when it becomes active.
    ExitAtActivation,
    /// It does not start, because neither file has records.
    RefuseMissingFile,
    /// It does not start, because both files have records.
    RefuseBothFiles,
}

/// Chooses the source of the bootstrap records. KIP-1170 names four states of a disk:
///
/// | state | legacy file | zero checkpoint | the KIP | up to 4.2 | 4.3 | 4.4 |
/// |--:|---|---|---|---|---|---|
/// | 1 | present | absent | legacy file | legacy file | legacy file | legacy file |
/// | 2 | present | without metadata | legacy file | legacy file | legacy file | legacy file |
/// | 3 | absent | with metadata | zero checkpoint | nothing to write | default | zero checkpoint |
/// | 4 | present | with metadata | zero checkpoint, and a warning | nothing to write | legacy file | zero checkpoint |
///
/// The KIP does not name the state in which neither file has records.
pub fn choose(
    rules: &BootstrapRules,
    legacy: LegacyFile,
    zero_checkpoint: ZeroCheckpoint,
) -> Choice {
    use ZeroCheckpoint::{Absent, WithMetadata, WithoutMetadata};
    use ZeroCheckpointUse::{CommittedState, Discarded, IsBootstrap, ReplacesSource};

    match (legacy, zero_checkpoint) {
        // States 1 and 2.
        (LegacyFile::Present, Absent | WithoutMetadata) => Choice::LegacyFile,
        // State 3.
        (LegacyFile::Absent, WithMetadata) => match (rules.zero_checkpoint, rules.missing_file) {
            (ReplacesSource | IsBootstrap, _) => Choice::ZeroCheckpoint,
            (CommittedState, _) => Choice::NothingToWrite,
            (Discarded, MissingFile::Default) => Choice::Default,
            // The start sees the records, so only the activation can miss them.
            (Discarded, MissingFile::RefusedAtActivation | MissingFile::RefusedAtStart) => {
                Choice::ExitAtActivation
            }
        },
        // State 4.
        (LegacyFile::Present, WithMetadata) => match (rules.both_files, rules.zero_checkpoint) {
            (BothFiles::Refused, _) => Choice::RefuseBothFiles,
            (BothFiles::ZeroCheckpoint | BothFiles::LegacyFile, CommittedState) => {
                Choice::NothingToWrite
            }
            (BothFiles::LegacyFile, ReplacesSource | IsBootstrap | Discarded)
            | (BothFiles::ZeroCheckpoint, Discarded) => Choice::LegacyFile,
            (BothFiles::ZeroCheckpoint, ReplacesSource) => Choice::ZeroCheckpoint,
            (BothFiles::ZeroCheckpoint, IsBootstrap) => Choice::ZeroCheckpointWithWarning,
        },
        (LegacyFile::Absent, Absent | WithoutMetadata) => match rules.missing_file {
            MissingFile::Default => Choice::Default,
            MissingFile::RefusedAtActivation => Choice::ExitAtActivation,
            MissingFile::RefusedAtStart => Choice::RefuseMissingFile,
        },
    }
}

/// The callback with which raft hands the zero checkpoint to the controller.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Callback {
    LoadSnapshot,
    LoadBootstrap,
}

/// What the controller does with the zero checkpoint before it knows the content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Handling {
    /// It closes the file unread, so a damaged one does no harm.
    Discard,
    /// It replays the file like any other snapshot.
    Replay,
    /// It reads the file, and lets [`choose`] decide.
    Read,
}

pub(crate) fn handling(rules: &BootstrapRules, callback: Callback) -> Handling {
    use ZeroCheckpointUse::{CommittedState, Discarded, IsBootstrap, ReplacesSource};

    match (callback, rules.zero_checkpoint) {
        (Callback::LoadSnapshot, CommittedState | Discarded | ReplacesSource) => Handling::Replay,
        (Callback::LoadBootstrap, Discarded) => Handling::Discard,
        (Callback::LoadSnapshot, IsBootstrap)
        | (Callback::LoadBootstrap, CommittedState | ReplacesSource | IsBootstrap) => {
            Handling::Read
        }
    }
}

#[cfg(test)]
mod tests {
    use releases::Release;

    use super::*;

    #[test]
    fn each_release_chooses_as_the_table_says() {
        use Choice::{Default, LegacyFile as Legacy, NothingToWrite, ZeroCheckpoint as Zero};
        let states = [
            (LegacyFile::Present, ZeroCheckpoint::Absent),
            (LegacyFile::Present, ZeroCheckpoint::WithoutMetadata),
            (LegacyFile::Absent, ZeroCheckpoint::WithMetadata),
            (LegacyFile::Present, ZeroCheckpoint::WithMetadata),
            (LegacyFile::Absent, ZeroCheckpoint::WithoutMetadata),
        ];
        for (release, expected) in [
            (
                Release::Kip1170,
                [
                    Legacy,
                    Legacy,
                    Zero,
                    Choice::ZeroCheckpointWithWarning,
                    Default,
                ],
            ),
            (
                Release::V4_2_2,
                [Legacy, Legacy, NothingToWrite, NothingToWrite, Default],
            ),
            (Release::V4_3_1, [Legacy, Legacy, Default, Legacy, Default]),
            (Release::V4_4_0, [Legacy, Legacy, Zero, Zero, Default]),
        ] {
            let rules = release.rules().bootstrap;
            let choices = states.map(|(legacy, zero)| choose(&rules, legacy, zero));
            assert_eq!(choices, expected, "{release}");
        }
    }
}
