//! [`ClusterSpec`]: collects declarations, and derives node configurations and release rules from them.

use std::collections::BTreeMap;
use std::convert::Infallible;

use config::{ConfigError, ProcessRole, ServerConfig};
use determinism::RecentResults;
use determinism::Time;
use node::NodeConfig;
use records::NodeId;
use releases::{Release, Rules, Variation};
use scenario::action::{Declaration, EnvironmentKind, QuorumKind, ZoneName};
use scenario::{Problem, Span, Spanned};
use world::{EPOCH_MS, Wire};

use super::bug_overrides::{BugOverrides, remove_bug};
pub use super::properties::{DIRECTORY, address, properties};

/// The cluster id in all scenarios.
pub const CLUSTER_ID: &str = "c2NlbmFyaW8tY2x1c3Rlcg";
const BROKER_PORT: u16 = 9092;

/// The nodes, their releases and their configurations.
#[derive(Clone, Debug)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "they are independent declarations"
)]
pub struct ClusterSpec {
    pub seed: u64,
    pub controllers: Vec<NodeId>,
    /// Controllers that are not voters.
    pub observers: Vec<NodeId>,
    /// The nodes with the broker role, including combined nodes. Brokers from `start-broker` are not listed here.
    pub brokers: Vec<NodeId>,
    pub quorum: QuorumKind,
    /// The initial time of every node's clock, in ms since 1970.
    pub clock_ms: i64,
    pub delays: Delays,
    /// If set, transactions are split into batches of this many records.
    pub small_appends: Option<u32>,
    /// Whether messages are encoded and decoded.
    pub wire: Wire,
    /// The behaviour switches in [`Rules`] that are given another value, to test whether they affect the run.
    pub variation: Variation,
    pub(crate) echo: Echo,
    /// Whether the run may use `start-broker`, which simulates a broker without a machine.
    pub(crate) may_start_brokers: bool,
    pub(super) connection_errors: bool,
    /// `None` until a declaration selects one.
    pub(super) environment: Option<EnvironmentKind>,
    /// `None` for that of the environment.
    pub(super) start_time: Option<(Time, Time)>,
    pub(crate) zones: BTreeMap<NodeId, ZoneName>,
    /// A later one replaces an earlier one.
    pub(crate) latencies: Vec<(Option<[ZoneName; 2]>, Time)>,
    /// Whether the run knows every fault and request, so that it can check the strict properties. See [`Run::new`](super::Run::new).
    pub(super) is_strict: bool,
    pub(super) is_pedantic: bool,
    pub(super) format_seed: Option<u64>,
    /// The default release for running and formatting.
    pub(crate) release: Release,
    /// A release for all processes, which overrides the scenario.
    pub(super) forced_release: Option<Release>,
    /// The declared releases that run on Kafka's jars. Each replaces the modelled release of the same name in later commands.
    jar_releases: Vec<Release>,
    /// The known bugs that declarations add or remove, in order.
    declared_bugs: Vec<(BugChange, String)>,
    /// The known bugs that are added to and removed from every release, after the declarations.
    pub(crate) forced_bugs: BugOverrides,
    /// The proposed rule changes for every release, in order.
    pub(super) changes: Vec<fn(&mut Rules)>,
    /// Position of the last line that configures the nodes.
    span: Span,
    properties: Vec<SetProperty>,
}

/// A line of `server.properties` from a declaration.
#[derive(Clone, Debug)]
struct SetProperty {
    /// The node; `None` for all nodes.
    node: Option<NodeId>,
    key: String,
    /// The value; `None` removes the line.
    value: Option<String>,
    span: Span,
}

/// Whether passwords are masked when commands are printed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Echo {
    #[default]
    Masked,
    Verbatim,
}

/// The delays of messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delays {
    Fixed,
    /// Each message gets a random delay, derived from the seed.
    Random,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BugChange {
    With,
    Without,
}

