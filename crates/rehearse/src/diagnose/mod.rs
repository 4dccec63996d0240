//! Why a quorum has no leader, and what may help.
//!
//! Reading order: [`NodeFacts`] (what a node's files say), [`Cause`], [`Finding`] and [`RecoveryProcedure`] (what is wrong, what can be done), [`CreatedNode`] and `lost_voters` (a lost voter made anew),
//! `quorum` (the facts of all nodes side by side), `ended` (processes that ended), `leaderless` (nodes that run and know no
//! leader), `stuck` (a leader without metadata.version), `logs` (records that a majority lacks), [`before_start()`] (damage that a start hides),
//! `cross_check` and `addresses` (facts that contradict each other, and the [`Assumption`]s of a run),
//! `remedies` and `directories` (recovery procedures that several findings share), [`ProcedureKind`] (their order), [`Trial`] (what came of a way out).

mod addresses;
mod assumption;
mod before_start;
mod cause;
mod configuration;
mod connections;
mod created;
mod cross_check;
mod directories;
mod ended;
mod facts;
mod finding;
mod leaderless;
mod logs;
mod lost_voters;
mod partition_folders;
mod procedure;
mod quorum;
mod remedies;
mod stuck;

pub use crate::trial::Trial;
pub use assumption::Assumption;
pub use before_start::{before_start, causes_of_loss};
pub use cause::Cause;
pub use created::CreatedNode;
pub(crate) use cross_check::CrossCheck;
pub use directories::new_directory_id;
pub use facts::{NodeFacts, Place, Position};
pub use finding::{Finding, RecoveryProcedure, gathered};
pub(crate) use logs::brokers_without_log;
pub use logs::{apart, majority_end};
pub use procedure::ProcedureKind;
pub use quorum::voter_directory;
pub use remedies::UNKNOWN_CLUSTER_ID;

use self::quorum::Quorum;
use crate::facts::is_led;
use world::{Machine, World};

/// What is wrong with the nodes of a world as they stand now; nothing where every node runs and has a leader that can work.
pub fn findings(world: &World) -> Vec<Finding> {
    let (mut findings, explained) = configuration::findings(world);
    let follows = |machine: &Machine| machine.node().is_some_and(|node| is_led(world, node));
    if world.machines().all(follows) {
        findings.extend(stuck::finding(world));
    } else {
        let quorum = Quorum::of(world);
        let machines = world
            .machines()
            .filter(|machine| !explained.contains(&machine.id()));
        findings.extend(machines.filter_map(|machine| ended::finding(&quorum, machine)));
        findings.extend(leaderless::findings(&quorum));
    }
    findings.extend(leaderless::replaced(world));
    findings
}
