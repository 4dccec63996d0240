use std::fmt;

use determinism::{Rng, Time};
use engine::run::BugOverrides;
use itertools::Itertools;
use records::NodeId;
use releases::raft::VoterRecords;
use releases::{BugProperty, Definitions, KnownBug, Release, Rules};
use scenario::action::{Declaration, EnvironmentKind, QuorumKind};

use crate::workload::Draw;
use crate::workload::environment::{random_environment, random_start_time, random_zone_latency};

/// The topology and configuration of a generated cluster: its quorum, its nodes and their releases.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct ClusterShape {
    pub(crate) quorum: QuorumKind,
    /// The controllers, with ids from 1: first the initial voters, then the observers.
    pub(crate) nodes: Vec<Rules>,
    /// The releases that nodes may run, now or later.
    pub(crate) rules: Vec<Rules>,
    /// Number of initial voters.
    pub(crate) voters: usize,
    /// The releases of the nodes that are only brokers.
    pub(crate) brokers: Vec<Release>,
    /// Whether the voters are brokers too.
    pub(crate) is_combined: bool,
    /// Lines for the `server.properties` of every node.
    pub(crate) settings: Vec<(&'static str, &'static str)>,
    /// Whether the controllers have several log directories.
    has_several_directories: bool,
    /// Whether controllers outside the voter set add themselves, in releases that support this.
    pub(crate) has_auto_join: bool,
    /// Number of records in a batch of the bootstrap transaction, if it has several batches.
    pub(crate) bootstrap_batch_size: Option<u32>,
    pub(crate) bugs: BugOverrides,
    pub(crate) seed: u64,
    /// The release whose `kafka-storage` formats the directories. Defaults to `first_release`, or else to the oldest release of any node.
    pub(crate) tool: Option<Release>,
    /// The `--release-version` option of `kafka-storage`.
    pub(crate) release_version: Option<String>,
    /// Whether the run also reports defects that lose no data, such as a slow leader handover.
    pub(crate) is_pedantic: bool,
    /// An older release on which the cluster first starts. If set, the caller adds the bug overrides at the upgrade.
    pub(crate) first_release: Option<Release>,
    /// The seed for delays and faults. It differs from `seed` only when the same cluster is rerun with another schedule.
    pub(crate) world_seed: u64,
    pub(crate) environment: EnvironmentKind,
    pub(crate) start_time: Option<(Time, Time)>,
    pub(crate) zone_latency: Option<Time>,
}

/// Settings for small and frequent snapshots with a short retention. With them, snapshots and log deletion occur within seconds.
pub(crate) const SMALL_SNAPSHOTS: [(&str, &str); 3] = [
    ("metadata.log.max.record.bytes.between.snapshots", "1000"),
    ("metadata.max.retention.bytes", "4000"),
    ("metadata.max.idle.interval.ms", "200"),
];

/// The setting for small segments. Releases without this internal key use [`LEGACY_SMALL_SEGMENTS`].
const SMALL_SEGMENTS: (&str, &str) = ("internal.metadata.log.segment.bytes", "3000");
const LEGACY_SMALL_SEGMENTS: [(&str, &str); 2] = [
    ("metadata.log.segment.min.bytes", "3000"),
    ("metadata.log.segment.bytes", "3000"),
];

/// The config keys that limit the size of a fetch (4.3 and later).
const FETCH_SIZE_KEYS: [&str; 2] = [
    "controller.quorum.fetch.max.bytes",
    "controller.quorum.fetch.snapshot.max.bytes",
];

/// The values of `log.dirs`. They vary the position of `/data`, which holds the metadata log, in list order and in sort order.
const LOG_DIRS: [&str; 4] = ["/data,/logs", "/bulk,/data", "/logs", "/bulk,/logs"];

/// The id of the first node that is only a broker.
pub const FIRST_BROKER: i32 = 11;

const LONG_IDLE_INTERVAL: (&str, &str) = ("metadata.max.idle.interval.ms", "8000");

