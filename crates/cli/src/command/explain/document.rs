//! Releases, rules, known bugs and invariants as JSON.

use invariants::Invariants;
use releases::history::{self, HistoryEntry, Purpose};
use releases::{Behaviour, KNOWN_BUGS, KnownBug, Release, RuleRow, Rules};
use serde::Serialize;
use serde_json::{Value, json};

use super::harms;
use super::{commands, conditions, errors, terms};
use crate::output::joined;

pub(super) fn index(rules: &Rules) -> Value {
    let bugs = KNOWN_BUGS.iter().map(|bug| bug.id);
    json!({
        "releases": Release::ALL.map(Release::name)[..],
        "rules": rules.rows().iter().map(RuleRow::full_name).collect::<Value>(),
        "known_bugs": bugs.clone().collect::<Value>(),
        "harms": harms::by_name(bugs.chain(harms::finding_names())),
        "invariants": Invariants::catalogue().iter().map(|(id, ..)| *id).collect::<Value>(),
        "errors": errors::names().collect::<Value>(),
        "commands": commands::names(),
        "conditions": conditions::names().collect::<Value>(),
        "terms": terms::names().collect::<Value>(),
    })
}

pub(super) fn release(release: Release) -> Value {
    let rules = release.rules();
    let rows = rules.rows().into_iter().map(|row| {
        json!({
            "rule": row.full_name(),
            "question": row.question,
            "behaviour": row.behaviour.name,
            "sentence": row.behaviour.description,
            "source": row.source,
        })
    });
    json!({
        "release": release.name(),
        "rules": rows.collect::<Value>(),
        "known_bugs": rules.active_bugs().map(|bug| bug.id).collect::<Value>(),
        "harms": harms::by_name(rules.active_bugs().map(|bug| bug.id)),
    })
}

pub(super) fn known_bug(bug: &KnownBug) -> Value {
    json!({
        "known_bug": bug.id,
        "summary": bug.summary,
        "severity": bug.harm.severity.name(),
        "harm": bug.harm.sentence,
        "affects": bug.affects.iter().map(|release| release.name()).collect::<Value>(),
        "decides": bug.field,
        "source": bug.source,
        "scenario": bug.scenario,
        "fix_commit": bug.fix().and_then(|fix| fix.commit),
        "workaround": bug.workaround,
        // This key and `see` are those of a ticket, as some bugs were before they had a switch.
        "ticket": bug.id.starts_with("KAFKA-").then_some(bug.id),
        "see": "docs/generated/known-bugs.md",
    })
}

pub(super) fn invariants(catalogue: &[(&str, &str, &str)]) -> Value {
    let rows = catalogue.iter().map(|(id, sentence, source)| {
        let kind = Invariants::kind(id).map(invariants::CheckKind::name);
        json!({ "invariant": id, "sentence": sentence, "source": source, "kind": kind })
    });
    json!({ "invariants": rows.collect::<Value>() })
}

fn history_entry(entry: &HistoryEntry) -> Value {
    json!({
        "since": entry.since.name(),
        "behaviour": entry.behaviour,
        "commit": entry.commit,
        "reference": entry.reference,
        "fixes": match entry.purpose {
            Purpose::Fix(bug) => Some(bug.id),
            _ => None,
        },
    })
}

pub(super) fn rules(rows: &[RuleRow]) -> Value {
    let rules = rows.iter().map(|row| {
        let behaviours = row.behaviours.iter().map(|behaviour| {
            json!({
                "name": behaviour.name,
                "sentence": behaviour.description,
                "releases": releases_with(row, behaviour),
            })
        });
        let history = history::of_rule(&row.full_name()).into_iter();
        json!({
            "rule": row.full_name(),
            "question": row.question,
            "behaviours": behaviours.collect::<Value>(),
            "source": row.source,
            "history": history.map(history_entry).collect::<Value>(),
        })
    });
    json!({ "rules": rules.collect::<Value>() })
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

pub(super) fn description(name: &Name, summary: &str) -> Value {
    let harm = match name {
        Name::Finding(finding) => releases::harm(finding),
        Name::Skipped(_) | Name::Mutant(_) => None,
    };
    joined([
        json!(name),
        json!({ "summary": summary }),
        harms::document(harm),
    ])
}