impl Default for ClusterSpec {
    /// Seed 1, no nodes, fixed delays, and release 4.4.0.
    fn default() -> Self {
        ClusterSpec {
            seed: 1,
            controllers: Vec::new(),
            observers: Vec::new(),
            brokers: Vec::new(),
            quorum: QuorumKind::Static,
            clock_ms: EPOCH_MS,
            delays: Delays::Fixed,
            small_appends: None,
            wire: Wire::Off,
            variation: Variation::default(),
            echo: Echo::Masked,
            may_start_brokers: true,
            connection_errors: false,
            environment: None,
            start_time: None,
            zones: BTreeMap::new(),
            latencies: Vec::new(),
            is_strict: false,
            is_pedantic: false,
            format_seed: None,
            release: Release::V4_4_0,
            forced_release: None,
            jar_releases: Vec::new(),
            declared_bugs: Vec::new(),
            forced_bugs: BugOverrides::default(),
            changes: Vec::new(),
            span: 0..0,
            properties: Vec::new(),
        }
    }
}

impl ClusterSpec {
    /// Uses this release for every process, even if an action specifies another one.
    pub fn force_release(&mut self, release: Release) {
        self.bind(release);
        self.forced_release = Some(release);
    }

    /// If `release` has jars, makes later commands that name it run on them.
    pub(super) fn bind(&mut self, release: Release) {
        self.jar_releases.extend(release.runner().map(|_| release));
    }

    /// Formats a command for the journal, the transcript and errors. Secrets are masked unless `echo` is `Verbatim`.
    pub(crate) fn echo(&self, command: &impl ToString) -> String {
        if self.echo == Echo::Verbatim {
            command.to_string()
        } else {
            scenario::without_secrets(&command.to_string())
        }
    }

    /// Models a proposed change to Kafka. `change` is applied to every release after the bug overrides.
    pub fn change_rules(&mut self, change: fn(&mut Rules)) {
        self.changes.push(change);
    }

    /// Adds a declaration. `span` is its position, for errors in the configuration.
    pub fn apply(&mut self, declaration: &Declaration, span: &Span) {
        let ids = |nodes: &[Spanned<NodeId>]| nodes.iter().map(|node| node.value).collect();
        if matches!(
            declaration,
            Declaration::Controllers(_)
                | Declaration::Observers(_)
                | Declaration::Brokers(_)
                | Declaration::Set { .. }
                | Declaration::Unset { .. }
        ) {
            self.span = span.clone();
        }
        let bugs = &mut self.declared_bugs;
        match declaration {
            Declaration::Title(_)
            | Declaration::Shows(_)
            | Declaration::Version(_)
            | Declaration::Accept(_)
            | Declaration::Strict => {}
            Declaration::ConnectionErrors => self.connection_errors = true,
            Declaration::Environment(kind) => self.environment = Some(*kind),
            Declaration::StartTime(min, max) => self.start_time = Some((*min, *max)),
            Declaration::Zone(name, nodes) => self
                .zones
                .extend(nodes.iter().map(|id| (id.value, name.value))),
            Declaration::Latency(zones, time) => {
                let zones = zones.as_ref().map(|[a, b]| [a.value, b.value]);
                self.latencies.push((zones, *time));
            }
            Declaration::Pedantic => self.is_pedantic = true,
            Declaration::FormatSeed(seed) => self.format_seed = Some(*seed),
            Declaration::Seed(seed) => self.seed = *seed,
            Declaration::Controllers(nodes) => self.controllers = ids(nodes),
            Declaration::Observers(nodes) => {
                self.observers.extend(nodes.iter().map(|node| node.value));
            }
            Declaration::Brokers(nodes) => self.brokers = ids(nodes),
            Declaration::Release(release) => {
                self.bind(*release);
                self.release = *release;
            }
            Declaration::Quorum(kind) => self.quorum = *kind,
            Declaration::Clock(ms) => self.clock_ms = *ms,
            Declaration::RandomDelays => self.delays = Delays::Random,
            Declaration::SmallAppends(records) => self.small_appends = Some(*records),
            Declaration::Wire(wire) => self.wire = *wire,
            Declaration::With(bug) => bugs.push((BugChange::With, bug.value.clone())),
            Declaration::Without(bug) => bugs.push((BugChange::Without, bug.value.clone())),
            Declaration::Set { node, key, .. } | Declaration::Unset { node, key } => {
                self.properties.push(SetProperty {
                    node: node.as_ref().and_then(|node| node.value.id()),
                    key: key.value.clone(),
                    value: match declaration {
                        Declaration::Set { value, .. } => Some(value.clone()),
                        _ => None,
                    },
                    span: span.clone(),
                });
            }
        }
    }

