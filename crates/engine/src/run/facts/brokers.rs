//! Facts about brokers and partitions.

use node::{BrokerState, NodeView};
use scenario::condition::{Count, PartitionState};
use world::Machine;

use super::truth::NO_ACTIVE;
use super::{Reason, Truth, check_count};
use crate::run::{PartitionStates, Run};

impl Run {
    /// Why a broker does not serve clients; `None` if it does.
    pub fn why_fenced(&self, broker: &node::Broker) -> Option<String> {
        let record = self
            .active_process()
            .and_then(|node| node.image().cluster().broker(broker.id()));
        let is_unfenced = record
            .is_some_and(|record| !record.fenced && record.incarnation_id == broker.incarnation());
        Some(match broker.refusal() {
            _ if is_unfenced && broker.state() == BrokerState::Running => return None,
            Some(refusal) => format!("the controller refuses it: {refusal}"),
            None if self.active().is_none() => "no controller is active".to_owned(),
            None if broker.state() == BrokerState::Running => {
                "its heartbeats do not reach the controller".to_owned()
            }
            None if broker.registration().is_none() => {
                "it has not read its own registration: check its voters or bootstrap servers, and its cluster id".to_owned()
            }
            None => format!("it {}", broker.state().description()),
        })
    }

    pub(super) fn is_unfenced(&self, machine: &Machine, reason: &mut Reason<'_>) -> Truth {
        let Some(broker) = machine.process().and_then(NodeView::broker) else {
            reason.set("no broker runs there");
            return Truth::False;
        };
        let Some(why) = self.why_fenced(broker) else {
            return Truth::True;
        };
        reason.describe(|| why);
        self.active().map_or(NO_ACTIVE, |_| Truth::False)
    }

    pub(super) fn is_unfenced_and_in_isr(
        &self,
        machine: &Machine,
        reason: &mut Reason<'_>,
    ) -> Truth {
        match self.is_unfenced(machine, reason) {
            Truth::True => self.is_in_isr(machine.id(), reason),
            other => other,
        }
    }

    pub(super) fn is_fenced(&self, machine: &Machine, reason: &mut Reason<'_>) -> Truth {
        let record = self
            .active_process()
            .and_then(|node| node.image().cluster().broker(machine.id()));
        reason.set(match record {
            Some(_) => "it is unfenced",
            None => "no active controller has its registration",
        });
        self.active().map_or(NO_ACTIVE, |_| {
            record.is_some_and(|record| record.fenced).into()
        })
    }

    pub(super) fn check_partition_count(
        &self,
        state: PartitionState,
        count: Count,
        reason: &mut Reason<'_>,
    ) -> Truth {
        let loaded = self.active_process().ok_or(NO_ACTIVE).and_then(|node| {
            node.has_loaded().then_some(node).ok_or(Truth::Unknown(
                "the active controller has not loaded the metadata yet",
            ))
        });
        let actual = loaded.map(|node| PartitionStates::of_process(self, node).count(state));
        check_count(state.name(), count, actual, reason)
    }
}
