//! Known bugs: deviations of some releases, which can also be added to any other release.

mod patches;

use std::collections::BTreeMap;

use crate::RuleChange;
use crate::early_bugs::EARLY_BUGS;
use crate::found_bugs::FOUND_BUGS;
use crate::published_bugs::PUBLISHED_BUGS;
use crate::{Mutant, Release, Rules, mutant};

pub use crate::rules::Quirk;
pub use patches::{PATCHES, Patch};

/// All quirks: those of the simulated releases, those that kraftsim found, and those of early releases.
pub const QUIRKS: &[Quirk] = &{
    let mut all = [PUBLISHED_BUGS[0]; PUBLISHED_BUGS.len() + FOUND_BUGS.len() + EARLY_BUGS.len()];
    let (published, rest) = all.split_at_mut(PUBLISHED_BUGS.len());
    let (found, early) = rest.split_at_mut(FOUND_BUGS.len());
    published.copy_from_slice(PUBLISHED_BUGS);
    found.copy_from_slice(FOUND_BUGS);
    early.copy_from_slice(EARLY_BUGS);
    all
};

/// There is no quirk with this name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.text())]
pub struct UnknownQuirk {
    /// The given name.
    pub given: String,
    /// The quirk with the most similar name.
    pub nearest: &'static str,
}

impl UnknownQuirk {
    /// The reason, if the name may be right and only this build lacks it.
    pub fn hint(&self) -> Option<&'static str> {
        (!mutant::ENABLED && self.given.to_uppercase().starts_with("MUTANT-"))
            .then_some("this build has no mutants; build kraftsim with the feature `mutants`")
    }

    fn text(&self) -> String {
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
        let known: Vec<&str> = QUIRKS.iter().map(|quirk| quirk.id).collect();
        format!(
            "did you mean {}? Known bugs are {}",
            self.nearest,
            known.join(", ")
        )
    }
}

/// Bugs that only delay something.
const DELAYS: [&str; 3] = ["KAFKA-14145", "KAFKA-19354", "SILENT-LEADER"];

/// Bugs that need faults outside of the fault contract of random runs.
const OUTSIDE_THE_CONTRACT: [&str; 3] = ["CLOCK-GOES-BACK", "SILENT-LEADER", "UNSYNCED-TAIL"];

/// Bugs that only the pedantic checks report.
const PEDANTIC: [&str; 4] = ["KAFKA-20895", "KAFKA-20914", "KAFKA-21252", "KAFKA-21657"];

impl Quirk {
    /// Whether the bug fails only a run that declares `pedantic`. Other searches do not remove it, which would change their seeds.
    pub fn is_pedantic(&self) -> bool {
        PEDANTIC.contains(&self.id)
    }

    /// Whether the bug harms only runs that leave the fault contract. Its fix changes the timing of many other runs, too. Searches
    /// therefore do not remove such a bug: a run that then holds would mostly hold by luck.
    pub fn is_outside_the_contract(&self) -> bool {
        OUTSIDE_THE_CONTRACT.contains(&self.id)
    }

    /// Whether the bug only delays something. Without it, every later event happens at another time. If a run then ends
    /// differently, this does not show that the bug was the cause.
    pub fn only_delays(&self) -> bool {
        DELAYS.contains(&self.id)
    }

    /// Finds a quirk by its name. `kafka-20839` and `20839` are also accepted.
    pub fn named(given: &str) -> Result<&'static Quirk, UnknownQuirk> {
        let wanted = given.to_ascii_uppercase();
        let found = QUIRKS
            .iter()
            .find(|quirk| quirk.id == wanted || quirk.id.strip_prefix("KAFKA-") == Some(&wanted));
        found.ok_or_else(|| UnknownQuirk {
            given: given.to_owned(),
            nearest: crate::release::nearest(&wanted, QUIRKS.iter().map(|quirk| quirk.id)),
        })
    }

    /// Whether a release itself has the bug.
    pub fn is_in(&self, release: Release) -> bool {
        let replaces = |change: &RuleChange| {
            change.is_of(self.field) && !change.is_in_force(&release.base().rules())
        };
        self.affects.contains(&release.base()) && !release.changes().iter().any(replaces)
    }
}

impl Release {
    /// Whether the published jars have the fix of KAFKA-20247. The models all have it, so that stored scenarios keep their results.
    #[doc(hidden)]
    pub fn retries_registration(self) -> bool {
        self.base() > Release::V4_2_0
    }
}

