//! Behaviours in which a patch release differs from the rest of its minor release, and for which there is no [`KnownBug`](super::KnownBug).

use crate::raft::EmptyAppend;
use crate::replication::LastKnownLeaderNote;
use crate::{Release, Rules};

/// A rule override for one patch release. Unlike a known bug, it cannot be removed, or added to another release.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Patch {
    pub release: Release,
    /// The affected rule, as `component.field`.
    pub field: &'static str,
    /// The change in Kafka that causes the difference.
    pub source: &'static str,
    pub(super) apply: fn(&mut Rules),
}

/// All patches, ordered by release.
pub const PATCHES: &[Patch] = &[
    Patch {
        release: Release::V3_9_0,
        field: "raft.empty_append",
        source: "KAFKA-18723, in 3.9.1",
        apply: |rules| rules.raft.empty_append = EmptyAppend::Accepted,
    },
    Patch {
        release: Release::V4_1_0,
        field: "replication.last_known_leader_note",
        source: "pull request 20655, in 4.1.1",
        apply: |rules| {
            rules.replication.last_known_leader_note = LastKnownLeaderNote::WithInSyncReplicas;
        },
    },
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_changes_its_rule_and_survives_changes_of_known_bugs() {
        for patch in PATCHES {
            let row = |rules: &Rules| {
                let mut rows = rules.rows().into_iter();
                rows.find(|row| patch.field.split_once('.') == Some((row.component, row.name)))
                    .unwrap()
            };
            let without_bugs = Rules::without_bugs(patch.release);
            let patched = patch.release.rules();
            assert_ne!(row(&patched), row(&without_bugs), "{}", patch.field);
            let changed = patched
                .with("KAFKA-12619")
                .unwrap()
                .without("KAFKA-19964")
                .unwrap();
            assert_eq!(row(&changed), row(&patched), "{}", patch.field);
        }
    }
}
