//! Predicts the metadata errors (hazards) that known Kafka bugs cause when a node replays its intact log at the next restart. A simulated
//! run checks only the leader's image, and so can miss these errors.

use std::collections::BTreeSet;

use image::loader::BatchLoader;
use image::parts::configs::TOPIC;
use image::{Delta, Dialect, MetadataImage, Provenance};
use invariants::is_topic_or_credential_deletion;
use raft_log::batch::Batch;
use records::OffsetAndEpoch;
use records::metadata::{MetadataRecord, RecordKind, VersionedRecord};
use releases::{KnownBug, Rules, SupportedConfigs};

use super::entity::Entity;
use super::relation::{Prefix, Relation};
use super::stored_log::{Snapshot, StoredLog};

pub(crate) const CONFIG_BUG: &str = KnownBug::CONFIG_OF_A_DELETED_TOPIC.id;
pub(crate) const SCRAM_BUG: &str = KnownBug::LOST_SCRAM_USERS.id;
pub(crate) const REPLAY_BUG: &str = KnownBug::KAFKA_19497.id;

/// The effects on one log's replay of `CONFIG_BUG` (stale configs), `SCRAM_BUG` (lost users) and `REPLAY_BUG` (the replay fails).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReplayHazards {
    /// The topic and key of each config that an existing topic wrongly inherits from a deleted topic of the same name.
    pub(crate) inherited: BTreeSet<(String, String)>,
    /// The configs of deleted topics, which a new topic of the same name would inherit.
    pub(crate) orphaned: BTreeSet<(String, String)>,
    pub(crate) lost_users: BTreeSet<String>,
    pub(crate) replay_fails: bool,
}

impl ReplayHazards {
    /// Keeps the hazards that the latest snapshot of `log` already shows, because an earlier restart has triggered them.
    pub(crate) fn in_snapshot_of(self, log: &StoredLog) -> Self {
        if self.inherited.is_empty() && self.lost_users.is_empty() {
            return Self::default();
        }
        let mut damage = ReplayHazards {
            lost_users: self.lost_users,
            ..Self::default()
        };
        for record in log.replayed_batches().flat_map(relevant_records) {
            match record.record {
                MetadataRecord::UserScramCredential(user) => {
                    _ = damage.lost_users.remove(&user.name);
                }
                MetadataRecord::Config(config) if config.resource_type == TOPIC => {
                    let key = (config.resource_name, config.name);
                    damage.inherited.extend(self.inherited.get(&key).cloned());
                }
                // The configs so far belonged to an earlier topic of that name.
                MetadataRecord::Topic(topic) => {
                    damage.inherited.retain(|(name, _)| *name != topic.name);
                }
                _ => {}
            }
        }
        damage
    }
}

/// Decodes only the record types that affect these bugs. This skips partition records, the bulk of a large cluster's log.
fn relevant_records(batch: &Batch) -> Vec<VersionedRecord> {
    use RecordKind as Kind;
    let is_relevant = |kind| {
        matches!(
            kind,
            Kind::Topic
                | Kind::RemoveTopic
                | Kind::Config
                | Kind::ClearElr
                | Kind::UserScramCredential
                | Kind::RemoveUserScramCredential
                | Kind::BeginTransaction
                | Kind::EndTransaction
                | Kind::AbortTransaction
        )
    };
    if batch.is_control() {
        return Vec::new();
    }
    let records = batch.records().map_while(Result::ok);
    let decoded = records.filter_map(|record| {
        let value = record.value?;
        // The value begins with the frame version and the record type, one byte each.
        Kind::from_api_key((*value.get(1)?).into()).filter(|kind| is_relevant(*kind))?;
        VersionedRecord::decode(&value).ok()
    });
    decoded.collect()
}

