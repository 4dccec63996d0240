//! Lightweight brokers, which `start-broker` creates from a registration in the metadata, and `stop-broker` stops.
//!
//! Such a broker has no simulated machine. It shares the active controller's metadata image instead of replaying the log, and sends its
//! requests through the admin client, so hundreds of brokers are cheap to simulate.

use std::collections::BTreeMap;
use std::sync::Arc;

use determinism::Time;
use invariants::Observed;
use node::{Broker, BrokerFault, BrokerState, IsrExpansions};
use records::{NodeId, Uuid};
use releases::Release;
use world::{AdminResponse, Machine};

use super::Run;
use crate::observer::JournalEvent;

/// The latest incarnation of a broker without a machine.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RegisteredBroker {
    pub broker: Broker,
    /// The reason for its exit, if it has exited.
    pub fault: Option<BrokerFault>,
    logged_state: Option<BrokerState>,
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
    open_requests: BTreeMap<u32, (NodeId, Uuid, u32)>,
    expansions: IsrExpansions,
    /// The offset of the last published image.
    offset: i64,
    /// The earliest deadline of any live broker, and the id of that broker.
    next: Option<(Time, NodeId)>,
}

impl RegisteredBrokers {
    pub(super) fn next_at(&self) -> Time {
        self.next.map_or(Time::MAX, |(at, _)| at)
    }

    fn reschedule(&mut self) {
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

impl Run {
    /// The brokers that `start-broker` has started, by id.
    pub fn registered_brokers(&self) -> &BTreeMap<NodeId, RegisteredBroker> {
        &self.machineless_brokers.all
    }

    /// The brokers of all live processes, with or without a machine.
    pub fn brokers(&self) -> impl Iterator<Item = &Broker> {
        let registered = self.registered_brokers().values();
        let live = registered.filter(|entry| entry.is_up());
        let on_machines = self.processes().filter_map(node::NodeView::broker);
        on_machines.chain(live.map(|entry| &entry.broker))
    }

    pub(super) fn start_registered_broker(&mut self, id: NodeId, release: Option<Release>) {
        if self.brokers().any(|broker| broker.id() == id) {
            return self.effects.no_effect(format!("broker {id} runs already"));
        }
        let active = self.active_process();
        let Some((active, record)) =
            active.and_then(|active| Some((active, active.image().cluster().broker(id)?)))
        else {
            return self.effects.no_effect(format!(
                "no active controller has a registration of broker {id}"
            ));
        };
        let now = self.now();
        let mut rng = self.world.fork_rng(&format!("broker {id} at {now}"));
        let new_ids = [(); 2].map(|()| Uuid::from_bytes(rng.bytes16()));
        let rules = release.map(|release| Arc::new(self.spec.rules(release)));
        let settings = (Arc::new(active.config().clone()), active.rules().features);
        let mut broker = Broker::from_registration(record, rules.clone(), settings, new_ids, now);
        broker.limit_replica_timeouts(self.world.environment().max_replica_timeout());
        let offset = active.loader().map_or(-1, |loader| loader.offset);
        broker.image_published(now, active.image(), offset);
        if let Some(rules) = &rules {
            let incarnation = broker.incarnation();
            self.observer
                .check(now, id, Observed::BrokerStarted { incarnation, rules });
        }
        let brokers = &mut self.machineless_brokers;
        brokers.offset = brokers.offset.min(offset);
        let entry = RegisteredBroker {
            broker,
            fault: None,
            logged_state: None,
        };
        brokers.all.insert(id, entry);
        brokers.reschedule();
    }

    pub(super) fn stop_registered_broker(&mut self, id: NodeId) {
        let now = self.now();
        match self.machineless_brokers.all.get_mut(&id) {
            Some(entry) if entry.is_up() => entry.broker.begin_stop(now),
            _ => self.effects.no_effect(format!(
                "`start-broker` has not started broker {id}, or it is down"
            )),
        }
        self.machineless_brokers.reschedule();
    }

    /// Polls the machineless broker with the earliest deadline.
    pub(super) fn poll_registered_broker(&mut self) {
        let (now, leader) = (self.now(), self.leader());
        let brokers = &mut self.machineless_brokers;
        let Some(entry) = brokers.next.and_then(|(_, id)| brokers.all.get_mut(&id)) else {
            return;
        };
        let (id, incarnation) = (entry.broker.id(), entry.broker.incarnation());
        let event = match entry
            .broker
            .poll(now, leader, None, &mut brokers.expansions)
        {
            Ok(requests) => {
                for (to, number, request) in requests {
                    let key = self.world.send_broker_request(to, request);
                    brokers.open_requests.insert(key, (id, incarnation, number));
                }
                let state = entry.broker.state();
                let has_changed = entry.logged_state.replace(state) != Some(state);
                has_changed.then_some(JournalEvent::Broker(id, state))
            }
            Err(fault) => {
                let why = entry.fault.insert(fault).to_string();
                Some(JournalEvent::BrokerExited(id, why))
            }
        };
        if let Some(event) = event {
            self.observer.record_cluster_event(now, event);
        }
        if let Some(fault) = self.machineless_brokers.all[&id].fault.clone() {
            self.record_outages();
            self.observer
                .broker_exited(now, &self.machineless_brokers.all[&id].broker, &fault);
        }
        self.machineless_brokers.reschedule();
        self.flush_trace();
    }
}
