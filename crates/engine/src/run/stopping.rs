//! Ends runs early, for a program that got a signal.

use std::cell::Cell;

pub use determinism::unless_stopped;
pub(super) use determinism::unwind_if_stopped;
use scenario::Problem;

thread_local! {
    static STOPS_SCENARIOS: Cell<fn() -> bool> = const { Cell::new(never) };
}

fn never() -> bool {
    false
}

/// How many events pass between two questions.
pub(super) const EVENTS: u64 = 256;

/// Calls `runs` on this thread. Soon after `stops` returns true, a scenario in it returns an error. Seeds and rehearsals cannot
/// return one, so they run to their end.
#[deprecated = "use `unless_stopped`, which ends all kinds of runs"]
pub fn until_stopped<R>(stops: fn() -> bool, runs: impl FnOnce() -> R) -> R {
    let before = STOPS_SCENARIOS.replace(stops);
    let result = runs();
    STOPS_SCENARIOS.set(before);
    result
}

pub(crate) fn check_scenario(events: u64) -> Result<(), Problem> {
    if events.is_multiple_of(EVENTS) && STOPS_SCENARIOS.get()() {
        return Err(Problem::new(0..0, "the run was interrupted"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use determinism::Time;

    use super::*;
    use crate::playback::{Options, run};
    use crate::run::{Run, Setting};

    fn scenario_ends() -> bool {
        let scenario = scenario::parse("controllers 1 2 3\nformat all\nstart all\nrun 5s\n");
        let mut load = |_: &str| Err(String::new());
        run(&scenario.unwrap(), &Options::default(), &mut load).is_ok()
    }

    #[test]
    fn no_loop_outlives_its_run_even_without_events() {
        let mut run = Run::new(Setting::default()).unwrap();
        run.turns = 1;
        let rounds = || (0..1_000).for_each(|_| run.run_for(Time::from_secs(1)));
        assert_eq!(unless_stopped(|| true, rounds), None);
    }

    #[test]
    fn only_the_runs_inside_are_stopped() {
        assert_eq!(unless_stopped(|| true, scenario_ends), None);
        assert!(scenario_ends());
        assert_eq!(unless_stopped(|| false, scenario_ends), Some(true));
    }

    #[test]
    #[should_panic(expected = "a defect")]
    fn a_panic_is_no_stop() {
        unless_stopped(|| true, || panic!("a defect"));
    }

    #[test]
    #[expect(deprecated, reason = "it is released")]
    fn until_stopped_makes_a_scenario_fail() {
        assert!(!until_stopped(|| true, scenario_ends));
        assert!(until_stopped(|| false, scenario_ends));
    }
}
