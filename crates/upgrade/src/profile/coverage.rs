use std::collections::BTreeMap;

use disk::Operation;
use releases::Release;

use super::generation::CRASH_POINTS;
use super::outcome::Outcome;
use rehearse::{PhaseFault, Step};

/// One phase of a path: a step between two releases, and the fault during it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Transition {
    /// The release before the step. For the first start, it is the release of `kafka-storage`.
    pub from: Release,
    pub to: Release,
    /// The kind of step. In a generated path, it is one of [`STEPS`].
    pub step: &'static str,
    /// The fault that fired, if any: one of [`fault_names`], such as `crash at sync of quorum-state`.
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

/// The names of the faults that can be injected during a step of a generated path.
pub fn fault_names() -> Vec<String> {
    let crashes = CRASH_POINTS.iter();
    let crashes = crashes.map(|(operation, file)| crash_name(*operation, file));
    crashes.chain([LEADER_ISOLATION.to_owned()]).collect()
}

const LEADER_ISOLATION: &str = "new leaders cut off";

fn crash_name(operation: Operation, file: &str) -> String {
    format!("crash at {} of {file}", operation.name())
}

/// Counts how many paths contain each [`Transition`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage(BTreeMap<Transition, u64>);

impl Coverage {
    /// Counts the transitions of one more path.
    pub fn add(&mut self, outcome: &Outcome) {
        for transition in outcome.transitions() {
            *self.0.entry(transition).or_default() += 1;
        }
    }

    /// Adds the counts of `other`.
    pub fn merge(&mut self, other: Coverage) {
        for (transition, count) in other.0 {
            *self.0.entry(transition).or_default() += count;
        }
    }

    pub fn transitions(&self) -> impl Iterator<Item = (&Transition, u64)> {
        self.0
            .iter()
            .map(|(transition, count)| (transition, *count))
    }
}

impl Outcome {
    pub fn transitions(&self) -> Vec<Transition> {
        let mut release = self.path.start.release;
        let mut transitions = vec![Transition {
            from: self.path.tool,
            to: release,
            step: STEPS[0],
            trouble: self.fired_fault_name(0, self.path.start.fault()),
        }];
        for (entry, phase) in self.path.steps().iter().zip(1..) {
            let from = release;
            if let Step::Restart(changes, _) | Step::Roll(changes, _) = &entry.step {
                release = changes.releases.values().next().copied().unwrap_or(from);
            }
            transitions.push(Transition {
                from,
                to: release,
                step: step_kind(&entry.step),
                trouble: self.fired_fault_name(phase, entry.fault()),
            });
        }
        transitions
    }

    fn fired_fault_name(&self, phase: usize, planned: Option<&PhaseFault>) -> Option<String> {
        let phase = self.rehearsal.phases.get(phase)?;
        let planned = planned.filter(|_| phase.fault_fired())?;
        Some(match planned {
            PhaseFault::Crash(_, point) => match &point.what {
                Some((operation, file)) => crash_name(*operation, file),
                None => point.to_string(),
            },
            PhaseFault::LeadersCutOff => LEADER_ISOLATION.to_owned(),
        })
    }
}

fn step_kind(step: &Step) -> &'static str {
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
