use node::{Callback, Listener};

/// The names of the listener callbacks, indexed as in [`CallbackOrders::record`]. The last entry represents the start of the process.
const CALLBACKS: [&str; 6] = [
    "handleLoadSnapshot",
    "handleLoadBootstrap",
    "handleCommit",
    "handleLeaderChange",
    "beginShutdown",
    "start",
];
/// The index of `start` in `CALLBACKS`, which is also the number of real callbacks.
const START: u8 = 5;

const LISTENERS: [Listener; 3] = [Listener::Loader, Listener::Controller, Listener::Recorder];

/// For each listener, the index in `CALLBACKS` of its latest callback.
#[derive(Clone, Copy, Debug)]
pub(super) struct LastCallbacks([u8; 3]);

impl Default for LastCallbacks {
    fn default() -> Self {
        LastCallbacks([START; 3])
    }
}

/// For each listener, a bit set of the observed pairs of consecutive callbacks, indexed by `previous * START + next`.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct CallbackOrders([u64; 3]);

impl CallbackOrders {
    pub(super) fn record(
        &mut self,
        last: &mut LastCallbacks,
        listener: Listener,
        callback: Callback,
    ) {
        let callback_index = match callback {
            Callback::LoadSnapshot(_) => 0,
            Callback::LoadBootstrap(_) => 1,
            Callback::Commit(..) => 2,
            Callback::LeaderChange(_) => 3,
            Callback::BeginShutdown => 4,
        };
        let previous = std::mem::replace(&mut last.0[listener as usize], callback_index);
        self.0[listener as usize] |= 1 << (previous * START + callback_index);
    }

    /// Each observed pair as the listener, a callback, and the callback that followed it.
    pub(super) fn pairs(self) -> impl Iterator<Item = (Listener, &'static str, &'static str)> {
        LISTENERS.into_iter().flat_map(move |listener| {
            let pairs = 0..(START + 1) * START;
            let observed = pairs.filter(move |pair| self.0[listener as usize] >> pair & 1 == 1);
            observed.map(move |pair| {
                let (previous, next) = (usize::from(pair / START), usize::from(pair % START));
                (listener, CALLBACKS[previous], CALLBACKS[next])
            })
        })
    }
}
