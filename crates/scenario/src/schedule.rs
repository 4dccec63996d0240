//! Derives the run of one seed of `--seeds` from a scenario.
//!
//! What varies is written into the copy as ordinary lines. So the searches, which add lines to a scenario, repeat the same run.

use determinism::{Rng, Time};

use crate::action::{Action, ClientAction, Declaration, EnvironmentKind, ProcessAction};
use crate::condition::{Fact, Polarity};
use crate::document::statements;
use crate::verbs::time::Timing;
use crate::{Command, Scenario, ScenarioLine, Spanned, Statement};

/// The period of an idle quorum: the defaults of `metadata.max.idle.interval.ms` and of the longest wait of a fetch.
const PERIOD_MS: u64 = 500;
/// A shorter `run` probably aims at a moment within an operation, which a longer one would miss.
const SHORTEST_IDLE_RUN: Time = Time::from_secs(1);
/// Marks the added wait, so that the next seed replaces it.
const PHASE_COMMENT: &str = " the phase of this seed";

impl Scenario {
    /// Returns a copy that runs with `seed`. Source positions are preserved.
    ///
    /// In the ideal environment, the copy has random message delays. In `lan`, it [waits](Self::phase_wait) a little
    /// longer before its first fault.
    #[must_use]
    pub fn with_schedule(&self, seed: u64) -> Self {
        let is_ideal = self.environment() == EnvironmentKind::Ideal;
        let is_replaced = |line: &&ScenarioLine| {
            line.as_statement()
                .is_some_and(|statement| match statement.command.value {
                    Command::Declaration(Declaration::Seed(_)) => true,
                    Command::Declaration(Declaration::RandomDelays) => is_ideal,
                    _ => !is_ideal && phase_of(statement).is_some(),
                })
        };
        let header = [Declaration::Seed(seed)]
            .into_iter()
            .chain(is_ideal.then_some(Declaration::RandomDelays))
            .map(ScenarioLine::from);
        let rest = self.lines.iter().filter(|line| !is_replaced(line)).cloned();
        let mut copy = Scenario {
            lines: header.chain(rest).collect(),
        };
        // Seed 1 is the default, and repeats the run of the file itself.
        if !is_ideal && seed != 1 {
            let millis = Rng::from_seed(seed).fork("phase").below(PERIOD_MS);
            copy.insert_phase_wait(Time::from_millis(millis));
        }
        copy
    }

    /// The wait that [`Self::with_schedule`] has added. Its span is the place in the source text where it would be written.
    pub fn phase_wait(&self) -> Option<Spanned<Time>> {
        self.statements().find_map(|statement| {
            let span = statement.command.span.clone();
            Some(Spanned::new(phase_of(statement)?, span))
        })
    }

    fn insert_phase_wait(&mut self, length: Time) {
        let Some((index, position)) = self.place_of_phase_wait() else {
            return;
        };
        let mut wait = Statement::at(position, Timing::RunFor(length).into());
        wait.comment = Some(PHASE_COMMENT.to_owned());
        self.lines.insert(index + 1, ScenarioLine::Statement(wait));
    }

    /// The index and the end of the line that the wait follows: the last idle wait before a fault, with the checks of its state. The
    /// lines from there to the fault keep their distances, and so do all later ones.
    fn place_of_phase_wait(&self) -> Option<(usize, usize)> {
        let is_pinned = |command: &Command| {
            matches!(command, Command::Timing(Timing::At(..) | Timing::After(..)))
        };
        if self.all_commands().any(is_pinned) {
            return None;
        }
        let (mut place, mut is_idle, mut has_fault) = (None, false, false);
        for (index, line) in self.lines.iter().enumerate() {
            let Some(statement) = line.as_statement() else {
                continue;
            };
            match &statement.command.value {
                command if is_fault(command) && place.is_some() => return place,
                command if is_fault(command) => has_fault = true,
                // After a fault, this is its written duration.
                Command::Timing(Timing::RunFor(length)) => {
                    is_idle = *length >= SHORTEST_IDLE_RUN && !has_fault;
                }
                Command::Timing(Timing::RunUntil(condition, ..)) => {
                    is_idle = condition.clauses.iter().any(|clause| {
                        clause.polarity == Polarity::Positive
                            && [Fact::Stable, Fact::Writable, Fact::Quiescent]
                                .contains(&clause.fact)
                    });
                }
                Command::Inspection(_) | Command::Assertion(_) => {}
                _ => is_idle = false,
            }
            if is_idle {
                place = Some((index, statement.expected.span.end));
            }
        }
        None
    }
}

