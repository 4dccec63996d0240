//! Looks up known Kafka bugs, and enables or disables them in the [`Rules`] of a release.

mod patches;

use std::collections::BTreeMap;
use std::sync::LazyLock;

pub use patches::{PATCHES, Patch};

use crate::controller_bugs::CONTROLLER_BUGS;
use crate::early_bugs::EARLY_BUGS;
use crate::found_bugs::FOUND_BUGS;
use crate::published_bugs::PUBLISHED_BUGS;
use crate::raft_bugs::RAFT_BUGS;
pub use crate::rules::KnownBug;
use crate::{BugProperty, Mutant, Release, RuleChange, Rules, mutant};

const TABLES: [&[KnownBug]; 5] = [
    PUBLISHED_BUGS,
    FOUND_BUGS,
    EARLY_BUGS,
    CONTROLLER_BUGS,
    RAFT_BUGS,
];

const BUG_COUNT: usize = PUBLISHED_BUGS.len()
    + FOUND_BUGS.len()
    + EARLY_BUGS.len()
    + CONTROLLER_BUGS.len()
    + RAFT_BUGS.len();

/// All known bugs.
pub const KNOWN_BUGS: &[KnownBug] = &{
    let mut all = [PUBLISHED_BUGS[0]; BUG_COUNT];
    let (mut tables, mut free): (&[&[KnownBug]], &mut [KnownBug]) = (&TABLES, &mut all);
    while let [table, later @ ..] = tables {
        let (part, rest) = free.split_at_mut(table.len());
        part.copy_from_slice(table);
        (tables, free) = (later, rest);
    }
    all
};

/// There is no known bug with this name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub struct UnknownBug {
    /// The name that the user entered.
    pub given: String,
    /// The known bug with the most similar name.
    pub nearest: &'static str,
}

impl UnknownBug {
    /// A hint if the name looks like a mutant (an artificial bug), but this build has no mutants.
    pub fn hint(&self) -> Option<&'static str> {
        (!mutant::ENABLED && self.given.to_uppercase().starts_with("MUTANT-"))
            .then_some("this build has no mutants; build kraftsim with the feature `mutants`")
    }

    fn message(&self) -> String {
        // A name with `+` is meant as a custom release, and one with `=` as a rule change.
        if self.given.contains('+')
            && let Err(error) = self.given.parse::<Release>()
        {
            return error.to_string();
        }
        match self.given.parse::<RuleChange>() {
            Err(error) if self.given.contains('=') => error.to_string(),
            _ => format!(
                "unknown bug `{}`: {}",
                self.given,
                self.hint()
                    .map_or_else(|| self.alternatives(), str::to_owned)
            ),
        }
    }

    fn alternatives(&self) -> String {
        let known: Vec<&str> = KNOWN_BUGS.iter().map(|bug| bug.id).collect();
        format!(
            "did you mean {}? Known bugs are {}",
            self.nearest,
            known.join(", ")
        )
    }
}

impl KnownBug {
    /// Whether the bug has this property.
    pub fn has(&self, property: BugProperty) -> bool {
        self.properties.contains(&property)
    }

    /// Whether the bug is a minor defect that loses no data. Only a scenario that declares `pedantic` reports it.
    pub fn is_pedantic(&self) -> bool {
        self.properties.contains(&BugProperty::Pedantic)
    }

    /// Whether the bug needs faults that random runs do not inject. A search for the cause of a failure skips such a bug,
    /// because disabling it changes the timing and could hide the failure by chance.
    pub fn is_outside_fault_model(&self) -> bool {
        self.properties.contains(&BugProperty::OutsideFaultModel)
    }

    /// Whether the bug only causes a delay. Disabling it shifts all later events, so a changed outcome does not implicate the bug.
    pub fn only_delays(&self) -> bool {
        self.properties.contains(&BugProperty::OnlyDelays)
    }

    /// Whether the fix changes the schedule of most runs, so that a failure can disappear with it by coincidence. The other fixes
    /// change a run only from the moment at which it reaches the bug.
    pub fn changes_most_runs(&self) -> bool {
        self.only_delays()
            || self.is_outside_fault_model()
            || self.affects.is_empty()
            || self.properties.contains(&BugProperty::ChangesMostRuns)
    }

    /// Finds a known bug by its name, in any letter case. The number of a ticket, such as `20839`, is also accepted.
    pub fn named(name: &str) -> Result<&'static KnownBug, UnknownBug> {
        let id = name.to_ascii_uppercase();
        let bug = KNOWN_BUGS
            .iter()
            .find(|bug| bug.id == id || bug.id.strip_prefix("KAFKA-") == Some(&id));
        bug.ok_or_else(|| UnknownBug {
            given: name.to_owned(),
            nearest: crate::release::nearest(&id, KNOWN_BUGS.iter().map(|bug| bug.id)),
        })
    }

    /// Whether the bug is built into `release`: it affects the base release, and no rule override replaces the buggy behaviour. An
    /// override can also add some bugs, by selecting their behaviour.
    pub fn is_in(&self, release: Release) -> bool {
        let overrides_bug = |change: &RuleChange| {
            change.targets(self.field) && !change.is_active_in(&release.base().rules())
        };
        let changes = release.changes();
        self.affects.contains(&release.base()) && !changes.iter().any(overrides_bug)
            || changes
                .iter()
                .any(|change| self.is_added_by(*change, release))
    }

    /// Whether `change` adds this bug to `release`, by selecting the behaviour that the bug has there.
    fn is_added_by(&self, change: RuleChange, release: Release) -> bool {
        change.targets(self.field) && self.has(BugProperty::ComesWithRule) && {
            let mut rules = Rules::without_bugs(release);
            (self.apply)(&mut rules);
            change.is_active_in(&rules)
        }
    }
}

