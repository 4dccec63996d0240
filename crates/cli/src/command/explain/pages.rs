//! Explains releases, rules, known bugs and invariants.

use std::cmp::Reverse;

use engine::describe::counted;
use invariants::Invariants;
use itertools::Itertools as _;
use output::{Block, Summary, Table};
use releases::history::Purpose;
use releases::{Behaviour, KNOWN_BUGS, KnownBug, Release, RuleRow, history};
use serde_json::{Value, json};

use crate::printing::{joined, release_names};

use super::parts::{Topic, behaviour_step, combined, rule_rows, titled};
use super::{compare, harms, markdown};
use crate::command::outcomes::NEEDS_PEDANTIC;
use crate::problems::{impact, sentence};

/// The harm of each bug, the most severe first.
pub(super) fn harm_table<'a>(names: impl Iterator<Item = &'a str>) -> Table {
    let harms = names.filter_map(|name| Some((name, releases::harm(name)?)));
    let rows = harms
        .sorted_by_key(|(_, harm)| Reverse(harm.severity))
        .map(|(name, harm)| [name, harm.severity.name(), harm.sentence]);
    Table::new(["known bug", "severity", "harm"], rows)
}

pub(super) fn release(release: Release) -> Topic {
    let rules = release.rules();
    let name = |version| markdown::version_name(&rules, version);
    let versions = format!(
        "It supports metadata.version {} to {}, and up to {} for production.",
        name(rules.features.minimum_supported),
        name(rules.features.latest_testing),
        name(rules.features.latest_production)
    );
    let (rows, ids) = (rules.rows(), || rules.active_bugs().map(|bug| bug.id));
    let bugs = counted(ids().count() as u64, "known bug");
    let behaviours = rows.iter().map(|row| {
        let behaviour = format!("{} ({})", row.behaviour.description, row.behaviour.name);
        titled(&row.full_name(), row.question).with(Block::text(behaviour))
    });
    let more = "`kraftsim explain BUG` has the trigger and the workaround of each. `kraftsim explain bugs` also lists those that \
        are not recorded by release.";
    let is_draft = release.base() == Release::Kip1170;
    let page = titled(&release.title(), format!("{bugs}, the most severe first"))
        .with_all(is_draft.then(|| Block::text(compare::READING_OF_THE_DRAFTS)))
        .with_all([Block::text(versions), Block::text(more)])
        .with(harm_table(ids()))
        .with(Block::details("its behaviour under each rule", behaviours));
    let rows = rows.iter().map(|row| {
        json!({
            "rule": row.full_name(),
            "question": row.question,
            "behaviour": row.behaviour.name,
            "sentence": row.behaviour.description,
            "source": row.source,
        })
    });
    let document = json!({
        "release": release.name(),
        "rules": rows.collect::<Value>(),
        "known_bugs": ids().collect::<Value>(),
        "harms": harms::by_name(ids()),
    });
    Topic::new(page, document)
}

pub(super) fn activation() -> Topic {
    let mut rows = rule_rows();
    rows.retain(compare::affects_activation);
    rules(
        titled("activation", compare::ACTIVATION).with_all(rows.iter().map(rule)),
        &rows,
    )
}

/// The topic whose `page` describes these rules.
pub(super) fn rules(page: Summary, rows: &[RuleRow]) -> Topic {
    let rules = rows.iter().map(|row| {
        let behaviours = row.behaviours.iter().map(|behaviour| {
            json!({
                "name": behaviour.name,
                "sentence": behaviour.description,
                "releases": releases_with(row, behaviour),
            })
        });
        let history = history::of_rule(&row.full_name()).into_iter().map(|entry| {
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
        });
        json!({
            "rule": row.full_name(),
            "question": row.question,
            "behaviours": behaviours.collect::<Value>(),
            "source": row.source,
            "history": history.collect::<Value>(),
        })
    });
    Topic::new(page, json!({ "rules": rules.collect::<Value>() }))
}

fn releases_with(rule: &RuleRow, behaviour: &Behaviour) -> Vec<&'static str> {
    let is_match =
        |row: &RuleRow| row.full_name() == rule.full_name() && row.behaviour.name == behaviour.name;
    Release::ALL
        .into_iter()
        .filter(|release| release.rules().rows().iter().any(is_match))
        .map(Release::name)
        .collect()
}

