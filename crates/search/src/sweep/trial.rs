//! Runs a scenario with one fault, and adapts the restart of a crashed process to what the scenario does meanwhile.

use determinism::Time;
use engine::describe::without_numbers;
use engine::observer::JournalEvent;
use engine::playback::{Options, ScenarioOutcome};
use engine::run::CrashOverlaps;
use engine::{Continuation, run_continued};
use records::NodeId;
use scenario::Scenario;
use scenario::document::{ScenarioLine, Statement, statements};

use super::point::{DOWNTIME, Restart};
use super::{LostRequests, Sweep, SweepOutcome, SweepPoint, SweepRun, SweepTrial, classify};
use crate::failure::Failure;
use crate::removable::Removable;
use crate::shrink::file_loader;

/// How a run deals with the crashed process.
#[derive(Clone, Copy)]
struct Handling {
    restart: Restart,
    /// The number of lines at the end of the scenario that come after the recovery.
    trailing_line_count: usize,
}

impl From<Restart> for Handling {
    fn from(restart: Restart) -> Self {
        Handling {
            restart,
            trailing_line_count: 0,
        }
    }
}

impl Sweep<'_> {
    pub(super) fn trial(&self, point: &SweepPoint, options: &Options) -> SweepTrial {
        match *point {
            SweepPoint::Crash { node, at, .. } if !self.planner.interrupts_format(point) => {
                let trial =
                    self.run_with_recovery(point, Restart::At(at + DOWNTIME).into(), options);
                match self.better_handling(&trial, node, at) {
                    Some(handling) => self.run_with_recovery(point, handling, options),
                    None => trial,
                }
            }
            _ => self.run_with_recovery(point, Restart::Never.into(), options),
        }
    }

    /// How to repeat a run in which the downtime after the crash of `node` at `at` got in the way of the scenario; `None` if it did not.
    fn better_handling(&self, trial: &SweepTrial, node: NodeId, at: Time) -> Option<Handling> {
        if trial.overlaps.in_shutdown.contains(&(node, at)) {
            // The crash happened during a planned shutdown, so leave the restart to the scenario.
            return Some(Restart::Never.into());
        }
        // `Removable::of` returns `Faults` exactly for liveness violations.
        let mut violations = trial
            .outcome
            .iter()
            .flat_map(ScenarioOutcome::unexpected_violations);
        if !violations.all(|violation| Removable::of(&Failure::of(violation)) == Removable::Faults)
        {
            return None;
        }
        let downtime = (node, at)..=(node, at + DOWNTIME);
        if let Some((_, &crash_step)) = trial.overlaps.blocked_commands.range(downtime).next() {
            // Restart immediately, because a `stop` or `roll` command would otherwise skip the crashed node.
            return Some(Restart::AfterStep(crash_step).into());
        }
        let outcome = trial.outcome.as_ref()?;
        if starts_after_crash(outcome, node, at) > 1 {
            // The scenario has started the process itself, and has stopped it again.
            return Some(Restart::Never.into());
        }
        (outcome.simulated < at + DOWNTIME && !outcome.judgement.passed()).then(|| Handling {
            restart: Restart::At(at + DOWNTIME),
            trailing_line_count: self.final_check_count(),
        })
    }

    /// The number of lines at the end of the scenario that only check or print.
    fn final_check_count(&self) -> usize {
        let lines = self.scenario.lines.iter().rev();
        let checks = lines.take_while(|line| match line {
            ScenarioLine::Statement(statement) => {
                let command = &statement.command.value;
                command.as_assertion().is_some() || command.as_inspection().is_some()
            }
            _ => true,
        });
        checks.count()
    }

    /// Runs with the fault, and waits for the recovery.
    fn run_with_recovery(
        &self,
        point: &SweepPoint,
        handling: Handling,
        options: &Options,
    ) -> SweepTrial {
        let fault = self.planner.commands(point, handling.restart);
        let (scenario, mut overlaps) =
            (self.with_commands(fault.clone()), CrashOverlaps::default());
        let (before, after) = scenario
            .lines
            .split_at(scenario.lines.len() - handling.trailing_line_count);
        let (statement_count, load) = (statements(before).count(), &mut file_loader(self.files));
        let recover = |cluster: &mut Continuation<'_, '_, '_>| {
            // A failure that follows from a lost request will be excused, so the recovery must still be checked.
            if after.is_empty() && cluster.has_failed() && !cluster.has_unacknowledged_request() {
                return Ok(());
            }
            let restart_time = match handling.restart {
                Restart::At(time) => time,
                Restart::Never | Restart::AfterStep(_) => point.at(),
            };
            self.recovery.await_recovery(cluster, restart_time)
        };
        let result = run_continued(
            &scenario,
            (options, &self.policy),
            load,
            statement_count,
            &mut overlaps,
            recover,
        );
        let mut lost = LostRequests::default();
        let (run, outcome, recovery) = match result {
            Ok((mut outcome, recovery)) => {
                lost = self.excuse_lost_requests(point, options, &mut outcome.judgement);
                outcome.failures = outcome.judgement.failed_lines().cloned().collect();
                let mut run = classify(&outcome.judgement);
                if !run.outcome().is_failure() && !lost.requests.is_empty() {
                    run =
                        SweepRun::new(SweepOutcome::Unacknowledged, "not acknowledged".to_owned());
                }
                (run, Some(outcome), recovery)
            }
            Err(problem) => {
                let stuck = SweepOutcome::Stuck(without_numbers(&problem.message));
                let text = format!("cannot continue: {}", problem.message);
                (SweepRun::new(stuck, text), None, Vec::new())
            }
        };
        let added = recovery
            .iter()
            .cloned()
            .map(Statement::new)
            .map(ScenarioLine::Statement);
        let lines = [before, &added.collect::<Vec<_>>(), after].concat();
        SweepTrial {
            run,
            outcome,
            scenario: Scenario { lines },
            fault,
            lost,
            overlaps,
            recovery,
            recovery_position: statements(after).next().map(|next| next.command.span.start),
        }
    }
}

/// How often the node starts between its crash at `at` and the end of the downtime.
fn starts_after_crash(outcome: &ScenarioOutcome, node: NodeId, at: Time) -> usize {
    let entries = outcome
        .journal
        .iter()
        .filter(|entry| entry.node == Some(node) && (at..=at + DOWNTIME).contains(&entry.at));
    let after_crash = entries.skip_while(|entry| !matches!(entry.what, JournalEvent::Ended(_)));
    after_crash
        .filter(|entry| matches!(entry.what, JournalEvent::Started(_)))
        .count()
}
