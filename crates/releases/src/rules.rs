//! All rules of one release, including its active quirks.

use std::collections::BTreeMap;

use records::feature::FeatureTable;

use crate::{
    BootstrapRules, ConfigRules, ControllerRules, ListenerRules, LoaderRules, Mutant, Mutants,
    QUIRKS, Quirk, RaftRules, Release, ReplicationRules, RuleRow, RuleSet, SafeguardRules,
    StorageRules, UnknownQuirk,
};

/// The behaviour of a release, grouped by component. A process reads these rules at its start, and they do not change
/// during its life.
#[derive(Clone, Debug)]
pub struct Rules {
    /// The release to which these rules belong.
    pub release: Release,
    /// The levels of metadata.version and of other features that the release knows.
    pub features: &'static FeatureTable,
    /// Reading of configurations.
    pub config: ConfigRules,
    /// The storage tool.
    pub storage: StorageRules,
    /// The source of bootstrap records.
    pub bootstrap: BootstrapRules,
    /// Elections, replication and files of raft.
    pub raft: RaftRules,
    /// Callbacks of listeners.
    pub listener: ListenerRules,
    /// The quorum controller.
    pub controller: ControllerRules,
    /// Brokers, topics and partitions.
    pub replication: ReplicationRules,
    /// The metadata loader and the snapshot generator.
    pub loader: LoaderRules,
    /// Steps and checks that Kafka once lacked.
    pub safeguards: SafeguardRules,
    quirks: BTreeMap<&'static str, &'static Quirk>,
    /// Planted bugs, which no release has.
    pub mutants: Mutants,
    /// How long a leader may delay the response to a fetch, in ms. Every server has 500; only Kafka's tests choose another time
    /// (`4.4:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java`).
    pub max_fetch_wait_ms: i32,
}

impl Rules {
    /// The rules of a rule set without any quirk. `release` is the name for them.
    fn plain(release: Release, rule_set: RuleSet) -> Self {
        Rules {
            release,
            features: FeatureTable::of(rule_set.line()),
            config: ConfigRules::of(rule_set),
            storage: StorageRules::of(rule_set),
            bootstrap: BootstrapRules::of(rule_set),
            raft: RaftRules::of(rule_set),
            listener: ListenerRules::of(rule_set),
            controller: ControllerRules::of(rule_set),
            replication: ReplicationRules::of(rule_set),
            loader: LoaderRules::of(rule_set),
            safeguards: SafeguardRules::of(rule_set),
            quirks: BTreeMap::new(),
            mutants: Mutants::default(),
            max_fetch_wait_ms: 500,
        }
    }

    /// The rules of a release with its own quirks.
    pub fn of(release: Release) -> Self {
        let own = QUIRKS
            .iter()
            .filter(|quirk| quirk.is_in(release))
            .map(|quirk| (quirk.id, quirk))
            .collect();
        Self::plain(release, release.rule_set()).rebuilt(own)
    }

    fn rebuilt(&self, quirks: BTreeMap<&'static str, &'static Quirk>) -> Self {
        let mut rules = Self::plain(self.release, self.release.rule_set());
        for quirk in quirks.values() {
            (quirk.apply)(&mut rules);
        }
        rules.quirks = quirks;
        rules.mutants = self.mutants;
        rules.max_fetch_wait_ms = self.max_fetch_wait_ms;
        rules
    }

    /// Whether this mutant is planted.
    #[inline]
    pub fn has(&self, mutant: Mutant) -> bool {
        self.mutants.has(mutant)
    }

    /// The same rules with an additional quirk or mutant. If it is already active, nothing changes.
    pub fn with(&self, quirk: &str) -> Result<Self, UnknownQuirk> {
        if let Some(mutant) = Mutant::named(quirk) {
            let mut rules = self.clone();
            rules.mutants.plant(mutant);
            return Ok(rules);
        }
        let quirk = Quirk::named(quirk)?;
        let mut quirks = self.quirks.clone();
        quirks.insert(quirk.id, quirk);
        Ok(self.rebuilt(quirks))
    }

    /// The same rules without this quirk or mutant. If it is not active, nothing changes.
    pub fn without(&self, quirk: &str) -> Result<Self, UnknownQuirk> {
        if let Some(mutant) = Mutant::named(quirk) {
            let mut rules = self.clone();
            rules.mutants.remove(mutant);
            return Ok(rules);
        }
        let mut quirks = self.quirks.clone();
        quirks.remove(Quirk::named(quirk)?.id);
        Ok(self.rebuilt(quirks))
    }

    /// The id of a quirk or mutant that [`Self::with`] accepts.
    pub fn known_bug(given: &str) -> Result<&'static str, UnknownQuirk> {
        match Mutant::named(given) {
            Some(mutant) => Ok(mutant.name()),
            None => Quirk::named(given).map(|quirk| quirk.id),
        }
    }

    /// The active quirks, ordered by number.
    pub fn quirks(&self) -> impl Iterator<Item = &'static Quirk> + '_ {
        self.quirks.values().copied()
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

impl Release {
    /// The rules of this release with its own quirks.
    pub fn rules(self) -> Rules {
        Rules::of(self)
    }
}
