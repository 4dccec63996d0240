//! Switches rules (Kafka behaviours that vary by release) and known bugs, to find out which of them affect a simulation run.

use std::fmt;

use crate::{RuleRow, Rules};

/// A rule or a known bug that is active in a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ActiveRule {
    /// `[component, rule name, name of the current behaviour]`
    Rule([&'static str; 3]),
    /// A known bug that is active, by its id, such as `KAFKA-14145`.
    Quirk(&'static str),
}

impl fmt::Display for ActiveRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ActiveRule::Rule([component, name, behaviour]) => {
                write!(f, "{component}.{name} = {behaviour}")
            }
            ActiveRule::Quirk(bug_id) => f.write_str(bug_id),
        }
    }
}

/// A set of rules to switch to another behaviour, and of known bugs to disable. The default changes nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Variation {
    pub varied: Vec<ActiveRule>,
    /// Selects the new behaviour of a rule with more than two behaviours.
    pub choice: u64,
}

impl Rules {
    /// The active known bugs, and every rule that has several behaviours and is not set by an active bug.
    pub fn active_rules(&self) -> Vec<ActiveRule> {
        let can_vary = |row: &RuleRow| {
            let component_and_name = Some((row.component, row.name));
            row.behaviours.len() > 1
                && self
                    .active_bugs()
                    .all(|bug| bug.field.split_once('.') != component_and_name)
        };
        let rules = self.rows().into_iter().filter(can_vary);
        let rules =
            rules.map(|row| ActiveRule::Rule([row.component, row.name, row.behaviour.name]));
        rules
            .chain(self.active_bugs().map(|bug| ActiveRule::Quirk(bug.id)))
            .collect()
    }

    /// Applies a variation, ignoring the entries that are not active in these rules.
    pub fn vary(&mut self, variation: &Variation) {
        if variation.varied.is_empty() {
            return;
        }
        let mut active = self.active_rules();
        active.retain(|rule| variation.varied.contains(rule));
        for rule in &active {
            if let ActiveRule::Quirk(bug_id) = rule {
                *self = self.without(bug_id).expect("an active bug is known");
            }
        }
        let is_varied = &|rule| active.contains(&ActiveRule::Rule(rule));
        self.config.vary(is_varied, variation.choice);
        self.storage.vary(is_varied, variation.choice);
        self.bootstrap.vary(is_varied, variation.choice);
        self.raft.vary(is_varied, variation.choice);
        self.listener.vary(is_varied, variation.choice);
        self.controller.vary(is_varied, variation.choice);
        self.replication.vary(is_varied, variation.choice);
        self.loader.vary(is_varied, variation.choice);
        self.safeguards.vary(is_varied, variation.choice);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::Release;

    fn changed_rules(release: Release, varied: &[ActiveRule], choice: u64) -> Vec<RuleRow> {
        let mut rules = release.rules();
        let (before, varied) = (rules.rows(), varied.to_vec());
        rules.vary(&Variation { varied, choice });
        rules
            .rows()
            .into_iter()
            .filter(|row| !before.contains(row))
            .collect()
    }

    #[test]
    fn each_variation_changes_one_rule_and_can_give_it_every_other_behaviour() {
        for release in [Release::V3_9_2, Release::V4_4_0] {
            for rule in release.rules().active_rules() {
                let rows = changed_rules(release, &[rule], u64::MAX);
                assert_eq!(rows.len(), 1, "{release}: {rule}");
                if let ActiveRule::Rule([_, name, _]) = rule {
                    assert_eq!(rows[0].name, name);
                    let others = rows[0].behaviours.len() - 1;
                    let behaviour =
                        |choice| changed_rules(release, &[rule], choice)[0].behaviour.name;
                    let chosen: BTreeSet<_> = (0..others as u64).map(behaviour).collect();
                    assert_eq!(chosen.len(), others, "{rule}");
                }
            }
        }
    }

    #[test]
    fn the_rules_of_another_release_change_nothing() {
        let active = Release::V3_9_2.rules().active_rules();
        let mut inactive = Release::V4_4_0.rules().active_rules();
        inactive.retain(|rule| !active.contains(rule));
        assert_eq!(changed_rules(Release::V3_9_2, &inactive, 0), []);
        // Disabling KAFKA-14145 gives 3.9 the 4.4 behaviour `Pushed`. The 4.4 rule in `inactive` must not then switch it away again.
        inactive.push(ActiveRule::Quirk("KAFKA-14145"));
        assert_eq!(
            changed_rules(Release::V3_9_2, &inactive, 0)[0]
                .behaviour
                .name,
            "Pushed"
        );
    }
}
