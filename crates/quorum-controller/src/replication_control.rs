//! Changes of leaders and in-sync replicas when the state of a broker changes (`4.4:…/controller/ReplicationControlManager.java`).

use records::digest_text::Text as _;
use records::feature::Capability;
use records::metadata::{
    BrokerRegistrationChangeRecord, FenceBrokerRecord, RegisterBrokerRecord, UnfenceBrokerRecord,
    UnregisterBrokerRecord, VersionedRecord,
};
use records::{NodeId, Uuid};
use releases::replication::NewIncarnation;

use crate::broker_partitions::TopicPartition;
use crate::partition_change::PartitionChange;
use crate::result::WriteFailure;
use crate::view::View;

/// Values of the `fenced` and `inControlledShutdown` fields of a `BrokerRegistrationChangeRecord`.
const FENCE: i8 = 1;
const UNFENCE: i8 = -1;
const IN_CONTROLLED_SHUTDOWN: i8 = 1;

/// A change of a broker that affects its replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BrokerTransition {
    /// The broker is removed from the in-sync replicas (ISR), and loses its leaderships.
    LeaveIsr(NodeId),
    /// The broker is being unfenced. It may become a leader, although its registration is still fenced.
    Unfence(NodeId),
    /// The replicas of the broker may have lost data.
    UncleanShutdown(NodeId),
}

