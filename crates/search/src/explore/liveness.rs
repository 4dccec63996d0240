//! Liveness checks after the faults: a controller becomes active (LIVE-1), every node catches up (LIVE-3), and nothing waits for a
//! timeout (LIVE-4).

use determinism::Time;
use engine::run::Run;
use invariants::Skip;
use records::NodeId;
use records::metadata::MetadataRecord;
use releases::raft::HighWatermarkPropagation;
use scenario::action::{NodeSelector, Nodes};
use scenario::condition::{Count, Fact};
use scenario::{Condition, Spanned};

use super::outcome::SeedOutcome;
use crate::workload::{CLUSTER_RECOVERS, Cluster, LIVENESS_BOUND, Quorum, stop, supports};

pub(super) const ALL_CATCH_UP: &str = "LIVE-3";
pub(super) const PROMPTNESS: &str = "LIVE-4";

/// `ControllerRegistrationManager` doubles its backoff up to 120 s, plus 2% jitter.
const MAX_REGISTRATION_BACKOFF: Time = Time::from_secs(123);
const REGISTRATION_TIMEOUT: Time = Time::from_secs(5);
/// `request.timeout.ms` of Kafka's tools.
const ADMIN_TIMEOUT: Time = Time::from_secs(30);
/// The leader holds a fetch for this long if it has no new records.
const MAX_FETCH_WAIT: Time = Time::from_millis(500);

impl Cluster {
    pub(super) fn check_recovery(&mut self) -> Option<Time> {
        self.heal_and_recover(Some(CLUSTER_RECOVERS))
    }

    /// Ends all faults, and returns the time until the cluster has recovered. A timeout returns `None` and violates `invariant`, if given.
    pub(super) fn heal_and_recover(&mut self, invariant: Option<&str>) -> Option<Time> {
        self.end_faults();
        let start = self.run.now();
        self.wait(Fact::Ready, LIVENESS_BOUND, invariant)?;
        self.wait(
            Fact::Committed(self.next_commit(), None),
            LIVENESS_BOUND,
            invariant,
        )?;
        Some(self.run.now().since(start))
    }

    pub(super) fn send_and_wait(&mut self, request: impl Into<scenario::Action>) -> Option<Time> {
        self.act(request);
        self.run_for(Time::ZERO);
        self.eventually(Fact::RequestsCompleted, ALL_CATCH_UP)
    }

    /// Matches the offsets above the current high watermark.
    pub(super) fn next_commit(&self) -> Count {
        Count::AtLeast(self.run.high_watermark() + 1)
    }

    /// Waits until every node has all records that are committed now.
    pub(super) fn await_catch_up(&mut self) -> Option<Time> {
        let mut ids = Vec::new();
        for id in self.ids() {
            if is_too_old(self, id) {
                self.skip_nodes(Skip::UnsupportedLevel, [id]);
            } else if !can_find_leader(self, id) {
                self.skip_nodes(Skip::StrandedNode, [id]);
            } else {
                ids.push(id);
            }
        }
        let mut facts = have_caught_up(nodes_or_all(ids, &self.run), &self.run);
        facts.push(Fact::RequestsCompleted);
        self.wait(
            Condition::all(facts),
            catch_up_bound(self),
            Some(ALL_CATCH_UP),
        )
    }

    /// Waits until every node catches up, and returns the outcome.
    pub(super) fn finish_run(
        mut self,
        seed: u64,
        description: String,
        recovered_in: Option<Time>,
    ) -> SeedOutcome {
        if recovered_in.is_some() {
            self.await_catch_up();
        }
        SeedOutcome::of(self, seed, description, recovered_in)
    }
}

/// The time limit for catching up: three rounds of timeouts, because a node may fail to find the leader in the first two,
/// plus one admin request, one controller registration, and the registration backoff, which is at most the age of the run.
fn catch_up_bound(cluster: &Cluster) -> Time {
    let round_ms_of = |machine: &world::Machine| {
        let quorum = &machine.config().server().quorum;
        let timeouts = [
            quorum.fetch_timeout_ms,
            quorum.request_timeout_ms,
            2 * quorum.election_timeout_ms,
            quorum.election_backoff_max_ms,
        ];
        let millis = timeouts.map(|ms| u64::from(ms.unsigned_abs()));
        millis.iter().sum::<u64>()
    };
    let round_ms = cluster.machines().map(round_ms_of).max().unwrap_or(0);
    Time::from_millis(3 * round_ms)
        + ADMIN_TIMEOUT
        + REGISTRATION_TIMEOUT
        + cluster.run.now().min(MAX_REGISTRATION_BACKOFF)
}

/// Whether a node can rediscover the leader after losing it. An administrator may have replaced or moved all its bootstrap servers.
fn can_find_leader(cluster: &Cluster, id: NodeId) -> bool {
    let Some(leader) = cluster.run.leading_process() else {
        return true;
    };
    let machine = cluster.machine(id);
    // A start that has failed leaves no process.
    let config = machine
        .last_process()
        .map_or(machine.config(), node::NodeView::config);
    let config = node::raft_config(config, records::Uuid::ZERO, "");
    let voters = leader.voters();
    let mut servers = Vec::from_iter(&config.bootstrap_servers);
    if servers.is_empty() {
        servers.extend(config.static_voters.iter().map(|(_, address)| address));
    }
    let is_known = |voter: NodeId| {
        voters
            .listeners(voter)
            .iter()
            .any(|(_, address)| servers.contains(&address))
    };
    leader.log_kraft_version() == 0
        || voters
            .voter_ids()
            .any(|voter| voter == id || is_known(voter))
}

