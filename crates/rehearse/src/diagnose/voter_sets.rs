//! Finds voter sets that allow two majorities, each of which can elect a leader without the other.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use engine::describe::nodes;
use itertools::join;
use records::{NodeId, Uuid};

use super::cause::Cause;
use super::directories::{mismatched_node_id, resync};
use super::facts::{NodeFacts, Position};
use super::finding::{Finding, RecoveryProcedure};
use super::quorum::Quorum;
use crate::lists::agreeing;
use crate::plan::{Edit, Plan, StartOrder, Step};

/// The highest offset at which the voters record from `kafka-storage format` can appear, in the snapshot at offset 0 or the log.
const LAST_FORMATTED_OFFSET: i64 = 2;

/// Returns the faults and the warnings. Two majorities are only a warning if they need a voter that is not given, or if the user has
/// chosen the order of the starts, whose effect the runs show.
pub(super) fn split_quorum(quorum: &Quorum<'_>, plan: &Plan) -> (Vec<Finding>, Vec<Finding>) {
    let formatted = quorum.facts.values();
    let formatted: Vec<_> = formatted
        .filter_map(|facts| separate_quorum(quorum, facts))
        .collect();
    if !formatted.is_empty() {
        return (formatted, Vec::new());
    }
    let late = plan.late_nodes();
    let find = |counts_absent| {
        let election = Election {
            quorum,
            late: &late,
            counts_absent,
        };
        Vec::from_iter(election.two_majorities())
    };
    match find(false) {
        certain if certain.is_empty() => (Vec::new(), find(true)),
        certain if plan.order == StartOrder::Random => (certain, Vec::new()),
        certain => (Vec::new(), certain),
    }
}

/// The first election. A candidate counts the votes by its own voter set, and gets none from a node with a newer log. So the logs of
/// a healthy quorum never allow two majorities, however far some of them lag.
struct Election<'a> {
    quorum: &'a Quorum<'a>,
    /// The nodes that start one at a time, once the others follow a leader.
    late: &'a [NodeId],
    /// Whether a voter that is not given is assumed to vote for anyone.
    counts_absent: bool,
}

impl Election<'_> {
    fn two_majorities(&self) -> Option<Finding> {
        let mut candidates = self.controllers();
        candidates.sort_by_key(|facts| Reverse(facts.position()));
        candidates.iter().enumerate().find_map(|(index, newer)| {
            let mut others = candidates[index + 1..].iter();
            let older = others.find(|older| self.can_both_win(newer, older))?;
            Some(self.finding(newer, older))
        })
    }

    fn controllers(&self) -> Vec<&NodeFacts> {
        let ids = self.quorum.controllers().into_iter();
        ids.map(|id| &self.quorum.facts[&id]).collect()
    }

    fn can_both_win(&self, first: &NodeFacts, second: &NodeFacts) -> bool {
        let needed = |facts: &NodeFacts| facts.voter_ids().len() / 2 + 1;
        let (of_first, of_second) = (self.votes(first, second), self.votes(second, first));
        let wins = |facts: &NodeFacts, votes: &BTreeSet<NodeId>| {
            votes.contains(&facts.node) && votes.len() >= needed(facts)
        };
        first.cluster_id == second.cluster_id
            && wins(first, &of_first)
            && wins(second, &of_second)
            && of_first.union(&of_second).count() >= needed(first) + needed(second)
    }

    /// The voters that can vote for `candidate`, apart from its `rival`.
    fn votes(&self, candidate: &NodeFacts, rival: &NodeFacts) -> BTreeSet<NodeId> {
        let (voters, controllers) = (candidate.voter_ids(), self.quorum.controllers());
        let can_vote = |id: &&NodeId| {
            let Some(voter) = self.quorum.facts.get(id) else {
                return self.counts_absent;
            };
            // Kafka does not start on the disk of another node.
            let owner = self.quorum.world.machine(**id).and_then(mismatched_node_id);
            // A sole voter elects itself whenever it starts.
            (!self.late.contains(id) || voters.len() == 1)
                && owner.is_none()
                && **id != rival.node
                && controllers.contains(id)
                && voter.cluster_id == candidate.cluster_id
                && has_listed_directory(voter, candidate)
                && !has_newer_log(voter, candidate)
        };
        voters.iter().filter(can_vote).copied().collect()
    }

    /// The controllers that have the same voters as this one.
    fn side_of(&self, facts: &NodeFacts) -> Vec<NodeId> {
        let voters = |facts: &NodeFacts| BTreeSet::from_iter(facts.voter_ids());
        let side = self.controllers().into_iter();
        let side = side.filter(|other| voters(other) == voters(facts));
        side.map(|other| other.node).collect()
    }

    fn finding(&self, newer: &NodeFacts, older: &NodeFacts) -> Finding {
        let describe = |facts: &NodeFacts| {
            let (side, voters) = (self.side_of(facts), join(facts.voter_ids(), ", "));
            let verb = agreeing(side.len(), "has", "have");
            format!("{} {verb} the voters {{{voters}}}", nodes(&side))
        };
        let voters = BTreeSet::from_iter([newer.voter_ids(), older.voter_ids()].concat());
        let mut absent = Vec::from_iter(voters);
        absent.retain(|id| self.counts_absent && !self.quorum.facts.contains_key(id));
        let condition = absent.first().map_or_default(|_| {
            let absent = nodes(&absent);
            format!(", unless the files of {absent} rule that out: give them too")
        });
        let description = format!(
            "{}, while {}: each side can elect a leader without the other{condition}",
            describe(newer),
            describe(older)
        );
        Finding::new(Cause::OtherVoters, description)
            .with_tag(Finding::TWO_QUORUMS)
            .with_headline("the voter sets of the nodes allow two leaders")
            .with_evidence(newer.voters_location())
            .with_procedures(self.join_in_turn(newer, older))
    }

    /// Lets the side with the newest log elect the leader. Each other node then learns the voters from it before the next one starts.
    /// That needs a dynamic quorum, because the voters of a static one are in each node's configuration.
    fn join_in_turn(&self, newer: &NodeFacts, older: &NodeFacts) -> Option<RecoveryProcedure> {
        let (voters, former) = (newer.voter_ids(), older.voter_ids());
        let (mut first, mut later) = (Vec::new(), Vec::new());
        for id in self.quorum.controllers() {
            let is_first = voters.contains(&id) && !self.side_of(older).contains(&id)
                || self.side_of(newer).contains(&id);
            if is_first { &mut first } else { &mut later }.push(id);
        }
        let mut removed = later.clone();
        removed.retain(|id| former.contains(id) && !voters.contains(id));
        let addition = removed
            .first()
            .map_or_default(|_| format!(", and then add {} to the voters", nodes(&removed)));
        let title = format!(
            "start {} first, then {} one at a time, each once the previous ones follow the leader{addition}",
            nodes(&first),
            nodes(&later)
        );
        let procedure = RecoveryProcedure::new(title, later.into_iter().map(Edit::StartLast));
        let procedure = procedure.then(removed.into_iter().map(Step::AddVoter));
        (newer.kraft_version > 0 && !self.counts_absent).then_some(procedure)
    }
}