fn phase_of(statement: &Statement) -> Option<Time> {
    match statement.command.value {
        Command::Timing(Timing::RunFor(length)) => {
            (statement.comment.as_deref() == Some(PHASE_COMMENT)).then_some(length)
        }
        _ => None,
    }
}

/// Whether the command disturbs a running cluster, or ends such a disturbance.
fn is_fault(command: &Command) -> bool {
    use Timing::{MakeLeader, Repeat, Restart, Roll, Upgrade};
    match command.deferred().unwrap_or(command) {
        Command::Action(Action::Process(action)) => !matches!(action, ProcessAction::Start(..)),
        Command::Action(Action::Client(action)) => matches!(
            *action,
            ClientAction::StopBroker(_) | ClientAction::InjectException
        ),
        Command::Action(Action::Network(_) | Action::Machine(_))
        | Command::Timing(Restart(..) | Upgrade(..) | Roll(..) | MakeLeader(..)) => true,
        Command::Timing(Repeat(_, body)) => {
            statements(body).any(|statement| is_fault(&statement.command.value))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn parse(lines: &str) -> Scenario {
        crate::parse(&format!("{lines};").replace(';', "\n")).unwrap()
    }

    #[test]
    fn the_wait_changes_no_written_duration() {
        // `*` is where the wait belongs.
        for lines in [
            "run until writable within 9s;run 3s;*crash leader;run 2s;crash leader",
            "run until stable;expect epoch 1;*create-topic a;run 5ms;crash leader",
            "run 5s;*isolate 1;run 2s;heal",
            "delay 1 to 2 by 5ms;start all;run until stable;*roll",
            "run 5s;*repeat 2;crash 1;run 2s;start 1;end",
            "isolate 1;run 2s;heal",
            "start all;run until claimed within 9s;crash leader",
            "start all;run 300ms;crash 1",
            "run 3s;isolate 1;at 4s heal",
            "run until stable;create-topic a",
        ] {
            let text = format!("version 5;{};", lines.replace('*', ""));
            let wait = parse(&text).with_schedule(7).phase_wait();
            let position = wait.map(|wait| wait.span.start - "version 5;".len());
            assert_eq!(position, lines.find('*'), "{lines}");
        }
    }

    #[test]
    fn the_phase_depends_on_the_seed_alone() {
        let scenario = parse("version 5;run 3s;crash 1");
        let phase = |seed| Some(scenario.with_schedule(seed).phase_wait()?.value);
        assert_eq!(phase(1), None);
        let tenths = (2..100).map(|seed| phase(seed).unwrap().as_micros() / 100_000);
        assert_eq!(tenths.collect::<BTreeSet<_>>(), (0..5).collect());
        let printed = parse(&scenario.with_schedule(3).to_string());
        assert_eq!(
            printed.with_schedule(7).to_string().trim_end(),
            scenario.with_schedule(7).to_string().trim_end()
        );
    }

    #[test]
    fn only_the_ideal_environment_gets_random_delays() {
        for (header, expected) in [
            ("version 5;environment ideal", (true, false)),
            ("version 5", (false, true)),
            ("version 5;random delays", (true, true)),
        ] {
            let copy = parse(&format!("{header};run 3s;crash 1")).with_schedule(7);
            let has_delays = copy.to_string().contains("random delays");
            assert_eq!(
                (has_delays, copy.phase_wait().is_some()),
                expected,
                "{header}"
            );
        }
    }
}
