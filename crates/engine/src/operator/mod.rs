//! What an operator does to a cluster, written once for scenarios, the library, upgrade paths and rehearsals.
//!
//! An [`Operator`] decides what to do, and what to wait for. Its [`Host`] performs and records each action and each wait. Where the
//! callers differ, a [`Pacing`] says how.
//!
//! Reading order: `pacing` (the table of differences), `host`, `processes` (stop, start, roll and reformat), `admin_client` (requests
//! and their retries), `own_change` (how a retry recognises what an earlier attempt did).

mod admin_client;
mod host;
mod own_change;
mod pacing;
mod processes;
mod roll_order;

pub use admin_client::VoterChange;
pub use host::{Host, Moment, Purpose};
pub use pacing::{IsrWait, Pacing, Recovery};
pub use roll_order::RollOrder;

/// Operates the cluster of a [`Host`].
#[derive(Debug)]
pub struct Operator<'h, H> {
    host: &'h mut H,
    pacing: Pacing,
}

impl<'h, H: Host> Operator<'h, H> {
    /// An operator for one or more operations with this pacing.
    pub fn new(host: &'h mut H, pacing: Pacing) -> Self {
        Operator { host, pacing }
    }

    fn wait(
        &mut self,
        condition: impl Into<scenario::Condition>,
        purpose: Purpose,
    ) -> Result<bool, H::Error> {
        let timeout = self.host.run().after_starts(self.pacing.timeout);
        self.host.wait(&condition.into(), timeout, purpose)
    }
}
