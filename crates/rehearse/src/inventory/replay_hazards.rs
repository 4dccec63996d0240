//! What a node gets wrong when it next replays its intact log. The runs compare only the leader's image, and can miss it.

use std::collections::BTreeSet;

use image::loader::BatchLoader;
use image::parts::configs::TOPIC;
use image::{Delta, Dialect, MetadataImage, Provenance, metadata_records};
use raft_log::batch::Batch;
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::Rules;

use super::source::Source;

pub(crate) const RETURNING_CONFIG: &str = "CONFIG-OF-A-DELETED-TOPIC";
pub(crate) const LOST_USERS: &str = "LOST-SCRAM-USERS";
pub(crate) const FAILED_REPLAY: &str = "KAFKA-19497";

/// The effects of these three bugs on one log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReplayHazards {
    /// The topics and keys of the configs that return to an existing topic.
    pub(crate) inherited: BTreeSet<(String, String)>,
    /// Those that wait for the next topic of their name.
    pub(crate) orphaned: BTreeSet<(String, String)>,
    pub(crate) lost_users: BTreeSet<String>,
    pub(crate) fails: bool,
}

/// Leaves out the partitions, which are most of a large cluster, and whatever else cannot matter.
fn relevant_records(batch: &Batch) -> Vec<VersionedRecord> {
    use MetadataRecord::{
        AbortTransaction, BeginTransaction, ClearElr, Config, EndTransaction, RemoveTopic,
        RemoveUserScramCredential, Topic, UserScramCredential,
    };
    let mut records = metadata_records(batch).unwrap_or_default();
    records.retain(|record| {
        matches!(
            record.record,
            Topic(_)
                | RemoveTopic(_)
                | Config(_)
                | ClearElr(_)
                | UserScramCredential(_)
                | RemoveUserScramCredential(_)
        ) || matches!(
            record.record,
            BeginTransaction(_) | EndTransaction(_) | AbortTransaction(_)
        )
    });
    records.shrink_to_fit();
    records
}

fn is_deletion(record: &VersionedRecord) -> bool {
    matches!(
        record.record,
        MetadataRecord::RemoveTopic(_) | MetadataRecord::RemoveUserScramCredential(_)
    )
}

/// The latest snapshot of a log, and the batches after it.
pub(crate) struct Replay<'a> {
    snapshot: Vec<VersionedRecord>,
    batches: Vec<(&'a Batch, Vec<VersionedRecord>)>,
}

impl<'a> Replay<'a> {
    /// `None` if nothing was deleted after the snapshot, so that there is no hazard.
    pub(crate) fn of(log: &'a Source) -> Option<Self> {
        let batches = log.content.range(log.snapshot_end()..);
        let batches: Vec<_> = batches
            .map(|(_, batch)| (batch, relevant_records(batch)))
            .collect();
        batches
            .iter()
            .find(|(_, records)| records.iter().any(is_deletion))?;
        let latest = log.whole_snapshots().max_by_key(|(id, _)| id.offset);
        let snapshot = latest.iter().flat_map(|(_, snapshot)| &snapshot.batches);
        Some(Replay {
            snapshot: snapshot.flat_map(relevant_records).collect(),
            batches,
        })
    }

    /// The image if all batches share a delta; `None` if a record fails.
    fn image(&self, rules: &Rules) -> Option<MetadataImage> {
        let (dialect, mut image) = (Dialect::of(rules), MetadataImage::empty());
        for record in &self.snapshot {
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

    /// Compares the replay with one without the bugs. `None` if that fails too, as on a damaged log.
    pub(crate) fn hazards(&self, rules: &Rules) -> Option<ReplayHazards> {
        let surviving = rules.without(FAILED_REPLAY).ok()?;
        let fixed = surviving
            .without(RETURNING_CONFIG)
            .ok()?
            .without(LOST_USERS)
            .ok()?;
        let (expected, found) = (self.image(&fixed)?, self.image(&surviving)?);
        let (inherited, orphaned) = found
            .configs()
            .iter()
            .filter(|(kind, topic, key, _)| {
                *kind == TOPIC && expected.configs().get(TOPIC, topic, key).is_none()
            })
            .map(|(_, topic, key, _)| (topic.to_owned(), key.to_owned()))
            .partition(|(topic, _)| found.topics().named(topic).is_some());
        let lost = expected
            .scram()
            .iter()
            .filter(|user| !found.scram().has(user.mechanism, &user.name));
        Some(ReplayHazards {
            inherited,
            orphaned,
            lost_users: lost.map(|user| user.name.clone()).collect(),
            fails: self.image(rules).is_none(),
        })
    }
}
