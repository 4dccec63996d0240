//! Releases, rules, known bugs and invariants as JSON.

use invariants::Invariants;
use releases::history::{self, HistoryEntry, Purpose};
use releases::{Behaviour, KNOWN_BUGS, KnownBug, Release, RuleRow, Rules};
use serde::Serialize;

use super::harms::{self, HarmDocument, HarmsByName};
use super::parts::List;
use super::{commands, conditions, errors, terms};

#[derive(Serialize)]
struct Index {
    releases: Vec<&'static str>,
    rules: Vec<String>,
    known_bugs: Vec<&'static str>,
    harms: HarmsByName,
    invariants: Vec<&'static str>,
    errors: Vec<&'static str>,
    commands: Vec<&'static str>,
    conditions: Vec<&'static str>,
    terms: Vec<&'static str>,
}

pub(super) fn index(rules: &Rules) -> impl Serialize {
    Index {
        releases: Release::ALL.map(Release::name).to_vec(),
        rules: rules.rows().iter().map(RuleRow::full_name).collect(),
        known_bugs: KNOWN_BUGS.iter().map(|bug| bug.id).collect(),
        harms: harms::by_name(
            KNOWN_BUGS
                .iter()
                .map(|bug| bug.id)
                .chain(harms::finding_names()),
        ),
        invariants: Invariants::catalogue().iter().map(|(id, ..)| *id).collect(),
        errors: errors::names().collect(),
        commands: commands::names(),
        conditions: conditions::names().collect(),
        terms: terms::names().collect(),
    }
}

#[derive(Serialize)]
struct RuleOfRelease {
    rule: String,
    question: &'static str,
    behaviour: &'static str,
    sentence: &'static str,
    source: &'static str,
}

#[derive(Serialize)]
struct ReleaseDocument {
    release: &'static str,
    rules: Vec<RuleOfRelease>,
    known_bugs: Vec<&'static str>,
    harms: HarmsByName,
}

pub(super) fn release(release: Release) -> impl Serialize {
    let rules = release.rules();
    let rows = rules.rows().into_iter().map(|row| RuleOfRelease {
        rule: row.full_name(),
        question: row.question,
        behaviour: row.behaviour.name,
        sentence: row.behaviour.description(),
        source: row.source,
    });
    ReleaseDocument {
        release: release.name(),
        rules: rows.collect(),
        known_bugs: rules.active_bugs().map(|bug| bug.id).collect(),
        harms: harms::by_name(rules.active_bugs().map(|bug| bug.id)),
    }
}

#[derive(Serialize)]
struct BugDocument {
    known_bug: &'static str,
    summary: &'static str,
    #[serde(flatten)]
    harm: HarmDocument,
    affects: Vec<&'static str>,
    #[serde(rename = "decides")]
    overridden_rule: &'static str,
    source: &'static str,
    scenario: Option<&'static str>,
    fix_commit: Option<&'static str>,
    workaround: Option<&'static str>,
    /// This key and `see` are those of a ticket, which some bugs were before they could be switched.
    ticket: Option<&'static str>,
    see: &'static str,
}

pub(super) fn known_bug(bug: &KnownBug) -> impl Serialize {
    BugDocument {
        known_bug: bug.id,
        summary: bug.summary,
        harm: bug.harm.into(),
        affects: bug.affects.iter().map(|release| release.name()).collect(),
        overridden_rule: bug.field,
        source: bug.source,
        scenario: bug.scenario,
        fix_commit: bug.fix().and_then(|fix| fix.commit),
        workaround: bug.workaround,
        ticket: bug.id.starts_with("KAFKA-").then_some(bug.id),
        see: "docs/generated/known-bugs.md",
    }
}

#[derive(Serialize)]
struct InvariantDocument<'a> {
    invariant: &'a str,
    sentence: &'a str,
    source: &'a str,
    kind: Option<&'static str>,
}

pub(super) fn invariants(catalogue: &[(&str, &str, &str)]) -> impl Serialize {
    let row = |&(invariant, sentence, source)| InvariantDocument {
        invariant,
        sentence,
        source,
        kind: Invariants::kind(invariant).map(invariants::CheckKind::name),
    };
    List::Invariants(catalogue.iter().map(row).collect())
}

#[derive(Serialize)]
struct BehaviourDocument {
    name: &'static str,
    sentence: &'static str,
    releases: Vec<&'static str>,
}

#[derive(Serialize)]
struct RuleDocument {
    rule: String,
    question: &'static str,
    behaviours: Vec<BehaviourDocument>,
    source: &'static str,
    history: Vec<HistoryDocument>,
}

#[derive(Serialize)]
struct HistoryDocument {
    since: &'static str,
    behaviour: &'static str,
    commit: Option<&'static str>,
    reference: &'static str,
    /// The known bug that the change fixed; `None` if the change was intended.
    fixes: Option<&'static str>,
}

fn history_entry(entry: &HistoryEntry) -> HistoryDocument {
    HistoryDocument {
        since: entry.since.name(),
        behaviour: entry.behaviour,
        commit: entry.commit,
        reference: entry.reference,
        fixes: match entry.purpose {
            Purpose::Fix(bug) => Some(bug.id),
            _ => None,
        },
    }
}

pub(super) fn rules(rows: &[RuleRow]) -> impl Serialize {
    let rules = rows.iter().map(|row| {
        let behaviours = row.behaviours.iter().map(|behaviour| BehaviourDocument {
            name: behaviour.name,
            sentence: behaviour.description(),
            releases: releases_with(row, behaviour),
        });
        RuleDocument {
            rule: row.full_name(),
            question: row.question,
            behaviours: behaviours.collect(),
            source: row.source,
            history: history::of_rule(&row.full_name())
                .into_iter()
                .map(history_entry)
                .collect(),
        }
    });
    List::Rules(rules.collect())
}

pub(super) fn releases_with(rule: &RuleRow, behaviour: &Behaviour) -> Vec<&'static str> {
    let is_match =
        |row: &RuleRow| row.full_name() == rule.full_name() && row.behaviour.name == behaviour.name;
    Release::ALL
        .into_iter()
        .filter(|release| release.rules().rows().iter().any(is_match))
        .map(Release::name)
        .collect()
}

/// The name of a skipped check, a Kafka failure without a modelled fix, or an artificial bug. The variant is the JSON key.
#[derive(Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Name {
    Skipped(&'static str),
    Finding(&'static str),
    Mutant(&'static str),
}

#[derive(Serialize)]
pub(super) struct Description {
    #[serde(flatten)]
    pub(super) name: Name,
    pub(super) summary: &'static str,
    #[serde(flatten)]
    pub(super) harm: Option<HarmDocument>,
}

impl Description {
    pub(super) fn new(name: Name, summary: &'static str) -> Self {
        let harm = match name {
            Name::Finding(finding) => HarmDocument::of(finding),
            Name::Skipped(_) | Name::Mutant(_) => None,
        };
        Description {
            name,
            summary,
            harm,
        }
    }
}
