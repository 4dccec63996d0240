//! Measures each line that waits, in a run whose options ask for it.

use determinism::Time;
use scenario::action::{Action, ProcessAction};
use scenario::verbs::time::Timing;
use scenario::{Command, Span};

use super::sim::Sim;

/// Whether the cluster decides how long a command takes. The lines inside `repeat` are measured one by one.
fn is_wait(command: &Command) -> bool {
    use Timing::{After, At, MarkLeader, Repeat, RunFor, RunWhile, When};
    match command {
        Command::Timing(timing) => !matches!(
            timing,
            RunFor(_) | RunWhile(..) | At(..) | After(..) | When(..) | Repeat(..) | MarkLeader
        ),
        Command::Action(Action::Process(ProcessAction::Stop(..))) => true,
        _ => false,
    }
}

/// The state at the beginning of a line that waits.
pub(super) struct Lap {
    began: Time,
    failure_count: usize,
}

impl Sim {
    /// Returns `None` if the run is not measured, or if the command does not wait.
    pub(super) fn begin_lap(&self, command: &Command, span: &Span) -> Option<Lap> {
        (self.agent.waits.is_some() && is_wait(command)).then(|| Lap {
            began: self.run.now(),
            failure_count: self.failure_count(span),
        })
    }

    pub(super) fn end_lap(&mut self, lap: Option<Lap>, span: &Span) {
        let Some(lap) = lap else { return };
        let has_succeeded = self.failure_count(span) == lap.failure_count;
        let time = has_succeeded.then(|| self.run.now().since(lap.began));
        if let Some(waits) = &mut self.agent.waits {
            waits.push((span.clone(), time));
        }
    }

    /// A number that rises whenever this line fails. Timeouts are counted apart, because `else ID` and `try` keep them out of the failures.
    fn failure_count(&self, span: &Span) -> usize {
        let unmet = self.agent.requirements.unmet.iter();
        let problems = unmet.map(|unmet| &unmet.problem);
        let problems = problems.chain(&self.agent.failures);
        self.agent.timeout_count + problems.filter(|problem| problem.span == *span).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Measurements;
    use crate::playback::tests::{no_files, with_options};
    use crate::playback::{Options, ScenarioOutcome, run};

    fn timed() -> Options {
        Options {
            is_timed: true,
            ..Options::default()
        }
    }

    const START: &str = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun until writable within 20s\nrun 1s\n";

    /// The measurements, and each wait as its line and its time. Measuring must not change the run.
    fn measure(lines: &str) -> (Measurements, Vec<(String, Option<Time>)>, ScenarioOutcome) {
        let text = format!("{START}{lines}");
        let scenario = scenario::parse(&text).unwrap().with_schedule(3);
        let [outcome, plain] = [timed(), Options::default()]
            .map(|options| run(&scenario, &options, &mut no_files).unwrap());
        assert_eq!(outcome.hash, plain.hash);
        assert_eq!(outcome.printed, plain.printed);
        let measurements = outcome.measurements.clone();
        let waits = measurements.waits.iter();
        let waits = waits.map(|(span, time)| (text[span.clone()].to_owned(), *time));
        (measurements.clone(), waits.collect(), outcome)
    }

    #[test]
    fn an_outage_lasts_from_the_crash_until_a_write_can_commit() {
        let (measurements, waits, outcome) =
            measure("crash leader\nrun until writable within 20s\nrun 5s\n");
        let [(_, Some(startup)), (_, Some(failover))] = waits[..] else {
            panic!("{waits:?}");
        };
        assert_eq!(outcome.simulated, startup + failover + Time::from_secs(6));
        assert!(failover > Time::from_secs(1));
        assert_eq!(measurements.first_writable, Some(startup));
        assert_eq!(measurements.unwritable, failover);
        assert_eq!(measurements.won_elections, 2);
        assert!(measurements.ends_writable);
    }

    #[test]
    fn an_outage_counts_although_no_line_waits_for_its_end() {
        let (waited, ..) = measure("crash leader\nrun until writable within 20s\n");
        let (slept, waits, _) = measure("crash leader\nrun 20s\n");
        assert_eq!((slept.unwritable, waits.len()), (waited.unwritable, 1));
        assert_eq!(measure("run 60s\n").0.unwritable, Time::ZERO);
    }

    #[test]
    fn each_execution_of_a_waiting_line_is_measured() {
        let lines = "repeat 2\nroll\nend\nupgrade 1 to 4.4.0\nrestart 2\nstop 3\n";
        let (_, waits, outcome) = measure(lines);
        let names: Vec<&str> = waits[1..].iter().map(|(line, _)| &**line).collect();
        assert_eq!(
            names,
            ["roll", "roll", "upgrade 1 to 4.4.0", "restart 2", "stop 3"]
        );
        let times = waits.iter().map(|(_, time)| time.unwrap());
        let total = times.fold(Time::from_secs(1), |sum, time| sum + time);
        assert_eq!(total, outcome.simulated);
    }

    #[test]
    fn an_admin_request_lasts_until_the_next_leader_has_committed_it() {
        let (measurements, waits, _) =
            measure("crash leader\nadmin set-credential alice SCRAM-SHA-256\n");
        assert!(measurements.unwritable > Time::from_secs(1));
        assert!(waits[1].1 > Some(measurements.unwritable), "{waits:?}");
    }

    #[test]
    fn a_line_that_times_out_or_fails_has_no_time() {
        for line in [
            "run until writable within 3s",
            "run until writable within 3s else LIVE-1",
            "roll 3",
            "admin set-credential alice SCRAM-SHA-256",
            "try admin set-credential alice SCRAM-SHA-256",
            "stop 1",
        ] {
            let (measurements, waits, outcome) = measure(&format!("crash 1 2\n{line}\n"));
            assert_eq!(waits[1], (line.replace("try ", ""), None));
            let crashed_at = waits[0].1.unwrap() + Time::from_secs(1);
            assert_eq!(measurements.unwritable, outcome.simulated.since(crashed_at));
            assert!(!measurements.ends_writable);
        }
    }

    #[test]
    fn a_candidate_without_a_majority_holds_elections_without_a_winner() {
        // Before pre-votes (4.0), each attempt of a lone voter begins a new epoch.
        let text = "controllers 1 2 3\nrelease 3.9.2\nformat all\nstart 1\nrun 20s\n";
        let measurements = with_options(text, &timed()).measurements;
        assert_eq!(measurements.won_elections, 0);
        assert_eq!(measurements.first_writable, None);
        assert!(measurements.undecided_elections > 3, "{measurements:?}");
    }
}
