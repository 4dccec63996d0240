//! All rules (Kafka behaviours that vary by release) of one release, including its active known bugs.

use std::collections::BTreeMap;

use records::feature::FeatureTable;

use crate::{
    BootstrapRules, BugProperty, ConfigRules, ControllerRules, Harm, ListenerRules, LoaderRules,
    Mutant, Mutants, RaftRules, Release, ReplicationRules, RuleChange, RuleRow, SafeguardRules,
    StorageRules,
};

/// The behaviour of a release, grouped by component. A process reads these rules once, at startup.
#[derive(Clone, Debug)]
pub struct Rules {
    pub release: Release,
    /// The levels of metadata.version and of other features that the release knows.
    pub features: &'static FeatureTable,
    /// The parsing and validation of `server.properties`.
    pub config: ConfigRules,
    pub storage: StorageRules,
    /// The source of bootstrap records.
    pub bootstrap: BootstrapRules,
    /// Raft's elections, log replication and storage.
    pub raft: RaftRules,
    pub listener: ListenerRules,
    pub controller: ControllerRules,
    /// Brokers, topics and partitions.
    pub replication: ReplicationRules,
    /// The metadata loader and the snapshot generator.
    pub loader: LoaderRules,
    /// Steps and checks whose absence is a known Kafka bug.
    pub safeguards: SafeguardRules,
    pub(crate) active_bugs: BTreeMap<&'static str, &'static KnownBug>,
    /// The known bugs that [`Self::with`] has named, even if the release has them already.
    pub(crate) injected_bugs: Vec<&'static KnownBug>,
    /// The rule overrides of a custom release that [`Self::without`] has switched off.
    pub(crate) disabled_changes: Vec<RuleChange>,
    /// Artificial bugs that no release has, injected to test the invariant checkers.
    pub mutants: Mutants,
    /// How long a leader may delay the response to a fetch, in ms. It is 500 except in Kafka's tests
    /// (`4.4:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java`).
    pub max_fetch_wait_ms: i32,
}

impl Rules {
    /// The rules of the release's minor version, without known bugs or patch-release differences.
    pub(crate) fn without_bugs(release: Release) -> Self {
        let rule_set = release.rule_set();
        Rules {
            release,
            features: release.features(),
            config: ConfigRules::of(rule_set),
            storage: StorageRules::of(rule_set),
            bootstrap: BootstrapRules::of(rule_set),
            raft: RaftRules::of(rule_set),
            listener: ListenerRules::of(rule_set),
            controller: ControllerRules::of(rule_set),
            replication: ReplicationRules::of(rule_set),
            loader: LoaderRules::of(rule_set),
            safeguards: SafeguardRules::of(rule_set),
            active_bugs: BTreeMap::new(),
            injected_bugs: Vec::new(),
            disabled_changes: Vec::new(),
            mutants: Mutants::default(),
            max_fetch_wait_ms: 500,
        }
    }

    pub(crate) fn rebuild_with_bugs(
        &self,
        active_bugs: BTreeMap<&'static str, &'static KnownBug>,
    ) -> Self {
        let mut rules = Self::without_bugs(self.release);
        // If two bugs set the same rule, the injected one takes precedence.
        let mut bugs: Vec<_> = active_bugs.values().collect();
        bugs.sort_by_key(|bug| !bug.affects.contains(&self.release.base()));
        for bug in bugs {
            (bug.apply)(&mut rules);
        }
        rules.active_bugs = active_bugs;
        rules.injected_bugs.clone_from(&self.injected_bugs);
        rules.mutants = self.mutants;
        rules.disabled_changes.clone_from(&self.disabled_changes);
        rules.max_fetch_wait_ms = self.max_fetch_wait_ms;
        rules
    }

    /// Applies the rule overrides of a custom release, except those that are disabled or whose rule an active known bug sets.
    pub(crate) fn apply_changes(&mut self) {
        let mut changes = self.release.changes().to_vec();
        changes.retain(|change| {
            !self.disabled_changes.contains(change)
                && self.active_bugs().all(|bug| !change.targets(bug.field))
        });
        if changes.is_empty() {
            return;
        }
        let original = self.clone();
        for change in changes {
            self.config.apply(change);
            self.storage.apply(change);
            self.bootstrap.apply(change);
            self.raft.apply(change);
            self.listener.apply(change);
            self.controller.apply(change);
            self.replication.apply(change);
            self.loader.apply(change);
            self.safeguards.apply(change);
        }
        // Two rules describe the deletion of `bootstrap.checkpoint`. If one has changed, the other must follow.
        self.align_deletion(&original);
    }

    /// Whether this mutant is injected.
    #[inline]
    pub fn has(&self, mutant: Mutant) -> bool {
        self.mutants.has(mutant)
    }

    /// The active known bugs, ordered by id.
    pub fn active_bugs(&self) -> impl Iterator<Item = &'static KnownBug> + '_ {
        self.active_bugs.values().copied()
    }

    /// All rules with the behaviour that applies, grouped by component.
    pub fn rows(&self) -> Vec<RuleRow> {
        [
            self.config.rows(),
            self.storage.rows(),
            self.bootstrap.rows(),
            self.raft.rows(),
            self.listener.rows(),
            self.controller.rows(),
            self.replication.rows(),
            self.loader.rows(),
            self.safeguards.rows(),
        ]
        .concat()
    }
}

/// A known bug of some releases. It sets one field of the rules to its buggy behaviour. Each is a constant, such as
/// [`KnownBug::KAFKA_20839`].
#[derive(Clone, Copy)]
pub struct KnownBug {
    /// The JIRA key, such as `KAFKA-20839`, or a name if there is no ticket.
    pub id: &'static str,
    pub affects: &'static [Release],
    /// The affected rule, as `component.field`.
    pub field: &'static str,
    /// What goes wrong, and the events that lead to it.
    pub summary: &'static str,
    /// What the bug costs an operator at worst.
    pub harm: Harm,
    /// The location in Kafka's source.
    pub source: &'static str,
    /// A scenario in the repository that shows the bug, if there is one.
    pub scenario: Option<&'static str>,
    /// How an operator meets the bug. Unless an upgrade has a trigger of its own, this is the summary.
    pub precondition: &'static str,
    /// What an operator can do; `None` if no workaround is recorded.
    pub workaround: Option<&'static str>,
    pub(crate) properties: &'static [BugProperty],
    pub(crate) apply: fn(&mut Rules),
}

impl PartialEq for KnownBug {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl Eq for KnownBug {}

impl std::fmt::Display for KnownBug {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.id)
    }
}

impl std::fmt::Debug for KnownBug {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.id)
    }
}
