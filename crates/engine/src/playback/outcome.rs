//! The results of running a scenario.

use std::collections::BTreeMap;

use determinism::Time;
use invariants::Violation;
use records::NodeId;
use scenario::{Problem, Span};
use world::SimDisk;

use super::recorder::StateChange;
use crate::judge::{Judgement, Policy, Transcript};
use crate::observer::{ActivationRow, JournalEntry};

/// The output, failures and final state of a scenario run.
#[derive(Clone, Debug, Default)]
#[must_use = "failed expectations and violations are in the outcome, and are no error"]
pub struct ScenarioOutcome {
    pub title: Option<String>,
    /// The output of each statement, in the order of `Scenario::statements`.
    pub printed: Vec<Vec<String>>,
    /// The journal index at which each statement started, in the same order.
    pub began: Vec<usize>,
    /// Statements whose output differs from the expected one.
    pub mismatches: Vec<Mismatch>,
    /// Expectations that did not hold.
    pub failures: Vec<Problem>,
    /// For each failed wait whose node had an outstanding error: the position of the wait, the node and its error.
    pub stalled_nodes: Vec<(Span, crate::run::StalledNode)>,
    /// Warnings about skipped or weak checks.
    pub warnings: Vec<Problem>,
    /// The commands that were refused or had no effect. Each is also in `failures`.
    pub ineffective: Vec<super::IneffectiveCommand>,
    /// All violated invariants, expected or not.
    pub violations: Vec<Violation>,
    pub expected_violations: Vec<String>,
    /// The verdict and the result of each check. Violations are not yet attributed to known bugs.
    pub judgement: Judgement,
    pub activations: Vec<ActivationRow>,
    /// All events in order.
    pub journal: Vec<JournalEntry>,
    /// The number of routine events that an abridged journal lacks.
    pub omitted_events: usize,
    /// The hash of the run. It covers the events, the resulting states and the violations.
    pub hash: u64,
    /// A hash of the events and the resulting states alone.
    pub events_hash: u64,
    /// A hash that also covers the names and sizes of the remaining files.
    pub hash_with_files: u64,
    /// How the committed bootstrap records compare with those that the storage tool wrote, and which nodes exited.
    pub bootstrap: crate::observer::BootstrapOutcome,
    /// Whether all controllers were formatted with the same feature levels and SCRAM users.
    pub is_uniformly_formatted: bool,
    pub events: u64, // The number of simulator events.
    /// The simulated time at the end of the run.
    pub simulated: Time,
    /// The final state of every node, voters first.
    pub final_states: Vec<FinalNodeState>,
    /// The changes of files and metadata in order, if they were recorded.
    pub changes: Vec<StateChange>,
    /// For each journal entry, its step: the number of events and actions so far. Empty unless `changes` were recorded.
    pub steps: Vec<u64>,
    /// Its waits are empty unless the options ask for them.
    pub measurements: crate::Measurements,
    /// One for each question of the options.
    pub answers: Vec<crate::run::Answer>,
}

/// The configuration and disk of a node at the end of a run. A running process is treated as if it were killed.
#[derive(Clone, Debug)]
pub struct FinalNodeState {
    pub node: NodeId,
    /// The `server.properties` of the node.
    pub properties: BTreeMap<String, String>,
    /// The directories of the node in ascending order.
    pub directories: Vec<String>,
    pub disk: SimDisk,
}

/// A difference between the expected and the printed output of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    pub span: Span,
    /// The expected output, which the scenario lists after the command in lines that start with `|`.
    pub expected: Vec<String>,
    pub printed: Vec<String>,
}

impl ScenarioOutcome {
    /// The violations that the scenario does not expect.
    pub fn unexpected_violations(&self) -> impl Iterator<Item = &Violation> {
        self.judgement.failures().map(|entry| &entry.violation)
    }

    /// Discards the output mismatches, for a run to which the scenario's expected output (its transcript) does not apply.
    pub fn ignore_transcript(&mut self) {
        self.mismatches.clear();
        self.judgement.policy.transcript = Transcript::Ignored;
    }

    /// Judges the run by another policy.
    pub fn set_policy(&mut self, policy: Policy) {
        self.revise(|judgement| judgement.policy = policy);
    }

    /// Changes the judgement, and keeps `failures` in step with it: which lines fail depends on the policy and on the causes.
    #[doc(hidden)]
    pub fn revise<T>(&mut self, change: impl FnOnce(&mut Judgement) -> T) -> T {
        let result = change(&mut self.judgement);
        self.failures = self.judgement.failed_lines().cloned().collect();
        result
    }

    /// Whether all expectations and invariants held, whatever was printed.
    pub fn expectations_hold(&self) -> bool {
        self.judgement.assertions_hold()
    }

    /// Whether the result is as the scenario expects, including its output.
    pub fn passed(&self) -> bool {
        self.judgement.passed() && self.mismatches.is_empty()
    }
}
