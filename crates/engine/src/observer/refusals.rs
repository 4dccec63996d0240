//! Decides whether a rule of its release predicts the refusal with which a process exits. Only then is the exit by design.

use node::{DirectoryRefusal, ExitReason, StartRefusal};
use records::feature::METADATA_VERSION;
use releases::raft::VoterRecords;
use world::DownReason;

use super::activation::{checkpoint_content, legacy_records, snapshot_voters};
use super::expected_bootstrap::latest_snapshot;
use super::feature_levels::{Levels, has_unsupported_level, level_in};
use super::machine_observer::MachineObserver;
use super::machine_state::MachineState;
use super::stored_voters::voters_in;

impl MachineObserver<'_> {
    /// The reason of an exit, given the one that the process has reported. `levels` are those of the logs.
    pub(super) fn examine_refusal(
        &self,
        state: &MachineState,
        reported: ExitReason,
        levels: &[Levels],
    ) -> ExitReason {
        if self.refuses_dynamic_quorum(state, reported) {
            return ExitReason::DynamicQuorum;
        }
        let refuses_own_files = match reported {
            ExitReason::Directories => self.has_unreadable_identity(),
            ExitReason::BootstrapFiles => {
                let release = self.machine.started_rules().release;
                let formatters = self.observer.disks.formatters.get(&self.id);
                formatters.is_some_and(|all| all.iter().eq([&release]))
            }
            ExitReason::LevelTooOld | ExitReason::LevelTooNew => !self.has_foreign_level(levels),
            _ => false,
        };
        // After a change from outside, the files are not the node's own.
        if refuses_own_files && self.observer.disks.damage_of(self.id).is_empty() {
            return ExitReason::DamagedFile;
        }
        reported
    }

    /// A release without dynamic quorums first misses `controller.quorum.voters`. With that setting, it fails at the first voters record.
    fn refuses_dynamic_quorum(&self, state: &MachineState, reported: ExitReason) -> bool {
        let machine = self.machine;
        if machine.started_rules().raft.voter_records != VoterRecords::Unsupported {
            return false;
        }
        let has_voters_record = || {
            let in_snapshot = |id| snapshot_voters(machine, id).is_some();
            state.voters.offset().is_some() || latest_snapshot(machine).is_some_and(in_snapshot)
        };
        match reported {
            ExitReason::Raft => has_voters_record(),
            ExitReason::Configuration => {
                let mut committed = self.observer.invariants.logs().committed().iter();
                machine.started_config().server().quorum_voters.is_empty()
                    && (has_voters_record() || committed.any(|batch| voters_in(batch).is_some()))
            }
            _ => false,
        }
    }

    fn has_unreadable_identity(&self) -> bool {
        use DirectoryRefusal::{MetadataDirectoryUnreadable, NoClusterId, NoNodeId, NoneReadable};
        let Some(DownReason::Refused(StartRefusal::Directories(refusal))) =
            self.machine.down_reason()
        else {
            return false;
        };
        match refusal {
            NoneReadable { unreadable } => !unreadable.is_empty(),
            MetadataDirectoryUnreadable { .. } | NoNodeId { .. } | NoClusterId { .. } => true,
            _ => false,
        }
    }

    /// Whether a log or a bootstrap file has a level that the release's tables rule out.
    fn has_foreign_level(&self, levels: &[Levels]) -> bool {
        let (machine, rules) = (self.machine, self.machine.started_rules());
        let zero_checkpoint = raft_log::checkpoint::BOOTSTRAP_SNAPSHOT_ID;
        let records = [
            legacy_records(machine),
            checkpoint_content(machine, zero_checkpoint).1,
        ];
        let formatted: Levels = records.iter().flatten().filter_map(level_in).collect();
        let has_too_old_level = |levels: &Levels, minimum: i16| {
            let mut levels = levels.iter();
            levels.any(|(feature, level)| feature == METADATA_VERSION && *level < minimum)
        };
        has_too_old_level(&formatted, rules.features.minimum_bootstrap.0)
            || levels.iter().chain([&formatted]).any(|levels| {
                has_unsupported_level(levels, rules)
                    || has_too_old_level(levels, rules.features.minimum_supported.0)
            })
    }
}
