//! Validates records on replay, as Kafka's control managers do. A failure is fatal on both active and standby controllers.
//!
//! These checks add to the validation of the metadata image (`image::ApplyError`).

use std::collections::BTreeSet;

use image::ApplyError;
use image::parts::cluster::check_protocols;
use image::parts::configs::BROKER;
use records::metadata::{
    ConfigRecord, FeatureLevelRecord, MetadataRecord, TopicRecord, UnregisterBrokerRecord,
};
use records::{NodeId, Uuid};
use releases::replication::ConfiguredNodeNames;

use crate::control_state::acl_content;
use crate::replay_error::ReplayError;
use crate::view::View;

/// Fails if Kafka's control manager for this record type would reject the record in the current state.
pub(crate) fn check(view: View<'_>, record: &MetadataRecord) -> Result<(), ReplayError> {
    match record {
        MetadataRecord::FeatureLevel(record) => check_supported(view, record),
        MetadataRecord::RegisterBroker(record) => {
            let protocols = record
                .end_points
                .iter()
                .map(|endpoint| endpoint.security_protocol);
            check_protocols("RegisterBrokerRecord", protocols)?;
            let id = NodeId(record.broker_id);
            check_directory_change(view, id, &record.log_dirs)
        }
        MetadataRecord::UnregisterBroker(record) => check_unregister(view, record),
        MetadataRecord::BrokerRegistrationChange(record) => match record.log_dirs.as_slice() {
            [] => check_current_directories(view, record.broker_id),
            changed => check_directory_change(view, NodeId(record.broker_id), changed),
        },
        MetadataRecord::FenceBroker(record) => check_current_directories(view, record.id),
        MetadataRecord::UnfenceBroker(record) => check_current_directories(view, record.id),
        MetadataRecord::UnregisterController(record) => {
            let node = NodeId(record.controller_id);
            match view.image().cluster().controller(node) {
                Some(_) => Ok(()),
                None => Err(ReplayError::NotRegistered {
                    kind: "controller",
                    node,
                }),
            }
        }
        MetadataRecord::Topic(record) => check_topic(view, record),
        MetadataRecord::Config(record) => check_config(view, record),
        MetadataRecord::ProducerIds(record) => match view.state.next_producer_id {
            Some(current) if record.next_producer_id <= current => {
                Err(ReplayError::ProducerIdsGoBack {
                    given: record.next_producer_id,
                    current,
                })
            }
            _ => Ok(()),
        },
        MetadataRecord::RemoveUserScramCredential(record) => {
            if view.image().scram().has(record.mechanism, &record.name) {
                return Ok(());
            }
            Err(ReplayError::UnknownCredential {
                user: record.name.clone(),
                mechanism: record.mechanism,
            })
        }
        MetadataRecord::RemoveAccessControlEntry(record) => {
            let acl = view.image().acls().get(record.id);
            match acl.filter(|acl| !view.state.acl_contents.contains(&acl_content(acl))) {
                Some(_) => Err(ReplayError::AclRemovedBefore { id: record.id }),
                None => Ok(()),
            }
        }
        _ => Ok(()),
    }
}

fn check_supported(view: View<'_>, feature: &FeatureLevelRecord) -> Result<(), ReplayError> {
    let range = view.supported_range(&feature.name);
    if range.contains(feature.feature_level) {
        return Ok(());
    }
    Err(ReplayError::UnsupportedFeatureLevel {
        name: feature.name.clone(),
        level: feature.feature_level,
        min: range.min,
        max: range.max,
    })
}

fn check_unregister(view: View<'_>, record: &UnregisterBrokerRecord) -> Result<(), ReplayError> {
    let node = NodeId(record.broker_id);
    let Some(existing) = view.broker(record.broker_id) else {
        let kind = "broker";
        return Err(ReplayError::NotRegistered { kind, node });
    };
    if existing.broker_epoch != record.broker_epoch {
        return Err(ReplayError::Apply(ApplyError::OtherBrokerEpoch {
            action: "unregister",
            broker: node,
            given: record.broker_epoch,
            current: existing.broker_epoch,
        }));
    }
    check_directory_change(view, node, &[])
}

fn check_current_directories(view: View<'_>, id: i32) -> Result<(), ReplayError> {
    let existing = view.broker(id);
    let directories = existing.map(|existing| existing.log_dirs.as_slice());
    check_directory_change(view, NodeId(id), directories.unwrap_or_default())
}

/// Checks a change of a broker's log directories (`ClusterControlManager.updateDirectories`, 3.9 to 4.4).
fn check_directory_change(
    view: View<'_>,
    broker: NodeId,
    new_dirs: &[Uuid],
) -> Result<(), ReplayError> {
    let cluster = view.image().cluster();
    let mut old_dirs = BTreeSet::new();
    let current = cluster.broker(broker).map(|existing| &existing.log_dirs);
    for directory in current.into_iter().flatten() {
        if !old_dirs.insert(*directory) {
            let directory = *directory;
            return Err(ReplayError::DirectoryTwice { broker, directory });
        }
    }
    let others = cluster
        .brokers()
        .filter(|other| other.broker_id != broker.0);
    for other in others {
        let conflict = new_dirs.iter().find(|id| other.log_dirs.contains(id));
        if let Some(directory) = conflict {
            return Err(ReplayError::DirectoryTaken {
                broker,
                directory: *directory,
                owner: NodeId(other.broker_id),
            });
        }
    }
    Ok(())
}

fn check_topic(view: View<'_>, record: &TopicRecord) -> Result<(), ReplayError> {
    if view.is_name_taken(&record.name) {
        let name = record.name.clone();
        return Err(ReplayError::DuplicateTopic { name });
    }
    Ok(())
}

/// Checks that a per-broker config resource is named by a node id. Only some releases check this, and only for a new resource.
fn check_config(view: View<'_>, record: &ConfigRecord) -> Result<(), ReplayError> {
    let name = &record.resource_name;
    match view.rules.replication.configured_node_names {
        ConfiguredNodeNames::Any => return Ok(()),
        ConfiguredNodeNames::NodeIds => {}
    }
    let is_per_node = record.resource_type == BROKER && !name.is_empty();
    let mut existing = view
        .image()
        .configs()
        .for_resource(record.resource_type, name);
    if is_per_node && name.parse::<i32>().is_err() && existing.next().is_none() {
        return Err(ReplayError::NotANodeId { name: name.clone() });
    }
    Ok(())
}
