//! Brokers that are simulated from their registrations: `start-broker` and `stop-broker`.
//!
//! Such a broker has no machine. It reads the images of the active controller's loader, and sends its requests as the administrator
//! does. A cluster with hundreds of them therefore replays each record no more often than its controllers do.

use std::collections::BTreeMap;
use std::sync::Arc;

use determinism::Time;
use invariants::Observed;
use node::{Broker, BrokerFault, BrokerState, IsrExpansions};
use records::{NodeId, Uuid};
use releases::Release;
use scenario::Span;
use world::{AdminResponse, Machine};

use super::run::Run;
use super::select::is_active;
use crate::observer::JournalEvent;

/// The last process of a broker without a machine.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RegisteredBroker {
    pub broker: Broker,
    /// Why it has exited.
    pub fault: Option<BrokerFault>,
    journaled: Option<BrokerState>,
}

impl RegisteredBroker {
    /// Whether the process lives.
    pub fn is_up(&self) -> bool {
        self.fault.is_none() && !self.broker.is_stopped()
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct RegisteredBrokers {
    all: BTreeMap<NodeId, RegisteredBroker>,
    /// By the world's number of a request: the process that sent it, and its own number.
    asked: BTreeMap<u32, (NodeId, Uuid, u32)>,
    expansions: IsrExpansions,
    offset: i64,
    next: Option<(Time, NodeId)>,
}

impl RegisteredBrokers {
    pub(super) fn next_at(&self) -> Time {
        self.next.map_or(Time::MAX, |(at, _)| at)
    }

    fn find_next(&mut self) {
        let live = self.all.iter().filter(|(_, one)| one.is_up());
        self.next = live
            .filter_map(|(id, one)| Some((one.broker.next_at()?, *id)))
            .min();
    }

    /// After an event on a machine.
    #[inline]
    pub(super) fn publish(&mut self, now: Time, machine: &Machine) {
        if self.all.is_empty() {
            return;
        }
        let loader = machine
            .node()
            .filter(|node| is_active(node))
            .and_then(node::Node::loader);
        let Some(loader) = loader.filter(|loader| !loader.is_catching_up()) else {
            return;
        };
        let offset = loader.provenance().last_contained_offset;
        if offset > self.offset {
            self.offset = offset;
            for one in self.all.values_mut() {
                one.broker.image_published(now, loader.image(), offset);
            }
            self.find_next();
        }
    }

    /// Whether the response is for one of these brokers.
    pub(super) fn answered(&mut self, now: Time, number: u32, response: &AdminResponse) -> bool {
        let Some((id, process, number)) = self.asked.remove(&number) else {
            return false;
        };
        if let Some(one) = self
            .all
            .get_mut(&id)
            .filter(|one| one.broker.incarnation() == process)
        {
            let outcome = match response {
                AdminResponse::Controller(outcome) => Some(outcome),
                _ => None,
            };
            one.broker.answered(now, number, outcome);
            self.find_next();
        }
        true
    }
}

impl Run {
    /// The brokers that `start-broker` has started, by id.
    pub fn registered_brokers(&self) -> &BTreeMap<NodeId, RegisteredBroker> {
        &self.registered.all
    }

    /// The brokers of all live processes, with or without a machine.
    pub fn brokers(&self) -> impl Iterator<Item = &Broker> {
        let registered = self.registered.all.values().filter(|one| one.is_up());
        let own = self
            .world
            .machines()
            .filter_map(|machine| machine.node()?.broker());
        own.chain(registered.map(|one| &one.broker))
    }

    pub(super) fn start_registered_broker(
        &mut self,
        id: NodeId,
        release: Option<Release>,
        span: &Span,
    ) {
        if self.brokers().any(|broker| broker.id() == id) {
            return self.warn(span, format!("broker {id} runs already"));
        }
        let host = self.active_node();
        let Some((host, known)) =
            host.and_then(|host| Some((host, host.image().cluster().broker(id)?)))
        else {
            return self.warn(
                span,
                format!("no active controller has a registration of broker {id}"),
            );
        };
        let now = self.now();
        let mut ids = self.world.stream(&format!("broker {id} at {now}"));
        let ids = [(); 2].map(|()| Uuid::from_bytes(ids.bytes16()));
        let rules = release.map(|release| Arc::new(self.setting().rules(release)));
        let settings = (Arc::new(host.config().clone()), host.rules().features);
        let mut broker = Broker::of_registration(known, rules.clone(), settings, ids, now);
        let offset = host
            .loader()
            .map_or(-1, |loader| loader.provenance().last_contained_offset);
        broker.image_published(now, host.image(), offset);
        if let Some(rules) = &rules {
            let incarnation = broker.incarnation();
            self.observer_mut()
                .check(now, id, Observed::BrokerStarted { incarnation, rules });
        }
        self.registered.offset = self.registered.offset.min(offset);
        self.registered.all.insert(
            id,
            RegisteredBroker {
                broker,
                fault: None,
                journaled: None,
            },
        );
        self.registered.find_next();
    }

    pub(super) fn stop_registered_broker(&mut self, id: NodeId, span: &Span) {
        let now = self.now();
        match self.registered.all.get_mut(&id).filter(|one| one.is_up()) {
            Some(one) => one.broker.begin_stop(now),
            None => self.warn(
                span,
                format!("`start-broker` has not started broker {id}, or it is down"),
            ),
        }
        self.registered.find_next();
    }

    /// Runs the broker that is due first.
    pub(super) fn poll_registered_broker(&mut self) {
        let (now, leader) = (self.now(), self.leader());
        let RegisteredBrokers {
            all,
            asked,
            expansions,
            next,
            ..
        } = &mut self.registered;
        let Some(one) = next.and_then(|(_, id)| all.get_mut(&id)) else {
            return;
        };
        let (id, process) = (one.broker.id(), one.broker.incarnation());
        let mut news = None;
        match one.broker.poll(now, leader, None, expansions) {
            Ok(requests) => {
                for (to, number, request) in requests {
                    asked.insert(self.world.ask_as_broker(to, request), (id, process, number));
                }
                let state = one.broker.state();
                if one.journaled.replace(state) != Some(state) {
                    news = Some(JournalEvent::Broker(id, state));
                }
            }
            Err(fault) => {
                news = Some(JournalEvent::BrokerExited(id, fault.to_string()));
                one.fault = Some(fault);
            }
        }
        if let Some(news) = news {
            self.observer_mut().note_of_cluster(now, news);
        }
        self.registered.find_next();
        self.note_trace();
    }
}
