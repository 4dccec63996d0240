//! ELR-1 and ELR-2: the eligible leader replicas (ELR) of a partition are those that have all its committed records.

use std::collections::BTreeMap;

use image::parts::configs::{BROKER, TOPIC};
use protocol::controller::ControllerRequest;
use records::Uuid;
use records::metadata::{MetadataRecord, PartitionRecord, RegisterBrokerRecord};

use super::{Check, Fact, Promise, judge_change};
use crate::metadata_facts::{
    Change, MIN_ISR, Metadata, NO_LEADER, Operations, elr, has_unclean_election,
};
use crate::{Breach, Context, Coverage, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct ElrIsKept {
    /// For each process of a broker, the epoch in which it says that its predecessor shut down cleanly.
    previous_epochs: BTreeMap<Uuid, Option<i64>>,
}

impl Promise for ElrIsKept {
    const CHECK: Check = Check {
        id: "ELR-1",
        statement: "The ELR has the replicas that left the ISR while it was below min.insync.replicas. A replica leaves the ELR only \
            if it joins the ISR, the ISR reaches its minimum, an election is unclean, it is reassigned away, or its broker \
            is unregistered or restarts uncleanly; after such a restart it must leave. A replica that is added is not eligible.",
        details: "",
        source: "KIP-966",
        input: "a change of a partition with eligible leader replicas enabled",
    };

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::RequestArrived {
                request: ControllerRequest::RegisterBroker(registration),
                ..
            } => {
                self.previous_epochs
                    .insert(registration.incarnation_id, registration.previous_epoch);
                Ok(())
            }
            Fact::Change(change) => judge_change(cx.coverage, change, |coverage, change| {
                self.check_change(coverage, change)
            }),
            _ => Ok(()),
        }
    }
}

impl ElrIsKept {
    fn check_change(&self, coverage: &mut Coverage, change: &Change<'_>) -> Result<(), Breach> {
        if !change.before.is_elr_enabled() {
            return self.check_disabled(change);
        }
        if let MetadataRecord::RegisterBroker(broker) = change.record {
            return self.check_restart(coverage, change, broker);
        }
        let Some((old, new)) = change.partition() else {
            return Ok(());
        };
        coverage.mark();
        // ELR-2 reports a missing minimum.
        let Some((least, greatest)) = min_isr(change, old, new) else {
            return Ok(());
        };
        let check =
            |may_grow, may_clear| self.check_partition(change, old, new, may_grow, may_clear);
        let size = new.isr.len();
        check(size < greatest, size >= least)?;
        if (least..greatest).contains(&size) {
            coverage.excuse_if(check(false, false).is_err(), Skip::AmbiguousMinimum);
        }
        Ok(())
    }

    /// Disabling the feature leaves the ELRs and the empty ISRs as they are, and elections still read them.
    fn check_disabled(&self, change: &Change<'_>) -> Result<(), Breach> {
        let offset = change.offset;
        match (change.record, change.partition()) {
            (MetadataRecord::RegisterBroker(broker), _)
                if self.is_unclean(change.before, broker) == Some(true) =>
            {
                let mut partitions = change.after.partitions();
                let stale = partitions.find(|partition| elr(partition).contains(&broker.broker_id));
                stale.map_or(Ok(()), |partition| {
                    let subject = change.after.describe_replica(partition, broker.broker_id);
                    Err(Breach::StaleElrWhileDisabled { subject, offset })
                })
            }
            (_, Some((old, new)))
                if new.isr.is_empty()
                    && elr(new).is_empty()
                    && elr(old).iter().any(|id| !self.may_lose_data(change, *id)) =>
            {
                let subject = change.after.describe(new);
                Err(Breach::CandidatesLostWhileDisabled { subject, offset })
            }
            _ => Ok(()),
        }
    }

