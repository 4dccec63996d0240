//! Registration, heartbeats and removal of brokers (`4.4:…/controller/ClusterControlManager.java`,
//! `ReplicationControlManager.java`, `ProducerIdControlManager.java`).

use std::collections::BTreeSet;

use config::ZookeeperMigration;
use determinism::Time;
use records::feature::{Capability, KRAFT_VERSION, METADATA_VERSION};
use records::metadata::{
    BrokerEndpoint, BrokerFeature, BrokerRegistrationChangeRecord, ProducerIdsRecord, RecordKind,
    RegisterBrokerRecord, VersionedRecord,
};
use records::{NodeId, Uuid};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::replication::{BrokerRegistration as RegistrationRule, NewIncarnation};

use crate::api_error::ErrorCode;
use crate::heartbeats::{BrokerState, HeartbeatFlags, Heartbeats};
use crate::replication_control::{
    begin_controlled_shutdown, fence_broker, handle_broker_restart, handle_offline_directories,
    registration_change, unfence_broker, unregistration_records,
};
use crate::request::{
    BrokerHeartbeat, BrokerOrigin, BrokerRegistration, ControllerResponse, HeartbeatReply,
    RequestError,
};
use crate::result::{
    ControllerResult, MoreWork, OperationResult, WriteFailure, api_failure, check_record_limit,
};
use crate::sessions::BrokerIdAndEpoch;
use crate::view::{DISABLED, View};

/// Source: `ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE`.
const PRODUCER_IDS_PER_BLOCK: i32 = 1000;

pub(crate) fn register_broker(
    view: View<'_>,
    heartbeats: &mut Heartbeats,
    now: Time,
    registration: &BrokerRegistration,
    kraft_version: i16,
    next_offset: Option<i64>,
) -> OperationResult {
    let version = view.require_metadata_version()?;
    let id = registration.broker_id;
    let existing = view.image().cluster().broker(id).cloned();
    if let Some(registered) = &existing {
        check_duplicate_registration(heartbeats, now, registered, registration.incarnation_id)?;
    }
    let supports_directories = view.supports(Capability::DirectoryAssignment);
    if supports_directories {
        check_directories(view, registration)?;
    }
    check_features(view, registration, version.0, kraft_version)?;
    let mut record = registration_record(registration);
    if supports_directories {
        record.log_dirs.clone_from(&registration.log_dirs);
    }
    let same_incarnation = existing
        .as_ref()
        .filter(|registered| registered.incarnation_id == registration.incarnation_id);
    let is_new_incarnation = same_incarnation.is_none();
    let mut records = Vec::new();
    if let Some(registered) = same_incarnation {
        record.fenced = registered.fenced;
        record.in_controlled_shutdown = registered.in_controlled_shutdown;
        record.broker_epoch = registered.broker_epoch;
    }
    // Kafka releases differ in which registrations get a new broker epoch, and which of those are handled as a broker restart.
    let registration_rule = view.rules.replication.broker_registration;
    if is_new_incarnation || registration_rule != RegistrationRule::FinalizedFeatures {
        let registered_epoch = existing.as_ref().map(|registered| registered.broker_epoch);
        let was_clean_shutdown = registered_epoch.is_some()
            && (registered_epoch == registration.previous_epoch
                || mutant!(view.rules, CrashCountsAsClean));
        let handles_as_restart = match registration_rule {
            _ if is_new_incarnation
                && view.rules.replication.new_incarnation == NewIncarnation::ByShutdown =>
            {
                true
            }
            RegistrationRule::NamedFinalizedFeatures => false,
            RegistrationRule::NamedFeatures => !was_clean_shutdown,
            RegistrationRule::FinalizedFeatures => true,
        };
        if handles_as_restart {
            handle_broker_restart(view, id, was_clean_shutdown, &mut records)?;
        }
        record.broker_epoch = next_offset
            .ok_or_else(|| WriteFailure::Unexpected("the next offset is not known".to_owned()))?;
    }
    let (epoch, fenced) = (record.broker_epoch, record.fenced);
    let record_version = view.record_version(RecordKind::RegisterBroker);
    records.push(VersionedRecord::new(record_version, record));
    if is_new_incarnation {
        heartbeats.remove(id);
    }
    heartbeats.register(now, id, fenced);
    Ok((
        ControllerResult::splittable(records),
        ControllerResponse::BrokerRegistered { epoch },
    ))
}

