//! Coverage points of a run. Across many runs, they show what is never tested.

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::without_numbers;
use engine::observer::{EventData, JournalEvent};
use raft::Role;
use raft::Role::{Candidate, Follower, Leader, Prospective, Resigned, Unattached};
use records::NodeId;
use releases::raft::PreVote;
use releases::{RuleInForce, Rules};
use scenario::verbs::network::MESSAGE_KINDS;

use crate::cluster::Cluster;

/// A coverage point: something that happened at least once in a run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reached {
    /// The kind, such as `role` or `lost message`.
    pub kind: &'static str,
    /// The description, without numbers: `Follower to Unattached`.
    pub what: String,
}

impl From<RuleInForce> for Reached {
    fn from(rule: RuleInForce) -> Self {
        let kind = match rule {
            RuleInForce::Rule(_) => "rule",
            RuleInForce::Quirk(_) => "known bug",
        };
        reached(kind, rule.to_string())
    }
}

/// The coverage kind for a run with a custom rule set whose committed bootstrap records differ from those that all nodes were
/// formatted with.
pub const NOT_AS_FORMATTED: &str = "bootstrap records not as formatted";
const ROLE: &str = "role";
const LOST: &str = "lost message";

/// The role transitions from 4.0 on: `4.4:raft/src/main/java/org/apache/kafka/raft/QuorumState.java`.
const TRANSITIONS: &[(Role, &[Role])] = &[
    (Resigned, &[Unattached, Follower]),
    (Unattached, &[Unattached, Prospective, Follower]),
    (Prospective, &[Unattached, Candidate, Follower]),
    (Candidate, &[Unattached, Prospective, Leader]),
    (Leader, &[Unattached, Resigned, Follower]),
    (Follower, &[Unattached, Prospective, Follower]),
];

/// The role transitions without pre-vote: `3.9:raft/src/main/java/org/apache/kafka/raft/QuorumState.java`.
const TRANSITIONS_WITHOUT_PRE_VOTE: &[(Role, &[Role])] = &[
    (Resigned, &[Unattached, Candidate, Follower]),
    (Unattached, &[Unattached, Candidate, Follower]),
    (Candidate, &[Unattached, Candidate, Leader]),
    (Leader, &[Unattached, Resigned]),
    (Follower, &[Unattached, Candidate, Follower]),
];

fn reached(kind: &'static str, what: impl Into<String>) -> Reached {
    let what = what.into();
    Reached { kind, what }
}

fn role(from: &str, to: &str) -> Reached {
    reached(ROLE, format!("{from} to {to}"))
}

/// The coverage points that runs on these releases must eventually reach: each role transition that Kafka documents, and the loss
/// of each kind of message.
pub(super) fn to_reach(rules: &[Rules]) -> BTreeSet<Reached> {
    let mut points = BTreeSet::new();
    for release in rules {
        let changes = if release.raft.pre_vote == PreVote::Absent {
            TRANSITIONS_WITHOUT_PRE_VOTE
        } else {
            TRANSITIONS
        };
        for (from, to) in changes {
            points.extend(to.iter().map(|to| role(from.name(), to.name())));
        }
    }
    let kinds = MESSAGE_KINDS.iter().map(|(name, _)| *name);
    let kinds = kinds.filter(|name| !["any", "data-fetch-response"].contains(name));
    points.extend(kinds.map(|kind| reached(LOST, kind)));
    points
}

/// The coverage points that the run of a cluster reached.
pub(super) fn points_of(cluster: &Cluster) -> BTreeSet<Reached> {
    let (run, mut points) = (&cluster.run, BTreeSet::new());
    let mut roles: BTreeMap<NodeId, &str> = BTreeMap::new();
    for entry in run.observer().journal() {
        let Some(node) = entry.node else { continue };
        let new_role = match &entry.what {
            JournalEvent::Started(_) => {
                roles.remove(&node);
                continue;
            }
            JournalEvent::Role(name, _) => name.as_str(),
            JournalEvent::Leads(_) => Leader.name(),
            JournalEvent::Active(_, how) => {
                points.insert(reached("activation", without_numbers(how)));
                continue;
            }
            JournalEvent::LegacyFileDeleted => {
                points.insert(reached("legacy file", "deleted by the node"));
                continue;
            }
            JournalEvent::Refused(why) => {
                points.insert(reached("refused start", without_numbers(why)));
                continue;
            }
            JournalEvent::Ended(why) => {
                points.insert(reached("end of a process", without_numbers(why)));
                continue;
            }
            JournalEvent::Answered { command, .. } => {
                let EventData::Response(_, code) = entry.data else {
                    continue;
                };
                let error = code.name;
                let what = format!("{}: {error}", without_numbers(command));
                points.insert(reached("answer", what));
                continue;
            }
            _ => continue,
        };
        if let Some(before) = roles.insert(node, new_role) {
            points.insert(role(before, new_role));
        }
    }
    for machine in run.world().machines() {
        let faults = machine.disk().faults_that_happened().iter();
        points.extend(
            faults.map(|(kind, at)| reached("disk fault", format!("{}: {kind}", at.name()))),
        );
    }
    let bootstrap = run.observer().bootstrap_outcome();
    let is_custom = run
        .world()
        .machines()
        .any(|machine| !machine.rules().release.changes().is_empty());
    if is_custom && !bootstrap.differences.is_empty() && run.observer().is_formatted_alike() {
        let source = bootstrap
            .source
            .map_or("none", invariants::SourceKind::name);
        points.insert(reached(NOT_AS_FORMATTED, format!("source {source}")));
    }
    let lost = run.world().network().lost_kinds().iter();
    points.extend(lost.map(|kind| reached(LOST, *kind)));
    for (listener, before, after) in run.observer().callback_orders() {
        let what = format!("{}: {before}, {after}", listener.name());
        points.insert(reached("callbacks", what));
    }
    let actions = cluster.director.actions();
    points.extend(actions.map(|action| reached("action", without_numbers(&action.to_string()))));
    points
}