    /// Whether this registration is that of a new process after an unclean shutdown; `None` if its request is unknown.
    fn is_unclean(&self, before: &Metadata, new: &RegisterBrokerRecord) -> Option<bool> {
        let old = before.broker(new.broker_id);
        if old.is_some_and(|old| old.incarnation_id == new.incarnation_id) {
            return Some(false);
        }
        let previous_epoch = self.previous_epochs.get(&new.incarnation_id)?;
        Some(old.is_none_or(|old| *previous_epoch != Some(old.broker_epoch)))
    }

    fn check_restart(
        &self,
        coverage: &mut Coverage,
        change: &Change<'_>,
        broker: &RegisterBrokerRecord,
    ) -> Result<(), Breach> {
        let is_unclean = self.is_unclean(change.before, broker);
        if is_unclean == Some(false) {
            return Ok(());
        }
        let (id, mut partitions) = (broker.broker_id, change.after.partitions());
        match partitions.find(|partition| {
            elr(partition).contains(&id) || partition.isr.contains(&id) && partition.leader != id
        }) {
            Some(_) if is_unclean.is_none() => {
                coverage.excuse(Skip::UnknownRequest);
                Ok(())
            }
            Some(partition) => Err(Breach::UncleanReplicaStays {
                subject: change.after.describe_replica(partition, id),
                offset: change.offset,
            }),
            None => Ok(()),
        }
    }

    /// The ELR `may_grow` if the new ISR is below its minimum, and the change `may_clear` it otherwise.
    fn check_partition(
        &self,
        change: &Change<'_>,
        old: &PartitionRecord,
        new: &PartitionRecord,
        may_grow: bool,
        may_clear: bool,
    ) -> Result<(), Breach> {
        let (offset, describe) = (change.offset, |id| change.after.describe_replica(new, id));
        let is_added_as_eligible = |id: &&i32| {
            new.replicas.contains(id)
                && !old.replicas.contains(id)
                && (elr(new).contains(id)
                    || new.isr.contains(id) && !has_unclean_election(old, new))
        };
        if let Some(id) = elr(old).iter().find(is_added_as_eligible) {
            return Err(Breach::RemovedReplicaIsEligible {
                subject: describe(*id),
                offset,
            });
        }
        let is_joining =
            |id: &&i32| !elr(old).contains(id) && !change.was_eligible_at_assignment(old, **id);
        if let Some(id) = elr(new)
            .iter()
            .filter(is_joining)
            .find(|id| !old.isr.contains(id) || !may_grow)
        {
            return Err(Breach::IneligibleReplicaInElr {
                subject: describe(*id),
                offset,
            });
        }
        let is_candidate = |id: &i32| old.isr.contains(id) || elr(old).contains(id);
        let is_unclean_election = new.leader != old.leader
            && new.leader != NO_LEADER
            && (has_unclean_election(old, new)
                || !is_candidate(&new.leader)
                || self.may_lose_data(change, new.leader));
        if may_clear || is_unclean_election {
            return Ok(());
        }
        let is_lost = |id: &i32| {
            !elr(new).contains(id)
                && !new.isr.contains(id)
                && new.replicas.contains(id)
                && !self.may_lose_data(change, *id)
        };
        if let Some(id) = elr(old).iter().copied().find(is_lost) {
            return Err(Breach::ElrMemberDropped {
                subject: describe(id),
                offset,
            });
        }
        old.isr.iter().copied().find(is_lost).map_or(Ok(()), |id| {
            Err(Breach::ElrMemberNotAdded {
                subject: describe(id),
                offset,
            })
        })
    }

    /// Whether the record may be a part of the broker's unclean restart or unregistration.
    fn may_lose_data(&self, change: &Change<'_>, id: i32) -> bool {
        change.may_come_with(|record| match record {
            MetadataRecord::RegisterBroker(broker) => {
                broker.broker_id == id && self.is_unclean(change.before, broker) != Some(false)
            }
            MetadataRecord::UnregisterBroker(broker) => broker.broker_id == id,
            _ => false,
        })
    }
}

