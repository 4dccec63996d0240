//! [`History`]: a recorded run that can be stepped through in both directions.

use determinism::Time;
use scenario::document::Scenario;
use scenario::{Condition, Problem};
use world::TraceOptions;

use super::executor::{Executor, LoadFiles, Options};
use super::outcome::ScenarioOutcome;
use super::saver::{SavedState, StateSaver, Stop};
use super::scenario_agent::ScenarioAgent;
use super::trial::StopRule;
use crate::run::{Echo, Run};

/// A finished run whose state can be restored at each [`Stop`]: a command or event at which the debugger can pause.
///
/// ```
/// use scenario::parse;
/// use engine::playback::History;
///
/// let scenario = parse("controllers 1\nformat 1\nstart 1\nrun until active within 10s\n")?;
/// let history = History::of(&scenario, &mut |_| Err("no files".to_owned()))?;
/// let before = history.state(0);
/// let after = history.state(history.stops().len() - 1);
/// assert_eq!((before.active(), after.active().map(|id| id.0)), (None, Some(1)));
/// # Ok::<(), scenario::Problem>(())
/// ```
#[derive(Debug)]
pub struct History {
    outcome: ScenarioOutcome,
    stops: Vec<Stop>,
    saved: Vec<SavedState<ScenarioAgent>>,
}

impl History {
    /// Runs a scenario, with messages and the progress of logs in its journal.
    ///
    /// # Errors
    ///
    /// Fails if the scenario is invalid, like [`run`](fn@super::run).
    pub fn of(scenario: &Scenario, load: &mut LoadFiles<'_>) -> Result<Self, Problem> {
        History::with_echo(scenario, Echo::Masked, load)
    }

    /// Like [`Self::of`], but the output and the journal show the passwords in commands instead of masking them.
    ///
    /// # Errors
    ///
    /// Fails if the scenario is invalid.
    pub fn with_secrets(scenario: &Scenario, load: &mut LoadFiles<'_>) -> Result<Self, Problem> {
        History::with_echo(scenario, Echo::Verbatim, load)
    }

    fn with_echo(
        scenario: &Scenario,
        echo: Echo,
        load: &mut LoadFiles<'_>,
    ) -> Result<Self, Problem> {
        let options = Options {
            detail: TraceOptions {
                messages: true,
                disk: false,
                progress: true,
            },
            echo,
            ..Options::default()
        };
        scenario::check::check(scenario)?;
        let mut executor = Executor::new(scenario, &options, load)?;
        executor.agent.saver = Some(Box::new(StateSaver::new()));
        let mut trial = executor.execute_until(scenario, StopRule::End)?;
        let saver = trial.agent.saver.take();
        let saver = saver.expect("the agent returns its state saver");
        Ok(History {
            outcome: trial.into_outcome(scenario, &options),
            stops: saver.stops,
            saved: saver.saved,
        })
    }

    pub fn outcome(&self) -> &ScenarioOutcome {
        &self.outcome
    }

    /// All commands and events that changed something, in order.
    pub fn stops(&self) -> &[Stop] {
        &self.stops
    }

    /// The state of the run after a stop. Its journal contains only the most recent entries.
    ///
    /// # Panics
    ///
    /// If there is no such stop.
    pub fn state(&self, stop: usize) -> Run {
        let mut state = self.preceding_saved_state(stop);
        state.replay_to(&self.stops[stop]);
        state.run
    }

    /// Like [`Self::state`], with the complete journal that the `callbacks` and `timeline` commands need.
    ///
    /// # Panics
    ///
    /// If there is no such stop.
    pub fn state_with_journal(&self, stop: usize) -> Run {
        let mut run = self.state(stop);
        let journal_len = self.stops[stop].entries.end;
        run.observer_mut().journal = self.outcome.journal[..journal_len].to_vec();
        run
    }

    /// The index of the first stop after `after` at which the condition becomes true, if any.
    pub fn next_where(&self, condition: &Condition, after: usize) -> Option<usize> {
        let mut was_true = self.state(after).holds(condition);
        let first = self.saved.partition_point(|saved| saved.next_stop <= after);
        let mut later_states = self.saved[first..].iter().peekable();
        let mut replay = self.preceding_saved_state(after);
        for (number, stop) in self.stops.iter().enumerate().skip(after + 1) {
            while let Some(state) = later_states.next_if(|state| state.next_stop <= number) {
                // Replay only advances time, so it reproduces the periodic states. States saved by a command must be restored.
                if !state.is_periodic {
                    replay.clone_from(state);
                }
            }
            replay.replay_to(stop);
            let is_true = replay.run.holds(condition);
            if is_true && !was_true {
                return Some(number);
            }
            was_true = is_true;
        }
        None
    }

    fn preceding_saved_state(&self, stop: usize) -> SavedState<ScenarioAgent> {
        let saved = self.saved.partition_point(|saved| saved.next_stop <= stop);
        self.saved[saved - 1].clone()
    }
}

impl SavedState<ScenarioAgent> {
    fn replay_to(&mut self, stop: &Stop) {
        let is_at_stop = |run: &Run| run.iterations >= stop.iterations;
        let result = self.run.advance(Time::MAX, &mut self.agent, is_at_stop);
        assert!(result.is_ok(), "the first run had no problem here");
    }
}