/// The record for a change of one partition; `None` if nothing changes. `configure` sets the target values.
pub(crate) fn change_partition(
    view: View<'_>,
    tp: TopicPartition,
    may_lead: &dyn Fn(i32) -> bool,
    configure: impl FnOnce(&mut PartitionChange<'_>),
) -> Result<Option<VersionedRecord>, WriteFailure> {
    let missing = || WriteFailure::Unexpected(format!("there is no partition {}", tp.to_text()));
    let topic = view.image().topics().by_id(tp.topic).ok_or_else(missing)?;
    let partition = topic.partition(tp.partition).ok_or_else(missing)?;
    let is_directory_online = |broker: i32| {
        let index = partition.replicas.iter().position(|id| *id == broker);
        let directory = index.and_then(|index| partition.directories.get(index));
        directory.is_some_and(|directory| view.has_online_directory(broker, *directory))
    };
    view.require_metadata_version()?;
    let may_lead = |broker| may_lead(broker) && is_directory_online(broker);
    let mut change = PartitionChange::new(view, topic.name(), partition, &may_lead)?;
    configure(&mut change);
    Ok(change.build())
}

/// Appends the partition change records that a broker state transition causes.
pub(crate) fn apply_broker_transition(
    view: View<'_>,
    transition: BrokerTransition,
    partitions: &[TopicPartition],
    records: &mut Vec<VersionedRecord>,
) -> Result<(), WriteFailure> {
    let may_lead = |broker: i32| match transition {
        BrokerTransition::LeaveIsr(NodeId(id)) | BrokerTransition::UncleanShutdown(NodeId(id)) => {
            broker != id && view.is_broker_active(broker)
        }
        BrokerTransition::Unfence(NodeId(id)) => broker == id || view.is_broker_active(broker),
    };
    for tp in partitions {
        let record = change_partition(view, *tp, &may_lead, |change| {
            change.use_configured_election();
            match transition {
                BrokerTransition::LeaveIsr(NodeId(id)) => {
                    change.isr.retain(|replica| *replica != id);
                }
                BrokerTransition::UncleanShutdown(NodeId(id)) => {
                    change.isr.retain(|replica| *replica != id);
                    change.unclean_shutdown = Some(id);
                }
                BrokerTransition::Unfence(_) => {}
            }
        })?;
        records.extend(record);
    }
    Ok(())
}

pub(crate) fn fence_broker(
    view: View<'_>,
    broker: NodeId,
    records: &mut Vec<VersionedRecord>,
) -> Result<(), WriteFailure> {
    let Some(registration) = view.image().cluster().broker(broker) else {
        let text = format!("there is no registration of broker {broker}");
        return Err(WriteFailure::Unexpected(text));
    };
    // `mutant!` is true if a test has injected that bug.
    if !releases::mutant!(view.rules, FencedBrokerLeads) {
        let partitions = view.state.isr_index.partitions(broker.0);
        let transition = BrokerTransition::LeaveIsr(broker);
        apply_broker_transition(view, transition, &partitions, records)?;
    }
    let epoch = registration.broker_epoch;
    records.push(
        if view.supports(Capability::BrokerRegistrationChangeRecord) {
            let record = BrokerRegistrationChangeRecord {
                fenced: FENCE,
                ..registration_change(broker, epoch)
            };
            VersionedRecord::new(0, record)
        } else {
            let record = FenceBrokerRecord {
                id: broker.0,
                epoch,
                ..Default::default()
            };
            VersionedRecord::new(0, record)
        },
    );
    Ok(())
}

pub(crate) fn unfence_broker(
    view: View<'_>,
    broker: NodeId,
    epoch: i64,
    offline_dirs: &[Uuid],
    records: &mut Vec<VersionedRecord>,
) -> Result<(), WriteFailure> {
    records.push(
        if view.supports(Capability::BrokerRegistrationChangeRecord) {
            let record = BrokerRegistrationChangeRecord {
                fenced: UNFENCE,
                ..registration_change(broker, epoch)
            };
            VersionedRecord::new(0, record)
        } else {
            let record = UnfenceBrokerRecord {
                id: broker.0,
                epoch,
                ..Default::default()
            };
            VersionedRecord::new(0, record)
        },
    );
    let mut leaderless_partitions = view.state.isr_index.leaderless_partitions();
    // Kafka's election does not know yet which directories the same heartbeat reports as offline.
    if view
        .rules
        .safeguards
        .offline_replica_is_not_elected
        .is_present()
    {
        for directory in offline_dirs {
            let offline = view.state.partitions_in_directory(*directory);
            leaderless_partitions.retain(|tp| !offline.contains(tp));
        }
    }
    let transition = BrokerTransition::Unfence(broker);
    apply_broker_transition(view, transition, &leaderless_partitions, records)
}

pub(crate) fn begin_controlled_shutdown(
    view: View<'_>,
    registration: &RegisterBrokerRecord,
    records: &mut Vec<VersionedRecord>,
) -> Result<(), WriteFailure> {
    let broker = NodeId(registration.broker_id);
    if view.supports(Capability::InControlledShutdown) && !registration.in_controlled_shutdown {
        let record = BrokerRegistrationChangeRecord {
            in_controlled_shutdown: IN_CONTROLLED_SHUTDOWN,
            ..registration_change(broker, registration.broker_epoch)
        };
        records.push(VersionedRecord::new(1, record));
    }
    let partitions = view.state.isr_index.partitions(broker.0);
    let transition = BrokerTransition::LeaveIsr(broker);
    apply_broker_transition(view, transition, &partitions, records)
}

/// The records that remove a broker from all ISRs and eligible leader replica sets (ELRs), and then unregister it.
pub(crate) fn unregistration_records(
    view: View<'_>,
    broker: NodeId,
    epoch: i64,
) -> Result<Vec<VersionedRecord>, WriteFailure> {
    let mut records = Vec::new();
    let state = view.state;
    for partitions in [
        state.isr_index.partitions(broker.0),
        state.elr_index.partitions(broker.0),
    ] {
        let transition = BrokerTransition::LeaveIsr(broker);
        apply_broker_transition(view, transition, &partitions, &mut records)?;
    }
    let record = UnregisterBrokerRecord {
        broker_id: broker.0,
        broker_epoch: epoch,
        ..Default::default()
    };
    records.push(VersionedRecord::new(0, record));
    Ok(records)
}

/// Appends the partition changes for a broker that registers with a new incarnation id.
pub(crate) fn handle_broker_restart(
    view: View<'_>,
    broker: NodeId,
    was_clean_shutdown: bool,
    records: &mut Vec<VersionedRecord>,
) -> Result<(), WriteFailure> {
    let state = view.state;
    // Some releases treat every restart as unclean if ELR records are supported; the others (`ByShutdown`) use `was_clean_shutdown`.
    let is_unclean = match view.rules.replication.new_incarnation {
        NewIncarnation::UncleanWithElrRecords if view.supports(Capability::ElrRecords) => true,
        NewIncarnation::UncleanWithElrRecords => return Ok(()),
        NewIncarnation::ByShutdown => view.is_elr_enabled() && !was_clean_shutdown,
    };
    let mut partitions = state.isr_index.partitions(broker.0);
    let transition = if is_unclean {
        partitions.extend(state.elr_index.partitions(broker.0));
        BrokerTransition::UncleanShutdown(broker)
    } else {
        BrokerTransition::LeaveIsr(broker)
    };
    apply_broker_transition(view, transition, &partitions, records)
}

pub(crate) fn handle_offline_directories(
    view: View<'_>,
    registration: &RegisterBrokerRecord,
    offline: &[Uuid],
    records: &mut Vec<VersionedRecord>,
) -> Result<(), WriteFailure> {
    let mut directories = registration.log_dirs.clone();
    directories.sort_unstable();
    let (failed_dirs, online_dirs): (Vec<Uuid>, Vec<Uuid>) =
        directories.into_iter().partition(|id| offline.contains(id));
    if failed_dirs.is_empty() {
        return Ok(());
    }
    let broker = NodeId(registration.broker_id);
    for directory in failed_dirs {
        let partitions = view.state.partitions_in_directory(directory);
        let transition = BrokerTransition::LeaveIsr(broker);
        apply_broker_transition(view, transition, &partitions, records)?;
    }
    let record = BrokerRegistrationChangeRecord {
        log_dirs: online_dirs,
        ..registration_change(broker, registration.broker_epoch)
    };
    records.push(VersionedRecord::new(2, record));
    Ok(())
}

pub(crate) fn registration_change(broker: NodeId, epoch: i64) -> BrokerRegistrationChangeRecord {
    BrokerRegistrationChangeRecord {
        broker_id: broker.0,
        broker_epoch: epoch,
        ..Default::default()
    }
}