/// Whether the node's release lacks a committed feature level. That happens if a rollback races with a feature upgrade.
fn is_too_old(cluster: &Cluster, id: NodeId) -> bool {
    let release = cluster.machine(id).rules().release;
    let is_older = |machine: &world::Machine| release.base() < machine.rules().release.base();
    let committed = cluster.run.observer().invariants().logs().committed();
    let mut records = committed
        .iter()
        .flat_map(invariants::CommittedBatch::metadata);
    cluster.machines().any(is_older)
        && records.any(|entry| {
            matches!(&entry.record, MetadataRecord::FeatureLevel(feature)
            if !supports(release, &feature.name, feature.feature_level))
        })
}

/// Selects these nodes, with `all` if there are no others.
pub(crate) fn nodes_or_all(ids: Vec<NodeId>, run: &Run) -> Nodes {
    if ids.len() == run.world().machines().count() {
        Nodes::all()
    } else {
        Nodes::from_ids(ids)
    }
}

/// The facts that hold once the nodes have all records that are committed now. `caught-up` alone also holds with a stale high watermark.
pub(crate) fn have_caught_up(nodes: Nodes, run: &Run) -> Vec<Fact> {
    let offset = Count::AtLeast(run.high_watermark());
    let mut facts = vec![Fact::CaughtUp(nodes.clone())];
    facts.extend(
        nodes
            .0
            .into_iter()
            .map(|node| Fact::Committed(offset, Some(node))),
    );
    facts
}

/// Lets fetches that were lost before the faults ended time out. Returns the leader if its followers have caught up with it.
fn settled_leader(cluster: &mut Cluster) -> Option<NodeId> {
    cluster.run_for(Time::from_secs(5));
    cluster.eventually(Condition::all([Fact::Ready, Fact::Converged]), ALL_CATCH_UP)?;
    cluster.run.leader()
}

/// Checks that the followers of an idle quorum learn of a commit sooner than their fetches expire.
pub(super) fn check_prompt_commit(cluster: &mut Cluster) -> Option<Time> {
    // The fetch requests of older releases carry no high watermark, so followers learn of a commit only with the next data.
    let delays_commits = |machine: &world::Machine| {
        let base_rules = machine.rules().release.base().rules();
        base_rules.raft.high_watermark_news == HighWatermarkPropagation::WithNextData
    };
    if cluster.skip_if_any(Skip::Promptness, delays_commits) {
        return Some(Time::ZERO);
    }
    settled_leader(cluster)?;
    let all_nodes = Spanned::unspanned(NodeSelector::All);
    let offset = Count::AtLeast(cluster.run.high_watermark());
    let committed = Fact::Committed(offset, Some(all_nodes));
    let timeout = Time::from_micros(MAX_FETCH_WAIT.as_micros() / 2);
    cluster.wait(committed, timeout, Some(PROMPTNESS))
}

/// Checks that a leader that shuts down is replaced before the fetch timeout of any follower can expire.
pub(super) fn check_prompt_handover(cluster: &mut Cluster) -> Option<Time> {
    let leader = settled_leader(cluster)?;
    let voters = Quorum::of(&cluster.run)?.voters;
    if voters.len() < 3 || !voters.contains(&leader) {
        cluster.skip_nodes(Skip::Handover, [leader]);
        return Some(Time::ZERO);
    }
    let quorum = &cluster.machine(leader).config().server().quorum;
    let fetch_timeout = Time::from_millis(quorum.fetch_timeout_ms.unsigned_abs().into());
    let others = Nodes::from_ids(cluster.others(leader));
    let has_new_leader = Fact::MovedOn(others, cluster.run.high_watermark());
    cluster.act(stop(leader));
    let timeout = fetch_timeout.since(MAX_FETCH_WAIT);
    cluster.wait(has_new_leader, timeout, Some(PROMPTNESS))
}

#[cfg(test)]
mod tests {
    use releases::Release;
    use scenario::action::QuorumKind;

    use super::*;
    use crate::workload::ClusterShape;

    #[test]
    fn a_node_without_a_process_is_stranded_if_its_bootstrap_servers_are_gone() {
        for (servers, is_stranded) in [("node-1:9093", false), ("node-7:9093", true)] {
            let mut shape = ClusterShape::plain(1, QuorumKind::Dynamic, 1);
            shape.nodes.push(Release::V4_4_0.rules());
            let mut cluster = shape.cluster();
            let key = "controller.quorum.bootstrap.servers";
            cluster.declare(crate::workload::set_config(Some(NodeId(2)), key, servers));
            cluster.command("start 1");
            assert!(cluster.try_wait(Fact::Ready, Time::from_secs(5)));
            assert!(cluster.machine(NodeId(2)).last_process().is_none());
            assert_eq!(can_find_leader(&cluster, NodeId(2)), !is_stranded);
        }
    }

    #[test]
    fn a_handover_that_waits_for_a_timeout_is_a_violation() {
        for (fault, expected) in [
            ("heal", None),
            ("drop end-quorum-epoch-request", Some(PROMPTNESS)),
        ] {
            let shape = ClusterShape::plain(1, QuorumKind::Static, 3);
            let mut cluster = shape.cluster();
            cluster.start_all();
            cluster.command(fault);
            check_prompt_handover(&mut cluster);
            let violation = cluster.violations().first();
            assert_eq!(violation.map(|violation| violation.id), expected);
        }
    }
}