/// Refuses a broker of another cluster, or one that migrates from `ZooKeeper`. Only the cluster id is checked before the session.
pub(crate) fn refuse_foreign(
    view: View<'_>,
    heartbeats: &Heartbeats,
    now: Time,
    registration: &BrokerRegistration,
    origin: BrokerOrigin,
) -> OperationResult {
    if origin == BrokerOrigin::OtherCluster {
        let text = "the broker has another cluster id";
        return Err(api_failure(ErrorCode::InconsistentClusterId, text));
    }
    if let Some(registered) = view.image().cluster().broker(registration.broker_id) {
        check_duplicate_registration(heartbeats, now, registered, registration.incarnation_id)?;
    }
    // Up to 3.9, Kafka can accept the broker during a migration (`zkRegistrationAllowed` in `3.9:…/ClusterControlManager.java`).
    let text = match view.config.zk_migration {
        ZookeeperMigration::Disabled => "no migration from ZooKeeper is enabled",
        ZookeeperMigration::Enabled => "the model has no brokers that migrate from ZooKeeper",
    };
    Err(api_failure(ErrorCode::BrokerIdNotRegistered, text))
}

/// Rejects a new incarnation of a broker while the session of the registered incarnation is valid.
fn check_duplicate_registration(
    heartbeats: &Heartbeats,
    now: Time,
    registered: &RegisterBrokerRecord,
    incarnation: Uuid,
) -> Result<(), WriteFailure> {
    let session = BrokerIdAndEpoch {
        id: NodeId(registered.broker_id),
        epoch: registered.broker_epoch,
    };
    let has_session = heartbeats.has_valid_session(now, session);
    if has_session && registered.incarnation_id != incarnation {
        let text = format!(
            "another process is registered as broker {}",
            registered.broker_id
        );
        return Err(api_failure(ErrorCode::DuplicateBrokerRegistration, text));
    }
    Ok(())
}

fn check_directories(
    view: View<'_>,
    registration: &BrokerRegistration,
) -> Result<(), RequestError> {
    let invalid = |reason: String| Err(RequestError::InvalidRegistration { reason });
    let directories = &registration.log_dirs;
    if directories.is_empty() {
        return invalid("it names no log directories".to_owned());
    }
    if directories.iter().any(Uuid::is_reserved) {
        return invalid("a directory has a reserved id".to_owned());
    }
    if directories.iter().collect::<BTreeSet<_>>().len() != directories.len() {
        return invalid("it names a directory twice".to_owned());
    }
    let other_brokers = view.image().cluster().brokers();
    let mut other_brokers =
        other_brokers.filter(|other| other.broker_id != registration.broker_id.0);
    match other_brokers.find(|other| other.log_dirs.iter().any(|id| directories.contains(id))) {
        Some(other) => invalid(format!("broker {} has such a directory", other.broker_id)),
        None => Ok(()),
    }
}

/// Checks that the broker supports the cluster's feature levels. Older releases skip features that the broker does not list,
/// except for metadata.version.
fn check_features(
    view: View<'_>,
    registration: &BrokerRegistration,
    metadata_version: i16,
    kraft_version: i16,
) -> Result<(), RequestError> {
    let levels = view.image().features().levels();
    let core_features = [
        (METADATA_VERSION, metadata_version),
        (KRAFT_VERSION, kraft_version),
    ];
    let registration_rule = view.rules.replication.broker_registration;
    let feature_names = registration.features.iter().map(|(name, _)| name.as_str());
    if mutant!(view.rules, NewerBrokerRefused)
        && let Some(name) = feature_names
            .clone()
            .find(|name| *name != METADATA_VERSION && view.rules.features.feature(name).is_none())
    {
        let reason = format!("the feature {name} is not known");
        return Err(RequestError::InvalidRegistration { reason });
    }
    let listed_features = feature_names
        .filter(|name| {
            registration_rule == RegistrationRule::NamedFeatures && *name != METADATA_VERSION
        })
        .map(|name| (name, view.image().features().level(name)));
    for (name, level) in levels.chain(core_features).chain(listed_features) {
        let supported = registration
            .features
            .iter()
            .find(|(feature, _)| feature == name);
        let must_be_supported = match registration_rule {
            _ if name == METADATA_VERSION => true,
            RegistrationRule::FinalizedFeatures => {
                supported.is_some()
                    || view
                        .rules
                        .safeguards
                        .unlisted_features_are_checked
                        .is_present()
            }
            RegistrationRule::NamedFeatures => supported.is_some(),
            RegistrationRule::NamedFinalizedFeatures => supported.is_some() && level > 0,
        };
        if !must_be_supported {
            continue;
        }
        let range = supported.map_or(DISABLED, |(_, range)| *range);
        if !range.contains(level) {
            return Err(RequestError::UnsupportedVersion {
                version: level.to_string(),
                what: "register a broker that does not support it",
            });
        }
    }
    Ok(())
}

