//! Extends an upgrade path of controllers to a cluster with brokers.

use std::fmt;

use engine::run::BugOverrides;
use invariants::CustomInvariant;
use records::NodeId;
use workload::FIRST_BROKER;

use super::outcome::{Outcome, run_in};
use super::path::{Path, PathStep};
use super::topology::Topology;
use rehearse::Step;

/// An upgrade path of the controllers, together with the brokers that are upgraded with them.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct BrokerPath {
    pub path: Path,
    pub topology: Topology,
}

impl BrokerPath {
    /// Combines the controllers' path with a broker topology.
    pub fn new(path: Path, topology: Topology) -> Self {
        BrokerPath { path, topology }
    }

    /// Runs the path like [`run_with`](super::run_with). Success also requires that every broker is unfenced and every ISR is full.
    pub fn run(&self, seed: u64, bugs: &BugOverrides) -> Outcome {
        self.run_with_invariants(seed, bugs, &[])
    }

    /// Runs the path like [`run_with_invariants`](super::run_with_invariants).
    pub fn run_with_invariants(
        &self,
        seed: u64,
        bugs: &BugOverrides,
        invariants: &[&dyn CustomInvariant],
    ) -> Outcome {
        let path = self.with_broker_steps();
        run_in(&path, self.topology, seed, bugs, invariants)
    }

    /// The path with broker steps added: it first creates a topic, and every roll or restart also covers the brokers.
    /// `legs` are the steps of a path, and `trouble` is the fault injected during a step.
    fn with_broker_steps(&self) -> Path {
        let without_fault = |step| PathStep {
            step,
            trouble: None,
        };
        let mut steps = vec![without_fault(Step::CreateTopic("orders".to_owned(), 4))];
        for mut entry in self.path.steps().iter().cloned() {
            let mut broker_roll = None;
            match &mut entry.step {
                Step::Roll(changes, _) if self.topology.brokers > 0 => {
                    let release = changes.releases.values().next();
                    broker_roll = release.map(|release| without_fault(Step::RollBrokers(*release)));
                }
                Step::Restart(changes, _) => {
                    let release = changes.releases.values().next().copied();
                    let brokers = (FIRST_BROKER..).take(self.topology.brokers);
                    changes
                        .releases
                        .extend(brokers.filter_map(|id| Some((NodeId(id), release?))));
                }
                _ => {}
            }
            steps.extend(broker_roll.take_if(|_| self.topology.brokers_first));
            steps.push(entry);
            steps.extend(broker_roll);
        }
        Path {
            legs: steps,
            ..self.path.clone()
        }
    }
}

/// Prints the description of the path, which a failed property test shows.
impl fmt::Debug for BrokerPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.topology, self.with_broker_steps())
    }
}