impl Rules {
    /// The rules of a release with its own quirks.
    pub fn of(release: Release) -> Self {
        let own = QUIRKS
            .iter()
            .filter(|quirk| quirk.is_in(release))
            .map(|quirk| (quirk.id, quirk))
            .collect();
        Self::plain(release, release.rule_set()).with_quirks(own)
    }

    /// The rules of the same release with its patches and these quirks. A quirk overrules a patch.
    fn with_quirks(&self, quirks: BTreeMap<&'static str, &'static Quirk>) -> Self {
        let mut rules = self.rebuilt(quirks);
        for patch in PATCHES
            .iter()
            .filter(|patch| patch.release == self.release.base())
        {
            if rules.quirks().all(|quirk| quirk.field != patch.field) {
                (patch.apply)(&mut rules);
            }
        }
        rules.apply_changes();
        rules
    }

    /// Switches the change of a rule on, or off. The release keeps its name in the second case, so that runs can be compared.
    fn switched(&self, change: RuleChange, is_on: bool) -> Self {
        let mut rules = self.clone();
        rules.suspended.retain(|suspended| *suspended != change);
        if is_on {
            rules.release = rules.release.with_rule(change);
        } else if rules.release.changes().contains(&change) {
            rules.suspended.push(change);
        } else {
            return rules;
        }
        let (mut quirks, holder) = (
            self.quirks.clone(),
            if is_on {
                rules.release
            } else {
                rules.release.base()
            },
        );
        quirks.retain(|_, bug| !is_on || !change.is_of(bug.field) || bug.is_in(holder));
        let own = QUIRKS
            .iter()
            .filter(|bug| !is_on && change.is_of(bug.field) && bug.is_in(holder));
        quirks.extend(own.map(|bug| (bug.id, bug)));
        rules.with_quirks(quirks)
    }

    /// The same rules with an additional quirk, mutant or [`RuleChange`]. If it is already active, nothing changes.
    /// The name of a custom release adds its changes, but only to the rules of its base.
    pub fn with(&self, quirk: &str) -> Result<Self, UnknownQuirk> {
        if let Ok(change) = quirk.parse() {
            return Ok(self.switched(change, true));
        }
        if let Some(custom) = custom(quirk) {
            let changes = custom
                .changes()
                .iter()
                .filter(|_| custom.base() == self.release.base());
            return Ok(changes.fold(self.clone(), |rules, change| rules.switched(*change, true)));
        }
        if let Some(mutant) = Mutant::named(quirk) {
            let mut rules = self.clone();
            rules.mutants.plant(mutant);
            return Ok(rules);
        }
        let quirk = Quirk::named(quirk)?;
        let mut quirks = self.quirks.clone();
        quirks.insert(quirk.id, quirk);
        Ok(self.with_quirks(quirks))
    }

    /// The same rules without this quirk, mutant or [`RuleChange`]. If it is not active, nothing changes.
    pub fn without(&self, quirk: &str) -> Result<Self, UnknownQuirk> {
        if let Ok(change) = quirk.parse() {
            return Ok(self.switched(change, false));
        }
        if let Some(custom) = custom(quirk) {
            return Ok(custom
                .changes()
                .iter()
                .fold(self.clone(), |rules, change| rules.switched(*change, false)));
        }
        if let Some(mutant) = Mutant::named(quirk) {
            let mut rules = self.clone();
            rules.mutants.remove(mutant);
            return Ok(rules);
        }
        let mut quirks = self.quirks.clone();
        quirks.remove(Quirk::named(quirk)?.id);
        Ok(self.with_quirks(quirks))
    }

    /// The id of a quirk, a mutant or a change that [`Self::with`] accepts.
    pub fn known_bug(given: &str) -> Result<&'static str, UnknownQuirk> {
        if let Ok(change) = given.parse::<RuleChange>() {
            return Ok(change.id());
        }
        if let Some(custom) = custom(given) {
            return Ok(custom.name());
        }
        match Mutant::named(given) {
            Some(mutant) => Ok(mutant.name()),
            None => Quirk::named(given).map(|quirk| quirk.id),
        }
    }
}

fn custom(name: &str) -> Option<Release> {
    name.contains('+').then(|| name.parse().ok())?
}

impl Release {
    /// The rules of this release with its own quirks.
    pub fn rules(self) -> Rules {
        Rules::of(self)
    }
}
