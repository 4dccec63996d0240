//! The ids, definitions and kinds of the built-in invariants.

use crate::checker_groups::{Checkers, MetadataPromises, PedanticPromises, StrictCheckers};
use crate::history_checks::{EFFECTS_MATCH, RESPONSES_MATCH};
use crate::invariant::Check;
use crate::{CheckKind, Invariants, LIVENESS_PROPERTIES};

fn strict_checks() -> impl Iterator<Item = Check> {
    let groups = [
        StrictCheckers::CHECKS,
        MetadataPromises::CHECKS,
        PedanticPromises::CHECKS,
        &[RESPONSES_MATCH, EFFECTS_MATCH],
    ];
    groups.into_iter().flatten().copied()
}

fn all_checks() -> impl Iterator<Item = Check> {
    let liveness = LIVENESS_PROPERTIES.map(|property| Check {
        definition: property.definition(),
        input: "a wait or an expectation that names it",
        // The waits read the release's rules.
        kind: CheckKind::Conformance,
    });
    strict_checks()
        .chain(Checkers::CHECKS.iter().copied())
        .chain(liveness)
}

fn find(id: &str) -> Option<Check> {
    all_checks().find(|check| check.definition.0 == id)
}

impl Invariants {
    /// The invariant ids that `id` selects: itself if it is one, or for a `KAFKA-` issue id those of the invariants that cite it.
    pub fn resolve_id(id: &str) -> Vec<&'static str> {
        let is_bug = id.starts_with("KAFKA-");
        let cites_id = |source: &str| {
            let mut words = source.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
            words.any(|word| word == id)
        };
        let entries = Self::catalogue().into_iter();
        let entries =
            entries.filter(|(other_id, _, source)| *other_id == id || (is_bug && cites_id(source)));
        entries.map(|(other_id, ..)| other_id).collect()
    }

    /// Id, description and source of all invariants, sorted by id.
    pub fn catalogue() -> Vec<(&'static str, &'static str, &'static str)> {
        let mut entries: Vec<_> = all_checks().map(|check| check.definition).collect();
        entries.sort_unstable();
        entries
    }

    /// The kind of the invariant `id`; `None` if it is not built in.
    pub fn kind(id: &str) -> Option<CheckKind> {
        find(id).map(|check| check.kind)
    }

    /// Whether the invariant `id` is checked only in a strict run.
    pub fn needs_strict(id: &str) -> bool {
        strict_checks().any(|check| check.definition.0 == id)
    }

    /// The input that the check `id` needs, such as "a snapshot"; `None` if the check is not built in. It may also need
    /// a strict run.
    pub fn required_input(id: &str) -> Option<&'static str> {
        find(id).map(|check| check.input)
    }
}
