//! Aliases that keep the public names of earlier kraftsim releases compiling. It also has what older commands saw of a run.

use determinism::deprecated_aliases;
use rehearse::Rehearsal;
use releases::Release;

use crate::profile::{Coverage, Finding, Outcome, Path, Scope, Topology};
pub use crate::profile::{
    ExpectedState as Standing, OutcomeKind as Ending, PathStep as Leg, Transition as Passage,
    UnsupportedOperation as Beyond, fault_names as troubles,
};

/// The violations for which `matrix` has always failed on jars: those of the run hash, without the strict properties.
pub(crate) fn failures_of_matrix_cell(run: &Rehearsal) -> Vec<invariants::Violation> {
    run.violations.clone()
}

#[doc(hidden)]
impl Path {
    pub fn drawn(seed: u64, scope: Scope) -> Self {
        Self::generate(seed, scope)
    }

    pub fn drawn_among(seed: u64, scope: Scope, releases: &[Release]) -> Self {
        Self::generate_with(seed, scope, releases)
    }

    pub fn meant(&self) -> (Standing, Option<Beyond>) {
        self.expected_state()
    }
}

#[doc(hidden)]
impl Topology {
    pub fn drawn(seed: u64) -> Self {
        Self::generate(seed)
    }
}

#[doc(hidden)]
impl Outcome {
    pub fn is_as_asked(&self) -> bool {
        self.is_as_requested()
    }

    pub fn is_stated(&self) -> bool {
        self.is_expected()
    }

    pub fn passages(&self) -> Vec<Passage> {
        self.transitions()
    }
}

#[doc(hidden)]
impl Coverage {
    pub fn passages(&self) -> impl Iterator<Item = (&Passage, u64)> {
        self.transitions()
    }
}

#[doc(hidden)]
impl Ending {
    pub fn sentence(self) -> &'static str {
        self.description()
    }
}

#[doc(hidden)]
impl Beyond {
    pub fn words(self) -> &'static str {
        self.name()
    }

    pub fn may_end(self, ending: Ending) -> bool {
        self.allows(ending)
    }
}

#[doc(hidden)]
impl Finding {
    deprecated_aliases! {
        shows_in => matches(&self, rehearsal: &Rehearsal) -> bool;
    }
}
