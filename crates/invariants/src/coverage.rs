//! Tracks which checks a run has exercised, so that a check that compared nothing is not reported as passed, and what they let pass.

use std::collections::BTreeMap;
use std::fmt;

use crate::skip::Skip;

/// Whether a checker has made at least one comparison, and how often each of its exemptions has applied.
#[derive(Clone, Default)]
pub(crate) struct Coverage {
    is_marked: bool,
    excused: BTreeMap<Skip, u64>,
}

impl Coverage {
    #[inline]
    pub(crate) fn mark(&mut self) {
        self.is_marked = true;
    }

    #[inline]
    pub(crate) fn mark_if(&mut self, has_compared: bool) {
        self.is_marked |= has_compared;
    }

    pub(crate) fn is_marked(&self) -> bool {
        self.is_marked
    }

    /// Records that the checker lets something pass that violates its statement, or that it cannot judge.
    pub(crate) fn excuse(&mut self, skip: Skip) {
        *self.excused.entry(skip).or_default() += 1;
    }

    /// Calls [`Self::excuse`] if the exemption `applies`, and returns that.
    #[inline]
    pub(crate) fn excuse_if(&mut self, applies: bool, skip: Skip) -> bool {
        if applies {
            self.excuse(skip);
        }
        applies
    }

    pub(crate) fn forget(&mut self, skip: Skip) {
        self.excused.remove(&skip);
    }

    pub(crate) fn excused(&self) -> impl Iterator<Item = (Skip, u64)> {
        self.excused.iter().map(|(skip, count)| (*skip, *count))
    }
}

/// Omits the fields, because `Debug` output is hashed to compare simulation states, and coverage does not affect a run.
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
