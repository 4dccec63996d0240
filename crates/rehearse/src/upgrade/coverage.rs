use std::collections::BTreeMap;

use disk::Operation;
use releases::Release;

use super::generation::CRASH_POINTS;
use super::outcome::Outcome;
use crate::{PhaseFault, Step};

/// One phase of a path: a step between two releases, and the fault during it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Passage {
    /// The release before the step. For the first start, it is the release of `kafka-storage`.
    pub from: Release,
    pub to: Release,
    /// One of [`STEPS`].
    pub step: &'static str,
    /// The fault that fired, if any: one of [`troubles`], such as `crash at sync of quorum-state`.
    pub trouble: Option<String>,
}

/// The kinds of steps in generated paths. The first three can change the release.
pub const STEPS: [&str; 7] = [
    "first start",
    "restart",
    "roll",
    "feature",
    "add voter",
    "remove voter",
    "reformat",
];

/// The faults that can be injected during a step of a generated path.
pub fn troubles() -> Vec<String> {
    let crashes = CRASH_POINTS.iter();
    let crashes = crashes.map(|(operation, file)| crash(*operation, file));
    crashes.chain([CUT_OFF.to_owned()]).collect()
}

const CUT_OFF: &str = "new leaders cut off";

fn crash(operation: Operation, file: &str) -> String {
    format!("crash at {} of {file}", operation.name())
}

/// Counts how many paths contain each [`Passage`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage(BTreeMap<Passage, u64>);

impl Coverage {
    /// Counts the passages of one more path.
    pub fn add(&mut self, outcome: &Outcome) {
        for passage in outcome.passages() {
            *self.0.entry(passage).or_default() += 1;
        }
    }

    /// Adds the counts of `other`.
    pub fn merge(&mut self, other: Coverage) {
        for (passage, count) in other.0 {
            *self.0.entry(passage).or_default() += count;
        }
    }

    /// Every passage that occurred, with its count.
    pub fn passages(&self) -> impl Iterator<Item = (&Passage, u64)> {
        self.0.iter().map(|(passage, count)| (passage, *count))
    }
}

impl Outcome {
    /// The passages of the path, in order.
    pub fn passages(&self) -> Vec<Passage> {
        let mut running = self.path.start.release;
        let mut passages = vec![Passage {
            from: self.path.tool,
            to: running,
            step: STEPS[0],
            trouble: self.fired_fault(0, self.path.start.trouble.as_ref()),
        }];
        for (leg, phase) in self.path.legs.iter().zip(1..) {
            let from = running;
            if let Step::Restart(exchange, _) | Step::Roll(exchange, _) = &leg.step {
                running = exchange.releases.values().next().copied().unwrap_or(from);
            }
            passages.push(Passage {
                from,
                to: running,
                step: kind(&leg.step),
                trouble: self.fired_fault(phase, leg.trouble.as_ref()),
            });
        }
        passages
    }

    /// The name of the fault of a phase, or `None` if it did not fire.
    fn fired_fault(&self, phase: usize, planned: Option<&PhaseFault>) -> Option<String> {
        let phase = self.rehearsal.phases.get(phase)?;
        let planned = planned.filter(|_| phase.troubled)?;
        Some(match planned {
            PhaseFault::Crash(_, point) => match &point.what {
                Some((operation, file)) => crash(*operation, file),
                None => point.to_string(),
            },
            PhaseFault::LeadersCutOff => CUT_OFF.to_owned(),
        })
    }
}

fn kind(step: &Step) -> &'static str {
    match step {
        Step::Restart(..) => "restart",
        Step::Roll(..) => "roll",
        Step::UpdateFeature { .. } => "feature",
        Step::AddVoter(_) => "add voter",
        Step::RemoveVoter(_) => "remove voter",
        Step::Reformat(_) => "reformat",
        Step::Stop(_) => "stop",
        Step::Start(..) => "start",
        Step::UnregisterController(_) => "unregister controller",
        Step::UnregisterBroker(_) => "unregister broker",
        Step::Kill(_) => "kill",
        Step::RollBrokers(_) => "roll brokers",
        Step::CreateTopic(..) => "create topic",
    }
}
