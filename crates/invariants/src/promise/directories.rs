//! DIR-1 and DIR-2: the log directories of brokers, and of their replicas.

use std::collections::BTreeMap;

use protocol::controller::ControllerRequest;
use records::Uuid;
use records::feature::{Capability, MetadataVersion};
use records::metadata::{MetadataRecord, PartitionRecord, RegisterBrokerRecord};

use super::feature_levels::newest_table;
use super::{Check, Fact, Promise, judge_change};
use crate::metadata_facts::{Change, Exchange, Metadata, Operations, directory_of};
use crate::{Breach, Context, Coverage, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct DirectoriesAreTracked {
    /// The offset at which metadata.version began to support directories.
    supported_from: Option<i64>,
    /// For each broker process, its heartbeats that knew this offset while its registration had no directories.
    heartbeats_without_directories: BTreeMap<Uuid, u32>,
}

/// A broker may send a heartbeat or two before its new registration is committed.
const MAX_HEARTBEATS_WITHOUT_DIRECTORIES: u32 = 2;

impl Promise for DirectoriesAreTracked {
    const CHECK: Check = Check {
        id: "DIR-1",
        statement: "A broker registers its log directories once metadata.version supports them, and each belongs to one broker. \
            A replica moves to another directory only at its broker's request, and does not lead from an offline one.",
        details: "",
        source: "KIP-858",
        input: "a broker with log directories",
    };

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::Change(change) => {
                if let MetadataRecord::RegisterBroker(broker) = change.record {
                    cx.coverage.mark_if(!broker.log_dirs.is_empty());
                    return check_owner(change, broker);
                }
                judge_change(cx.coverage, change, check_replicas)
            }
            Fact::BrokerStarted(incarnation) => {
                self.heartbeats_without_directories.insert(incarnation, 0);
                Ok(())
            }
            Fact::Exchange(exchange) => self.check_heartbeat(exchange),
            Fact::Operations(operations) => {
                if supports_directories(operations.after)
                    && !supports_directories(operations.before)
                {
                    self.supported_from = Some(operations.offset);
                }
                check_leaders(cx, operations)
            }
            _ => Ok(()),
        }
    }
}

impl DirectoriesAreTracked {
    fn check_heartbeat(&mut self, exchange: &Exchange<'_>) -> Result<(), Breach> {
        // The level may be older than the part of the log that was observed.
        if self.supported_from.is_none()
            && exchange.leader.is_some()
            && supports_directories(exchange.after)
        {
            self.supported_from = Some(exchange.offset);
        }
        if let ControllerRequest::BrokerHeartbeat(heartbeat) = exchange.request
            && exchange.outcome.is_ok()
            && self
                .supported_from
                .is_some_and(|offset| offset <= heartbeat.metadata_offset)
            && exchange.leader.is_some()
            && let Some(broker) = exchange.after.broker(heartbeat.broker_id.0)
            && broker.log_dirs.is_empty()
            && let Some(count) = self
                .heartbeats_without_directories
                .get_mut(&broker.incarnation_id)
        {
            *count += 1;
            if *count > MAX_HEARTBEATS_WITHOUT_DIRECTORIES {
                return Err(Breach::DirectoriesNotRegistered {
                    subject: format!("broker {}", broker.broker_id),
                    offset: exchange.offset,
                });
            }
        }
        Ok(())
    }
}

fn check_replicas(coverage: &mut Coverage, change: &Change<'_>) -> Result<(), Breach> {
    let Some((old, new)) = change.written_partition() else {
        return Ok(());
    };
    for (&id, &directory) in new.replicas.iter().zip(&new.directories) {
        let is_valid = match old.and_then(|old| directory_of(old, id)) {
            Some(previous) => {
                previous == directory
                    || change
                        .before_assignment(new)
                        .any(|old| directory_of(old, id) == Some(directory))
                    || is_assigned(change, new, (id, directory))
                    || coverage.excuse_if(change.leader.is_none(), Skip::UnknownRequest)
            }
            None => {
                directory.is_reserved()
                    || change
                        .before
                        .broker(id)
                        .is_none_or(|broker| broker.log_dirs.contains(&directory))
            }
        };
        if !is_valid {
            return Err(Breach::DirectoryNotRequested {
                subject: change.after.describe_replica(new, id),
                offset: change.offset,
            });
        }
    }
    Ok(())
}

