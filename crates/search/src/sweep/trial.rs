//! Runs a scenario with one fault, and repeats the run until its [`Handling`] of that fault fits the scenario.

use engine::describe::without_numbers;
use engine::playback::Options;
use engine::run::CrashOverlaps;
use engine::{Continuation, run_continued};
use scenario::Scenario;
use scenario::document::{ScenarioLine, Statement, statements};

use super::handling::Handling;
use super::point::{DOWNTIME, Restart};
use super::{LostRequests, Sweep, SweepOutcome, SweepPoint, SweepRun, SweepTrial, classify};
use crate::shrink::file_loader;

impl Sweep<'_> {
    pub(super) fn trial(&self, point: &SweepPoint, options: &Options) -> SweepTrial {
        let mut handling = Handling::new(match point {
            SweepPoint::Crash { at, .. } if !self.planner.interrupts_format(point) => {
                Restart::At(*at + DOWNTIME)
            }
            _ => Restart::Never,
        });
        loop {
            let trial = self.run_with_recovery(point, &handling, options);
            if !self.adapt(&mut handling, point, &trial) {
                return trial;
            }
        }
    }

    /// Runs with the fault, and waits for the recovery.
    fn run_with_recovery(
        &self,
        point: &SweepPoint,
        handling: &Handling,
        options: &Options,
    ) -> SweepTrial {
        let mut fault = self.planner.commands(point, handling.restart);
        fault.extend(handling.starts.iter().cloned());
        let scenario = self.with_commands(handling.apply_to(&self.scenario.lines), fault.clone());
        let mut overlaps = CrashOverlaps::with_outages();
        let insertions = handling.insertions().into_iter().map(|(line, statement)| {
            let next = statements(&self.scenario.lines[line + 1..]).next();
            (
                next.map(|next| next.command.span.start),
                statement.command.value,
            )
        });
        let (before, after) = scenario
            .lines
            .split_at(scenario.lines.len() - handling.trailing_line_count);
        let (statement_count, load) = (statements(before).count(), &mut file_loader(self.files));
        let mut failed_at = None;
        let recover = |cluster: &mut Continuation<'_, '_, '_>| {
            failed_at = (after.is_empty() && cluster.has_failed()).then(|| cluster.run().now());
            // A failure that follows from a lost request will be excused, so the recovery must still be checked.
            if failed_at.is_some() && !cluster.has_unacknowledged_request() {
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
            insertions: insertions.collect(),
            failed_at,
            lost,
            overlaps,
            recovery,
            recovery_position: statements(after).next().map(|next| next.command.span.start),
        }
    }
}
