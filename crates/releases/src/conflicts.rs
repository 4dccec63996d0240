//! Rejects incompatible combinations of rules. A rule is a Kafka behaviour that varies by release, and that users can override.

use std::sync::LazyLock;

use crate::bootstrap::LegacyFileDeletion;
use crate::storage::BootstrapFile;
use crate::{RuleChange, RuleError, Rules};

/// Rows of `(dependents, prerequisites, reason)`. Each dependent behaviour requires one of the prerequisites.
/// The first two columns have the syntax `component.rule=Behaviour|Behaviour|…`.
const DEPENDENCY_TABLE: &[(&str, &str, &str)] = &[
    (
        "config.quorum_addresses=StaticVoters",
        "raft.voter_records=Unsupported",
        "a dynamic quorum needs bootstrap servers",
    ),
    (
        "storage.format_options=Basic|MetadataVersionFeature",
        "raft.voter_records=Unsupported",
        "this tool cannot format a dynamic quorum",
    ),
    (
        "bootstrap.zero_checkpoint=CommittedState",
        "listener.zero_checkpoint=LoadSnapshot",
        "only handleLoadSnapshot replays the zero checkpoint",
    ),
    (
        "bootstrap.zero_checkpoint=Discarded|ReplacesSource",
        "listener.zero_checkpoint=LoadBootstrap",
        "this behaviour is part of handleLoadBootstrap",
    ),
    (
        "bootstrap.both_files=LegacyFile",
        "bootstrap.zero_checkpoint=Discarded|ReplacesSource|IsBootstrap",
        "no file is read once the zero checkpoint counts as committed",
    ),
    (
        "bootstrap.legacy_file_deletion=Formatter",
        "storage.bootstrap_file=ZeroCheckpointAndLegacyDeleted",
        "the tool can delete the legacy file only if it writes the zero checkpoint instead",
    ),
    (
        "storage.bootstrap_file=ZeroCheckpointAndLegacyDeleted",
        "bootstrap.legacy_file_deletion=Formatter|AfterCommit|AfterSnapshot",
        "this tool deletes the legacy file",
    ),
];

struct Dependency {
    dependents: Vec<RuleChange>,
    prerequisites: Vec<RuleChange>,
    reason: &'static str,
}

static DEPENDENCIES: LazyLock<Vec<Dependency>> = LazyLock::new(|| {
    let dependencies = DEPENDENCY_TABLE
        .iter()
        .map(|(dependents, prerequisites, reason)| Dependency {
            dependents: parse_changes(dependents),
            prerequisites: parse_changes(prerequisites),
            reason,
        });
    dependencies.collect()
});

fn parse_changes(text: &str) -> Vec<RuleChange> {
    let (rule, behaviours) = text.split_once('=').expect("the table has RULE=BEHAVIOUR");
    behaviours
        .split('|')
        .map(move |behaviour| RuleChange::named(rule, behaviour).expect("the table names rules"))
        .collect()
}

impl RuleChange {
    /// Whether `DEPENDENCY_TABLE` lists either change as a prerequisite of the other.
    pub fn is_coupled_with(self, other: RuleChange) -> bool {
        let depends_on = |dependent, prerequisite| {
            DEPENDENCIES.iter().any(|row| {
                row.dependents.contains(&dependent) && row.prerequisites.contains(&prerequisite)
            })
        };
        depends_on(self, other) || depends_on(other, self)
    }
}

impl Rules {
    /// Checks that the changes of a [custom release](crate::Release::Custom) are compatible with its other rules.
    pub fn check(&self) -> Result<(), RuleError> {
        let overrides = self.release.changes();
        for row in DEPENDENCIES.iter() {
            let (dependents, prerequisites) = (&row.dependents, &row.prerequisites);
            let is_involved = |change: &&RuleChange| {
                dependents
                    .iter()
                    .chain(prerequisites)
                    .any(|other| other.targets_same_rule(**change))
            };
            if let Some(change) = overrides.iter().find(is_involved)
                && let Some(unmet) = dependents
                    .iter()
                    .find(|dependent| dependent.is_active_in(self))
                && !prerequisites.iter().any(|choice| choice.is_active_in(self))
            {
                let mut choices: Vec<String> =
                    prerequisites.iter().map(ToString::to_string).collect();
                choices.push(format!(
                    "another behaviour of {}.{}",
                    unmet.component, unmet.name
                ));
                return Err(RuleError::Conflict {
                    change: *change,
                    base: self.release.base(),
                    reason: row.reason,
                    choices,
                });
            }
        }
        Ok(())
    }

    /// `storage.bootstrap_file` and `bootstrap.legacy_file_deletion` both say whether the storage tool deletes `bootstrap.checkpoint`.
    /// If either has changed since `before`, this adjusts the other to match.
    pub fn align_deletion(&mut self, before: &Rules) {
        use BootstrapFile::{LegacyFile, ZeroCheckpoint, ZeroCheckpointAndLegacyDeleted};
        use LegacyFileDeletion::{Formatter, Nobody};
        let (file, deletion) = (
            &mut self.storage.bootstrap_file,
            &mut self.bootstrap.legacy_file_deletion,
        );
        let (file_changed, deletion_changed) = (
            *file != before.storage.bootstrap_file,
            *deletion != before.bootstrap.legacy_file_deletion,
        );
        match ((file_changed, deletion_changed), *file, *deletion) {
            ((_, true), ZeroCheckpoint, Formatter) => *file = ZeroCheckpointAndLegacyDeleted,
            ((false, true), ZeroCheckpointAndLegacyDeleted, Nobody) => *file = ZeroCheckpoint,
            ((true, false), ZeroCheckpointAndLegacyDeleted, Nobody) => *deletion = Formatter,
            ((true, false), LegacyFile | ZeroCheckpoint, Formatter) => *deletion = Nobody,
            _ => {}
        }
    }
}
