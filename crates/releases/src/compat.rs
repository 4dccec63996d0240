//! Aliases that keep code written for earlier kraftsim releases compiling.

use crate::{KnownBug, Rules};

pub mod quirk {
    pub use crate::known_bugs::{
        KNOWN_BUGS as QUIRKS, KnownBug as Quirk, PATCHES, Patch, UnknownBug as UnknownQuirk,
    };
}

impl Rules {
    #[doc(hidden)]
    pub fn quirks(&self) -> impl Iterator<Item = &'static KnownBug> + '_ {
        self.active_bugs()
    }
}
