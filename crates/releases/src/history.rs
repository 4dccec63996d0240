//! The commit behind each difference between releases, and whether it was intended or a fix. Every fix is a [`KnownBug`].

mod fixes;
mod intended;
mod row;

pub use row::{HistoryEntry, Purpose};

use crate::KnownBug;

/// All changes: the intended ones, and then the fixes.
pub fn entries() -> impl Iterator<Item = &'static HistoryEntry> {
    intended::INTENDED.iter().chain(fixes::FIXES)
}

/// The changes of a rule, given as `component.field`, oldest first.
pub fn of_rule(rule: &str) -> Vec<&'static HistoryEntry> {
    let mut changes: Vec<_> = entries().filter(|entry| entry.rule == rule).collect();
    changes.sort_by_key(|entry| entry.since);
    changes
}

impl KnownBug {
    /// The change that fixed the bug; `None` if the newest release still has it, or if no simulated release does.
    pub fn fix(&self) -> Option<&'static HistoryEntry> {
        entries().find(|entry| {
            entry.rule == self.field && matches!(entry.purpose, Purpose::Fix(bug) if bug == self)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::admin::AdminRules;
    use crate::{ClientFormats, KNOWN_BUGS, Release};

    /// The behaviour of every rule, including the values that cannot be overridden.
    fn behaviours(release: Release) -> BTreeMap<String, String> {
        let (admin, client) = (
            AdminRules::of(release),
            ClientFormats::of(release.rule_set().line()),
        );
        let values: [(&str, &dyn std::fmt::Debug); 8] = [
            ("admin.highest_operation", &admin.highest_operation),
            ("admin.checks_host", &admin.checks_host),
            ("admin.ids_have_no_dash", &admin.ids_have_no_dash),
            ("client.highest_error_code", &client.highest_error_code),
            (
                "client.alter_partition_topics",
                &client.alter_partition_topics,
            ),
            (
                "client.fixed_replication_factor",
                &client.fixed_replication_factor,
            ),
            ("client.broker_replies", &client.broker_replies),
            ("client.feature_table", &client.feature_table),
        ];
        let rows = release.rules().rows().into_iter();
        rows.map(|row| (row.full_name(), row.behaviour.name.to_owned()))
            .chain(values.map(|(rule, value)| (rule.to_owned(), format!("{value:?}"))))
            .collect()
    }

    #[test]
    fn the_history_lists_exactly_the_changes_between_releases() {
        let mut unused: BTreeSet<_> = entries().map(|entry| (entry.rule, entry.since)).collect();
        for pair in Release::ALL.windows(2) {
            let (before, after) = (behaviours(pair[0]), behaviours(pair[1]));
            for (rule, behaviour) in after
                .iter()
                .filter(|(rule, behaviour)| before[*rule] != **behaviour)
            {
                // A backported change appears again in later lines.
                let entry = of_rule(rule)
                    .into_iter()
                    .rfind(|entry| entry.behaviour == behaviour && entry.since <= pair[1]);
                // A bug arrives with the code that has it, which is no change of an existing behaviour.
                let is_new_bug =
                    |bug: &KnownBug| bug.field == rule && bug.is_in(pair[1]) && !bug.is_in(pair[0]);
                assert!(
                    entry.is_some() || KNOWN_BUGS.iter().any(is_new_bug),
                    "{rule} is {behaviour} since {}",
                    pair[1]
                );
                if let Some(entry) = entry {
                    unused.remove(&(entry.rule, pair[1]));
                }
            }
        }
        assert!(unused.is_empty(), "nothing changes: {unused:?}");
    }

    #[test]
    fn every_released_change_but_one_has_its_commit() {
        let lacking =
            entries().filter(|entry| entry.commit.is_none() && entry.since != Release::Kip1170);
        let references: Vec<_> = lacking.map(|entry| entry.reference).collect();
        // The published jars of 4.3.2 have this fix, but the history that was searched ends before it.
        assert_eq!(references, [KnownBug::KAFKA_19673.id]);
    }

    #[test]
    fn a_bug_ends_exactly_with_its_fix() {
        for bug in KNOWN_BUGS {
            let mut pairs = Release::ALL.windows(2);
            let end = pairs.find(|pair| bug.is_in(pair[0]) && !bug.is_in(pair[1]));
            assert_eq!(
                end.map(|pair| pair[1]),
                bug.fix().map(|fix| fix.since),
                "{bug}"
            );
        }
        for entry in entries() {
            if let Purpose::Fix(bug) = entry.purpose {
                assert!(bug.is_in(Release::ALL[entry.since.index() - 1]), "{entry}");
            }
        }
    }

    #[test]
    fn a_rule_change_can_add_a_bug_and_an_injected_bug_overrides_a_built_in_one() {
        let bug = KnownBug::ELR_CLEARED_BY_ASSIGNMENT;
        let custom: Release = "4.4.0+eligible_leaders_at_assignment=Cleared"
            .parse()
            .unwrap();
        assert!(bug.is_in(custom));
        assert_eq!(
            custom.rules().without(bug.id).unwrap().rows(),
            Release::V4_4_0.rules().rows()
        );
        let injected = Release::V4_2_2
            .rules()
            .with(KnownBug::KAFKA_15665.id)
            .unwrap();
        assert_eq!(
            injected.replication.reassignment_end,
            Release::V3_7_2.rules().replication.reassignment_end
        );
    }
}
