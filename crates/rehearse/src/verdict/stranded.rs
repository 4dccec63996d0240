//! Describes the partitions that need an unclean election.

use releases::with_commands;
use std::collections::BTreeMap;

use crate::lists::agreeing;
use crate::stranded::Outlook;
use crate::text::partition_list;
use crate::{PhaseOutcome, Rehearsal};

const BUG: &str = "elr-enabled-while-offline";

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
    pub(super) fn of(run: &Rehearsal, index: usize) -> Vec<Self> {
        let phases = &run.phases;
        let mut groups = BTreeMap::<_, Vec<String>>::new();
        for (name, outlook) in &phases[index].audit.brokers.stranded {
            let outlook_in = |phase: &PhaseOutcome| phase.audit.brokers.stranded.get(name).copied();
            let outlooks = || phases.iter().map(outlook_in);
            let is_new = outlooks().position(|other| other == Some(*outlook)) == Some(index);
            let is_superseded = matches!(outlook, Outlook::AtRisk(_))
                && outlooks().any(|other| other == Some(Outlook::HitByBug));
            if is_new && !is_superseded {
                let since = outlooks().position(|other| matches!(other, Some(Outlook::AtRisk(_))));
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

    /// The known bug, if it has occurred in the run.
    pub(super) fn known_bug(&self) -> Option<&'static str> {
        (self.outlook == Outlook::HitByBug).then_some(BUG)
    }

    pub(super) fn headline(&self) -> String {
        let partitions = partition_list(&self.partitions);
        let verb = agreeing(self.partitions.len(), "needs", "need");
        match self.outlook {
            Outlook::AtRisk(id) => {
                format!("{partitions} can stay offline even after broker {id} returns")
            }
            Outlook::HitByBug | Outlook::NoCandidate => {
                format!("{partitions} {verb} an unclean election to get a leader")
            }
        }
    }

    pub(super) fn explanation(&self) -> String {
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

    pub(super) fn remedy(&self) -> String {
        match self.enabling_step {
            Some(step) => {
                format!("before step {step}, wait until `{}` lists nothing",
releases::KafkaCommand::ListOfflinePartitions)
            }
            None => with_commands!("run only the replica with the most messages, normally the last leader, and stop the others; if it is not \
            elected, run `{}`, which takes any running replica", ElectUncleanLeader)
                .to_owned(),
        }
    }
}
