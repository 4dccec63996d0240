//! Runs a scenario with one fault, and repeats the run until its [`Handling`] of that fault fits the scenario.

use engine::describe::without_numbers;
use engine::playback::{Options, ScenarioOutcome, Sim};
use engine::run::CrashOverlaps;
use scenario::Scenario;
use scenario::document::{ScenarioLine, statements};

use super::handling::Handling;
use super::lost_requests::can_cost;
use super::point::{DOWNTIME, Restart};
use super::{LostRequests, Sweep, SweepOutcome, SweepPoint, SweepRun, SweepTrial, classify};
use crate::inputs::ScenarioInputs;
use crate::shrink::file_loader;

impl Sweep<'_> {
    pub(super) fn trial(&self, point: &SweepPoint, options: &Options) -> SweepTrial {
        let mut handling = Handling::new(match point {
            SweepPoint::Crash { at, .. } if self.planner.interrupted_format(point).is_none() => {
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
        fault.extend(handling.start.clone());
        let scenario = self.with_commands(handling.apply_to(&self.scenario.lines), fault.clone());
        let insertions = handling.insertions().into_iter().map(|(line, statement)| {
            let next = statements(&self.scenario.lines[line + 1..]).next();
            let position = next.map(|next| next.command.span.start);
            (position, statement.command.value)
        });
        let (before, after) = scenario
            .lines
            .split_at(scenario.lines.len() - handling.trailing_line_count);
        let restart_time = match handling.restart {
            Restart::At(time) => time,
            Restart::Never | Restart::AfterStep(_) => point.at(),
        };
        let (mut failed_at, mut overlaps) = (None, CrashOverlaps::default());
        let mut play = |sim: &mut Sim| {
            statements(before).try_for_each(|statement| sim.play(statement))?;
            // Whether a violation is accepted shows only after the run, so it is no reason to skip the recovery.
            failed_at = (after.is_empty() && sim.has_failed_line()).then(|| sim.run.now());
            // A failure that follows from a lost request will be excused, so the recovery must still be checked.
            let recovery = if failed_at.is_none() || sim.has_unacknowledged_request() {
                self.recovery.await_recovery(sim, restart_time)?
            } else {
                Vec::new()
            };
            statements(after).try_for_each(|statement| sim.play(statement))?;
            Ok(recovery)
        };
        let result = Sim::new(&scenario, options, &mut file_loader(self.files)).and_then(|sim| {
            let mut sim = sim.under(self.policy.clone());
            *sim.run.overlaps_mut() = CrashOverlaps::with_outages();
            let recovery = play(&mut sim);
            overlaps = std::mem::take(sim.run.overlaps_mut());
            recovery.map(|recovery| (sim.finish(&scenario, options), recovery))
        });
        let recovery = result
            .as_ref()
            .map_or_default(|(_, recovery)| recovery.clone());
        let added: Vec<_> = recovery.iter().cloned().map(ScenarioLine::from).collect();
        let lines = [before, &added, after].concat();
        let whole = Scenario { lines };
        let (run, lost, outcome) = match result {
            Ok((mut outcome, _)) => {
                let (run, lost) = self.conclude(point, (&whole, options), &mut outcome);
                (run, lost, Some(outcome))
            }
            Err(problem) => {
                let stuck = SweepOutcome::Stuck(without_numbers(&problem.message));
                let text = format!("cannot continue: {}", problem.message);
                (SweepRun::new(stuck, text), LostRequests::default(), None)
            }
        };
        SweepTrial {
            run,
            outcome,
            scenario: whole,
            fault,
            insertions: insertions.collect(),
            failed_at,
            lost,
            overlaps,
            recovery,
            recovery_position: statements(after).next().map(|next| next.command.span.start),
        }
    }

    /// Judges the `outcome` of a scenario that has the fault at `point`.
    fn conclude(
        &self,
        point: &SweepPoint,
        (scenario, options): (&Scenario, &Options),
        outcome: &mut ScenarioOutcome,
    ) -> (SweepRun, LostRequests) {
        ScenarioInputs::new(scenario, options, self.files).attribute_outcome(outcome);
        let lost = outcome.revise(|judgement| {
            LostRequests::excuse(
                judgement,
                |request| can_cost(point, self.start_time, request),
                ScenarioInputs::new(self.scenario, options, self.files),
                &self.judgement,
            )
        });
        let mut run = classify(&outcome.judgement);
        if !run.outcome.is_failure() && !lost.requests.is_empty() {
            run = SweepRun::new(SweepOutcome::Unacknowledged, "not acknowledged".to_owned());
        }
        (run, lost)
    }
}
