//! Aliases that keep the names of earlier kraftsim releases compiling.

use crate::Contract;
pub use crate::ContractViolation as BrokenContract;
use determinism::Time;

#[doc(hidden)]
impl Contract {
    #[deprecated = "use `observe_leadership`"]
    pub fn observe_sides(
        &mut self,
        now: Time,
        raft_leader_epoch: Option<i32>,
        active_epoch: Option<i32>,
    ) {
        self.observe_leadership(now, raft_leader_epoch, active_epoch);
    }
}
