//! BRK-3: the leader, the ISR and the epochs of every partition are consistent.

use std::collections::BTreeSet;

use image::MetadataImage;
use records::NodeId;
use records::metadata::{MetadataRecord, PartitionRecord};

use super::{Check, Fact, Promise};
use crate::metadata_facts::{NO_LEADER, RECOVERING, elr, is_handover, is_unmarked_cancellation};
use crate::{Breach, Context, Coverage, Skip};

/// Compares each metadata image with the previous one. A partition is checked only if it changed, or an ISR member was fenced.
#[derive(Clone, Debug, Default)]
pub(crate) struct Partitions {
    /// The fenced brokers whose predecessor was unfenced in the image before their registration.
    replaced_brokers: BTreeSet<i32>,
    /// The fenced brokers that have won an election. They lead for that reason, even if they were replaced too.
    elected_while_fenced: BTreeSet<i32>,
    last_image: Option<(i64, MetadataImage)>,
    replacements: Replacements,
    /// The epoch and the log end of the run's first leader. Earlier records were written before the run, perhaps by another release.
    run_start: Option<(i32, i64)>,
}

/// Follows the brokers record by record. One batch can replace a broker and fence the rest of its ISR, and the image after it then looks
/// as if the broker had been the last member when it restarted.
#[derive(Clone, Debug, Default)]
struct Replacements {
    unfenced: BTreeSet<i32>,
    /// The fenced brokers whose predecessor was unfenced until their registration.
    replaced: BTreeSet<i32>,
}

