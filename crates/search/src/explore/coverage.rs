//! Coverage points of a run. Across many runs, they show what is never tested.

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::without_numbers;
use engine::observer::{EventData, JournalEntry, JournalEvent};
use raft::Role;
use raft::Role::{Candidate, Follower, Leader, Prospective, Resigned, Unattached};
use records::NodeId;
use releases::raft::PreVote;
use releases::{ActiveRule, Rules};
use scenario::Command;
use scenario::action::MessageKind;
use strum::VariantArray;
use world::Machine;

use crate::workload::Cluster;

/// A coverage point: something that happened at least once in a run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CoverageEvent {
    /// The kind, such as `role` or `lost message`.
    pub kind: &'static str,
    /// The description, without numbers: `Follower to Unattached`.
    pub what: String,
}

impl From<ActiveRule> for CoverageEvent {
    fn from(rule: ActiveRule) -> Self {
        let kind = match rule {
            ActiveRule::Rule(_) => "rule",
            ActiveRule::Quirk(_) => "known bug",
        };
        point(kind, rule.to_string())
    }
}

/// The coverage kind for a run with modified rules in which the committed bootstrap records differ from those of `kafka-storage format`.
pub const NOT_AS_FORMATTED: &str = "bootstrap records not as formatted";
const ROLE_TRANSITION: &str = "role";
const LOST_MESSAGE: &str = "lost message";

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

fn point(kind: &'static str, what: impl Into<String>) -> CoverageEvent {
    let what = what.into();
    CoverageEvent { kind, what }
}

fn transition(from: &str, to: &str) -> CoverageEvent {
    point(ROLE_TRANSITION, format!("{from} to {to}"))
}

/// The coverage points that runs on these releases must eventually reach: each role transition that Kafka documents, and the loss
/// of each kind of message.
pub(super) fn goals(rules: &[Rules]) -> BTreeSet<CoverageEvent> {
    let mut points = BTreeSet::new();
    for release in rules {
        let transitions = if release.raft.pre_vote == PreVote::Absent {
            TRANSITIONS_WITHOUT_PRE_VOTE
        } else {
            TRANSITIONS
        };
        for (from, to) in transitions {
            points.extend(to.iter().map(|to| transition(from.name(), to.name())));
        }
    }
    let kinds = MessageKind::VARIANTS.iter().map(|kind| kind.name());
    let kinds = kinds.filter(|name| !["any", "data-fetch-response"].contains(name));
    points.extend(kinds.map(|kind| point(LOST_MESSAGE, kind)));
    points
}

pub(super) fn reached_points(cluster: &Cluster) -> BTreeSet<CoverageEvent> {
    let (run, mut points) = (&cluster.run, BTreeSet::new());
    let mut roles: BTreeMap<NodeId, &str> = BTreeMap::new();
    for entry in run.observer().journal() {
        let Some(node) = entry.node else { continue };
        let mut enter_role = |new| roles.insert(node, new).map(|old| transition(old, new));
        points.extend(match &entry.what {
            JournalEvent::Role(role, _) => enter_role(role.name()),
            JournalEvent::Leads(_) => enter_role(Leader.name()),
            JournalEvent::Started(_) => {
                roles.remove(&node);
                None
            }
            _ => event_point(entry),
        });
    }
    let disks = cluster.machines().map(Machine::disk);
    for (kind, at) in disks.flat_map(|disk| disk.fired_faults().iter()) {
        points.insert(point("disk fault", format!("{}: {kind}", at.name())));
    }
    let bootstrap = run.observer().bootstrap_outcome();
    let is_custom = cluster
        .machines()
        .any(|machine| !machine.rules().release.changes().is_empty());
    if is_custom && !bootstrap.differences.is_empty() && run.observer().is_uniformly_formatted() {
        let source = bootstrap
            .source
            .map_or("none", invariants::SourceKind::name);
        points.insert(point(NOT_AS_FORMATTED, format!("source {source}")));
    }
    let lost = run.world().network().lost_kinds().iter();
    points.extend(lost.map(|kind| point(LOST_MESSAGE, *kind)));
    for (listener, before, after) in run.observer().callback_orders() {
        let what = format!("{}: {before}, {after}", listener.name());
        points.insert(point("callbacks", what));
    }
    let actions = cluster.director.script.iter().filter_map(Command::deferred);
    points.extend(actions.map(|action| point("action", without_numbers(&action.to_string()))));
    points
}

fn event_point(entry: &JournalEntry) -> Option<CoverageEvent> {
    Some(match (&entry.what, &entry.data) {
        (JournalEvent::Active(_, decision), _) => {
            point("activation", without_numbers(&decision.to_string()))
        }
        (JournalEvent::LegacyFileDeleted, _) => point("legacy file", "deleted by the node"),
        (JournalEvent::Refused(reason), _) => {
            point("refused start", without_numbers(&reason.to_string()))
        }
        (JournalEvent::Ended(reason), _) => {
            point("end of a process", without_numbers(&reason.to_string()))
        }
        (JournalEvent::Answered { command, .. }, EventData::Response(_, code)) => {
            let request = without_numbers(command);
            point("answer", format!("{request}: {}", code.name))
        }
        _ => return None,
    })
}