/// Whether the release has the config key of `SMALL_SEGMENTS`.
pub(crate) fn has_segment_key(rules: &Rules) -> bool {
    let definitions = Definitions::of(rules.release);
    definitions.get(SMALL_SEGMENTS.0).is_some()
}

/// Whether one of the releases lacks KIP-853, and thus dynamic quorums and controllers that are not voters.
pub(crate) fn has_only_static_voters(rules: &[Rules]) -> bool {
    let mut kinds = rules.iter().map(|rules| rules.raft.voter_records);
    kinds.any(|kind| kind == VoterRecords::Unsupported)
}

fn random_rules(rules: &[Rules], rng: &mut Rng) -> Rules {
    rng.pick(rules).cloned().expect("some release is explored")
}

impl ClusterShape {
    /// Generates a random cluster that mixes the releases of `rules`. A missing `quorum` is random; missing `voters` is one of `sizes`.
    pub(crate) fn random(
        seed: u64,
        sizes: &[u64],
        (rules, bugs): (&[Rules], &BugOverrides),
        (quorum, voters): (Option<QuorumKind>, Option<u64>),
    ) -> Self {
        let mut rng = Rng::from_seed(seed).fork("shape");
        let is_static = rng.chance(1, 2);
        let quorum = match quorum {
            _ if has_only_static_voters(rules) => QuorumKind::Static,
            Some(quorum) => quorum,
            None if is_static => QuorumKind::Static,
            None => QuorumKind::Dynamic,
        };
        let size = voters.unwrap_or(rng.choose(sizes));
        let nodes = (0..size).map(|_| random_rules(rules, &mut rng));
        let mut shape = Self::new(seed, quorum, nodes.collect());
        shape.ensure_mixed_releases(rules, &mut rng);
        shape.rules = rules.to_vec();
        shape.bugs = bugs.clone();
        shape.environment = random_environment(seed);
        shape.start_time = random_start_time(seed, shape.environment);
        shape.zone_latency = random_zone_latency(seed, shape.environment);
        shape.has_several_directories = rng.chance(1, 4);
        shape
    }

    /// The stream of random numbers with this name. Unlike those of the cluster, it is the same in every schedule.
    pub(crate) fn rng(&self, label: &str) -> Rng {
        Rng::from_seed(self.seed).fork(label)
    }

    /// The `log.dirs` of each node that has several directories. A combined node has one, because the check of its replicas looks there.
    pub(crate) fn log_dirs(&self) -> impl Iterator<Item = (NodeId, &'static str)> {
        let mut rng = self.rng("log.dirs");
        self.ids()
            .into_iter()
            .filter(|_| self.has_several_directories && !self.is_combined)
            .map(move |id| (id, rng.choose(&LOG_DIRS)))
    }

    fn ensure_mixed_releases(&mut self, rules: &[Rules], rng: &mut Rng) {
        if self.nodes.len() < 2 || !self.has_one_release() {
            return;
        }
        let mut others = Vec::from_iter(rules);
        others.retain(|other| other.release != self.oldest_release());
        if let Some(other) = rng.pick(&others) {
            let index = rng.below(self.nodes.len() as u64) as usize;
            self.nodes[index] = (*other).clone();
        }
    }

    /// Creates a cluster of `size` voters on 4.4.0, without random choices.
    pub(crate) fn plain(seed: u64, quorum: QuorumKind, size: u64) -> Self {
        Self::new(seed, quorum, vec![Release::V4_4_0.rules(); size as usize])
    }

    pub(crate) fn new(seed: u64, quorum: QuorumKind, voters: Vec<Rules>) -> Self {
        ClusterShape {
            quorum,
            voters: voters.len(),
            rules: voters.clone(),
            nodes: voters,
            brokers: Vec::new(),
            is_combined: false,
            settings: Vec::new(),
            has_several_directories: false,
            has_auto_join: false,
            bootstrap_batch_size: None,
            bugs: BugOverrides::default(),
            seed,
            tool: None,
            release_version: None,
            is_pedantic: false,
            first_release: None,
            world_seed: seed,
            environment: EnvironmentKind::Ideal,
            start_time: None,
            zone_latency: None,
        }
    }

