use disk::{Disk, SharedFiles};
use raft_log::batch::Batch;
use raft_log::log::MetadataLog;
use records::build::Schemas;
use records::control::{ControlRecord, VotersRecord};
use records::{NodeId, ReplicaKey};
use releases::raft::{VoterRecords, VotersAfterTruncation};
use releases::{Rules, Safeguard};

use crate::history::LogHistory;
use crate::{
    Address, Endpoints, ListenerName, RaftFault, SupportedVersionRange, VoterNode, VoterSet,
};

/// The voter sets and levels of kraft.version in the control records of the local snapshot and log. They may be
/// uncommitted.
///
/// This state always covers the whole log. It is updated at startup, after every append, after a truncation, and
/// when a snapshot replaces the log.
///
/// Source: `4.4:raft/…/internals/KRaftControlRecordStateMachine.java`.
#[derive(Clone, Debug)]
pub(crate) struct PartitionState {
    static_voters: VoterSet,
    voters: LogHistory<VoterSet>,
    kraft_versions: LogHistory<i16>,
    next_offset: i64,
    allows_any_voter_change: Safeguard,
    voter_records: VoterRecords,
    schemas: Schemas,
}

/// Whether data batches are decoded to detect corruption.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DataCheck {
    Decode,
    Skip,
}

/// The value of `PartitionState::next_offset` before the first read.
const STARTING_NEXT_OFFSET: i64 = -1;

const NEWEST_KRAFT_VERSION: i16 = 1;

/// Whether a custom Kafka build may have written this batch. `Schemas::Declared` includes the record types of all custom builds.
fn may_be_from_custom_build(batch: &Batch) -> bool {
    Schemas::Declared.has_new_records() && batch.data_records_in(Schemas::Declared).is_ok()
}

impl PartitionState {
    pub(crate) fn new(static_voters: VoterSet, rules: &Rules) -> Self {
        PartitionState {
            static_voters,
            voters: LogHistory::default(),
            kraft_versions: LogHistory::default(),
            next_offset: STARTING_NEXT_OFFSET,
            allows_any_voter_change: rules.safeguards.any_voters_record,
            voter_records: rules.raft.voter_records,
            schemas: Schemas::for_features(rules.features),
        }
    }

    /// Reads the parts of the snapshot and the log that were not read before.
    pub(crate) fn update_state(
        &mut self,
        log: &mut MetadataLog,
        disk: &mut dyn Disk,
    ) -> Result<(), RaftFault> {
        // Only the files read at startup can be corrupt, so later appends are not checked for corruption.
        let data_check = if self.next_offset == STARTING_NEXT_OFFSET {
            DataCheck::Decode
        } else {
            DataCheck::Skip
        };
        self.maybe_load_snapshot(log, disk)?;
        while log.end_offset() > self.next_offset {
            let batches = log.read(self.next_offset, u64::MAX)?;
            if batches.is_empty() {
                // There is an empty segment after a gap. Kafka would read there forever.
                return Err(RaftFault::EndlessRead {
                    next_offset: self.next_offset,
                    end_offset: log.end_offset(),
                });
            }
            let handled_count = match data_check {
                DataCheck::Decode => self.handle_shared_prefix(&batches, &disk.shared_files())?,
                DataCheck::Skip => 0,
            };
            for batch in &batches[handled_count..] {
                self.handle_batch(batch, None, data_check)?;
                self.next_offset = batch.next_offset();
            }
        }
        Ok(())
    }

    /// Handles the leading batches that are stored in `shared`, the file contents that simulated disks share. The validation of their
    /// records is cached there, so only control batches and invalid batches are replayed. Returns the number of batches handled.
    fn handle_shared_prefix(
        &mut self,
        batches: &[Batch],
        shared: &SharedFiles,
    ) -> Result<usize, RaftFault> {
        struct BatchesToReplay(Vec<Batch>);
        let Some((count, bytes)) = shared.join(batches.iter().map(Batch::bytes)) else {
            return Ok(0);
        };
        let to_replay = shared.cached(&bytes, (), || {
            let to_replay = batches[..count]
                .iter()
                .filter(|batch| !batch.is_valid_data());
            BatchesToReplay(to_replay.cloned().collect())
        });
        for batch in &to_replay.0 {
            self.handle_batch(batch, None, DataCheck::Decode)?;
        }
        self.next_offset = batches[count - 1].next_offset();
        Ok(count)
    }

