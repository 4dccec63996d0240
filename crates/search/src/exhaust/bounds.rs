use determinism::Time;

/// Limits the deviations (injected faults) on each path of an exhaustive search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Bounds {
    /// Maximum number of crashes. A process can be killed before any disk change, or after any step in which it wrote or sent.
    pub crashes: u32,
    /// Maximum number of crashes that also lose unsynced data.
    pub power_losses: u32,
    pub drops: u32,
    /// Maximum number of times that a message is delayed until after another message or a timeout at its receiver.
    pub reorderings: u32,
    /// Maximum number of times that a node's Raft timers are forced to expire early.
    pub timeouts: u32,
    /// How long a killed process stays down.
    pub restart_after: Time,
    /// Deviations are tried until the cluster has settled, and for at least this time.
    pub window: Time,
}

impl Default for Bounds {
    fn default() -> Self {
        Bounds {
            crashes: 1,
            power_losses: 0,
            drops: 1,
            reorderings: 0,
            timeouts: 0,
            restart_after: Time::from_secs(1),
            window: Time::ZERO,
        }
    }
}

/// A kind of deviation, in the order of [`Bounds::counts`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Crash,
    PowerLoss,
    Drop,
    Reordering,
    Timeout,
}

impl Bounds {
    pub(super) fn counts(&self) -> [u32; 5] {
        [
            self.crashes,
            self.power_losses,
            self.drops,
            self.reorderings,
            self.timeouts,
        ]
    }

    /// The largest number of deviations in a path.
    pub fn depth(&self) -> u32 {
        self.counts().iter().sum()
    }
}

/// The remaining number of deviations on a path, per kind and in total.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Budget {
    pub(super) counts: [u32; 5],
    pub(super) total: u32,
}

impl Budget {
    pub(super) fn new(bounds: Bounds, total: u32) -> Self {
        let counts = bounds.counts();
        Budget { counts, total }
    }

    pub(super) fn remaining(self, kind: Kind) -> u32 {
        self.counts[kind as usize].min(self.total)
    }

    pub(super) fn spend(mut self, kind: Kind, cost: u32) -> Self {
        self.counts[kind as usize] -= cost;
        self.total -= cost;
        self
    }
}
