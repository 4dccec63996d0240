//! Finds the bugs and rule sets that a scenario names, and that change none of its runs.

use std::collections::BTreeMap;

use engine::judge::Judgement;
use engine::playback::{Options, run};
use releases::{Release, Rules};
use scenario::action::Declaration;
use scenario::{Command, ExpectedOutcome};

use crate::{ScenarioInputs, file_loader};

/// For each bug and rule set that the lines of a scenario name, whether it has changed a run.
pub type ChangeEffects = BTreeMap<&'static str, bool>;

/// The names that have changed no run in any of these variants of a scenario.
pub fn unused_changes<'a>(
    variants: impl IntoIterator<Item = &'a ChangeEffects>,
) -> Vec<&'static str> {
    let mut all = ChangeEffects::new();
    for (name, is_used) in variants.into_iter().flatten() {
        *all.entry(*name).or_default() |= *is_used;
    }
    all.retain(|_, is_used| !*is_used);
    all.into_keys().collect()
}

impl ScenarioInputs<'_> {
    /// Asks `differs` for each bug and rule set that a line without `try` names, with options that revert it.
    pub fn change_effects(self, differs: impl Fn(&Options) -> bool) -> ChangeEffects {
        let mut effects = ChangeEffects::new();
        for name in self.declared_changes() {
            let mut reverted = self.options.clone();
            reverted.bug_overrides.without.push(name.to_owned());
            effects.entry(name).or_insert_with(|| differs(&reverted));
        }
        effects
    }

    /// The effects on the one run that has this `judgement` and `hash`. A failed run needs no rerun, because its verdict stands.
    pub fn effects_on(self, judgement: &Judgement, hash: Option<u64>) -> ChangeEffects {
        self.change_effects(|reverted| !judgement.passed() || self.differs_with(reverted, hash))
    }

    /// Whether the run has other events, files or output with the `reverted` options. Its `hash`, if that is known, often saves a rerun.
    pub fn differs_with(self, reverted: &Options, hash: Option<u64>) -> bool {
        let result = |options| {
            let options = ScenarioInputs { options, ..self }.plain_options();
            let outcome = run(self.scenario, &options, &mut file_loader(self.files)).ok()?;
            Some((outcome.hash, outcome.hash_with_files, outcome.printed))
        };
        let other = result(reverted);
        hash.is_some_and(|hash| other.as_ref().is_none_or(|(own, ..)| *own != hash))
            || other != result(self.options)
    }

    fn declared_changes(self) -> Vec<&'static str> {
        // Kafka's jars ignore the rules.
        if self.has_jars() {
            return Vec::new();
        }
        let mut statements = self.scenario.all_statements();
        statements.retain(|statement| statement.expected_outcome() != ExpectedOutcome::Any);
        let names = statements
            .iter()
            .filter_map(|statement| match &statement.command.value {
                Command::Declaration(Declaration::With(name)) => Rules::known_bug(&name.value).ok(),
                // `--kafka` replaces the releases of the lines.
                _ if self.options.release.is_some() => None,
                command => command
                    .release()
                    .filter(|release| !release.changes().is_empty())
                    .map(Release::name),
            });
        // `--without` asks for the run without the change.
        let removed = &self.options.bug_overrides.without;
        names
            .filter(|name| !removed.iter().any(|own| Rules::known_bug(own) == Ok(*name)))
            .collect()
    }
}