    fn maybe_load_snapshot(
        &mut self,
        log: &mut MetadataLog,
        disk: &mut dyn Disk,
    ) -> Result<(), RaftFault> {
        let is_first_read = self.next_offset == STARTING_NEXT_OFFSET;
        let needs_snapshot = is_first_read || self.next_offset < log.start_offset();
        let has_snapshot = log.latest_snapshot_id().is_some();
        let snapshot = if needs_snapshot {
            log.latest_snapshot(disk)?
        } else {
            None
        };
        match snapshot {
            Some(snapshot) => {
                self.kraft_versions.clear();
                self.voters.clear();
                // The records of the snapshot replace all entries before its end offset.
                let last_contained_offset = snapshot.last_contained_log_offset();
                for batch in snapshot
                    .control_batches_and_errors(&disk.shared_files())
                    .iter()
                {
                    let batch = batch.clone()?;
                    self.handle_batch(&batch, Some(last_contained_offset), DataCheck::Decode)?;
                }
                self.next_offset = last_contained_offset + 1;
            }
            // A log without a snapshot starts at 0, except in releases with the bug KAFKA-14240.
            None if is_first_read && !has_snapshot => self.next_offset = log.start_offset(),
            None if is_first_read => self.next_offset = 0,
            None => {}
        }
        Ok(())
    }

