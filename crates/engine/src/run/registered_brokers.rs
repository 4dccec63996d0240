//! Lightweight brokers, which `start-broker` creates from a registration in the metadata, and `stop-broker` stops.
//!
//! Such a broker has no simulated machine. It shares the active controller's metadata image instead of replaying the log, and sends its
//! requests through the admin client, so hundreds of brokers are cheap to simulate.

use std::collections::BTreeMap;

use determinism::Time;
use node::{Broker, BrokerFault, BrokerState, IsrExpansions};
use records::{NodeId, Uuid};
use world::{AdminResponse, Machine};

/// The latest incarnation of a broker without a machine.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RegisteredBroker {
    pub broker: Broker,
    /// The reason for its exit, if it has exited.
    pub fault: Option<BrokerFault>,
    pub(super) logged_state: Option<BrokerState>,
}

impl RegisteredBroker {
    pub fn is_up(&self) -> bool {
        self.fault.is_none() && !self.broker.is_stopped()
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct RegisteredBrokers {
    pub(super) all: BTreeMap<NodeId, RegisteredBroker>,
    /// The open requests by the world's request number: the broker, its incarnation, and its own request number.
    pub(super) open_requests: BTreeMap<u32, (NodeId, Uuid, u32)>,
    pub(super) expansions: IsrExpansions,
    /// The offset of the last published image.
    pub(super) offset: i64,
    /// The earliest deadline of any live broker, and the id of that broker.
    pub(super) next: Option<(Time, NodeId)>,
}

impl RegisteredBrokers {
    pub(super) fn next_at(&self) -> Time {
        self.next.map_or(Time::MAX, |(at, _)| at)
    }

    pub(super) fn reschedule(&mut self) {
        let live = self.all.iter().filter(|(_, entry)| entry.is_up());
        self.next = live
            .filter_map(|(id, entry)| Some((entry.broker.next_at()?, *id)))
            .min();
    }

    /// Publishes the active controller's image to the brokers after an event on a machine.
    #[inline]
    pub(super) fn publish(&mut self, now: Time, machine: &Machine) {
        if self.all.is_empty() {
            return;
        }
        let active = machine.process().filter(|node| node.is_active());
        let loader = active.and_then(node::NodeView::loader);
        let Some(loader) = loader.filter(|loader| !loader.is_catching_up) else {
            return;
        };
        let offset = loader.offset;
        if offset > self.offset {
            self.offset = offset;
            for entry in self.all.values_mut() {
                entry.broker.image_published(now, loader.image, offset);
            }
            self.reschedule();
        }
    }

    /// Delivers a response to the broker that sent the request. Returns false if none of these brokers sent it.
    pub(super) fn deliver_response(
        &mut self,
        now: Time,
        number: u32,
        response: &AdminResponse,
    ) -> bool {
        let Some((id, incarnation, broker_number)) = self.open_requests.remove(&number) else {
            return false;
        };
        if let Some(entry) = self.all.get_mut(&id)
            && entry.broker.incarnation() == incarnation
        {
            let outcome = match response {
                AdminResponse::Controller(outcome) => Some(outcome),
                _ => None,
            };
            entry.broker.on_response(now, broker_number, outcome);
            self.reschedule();
        }
        true
    }
}
