//! Compares releases rule by rule. A rule is a named point at which the behaviour of Kafka releases differs.

use std::cmp::Reverse;
use std::iter::zip;

use engine::describe::counted;
use itertools::join;
use output::{Block, Summary, Table};
use releases::{Harm, KNOWN_BUGS, Release, RuleRow, Rules};
use serde_json::{Value, json};
use upgrade::Hazard;

use super::harms;
use super::parts::{Topic, behaviour_step, titled};
use super::terms::{self, Definition};
use crate::printing::{joined, without_empty};

/// The rules that affect controller activation, in addition to those of the `bootstrap` component.
const ACTIVATION_RULES: [&str; 8] = [
    "storage.bootstrap_file",
    "listener.zero_checkpoint",
    "loader.zero_checkpoint",
    "controller.empty_log_test",
    "controller.zk_state_record",
    "controller.elr_config_record",
    "loader.unknown_features",
    "safeguards.activation_is_first",
];

pub(super) const ACTIVATION: &str = "A controller that becomes active on an empty log writes the bootstrap records. These rules decide which. \
    --rule RULE=BEHAVIOUR changes one; docs/activation.md has examples.";

pub(super) const KIP_1170: &str = "KIP-1170 moves the bootstrap records from bootstrap.checkpoint, the legacy file, into the zero checkpoint. \
    These rules differ between the release before it, the one that shipped it, its drafts, and its final text \
    (simulations/kip-1170/final.toml). `kraftsim explain activation` lists all behaviours.";

/// Where the rule set of the drafts departs from their text.
pub(super) const READING_OF_THE_DRAFTS: &str = "The drafts say that the controller rewrites the bootstrap records \"if they have been \
    successfully written in the past\". The rule set kip-1170 reads that as \"have not been\". `--rule rewrite=EvenIfWritten` selects the \
    literal reading, under which a failover revives a deleted user and lowers metadata.version.";

pub(super) fn affects_activation(row: &RuleRow) -> bool {
    row.component == "bootstrap" || ACTIVATION_RULES.contains(&row.full_name().as_str())
}

pub(super) struct Comparison {
    release_names: Vec<&'static str>,
    /// For each rule that differs, its row in each release.
    rows: Vec<Vec<RuleRow>>,
    /// The differences in supported versions and known bugs: a label, the value in each release, and the harm of a bug.
    other_diffs: Vec<(String, Vec<String>, Option<Harm>)>,
    /// The side effects of an upgrade from the first release to the second.
    side_effects: Vec<Definition>,
}

impl Comparison {
    pub(super) fn new(releases: &[Release]) -> Self {
        let rules: Vec<Rules> = releases.iter().map(|release| release.rules()).collect();
        let columns: Vec<Vec<RuleRow>> = rules.iter().map(Rules::rows).collect();
        let rows = (0..columns[0].len())
            .map(|at| columns.iter().map(|rows| rows[at]).collect::<Vec<_>>())
            .filter(|row| differ(row))
            .collect();
        let per_release =
            |value: &dyn Fn(&Rules) -> String| rules.iter().map(value).collect::<Vec<_>>();
        let versions = per_release(&|rules| {
            let [oldest, newest] = [
                rules.features.minimum_supported,
                rules.features.latest_production,
            ]
            .map(engine::describe::version_name);
            format!("{oldest} to {newest}")
        });
        let bugs = KNOWN_BUGS.iter().map(|bug| {
            let values = per_release(&|rules| {
                let has_bug = rules.active_bugs().any(|active| active.id == bug.id);
                String::from(if has_bug { "yes" } else { "no" })
            });
            (format!("known bug {}", bug.id), values, Some(bug.harm))
        });
        let other_diffs = [("metadata.version".to_owned(), versions, None)]
            .into_iter()
            .chain(bugs)
            .filter(|(_, values, _)| differ(values))
            .collect();
        let side_effects = match *releases {
            // Two variants of one release are no upgrade.
            [from, to] if from.published() != to.published() => Hazard::side_effects(&[(from, to)]),
            _ => Vec::new(),
        };
        Comparison {
            side_effects: side_effects
                .iter()
                .filter_map(|hazard| terms::find(hazard.name))
                .collect(),
            release_names: rules.iter().map(|rules| rules.release.name()).collect(),
            rows,
            other_diffs,
        }
    }

    pub(super) fn of_kip_1170() -> Self {
        let text = simulations::FILES
            .iter()
            .find(|(name, _)| *name == "kip-1170/final.toml")
            .map(|(_, content)| String::from_utf8_lossy(content));
        let final_kip = scenario::rule_file::parse_rule_set(&text.unwrap_or_default())
            .expect("the program comes with this rule set");
        let mut comparison = Comparison::new(&[
            Release::V4_3_1,
            Release::V4_4_0,
            Release::Kip1170,
            final_kip,
        ]);
        comparison.rows.retain(|row| affects_activation(&row[0]));
        comparison.other_diffs.clear();
        comparison
    }

    pub(super) fn topic(&self, introduction: Option<&str>) -> Topic {
        Topic::new(self.page(introduction), self.document())
    }

    fn page(&self, introduction: Option<&str>) -> Summary {
        let names = &self.release_names;
        let mut others: Vec<_> = self.other_diffs.iter().collect();
        others.sort_by_key(|(.., harm)| harm.map(|harm| Reverse(harm.severity)));
        let bugs = others.iter().filter(|(.., harm)| harm.is_some()).count();
        let counts = [(self.rows.len(), "rule"), (bugs, "known bug")];
        let counts = join(
            counts.map(|(count, noun)| counted(count as u64, noun)),
            " and ",
        );
        let mut page = match introduction {
            Some(text) => titled("KIP-1170", text).with(Block::text(READING_OF_THE_DRAFTS)),
            None if self.rows.is_empty() && others.is_empty() => {
                Summary::section(format!("no rule differs between {}", names.join(" and ")))
            }
            None => Summary::section(format!("{} differ in {counts}", names.join(" and "))),
        };
        page.extend(self.side_effects.iter().map(Definition::page));
        let rows = others.into_iter().map(|(label, values, harm)| {
            let harm = harm.map_or_default(|harm| harm.to_string());
            [vec![label.clone()], values.clone(), vec![harm]].concat()
        });
        page.push(Table::new([&[""], &names[..], &["harm"]].concat(), rows));
        page.with_all(self.rows.iter().map(|row| {
            let behaviours: Vec<_> = zip(names, row.iter().map(|rule| rule.behaviour)).collect();
            let groups = behaviours.chunk_by(|entry, next| entry.1 == next.1);
            titled(&row[0].full_name(), row[0].question).with_all(groups.map(|group| {
                behaviour_step(group[0].1, &join(group.iter().map(|(name, _)| name), ", "))
            }))
        }))
    }

    fn document(&self) -> Value {
        let rules = self.rows.iter().map(|row| {
            json!({
                "rule": row[0].full_name(),
                "question": row[0].question,
                "behaviours": row.iter().map(|rule| rule.behaviour.name).collect::<Value>(),
            })
        });
        let others = self.other_diffs.iter().map(|(label, values, harm)| {
            joined([
                json!({ "what": label, "values": values }),
                harms::document(*harm),
            ])
        });
        let document = json!({
            "releases": self.release_names,
            "rules": rules.collect::<Value>(),
            "others": others.collect::<Value>(),
            "side_effects": self.side_effects,
        });
        without_empty(document, &["side_effects"])
    }
}

fn differ<T: PartialEq>(values: &[T]) -> bool {
    values.iter().any(|value| *value != values[0])
}
