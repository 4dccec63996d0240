//! The strict properties of a process: EXIT-1, EXIT-2, DUR-3, SNAP-5, SNAP-6, and a part of FEAT-1.

use std::collections::BTreeMap;

use determinism::Time;
use invariants::{Breach, Observed, StrictProperty};
use node::{Callback, ExitReason, Lifecycle, Node};
use raft::{Assertion, Role};
use raft_log::batch::MAX_BATCH_SIZE_BYTES;
use records::control::ControlRecord;
use records::feature::{METADATA_VERSION, UnstableFeatureVersions};
use records::metadata::MetadataRecord;

use super::log_reader;
use super::look::Look;
use super::notes::Causes;
use super::seen::Seen;

/// Time between two looks at what changes slowly. Bounds count looks, so a process has no less time because it was paused.
const LOOK: Time = Time::from_secs(1);
/// Raft cleans its log once a minute.
const LOOKS_UNTIL_CLEANED: u64 = 130;

impl Look<'_> {
    fn report(&mut self, property: StrictProperty, breach: Breach) {
        self.notes.report(self.now, self.id, property, breach);
    }

    fn causes(&mut self) -> Option<&mut Causes> {
        Some(self.notes.causes.as_mut()?.entry(self.id).or_default())
    }

    fn has_disk_fault(&mut self) -> bool {
        let errors = self.machine.disk().errors();
        self.causes()
            .is_some_and(|causes| causes.is_damaged || causes.earlier_errors != errors)
    }

    /// After a process has ended, or has not started.
    pub(super) fn exit(&mut self) {
        let (has_disk_fault, errors) = (self.has_disk_fault(), self.machine.disk().errors());
        let Some(causes) = self.causes() else { return };
        (causes.earlier_errors, causes.has_met_bug) = (errors, false);
        let (Some(reason), Some(down)) = (self.machine.exit_reason(), self.machine.down()) else {
            return;
        };
        let has_cause = match reason {
            _ if has_disk_fault => true,
            // Any long outage of the quorum or the network causes it.
            ExitReason::BrokerRegistration => true,
            ExitReason::LevelTooNew | ExitReason::LevelTooOld => self.has_unsupported_level(),
            // Kafka allows no segment that is smaller than a batch, except through an internal config.
            ExitReason::BatchTooLarge => {
                self.machine
                    .started_config()
                    .server()
                    .metadata_log
                    .segment_bytes
                    < MAX_BATCH_SIZE_BYTES as i32
            }
            ExitReason::Assertion(assertion) => self.is_documented(assertion),
            _ => false,
        };
        if !has_cause {
            let unmet = format!("it exits without an injected cause: {down}");
            self.report(
                StrictProperty::NoExit,
                Breach::ProcessExits { reason, unmet },
            );
        }
    }

    /// The exits of Kafka that `docs/findings` describes, each only where its precondition holds.
    fn is_documented(&self, assertion: Assertion) -> bool {
        let is_restarted = self.machine.starts() > 1;
        let replica = self.machine.last_node().map(Node::replica);
        let has_voter_sets = replica.is_some_and(|replica| replica.log_kraft_version() > 0);
        let is_new = replica.is_some_and(|replica| replica.voters().voter_keys().next().is_none());
        let stands_in_its_last_epoch = replica.is_some_and(|replica| {
            replica.role() == Role::Candidate
                && replica
                    .log()
                    .batches()
                    .next_back()
                    .is_some_and(|last| last.leader_epoch() == replica.epoch())
        });
        let raft = &self.machine.started_rules().raft;
        match assertion {
            Assertion::IsFollower | Assertion::LeaderIsConsistent => is_restarted,
            Assertion::ResponderIsVoter => has_voter_sets,
            Assertion::LeaderHasEndpoints => has_voter_sets || is_new || self.quorum_is_dynamic(),
            Assertion::RequestIsValid if stands_in_its_last_epoch => is_restarted,
            Assertion::IsNotLeader | Assertion::RequestIsValid => {
                is_restarted && raft.pre_vote == releases::raft::PreVote::Absent
            }
            _ => false,
        }
    }

    /// A replica that is behind does not know it yet.
    fn quorum_is_dynamic(&self) -> bool {
        let committed = self.notes.invariants.logs().committed().iter();
        let mut records = committed
            .filter(|batch| batch.is_control())
            .flat_map(|batch| batch.control_records().unwrap_or_default());
        records.any(|record| matches!(record, ControlRecord::KRaftVoters(_)))
    }

    /// Whether any log ever had a feature level that is too new for the release. A roll can race with an upgrade.
    fn has_unsupported_level(&self) -> bool {
        let supported = self
            .machine
            .started_rules()
            .features
            .supported_features(UnstableFeatureVersions::Disabled);
        let own = log_reader::batches(self.machine);
        let committed = self
            .notes
            .invariants
            .logs()
            .committed()
            .iter()
            .map(|batch| &**batch);
        committed
            .chain(&own)
            .flat_map(invariants::records)
            .any(|record| match record.record {
                MetadataRecord::FeatureLevel(it) => {
                    supported
                        .iter()
                        .find(|(name, _)| *name == it.name)
                        .map_or(0, |(_, range)| range.max)
                        < it.feature_level
                }
                _ => false,
            })
    }

    pub(super) fn strict(&mut self, seen: &mut Seen, node: &Node) {
        if self.machine.node().is_none() || self.machine.is_halting() {
            return;
        }
        self.renouncement(seen, node);
        self.use_of_snapshots(seen, node);
        if self.now >= seen.strict.next_look && !self.machine.is_paused() {
            seen.strict.next_look = self.now + LOOK;
            if !self.has_disk_fault() {
                self.features_are_current(node);
                self.voters_and_epochs(seen, node);
                self.snapshots_continue(seen, node);
                self.cleaning_continues(seen, node);
            }
        }
    }

    fn renouncement(&mut self, seen: &Seen, node: &Node) {
        let (Some(epoch), Some(controller)) = (seen.claimed, node.controller()) else {
            return;
        };
        let still_leads = node.replica().role() == Role::Leader
            && node.epoch() == epoch
            && node.lifecycle() == Lifecycle::Running;
        if controller.claim_epoch().is_none()
            && still_leads
            && !self.has_disk_fault()
            && !self.causes().is_some_and(|causes| causes.has_met_bug)
        {
            let error = controller
                .faults()
                .last()
                .map_or("raft refused a write", |fault| &fault.text)
                .to_owned();
            self.report(
                StrictProperty::NoUnexpectedError,
                Breach::UnexpectedError { epoch, error },
            );
        }
    }

    fn use_of_snapshots(&mut self, seen: &mut Seen, node: &Node) {
        let (now, log) = (self.now, node.replica().log());
        let started = *seen.strict.started.get_or_insert(now);
        let latest = seen.deep.durable_checkpoint.filter(|id| id.offset > 0);
        if let Some(id) = latest {
            if let Some(causes) = self.causes() {
                causes.snapshot_since.get_or_insert(now);
            }
            if node
                .heard()
                .iter()
                .any(|(_, heard)| matches!(heard, Callback::Commit(0, _)))
            {
                self.report(
                    StrictProperty::SnapshotsAreUsed,
                    Breach::ListenerSkipsSnapshot { end: id.offset },
                );
            }
        }
        let was_empty = std::mem::replace(&mut seen.strict.has_empty_log, log.end_offset() == 0);
        if was_empty
            && log.end_offset() > 0
            && log.start_offset() == 0
            && let Some(leader) = node.replica().leader().filter(|leader| *leader != self.id)
            && let Some(since) = self
                .notes
                .causes
                .as_ref()
                .and_then(|all| all.get(&leader)?.snapshot_since)
            && since < started
        {
            self.report(
                StrictProperty::SnapshotsAreUsed,
                Breach::ReplicaSkipsSnapshot { leader },
            );
        }
    }

    /// A response may have the features of any earlier offset. The node itself must tell those of the records that it has loaded.
    fn features_are_current(&mut self, node: &Node) {
        let Some(loader) = node.loader().filter(|it| {
            !it.is_catching_up() && it.faults().is_empty() && it.next_event_at().is_none()
        }) else {
            return;
        };
        let (features, levels) = (loader.image().features(), &node.told_features().levels);
        let Some(version) = features.metadata_version() else {
            return;
        };
        let mut expected: BTreeMap<&str, i16> = features.levels().collect();
        expected.insert(METADATA_VERSION, version.0);
        // A wrong image is a violation of SNAP-3.
        if !levels
            .iter()
            .map(|(name, level)| (name.as_str(), *level))
            .eq(expected)
        {
            let epoch = Some(loader.provenance().last_contained_offset);
            self.check(Observed::ToldFeatures { epoch, levels });
        }
    }

    fn voters_and_epochs(&mut self, seen: &mut Seen, node: &Node) {
        let (replica, log) = (node.replica(), node.replica().log());
        let mut stored: Vec<i32> = seen
            .voters
            .current(self.machine)
            .iter()
            .map(|key| key.id.0)
            .collect();
        let mut known: Vec<i32> = replica.voters().voter_keys().map(|key| key.id.0).collect();
        stored.sort_unstable();
        known.sort_unstable();
        if known != stored {
            self.report(
                StrictProperty::MemoryMatchesLog,
                Breach::VotersNotStored { known, stored },
            );
        }
        let held = self.notes.invariants.logs().of(self.id);
        let epoch_of = |offset| Some((offset, held?.batch_at(offset)?.batch.leader_epoch()));
        let ends = [log.start_offset(), log.end_offset() - 1]
            .into_iter()
            .filter(|offset| (log.start_offset()..log.end_offset()).contains(offset));
        let wrong = ends
            .filter_map(epoch_of)
            .find(|(offset, epoch)| log.epochs().epoch_at(*offset) != Some(*epoch));
        if let Some((offset, epoch)) = wrong {
            self.report(
                StrictProperty::MemoryMatchesLog,
                Breach::EpochsIncomplete { offset, epoch },
            );
        }
    }

    fn snapshots_continue(&mut self, seen: &mut Seen, node: &Node) {
        let Some(loader) = node.loader().filter(|loader| !loader.is_catching_up()) else {
            return;
        };
        let (log, position) = (
            node.replica().log(),
            loader.provenance().last_contained_offset,
        );
        let (latest, before) = (
            log.latest_snapshot_id(),
            std::mem::replace(&mut seen.strict.loaded, position),
        );
        let known = seen.strict.since_snapshot.filter(|(id, ..)| *id == latest);
        let (_, from, looks) = known.unwrap_or((latest, position, 0));
        seen.strict.since_snapshot = Some((latest, from, looks + 1));
        let settings = &node.config().server().metadata_log;
        let (max_bytes, max_ms) = (
            settings.max_record_bytes_between_snapshots.unsigned_abs(),
            settings.max_snapshot_interval_ms.unsigned_abs(),
        );
        let may_be_late = max_ms > 0 && looks * LOOK.as_millis() > 2 * max_ms;
        if node.next_at(node::Thread::Snapshots) != Time::MAX
            || (!may_be_late && log.size() <= 2 * max_bytes)
        {
            return;
        }
        let since = log
            .batches()
            .rev()
            .take_while(|batch| batch.base_offset() > from);
        let since: Vec<_> = since
            .filter(|batch| batch.last_offset() <= position && !batch.is_control())
            .collect();
        let has_new_records = since
            .first()
            .is_some_and(|batch| batch.last_offset() > before);
        let bytes: u64 = since.iter().map(|batch| batch.size() as u64).sum();
        // Only a new record triggers a snapshot.
        if bytes > 2 * max_bytes || (may_be_late && has_new_records) {
            self.report(
                StrictProperty::SnapshotsContinue,
                Breach::SnapshotOverdue {
                    bytes,
                    millis: looks * LOOK.as_millis(),
                },
            );
        }
    }

    fn cleaning_continues(&mut self, seen: &mut Seen, node: &Node) {
        let log = node.replica().log();
        let is_too_large = u64::try_from(node.config().server().metadata_log.max_retention_bytes)
            .is_ok_and(|max| log.size() > max);
        let is_due = is_too_large
            && log.snapshot_ids().nth(1).is_some()
            && node.replica().high_watermark().is_some();
        let before = seen.strict.uncleaned;
        seen.strict.uncleaned = log.earliest_snapshot_id().filter(|_| is_due).map(|id| {
            (
                id,
                before
                    .filter(|(old, _)| *old == id)
                    .map_or(0, |(_, looks)| looks + 1),
            )
        });
        if let Some((id, LOOKS_UNTIL_CLEANED)) = seen.strict.uncleaned {
            self.report(
                StrictProperty::SnapshotsContinue,
                Breach::CleaningOverdue { end: id.offset },
            );
        }
    }
}
