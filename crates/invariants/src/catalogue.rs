//! The ids, definitions and kinds of the built-in invariants.

use crate::checker_groups::{
    Checkers, MetadataPromises, PedanticPromises, StrictCheckers, definition,
};
use crate::metadata_checks::MetadataChecks;
use crate::{CheckKind, Invariants, LIVENESS_PROPERTIES, LivenessProperty, StrictProperty};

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
        let (checkers, strict) = (Checkers::default(), StrictCheckers::default());
        let metadata = MetadataChecks::new(true);
        let event_checks = [checkers.all(), strict.all(), metadata.all()]
            .into_iter()
            .flatten();
        let liveness = LIVENESS_PROPERTIES.map(LivenessProperty::definition);
        let history_properties = [StrictProperty::ResponsesMatch, StrictProperty::EffectsMatch];
        let mut entries: Vec<_> = event_checks
            .map(|(checker, ..)| definition(checker))
            .chain(liveness)
            .chain(history_properties.map(StrictProperty::definition))
            .collect();
        entries.sort_unstable();
        entries
    }

    /// The kind of the invariant `id`; `None` if it is not built in.
    pub fn kind(id: &str) -> Option<CheckKind> {
        let mut kinds = [
            Checkers::KINDS,
            StrictCheckers::KINDS,
            MetadataPromises::KINDS,
            PedanticPromises::KINDS,
        ]
        .into_iter()
        .flatten();
        match kinds.find(|(other, _)| *other == id) {
            Some((_, kind)) => Some(*kind),
            // The reference model, and the waits of the liveness properties, read the release's rules.
            None => Self::required_input(id).map(|_| CheckKind::Conformance),
        }
    }

    /// Whether the invariant `id` is checked only in a strict run.
    pub fn needs_strict(id: &str) -> bool {
        let mut promises = MetadataPromises::KINDS
            .iter()
            .chain(PedanticPromises::KINDS);
        promises.any(|(other, _)| *other == id)
            || StrictProperty::ALL
                .iter()
                .any(|property| property.definition().0 == id)
    }

    /// The input that the check `id` needs, such as "a snapshot"; `None` if the check is not built in. A [`StrictProperty`] also needs
    /// a strict run.
    pub fn required_input(id: &str) -> Option<&'static str> {
        let (checkers, metadata) = (Checkers::default(), MetadataChecks::new(true));
        let event_checks = checkers
            .all()
            .into_iter()
            .chain(metadata.all())
            .map(|(checker, input, _)| (checker.id(), input));
        let strict =
            StrictProperty::ALL.map(|property| (property.definition().0, property.input()));
        let liveness = LIVENESS_PROPERTIES
            .map(|property| (property.id, "a wait or an expectation that names it"));
        event_checks
            .chain(strict)
            .chain(liveness)
            .find_map(|(other_id, input)| (other_id == id).then_some(input))
    }
}
