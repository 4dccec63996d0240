//! The ids, definitions and kinds of the built-in invariants.

use crate::checker_groups::{Checkers, MetadataPromises, PedanticPromises, StrictCheckers};
use crate::history_checks::{EFFECTS_MATCH, RESPONSES_MATCH};
use crate::invariant::Check;
use crate::{CheckKind, Invariants, LIVENESS_PROPERTIES};

fn strict_checks() -> impl Iterator<Item = (Check, CheckKind)> {
    let groups = [
        StrictCheckers::CHECKS,
        MetadataPromises::CHECKS,
        PedanticPromises::CHECKS,
        &[RESPONSES_MATCH, EFFECTS_MATCH].map(|check| (check, CheckKind::Conformance)),
    ];
    groups.concat().into_iter()
}

fn all_checks() -> impl Iterator<Item = (Check, CheckKind)> {
    // The waits read the release's rules.
    let liveness = LIVENESS_PROPERTIES.map(|property| (property.check(), CheckKind::Conformance));
    strict_checks()
        .chain(Checkers::CHECKS.iter().copied())
        .chain(liveness)
}

fn find(id: &str) -> Option<(Check, CheckKind)> {
    all_checks().find(|(check, _)| check.id == id)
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
        let mut entries: Vec<_> = all_checks().map(|(check, _)| check.definition()).collect();
        entries.sort_unstable();
        entries
    }

    /// The kind of the invariant `id`; `None` if it is not built in.
    pub fn kind(id: &str) -> Option<CheckKind> {
        find(id).map(|(_, kind)| kind)
    }

    /// When the check `id` runs and what it allows; `None` if its description says all.
    pub fn details(id: &str) -> Option<&'static str> {
        Some(find(id)?.0.details).filter(|details| !details.is_empty())
    }

    /// Whether the invariant `id` is checked only in a strict run.
    pub fn needs_strict(id: &str) -> bool {
        strict_checks().any(|(check, _)| check.id == id)
    }

    /// The input that the check `id` needs, such as "a snapshot"; `None` if the check is not built in. It may also need
    /// a strict run.
    pub fn required_input(id: &str) -> Option<&'static str> {
        find(id).map(|(check, _)| check.input)
    }
}
