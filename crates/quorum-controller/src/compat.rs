//! Aliases for names that earlier kraftsim releases exported.

pub use crate::activation::ActivationError as ActivationRefusal;
pub use crate::bootstrap::BootstrapError as BootstrapRefusal;
pub use crate::fault::NonFatalFault as CountedFault;
pub use crate::{Atomicity as Shape, IdSource as Ids};
use crate::{BootstrapSource, Controller, ControllerRng, FatalFault};
use determinism::deprecated_aliases;

pub mod chance {
    pub use crate::rng::{ControllerRng, IdSource as Ids};

    #[deprecated = "use `ControllerRng`"]
    pub type Chance = ControllerRng;
}

impl Controller {
    #[must_use]
    #[doc(hidden)]
    pub fn with_chance(self, rng: ControllerRng) -> Self {
        self.with_rng(rng)
    }

    #[doc(hidden)]
    pub fn chance_mut(&mut self) -> &mut ControllerRng {
        self.rng_mut()
    }

    #[doc(hidden)]
    pub fn outlived_faults(&self) -> &[FatalFault] {
        self.survived_faults()
    }
}

#[doc(hidden)]
impl BootstrapSource {
    deprecated_aliases! {
        described => description(&self) -> String;
    }
}
