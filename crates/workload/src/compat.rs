//! Names from earlier kraftsim releases, kept as aliases so that existing callers compile. `old => new` forwards a method.
//! It also has what frozen generators see of a run.

use std::collections::BTreeMap;

use determinism::{Rng, Time, deprecated_aliases};
use engine::run::{BugOverrides, Run};
use records::NodeId;
use releases::Release;
use scenario::Command;
use scenario::action::Declaration;

pub use crate::FaultTiming as Strikes;
use crate::{Cluster, ClusterShape, Director, Faults, Supervision};

impl Cluster {
    /// The violations that the run hash covers. Generators decide by these how a run continues, so that a new check changes no seed.
    pub fn violations(&self) -> &[invariants::Violation] {
        self.run.observer().invariants().violations()
    }
}

#[doc(hidden)]
impl Director {
    deprecated_aliases! {
        hold => disable_restart(&mut self, id: NodeId);
        next_runs => set_next_release(&mut self, id: NodeId, release: Release);
        faults_done => fault_count(&self) -> u64;
    }

    pub fn let_go(&mut self, at: Time, id: NodeId) {
        self.allow_restart(at, id);
    }

    pub fn begin_strikes(&mut self, faults: Faults) {
        self.begin_post_election_faults(faults);
    }
}

#[doc(hidden)]
impl Cluster {
    deprecated_aliases! {
        over => from_run(run: Run, preamble: Vec<Command>, releases: BTreeMap<NodeId, Release>, supervision: Supervision) -> Self;
        note => record_declaration(&mut self, declaration: Declaration);
        hold_down => crash_without_restart(&mut self, id: NodeId);
    }
}

#[doc(hidden)]
impl Faults {
    deprecated_aliases! {
        of_leaders => isolating_leaders(rng: Rng) -> Self;
    }
}

#[doc(hidden)]
impl ClusterShape {
    deprecated_aliases! {
        with_small_checkpoints => with_small_snapshots(self) -> Self;
        audited => with_strict_checks_and_snapshots(self) -> Self;
        with_quirks => with_bug_overrides(self, bugs: BugOverrides) -> Self;
    }
}
