//! Reads the parts of a process's state that both the checks of events and the rechecks compare.

use std::collections::BTreeMap;

use image::MetadataImage;
use invariants::inspection::LogFiles;
use invariants::observation::ObservedImage;
use node::NodeView;
use records::feature::METADATA_VERSION;
use releases::controller::CheckpointState;
use world::Machine;

use super::listing::Listing;
use super::machine_state::MachineState;

/// The finalized features that a node would give to a client.
pub(super) struct AdvertisedFeatures {
    pub(super) levels: BTreeMap<String, i16>,
    /// The offset of the loader's image.
    pub(super) offset: i64,
    /// If so, they need no further check, because SNAP-3 checks the image.
    pub(super) match_image: bool,
}

/// `None` unless the loader is at rest, and for a node on Kafka's jars, of which only the features in responses are checked.
pub(super) fn advertised_features(node: NodeView<'_>) -> Option<AdvertisedFeatures> {
    let node = node.model()?;
    let loader = node.loader().filter(|loader| {
        !loader.is_catching_up() && loader.faults().is_empty() && loader.next_event_at().is_none()
    })?;
    let features = loader.image().features();
    let version = features.metadata_version()?;
    let mut expected: BTreeMap<&str, i16> = features.levels().collect();
    expected.insert(METADATA_VERSION, version.0);
    let levels = node.finalized_features().levels;
    let advertised = levels.iter().map(|(name, level)| (name.as_str(), *level));
    Some(AdvertisedFeatures {
        match_image: advertised.eq(expected),
        offset: loader.provenance().last_contained_offset,
        levels,
    })
}

/// Summarizes the log files. For a simulated node (not Kafka's jars), querying the log is faster than listing the directory.
pub(super) fn log_files(machine: &Machine, node: NodeView<'_>) -> LogFiles {
    let Some(log) = node.model().map(|node| node.replica().log()) else {
        return Listing::of(machine).files();
    };
    LogFiles {
        bytes: log.size(),
        earliest_snapshot: log.earliest_snapshot_id(),
        latest_snapshot: log.latest_snapshot_id(),
    }
}

/// Kafka treats a snapshot's exclusive end offset as its last offset, so the state that it saves lacks the record at `stable`.
pub(super) fn is_stable_at_snapshot_end(
    state: &MachineState,
    node: NodeView<'_>,
    stable: i64,
) -> bool {
    node.rules().controller.checkpoint_state == CheckpointState::AtNextRecord
        && state
            .checked
            .loaded_snapshot
            .is_some_and(|id| id.offset == stable)
}

/// A node's metadata at an offset, in the form that the invariants take.
pub(super) fn observed_image<'a>(
    node: NodeView<'a>,
    offset: i64,
    image: &'a MetadataImage,
) -> ObservedImage<'a> {
    ObservedImage {
        offset,
        hash: image.hash(),
        image,
        rules: node.rules(),
    }
}