/// The bounds of the ISR's effective minimum. It is capped by the replication factor, which is ambiguous while replicas are reassigned.
fn min_isr(
    change: &Change<'_>,
    old: &PartitionRecord,
    new: &PartitionRecord,
) -> Option<(usize, usize)> {
    let metadata = change.before;
    let configured: usize = metadata
        .topic_config(metadata.topic_name(old.topic_id), None, MIN_ISR)?
        .parse()
        .ok()?;
    // Kafka takes the factor from partition 0.
    let first = metadata.partition(old.topic_id, 0)?;
    let states = [first, old, new]
        .into_iter()
        .chain(change.earlier_states(first));
    let factors = states.map(|partition| partition.replicas.len().min(configured));
    Some(factors.fold((usize::MAX, 0), |(least, greatest), factor| {
        (least.min(factor), greatest.max(factor))
    }))
}

#[derive(Clone, Debug, Default)]
pub(crate) struct MinIsrIsFixed;

impl Promise for MinIsrIsFixed {
    const CHECK: Check = Check {
        id: "ELR-2",
        statement: "With eligible leader replicas enabled, the cluster has a min.insync.replicas and no node has its own. A change \
            of this config clears the ELRs that it affects, and nothing else clears all of them.",
        details: "",
        source: "KIP-966; 4.4:docs/operations/eligible-leader-replicas.md",
        input: "eligible leader replicas enabled",
    };

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::Change(change)
                if change.before.is_elr_enabled() && change.before.version() > 0 =>
            {
                judge_change(cx.coverage, change, |_, change| check_clearing(change))
            }
            Fact::Operations(&Operations {
                offset,
                before,
                after,
                ..
            }) if after.is_elr_enabled() => {
                cx.coverage.mark();
                if let Some(subject) = wrong_min_isr(after)
                    && !(before.is_elr_enabled() && wrong_min_isr(before).is_some())
                {
                    return Err(Breach::MinIsrMisplaced { subject, offset });
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

/// Names the cluster if it lacks the config, or a node that has it.
fn wrong_min_isr(metadata: &Metadata) -> Option<String> {
    if metadata.config(BROKER, "", MIN_ISR).is_none() {
        return Some("the cluster".to_owned());
    }
    let mut configs = metadata.broker_configs();
    let (name, ..) = configs.find(|(name, key, _)| !name.is_empty() && *key == MIN_ISR)?;
    Some(format!("node {name}"))
}

/// The topic whose `min.insync.replicas` the record changes; an empty name stands for all topics.
fn min_isr_scope(record: &MetadataRecord) -> Option<&str> {
    match record {
        MetadataRecord::Config(config) if config.name == MIN_ISR => match config.resource_type {
            TOPIC => Some(&config.resource_name),
            BROKER => Some(""),
            _ => None,
        },
        _ => None,
    }
}

fn check_clearing(change: &Change<'_>) -> Result<(), Breach> {
    let offset = change.offset;
    let describe = |scope: &str| {
        if scope.is_empty() {
            "the cluster".to_owned()
        } else {
            format!("topic {scope}")
        }
    };
    if let MetadataRecord::ClearElr(clear) = change.record
        && !change.may_come_with(|other| min_isr_scope(other) == Some(&clear.topic_name))
    {
        return Err(Breach::ElrClearedWithoutReason {
            subject: describe(&clear.topic_name),
            offset,
        });
    }
    let Some(scope) = min_isr_scope(change.record) else {
        return Ok(());
    };
    let is_eligible = |partition| !elr(partition).is_empty();
    let has_elr = if scope.is_empty() {
        change.before.partitions().any(is_eligible)
    } else {
        change
            .before
            .topic(scope)
            .is_some_and(|topic| topic.partitions().any(is_eligible))
    };
    let clears = |other: &MetadataRecord| matches!(other, MetadataRecord::ClearElr(clear) if clear.topic_name.is_empty() || clear.topic_name == scope);
    if has_elr && !change.may_come_with(clears) {
        return Err(Breach::ElrNotCleared {
            subject: describe(scope),
            offset,
        });
    }
    Ok(())
}
