//! Runs simulations in parallel, and stops them on Ctrl-C.

use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

use rayon::ThreadPool;
use rayon::prelude::*;
use terminal::{Diagnosis, Interrupt, catch_interrupt};

/// The maximum number of jobs, which exceeds the processor count of any expected machine.
pub const MAX_JOBS: i64 = 1_024;
/// The number of candidates per job in one batch of [`Jobs::find_first`]. If an early one matches, the work on the others is wasted.
const CANDIDATES_PER_JOB: usize = 4;

/// A pool of worker threads (jobs) that run simulations.
pub struct Jobs {
    pool: ThreadPool,
    interrupt: Interrupt,
}

impl Jobs {
    /// Creates `count` jobs, or one per processor by default. From now on, Ctrl-C stops their runs instead of the program.
    pub fn new(count: Option<u16>) -> Result<Self, Diagnosis> {
        let mut pool = rayon::ThreadPoolBuilder::new();
        if let Some(count) = count {
            pool = pool.num_threads(usize::from(count));
        }
        let pool = pool
            .build()
            .map_err(|error| Diagnosis::new(format!("the jobs cannot be started: {error}")))?;
        Ok(Jobs {
            pool,
            interrupt: Interrupt::install(),
        })
    }

    pub fn count(&self) -> usize {
        self.pool.current_num_threads()
    }

    /// Whether Ctrl-C was pressed.
    pub fn interrupted(&self) -> bool {
        self.interrupt.is_received()
    }

    /// Applies `run` to each item and returns the results in order. An item that Ctrl-C interrupted or skipped yields `None`.
    pub fn map<T: Send, R: Send>(
        &self,
        items: Vec<T>,
        run: impl Fn(T) -> R + Sync + Send,
    ) -> Vec<Option<R>> {
        let run = |item| (!self.interrupted()).then(|| catch_interrupt(|| run(item)))?;
        self.install(|| items.into_par_iter().map(run).collect())
    }

    /// Calls `run` for each number while `should_start` returns true, and passes each result to `on_result` on this thread, in
    /// order and as soon as possible. The first number always runs. Stops at Ctrl-C or a `Break`, and returns the result count.
    /// `on_result` must not use these jobs, which are busy.
    pub fn stream<R: Send>(
        &self,
        numbers: Range<u64>,
        should_start: impl Fn() -> bool + Sync,
        run: impl Fn(u64) -> R + Sync,
        on_result: impl FnMut(R) -> ControlFlow<()>,
    ) -> u64 {
        self.stream_with_watchdog(
            numbers,
            should_start,
            run,
            on_result,
            (Duration::MAX, |_| ()),
        )
    }

    /// Like [`Self::stream`], but calls `on_slow` once for each number whose result takes longer than `timeout`.
    pub(crate) fn stream_with_watchdog<R: Send>(
        &self,
        numbers: Range<u64>,
        should_start: impl Fn() -> bool + Sync,
        run: impl Fn(u64) -> R + Sync,
        mut on_result: impl FnMut(R) -> ControlFlow<()>,
        (timeout, on_slow): (Duration, impl Fn(u64) + Send),
    ) -> u64 {
        let first = numbers.start;
        let (sender, results) = ordered_channel::bounded(self.count());
        let (should_start, run) = (&should_start, &run);
        let run_all = move || {
            let started = numbers.take_while(|number| *number == first || should_start());
            started.par_bridge().try_for_each(|number| {
                // Forward a panic, so that it is reported with its number.
                let result = catch_unwind(AssertUnwindSafe(|| catch_interrupt(|| run(number))));
                sender.send((number - first) as usize, result).ok()
            })
        };
        std::thread::scope(|scope| {
            let (progress, awaited) = mpsc::channel();
            scope.spawn(|| self.pool.install(run_all));
            scope.spawn(move || watch(first, &awaited, timeout, on_slow));
            let mut delivered = 0;
            // The end of the loop drops the receiver, which stops the jobs.
            for result in results {
                let Ok(result) = result else {
                    panic!("seed or task {} has panicked", first + delivered)
                };
                let Some(result) = result.filter(|_| !self.interrupted()) else {
                    break;
                };
                delivered += 1;
                if on_result(result).is_break() {
                    break;
                }
                progress.send(first + delivered).ok();
            }
            delivered
        })
    }

    /// Runs `work`, whose parallel iterators use these threads.
    ///
    /// While a worker of another pool waits for this pool, rayon runs that worker's next job on the same stack. A caller that
    /// runs hundreds of commands in parallel would overflow that stack, so a plain thread waits instead.
    pub fn install<R: Send>(&self, work: impl FnOnce() -> R + Send) -> R {
        if rayon::current_thread_index().is_none() || self.pool.current_thread_index().is_some() {
            return self.pool.install(work);
        }
        let result = std::thread::scope(|scope| scope.spawn(|| self.pool.install(work)).join());
        result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    /// The index of the first of `count` candidates that satisfies `predicate`. It does not depend on the number of jobs.
    pub fn find_first(
        &self,
        count: usize,
        predicate: &(dyn Fn(usize) -> bool + Sync),
    ) -> Option<usize> {
        let batch_size = CANDIDATES_PER_JOB * self.count();
        (0..count).step_by(batch_size).find_map(|from| {
            let batch = from..count.min(from + batch_size);
            let predicate = |index: &usize| {
                !self.interrupted() && catch_interrupt(|| predicate(*index)) == Some(true)
            };
            self.install(|| batch.into_par_iter().find_first(predicate))
        })
    }
}

/// Calls `on_slow` once for each number that is awaited for longer than `timeout`. Returns when nothing more is awaited.
fn watch(first: u64, awaited: &Receiver<u64>, timeout: Duration, on_slow: impl Fn(u64)) {
    let mut next = Some(first);
    while let Some(number) = next {
        next = match awaited.recv_timeout(timeout) {
            Err(RecvTimeoutError::Timeout) => {
                on_slow(number);
                awaited.recv().ok()
            }
            received => received.ok(),
        };
    }
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow;
    use std::sync::Barrier;
    use std::time::Duration;

    use super::Jobs;

    #[test]
    fn a_slow_run_is_reported() {
        let reported = Barrier::new(2);
        let delivered = Jobs::new(Some(2)).unwrap().stream_with_watchdog(
            5..9,
            || true,
            |number| number == 7 && reported.wait().is_leader(),
            |_| ControlFlow::Continue(()),
            (Duration::from_millis(1), |number| {
                if number == 7 {
                    reported.wait();
                }
            }),
        );
        assert_eq!(delivered, 4);
    }

    #[test]
    #[should_panic(expected = "seed or task 3 has panicked")]
    fn a_panic_is_reported_and_stops_the_other_jobs() {
        let run = |number| assert_ne!(number, 3);
        Jobs::new(Some(2)).unwrap().stream(
            1..u64::MAX,
            || true,
            run,
            |()| ControlFlow::Continue(()),
        );
    }

    #[test]
    fn the_first_match_does_not_depend_on_the_number_of_jobs() {
        for count in [1, 4] {
            let jobs = Jobs::new(Some(count)).unwrap();
            assert_eq!(
                jobs.find_first(100, &|index| index % 7 == 6 && index > 20),
                Some(27)
            );
            assert_eq!(jobs.find_first(100, &|index| index > 100), None);
            assert_eq!(jobs.find_first(0, &|_| true), None);
        }
    }
}
