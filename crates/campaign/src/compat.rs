//! Keeps what earlier releases stored and accepted: frozen strings, the fields of shards, defaults, and older method names.

use engine::judge::AcceptedBugs;
use search::explore::{FaultContract, Recipe, keeps_frozen_run};

use crate::profile::ProfileKind;

/// What a seed accepts if `--for` has selected the profile `latest`. Only the runs that the earlier default had too can fail for a
/// known bug, unless the user accepts nothing.
pub(crate) fn accepted_with_latest_as_default(accepted: &AcceptedBugs, seed: u64) -> AcceptedBugs {
    match accepted {
        _ if keeps_frozen_run(seed) => accepted.clone(),
        AcceptedBugs::Exactly(_) => accepted.clone(),
        _ => AcceptedBugs::All,
    }
}

/// Phrases of the frozen descriptions, each with its replacement.
const PHRASES: [(&str, &str); 6] = [
    ("small checkpoints", "small snapshots"),
    ("hasty stops", "early stops"),
    ("wrong clocks", "clock skew"),
    ("wrong names", "DNS errors"),
    ("requests judged", "requests checked"),
    ("safety is judged", "safety is checked"),
];

/// Replaces the legacy phrases in the description of a seed with standard terms.
///
/// Generated scenarios and stored results contain the original text, which therefore cannot change. Use this function for all other output.
pub fn standard_description(description: &str) -> String {
    let replace = |text: String, (frozen, standard): &(&str, &str)| text.replace(frozen, standard);
    PHRASES.iter().fold(description.to_owned(), replace)
}

impl ProfileKind {
    /// The key that identifies the profile in resume files. Its text is frozen by version 1 of that format.
    pub fn stored_identity(&self) -> String {
        let capitalized = |name: &str| name[..1].to_ascii_uppercase() + &name[1..];
        let (name, recipe) = match self {
            ProfileKind::Faults(profile) => {
                return format!("Faults({})", capitalized(profile.name()));
            }
            ProfileKind::UpgradePath => return "UpgradePath".to_owned(),
            ProfileKind::All | ProfileKind::Full | ProfileKind::Latest => {
                return capitalized(self.name());
            }
            ProfileKind::Recipe { name, recipe } => (name.escape_debug(), recipe),
        };
        let list = |items: Vec<String>| items.join(", ");
        let voters = list(recipe.voters.iter().map(u64::to_string).collect());
        let quorum = recipe.quorum.map_or("None".to_owned(), |kind| {
            format!("Some({})", capitalized(kind.name()))
        });
        let contract = if recipe.contract == FaultContract::Kept {
            "Kept"
        } else {
            "Left"
        };
        let faults = list(
            recipe
                .faults
                .iter()
                .map(|(name, weight)| format!("\"{name}\": {weight}"))
                .collect(),
        );
        let Recipe {
            most_observers,
            small_checkpoints,
            disk_mishaps,
            faults_for_ms: (min, max),
            longest_pause_ms,
            at_activations,
            changes,
            clients,
            ..
        } = recipe;
        format!(
            "Recipe {{ name: \"{name}\", recipe: Recipe {{ voters: [{voters}], most_observers: {most_observers}, quorum: {quorum}, \
             small_checkpoints: {small_checkpoints}, disk_mishaps: {disk_mishaps}, faults_for_ms: ({min}, {max}), \
             longest_pause_ms: {longest_pause_ms}, at_activations: {at_activations}, changes: {changes}, clients: {clients}, \
             contract: {contract}, faults: {{{faults}}} }} }}"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::standard_description;

    #[test]
    fn frozen_descriptions_are_converted() {
        assert_eq!(
            standard_description(
                "small checkpoints; faults: wrong clocks, wrong names, hasty stops; 3 requests judged"
            ),
            "small snapshots; faults: clock skew, DNS errors, early stops; 3 requests checked"
        );
    }
}