pub(super) fn rule(row: &RuleRow) -> Summary {
    let name = row.full_name();
    let behaviours = row
        .behaviours
        .iter()
        .map(|each| behaviour_step(each, &ranges(&releases_with(row, each))));
    let bugs = KNOWN_BUGS
        .iter()
        .filter(|bug| bug.field == name)
        .map(|bug| {
            Block::step(
                bug.id,
                format!("{} ({})", bug.harm, ranges(&release_names(bug.affects))),
            )
        });
    let history = history::of_rule(&name)
        .into_iter()
        .map(|entry| Block::step("change", entry.to_string()));
    let sources = history.chain([Block::step("source", row.source)]);
    titled(&name, row.question)
        .with_all(behaviours.chain(bugs))
        .with(Block::details("the history and the source", sources))
}

pub(super) fn known_bug(bug: &KnownBug) -> Topic {
    let fix_commit = bug.fix().and_then(|fix| fix.commit);
    let switch = format!(
        "`--without {0}` removes it, and `--with {0}` adds it to other releases.",
        bug.id
    );
    let pedantic = sentence(NEEDS_PEDANTIC);
    let steps = [
        ("releases", Some(&*ranges(&release_names(bug.affects)))),
        ("fix commit", fix_commit),
        ("check", bug.is_pedantic().then_some(&*pedantic)),
        ("scenario", bug.scenario),
        ("switch", Some(&*switch)),
        ("rule", Some(bug.field)),
        ("source", Some(bug.source)),
    ]
    .map(|(label, text)| Some(Block::step(label, text?)));
    let page = titled(bug.id, bug.summary).with_all(harms::steps(bug.id));
    let document = json!({
        "known_bug": bug.id,
        "summary": bug.summary,
        "severity": bug.harm.severity.name(),
        "harm": bug.harm.sentence,
        "affects": release_names(bug.affects),
        "decides": bug.field,
        "source": bug.source,
        "scenario": bug.scenario,
        "fix_commit": fix_commit,
        "workaround": bug.workaround,
        // This key and `see` are those of a ticket, as some bugs were before they had a switch.
        "ticket": bug.id.starts_with("KAFKA-").then_some(bug.id),
        "see": "docs/generated/known-bugs.md",
    });
    Topic::new(page.with_all(steps.into_iter().flatten()), document)
}

/// A skipped check, a finding or a mutant. The JSON has its name under `key`, and the text says its `kind`.
pub(super) fn description(key: &str, name: &str, summary: &str, kind: &str) -> Topic {
    let mut topic = Topic::new(
        titled(name, summary),
        json!({ key: name, "summary": summary }),
    );
    if key == "finding" {
        topic.page.extend(harms::steps(name));
        topic.document = joined([topic.document, harms::document(releases::harm(name))]);
    }
    topic.page.push(Block::step("kind", kind));
    topic
}

/// Each of the `entries` is the id, the description and the source of an invariant.
pub(super) fn invariants(entries: &[(&str, &str, &str)]) -> Topic {
    let (mut pages, mut rows) = (Vec::new(), Vec::new());
    for &(id, description, source) in entries {
        let (severity, meaning) = impact(id);
        let harm = format!("{} Severity: {severity} at worst.", sentence(meaning));
        let kind = Invariants::kind(id).map(invariants::CheckKind::name);
        pages.push(
            titled(id, description)
                .with_all(Invariants::details(id).map(|details| Block::step("checked", details)))
                .with(Block::step("if violated", harm))
                .with_all(kind.map(|kind| Block::step("kind", kind)))
                .with(Block::step("source", source)),
        );
        rows.push(
            json!({ "invariant": id, "sentence": description, "source": source, "kind": kind }),
        );
    }
    Topic::new(combined(pages), json!({ "invariants": rows }))
}

/// Shortens each run of consecutive releases to its first and its last.
fn ranges(names: &[&str]) -> String {
    let are_adjacent = |a: &&str, b: &&str| {
        Release::ALL
            .windows(2)
            .any(|pair| pair[0].name() == *a && pair[1].name() == *b)
    };
    if names.is_empty() {
        return "no release".to_owned();
    }
    names
        .chunk_by(are_adjacent)
        .map(|run| match run {
            [first, _, .., last] => format!("{first} to {last}"),
            _ => run.join(", "),
        })
        .join(", ")
}
