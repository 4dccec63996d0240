//! Finalized features: the levels that this node supports, and changes by an administrator
//! (`4.4:metadata/…/controller/FeatureControlManager.java`, `QuorumFeatures.java`).

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use determinism::java::{HashTable, hash_string};
use image::{feature_record, known_version};
use listener::{RaftClient, UpgradeError, UpgradeMode};
use records::NodeId;
use records::feature::{
    Capability, ELIGIBLE_LEADER_REPLICAS_VERSION, KRAFT_VERSION, METADATA_VERSION, MetadataChange,
    MetadataVersion, VersionRange,
};
use records::metadata::{NoOpRecord, VersionedRecord};
use releases::controller::{FeatureUpdates, KRaftVersionUpdate};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::replication::EligibleLeaders;

use crate::bootstrap::version_name;
use crate::config_control::elr_safety_records;
use crate::request::{
    ControllerResponse, Execution, FeatureUpdate, RequestError, UpdateFeatures, UpgradeType,
};
use crate::result::{ControllerResult, RequestResult, WriteFailure};
use crate::view::{DISABLED, View};
use crate::zk_migration;

fn refuse(update: &FeatureUpdate, reason: impl Into<String>) -> RequestError {
    RequestError::InvalidUpdateVersion {
        feature: update.feature.clone(),
        level: update.level,
        reason: reason.into(),
    }
}

pub(crate) fn update_features(
    view: View<'_>,
    now: Time,
    epoch: i32,
    request: &UpdateFeatures,
    raft: &mut impl RaftClient,
) -> Result<(ControllerResult, RequestResult), WriteFailure> {
    let version = view.require_metadata_version()?;
    let mut proposed_levels = view.image().features().levels_with(Some(version));
    let updates = in_java_map_order(&request.updates);
    for update in &updates {
        proposed_levels.insert(update.feature.clone(), update.level);
    }
    // Raft upgrades kraft.version immediately, so that upgrade stays even if another feature of the request is refused.
    let risks_partial_update = request.execution == Execution::Apply
        && updates.len() > 1
        && updates.iter().any(|update| update.feature == KRAFT_VERSION)
        && view.rules.controller.kraft_version_update == KRaftVersionUpdate::ByRaft;
    if risks_partial_update && view.rules.safeguards.update_is_checked_first.is_present() {
        let dry_run = UpdateFeatures {
            execution: Execution::ValidateOnly,
            ..request.clone()
        };
        if let rejection @ (_, Err(_)) = update_features(view, now, epoch, &dry_run, raft)? {
            return Ok(rejection);
        }
    }
    let mut records = Vec::new();
    let mut results = BTreeMap::new();
    for update in &updates {
        let outcome = update_feature(
            view,
            now,
            epoch,
            update,
            &proposed_levels,
            request.execution,
            raft,
        );
        let result = match outcome {
            Ok(record) => {
                records.extend(record);
                Ok(())
            }
            // A refusal concerns one feature. Any other failure fails the whole request.
            Err(WriteFailure::Refused(error)) => Err(error),
            Err(failure) => return Err(failure),
        };
        match (view.rules.controller.feature_updates, result) {
            (FeatureUpdates::AllOrNothing, Err(error)) => {
                // The error is an ordinary response, so it is deferred until all earlier records are committed.
                return Ok((ControllerResult::atomic(Vec::new()), Err(error)));
            }
            (_, result) => {
                results.insert(update.feature.clone(), result);
            }
        }
    }
    let mutants = view.rules.mutants;
    let is_dry_run = request.execution == Execution::ValidateOnly;
    if mutant!(mutants, UpdateIsNotWritten) || is_dry_run && !mutant!(mutants, DryRunIsWritten) {
        records.clear();
    } else if enables_elr(view, &updates) {
        let safety_records = elr_safety_records(view)?;
        records.splice(0..0, safety_records);
    }
    let response = match view.rules.controller.feature_updates {
        FeatureUpdates::AllOrNothing => ControllerResponse::FeaturesUpdated,
        // Each feature succeeds or fails independently.
        FeatureUpdates::EachForItself => ControllerResponse::Features(results),
    };
    Ok((ControllerResult::atomic(records), Ok(response)))
}

