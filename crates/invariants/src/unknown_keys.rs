//! [`UnknownKeys`]: the keys of the metadata whose values the committed log does not determine.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use records::NodeId;
use records::build::Schemas;
use records::metadata::MetadataRecord;
use releases::{Release, SupportedConfigs};

use crate::content::{CommittedBatch, batches_from, custom_builds_for_version};
use crate::entries::Key;
use crate::observation::Observed;
use crate::record_difference::DifferingRecord;
use crate::skip::{Skip, Subject};

/// The checks that must be skipped because an event has records of an unknown type or version, each with the record's type.
pub(crate) fn checks_to_skip(event: Observed<'_>) -> impl Iterator<Item = (Skip, Subject)> {
    let records = match event {
        Observed::Committed(batch) => batch.metadata(),
        Observed::CheckpointContent { records, .. } => records,
        _ => &[],
    };
    records
        .iter()
        .filter_map(|record| match record.as_opaque() {
            Some(unknown) => Some((
                Skip::UnknownRecord,
                Subject::Key(unknown.type_name.to_string()),
            )),
            None => custom_builds_for_version(record).next().map(|_| {
                (
                    Skip::UnknownRecordVersion,
                    Subject::Key(record.record.name().to_owned()),
                )
            }),
        })
}

/// The origin of an image or a snapshot.
pub(crate) struct Reader {
    /// The release that computed an image; `None` for a snapshot.
    pub(crate) release: Option<Release>,
    /// Whether it is the state of a controller, and not of a metadata loader.
    pub(crate) is_controller: bool,
    /// The offsets of the last records, which it has certainly read from the log and not from a snapshot.
    pub(crate) replayed: Range<i64>,
}

/// A key is unknown if a record of a type that only a custom build defines has changed it, or if some release drops it.
#[derive(Clone, Debug, Default)]
pub(crate) struct UnknownKeys {
    /// The offsets of the unknown records whose effect no controller's image has shown yet, ascending.
    undecided_offsets: Vec<i64>,
    /// The nodes that have been the active controller. Only their images show all that a record has changed: simulated brokers ignore
    /// unknown records, just as the replays do.
    pub(crate) controllers: BTreeSet<NodeId>,
    /// The keys that unknown records have changed, each with the offsets at which it is unknown.
    changed: BTreeMap<Key, Vec<Range<i64>>>,
    /// The releases that have loaded metadata, with the configs that each keeps.
    pub(crate) releases: BTreeMap<Release, SupportedConfigs>,
    /// Whether a snapshot comes from outside the run, so that any release may have written it.
    pub(crate) has_imported_snapshot: bool,
}

impl UnknownKeys {
    pub(crate) fn on_commit(&mut self, batches: &[CommittedBatch]) {
        if Schemas::Declared.has_new_records() {
            let records = batches.iter().flat_map(CommittedBatch::with_offsets);
            self.undecided_offsets.extend(
                records.filter_map(|(offset, record)| record.as_opaque().and(Some(offset))),
            );
        }
    }

    /// Whether an unknown record up to `offset` may have changed any key.
    pub(crate) fn is_undecided(&self, offset: i64) -> bool {
        self.undecided_offsets
            .first()
            .is_some_and(|first| *first <= offset)
    }

    /// Whether an unknown record has changed a key, and no later record up to `offset` has set it again.
    pub(crate) fn has_changed_keys(&self, offset: i64) -> bool {
        self.changed
            .values()
            .flatten()
            .any(|offsets| offsets.contains(&offset))
    }

    /// Handles an image at `offset` that differs from the replay in these records.
    pub(crate) fn on_image(&mut self, node: NodeId, offset: i64, differing: &[DifferingRecord]) {
        if self.is_undecided(offset) {
            for record in differing {
                let periods = self.changed.entry(record.key.clone()).or_default();
                if !periods.iter().any(|offsets| offsets.contains(&offset)) {
                    periods.push(self.undecided_offsets[0]..i64::MAX);
                }
            }
        }
        if (self.undecided_offsets.is_empty() && self.changed.is_empty())
            || !self.controllers.contains(&node)
        {
            return;
        }
        self.undecided_offsets
            .retain(|undecided| *undecided > offset);
        let equal = self
            .changed
            .iter_mut()
            .filter(|(key, _)| differing.iter().all(|record| record.key != **key));
        for offsets in equal.flat_map(|(_, periods)| periods) {
            if offsets.contains(&offset) {
                offsets.end = offset;
            }
        }
    }

    /// Why the log does not determine the value of `key` for `reader`; `None` if it does.
    pub(crate) fn reason(
        &self,
        key: &Key,
        reader: &Reader,
        committed: &[CommittedBatch],
    ) -> Option<Skip> {
        let is_changed = |key: &Key| {
            let mut periods = self.changed.get(key).into_iter().flatten();
            periods.any(|offsets| offsets.contains(&(reader.replayed.end - 1)))
        };
        let is_real = reader.release.is_some_and(Release::runs_on_jars);
        if is_changed(key) || key.owner().is_some_and(|owner| is_changed(&owner)) {
            Some(Skip::UnknownEffect)
        } else if *key == Key::Tokens && reader.is_controller && is_real {
            Some(Skip::RealTokens)
        } else {
            self.may_be_dropped(key, reader, committed)
                .then_some(Skip::DroppedConfig)
        }
    }

    fn may_be_dropped(&self, key: &Key, reader: &Reader, committed: &[CommittedBatch]) -> bool {
        let is_dropped = |release: &Release| {
            let supported = self.releases.get(release).copied();
            key.is_dropped_by(supported.unwrap_or_else(|| SupportedConfigs::of(*release)))
        };
        let may_be_missing = self.releases.keys().any(is_dropped)
            || self.has_imported_snapshot && Release::ALL.iter().any(is_dropped);
        match reader.release {
            _ if !may_be_missing => false,
            None => true,
            // The replay drops it too, but a custom build may define the config.
            Some(release) if is_dropped(&release) => release.runs_on_jars(),
            // The release keeps the config, but the snapshot that it has loaded may lack it. A later record makes it known again.
            Some(_) => !batches_from(committed, reader.replayed.start)
                .iter()
                .flat_map(CommittedBatch::with_offsets)
                .take_while(|(offset, _)| *offset < reader.replayed.end)
                .any(|(offset, record)| {
                    offset >= reader.replayed.start
                        && matches!(record.record, MetadataRecord::Config(_))
                        && Key::of(&record.record) == *key
                }),
        }
    }
}
