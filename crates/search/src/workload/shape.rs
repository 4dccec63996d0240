use std::fmt;

use config::AutoJoin;
use determinism::{Rng, Time};
use engine::run::BugOverrides;
use records::NodeId;
use releases::raft::VoterRecords;
use releases::{BugProperty, Definitions, KnownBug, Release, Rules};
use scenario::action::{Declaration, EnvironmentKind, QuorumKind};

use crate::workload::environment::{random_environment, random_start_time, random_zone_latency};

/// The topology and configuration of a generated cluster: its quorum, its nodes and their releases.
#[derive(Clone, Debug)]
pub struct ClusterShape {
    pub(crate) quorum: QuorumKind,
    /// The controllers: first the initial voters, then the observers.
    pub(crate) nodes: Vec<(NodeId, Rules)>,
    /// Number of initial voters.
    pub(crate) voters: usize,
    /// Nodes that are only brokers.
    pub(crate) brokers: Vec<(NodeId, Release)>,
    /// Whether the voters are brokers too.
    pub(crate) is_combined: bool,
    /// Lines for the `server.properties` of every node.
    pub(crate) settings: Vec<(&'static str, &'static str)>,
    /// Whether the controllers have several log directories.
    has_several_directories: bool,
    /// Whether controllers outside the voter set add themselves, in releases that support this.
    pub(crate) auto_join: AutoJoin,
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
    pub world_seed: u64,
    pub(crate) environment: EnvironmentKind,
    pub(crate) start_time: Option<(Time, Time)>,
    pub(crate) zone_latency: Option<Time>,
}

