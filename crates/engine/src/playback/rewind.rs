//! Steps through a finished run in both directions.

use determinism::Time;
use scenario::document::Scenario;
use scenario::{Condition, Problem};
use world::TraceOptions;

use super::options::{LoadFiles, Options};
use super::outcome::ScenarioOutcome;
use super::play::StopRule;
use super::saver::{SavedState, StateSaver, Stop};
use super::scenario_agent::ScenarioAgent;
use super::sim::Sim;
use crate::run::{Echo, Run};

impl Sim {
    /// Runs a scenario to its end, so that its state can be restored at each [`Stop`]. The journal has messages and the progress of logs.
    ///
    /// ```
    /// use engine::playback::{Sim, no_files};
    /// use engine::run::Echo;
    ///
    /// let scenario = scenario::parse("controllers 1\nformat 1\nstart 1\nrun until active within 10s\n")?;
    /// let (sim, _outcome) = Sim::rewindable(&scenario, Echo::Masked, &mut no_files)?;
    /// let (before, after) = (sim.state(0), sim.state(sim.stops().len() - 1));
    /// assert_eq!((before.active(), after.active().map(|id| id.0)), (None, Some(1)));
    /// # Ok::<(), scenario::Problem>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if the scenario is invalid, like [`run`](fn@super::run).
    pub fn rewindable(
        scenario: &Scenario,
        echo: Echo,
        load: &mut LoadFiles<'_>,
    ) -> Result<(Self, ScenarioOutcome), Problem> {
        let options = Options {
            detail: TraceOptions {
                messages: true,
                disk: false,
                progress: true,
            },
            echo,
            ..Options::default()
        };
        let mut sim = Sim::new(scenario, &options, load)?;
        sim.agent.saver = Some(Box::new(StateSaver::new()));
        let mut sim = sim.play_until(scenario, StopRule::End)?;
        // The copy that ends the run needs no saved states.
        let saver = sim.agent.saver.take();
        let outcome = sim.clone().finish(scenario, &options);
        sim.agent.saver = saver;
        Ok((sim, outcome))
    }

    /// All commands and events that changed something, in order. Empty unless the run is [rewindable](Self::rewindable).
    pub fn stops(&self) -> &[Stop] {
        self.agent.saver.as_ref().map_or(&[], |saver| &saver.stops)
    }

    fn saved_states(&self) -> &[SavedState<ScenarioAgent>] {
        self.agent.saver.as_ref().map_or(&[], |saver| &saver.saved)
    }

    /// The state of the run after a stop. Its journal contains only the most recent entries.
    ///
    /// # Panics
    ///
    /// If there is no such stop.
    pub fn state(&self, stop: usize) -> Run {
        let mut state = self.preceding_saved_state(stop);
        state.replay_to(&self.stops()[stop]);
        state.run
    }

    /// Like [`Self::state`], with the complete journal that the `callbacks` and `timeline` commands need.
    ///
    /// # Panics
    ///
    /// If there is no such stop.
    pub fn state_with_journal(&self, stop: usize) -> Run {
        let mut run = self.state(stop);
        let journal_len = self.stops()[stop].entries.end;
        run.observer_mut().journal = self.run.observer().journal()[..journal_len].to_vec();
        run
    }

    /// The index of the first stop after `after` at which the condition becomes true, if any.
    pub fn next_where(&self, condition: &Condition, after: usize) -> Option<usize> {
        let mut was_true = self.state(after).holds(condition);
        let first = self
            .saved_states()
            .partition_point(|saved| saved.next_stop <= after);
        let mut later_states = self.saved_states()[first..].iter().peekable();
        let mut replay = self.preceding_saved_state(after);
        for (number, stop) in self.stops().iter().enumerate().skip(after + 1) {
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
        let saved = self
            .saved_states()
            .partition_point(|saved| saved.next_stop <= stop);
        self.saved_states()[saved - 1].clone()
    }
}

impl SavedState<ScenarioAgent> {
    fn replay_to(&mut self, stop: &Stop) {
        let is_at_stop = |run: &Run| run.iterations >= stop.iterations;
        let result = self.run.advance(Time::MAX, &mut self.agent, is_at_stop);
        assert!(result.is_ok(), "the first run had no problem here");
    }
}