/// Whether the voter set of `candidate` lists `voter` with its present directory id, or with none.
fn has_listed_directory(voter: &NodeFacts, candidate: &NodeFacts) -> bool {
    let listed = super::voter_directory([candidate], voter.node);
    let listed = listed.filter(|id| candidate.kraft_version > 0 && *id != Uuid::ZERO);
    listed.is_none() || listed == voter.directory_id
}

/// A log without a batch after its snapshot shows no epoch, and is compared by its end alone.
fn has_newer_log(facts: &NodeFacts, other: &NodeFacts) -> bool {
    let (epoch, other_epoch) = facts.last_epoch.zip(other.last_epoch).unwrap_or_default();
    (epoch, facts.log_end()) > (other_epoch, other.log_end())
}

/// Reports a node that was formatted with its own voter set, and so forms a second quorum.
fn separate_quorum(quorum: &Quorum<'_>, facts: &NodeFacts) -> Option<Finding> {
    let (location, _) = facts.voters.as_ref().filter(|_| facts.kraft_version > 0)?;
    let (id, voters) = (facts.node, facts.voter_ids());
    let is_from_format =
        matches!(location.at, Position::Offset(..=LAST_FORMATTED_OFFSET)) && facts.log_start() == 0;
    let is_in_other_quorum = |other: &&NodeFacts| {
        !voters.contains(&other.node) && other.voter_ids().contains(&other.node)
    };
    let others: Vec<&NodeFacts> = quorum.facts.values().filter(is_in_other_quorum).collect();
    let peer_voters = others
        .first()
        .filter(|_| is_from_format && voters.contains(&id))?
        .voter_ids();
    // A node that was added later has a longer log of the same quorum.
    let continues_this_log = |other: &&NodeFacts| {
        facts.log_end() > 0 && facts.batches.common_end(&other.batches) == Some(facts.log_end())
    };
    if others.iter().any(continues_this_log) {
        return None;
    }
    let flag = agreeing(voters.len(), "--standalone", "--initial-controllers");
    let bug = if quorum.is_static(id) {
        " (KAFKA-19489)"
    } else {
        ""
    };
    let description = format!(
        "node {id} was formatted with {flag}, so its voters are {{{}}}, but those of {} are {{{}}}: both quorums can elect a leader{bug}",
        join(&voters, ", "),
        nodes(&others.iter().map(|other| other.node).collect::<Vec<_>>()),
        join(&peer_voters, ", ")
    );
    let finding = Finding::new(Cause::OtherVoters, description).about(id);
    let finding = finding.with_evidence(location.clone());
    Some(finding.with_procedures(quorum.world.machine(id).map(resync)))
}