/// Removes from a snapshot's records the configs of deleted topics, which `CONFIG_BUG` left behind at an earlier restart.
fn take_orphans(records: &mut Vec<VersionedRecord>) -> Vec<VersionedRecord> {
    let topics = records.iter().filter_map(|record| match &record.record {
        MetadataRecord::Topic(topic) => Some(topic.name.clone()),
        _ => None,
    });
    let topics: BTreeSet<String> = topics.collect();
    let is_orphan = |record: &mut VersionedRecord| match &record.record {
        MetadataRecord::Config(config) => {
            config.resource_type == TOPIC && !topics.contains(&config.resource_name)
        }
        _ => false,
    };
    records.extract_if(.., is_orphan).collect()
}

/// The default of `metadata.log.max.snapshot.interval.ms`.
const SNAPSHOT_INTERVAL_MS: i64 = 3_600_000;

/// The offset of the last batch that sets a config or a credential after a deletion, and so can correct the effect of these bugs.
pub(super) fn last_correction<'a>(batches: impl Iterator<Item = &'a Batch>) -> Option<i64> {
    let is_update = |record: &VersionedRecord| {
        matches!(
            record.record,
            MetadataRecord::Config(_) | MetadataRecord::UserScramCredential(_)
        )
    };
    batches
        .skip_while(|batch| {
            !relevant_records(batch)
                .iter()
                .any(is_topic_or_credential_deletion)
        })
        .filter(|batch| relevant_records(batch).iter().any(is_update))
        .last()
        .map(Batch::base_offset)
}

/// The SCRAM users and topic configs in which the snapshots of two logs differ. `None` if a batch or any other entity differs too.
pub(crate) fn snapshot_differences(log: &StoredLog, other: &StoredLog) -> Option<BTreeSet<Entity>> {
    let relation = Relation::of(log, other);
    let (Prefix::Forked(entities) | Prefix::Unknown(entities)) = &relation.prefix else {
        return None;
    };
    let start = log.start().max(other.start());
    let have_same_batches = start < log.end.min(other.end) && relation.fork < Some(start);
    let is_affected = |entity: &Entity| match entity {
        Entity::Config {
            resource_type: TOPIC,
            key,
            ..
        } => SupportedConfigs::in_every_release(TOPIC, key),
        _ => matches!(entity, Entity::ScramUser { .. }),
    };
    (have_same_batches && !entities.is_empty() && entities.iter().all(is_affected))
        .then(|| entities.clone())
}

/// The oldest snapshot that the retained batches follow; `None` if they begin at offset 0.
fn oldest_base(log: &StoredLog) -> Option<&(OffsetAndEpoch, Snapshot)> {
    let snapshots = log.intact_snapshots();
    let usable = snapshots.filter(|(id, _)| log.start() > 0 && id.offset >= log.start());
    usable.min_by_key(|(id, _)| id.offset)
}

/// What a node replays: a snapshot, its configs of deleted topics (`orphans`), and the batches after it.
pub(crate) struct Replay<'a> {
    snapshot: Vec<VersionedRecord>,
    orphans: Vec<VersionedRecord>,
    batches: Vec<(&'a Batch, Vec<VersionedRecord>)>,
}

impl<'a> Replay<'a> {
    /// What the node of `log` replays at startup, plus what it fetches from `newest`, the most up-to-date log. `None` without a hazard.
    pub(crate) fn of(log: &'a StoredLog, newest: &'a StoredLog) -> Option<Self> {
        let latest = log.latest_snapshot();
        let is_prefix = log.end >= newest.start()
            && (log.end == 0 || log.epoch_at(log.end - 1) == newest.epoch_at(log.end - 1));
        // An empty log begins with the leader's snapshot.
        if log.end == 0 && newest.end > 0 {
            return Self::of(newest, newest);
        }
        let fetched = newest.batches.range(log.end..).filter(|_| is_prefix);
        Self::new(
            latest,
            log.batches.range(log.snapshot_end()..).chain(fetched),
        )
    }

