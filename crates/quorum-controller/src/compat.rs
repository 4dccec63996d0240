//! Names of earlier releases.

use crate::{Controller, ControllerRng, FatalFault};

pub mod chance {
    pub use crate::rng::{ControllerRng, Ids};

    #[deprecated = "use `ControllerRng`"]
    pub type Chance = ControllerRng;
}

#[doc(hidden)]
impl Controller {
    #[must_use]
    pub fn with_chance(self, rng: ControllerRng) -> Self {
        self.with_rng(rng)
    }

    pub fn chance_mut(&mut self) -> &mut ControllerRng {
        self.rng_mut()
    }

    pub fn outlived_faults(&self) -> &[FatalFault] {
        self.survived_faults()
    }
}
