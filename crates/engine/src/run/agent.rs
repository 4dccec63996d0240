use determinism::Time;
use records::NodeId;
use scenario::Problem;

use super::run::Run;

/// The number of event loop iterations between two checks for a stop.
const STOP_CHECK_INTERVAL: u64 = 256;

/// Chooses the actions to perform while time advances, such as a scenario's `at` and `when` commands or the faults of a random run.
///
/// An agent changes the world only with [`Run::perform`]. Each time it is woken, it performs one action.
/// The immediate effects of that action are processed before the next action.
pub trait Agent {
    /// The time of the agent's next action; `None` if the agent waits for an event.
    fn next_at(&self) -> Option<Time>;

    /// Called at the time that [`Self::next_at`] returned, after all events up to that time.
    fn woken(&mut self, run: &mut Run) -> Result<(), Problem>;

    /// Called after an event or an action has changed a node. The node is `None` if no single node changed.
    fn touched(&mut self, run: &mut Run, node: Option<NodeId>) -> Result<(), Problem>;
}

impl Agent for () {
    fn next_at(&self) -> Option<Time> {
        None
    }

    fn woken(&mut self, _run: &mut Run) -> Result<(), Problem> {
        Ok(())
    }

    fn touched(&mut self, _run: &mut Run, _node: Option<NodeId>) -> Result<(), Problem> {
        Ok(())
    }
}

impl Run {
    /// Advances time up to `deadline`, or until `until` holds, and returns whether it holds. `until` is checked after
    /// every event and every action. All kinds of runs use this loop.
    ///
    /// At each moment, all events of the world come first. Then the agent performs its actions one by one, and the
    /// effects of an action at this moment come before the next action.
    ///
    /// If [`determinism::unless_stopped`] cancels the run, this function unwinds.
    ///
    /// # Errors
    ///
    /// Fails if the agent fails, if Kafka's jars cannot be run, or if an endless loop in them interrupts the run. After an
    /// interruption, [`Self::now`] returns `deadline`, so that a loop that ignores the error still terminates.
    pub fn advance(
        &mut self,
        deadline: Time,
        agent: &mut (impl Agent + ?Sized),
        mut until: impl FnMut(&Run) -> bool,
    ) -> Result<bool, Problem> {
        // Check for an interruption on entry too, because repeated calls may process no event.
        self.check_stopped(deadline)?;
        self.interruption.reported_time = None;
        loop {
            if until(self) {
                return self.check_drivers().and(Ok(true));
            }
            if self.interruption.stops_at_endless_loop && self.has_looping_real_node() {
                self.interruption.has_met_endless_loop = true;
                self.check_stopped(deadline)?;
            } else if self.iterations.is_multiple_of(STOP_CHECK_INTERVAL) {
                self.check_stopped(deadline)?;
            }
            let event_at = self.world.next_at().unwrap_or(Time::MAX);
            let action_at = agent.next_at().unwrap_or(Time::MAX).max(self.now());
            let broker_at = self.machineless_brokers.next_at().max(self.now());
            if broker_at < event_at && broker_at <= action_at.min(deadline) {
                self.iterations += 1;
                self.world.advance_to(broker_at);
                self.poll_registered_broker();
                agent.touched(self, None)?;
            } else if event_at <= action_at && event_at <= deadline {
                self.iterations += 1;
                self.world.step();
                self.flush_trace();
                let touched = self.observe_touched();
                self.detect_busy_loop(touched);
                self.track_availability();
                agent.touched(self, touched)?;
            } else if action_at <= deadline {
                self.iterations += 1;
                self.world.advance_to(action_at);
                agent.woken(self)?;
            } else {
                self.world.advance_to(deadline);
                return self.check_drivers().map(|()| until(self));
            }
        }
    }

    fn check_stopped(&mut self, deadline: Time) -> Result<(), Problem> {
        determinism::unwind_if_stopped();
        let result = if self.interruption.has_met_endless_loop {
            Err(Problem::new(0..0, "the run was interrupted"))
        } else {
            self.check_drivers()
        };
        result.inspect_err(|_| self.interruption.reported_time = Some(deadline.max(self.now())))
    }

    /// Interrupts the run at the first endless loop in Kafka's jars, because detecting each further loop takes seconds.
    #[doc(hidden)]
    pub fn stop_at_endless_loop(&mut self) {
        self.interruption.stops_at_endless_loop = true;
    }

    /// Whether the last [`Self::advance`] was interrupted, by a failure or an endless loop of Kafka's jars.
    pub fn is_stopped(&self) -> bool {
        self.interruption.reported_time.is_some()
    }

    /// Advances time by `length` without an agent.
    pub fn run_for(&mut self, length: Time) {
        self.run_until(length, |_| false);
    }

    /// Advances time without an agent until the condition holds, but at most by `within`. Returns whether it holds.
    pub fn run_until(&mut self, within: Time, until: impl FnMut(&Run) -> bool) -> bool {
        let deadline = self.now() + within;
        // Without an agent, the only errors are an interruption and a failure of Kafka's jars.
        self.advance(deadline, &mut (), until).unwrap_or(false)
    }
}

#[cfg(test)]
mod tests {
    use determinism::{Time, unless_stopped};

    use crate::playback::{Options, no_files, run};
    use crate::run::{ClusterSpec, Run};

    fn scenario_completes() -> bool {
        let scenario =
            scenario::parse("controllers 1 2 3\nstart-time 0s\nformat all\nstart all\nrun 5s\n");
        run(&scenario.unwrap(), &Options::default(), &mut no_files).is_ok()
    }

    #[test]
    fn a_stop_interrupts_a_loop_without_events() {
        let mut run = Run::new(ClusterSpec::default()).unwrap();
        run.iterations = 1;
        let idle_loop = || (0..1_000).for_each(|_| run.run_for(Time::from_secs(1)));
        assert_eq!(unless_stopped(|| true, idle_loop), None);
    }

    #[test]
    fn a_stopped_run_still_reports_its_target_time() {
        let mut run = Run::new(ClusterSpec::default()).unwrap();
        let second = Time::from_secs(1);
        run.interruption.has_met_endless_loop = true;
        let result = run.advance(second, &mut (), |_| false);
        assert!(result.is_err() && run.is_stopped());
        assert_eq!(run.now(), second);
        run.interruption.has_met_endless_loop = false;
        run.run_for(second);
        assert!(!run.is_stopped());
        assert_eq!(run.world().now(), second + second);
    }

    #[test]
    fn a_stop_affects_only_runs_inside_the_closure() {
        assert_eq!(unless_stopped(|| true, scenario_completes), None);
        assert!(scenario_completes());
        assert_eq!(unless_stopped(|| false, scenario_completes), Some(true));
    }

    #[test]
    #[should_panic(expected = "a defect")]
    fn a_panic_is_not_a_stop() {
        unless_stopped(|| true, || panic!("a defect"));
    }
}