    /// The worst-case replay of a node that is not in the input: from the oldest snapshot of `newest` that could still be its latest.
    pub(crate) fn of_absent_node(newest: &'a StoredLog) -> Option<Self> {
        let is_old = |batch: &Batch| {
            batch.max_timestamp() < newest.last_append_ms.saturating_sub(SNAPSHOT_INTERVAL_MS)
        };
        let snapshots = || newest.intact_snapshots();
        let old = snapshots()
            .filter(|(id, snapshot)| {
                id.offset >= newest.start() && snapshot.batches.first().is_some_and(is_old)
            })
            .max_by_key(|(id, _)| id.offset);
        let base = old.or_else(|| oldest_base(newest));
        let start = base.map_or(0, |(id, _)| id.offset);
        Self::new(base, newest.batches.range(start..))
    }

    /// The replay of everything that `log` has retained. `None` if it has no hazard, or if no later snapshot shortens a restart's replay.
    pub(crate) fn of_whole_log(log: &'a StoredLog) -> Option<Self> {
        let base = oldest_base(log);
        let start = base.map_or(0, |(id, _)| id.offset);
        if log.snapshot_end() <= start {
            return None;
        }
        Self::new(base, log.batches.range(start..))
    }

    /// `None` if there is no hazard, because nothing was deleted and no config lacks its topic.
    fn new(
        snapshot: Option<&(OffsetAndEpoch, Snapshot)>,
        batches: impl Iterator<Item = (&'a i64, &'a Batch)>,
    ) -> Option<Self> {
        let batches: Vec<_> = batches
            .map(|(_, batch)| (batch, relevant_records(batch)))
            .collect();
        let stored = snapshot.iter().flat_map(|(_, snapshot)| &snapshot.batches);
        let mut snapshot = stored.flat_map(relevant_records).collect();
        let orphans = take_orphans(&mut snapshot);
        let mut records = batches.iter().flat_map(|(_, records)| records);
        let has_deletion = records.any(is_topic_or_credential_deletion);
        (has_deletion || !orphans.is_empty()).then_some(Replay {
            snapshot,
            orphans,
            batches,
        })
    }

    /// The image after replaying all batches as one metadata delta; `None` if a record cannot be applied.
    fn image(&self, rules: &Rules, orphans: &[VersionedRecord]) -> Option<MetadataImage> {
        let (dialect, mut image) = (Dialect::from_rules(rules), MetadataImage::empty());
        for record in self.snapshot.iter().chain(orphans) {
            image.apply(record, &dialect, &mut Delta::default()).ok()?;
        }
        let mut loader = BatchLoader::new(rules);
        loader.reset_to(image, &Provenance::EMPTY);
        for (batch, records) in &self.batches {
            loader
                .load_batch(batch, records, &dialect, &mut Err, &mut |_, _| Ok(()))
                .ok()?;
        }
        loader.maybe_flush(&mut |_, _| Ok(())).ok()?;
        Some(loader.image().clone())
    }

    /// Compares the replay under `rules` with a bug-free replay. `None` if a replay fails for another reason, such as a damaged log.
    pub(crate) fn hazards(&self, rules: &Rules) -> Option<ReplayHazards> {
        let non_failing = rules.without(REPLAY_BUG).ok()?;
        let without_config_bug = non_failing.without(CONFIG_BUG).ok()?;
        let expected = self.image(&without_config_bug.without(SCRAM_BUG).ok()?, &[])?;
        let actual = self.image(&non_failing, &self.orphans)?;
        let (inherited, orphaned) = actual
            .configs()
            .iter()
            .filter(|(kind, topic, key, _)| {
                *kind == TOPIC && expected.configs().get(TOPIC, topic, key).is_none()
            })
            .map(|(_, topic, key, _)| (topic.to_owned(), key.to_owned()))
            .partition(|(topic, _)| actual.topics().by_name(topic).is_some());
        let lost = expected
            .scram()
            .iter()
            .filter(|user| !actual.scram().has(user.mechanism, &user.name));
        Some(ReplayHazards {
            inherited,
            orphaned,
            lost_users: lost.map(|user| user.name.clone()).collect(),
            replay_fails: rules.safeguards != non_failing.safeguards
                && self.image(rules, &[]).is_none(),
        })
    }
}
