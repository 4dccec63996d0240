//! Offline partitions that the return of their brokers does not bring back (`docs/findings/elr-enabled-while-offline.md`).

use std::collections::{BTreeMap, BTreeSet};

use engine::run::Run;
use image::MetadataImage;
use records::NodeId;
use records::metadata::PartitionRecord;

use crate::PhaseOutcome;
use crate::messages::has_clean_shutdown_marker;
use crate::text::partition_list;
use crate::verdict::named_brokers;

const BUG: &str = "elr-enabled-while-offline";

/// Why a partition may get no leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outlook {
    /// It went offline without ELR, which is enabled now. Nothing shows that this broker, its last ISR member, was shut down cleanly.
    AtRisk(NodeId),
    /// That broker has registered after an unclean shutdown, and so has left the ISR.
    HitByBug,
    /// It has no candidate for another reason, or had none in the input.
    NoCandidate,
}

/// The outlook of each such partition, by name.
pub(crate) type Outlooks = BTreeMap<String, Outlook>;

/// Remembers the offline partitions that still had an ISR, because only their past tells the bug from other causes.
#[derive(Clone, Debug, Default)]
pub(crate) struct StrandedMonitor {
    pub(crate) offline_with_isr: BTreeSet<String>,
}

impl StrandedMonitor {
    pub(crate) fn end_phase(&mut self, run: &Run, image: &MetadataImage) -> Outlooks {
        let before = std::mem::take(&mut self.offline_with_isr);
        let mut outlooks = Outlooks::new();
        for topic in image.topics().iter() {
            for partition in topic.partitions().filter(|it| has_no_fallback(it)) {
                let name = format!("{}-{}", topic.name(), partition.partition_id);
                let mut isr = partition.isr.iter().copied().map(NodeId);
                let outlook = match isr.clone().next() {
                    None if before.contains(&name) => Some(Outlook::HitByBug),
                    None => Some(Outlook::NoCandidate),
                    Some(last) => (image.features().is_elr_enabled()
                        && !isr.any(|id| stays_in_isr(run, image, id)))
                    .then_some(Outlook::AtRisk(last)),
                };
                if outlook != Some(Outlook::NoCandidate) {
                    self.offline_with_isr.insert(name.clone());
                }
                outlooks.extend(outlook.map(|outlook| (name, outlook)));
            }
        }
        outlooks
    }
}

/// Whether the partition has no leader, no eligible leader replica and no last known leader.
fn has_no_fallback(partition: &PartitionRecord) -> bool {
    let lists = [
        &partition.eligible_leader_replicas,
        &partition.last_known_elr,
    ];
    partition.leader < 0 && lists.into_iter().flatten().all(Vec::is_empty)
}

/// Whether the broker is known to stay in its ISRs: it runs, or will register as after a clean shutdown.
fn stays_in_isr(run: &Run, image: &MetadataImage, id: NodeId) -> bool {
    let Some(machine) = run.world().machine(id) else {
        // A broker that is not given runs only if it was unfenced or a step has started it, and steps stop it cleanly.
        return run.registered_brokers().contains_key(&id);
    };
    let epoch = image.cluster().broker(id).map(|it| it.broker_epoch);
    let dirs = &machine.config().server().log_dirs;
    run.is_up(id) || epoch.is_some_and(|it| has_clean_shutdown_marker(machine.disk(), dirs, it))
}

/// Offline partitions that need an unclean election, or can come to need one when their broker returns.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StrandedPartitions {
    pub partitions: Vec<String>,
    outlook: Outlook,
    /// The number of the step that enables ELR while they are offline, unless the input has it enabled.
    enabling_step: Option<usize>,
}

impl StrandedPartitions {
    /// Those that are new after the phase at `index`. A risk that comes true in a later phase is reported only there.
    pub(crate) fn of(phases: &[PhaseOutcome], index: usize) -> Vec<Self> {
        let mut groups = BTreeMap::<_, Vec<String>>::new();
        for (name, outlook) in &phases[index].audit.brokers.stranded {
            let outlook_in = |phase: &PhaseOutcome| phase.audit.brokers.stranded.get(name).copied();
            let outlooks = || phases.iter().map(outlook_in);
            let is_new = outlooks().position(|it| it == Some(*outlook)) == Some(index);
            let is_superseded = matches!(outlook, Outlook::AtRisk(_))
                && outlooks().any(|it| it == Some(Outlook::HitByBug));
            if is_new && !is_superseded {
                let since = outlooks().position(|it| matches!(it, Some(Outlook::AtRisk(_))));
                let step = since.filter(|since| *since > 0).map(|since| since + 1);
                let group = groups.entry((*outlook, step)).or_default();
                group.push(name.clone());
            }
        }
        let group = |((outlook, enabling_step), partitions)| Self {
            partitions,
            outlook,
            enabling_step,
        };
        groups.into_iter().map(group).collect()
    }

    /// The known bug that has occurred in the run.
    pub(crate) fn bug(&self) -> Option<&'static str> {
        (self.outlook == Outlook::HitByBug).then_some(BUG)
    }

    /// Whether the bug has occurred, or the input cannot rule it out.
    pub(crate) fn may_be_bug(&self) -> bool {
        self.outlook != Outlook::NoCandidate
    }

    pub(crate) fn headline(&self) -> String {
        let partitions = partition_list(&self.partitions);
        let verb = if self.partitions.len() == 1 {
            "needs"
        } else {
            "need"
        };
        match self.outlook {
            Outlook::AtRisk(id) => {
                let broker = named_brokers(&[id]);
                format!("{partitions} can stay offline even after {broker} returns")
            }
            Outlook::HitByBug | Outlook::NoCandidate => {
                format!("{partitions} {verb} an unclean election to get a leader")
            }
        }
    }

    pub(crate) fn explanation(&self) -> String {
        let enabled = match self.enabling_step {
            Some(step) => format!("step {step} enables eligible leader replicas (ELR)"),
            None => "eligible leader replicas (ELR) were enabled".to_owned(),
        };
        let bug = format!("known bug {BUG}: {enabled} while the last in-sync replica is down");
        match self.outlook {
            Outlook::AtRisk(id) => format!(
                "{bug}; if broker {id} was not shut down cleanly, Kafka drops it from the ISR at its start, and elects nobody. \
                 The input does not show a clean shutdown, although the later steps assume one for a broker that is not given"
            ),
            Outlook::HitByBug => format!(
                "{bug}; it was not shut down cleanly, so Kafka drops it from the ISR at its start, and elects nobody"
            ),
            Outlook::NoCandidate => {
                "the ISR, the ELR and the last known leader are all empty, so Kafka elects nobody, whichever brokers run".to_owned()
            }
        }
    }

    pub(crate) fn remedy(&self) -> String {
        match self.enabling_step {
            Some(step) => {
                format!("before step {step}, wait until kafka-topics.sh --describe --unavailable-partitions lists nothing")
            }
            None => "start the broker that led last before the other replicas, which may lack messages; if no leader is elected, \
                run kafka-leader-election.sh --election-type unclean"
                .to_owned(),
        }
    }
}
