//! Backward compatibility: the API names of earlier kraftsim releases, and the known bugs that their invocations accept.

mod accepted_by_default;

pub use crate::client::FeatureTableFormat as FeatureTableForm;
use crate::definitions::Comparison;
pub use crate::definitions::Validator as Valid;
use crate::mutant::MutantCategory;
pub use crate::mutant::MutantCategory as Damage;
pub use crate::raft::HighWatermarkPropagation as HighWatermarkNews;
pub use crate::{
    ActiveRule as RuleInForce, ClientFormats as ClientForms, may_print_key as may_name,
    split_listener_prefix as of_listener,
};
use crate::{ActiveRule, KnownBug, Mutant, Release, RuleError, Rules, UnknownRelease};

pub mod quirk {
    pub use crate::known_bugs::{
        KNOWN_BUGS as QUIRKS, KnownBug as Quirk, PATCHES, Patch, UnknownBug as UnknownQuirk,
    };
}

#[doc(hidden)]
impl Comparison {
    #[deprecated = "use `description`"]
    pub fn words(self) -> &'static str {
        self.description()
    }
}

#[doc(hidden)]
impl KnownBug {
    #[deprecated = "use `is_outside_fault_model`"]
    pub fn is_outside_the_contract(&self) -> bool {
        self.is_outside_fault_model()
    }
}

#[doc(hidden)]
impl UnknownRelease {
    #[deprecated = "use `rule_error`"]
    pub fn of_rules(&self) -> Option<RuleError> {
        self.rule_error()
    }
}

#[doc(hidden)]
impl Release {
    #[deprecated = "use `with_jars`"]
    #[must_use]
    pub fn of_jars(self, number: u8) -> Release {
        self.with_jars(number)
    }

    #[deprecated = "use `runs_on_jars`"]
    pub fn is_jars(self) -> bool {
        self.runs_on_jars()
    }

    #[deprecated = "use `parse_jars_name`"]
    pub fn with_jars_suffix(name: &str) -> Option<Release> {
        Self::parse_jars_name(name)
    }

    #[deprecated = "use `DEFAULT_UPGRADE_POOL`"]
    pub const DRAWN: [Release; 12] = Self::DEFAULT_UPGRADE_POOL;
}

#[doc(hidden)]
impl Rules {
    pub fn quirks(&self) -> impl Iterator<Item = &'static KnownBug> + '_ {
        self.active_bugs()
    }

    #[deprecated = "use `active_rules`"]
    pub fn in_force(&self) -> Vec<ActiveRule> {
        self.active_rules()
    }
}

#[doc(hidden)]
impl Mutant {
    pub fn place(self) -> &'static str {
        self.source_file()
    }

    pub fn damage(self) -> MutantCategory {
        self.category()
    }
}
