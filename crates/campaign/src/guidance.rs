use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard};
use std::time::Duration;

use search::explore::{Guide, Plan};

/// How often a waiting job checks whether the search has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A [`Guide`] that several jobs share.
pub(crate) struct Guidance {
    guide: Mutex<Guide>,
    has_plan: Condvar,
    has_ended: AtomicBool,
    /// The plans that have run, until it is their turn.
    finished: Mutex<BTreeMap<u64, Plan>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("the search ends if a job panics")
}

impl Guidance {
    pub(crate) fn new(seeds: Range<u64>, max_bytes: usize) -> Self {
        Guidance {
            guide: Mutex::new(Guide::new(seeds, max_bytes)),
            has_plan: Condvar::new(),
            has_ended: AtomicBool::new(false),
            finished: Mutex::default(),
        }
    }

    /// Waits for the plan of `seed`, and passes it to `run`. Returns `None` if the search ends first.
    pub(crate) fn run<R>(
        &self,
        seed: u64,
        should_stop: impl Fn() -> bool,
        run: impl FnOnce(&mut Plan) -> R,
    ) -> Option<R> {
        let mut guide = lock(&self.guide);
        let mut plan = loop {
            match guide.take(seed) {
                Some(plan) => break plan,
                None if self.has_ended.load(Ordering::Relaxed) || should_stop() => return None,
                None => guide = self.has_plan.wait_timeout(guide, POLL_INTERVAL).ok()?.0,
            }
        };
        drop(guide);
        let result = catch_unwind(AssertUnwindSafe(|| run(&mut plan))).unwrap_or_else(|panic| {
            self.end();
            resume_unwind(panic)
        });
        lock(&self.finished).insert(seed, plan);
        Some(result)
    }

    /// Releases the jobs that wait for a plan which will never be made.
    pub(crate) fn end(&self) {
        self.has_ended.store(true, Ordering::Relaxed);
    }

    /// Learns from the run of `seed`, which must be the earliest one left. Returns the number of its new states.
    pub(crate) fn learn(&self, seed: u64) -> u64 {
        let plan = lock(&self.finished).remove(&seed);
        let mut guide = lock(&self.guide);
        let before = guide.state_count();
        guide.learn(plan.expect("the seed has run"));
        self.has_plan.notify_all();
        (guide.state_count() - before) as u64
    }
}
