//! Aliases that keep the public names of earlier kraftsim releases compiling. This crate does not use them itself.

use std::collections::BTreeSet;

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
    #[deprecated = "use `always_has_leader`"]
    pub fn always_leads(&self) -> bool {
        self.always_has_leader()
    }

    #[deprecated = "use `improves_on`"]
    pub fn helps_after(&self, before: &Trial) -> bool {
        self.improves_on(before)
    }

    pub fn is_well(&self) -> bool {
        self.is_healthy()
    }
}

#[doc(hidden)]
impl RecoveryProcedure {
    #[deprecated = "use `affected_nodes`"]
    pub fn touched(&self, plan: &Plan) -> BTreeSet<NodeId> {
        self.affected_nodes(plan)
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
    #[deprecated = "use `description`"]
    pub fn meaning(self) -> &'static str {
        self.description()
    }
}

#[doc(hidden)]
impl NodeFacts {
    #[deprecated = "use `finalized_metadata_version`"]
    pub fn finalized(&self) -> Option<&(FileLocation, i16)> {
        self.finalized_metadata_version()
    }
}

#[doc(hidden)]
impl ProblemKind {
    #[deprecated = "use `is_top_level`"]
    pub fn is_on_top(&self) -> bool {
        self.is_top_level()
    }
}

#[doc(hidden)]
impl crate::upgrade::Finding {
    #[deprecated = "use `matches`"]
    pub fn shows_in(&self, rehearsal: &Rehearsal) -> bool {
        self.matches(rehearsal)
    }
}