/// Whether the updates enable eligible leader replicas (ELR).
fn enables_elr(view: View<'_>, updates: &[&FeatureUpdate]) -> bool {
    match view.rules.replication.eligible_leaders {
        EligibleLeaders::Never => false,
        EligibleLeaders::ByFeature => updates
            .iter()
            .any(|update| update.feature == ELIGIBLE_LEADER_REPLICAS_VERSION && update.level > 0),
    }
}

fn update_feature(
    view: View<'_>,
    now: Time,
    epoch: i32,
    update: &FeatureUpdate,
    proposed_levels: &BTreeMap<String, i16>,
    execution: Execution,
    raft: &mut impl RaftClient,
) -> Result<Option<VersionedRecord>, WriteFailure> {
    let version = view.require_metadata_version()?;
    if update.upgrade_type == UpgradeType::Unknown {
        return Err(refuse(update, "there is no such upgrade type").into());
    }
    let is_raft_managed = update.feature == KRAFT_VERSION
        && view.rules.controller.kraft_version_update == KRaftVersionUpdate::ByRaft;
    let current = if update.feature == METADATA_VERSION {
        version.0
    } else if is_raft_managed {
        raft.kraft_version()
    } else {
        view.image().features().level(&update.feature)
    };
    if update.level < 0 {
        return Err(refuse(update, "a level cannot be negative").into());
    }
    check_all_nodes_support(view, update)?;
    if update.level < current && update.upgrade_type == UpgradeType::Upgrade {
        return Err(refuse(update, "a downgrade has to be asked for as one").into());
    }
    if update.level > current && update.upgrade_type != UpgradeType::Upgrade {
        return Err(refuse(update, "a downgrade cannot go to a newer level").into());
    }
    if update.feature == METADATA_VERSION {
        return Ok(Some(update_metadata_version(view, update, version)?));
    }
    if is_raft_managed {
        let record = update_kraft_version(now, epoch, update, current, execution, raft)?;
        return Ok(record.filter(|_| !mutant!(view.rules, QuorumUpgradeAnsweredEarly)));
    }
    if view.rules.controller.feature_updates == FeatureUpdates::AllOrNothing {
        check_dependencies(view, update, proposed_levels)?;
    }
    Ok(Some(feature_record(&update.feature, update.level)))
}

fn check_all_nodes_support(view: View<'_>, update: &FeatureUpdate) -> Result<(), RequestError> {
    let check = |node: String, range: VersionRange| {
        if range.contains(update.level) {
            return Ok(());
        }
        let reason = match range.max {
            0 => format!("{node} does not support this feature"),
            _ => format!("{node} supports levels {} to {} only", range.min, range.max),
        };
        Err(refuse(update, reason))
    };
    let local_id = view.config.node_id;
    check(
        format!("the local controller {local_id}"),
        view.supported_range(&update.feature),
    )?;
    let cluster = view.image().cluster();
    for broker in cluster
        .brokers()
        .filter(|_| !releases::mutant!(view.rules, UpgradeIgnoresBrokers))
    {
        let feature = broker
            .features
            .iter()
            .find(|feature| feature.name == update.feature);
        let range = feature.map_or(DISABLED, |feature| VersionRange {
            min: feature.min_supported_version,
            max: feature.max_supported_version,
        });
        check(format!("broker {}", broker.broker_id), range)?;
    }
    if !view.supports(Capability::ControllerRegistration) {
        return Ok(());
    }
    let mut registered_ids = BTreeSet::from([local_id]);
    for controller in cluster
        .controllers()
        .filter(|controller| controller.controller_id != local_id.0)
    {
        let feature = controller
            .features
            .iter()
            .find(|feature| feature.name == update.feature);
        let range = feature.map_or(DISABLED, |feature| VersionRange {
            min: feature.min_supported_version,
            max: feature.max_supported_version,
        });
        check(format!("controller {}", controller.controller_id), range)?;
        registered_ids.insert(NodeId(controller.controller_id));
    }
    match view
        .config
        .quorum_node_ids
        .iter()
        .find(|id| !registered_ids.contains(id))
    {
        Some(id) => Err(refuse(
            update,
            format!("controller {id} has not registered, and may not support it"),
        )),
        None => Ok(()),
    }
}