    /// Formats with the `kafka-storage` of this release, at this metadata.version or at the default.
    pub(crate) fn formatted_by(self, tool: Release, release_version: Option<String>) -> Self {
        ClusterShape {
            tool: Some(tool),
            release_version,
            ..self
        }
    }

    pub(crate) fn oldest_release(&self) -> Release {
        self.releases().min().expect("a cluster has nodes")
    }

    pub(crate) fn has_one_release(&self) -> bool {
        self.releases().all_equal()
    }

    /// The release of each controller.
    pub(crate) fn releases(&self) -> impl Iterator<Item = Release> {
        self.nodes.iter().map(|rules| rules.release)
    }

    /// Each controller and broker, with its release.
    pub(crate) fn all_nodes(&self) -> Vec<(NodeId, Release)> {
        let ids = self.ids().into_iter().chain(self.separate_broker_ids());
        ids.zip(self.releases().chain(self.brokers.clone()))
            .collect()
    }

    /// The releases of [`Self::rules`].
    pub(crate) fn explored_releases(&self) -> Vec<Release> {
        self.rules.iter().map(|rules| rules.release).collect()
    }

    /// Adds controllers that are not voters, and may become voters later.
    pub(crate) fn with_observers(mut self, count: u64) -> Self {
        if count == 0 || has_only_static_voters(&self.rules) {
            return self;
        }
        let mut rng = self.rng("observers");
        self.nodes
            .extend((0..count).map(|_| random_rules(&self.rules, &mut rng)));
        self.has_auto_join |= rng.chance(1, 2);
        self
    }

    /// Adds a broker for each release, with ids from 11. The replication factor is up to 3, and `min.insync.replicas` up to 2.
    pub(crate) fn with_brokers(mut self, releases: Vec<Release>, is_combined: bool) -> Self {
        self.brokers = releases;
        self.is_combined = is_combined;
        let (replicas, min_isr) = match self.broker_ids().len() {
            0 => return self,
            1 => ("1", "1"),
            2 => ("2", "2"),
            _ => ("3", "2"),
        };
        self.with_settings(&[
            ("default.replication.factor", replicas),
            ("min.insync.replicas", min_isr),
        ])
    }

    pub(crate) fn separate_broker_ids(&self) -> Vec<NodeId> {
        (FIRST_BROKER..)
            .take(self.brokers.len())
            .map(NodeId)
            .collect()
    }

    pub(crate) fn broker_ids(&self) -> Vec<NodeId> {
        let mut ids = self.ids();
        ids.truncate(if self.is_combined { self.voters } else { 0 });
        ids.extend(self.separate_broker_ids());
        ids
    }

    /// Adds lines to the `server.properties` of every node.
    pub(crate) fn with_settings(mut self, settings: &[(&'static str, &'static str)]) -> Self {
        self.settings.extend(settings);
        self
    }

    /// Applies [`Self::with_short_logs`] for some seeds.
    pub(crate) fn with_random_snapshots(mut self) -> Self {
        if self.rng("checkpoints").chance(1, 5) {
            self = self.with_short_logs();
        }
        self
    }

    /// Enables small snapshots and small segments, so that old segments are deleted and the log start offset advances.
    pub(crate) fn with_short_logs(mut self) -> Self {
        self.settings.extend(SMALL_SNAPSHOTS);
        if self.rules.iter().any(has_segment_key) {
            self.settings.push(SMALL_SEGMENTS);
        } else {
            self.settings.extend(LEGACY_SMALL_SEGMENTS);
        }
        self
    }