impl Release {
    /// The rules of this release with its own known bugs.
    pub fn rules(self) -> Rules {
        Rules::of(self)
    }

    /// Whether a real controller of this release retries a registration that timed out (the fix of KAFKA-20247). A simulated
    /// controller retries in every release unless that bug is injected, because saved scenarios rely on the retry.
    #[doc(hidden)]
    pub fn retries_registration(self) -> bool {
        self.base() > Release::V4_2_0
    }
}

impl Rules {
    /// The rules of a release with its own known bugs.
    pub fn of(release: Release) -> Self {
        static PUBLISHED: LazyLock<Vec<Rules>> =
            LazyLock::new(|| Release::ALL.map(Rules::build).into());
        let published = PUBLISHED.iter().find(|rules| rules.release == release);
        published.map_or_else(|| Self::build(release), Rules::clone)
    }

    fn build(release: Release) -> Self {
        let bugs = KNOWN_BUGS
            .iter()
            .filter(|bug| bug.is_in(release))
            .map(|bug| (bug.id, bug))
            .collect();
        Self::without_bugs(release).with_bugs(bugs)
    }

    /// Rebuilds the rules from these known bugs, the release's rule overrides and its [`PATCHES`], in descending order of precedence.
    fn with_bugs(&self, active_bugs: BTreeMap<&'static str, &'static KnownBug>) -> Self {
        let mut rules = self.rebuild_with_bugs(active_bugs);
        for patch in PATCHES
            .iter()
            .filter(|patch| patch.release == self.release.base())
        {
            if rules.active_bugs().all(|bug| bug.field != patch.field) {
                (patch.apply)(&mut rules);
            }
        }
        rules.apply_changes();
        rules
    }

    /// Enables or disables a rule override. A disabled one is listed in `disabled_changes`, and stays in the custom release's name.
    fn with_change(&self, change: RuleChange, is_enabled: bool) -> Self {
        let mut rules = self.clone();
        rules.disabled_changes.retain(|other| *other != change);
        if is_enabled {
            rules.release = rules.release.with_rule(change);
        } else if rules.release.changes().contains(&change) {
            rules.disabled_changes.push(change);
        } else {
            return rules;
        }
        let (release, mut active_bugs) = (rules.release, self.active_bugs.clone());
        if is_enabled {
            active_bugs.retain(|_, bug| !change.targets(bug.field) || bug.is_in(release));
            let added = KNOWN_BUGS
                .iter()
                .filter(|bug| bug.is_added_by(change, release));
            active_bugs.extend(added.map(|bug| (bug.id, bug)));
        } else {
            active_bugs.retain(|_, bug| !bug.is_added_by(change, release));
            let restored = KNOWN_BUGS
                .iter()
                .filter(|bug| change.targets(bug.field) && bug.is_in(release.base()));
            active_bugs.extend(restored.map(|bug| (bug.id, bug)));
        }
        rules.with_bugs(active_bugs)
    }

    /// The same rules with an additional known bug, mutant or [`RuleChange`]. If it is already active, nothing changes.
    /// If `bug` is the name of a custom release with the same base release, all of its rule changes are added.
    pub fn with(&self, bug: &str) -> Result<Self, UnknownBug> {
        self.with_enabled(bug, true)
    }

    /// The same rules without this known bug, mutant or [`RuleChange`]. If it is not active, nothing changes.
    pub fn without(&self, bug: &str) -> Result<Self, UnknownBug> {
        self.with_enabled(bug, false)
    }

    fn with_enabled(&self, name: &str, is_enabled: bool) -> Result<Self, UnknownBug> {
        if let Ok(change) = name.parse() {
            return Ok(self.with_change(change, is_enabled));
        }
        let mut rules = self.clone();
        if let Some(custom) = parse_custom_release(name) {
            if !is_enabled || custom.base() == self.release.base() {
                for change in custom.changes() {
                    rules = rules.with_change(*change, is_enabled);
                }
            }
            return Ok(rules);
        }
        if let Some(mutant) = Mutant::named(name) {
            rules.mutants.set(mutant, is_enabled);
            return Ok(rules);
        }
        let bug = KnownBug::named(name)?;
        if is_enabled {
            rules.active_bugs.insert(bug.id, bug);
            rules.injected_bugs.push(bug);
        } else {
            rules.active_bugs.remove(bug.id);
            let changes = self.release.changes().iter();
            rules
                .disabled_changes
                .extend(changes.filter(|change| bug.is_added_by(**change, self.release)));
        }
        Ok(rules.with_bugs(rules.active_bugs.clone()))
    }

    /// Returns the canonical id for `name`: a known bug, a mutant or a rule change, as [`Self::with`] accepts them.
    pub fn known_bug(name: &str) -> Result<&'static str, UnknownBug> {
        if let Ok(change) = name.parse::<RuleChange>() {
            return Ok(change.id());
        }
        if let Some(custom) = parse_custom_release(name) {
            return Ok(custom.name());
        }
        match Mutant::named(name) {
            Some(mutant) => Ok(mutant.name()),
            None => KnownBug::named(name).map(|bug| bug.id),
        }
    }
}

/// Parses a custom release, `BASE+RULE=BEHAVIOUR…`; `None` for any other text.
fn parse_custom_release(name: &str) -> Option<Release> {
    name.contains('+').then(|| name.parse().ok())?
}
