//! Counts the elections of a run, and measures for how long its quorum cannot commit a write.

use std::collections::BTreeSet;

use determinism::Time;
use raft::Role;
use records::NodeId;
use scenario::condition::Fact;
use scenario::{Condition, Span};

use crate::run::Run;

/// The durations of one run, in simulated time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Measurements {
    /// Each execution of a line that waits, in order. The time is `None` if the line timed out or failed.
    pub waits: Vec<(Span, Option<Time>)>,
    /// The elections that were won, including the first one.
    pub won_elections: u64,
    /// The epochs that had a candidate, but no leader. A round of pre-votes is no election.
    pub undecided_elections: u64,
    /// When `writable` first held; `None` if it never did.
    pub first_writable: Option<Time>,
    /// For how long `writable` did not hold between [`Self::first_writable`] and the end of the run.
    pub unwritable: Time,
    /// Whether `writable` held at the end. If not, the end of the run has cut the last outage short.
    pub ends_writable: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Stopwatch {
    pub(super) measurements: Measurements,
    writable: Condition,
    observed_at: Time,
    candidate_epochs: BTreeSet<i32>,
    /// Each epoch with its leader and that node's number of starts, because epochs repeat after all disks are wiped.
    leaderships: BTreeSet<(i32, NodeId, u64)>,
}

impl Stopwatch {
    pub(super) fn new() -> Self {
        Stopwatch {
            measurements: Measurements::default(),
            writable: Fact::Writable.into(),
            observed_at: Time::ZERO,
            candidate_epochs: BTreeSet::new(),
            leaderships: BTreeSet::new(),
        }
    }

    /// Called after each event and each action. The state that the previous call saw has lasted until now.
    pub(super) fn observe(&mut self, run: &Run) {
        let (measurements, now) = (&mut self.measurements, run.now());
        if measurements.first_writable.is_some() && !measurements.ends_writable {
            measurements.unwritable += now.since(self.observed_at);
        }
        self.observed_at = now;
        measurements.ends_writable = run.holds(&self.writable);
        if measurements.ends_writable {
            measurements.first_writable.get_or_insert(now);
        }
        for machine in run.machines() {
            match machine.process() {
                Some(node) if node.role() == Role::Candidate => {
                    self.candidate_epochs.insert(node.epoch());
                }
                Some(node) if node.role() == Role::Leader => {
                    let starts = machine.starts().into();
                    self.leaderships.insert((node.epoch(), node.id(), starts));
                }
                _ => {}
            }
        }
    }

    pub(super) fn finish(mut self, run: &Run) -> Measurements {
        self.observe(run);
        for (epoch, ..) in &self.leaderships {
            self.candidate_epochs.remove(epoch);
        }
        Measurements {
            won_elections: self.leaderships.len() as u64,
            undecided_elections: self.candidate_epochs.len() as u64,
            ..self.measurements
        }
    }
}