fn update_metadata_version(
    view: View<'_>,
    update: &FeatureUpdate,
    current: MetadataVersion,
) -> Result<VersionedRecord, RequestError> {
    let features = view.rules.features;
    let target =
        known_version(features, update.level).map_err(|error| refuse(update, error.to_string()))?;
    if zk_migration::is_in_progress(view.image().features().zk_migration_state()) {
        return Err(refuse(
            update,
            "the migration from ZooKeeper is in progress",
        ));
    }
    let minimum = features.minimum_bootstrap;
    if target < minimum {
        let reason = format!(
            "the oldest metadata.version that may be set is {}",
            version_name(features, minimum)
        );
        return Err(refuse(update, reason));
    }
    let loses_metadata = features
        .metadata_versions
        .iter()
        .filter(|info| info.version > target && info.version <= current)
        .filter(|info| !(mutant!(view.rules, LossyDowngradeAllowed) && info.version == current))
        .any(|info| info.changes_metadata == MetadataChange::Changed);
    if loses_metadata {
        let reason = match update.upgrade_type {
            UpgradeType::UnsafeDowngrade => "a downgrade that loses metadata is not supported",
            _ => "the downgrade might delete metadata",
        };
        return Err(refuse(update, reason));
    }
    Ok(feature_record(METADATA_VERSION, target.0))
}

fn check_dependencies(
    view: View<'_>,
    update: &FeatureUpdate,
    proposed_levels: &BTreeMap<String, i16>,
) -> Result<(), RequestError> {
    let features = view.rules.features;
    let level_of = |name: &str| proposed_levels.get(name).copied();
    let minimum = features.minimum_supported;
    if update.level >= 1 && level_of(METADATA_VERSION).is_none_or(|level| level < minimum.0) {
        return Err(refuse(
            update,
            format!("it depends on metadata.version level {minimum}"),
        ));
    }
    let level = features
        .feature(&update.feature)
        .and_then(|feature| feature.level(update.level));
    let Some(level) = level else {
        return Err(refuse(update, "there is no such level"));
    };
    let unmet_dependency = level
        .dependencies
        .iter()
        .find(|(name, min_level)| level_of(name).is_none_or(|proposed| proposed < *min_level));
    match unmet_dependency {
        Some((name, min_level)) => Err(refuse(
            update,
            format!("it depends on {name} level {min_level}"),
        )),
        None => Ok(()),
    }
}

/// The updates in the order in which Kafka processes them. This order decides the order of the records, and which
/// error is found first. It is the iteration order of a hash map into which the updates are inserted one by one
/// (`updateFeatures` in `4.4:…/QuorumController.java`, the same in all releases).
fn in_java_map_order(updates: &[FeatureUpdate]) -> Vec<&FeatureUpdate> {
    let mut unique: Vec<&FeatureUpdate> = Vec::with_capacity(updates.len());
    for update in updates {
        match unique
            .iter_mut()
            .find(|earlier| earlier.feature == update.feature)
        {
            Some(earlier) => *earlier = update,
            None => unique.push(update),
        }
    }
    HashTable::new().sort(&mut unique, |update| hash_string(&update.feature));
    unique
}

/// Updates kraft.version through Raft. An upgrade returns a `NoOpRecord`, whose commit the response awaits; `None` means no change.
fn update_kraft_version(
    now: Time,
    epoch: i32,
    update: &FeatureUpdate,
    current: i16,
    execution: Execution,
    raft: &mut impl RaftClient,
) -> Result<Option<VersionedRecord>, WriteFailure> {
    if update.upgrade_type == UpgradeType::Upgrade {
        let mode = match execution {
            Execution::Apply => UpgradeMode::Apply,
            Execution::ValidateOnly => UpgradeMode::ValidateOnly,
        };
        let result = raft.upgrade_kraft_version(now, epoch, update.level, mode);
        result.map_err(|error| match error {
            // These two errors fail the whole request, and make the controller renounce leadership.
            UpgradeError::NotLeader { .. } => WriteFailure::NotLeader,
            UpgradeError::IllegalState { .. } => WriteFailure::Unexpected(error.to_string()),
            UpgradeError::Unsupported
            | UpgradeError::FutureEpoch { .. }
            | UpgradeError::Invalid { .. } => refuse(update, error.to_string()).into(),
        })?;
        return Ok(Some(VersionedRecord::new(0, NoOpRecord::default())));
    }
    if update.level == current {
        return Ok(None);
    }
    Err(refuse(update, "kraft.version cannot go down").into())
}
