//! Compares the committed bootstrap records with the records that `kafka-storage format` wrote.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use invariants::SourceKind;
use raft_log::batch::Batch;
use records::NodeId;
use records::build::Schemas;
use records::feature::{METADATA_VERSION, MetadataVersion};
use records::metadata::{MetadataRecord, VersionedRecord};

use crate::describe::{nodes, version_name};

/// A feature level or a credential that `kafka-storage format` stores.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum BootstrapItem {
    Feature(String, i16),
    ScramUser(String),
}

/// A difference between the committed records and the formatted ones.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Difference {
    Lost(BootstrapItem),
    /// The formatted and the committed level of a feature. For a replaced SCRAM credential, both items are the same user.
    Replaced(BootstrapItem, BootstrapItem),
    /// The item was committed, but is not among the formatted records of any node.
    Added(BootstrapItem),
}

/// The outcome of the bootstrap in a run, and the nodes that exited.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct BootstrapOutcome {
    /// The source of the last committed bootstrap records. `None` if this run committed none, or if they are unknown
    /// because a log was modified externally.
    pub source: Option<SourceKind>,
    /// How those records differ from the ones that the controllers had been formatted with when the records were written.
    pub differences: Vec<Difference>,
    /// The nodes that exited on their own or refused to start.
    pub exited: Vec<NodeId>,
}

fn items(records: &[VersionedRecord]) -> BTreeSet<BootstrapItem> {
    let items = records.iter().filter_map(|entry| match &entry.record {
        MetadataRecord::FeatureLevel(feature) if feature.feature_level > 0 => Some(
            BootstrapItem::Feature(feature.name.clone(), feature.feature_level),
        ),
        MetadataRecord::UserScramCredential(credential) => {
            Some(BootstrapItem::ScramUser(credential.name.clone()))
        }
        _ => None,
    });
    items.collect()
}

fn differences(
    formatted: &BTreeSet<BootstrapItem>,
    written: &BTreeSet<BootstrapItem>,
) -> Vec<Difference> {
    let find_same_feature = |all: &BTreeSet<BootstrapItem>, item: &BootstrapItem| {
        let is_same = |other: &&BootstrapItem| {
            matches!((item, other), (BootstrapItem::Feature(a, _), BootstrapItem::Feature(b, _))
            if a == b)
        };
        all.iter().find(is_same).cloned()
    };
    let missing =
        formatted
            .difference(written)
            .map(|item| match find_same_feature(written, item) {
                Some(other) => Difference::Replaced(item.clone(), other),
                None => Difference::Lost(item.clone()),
            });
    let added = written
        .difference(formatted)
        .filter(|item| !formatted.is_empty() && find_same_feature(formatted, item).is_none());
    let mut all: Vec<_> = missing
        .chain(added.cloned().map(Difference::Added))
        .collect();
    all.sort();
    all
}

/// The SCRAM users whose written credential differs from the formatted one. Both lists must be from the same node, because salts differ
/// between nodes.
fn replaced_credentials(
    formatted: &[VersionedRecord],
    written: &[VersionedRecord],
) -> Vec<Difference> {
    let changed_records: Vec<VersionedRecord> = written
        .iter()
        .filter(|record| !formatted.contains(record))
        .cloned()
        .collect();
    let common_items = &items(&changed_records) & &items(formatted);
    let users = common_items
        .into_iter()
        .filter(|item| matches!(item, BootstrapItem::ScramUser(_)));
    users
        .map(|user| Difference::Replaced(user.clone(), user))
        .collect()
}

#[derive(Clone, Debug)]
struct WrittenBootstrap {
    epoch: i32,
    last_offset: i64,
    source: SourceKind,
    differences: Vec<Difference>,
    records: Arc<[VersionedRecord]>,
}

/// Tracks bootstrap records from the formatted disks, through controller activations, to their commit.
#[derive(Clone, Debug, Default)]
pub(crate) struct Bootstraps {
    /// The bootstrap records of each controller's latest format.
    formatted: BTreeMap<NodeId, Arc<[VersionedRecord]>>,
    /// The controllers that were formatted after the last commit of bootstrap records.
    formatted_since: BTreeSet<NodeId>,
    uncommitted: Vec<WrittenBootstrap>,
    committed: Option<WrittenBootstrap>,
    outcome: BootstrapOutcome,
}

impl Bootstraps {
    pub(crate) fn on_format(&mut self, node: NodeId, records: &[VersionedRecord]) {
        self.formatted.insert(node, records.into());
        self.formatted_since.insert(node);
        if self.formatted_since.len() == self.formatted.len() {
            // Every controller has been reformatted, so a new cluster begins.
            (self.outcome.source, self.outcome.differences) = (None, Vec::new());
        }
    }

    /// Discards a node's formatted bootstrap records, after the node received a disk that was not formatted in this run.
    pub(crate) fn forget(&mut self, node: NodeId) {
        self.formatted.remove(&node);
    }

    /// Handles an external change to a disk. The outcome remains valid only if some log still begins with the committed bootstrap records,
    /// and no log begins with different ones.
    pub(crate) fn disk_changed(&mut self, logs: impl Iterator<Item = Vec<Batch>>) {
        let Some(written) = &self.committed else {
            return;
        };
        let has_same_bootstrap = |log: Vec<Batch>| {
            let bootstrap_batches = log
                .iter()
                .filter(|batch| !batch.is_control() && batch.last_offset() <= written.last_offset);
            let stored: Vec<VersionedRecord> = bootstrap_batches
                .flat_map(|batch| batch.data_records_in(Schemas::Declared).unwrap_or_default())
                .collect();
            (!stored.is_empty()).then(|| {
                items(&stored) == items(&written.records)
                    && replaced_credentials(&written.records, &stored).is_empty()
            })
        };
        // The minimum is `Some(true)` only if some log has records at the bootstrap's offsets, and every such log matches.
        if logs.filter_map(has_same_bootstrap).min() != Some(true) {
            (self.outcome.source, self.outcome.differences) = (None, Vec::new());
        }
    }