/// Whether an open request of the broker names this directory for its replica of `partition`.
fn is_assigned(change: &Change<'_>, partition: &PartitionRecord, replica: (i32, Uuid)) -> bool {
    change.requests.iter().any(|request| {
        let ControllerRequest::AssignReplicas(request) = request else {
            return false;
        };
        let directories = request.directories.iter();
        let mut topics = directories
            .filter(|(directory, _)| (request.broker, *directory) == replica)
            .flat_map(|(_, topics)| topics);
        topics.any(|(id, indexes)| {
            *id == partition.topic_id && indexes.contains(&partition.partition_id)
        })
    })
}

fn supports_directories(metadata: &Metadata) -> bool {
    newest_table().supports(
        MetadataVersion(metadata.version()),
        Capability::DirectoryAssignment,
    )
}

fn check_owner(change: &Change<'_>, broker: &RegisterBrokerRecord) -> Result<(), Breach> {
    let mut others = change
        .before
        .brokers()
        .filter(|other| other.broker_id != broker.broker_id);
    match others.find(|other| {
        other
            .log_dirs
            .iter()
            .any(|directory| broker.log_dirs.contains(directory))
    }) {
        Some(other) => Err(Breach::DirectoryShared {
            subject: format!("brokers {} and {}", other.broker_id, broker.broker_id),
            offset: change.offset,
        }),
        None => Ok(()),
    }
}

fn check_leaders(cx: &mut Context<'_>, operations: &Operations<'_>) -> Result<(), Breach> {
    let after = operations.after;
    for (before, old, new) in operations.partitions() {
        let leader = new.leader;
        if !after.is_active(leader) || after.is_online(new, leader) {
            continue;
        }
        // A registration replaces a broker's directories without a report that any has failed, so only what follows it counts.
        let registered = operations.after_registration(leader).and_then(|metadata| {
            Some((
                metadata,
                metadata.partition(new.topic_id, new.partition_id)?,
            ))
        });
        let (before, old) = registered.unwrap_or((before, old));
        let was_online = before.is_online(old, leader);
        if old.leader == leader && !was_online {
            cx.excuse_if(registered.is_some(), Skip::ReplacedDirectories);
            continue;
        }
        let (subject, offset) = (after.describe_replica(new, leader), operations.offset);
        let is_elected = old.leader != leader || operations.has_deposed(new, leader);
        return Err(if is_elected && was_online {
            Breach::ElectedWhileGoingOffline { subject, offset }
        } else {
            Breach::LeadsWhileOffline { subject, offset }
        });
    }
    Ok(())
}

#[derive(Clone, Debug, Default)]
pub(crate) struct CordonsAreRespected;

impl Promise for CordonsAreRespected {
    const CHECK: Check = Check {
        id: "DIR-2",
        statement: "No new replica is placed on a broker whose log directories are all cordoned.",
        details: "",
        source: "KIP-1066",
        input: "a new replica while a directory is cordoned",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        let Some((old, new)) = change.written_partition() else {
            return Ok(());
        };
        let added = new
            .replicas
            .iter()
            .filter(|id| old.is_none_or(|old| !old.replicas.contains(id)));
        for broker in added.filter_map(|id| change.before.broker(*id)) {
            cx.coverage.mark_if(
                change
                    .before
                    .brokers()
                    .any(|other| !cordoned(other).is_empty()),
            );
            if !broker.log_dirs.is_empty()
                && broker
                    .log_dirs
                    .iter()
                    .all(|directory| cordoned(broker).contains(directory))
            {
                return Err(Breach::PlacedOnCordonedBroker {
                    subject: change.after.describe_replica(new, broker.broker_id),
                    offset: change.offset,
                });
            }
        }
        Ok(())
    }
}

fn cordoned(broker: &RegisterBrokerRecord) -> &[Uuid] {
    broker.cordoned_log_dirs.as_deref().unwrap_or_default()
}
