//! The recovery procedures that several findings share.

use std::collections::BTreeMap;

use config::meta_properties::{self, MetaProperties};
use disk::path;
use records::feature::METADATA_VERSION;
use records::{NodeId, Uuid};
use releases::Release;
use scenario::action::UpgradeType;

use super::facts::{NodeFacts, is_in_bootstrap_file};
use super::finding::RecoveryProcedure;
use super::quorum::Quorum;
use crate::facts::{is_supported, level_name, supported_range};
use crate::plan::{Edit, NodeChanges, StartOrder, Step};

/// A procedure that moves a file away. `why` ends the title, and gives the reason or the consequence.
pub(super) fn move_away(node: NodeId, file: &str, why: &str) -> RecoveryProcedure {
    let title = format!("move {file} of node {node} away: {why}");
    let file = file.to_owned();
    RecoveryProcedure::new(title, [Edit::Remove { node, file }])
}

pub(super) fn set_property(node: NodeId, key: &str, value: &str) -> RecoveryProcedure {
    let title = format!("set {key}={value} in the configuration of node {node}");
    RecoveryProcedure::new(title, [Edit::set(node, key, Some(value.to_owned()))])
}

/// The steps that raise a feature level, and restart all nodes with their present configurations.
pub(super) fn raise_and_restart(
    quorum: &Quorum<'_>,
    feature: &str,
    level: i16,
    releases: BTreeMap<NodeId, Release>,
) -> [Step; 2] {
    let raise = Step::UpdateFeature {
        feature: feature.to_owned(),
        level,
        change: UpgradeType::Upgrade,
    };
    let machines = quorum.world.machines();
    let configs = machines
        .map(|machine| (machine.id(), machine.config().clone()))
        .collect();
    let changes = NodeChanges { releases, configs };
    [raise, Step::Restart(changes, StartOrder::default())]
}

/// A procedure that rewrites the `meta.properties` of a directory. Kafka generates a directory id if there is none.
pub(super) fn write_meta_properties(
    node: NodeId,
    dir: &str,
    cluster: Option<&str>,
    directory: Option<Uuid>,
) -> RecoveryProcedure {
    let file = path::join(dir, meta_properties::FILE_NAME);
    let (cluster, hint) = match cluster {
        Some(id) => (id, ""),
        None => (
            UNKNOWN_CLUSTER_ID,
            " (take the real cluster.id from a broker's meta.properties)",
        ),
    };
    let mut meta = MetaProperties::v1(cluster, node, Uuid::ZERO);
    meta.directory_id = directory;
    let content = meta.to_bytes("");
    let directory = directory.map_or_default(|id| format!(", directory.id={id}"));
    let title =
        format!("rewrite {file}: version=1, node.id={node}, cluster.id={cluster}{directory}{hint}");
    let edit = Edit::Put {
        node,
        file,
        content,
    };
    RecoveryProcedure::new(title, [edit])
}

/// A placeholder for a cluster id that no input file contains.
pub const UNKNOWN_CLUSTER_ID: &str = "CLUSTER_ID";

/// A procedure that starts the oldest release after `current` that supports a level of metadata.version.
pub(super) fn newer_release(current: Release, level: i16) -> Option<RecoveryProcedure> {
    let mut newer = published_releases()
        .skip_while(|release| *release != current)
        .skip(1);
    let release = newer.find(|release| supports(*release, level))?;
    let title = format!(
        "start all nodes on {release}, the oldest release after {current} that supports metadata.version {}",
        level_name(METADATA_VERSION, level)
    );
    Some(RecoveryProcedure::starting_on(release, title))
}

/// A procedure that starts an older release that still supports the level, raises the level, and returns to the requested release.
pub(super) fn raise_level_on_older_release(
    quorum: &Quorum<'_>,
    current: Release,
    level: i16,
) -> Option<RecoveryProcedure> {
    let older = published_releases().take_while(|release| *release != current);
    let last = older.filter(|release| supports(*release, level)).last()?;
    raise_level_on_release(quorum, last)
}

/// A procedure that starts on `older`, raises metadata.version, and returns to the requested release. The old level is replayed at every
/// start until a snapshot covers it, so `older` must write one.
fn raise_level_on_release(quorum: &Quorum<'_>, older: Release) -> Option<RecoveryProcedure> {
    let max_level = supported_range(METADATA_VERSION, &older.rules())?.max;
    let releases = quorum.releases();
    let mut edits: Vec<Edit> = quorum
        .facts
        .values()
        .filter_map(remove_bootstrap_checkpoint)
        .collect();
    let title_prefix = if edits.is_empty() {
        ""
    } else {
        "move bootstrap.checkpoint away, which counts for an empty log only; "
    };
    let snapshot_at_once = |node| Edit::set(node, SNAPSHOT_BYTES, Some("1".to_owned()));
    edits.extend(quorum.ids().into_iter().map(snapshot_at_once));
    let title = format!(
        "{title_prefix}start all nodes on {older} with {SNAPSHOT_BYTES}=1, raise metadata.version to {}, \
         wait for a new snapshot in __cluster_metadata-0, then start them on {} without that setting",
        level_name(METADATA_VERSION, max_level),
        releases.values().next()?
    );
    let mut procedure = RecoveryProcedure::starting_on(older, title);
    procedure.edits = edits;
    Some(procedure.then(raise_and_restart(
        quorum,
        METADATA_VERSION,
        max_level,
        releases,
    )))
}

const SNAPSHOT_BYTES: &str = "metadata.log.max.record.bytes.between.snapshots";

fn remove_bootstrap_checkpoint(facts: &NodeFacts) -> Option<Edit> {
    let (location, _) = facts
        .metadata_versions
        .iter()
        .find(|(location, _)| is_in_bootstrap_file(location))?;
    (facts.log_end() > 0).then(|| Edit::Remove {
        node: facts.node,
        file: location.file.clone(),
    })
}

/// The procedures for a log that has metadata but no metadata.version (KAFKA-20839). A newer release writes the level if the log has no
/// other records. 3.9 assumes a default level if there is none, so the level can be raised there.
pub(super) fn missing_version_procedures(
    quorum: &Quorum<'_>,
    current: Release,
) -> impl Iterator<Item = RecoveryProcedure> {
    newest_release(current)
        .into_iter()
        .chain(raise_level_on_release(quorum, Release::V3_9_2))
}

pub(super) fn newest_release(current: Release) -> Option<RecoveryProcedure> {
    let newest = published_releases()
        .last()
        .filter(|newest| *newest != current)?;
    let title = format!("start all nodes on {newest}");
    Some(RecoveryProcedure::starting_on(newest, title))
}

pub(super) fn supports(release: Release, level: i16) -> bool {
    is_supported(METADATA_VERSION, level, &release.rules())
}

/// All releases that can be downloaded, the oldest first. `Kip1170`, a draft that was never released, is excluded.
pub(super) fn published_releases() -> impl Iterator<Item = Release> {
    let all = Release::ALL.into_iter();
    all.filter(|release| *release != Release::Kip1170)
}