impl Replacements {
    fn check(&mut self, offset: i64, record: &MetadataRecord) -> Result<(), Breach> {
        match record {
            MetadataRecord::RegisterBroker(broker) if broker.fenced => {
                self.replaced.extend(self.unfenced.take(&broker.broker_id));
            }
            MetadataRecord::BrokerRegistrationChange(change) if change.fenced != 0 => {
                self.set_fenced(change.broker_id, change.fenced > 0);
            }
            MetadataRecord::FenceBroker(broker) => self.set_fenced(broker.id, true),
            MetadataRecord::UnfenceBroker(broker) => self.set_fenced(broker.id, false),
            MetadataRecord::UnregisterBroker(broker) => self.set_fenced(broker.broker_id, true),
            // A cancellation can put any replica into an empty ISR, which PART-3 judges.
            MetadataRecord::PartitionChange(change)
                if change.isr.as_ref().is_some_and(|isr| isr.len() == 1)
                    && [&change.adding_replicas, &change.removing_replicas]
                        .contains(&&Some(Vec::new())) => {}
            MetadataRecord::PartitionChange(change) => {
                // An election of the broker is judged by the image.
                let mut members = change
                    .isr
                    .iter()
                    .flatten()
                    .filter(|id| **id != change.leader);
                if let Some(id) = members.find(|id| self.replaced.contains(id)) {
                    let subject = format!(
                        "replica {id} of partition {} of topic {}",
                        change.partition_id, change.topic_id
                    );
                    return Err(Breach::ReplacedBrokerStays { subject, offset });
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn set_fenced(&mut self, id: i32, is_fenced: bool) {
        self.replaced.remove(&id);
        if is_fenced {
            self.unfenced.remove(&id);
        } else {
            self.unfenced.insert(id);
        }
    }
}

impl Promise for Partitions {
    const CHECK: Check = Check {
        id: "BRK-3",
        statement: "A leader is an unfenced member of the ISR, and only an unclean election takes it from outside the ISR and \
            the ELR; an ISR has no fenced member except its last one; a new leader has a higher leader epoch, and no \
            epoch decreases.",
        details: "",
        source: "KIP-631; KIP-841; KIP-966",
        input: "a change of a partition",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        if let (Fact::Leads(epoch), None) = (fact, self.run_start) {
            let log = cx.logs.replica(cx.node);
            self.run_start = log.map(|log| (*epoch, log.end_offset()));
        }
        if let Fact::Committed(batch) = *fact {
            // Every record must be followed, also after a violation.
            let mut result = Ok(());
            for (offset, record) in batch.with_offsets() {
                result = result.and(self.replacements.check(offset, &record.record));
            }
            let is_recorded = Some((batch.leader_epoch(), batch.base_offset())) < self.run_start;
            let is_excused = cx.excuse_if(is_recorded && result.is_err(), Skip::UnknownRequest);
            return if is_excused { Ok(()) } else { result };
        }
        let Fact::Image { offset, image } = *fact else {
            return Ok(());
        };
        match &mut self.last_image {
            Some((last_offset, _)) if *last_offset >= offset => Ok(()),
            Some((last_offset, last)) if last.hash() == image.hash() => {
                *last_offset = offset;
                Ok(())
            }
            last_image => {
                let Some((_, before)) = last_image.replace((offset, image.clone())) else {
                    let has_topics = image.topics().iter().next().is_some();
                    cx.excuse_if(has_topics, Skip::UnknownBeginning);
                    return Ok(());
                };
                self.compare(&before, image, offset, cx.coverage)
            }
        }
    }
}

impl Partitions {
    fn compare(
        &mut self,
        before: &MetadataImage,
        after: &MetadataImage,
        offset: i64,
        coverage: &mut Coverage,
    ) -> Result<(), Breach> {
        let unfenced = |image: &MetadataImage| -> BTreeSet<i32> {
            image
                .cluster()
                .brokers()
                .filter(|broker| !broker.fenced)
                .map(|broker| broker.broker_id)
                .collect()
        };
        let (unfenced_before, unfenced) = (unfenced(before), unfenced(after));
        let epoch =
            |image: &MetadataImage, id: i32| Some(image.cluster().broker(NodeId(id))?.broker_epoch);
        let is_replaced = |id: &&i32| epoch(before, **id) < epoch(after, **id);
        let was_serving = &unfenced_before | &self.replaced_brokers;
        self.replaced_brokers
            .extend(unfenced_before.iter().filter(is_replaced));
        self.replaced_brokers.retain(|id| !unfenced.contains(id));
        self.elected_while_fenced
            .retain(|id| !unfenced.contains(id));
        let newly_fenced: Vec<&i32> = was_serving.difference(&unfenced).collect();
        let unfenced_or_replaced = &unfenced | &self.replaced_brokers;
        // Two ways to get a fenced leader have their own symptoms, which must not hide another violation.
        let mut result = Ok(());
        for topic in after
            .topics()
            .changed_or_all(before.topics(), !newly_fenced.is_empty())
        {
            let old_topic = before.topics().by_id(topic.id());
            for new in topic.partitions() {
                let old = old_topic.and_then(|topic| topic.partition(new.partition_id));
                if old == Some(new) && !newly_fenced.iter().any(|id| new.isr.contains(id)) {
                    continue;
                }
                coverage.mark();
                let partition = || format!("{}-{}", topic.name(), new.partition_id);
                let replica = |id: i32| format!("replica {id} of partition {}", partition());
                let mut reason = state_violation(new, &unfenced_or_replaced);
                if new.leader_recovery_state == RECOVERING
                    && new.isr == [new.leader]
                    && !unfenced.contains(&new.leader)
                    && (!self.replaced_brokers.contains(&new.leader)
                        || self.elected_while_fenced.contains(&new.leader)
                        || old.is_none_or(|old| old.leader_epoch != new.leader_epoch))
                {
                    reason = None;
                    self.elected_while_fenced.insert(new.leader);
                    result = Err(Breach::FencedLeaderElected {
                        subject: replica(new.leader),
                        offset,
                    });
                } else if state_violation(new, &unfenced).is_some()
                    && let Some(id) = new.isr.iter().find(|id| self.replaced_brokers.contains(id))
                {
                    result = Err(Breach::ReplacedBrokerStays {
                        subject: replica(*id),
                        offset,
                    });
                }
                if let Some(what) = reason.or_else(|| change_violation(coverage, old?, new)) {
                    return Err(Breach::PartitionState {
                        partition: partition(),
                        offset,
                        what,
                    });
                }
            }
        }
        result
    }
}

fn state_violation(partition: &PartitionRecord, unfenced: &BTreeSet<i32>) -> Option<&'static str> {
    let (isr, leader) = (&partition.isr, partition.leader);
    Some(if isr.iter().any(|id| !partition.replicas.contains(id)) {
        "its ISR has a broker that is not a replica"
    } else if (1..isr.len()).any(|at| isr[..at].contains(&isr[at])) {
        "its ISR has a broker twice"
    } else if elr(partition).iter().any(|id| isr.contains(id)) {
        "a broker is in its ISR and in its ELR"
    } else if leader != NO_LEADER && !isr.contains(&leader) {
        "its leader is not in its ISR"
    } else if leader != NO_LEADER && !unfenced.contains(&leader) {
        "its leader is fenced"
    } else if isr.len() > 1 && isr.iter().any(|id| !unfenced.contains(id)) {
        "its ISR has a fenced broker"
    } else {
        return None;
    })
}

fn change_violation(
    coverage: &mut Coverage,
    old: &PartitionRecord,
    new: &PartitionRecord,
) -> Option<&'static str> {
    let is_elected = new.leader != old.leader && new.leader != NO_LEADER;
    // The end of a reassignment changes the ISR and the leader in one record.
    let mut candidates = old.isr.iter().chain(elr(old)).chain(&old.adding_replicas);
    let is_single_update = new.partition_epoch == old.partition_epoch.wrapping_add(1);
    Some(
        if new.leader_epoch < old.leader_epoch || new.partition_epoch < old.partition_epoch {
            "an epoch has decreased"
        } else if new != old && new.partition_epoch == old.partition_epoch {
            "it has changed within a partition epoch"
        } else if new.leader != old.leader && new.leader_epoch == old.leader_epoch {
            "its leader has changed within a leader epoch"
        } else if is_elected
            && new.leader_recovery_state != RECOVERING
            && !candidates.any(|id| *id == new.leader)
            && !coverage.excuse_if(!is_single_update, Skip::SeveralChanges)
            && !coverage.excuse_if(is_handover(old, new), Skip::LeaderHandover)
            && !coverage.excuse_if(is_unmarked_cancellation(old, new), Skip::Cancellation)
        {
            "its new leader was not in sync, and the election is not marked as unclean"
        } else {
            return None;
        },
    )
}

#[cfg(test)]
mod tests {
    use super::{Coverage, PartitionRecord, change_violation, state_violation};

    fn partition(
        leader: i32,
        isr: &[i32],
        (leader_epoch, partition_epoch): (i32, i32),
    ) -> PartitionRecord {
        PartitionRecord {
            replicas: vec![1, 2, 3],
            leader,
            isr: isr.to_vec(),
            leader_epoch,
            partition_epoch,
            ..Default::default()
        }
    }

    #[test]
    fn each_invalid_partition_state_is_reported() {
        let error = |leader, isr: &[i32]| {
            state_violation(&partition(leader, isr, (0, 0)), &[1, 2, 4].into())
        };
        assert_eq!((error(1, &[1, 2]), error(-1, &[3])), (None, None));
        for (leader, isr, expected_text) in [
            (1, &[1, 4][..], "not a replica"),
            (1, &[1, 1], "twice"),
            (2, &[1], "not in its ISR"),
            (3, &[3], "leader is fenced"),
            (1, &[1, 3], "a fenced broker"),
        ] {
            assert!(
                error(leader, isr).unwrap().contains(expected_text),
                "{expected_text}"
            );
        }
        let both = PartitionRecord {
            eligible_leader_replicas: Some(vec![1]),
            ..partition(1, &[1], (0, 0))
        };
        assert!(state_violation(&both, &[1].into()).is_some());
    }

    #[test]
    fn each_invalid_partition_change_is_reported() {
        let error = |leader, isr: &[i32], epochs| {
            change_violation(
                &mut Coverage::default(),
                &partition(1, &[1, 2], (5, 7)),
                &partition(leader, isr, epochs),
            )
        };
        assert_eq!(error(2, &[2], (6, 8)), None);
        for (leader, isr, epochs, expected_text) in [
            (1, &[1][..], (4, 8), "decreased"),
            (1, &[1], (5, 7), "partition epoch"),
            (2, &[2], (5, 8), "leader epoch"),
            (3, &[3], (6, 8), "unclean"),
        ] {
            assert!(
                error(leader, isr, epochs).unwrap().contains(expected_text),
                "{expected_text}"
            );
        }
    }
}
