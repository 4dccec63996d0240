//! Aliases that keep the public names of earlier kraftsim releases compiling. This crate does not use them itself.

use std::collections::BTreeSet;

use determinism::deprecated_aliases;
use records::NodeId;
use releases::Release;

use crate::diagnose::{Cause, FileLocation, NodeFacts, RecoveryProcedure, Trial};
pub use crate::diagnose::{deduplicate as gathered, differing_logs as apart};
use crate::upgrade::{Coverage, Outcome, Path, Scope, Topology};
pub use crate::upgrade::{
    ExpectedState as Standing, OutcomeKind as Ending, PathStep as Leg, Transition as Passage,
    UnsupportedOperation as Beyond, fault_names as troubles,
};
use crate::verdict::ProblemKind;
use crate::{Plan, Rehearsal};

/// The aliases that the crate root exports. Its `Ending` is a different type than `upgrade::Ending`.
pub(crate) mod root {
    pub use crate::{
        NodeChanges as Exchange, RollbackCheck as LookBack, RunGroup as Ending, StartEvent as Beat,
        describe_releases as on,
    };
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
impl Trial {
    deprecated_aliases! {
        always_leads => always_has_leader(&self) -> bool;
        helps_after => improves_on(&self, before: &Trial) -> bool;
    }

    pub fn is_well(&self) -> bool {
        self.is_healthy()
    }
}

#[doc(hidden)]
impl RecoveryProcedure {
    deprecated_aliases! {
        touched => affected_nodes(&self, plan: &Plan) -> BTreeSet<NodeId>;
    }

    pub fn tried_on(&self, plan: &Plan) -> Plan {
        self.applied_to(plan)
    }

    pub fn lets_vote_as_it_is(&self, id: NodeId) -> bool {
        self.votes_with_current_log(id)
    }
}

#[doc(hidden)]
impl Cause {
    deprecated_aliases! {
        meaning => description(self) -> &'static str;
    }
}

#[doc(hidden)]
impl NodeFacts {
    deprecated_aliases! {
        finalized => finalized_metadata_version(&self) -> Option<&(FileLocation, i16)>;
    }
}

#[doc(hidden)]
impl ProblemKind {
    deprecated_aliases! {
        is_on_top => is_top_level(&self) -> bool;
    }
}

#[doc(hidden)]
impl crate::upgrade::Finding {
    deprecated_aliases! {
        shows_in => matches(&self, rehearsal: &Rehearsal) -> bool;
    }
}
