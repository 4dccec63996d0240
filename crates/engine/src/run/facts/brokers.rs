//! Facts about brokers and partitions.

use node::{BrokerState, NodeView};
use records::NodeId;
use records::metadata::RegisterBrokerRecord;
use scenario::condition::{Count, PartitionState};
use world::Machine;

use super::truth::NO_ACTIVE;
use super::{Reason, Truth, check_count};
use crate::run::{PartitionStates, Run};

impl Run {
    /// The registration of a broker on the active controller.
    fn registration_of(&self, id: NodeId) -> Option<&RegisterBrokerRecord> {
        self.active_process()?.image().cluster().broker(id)
    }

    /// Why a broker does not serve clients; `None` if it does.
    pub fn why_fenced(&self, broker: &node::Broker) -> Option<String> {
        let record = self.registration_of(broker.id());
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

    pub(super) fn is_unfenced(&self, machine: &Machine, reason: &mut Reason) -> Truth {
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

    pub(super) fn is_unfenced_and_in_isr(&self, machine: &Machine, reason: &mut Reason) -> Truth {
        match self.is_unfenced(machine, reason) {
            Truth::True => self.is_in_isr(machine.id(), reason),
            other => other,
        }
    }

    pub(super) fn is_fenced(&self, machine: &Machine, reason: &mut Reason) -> Truth {
        let record = self.registration_of(machine.id());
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
        reason: &mut Reason,
    ) -> Truth {
        let actual = match self.active_process() {
            Some(node) if node.has_loaded() => {
                Ok(PartitionStates::of_process(self, node).count(state))
            }
            Some(_) => Err(Truth::Unknown(
                "the active controller has not loaded the metadata yet",
            )),
            None => Err(NO_ACTIVE),
        };
        check_count(state.name(), count, actual, reason)
    }
}
