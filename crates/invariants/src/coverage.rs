//! Tracks which checks a run has exercised, so that a check that compared nothing is not reported as passed.

use std::fmt;

/// Whether a checker has made at least one comparison.
#[derive(Clone, Copy, Default)]
pub(crate) struct Coverage(bool);

impl Coverage {
    #[inline]
    pub(crate) fn mark(&mut self) {
        self.0 = true;
    }

    #[inline]
    pub(crate) fn mark_if(&mut self, has_compared: bool) {
        self.0 |= has_compared;
    }

    pub(crate) fn is_marked(self) -> bool {
        self.0
    }
}

/// Omits the flag, because `Debug` output is hashed to compare simulation states, and coverage does not affect a run.
impl fmt::Debug for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("_")
    }
}

/// A check that runs outside this crate. Its checker receives only failures, so coverage must be reported separately.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Comparison {
    /// DUR-1: the written files were compared with the durable ones.
    Durability,
    /// CB-1: a callback was compared with the position of its listener.
    ListenerPosition,
    /// CB-2: an active controller received a callback.
    ActiveListener,
    /// CB-3: raft's leadership was compared with the controller's.
    Activation,
    /// FEAT-1: a node's advertised features were compared with its loaded ones.
    AdvertisedFeatures,
}