/// Settings for small and frequent snapshots with a short retention. With them, snapshots and log deletion occur within seconds.
const SMALL_SNAPSHOTS: [(&str, &str); 3] = [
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
pub fn has_segment_key(rules: &Rules) -> bool {
    let definitions = Definitions::of(rules.release);
    definitions.get(SMALL_SEGMENTS.0).is_some()
}

/// Whether one of the releases lacks KIP-853, and thus dynamic quorums and controllers that are not voters.
pub fn has_only_static_voters(rules: &[Rules]) -> bool {
    let mut kinds = rules.iter().map(|rules| rules.raft.voter_records);
    kinds.any(|kind| kind == VoterRecords::Unsupported)
}

impl ClusterShape {
    /// Generates a random cluster that mixes the releases of `rules`. A missing `quorum` is random; missing `voters` is one of `sizes`.
    pub fn random(
        seed: u64,
        sizes: &[u64],
        (rules, bugs): (&[Rules], &BugOverrides),
        (quorum, voters): (Option<QuorumKind>, Option<u64>),
    ) -> Self {
        let mut rng = Rng::from_seed(seed).fork("shape");
        let random_quorum = if rng.chance(1, 2) {
            QuorumKind::Static
        } else {
            QuorumKind::Dynamic
        };
        let quorum = if has_only_static_voters(rules) {
            QuorumKind::Static
        } else {
            quorum.unwrap_or(random_quorum)
        };
        let random_size = rng.pick(sizes).copied().unwrap_or(3);
        let size = voters.unwrap_or(random_size);
        let mut shape = Self::new(seed, quorum, size, |_| {
            rng.pick(rules).cloned().expect("some release is explored")
        });
        shape.ensure_mixed_releases(rules, &mut rng);
        shape.bugs = bugs.clone();
        shape.environment = random_environment(seed);
        shape.start_time = random_start_time(seed, shape.environment);
        shape.zone_latency = random_zone_latency(seed, shape.environment);
        shape.has_several_directories = rng.chance(1, 4);
        shape
    }

    /// The `log.dirs` of each node that has several directories. A combined node has one, because the check of its replicas looks there.
    pub(crate) fn log_dirs(&self) -> impl Iterator<Item = (NodeId, &'static str)> {
        let mut rng = Rng::from_seed(self.seed).fork("log.dirs");
        self.releases()
            .filter(|_| self.has_several_directories && !self.is_combined)
            .filter_map(move |(id, _)| Some((id, *rng.pick(&LOG_DIRS)?)))
    }

    fn ensure_mixed_releases(&mut self, rules: &[Rules], rng: &mut Rng) {
        let Some((_, first)) = self.nodes.first() else {
            return;
        };
        let release = first.release;
        let others: Vec<&Rules> = rules
            .iter()
            .filter(|other| other.release != release)
            .collect();
        let is_mixed =
            self.nodes.len() == 1 || self.nodes.iter().any(|(_, other)| other.release != release);
        if is_mixed {
            return;
        }
        if let Some(other) = rng.pick(&others) {
            let index = rng.below(self.nodes.len() as u64) as usize;
            self.nodes[index].1 = (*other).clone();
        }
    }

    /// Creates a cluster of `size` voters that all follow `rules`, without random choices.
    pub fn plain(seed: u64, quorum: QuorumKind, size: u64, rules: &Rules) -> Self {
        Self::new(seed, quorum, size, |_| rules.clone())
    }

    fn new(
        seed: u64,
        quorum: QuorumKind,
        size: u64,
        mut rules: impl FnMut(NodeId) -> Rules,
    ) -> Self {
        let ids = (1..=size as i32).map(NodeId);
        let nodes = ids.map(|id| (id, rules(id))).collect();
        ClusterShape {
            quorum,
            nodes,
            voters: size as usize,
            brokers: Vec::new(),
            is_combined: false,
            settings: Vec::new(),
            has_several_directories: false,
            auto_join: AutoJoin::Disabled,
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
    #[must_use]
    pub fn formatted_by(self, tool: Release, release_version: Option<String>) -> Self {
        ClusterShape {
            tool: Some(tool),
            release_version,
            ..self
        }
    }

    /// Sets an older release on which the cluster first starts. The nodes are configured and formatted for it.
    #[must_use]
    pub fn with_first_release(self, release: Release) -> Self {
        ClusterShape {
            first_release: Some(release),
            ..self
        }
    }

    pub fn quorum(&self) -> QuorumKind {
        self.quorum
    }

    /// Whether controllers outside the voter set add themselves, if their release can.
    pub fn has_auto_join(&self) -> bool {
        self.auto_join == AutoJoin::Enabled
    }

    pub fn releases(&self) -> impl Iterator<Item = (NodeId, Release)> {
        self.nodes.iter().map(|(id, rules)| (*id, rules.release))
    }

    /// Adds a controller that is not a voter.
    #[must_use]
    pub fn with_observer(mut self, rules: Rules) -> Self {
        let id = NodeId(self.nodes.len() as i32 + 1);
        self.nodes.push((id, rules));
        self
    }

    /// Adds controllers that are not voters, and may become voters later.
    #[must_use]
    pub fn with_observers(mut self, count: u64, rules: &[Rules]) -> Self {
        if has_only_static_voters(rules) {
            return self;
        }
        let mut rng = Rng::from_seed(self.seed).fork("observers");
        for _ in 0..count {
            let picked = rng.pick(rules).cloned();
            self = self.with_observer(picked.expect("some release is explored"));
        }
        if rng.chance(1, 2) {
            self.auto_join = AutoJoin::Enabled;
        }
        self
    }

    /// Adds a broker for each release, with ids from 11. The replication factor is up to 3, and `min.insync.replicas` up to 2.
    #[must_use]
    pub fn with_brokers(mut self, releases: &[Release], is_combined: bool) -> Self {
        self.brokers = (FIRST_BROKER..)
            .map(NodeId)
            .zip(releases.iter().copied())
            .collect();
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

    pub(crate) fn broker_ids(&self) -> Vec<NodeId> {
        let combined = self
            .ids()
            .into_iter()
            .take(if self.is_combined { self.voters } else { 0 });
        combined
            .chain(self.brokers.iter().map(|(id, _)| *id))
            .collect()
    }

    /// Adds lines to the `server.properties` of every node.
    #[must_use]
    pub fn with_settings(mut self, settings: &[(&'static str, &'static str)]) -> Self {
        self.settings.extend(settings);
        self
    }

    #[must_use]
    pub fn pedantic(mut self) -> Self {
        self.is_pedantic = true;
        self
    }

    /// Enables the pedantic checks, and fixes the known bugs that most clusters would show under them, unless they are injected.
    #[must_use]
    pub fn pedantic_for_new_defects(mut self, releases: &[Release]) -> Self {
        self.bugs = self.bugs.without_pedantic_bugs(releases);
        self.pedantic()
    }

    /// Enables snapshots every few seconds.
    #[must_use]
    pub fn with_small_snapshots(mut self) -> Self {
        self.settings.extend(SMALL_SNAPSHOTS);
        self
    }

    /// Applies [`Self::with_short_logs`] for some seeds. `rules` must cover all releases that nodes run now or later.
    #[must_use]
    pub fn with_random_snapshots(mut self, rules: &[Rules]) -> Self {
        if Rng::from_seed(self.seed).fork("checkpoints").chance(1, 5) {
            self = self.with_short_logs(rules);
        }
        self
    }

    /// Enables small snapshots and small segments, so that old segments are deleted and the log start offset advances.
    #[must_use]
    pub fn with_short_logs(mut self, rules: &[Rules]) -> Self {
        self = self.with_small_snapshots();
        if rules.iter().any(has_segment_key) {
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
    #[must_use]
    pub fn with_random_chunk_sizes(mut self, rules: &[Rules]) -> Self {
        let mut rng = Rng::from_seed(self.seed).fork("pieces");
        let (small_appends, small_fetches) = (rng.chance(1, 3), rng.chance(1, 3));
        let batch_size = rng.range(2, 4) as u32;
        let bytes = rng.pick(&["100", "300", "900"]).copied();
        let is_transaction_bug = |bug: &KnownBug| bug.has(BugProperty::NeedsSplitTransaction);
        let are_bugs_fixed = !rules
            .iter()
            .flat_map(Rules::active_bugs)
            .any(is_transaction_bug);
        let is_bug_injected = self
            .bugs
            .with
            .iter()
            .any(|id| KnownBug::named(id).is_ok_and(is_transaction_bug));
        let is_modelled = rules.iter().all(|rules| !rules.release.runs_on_jars());
        if small_appends && is_modelled && (are_bugs_fixed || is_bug_injected) {
            self.bootstrap_batch_size = Some(batch_size);
        }
        for key in FETCH_SIZE_KEYS {
            let has_key = |rules: &Rules| Definitions::of(rules.release).get(key).is_some();
            if small_fetches && rules.iter().all(has_key) {
                self.settings.extend(bytes.map(|bytes| (key, bytes)));
            }
        }
        self
    }

    /// For some seeds, makes no-op records rare, so that an isolated node does not fall behind.
    #[must_use]
    pub fn with_random_idle_interval(mut self) -> Self {
        let is_long = Rng::from_seed(self.seed).fork("silence").chance(1, 4);
        if is_long && self.settings.is_empty() {
            self.settings.push(LONG_IDLE_INTERVAL);
        }
        self
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.nodes.iter().map(|(id, _)| *id).collect()
    }
}

impl fmt::Display for ClusterShape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quorum = self.quorum.name();
        let releases: Vec<String> = self
            .nodes
            .iter()
            .map(|(_, rules)| rules.release.to_string())
            .collect();
        write!(
            f,
            "{quorum} quorum of {}",
            releases[..self.voters].join(" ")
        )?;
        if self.voters < releases.len() {
            let others = releases[self.voters..].join(" ");
            write!(f, " with {others} beside it")?;
        }
        if self.is_combined {
            f.write_str(", combined")?;
        }
        if !self.brokers.is_empty() {
            let releases: Vec<&str> = self
                .brokers
                .iter()
                .map(|(_, release)| release.name())
                .collect();
            write!(f, ", brokers on {}", releases.join(" "))?;
        }
        if self.auto_join == AutoJoin::Enabled {
            f.write_str(", auto-join")?;
        }
        if self.log_dirs().next().is_some() {
            f.write_str(", several directories")?;
        }
        let has = |key: &str| self.settings.iter().any(|(name, _)| *name == key);
        for (key, description) in [
            (SMALL_SNAPSHOTS[0].0, "small snapshots"),
            (FETCH_SIZE_KEYS[0], "small fetches"),
        ] {
            if has(key) {
                write!(f, ", {description}")?;
            }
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
            assert_eq!(shape.with_brokers(&[], true).log_dirs().count(), 0);
        }
        assert_eq!(layouts, LOG_DIRS.into());
        assert!((5..25).contains(&multi_dir_count), "{multi_dir_count}");
    }
}
