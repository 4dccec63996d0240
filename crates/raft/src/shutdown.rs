use crate::timer::Timer;

/// The progress of a graceful shutdown.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shutdown {
    pub(crate) timer: Timer,
    /// Set once the replica can stop without leaving the quorum leaderless, or the timeout has expired.
    pub(crate) is_complete: bool,
}