    fn handle_batch(
        &mut self,
        batch: &Batch,
        snapshot_last_offset: Option<i64>,
        data_check: DataCheck,
    ) -> Result<(), RaftFault> {
        if !batch.is_control() {
            // Kafka's raft thread also decodes data records, and terminates the process if it cannot read one.
            if data_check == DataCheck::Decode || may_be_from_custom_build(batch) {
                batch.shared_data_records_in(self.schemas)?;
            }
            return Ok(());
        }
        for (delta, record) in (0..).zip(batch.shared_control_records()?.iter()) {
            let offset = snapshot_last_offset.unwrap_or(batch.base_offset() + delta);
            match record {
                ControlRecord::KRaftVoters(_) | ControlRecord::KRaftVersion(_)
                    if self.voter_records == VoterRecords::Unsupported =>
                {
                    return Err(RaftFault::illegal(format!(
                        "the record at offset {offset} belongs to a dynamic quorum, which needs Kafka 3.9 or later"
                    )));
                }
                ControlRecord::KRaftVoters(voters) => {
                    let voters = voter_set_from_record(voters);
                    self.check_overlap(&voters)?;
                    self.voters.add_at(offset, voters)?;
                }
                ControlRecord::KRaftVersion(record) => {
                    if !(0..=NEWEST_KRAFT_VERSION).contains(&record.kraft_version) {
                        return Err(RaftFault::illegal(format!(
                            "kraft.version {} at offset {offset} is not known",
                            record.kraft_version
                        )));
                    }
                    self.kraft_versions.add_at(offset, record.kraft_version)?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Rejects a voter set that changes more than one voter at once, in releases before the fix of KAFKA-17973.
    fn check_overlap(&self, new_voters: &VoterSet) -> Result<(), RaftFault> {
        match self.voters.last() {
            Some((0.., last))
                if !self.allows_any_voter_change.is_present()
                    && !last.has_overlapping_majority(new_voters) =>
            {
                Err(RaftFault::illegal(format!(
                    "the voters {new_voters} differ from the voters {last} in more than one voter"
                )))
            }
            _ => Ok(()),
        }
    }

    /// Drops the entries from `end_offset` on. `rule` decides whether reading resumes there or at the old log end.
    pub(crate) fn truncate_new_entries(&mut self, end_offset: i64, rule: VotersAfterTruncation) {
        self.voters.truncate_new_entries(end_offset);
        self.kraft_versions.truncate_new_entries(end_offset);
        match rule {
            VotersAfterTruncation::ReadFromTheCut => {
                self.next_offset = self.next_offset.min(end_offset);
            }
            VotersAfterTruncation::ReadFromTheOldEnd => {}
        }
    }

    /// Only for an injected bug: like [`Self::truncate_new_entries`], but keeps the levels of kraft.version.
    pub(crate) fn truncate_only_voters(&mut self, end_offset: i64, rule: VotersAfterTruncation) {
        let kraft_versions = self.kraft_versions.clone();
        self.truncate_new_entries(end_offset, rule);
        self.kraft_versions = kraft_versions;
    }

    /// Removes the entries that a snapshot has made obsolete: those before the entry in effect at `offset`.
    pub(crate) fn truncate_old_entries(&mut self, offset: i64) {
        self.voters.truncate_old_entries(offset);
        self.kraft_versions.truncate_old_entries(offset);
    }

    /// The newest voter set, committed or not. If the log has none, it is the static voter set.
    pub(crate) fn last_voter_set(&self) -> &VoterSet {
        self.voters
            .last()
            .map_or(&self.static_voters, |(_, voters)| voters)
    }

    pub(crate) fn last_voter_set_entry(&self) -> Option<(i64, &VoterSet)> {
        self.voters.last()
    }

    /// The newest kraft.version, committed or not.
    pub(crate) fn last_kraft_version(&self) -> i16 {
        self.kraft_versions
            .last()
            .map_or(0, |(_, version)| *version)
    }

    /// The voter set that applies at an offset, if the log contains one.
    pub(crate) fn voter_set_at(&self, offset: i64) -> Option<&VoterSet> {
        self.voters.value_at_or_before(offset)
    }

    pub(crate) fn kraft_version_at(&self, offset: i64) -> i16 {
        self.kraft_versions
            .value_at_or_before(offset)
            .copied()
            .unwrap_or(0)
    }
}

/// Whether the voters are stored in the log and can be changed, which needs kraft.version 1.
pub(crate) fn is_reconfig_supported(kraft_version: i16) -> bool {
    kraft_version >= 1
}

pub(crate) fn voter_set_from_record(record: &VotersRecord) -> VoterSet {
    VoterSet::from_record(record.voters.iter().map(|voter| VoterNode {
        voter_key: ReplicaKey::new(NodeId(voter.voter_id), voter.voter_directory_id),
        listeners: Endpoints::new(voter.endpoints.iter().map(|endpoint| {
            let address = Address::new(&endpoint.host, endpoint.port);
            (ListenerName::normalised(&endpoint.name), address)
        })),
        supported_kraft_version: SupportedVersionRange {
            min: voter.kraft_version_feature.min_supported_version,
            max: voter.kraft_version_feature.max_supported_version,
        },
    }))
}

#[cfg(test)]
mod tests {
    use disk::MemDisk;
    use proptest::prelude::*;
    use raft_log::batch::BatchBuilder;
    use raft_log::log::LogConfig;
    use records::Uuid;
    use records::metadata::{NoOpRecord, VersionedRecord};
    use releases::Release;

    use super::*;
    use crate::control_batch;

    /// The voter set that contains node `i` if bit `i` of `bits` is set.
    fn voters(bits: u8) -> VoterSet {
        let ids = (0..8).filter(|id| bits & (1 << id) != 0);
        VoterSet::from_record(ids.map(|id| VoterNode {
            voter_key: ReplicaKey::new(NodeId(id), Uuid::from_bytes([id as u8 + 1; 16])),
            listeners: Endpoints::empty(),
            supported_kraft_version: SupportedVersionRange { min: 0, max: 1 },
        }))
    }

    struct Fixture {
        disk: MemDisk,
        log: MetadataLog,
        state: PartitionState,
        rule: VotersAfterTruncation,
    }

    impl Fixture {
        fn new(rule: VotersAfterTruncation) -> Self {
            let mut disk = MemDisk::new();
            let log = MetadataLog::open(&mut disk, "/metadata", LogConfig::default(), 0);
            let mut log = log.expect("an empty disk holds an empty log");
            let mut state = PartitionState::new(voters(0b111), &Release::V4_4_0.rules());
            let read = state.update_state(&mut log, &mut disk);
            read.expect("an empty log can be read");
            Fixture {
                disk,
                log,
                state,
                rule,
            }
        }

        fn append(&mut self, epoch: i32, batch: Batch) {
            let result = self
                .log
                .append_as_leader(&mut self.disk, &[batch], epoch, 0);
            result.expect("the batch follows the log");
            let read = self.state.update_state(&mut self.log, &mut self.disk);
            read.expect("the batch can be read");
        }

        fn append_voters(&mut self, epoch: i32, bits: u8) {
            let record = control_batch::voters(&voters(bits));
            let batch = control_batch::build(self.log.end_offset(), epoch, 0, &[record]);
            self.append(epoch, batch);
        }

        fn append_records(&mut self, epoch: i32, count: usize) {
            let mut builder = BatchBuilder::data(self.log.end_offset(), epoch, 0);
            for _ in 0..count {
                let record = VersionedRecord::new(0, NoOpRecord::default());
                builder.append_data(&record).expect("a record");
            }
            self.append(epoch, builder.finish());
        }

        fn truncate_to(&mut self, offset: i64) {
            let result = self.log.truncate_to(&mut self.disk, offset, 0);
            result.expect("nothing is committed");
            self.state.truncate_new_entries(offset, self.rule);
        }
    }

    /// Kafka loops forever on such a log (`maybeLoadLog` in `4.4:raft/…/internals/KRaftControlRecordStateMachine.java`).
    #[test]
    fn a_gap_before_an_empty_segment_is_an_endless_read() {
        let mut fixture = Fixture::new(VotersAfterTruncation::ReadFromTheCut);
        fixture.append_records(1, 3);
        let mut disk = fixture.disk;
        let name = "/metadata/00000000000000000100.log";
        disk.create(name).expect("there is no such file");
        let result = MetadataLog::open(&mut disk, "/metadata", LogConfig::default(), 0);
        let mut log = result.expect("both segments can be read");
        let mut state = PartitionState::new(voters(0b111), &Release::V4_4_0.rules());
        let read = state.update_state(&mut log, &mut disk);
        let (next_offset, end_offset) = (3, 100);
        assert_eq!(
            read,
            Err(RaftFault::EndlessRead {
                next_offset,
                end_offset
            })
        );
    }

    proptest! {
        /// Compares the incrementally updated state with a full scan of a model log. Any voter set may follow any other (KAFKA-17973).
        #[test]
        fn matches_a_full_replay_of_the_log(
            steps in proptest::collection::vec((0..6_u8, 1..=255_u8, 0..30_i64), 1..40),
        ) {
            let mut fixture = Fixture::new(VotersAfterTruncation::ReadFromTheCut);
            let mut voters_by_offset: Vec<Option<u8>> = Vec::new();
            let mut batch_starts: Vec<usize> = Vec::new();
            for (epoch, (kind, bits, offset)) in (1..).zip(steps) {
                match kind {
                    0..=2 => {
                        batch_starts.push(voters_by_offset.len());
                        fixture.append_voters(epoch, bits);
                        voters_by_offset.push(Some(bits));
                    }
                    3 => {
                        batch_starts.push(voters_by_offset.len());
                        let count = usize::from(bits % 4) + 1;
                        fixture.append_records(epoch, count);
                        voters_by_offset.resize(voters_by_offset.len() + count, None);
                    }
                    _ => {
                        // A log is truncated only between batches.
                        let end = batch_starts.iter().copied().find(|start| *start as i64 >= offset);
                        let end = end.unwrap_or(voters_by_offset.len());
                        batch_starts.retain(|start| *start < end);
                        voters_by_offset.truncate(end);
                        fixture.truncate_to(end as i64);
                    }
                }
                let expected = voters_by_offset.iter().flatten().last().map_or(0b111, |bits| *bits);
                prop_assert_eq!(fixture.state.last_voter_set(), &voters(expected));
                for at in 0..voters_by_offset.len() {
                    let expected = voters_by_offset[..=at].iter().flatten().last().map(|bits| voters(*bits));
                    prop_assert_eq!(fixture.state.voter_set_at(at as i64), expected.as_ref());
                }
            }
        }
    }

    #[test]
    fn kafka_misses_voters_appended_after_a_truncation() {
        for (rule, expected) in [
            (VotersAfterTruncation::ReadFromTheOldEnd, voters(0b111)),
            (VotersAfterTruncation::ReadFromTheCut, voters(0b011)),
        ] {
            let mut fixture = Fixture::new(rule);
            fixture.append_records(1, 5);
            fixture.truncate_to(0);
            fixture.append_voters(2, 0b011);
            assert_eq!(fixture.state.last_voter_set(), &expected, "{rule:?}");
            fixture.append_records(2, 9);
            assert_eq!(fixture.state.last_voter_set(), &expected, "{rule:?}");
        }
    }
}