    /// All nodes, voters first.
    pub fn nodes(&self) -> Vec<NodeId> {
        let brokers = self.brokers.iter().filter(|id| self.is_only_broker(**id));
        let controllers = self.controllers.iter().chain(&self.observers);
        controllers.chain(brokers).copied().collect()
    }

    fn is_only_broker(&self, node: NodeId) -> bool {
        self.brokers.contains(&node)
            && !self.controllers.contains(&node)
            && !self.observers.contains(&node)
    }

    /// The release of a process: the forced release, or else the release in the command, or else the default.
    pub fn process_release(&self, explicit_release: Option<Release>) -> Release {
        self.tool_release(self.forced_release.or(explicit_release))
    }

    /// The release of the storage tool: that in the command, or else the default, with the jars that are bound to its name.
    pub fn tool_release(&self, explicit_release: Option<Release>) -> Release {
        let release = explicit_release.unwrap_or(self.release);
        let is_bound =
            |build: &Release| release.runner().is_none() && build.name() == release.name();
        let mut builds = self.jar_releases.iter().copied();
        builds.find(is_bound).unwrap_or(release)
    }

    /// Whether a declaration or an option adds or removes a known bug, or changes a rule.
    pub(super) fn changes_rules(&self) -> bool {
        !self.declared_bugs.is_empty()
            || !self.forced_bugs.is_empty()
            || !self.changes.is_empty()
            || !self.variation.varied.is_empty()
    }

    /// The rules of a release, after applying the declared and overridden known bugs.
    pub(super) fn rules_with_bugs(&self, release: Release) -> Rules {
        thread_local!(static CACHE: RecentResults<Rules> = const { RecentResults::new() });
        let build = || {
            let declared = self.declared_bugs.iter();
            let rules = declared.fold(release.rules(), |rules, (change, bug)| match change {
                BugChange::With => rules.with(bug).unwrap_or(rules),
                BugChange::Without => remove_bug(&rules, bug).unwrap_or(rules),
            });
            Ok::<_, Infallible>(self.forced_bugs.apply_to(rules.clone()).unwrap_or(rules))
        };
        // Real jars bypass the cache, because they can share a name with a modelled release. Their rules must still refer to the jars.
        let Ok(rules) = if release.runs_on_jars() {
            build().map(|mut rules| {
                rules.release = release;
                rules
            })
        } else {
            CACHE.with(|recent| recent.get_or_try_compute(&self.rules_key(release), build))
        };
        rules
    }

    /// The rules of a release, after applying the declared and overridden known bugs, the variation, and the rule changes.
    pub fn rules(&self, release: Release) -> Rules {
        let mut rules = self.rules_with_bugs(release);
        rules.vary(&self.variation);
        for change in &self.changes {
            let before = rules.clone();
            change(&mut rules);
            // Keep the rule for deleting the legacy bootstrap file consistent with the rule for writing it.
            rules.align_deletion(&before);
        }
        rules
    }

    /// Checks that the `RULE=BEHAVIOUR` overrides are valid for a release. Skips the check if `forced_bugs` removes such an override.
    pub(crate) fn check_rules(&self, release: Release, span: &Span) -> Result<(), Problem> {
        let declared = self.declared_bugs.iter().map(|(_, id)| id);
        let mut added = declared.chain(&self.forced_bugs.with);
        let has_removed_override = self.forced_bugs.without.iter().any(|id| id.contains('='));
        if has_removed_override || !added.any(|id| id.contains('=')) {
            return Ok(());
        }
        let hint = "`with` and --rule change every release; --with RELEASE+RULE=BEHAVIOUR changes only that one";
        self.rules(release)
            .check()
            .map_err(|error| Problem::new(span.clone(), error.to_string()).with_suggestion(hint))
    }

    /// The cache key for the rules of a release and its known bugs, before any variation or change.
    fn rules_key(&self, release: Release) -> Vec<u8> {
        let mut key = Vec::with_capacity(512);
        push_length_prefixed(&mut key, release.name());
        let declared = self
            .declared_bugs
            .iter()
            .map(|(change, bug)| (*change, bug));
        let BugOverrides { with, without } = &self.forced_bugs;
        let with = with.iter().map(|bug| (BugChange::With, bug));
        let without = without.iter().map(|bug| (BugChange::Without, bug));
        for (change, bug) in declared.chain(with).chain(without) {
            key.push(change as u8);
            push_length_prefixed(&mut key, bug);
        }
        key
    }

