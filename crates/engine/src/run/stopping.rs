//! Stops runs early when the program receives a signal.

use std::cell::Cell;

thread_local! {
    static SHOULD_STOP: Cell<fn() -> bool> = const { Cell::new(|| false) };
}

/// The number of event loop iterations between two calls of [`must_stop`].
pub(super) const STOP_CHECK_INTERVAL: u64 = 256;

/// Calls `work` on this thread. Every simulation that the closure starts is interrupted soon after `should_stop` returns true.
///
/// An interrupted scenario returns an error. The outcome of an interrupted random run is meaningless and must be discarded.
pub fn until_stopped<R>(should_stop: fn() -> bool, work: impl FnOnce() -> R) -> R {
    let _restore = RestoreOnDrop(SHOULD_STOP.replace(should_stop));
    work()
}

struct RestoreOnDrop(fn() -> bool);

impl Drop for RestoreOnDrop {
    fn drop(&mut self) {
        SHOULD_STOP.set(self.0);
    }
}

/// Calls the `should_stop` given to [`until_stopped`]. Inside [`determinism::unless_stopped`], a stop unwinds the stack instead.
pub(super) fn must_stop() -> bool {
    determinism::unwind_if_stopped();
    SHOULD_STOP.get()()
}

#[cfg(test)]
mod tests {
    use determinism::{Time, unless_stopped};

    use super::*;
    use crate::playback::{Options, run};
    use crate::run::{ClusterSpec, Run};

    fn scenario_completes() -> bool {
        let scenario =
            scenario::parse("controllers 1 2 3\nstart-time 0s\nformat all\nstart all\nrun 5s\n");
        let mut load = |_: &str| Err(String::new());
        run(&scenario.unwrap(), &Options::default(), &mut load).is_ok()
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
        let result = until_stopped(|| true, || run.advance(second, &mut (), |_| false));
        assert!(result.is_err() && run.is_stopped());
        assert_eq!(run.now(), second);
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

    #[test]
    fn until_stopped_makes_a_scenario_fail() {
        assert!(!until_stopped(|| true, scenario_completes));
        assert!(until_stopped(|| false, scenario_completes));
    }
}