    /// Handles the start of a controller. If this run did not format its disk, `read_records` supplies the bootstrap records on the disk,
    /// or `None` if the node has run before.
    pub(super) fn on_start(
        &mut self,
        node: NodeId,
        read_records: impl FnOnce() -> Option<Vec<VersionedRecord>>,
    ) {
        self.formatted
            .entry(node)
            .or_insert_with(|| read_records().unwrap_or_default().into());
    }

    /// Whether all controllers were formatted with the same feature levels and SCRAM users, which bootstrap must then preserve.
    pub(super) fn is_uniform(&self) -> bool {
        let formats = self.formatted.values().map(|records| items(records));
        formats.collect::<BTreeSet<_>>().len() == 1
    }

    pub(super) fn on_exit(&mut self, node: NodeId) {
        if let Err(at) = self.outcome.exited.binary_search(&node) {
            self.outcome.exited.insert(at, node);
        }
    }

    /// Handles an activation that writes bootstrap records or finds a log without metadata records.
    pub(super) fn on_activation(
        &mut self,
        (node, epoch, end_offset): (NodeId, i32, i64),
        voters: &raft::VoterSet,
        source: SourceKind,
        records: &[VersionedRecord],
    ) {
        // An observer cannot bootstrap the cluster, so its levels are the tool's defaults that nobody expects. Its users are asked for.
        let formatted = self.formatted.iter().flat_map(|(id, records)| {
            let can_bootstrap = *id == node || voters.voter(*id).is_some();
            let items = items(records).into_iter();
            items.filter(move |item| can_bootstrap || matches!(item, BootstrapItem::ScramUser(_)))
        });
        let mut differences = differences(&formatted.collect(), &items(records));
        if let Some(node_records) = self.formatted.get(&node) {
            differences.extend(replaced_credentials(node_records, records));
        }
        if source == SourceKind::None {
            // The controller skipped the bootstrap although its log has no metadata, so the formatted records are lost.
            (self.outcome.source, self.outcome.differences) = (None, differences);
        } else {
            self.uncommitted.push(WrittenBootstrap {
                epoch,
                last_offset: end_offset - 1,
                source,
                differences,
                records: records.into(),
            });
        }
    }

    /// Handles a new high watermark on a node. `epoch_at` returns the epoch at an offset of its log.
    pub(super) fn on_high_watermark(
        &mut self,
        high_watermark: i64,
        epoch_at: impl Fn(i64) -> Option<i32>,
    ) {
        let is_committed = |written: &WrittenBootstrap| {
            written.last_offset < high_watermark
                && epoch_at(written.last_offset) == Some(written.epoch)
        };
        if let Some(at) = self.uncommitted.iter().rposition(is_committed) {
            let written = self.uncommitted.swap_remove(at);
            (self.outcome.source, self.outcome.differences) =
                (Some(written.source), written.differences.clone());
            self.committed = Some(written);
            self.uncommitted.clear();
            self.formatted_since.clear();
        }
    }

    pub(super) fn outcome(&self) -> &BootstrapOutcome {
        &self.outcome
    }
}

impl fmt::Display for BootstrapItem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BootstrapItem::Feature(name, level) if name == METADATA_VERSION => {
                write!(f, "{name} {}", version_name(MetadataVersion(*level)))
            }
            BootstrapItem::Feature(name, level) => write!(f, "{name} {level}"),
            BootstrapItem::ScramUser(name) => write!(f, "SCRAM user {name}"),
        }
    }
}

impl BootstrapOutcome {
    /// Describes the lost, the replaced and the added records, with one entry per non-empty group.
    pub fn describe_differences(&self) -> Vec<String> {
        let mut parts = [
            ("lost", Vec::new()),
            ("replaced", Vec::new()),
            ("not formatted, but committed", Vec::new()),
        ];
        for difference in &self.differences {
            match difference {
                Difference::Lost(item) => parts[0].1.push(item.to_string()),
                Difference::Replaced(old, new) if old == new => {
                    parts[1].1.push(format!("{old} by another credential"));
                }
                Difference::Replaced(old, new) => parts[1].1.push(format!("{old} by {new}")),
                Difference::Added(item) => parts[2].1.push(item.to_string()),
            }
        }
        let parts = parts.into_iter().filter(|(_, items)| !items.is_empty());
        parts
            .map(|(label, items)| format!("{label}: {}", items.join(", ")))
            .collect()
    }
}

impl fmt::Display for BootstrapOutcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.source {
            Some(source) if self.differences.is_empty() => {
                write!(f, "source {}, as formatted", source.name())?;
            }
            Some(source) => write!(f, "source {}", source.name())?,
            None => f.write_str("no committed bootstrap is known")?,
        }
        self.describe_differences()
            .iter()
            .try_for_each(|part| write!(f, "; {part}"))?;
        match self.exited.as_slice() {
            [] => f.write_str("; no node exits by itself"),
            [node] => write!(f, "; node {node} exits"),
            several => write!(f, "; {} exit", nodes(several)),
        }
    }
}
