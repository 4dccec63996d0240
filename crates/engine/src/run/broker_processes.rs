//! Starts, stops and polls the brokers that have no machine.

use std::collections::BTreeMap;
use std::sync::Arc;

use invariants::Observed;
use node::Broker;
use records::{NodeId, Uuid};
use releases::Release;

use super::Run;
use super::registered_brokers::RegisteredBroker;
use crate::observer::JournalEvent;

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
            self.observer.record(now, None, event);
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
