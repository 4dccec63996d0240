//! Aliases that keep the names of earlier kraftsim releases compiling.

use crate::Contract;
pub use crate::ContractViolation as BrokenContract;
use determinism::{Time, deprecated_aliases};

#[doc(hidden)]
impl Contract {
    deprecated_aliases! {
        observe_sides => observe_leadership(&mut self, now: Time, raft_leader_epoch: Option<i32>, active_epoch: Option<i32>);
    }
}

#[doc(hidden)]
impl crate::Dispatcher {
    #[must_use]
    #[deprecated = "use `with_read_mode`"]
    pub fn reading(self, reading: crate::ReadMode) -> Self {
        self.with_read_mode(reading)
    }

    determinism::deprecated_aliases! {
        reads => read_mode(&self) -> crate::ReadMode;
    }
}
