//! Runs commands in sequence, and records them without timestamps. The resulting scenario stays valid if a fix changes the timing.

use determinism::Time;
use engine::run::Run;
use invariants::ExitJustification;
use records::NodeId;
use releases::Release;
use scenario::action::{Nodes, ProcessAction};
use scenario::verbs::time::Timing;
use scenario::{Action, Condition};
use world::STOP_TIMEOUT;

use crate::workload::cluster::Cluster;
use crate::workload::commands::parse_action;

/// Whether a process exit would fail a scenario. Only a justified exit after a disk fault or at startup is tolerated.
fn has_unexpected_exit(run: &Run) -> bool {
    let mut exits = run.observer().invariants().process_exits().iter();
    exits.any(|exit| {
        exit.justification
            .is_none_or(|reason| reason != ExitJustification::DiskFault && !exit.is_refused_start)
    })
}

impl Cluster {
    /// Performs an action now, and records it.
    pub fn perform(&mut self, action: impl Into<Action>) {
        let action = action.into();
        self.director.apply(&mut self.run, &action);
        self.record(action);
    }

    /// Like [`Self::perform`], for the action of a built-in scenario line.
    pub fn perform_line(&mut self, line: &str) {
        self.perform(parse_action(line));
    }

    /// Starts a node, which the director restarts on this release from now on.
    pub fn start(&mut self, id: NodeId, release: Release) {
        self.director.supervise(id, release);
        let start = ProcessAction::Start(Nodes::single(id), Some(release)).into();
        if !self.director.postpones_start(&mut self.run, id, &start) {
            self.perform(start);
        }
    }

    /// Shuts down these running nodes, and waits until they have exited. The caller keeps the director from restarting them.
    pub fn stop(&mut self, ids: &[NodeId]) {
        let stop = Action::from(ProcessAction::Stop(Nodes::from_ids(ids.to_vec()), None));
        self.director.apply(&mut self.run, &stop);
        self.advance(self.run.now() + STOP_TIMEOUT, |run| {
            ids.iter().all(|id| !run.is_up(*id))
        });
        self.record(stop);
    }

    /// Waits until a condition holds, and returns whether it does. A timeout is reported as a violation of `invariant`. An unexpected
    /// process exit ends the wait without that violation, because the exit is already the failure.
    pub fn wait_unless_exited(
        &mut self,
        condition: Condition,
        timeout: Time,
        invariant: &str,
    ) -> bool {
        let start = self.run.now();
        let is_in_time = self.advance(start + timeout, |run| {
            has_unexpected_exit(run) || run.holds(&condition)
        });
        if has_unexpected_exit(&self.run) {
            self.record_time_since(start);
            return false;
        }
        // The run records a failure as a violation.
        let _ = self
            .run
            .conclude_wait(&condition, timeout, Some(invariant), is_in_time);
        self.record(Timing::RunUntil(condition, timeout, Some(invariant.into())));
        is_in_time
    }
}
