//! Backward compatibility: the public names of earlier kraftsim releases, and what their rehearsals accept.

pub(crate) mod verdicts;

use std::collections::BTreeSet;

use determinism::deprecated_aliases;
use records::NodeId;

use crate::Plan;
use crate::diagnose::{Cause, FileLocation, NodeFacts, RecoveryProcedure, Trial};
pub use crate::diagnose::{deduplicate as gathered, differing_logs as apart};
use crate::verdict::ProblemKind;

/// The aliases that the crate root exports.
pub(crate) mod root {
    pub use crate::{
        NodeChanges as Exchange, RollbackCheck as LookBack, RunGroup as Ending, StartEvent as Beat,
        describe_releases as on,
    };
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
