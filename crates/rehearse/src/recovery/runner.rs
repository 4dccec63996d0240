use crate::{Rehearsal, RunResults};

/// Executes a batch of simulation runs. Every [`Workers`](crate::Workers) is one.
pub trait Runner {
    /// Collects `run(0)` to `run(count - 1)`. Returns `None` if interrupted, because partial results cannot verify a procedure.
    fn run(&self, count: u64, run: &(dyn Fn(u64) -> Rehearsal + Sync)) -> Option<RunResults>;
}

/// Runs one seed after the other.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Sequential;