pub(crate) fn unregister_broker(
    view: View<'_>,
    broker: NodeId,
) -> Result<ControllerResult, WriteFailure> {
    let Some(registered) = view.image().cluster().broker(broker) else {
        let text = format!("broker {broker} is not registered");
        return Err(api_failure(ErrorCode::BrokerIdNotRegistered, text));
    };
    let records = unregistration_records(view, broker, registered.broker_epoch)?;
    Ok(ControllerResult::splittable(check_record_limit(records)?))
}

/// Returns the registration of a broker, or `STALE_BROKER_EPOCH` if there is none with this epoch.
pub(crate) fn current_registration(
    view: View<'_>,
    broker: NodeId,
    epoch: i64,
) -> Result<&RegisterBrokerRecord, WriteFailure> {
    let stale = |text| api_failure(ErrorCode::StaleBrokerEpoch, text);
    match view.image().cluster().broker(broker) {
        None => Err(stale(format!("broker {broker} is not registered"))),
        Some(registered) if registered.broker_epoch != epoch => Err(stale(format!(
            "broker {broker} is at epoch {}, not {epoch}",
            registered.broker_epoch
        ))),
        Some(registered) => Ok(registered),
    }
}

pub(crate) fn process_heartbeat(
    view: View<'_>,
    heartbeats: &mut Heartbeats,
    now: Time,
    heartbeat: &BrokerHeartbeat,
) -> OperationResult {
    let id = heartbeat.broker_id;
    let registered = current_registration(view, id, heartbeat.broker_epoch)?.clone();
    let registration_offset = view.state.registration_offsets.get(&id);
    let is_caught_up =
        registration_offset.is_some_and(|offset| heartbeat.metadata_offset >= *offset);
    let flags = HeartbeatFlags {
        wants_fence: heartbeat.want_fence(),
        wants_shutdown: heartbeat.want_shut_down(),
        is_caught_up,
    };
    let has_leaderships = view.state.isr_index.has_leaderships(id.0);
    let (current, next) = heartbeats
        .next_state(id, flags, has_leaderships)
        .ok_or_else(|| WriteFailure::Unexpected(format!("broker {id} has no heartbeats")))?;
    let mut records = Vec::new();
    if current != next {
        match next {
            BrokerState::Fenced | BrokerState::ShutdownNow => {
                fence_broker(view, id, &mut records)?;
            }
            BrokerState::Unfenced => {
                unfence_broker(
                    view,
                    id,
                    registered.broker_epoch,
                    &heartbeat.offline_log_dirs,
                    &mut records,
                )?;
            }
            BrokerState::ControlledShutdown => {
                begin_controlled_shutdown(view, &registered, &mut records)?;
            }
        }
    }
    heartbeats.update(now, id, next.is_fenced(), heartbeat.metadata_offset);
    if view.supports(Capability::DirectoryAssignment) {
        handle_offline_directories(view, &registered, &heartbeat.offline_log_dirs, &mut records)?;
    }
    if view.supports(Capability::CordonedLogDirs) {
        records.extend(cordon_record(
            &registered,
            heartbeat.cordoned_log_dirs.as_deref(),
        ));
    }
    let reply = HeartbeatReply {
        is_caught_up,
        is_fenced: next.is_fenced(),
        in_controlled_shutdown: next == BrokerState::ControlledShutdown,
        should_shut_down: next == BrokerState::ShutdownNow,
    };
    Ok((
        ControllerResult::splittable(records),
        ControllerResponse::Heartbeat(reply),
    ))
}

