//! The disks on which the matrix starts servers.

use releases::Release;

/// A row of the matrix.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Disk {
    FormattedBy(Release),
    InState(DirectoryState),
}

impl Disk {
    pub(super) fn formatter(self) -> Option<Release> {
        match self {
            Disk::FormattedBy(release) => Some(release),
            Disk::InState(_) => None,
        }
    }

    pub(super) fn label(self) -> String {
        match self {
            Disk::FormattedBy(release) => format!("formatted by {release}"),
            Disk::InState(state) => format!("state {}", state.number()),
        }
    }
}

/// Two metadata.versions that `server` supports: one for `bootstrap.checkpoint` (the legacy file), and one for the zero checkpoint.
pub(super) fn metadata_versions(server: Release) -> [&'static str; 2] {
    if server >= Release::V3_9_0 {
        ["3.8-IV0", "3.9-IV0"]
    } else {
        ["3.6-IV2", "3.7-IV4"]
    }
}

/// KIP-1170's directory states: combinations of the legacy file (`bootstrap.checkpoint`) and the zero checkpoint (snapshot at offset 0).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DirectoryState {
    Neither,
    LegacyOnly,
    /// The legacy file, and a zero checkpoint with control records only.
    LegacyAndControl,
    /// A zero checkpoint with metadata records.
    ZeroOnly,
    /// The legacy file and a zero checkpoint, both with metadata records.
    Both,
}

impl DirectoryState {
    pub(super) const ALL: [DirectoryState; 5] = [
        DirectoryState::Neither,
        DirectoryState::LegacyOnly,
        DirectoryState::LegacyAndControl,
        DirectoryState::ZeroOnly,
        DirectoryState::Both,
    ];

    /// The state's number in KIP-1170; 0 for `Neither`, which the KIP does not list.
    pub(super) fn number(self) -> u8 {
        self as u8
    }

    /// Names the files of this state, with the metadata.versions that they hold for `server`.
    pub(super) fn describe_files(self, server: Release) -> String {
        let [legacy, zero] = metadata_versions(server);
        let legacy = format!("bootstrap.checkpoint ({legacy})");
        let zero = format!("zero checkpoint with metadata records ({zero})");
        match self {
            DirectoryState::Neither => "neither file".to_owned(),
            DirectoryState::LegacyOnly => format!("{legacy} only"),
            DirectoryState::LegacyAndControl => {
                format!("{legacy}, zero checkpoint without metadata records")
            }
            DirectoryState::ZeroOnly => format!("{zero} only"),
            DirectoryState::Both => format!("{legacy} and {zero}"),
        }
    }

    pub(super) fn has_legacy_file(self) -> bool {
        matches!(self, Self::LegacyOnly | Self::LegacyAndControl | Self::Both)
    }
}