    /// Parses a configuration. The result is cached, because all runs of a seed sweep share a few configurations.
    pub(super) fn parse_config(
        &self,
        release: Release,
        lines: BTreeMap<String, String>,
    ) -> Result<ServerConfig, ConfigError> {
        thread_local!(static CACHE: RecentResults<ServerConfig> = const { RecentResults::new() });
        if !self.changes.is_empty()
            || self.variation != Variation::default()
            || release.runs_on_jars()
        {
            return ServerConfig::parse(&self.rules(release), lines);
        }
        let mut key = self.rules_key(release);
        key.push(u8::MAX);
        for text in lines.iter().flat_map(|(key, value)| [key, value]) {
            push_length_prefixed(&mut key, text);
        }
        CACHE.with(|recent| {
            recent.get_or_try_compute(&key, || ServerConfig::parse(&self.rules(release), lines))
        })
    }

    /// The `server.properties` of a node.
    pub fn properties_of(&self, node: NodeId) -> BTreeMap<String, String> {
        // A controller that is not a static voter must not have the list of voters.
        let quorum = if self.observers.contains(&node) {
            QuorumKind::Dynamic
        } else {
            self.quorum
        };
        let mut entries = properties(node, &self.controllers, quorum);
        if self.brokers.contains(&node) {
            let listener = format!("PLAINTEXT://node-{node}:{BROKER_PORT}");
            let (roles, listeners) = if self.is_only_broker(node) {
                ("broker", listener)
            } else {
                (
                    "broker,controller",
                    format!("{listener},{}", entries["listeners"]),
                )
            };
            entries.insert("process.roles".to_owned(), roles.to_owned());
            entries.insert("listeners".to_owned(), listeners);
        }
        for property in self.declared_properties(node) {
            match &property.value {
                Some(value) => entries.insert(property.key.clone(), value.clone()),
                None => entries.remove(&property.key),
            };
        }
        entries
    }

    fn declared_properties(&self, node: NodeId) -> impl Iterator<Item = &SetProperty> {
        let all = self.properties.iter();
        all.filter(move |property| property.node.is_none_or(|target| target == node))
    }

    /// Whether any declaration enables auto-join, with which controllers request voter changes themselves.
    pub(super) fn has_auto_join(&self) -> bool {
        let enables_auto_join = |property: &SetProperty| {
            property.key == "controller.quorum.auto.join.enable"
                && property.value.as_deref() == Some("true")
        };
        self.properties.iter().any(enables_auto_join)
    }

    /// The span of the declaration with the longest key that is involved in an error, or else of the last declaration.
    fn error_span(&self, node: NodeId, is_involved: impl Fn(&str) -> bool) -> Span {
        let declared = self.declared_properties(node);
        let involved = declared.filter(|property| is_involved(&property.key));
        // If several keys have the same length, the last one is used.
        let culprit = involved.max_by_key(|property| property.key.len());
        culprit.map_or(self.span.clone(), |property| property.span.clone())
    }

    /// A node's `server.properties`, as parsed by `release`.
    ///
    /// # Errors
    ///
    /// Fails if Kafka would refuse them.
    pub fn config(&self, node: NodeId, release: Release) -> Result<NodeConfig, Problem> {
        let lines = self.properties_of(node);
        let server = self.parse_config(release, lines).map_err(|error| {
            let shown = scenario::secrets::output_without_secrets(&error.to_string());
            let message = format!("node {node} cannot be configured: {shown}");
            Problem::new(self.error_span(node, |key| error.involves(key)), message)
        })?;
        if !server.has_role(ProcessRole::Controller) && !self.brokers.contains(&node) {
            let message =
                format!("node {node} is not a controller, and is not among the `brokers`");
            let problem =
                Problem::new(self.error_span(node, |key| key == "process.roles"), message);
            return Err(problem.with_suggestion(format!(
                "declare it with `brokers {node}`, or let process.roles name controller"
            )));
        }
        Ok(NodeConfig::new(server).with_small_appends(self.small_appends))
    }
}

fn push_length_prefixed(key: &mut Vec<u8>, text: &str) {
    key.extend(text.len().to_le_bytes());
    key.extend(text.as_bytes());
}
