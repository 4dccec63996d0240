//! The partitions and brokers that can stay down after a start.

use std::collections::BTreeSet;

use records::NodeId;
use serde::Serialize;

use super::problem::ProblemKind;
use crate::diagnose::{Assumption, Cause};
use crate::messages::BrokerStart;
use crate::{Plan, RunResults, serial};

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct AfterStart {
    /// The partitions that can stay offline.
    offline_partitions: Vec<String>,
    #[serde(serialize_with = "serial::ids")]
    brokers_down: Vec<NodeId>,
    /// The brokers that run in the simulation, although damaged files, addresses or other settings can stop the real ones.
    #[serde(serialize_with = "serial::ids")]
    uncertain_brokers: Vec<NodeId>,
}

impl AfterStart {
    pub(super) fn of<'a>(
        plan: &Plan,
        results: &RunResults,
        mut problems: impl Iterator<Item = &'a ProblemKind>,
        start: &BrokerStart,
    ) -> Self {
        let (mut offline, mut down) = (BTreeSet::new(), BTreeSet::new());
        for phase in results.last_phases() {
            offline.extend(phase.audit.brokers.offline_at_end.iter().cloned());
            down.extend(&phase.audit.brokers.down_at_end);
        }
        let brokers_down = Vec::from_iter(down);
        if plan.steps.is_empty() {
            offline.extend(start.may_stay_offline(&brokers_down));
        }
        let mut uncertain = start.uncertain_brokers();
        // The simulation takes a wrong port for a forwarded one, and then brokers reach a voter that real ones may not. Nor does it
        // bind the ports of brokers or connect them to each other, so only a finding shows such a mistake.
        if problems.any(|kind| match kind {
            ProblemKind::Assumption(Assumption::VoterAddresses { .. }) => true,
            ProblemKind::Fault(finding) => {
                matches!(finding.cause, Cause::OtherAddress | Cause::Configuration)
            }
            _ => false,
        }) {
            let brokers = plan.nodes.iter().filter(|node| node.is_broker());
            uncertain.extend(brokers.map(crate::PlannedNode::id));
        }
        uncertain.retain(|id| !brokers_down.contains(id));
        AfterStart {
            uncertain_brokers: Vec::from_iter(uncertain),
            offline_partitions: Vec::from_iter(offline),
            brokers_down,
        }
    }
}