/// Fences one broker whose session has expired, if there is one. Returns the records, and whether more sessions may have expired.
pub(crate) fn fence_one_stale_broker(
    view: View<'_>,
    heartbeats: &mut Heartbeats,
    now: Time,
) -> Result<(Vec<VersionedRecord>, MoreWork), WriteFailure> {
    let mut records = Vec::new();
    let Some((id, session_epoch)) = heartbeats.take_expired(now) else {
        return Ok((records, MoreWork::No));
    };
    let registered = view.image().cluster().broker(id);
    let current_epoch = registered.map(|registered| registered.broker_epoch);
    // Nothing is fenced if the expired session belongs to a broker that has since unregistered or registered again.
    match (current_epoch, session_epoch) {
        (None, Some(_)) => {
            heartbeats.remove(id);
            return Ok((records, MoreWork::Maybe));
        }
        (Some(current), Some(epoch)) if current != epoch => return Ok((records, MoreWork::Maybe)),
        _ => {}
    }
    fence_broker(view, id, &mut records)?;
    heartbeats.fence(id);
    Ok((records, MoreWork::Maybe))
}

pub(crate) fn allocate_producer_ids(
    view: View<'_>,
    broker: NodeId,
    broker_epoch: i64,
) -> OperationResult {
    current_registration(view, broker, broker_epoch)?; // Rejects a stale broker epoch.
    let first = view.state.next_producer_id.unwrap_or(0);
    let Some(next) = first.checked_add(PRODUCER_IDS_PER_BLOCK.into()) else {
        let text = "all producer ids are handed out";
        return Err(api_failure(ErrorCode::UnknownServerError, text));
    };
    let record = ProducerIdsRecord {
        broker_id: broker.0,
        broker_epoch,
        next_producer_id: next,
        ..Default::default()
    };
    Ok((
        ControllerResult::splittable(vec![VersionedRecord::new(0, record)]),
        ControllerResponse::ProducerIds {
            first,
            count: PRODUCER_IDS_PER_BLOCK,
        },
    ))
}

/// The record that updates a broker's cordoned log directories; `None` if they are unchanged or not reported.
fn cordon_record(
    registered: &RegisterBrokerRecord,
    cordoned: Option<&[Uuid]>,
) -> Option<VersionedRecord> {
    let cordoned = cordoned?;
    let to_set = |ids: &[Uuid]| ids.iter().copied().collect::<BTreeSet<_>>();
    let is_unchanged =
        registered.cordoned_log_dirs.as_deref().map(to_set) == Some(to_set(cordoned));
    (!is_unchanged).then(|| {
        let record = BrokerRegistrationChangeRecord {
            cordoned_log_dirs: Some(cordoned.to_vec()),
            ..registration_change(NodeId(registered.broker_id), registered.broker_epoch)
        };
        VersionedRecord::new(3, record)
    })
}

fn registration_record(registration: &BrokerRegistration) -> RegisterBrokerRecord {
    RegisterBrokerRecord {
        broker_id: registration.broker_id.0,
        incarnation_id: registration.incarnation_id,
        end_points: registration
            .endpoints
            .iter()
            .map(|endpoint| BrokerEndpoint {
                name: endpoint.name.clone(),
                host: endpoint.host.clone(),
                port: endpoint.port,
                security_protocol: endpoint.security_protocol,
                ..Default::default()
            })
            .collect(),
        features: registration
            .features
            .iter()
            .map(|(name, range)| BrokerFeature {
                name: name.clone(),
                min_supported_version: range.min,
                max_supported_version: range.max,
                ..Default::default()
            })
            .collect(),
        // Kafka copies the request's rack, which is null without `broker.rack` (`4.4:metadata/…/ClusterControlManager.java`).
        rack: registration.rack.clone(),
        ..Default::default()
    }
}
