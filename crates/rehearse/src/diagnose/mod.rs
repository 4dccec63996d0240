//! Explains why a quorum has no leader, and proposes recovery procedures.
//!
//! Reading order: [`NodeFacts`] (the facts in a node's files), [`Cause`], [`Finding`] and [`RecoveryProcedure`] (problems and repairs),
//! [`CreatedNode`] (a lost voter that is recreated), `quorum` (the facts of all nodes), `exits` (processes that exited),
//! `leaderless` (running nodes without a leader), `stuck` (a leader without metadata.version), `logs` (lagging or diverged logs),
//! [`before_start()`] (damage that recovery hides), `cross_check`, `voter_sets` and `addresses` (contradictions, and the [`Assumption`]s of a run),
//! `shared_procedures` and `directories` (recovery procedures that several findings share), [`ProcedureKind`] (their order), [`Trial`]
//! (the result of a procedure).

mod addresses;
mod assumption;
mod before_start;
mod cause;
mod configuration;
mod connections;
mod created_node;
mod cross_check;
mod directories;
mod epoch_checkpoint;
mod exits;
mod facts;
mod finding;
mod leaderless;
mod logs;
mod next_restart;
mod partition_folders;
mod procedure;
mod quorum;
mod shared_procedures;
mod stuck;
mod voter_sets;

pub(crate) use addresses::unknown_hosts_finding;
pub use assumption::Assumption;
pub use before_start::{before_start, causes_of_loss};
pub use cause::Cause;
pub(crate) use connections::is_loopback;
pub use created_node::CreatedNode;
pub(crate) use cross_check::CrossCheck;
pub(crate) use directories::is_blank;
pub use facts::{FileLocation, NodeFacts, Position};
pub use finding::{Finding, RecoveryProcedure, deduplicate};
pub(crate) use logs::brokers_without_log;
pub use logs::majority_end;
pub(crate) use next_restart::NextRestart;
pub use procedure::ProcedureKind;
pub use quorum::voter_directory;
pub use shared_procedures::UNKNOWN_CLUSTER_ID;
pub(crate) use stuck::{
    resignation_finding, short_fetch_timeout, short_vote_timeout, timeouts_without_leader,
};
use world::{Machine, World};

use self::quorum::Quorum;
use crate::facts::has_running_leader;
pub use crate::trial::Trial;

/// The current problems of the simulated nodes. Empty if every node is running and has a working leader.
pub fn findings(world: &World) -> Vec<Finding> {
    let (mut findings, misconfigured) = configuration::findings(world);
    let has_leader = |machine: &Machine| {
        machine
            .process()
            .is_some_and(|node| has_running_leader(world, node))
    };
    if world.machines().all(has_leader) {
        findings.extend(stuck::missing_version_finding(world));
    } else {
        let quorum = Quorum::of(world);
        let machines = world
            .machines()
            .filter(|machine| !misconfigured.contains(&machine.id()));
        findings.extend(machines.filter_map(|machine| exits::finding(&quorum, machine)));
        findings.extend(leaderless::findings(&quorum));
    }
    findings.extend(leaderless::replaced_voters(world));
    findings.extend(exits::outdated_brokers(world));
    findings
}
