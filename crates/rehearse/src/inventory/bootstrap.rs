//! The records that `kafka-storage format` wrote, and that the first active controller should append.

use std::collections::BTreeMap;

use records::feature::METADATA_VERSION;

use super::contents::{Contents, Expectation};
use super::entity::Entity;
use super::history::History;
use super::stored_log::{Snapshot, StoredLog};

/// The entities that must exist because of the bootstrap files, except those that the replayed logs (`contents`) already have.
pub(super) fn expected_entities(
    logs: &[StoredLog],
    histories: &[History],
    contents: &[Contents],
) -> Vec<(Entity, Expectation)> {
    let in_a_log = |entity: &Entity| {
        contents
            .iter()
            .any(|replayed| replayed.entities.contains_key(entity))
    };
    let is_bootstrapped = in_a_log(&Entity::Feature(METADATA_VERSION.to_owned()));
    let mut initial: BTreeMap<Entity, Vec<i64>> = BTreeMap::new();
    let mut has_intact_file = false;
    let files = || logs.iter().flat_map(|log| &log.bootstrap);
    for file in files() {
        let mut replayed = Contents::default();
        replayed.replay(0, &file.batches);
        has_intact_file |= file.is_intact && !replayed.entities.is_empty();
        for (entity, (_, expectation)) in replayed.entities {
            if let Expectation::Exactly(value) = expectation {
                initial.entry(entity).or_default().push(value);
            }
        }
    }
    initial.retain(|entity, _| !in_a_log(entity));
    if is_bootstrapped {
        // Expect only SCRAM users, and only if no snapshot can hide their deletion. Feature levels may be those of a node formatted later.
        let shows_deletions = histories.iter().all(|history| history.base == 0);
        initial.retain(|entity, _| shows_deletions && matches!(entity, Entity::ScramUser { .. }));
    }
    let expected =
        initial
            .into_iter()
            .map(|(entity, values)| match (&entity, values.iter().max()) {
                (Entity::Feature(_), Some(highest)) => (entity, Expectation::Exactly(*highest)),
                // Each node salts the same password differently, so any node's value counts.
                _ => (entity, Expectation::OneOf(values)),
            });
    let is_needed = |file: &&Snapshot| !file.is_intact && !is_bootstrapped && !has_intact_file;
    let unreadable = files().filter(is_needed);
    let unreadable = unreadable.map(|file| Entity::UnreadableFile(file.file.clone()));
    let unreadable = unreadable.map(|entity| (entity, Expectation::Present));
    expected.chain(unreadable).collect()
}