    /// For some seeds, lowers the fetch size limits, and splits the bootstrap transaction into several batches.
    ///
    /// Kafka cannot recover from a log that ends within the bootstrap transaction. So it is split only if the bugs that need this are
    /// fixed, or if the user injected one of them in order to find it.
    pub(crate) fn with_random_chunk_sizes(mut self) -> Self {
        let mut rng = self.rng("pieces");
        let (small_appends, small_fetches) = (rng.chance(1, 3), rng.chance(1, 3));
        let batch_size = rng.range(2, 4) as u32;
        let bytes = rng.choose(&["100", "300", "900"]);
        let is_transaction_bug = |bug: &KnownBug| bug.has(BugProperty::NeedsSplitTransaction);
        let are_bugs_fixed = !self
            .rules
            .iter()
            .flat_map(Rules::active_bugs)
            .any(is_transaction_bug);
        let mut injected = self
            .bugs
            .with
            .iter()
            .filter_map(|id| KnownBug::named(id).ok());
        let is_bug_injected = injected.any(is_transaction_bug);
        let is_modelled = self.rules.iter().all(|rules| !rules.release.runs_on_jars());
        if small_appends && is_modelled && (are_bugs_fixed || is_bug_injected) {
            self.bootstrap_batch_size = Some(batch_size);
        }
        for key in FETCH_SIZE_KEYS {
            let has_key = |rules: &Rules| Definitions::of(rules.release).get(key).is_some();
            if small_fetches && self.rules.iter().all(has_key) {
                self.settings.push((key, bytes));
            }
        }
        self
    }

    /// For some seeds, makes no-op records rare, so that an isolated node does not fall behind.
    pub(crate) fn with_random_idle_interval(mut self) -> Self {
        let is_long = self.rng("silence").chance(1, 4);
        if is_long && self.settings.is_empty() {
            self.settings.push(LONG_IDLE_INTERVAL);
        }
        self
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        (1..).take(self.nodes.len()).map(NodeId).collect()
    }
}

impl fmt::Display for ClusterShape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quorum = self.quorum.name();
        let mut releases = self.releases();
        let voters = releases.by_ref().take(self.voters).join(" ");
        write!(f, "{quorum} quorum of {voters}")?;
        if self.voters < self.nodes.len() {
            write!(f, " with {} beside it", releases.format(" "))?;
        }
        if self.is_combined {
            f.write_str(", combined")?;
        }
        if !self.brokers.is_empty() {
            let releases = self.brokers.iter().map(|release| release.name());
            write!(f, ", brokers on {}", releases.format(" "))?;
        }
        if self.has_auto_join {
            f.write_str(", auto-join")?;
        }
        if self.log_dirs().next().is_some() {
            f.write_str(", several directories")?;
        }
        let has = |key: &str| self.settings.iter().any(|(name, _)| *name == key);
        if has(SMALL_SNAPSHOTS[0].0) {
            f.write_str(", small snapshots")?;
        }
        if has(FETCH_SIZE_KEYS[0]) {
            f.write_str(", small fetches")?;
        }
        if self.settings.contains(&LONG_IDLE_INTERVAL) {
            f.write_str(", mostly silent")?;
        }
        if let Some(records) = self.bootstrap_batch_size {
            write!(f, ", transactions in batches of {records}")?;
        }
        if self.environment != EnvironmentKind::Ideal {
            write!(f, ", {}", Declaration::Environment(self.environment))?;
        }
        if let Some((min, max)) = self.start_time {
            write!(f, ", {}", Declaration::StartTime(min, max))?;
        }
        if let Some(latency) = self.zone_latency {
            write!(f, ", zones with {}", Declaration::Latency(None, latency))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn some_clusters_get_several_directories() {
        let rules = [Release::V4_4_0.rules()];
        let (mut layouts, mut multi_dir_count) = (BTreeSet::new(), 0);
        for seed in 0..60 {
            let shape =
                ClusterShape::random(seed, &[3], (&rules, &BugOverrides::default()), (None, None));
            layouts.extend(shape.log_dirs().map(|(_, directories)| directories));
            multi_dir_count += shape.log_dirs().take(1).count();
            assert_eq!(shape.with_brokers(Vec::new(), true).log_dirs().count(), 0);
        }
        assert_eq!(layouts, LOG_DIRS.into());
        assert!((5..25).contains(&multi_dir_count), "{multi_dir_count}");
    }
}
