//! The pages of releases, rules, known bugs and invariants.

use std::cmp::Reverse;

use engine::describe::counted;
use invariants::Invariants;
use itertools::Itertools as _;
use releases::{KNOWN_BUGS, KnownBug, Release, RuleRow, history};
use viewer::summary::{Block, Summary, Table};

use super::document::{Name, releases_with};
use super::parts::{InvariantEntry, behaviour_step, titled};
use super::tickets::Ticket;
use super::{compare, harms, markdown};
use crate::command::outcomes::NEEDS_PEDANTIC;
use crate::problems::{impact, sentence};

/// The harm of each bug, the most severe first.
pub(super) fn harm_table<'a>(names: impl Iterator<Item = &'a str>) -> Table {
    let harms = names.filter_map(|name| Some((name, releases::harm(name)?)));
    let rows = harms.sorted_by_key(|(_, harm)| Reverse(harm.severity));
    let rows = rows.map(|(name, harm)| [name, harm.severity.name(), harm.sentence]);
    Table::new(["known bug", "severity", "harm"], rows)
}

pub(super) fn release(release: Release) -> Summary {
    let rules = release.rules();
    let name = |version| markdown::version_name(&rules, version);
    let versions = format!(
        "It supports metadata.version {} to {}, and up to {} for production.",
        name(rules.features.minimum_supported),
        name(rules.features.latest_testing),
        name(rules.features.latest_production)
    );
    let bugs = counted(rules.active_bugs().count() as u64, "known bug");
    let behaviours = rules.rows().into_iter().map(|row| {
        let behaviour = format!("{} ({})", row.behaviour.description, row.behaviour.name);
        titled(&row.full_name(), row.question).with(Block::text(behaviour))
    });
    let more = "`kraftsim explain BUG` has the trigger and the workaround of each. `kraftsim explain bugs` also lists those that \
        are not recorded by release.";
    let is_draft = release.base() == Release::Kip1170;
    titled(&release.title(), format!("{bugs}, the most severe first"))
        .with_all(is_draft.then(|| Block::text(compare::READING_OF_THE_DRAFTS)))
        .with_all([Block::text(versions), Block::text(more)])
        .with(harm_table(rules.active_bugs().map(|bug| bug.id)))
        .with(Block::details("its behaviour under each rule", behaviours))
}

pub(super) fn activation(rows: &[RuleRow]) -> Summary {
    titled("activation", compare::ACTIVATION).with_all(rows.iter().map(rule))
}

pub(super) fn rule(row: &RuleRow) -> Summary {
    let name = row.full_name();
    let behaviours = row.behaviours.iter();
    let behaviours =
        behaviours.map(|each| behaviour_step(each, &ranges(&releases_with(row, each))));
    let bugs = KNOWN_BUGS.iter().filter(|bug| bug.field == name);
    let bugs = bugs.map(|bug| Block::step(bug.id, format!("{} ({})", bug.harm, affected(bug))));
    let history = history::of_rule(&name).into_iter();
    let history = history.map(|entry| Block::step("change", entry.to_string()));
    let sources = history.chain([Block::step("source", row.source)]);
    titled(&name, row.question)
        .with_all(behaviours.chain(bugs))
        .with(Block::details("the history and the source", sources))
}

pub(super) fn known_bug(bug: &KnownBug) -> Summary {
    let switch = format!(
        "`--without {0}` removes it, and `--with {0}` adds it to other releases.",
        bug.id
    );
    let pedantic = sentence(NEEDS_PEDANTIC);
    let steps = [
        ("releases", Some(&*affected(bug))),
        ("fix commit", bug.fix().and_then(|fix| fix.commit)),
        ("check", bug.is_pedantic().then_some(&*pedantic)),
        ("scenario", bug.scenario),
        ("switch", Some(&*switch)),
        ("rule", Some(bug.field)),
        ("source", Some(bug.source)),
    ]
    .map(|(label, text)| Some(Block::step(label, text?)));
    let page = titled(bug.id, bug.summary).with_all(harms::steps(bug.id));
    page.with_all(steps.into_iter().flatten())
}

pub(super) fn description(name: &Name, summary: &str) -> Summary {
    let is_finding = matches!(name, Name::Finding(_));
    let (name, kind) = match *name {
        Name::Skipped(name) => (name, "a skipped check"),
        Name::Mutant(name) => (
            name,
            "an artificial bug: no release has it, and --with adds it",
        ),
        Name::Finding(name) => (name, "a known bug that --with and --without cannot switch"),
    };
    titled(name, summary)
        .with_all(harms::steps(name).filter(|_| is_finding))
        .with(Block::step("kind", kind))
}

pub(super) fn ticket(ticket: &Ticket) -> Summary {
    let kind = "a ticket of Kafka that --with and --without cannot switch";
    titled(ticket.id, ticket.summary)
        .with_all([Block::step("see", ticket.see), Block::step("kind", kind)])
}

pub(super) fn invariant(&(id, description, source): &InvariantEntry) -> Summary {
    let (severity, meaning) = impact(id);
    let harm = format!("{} Severity: {severity} at worst.", sentence(meaning));
    titled(id, description)
        .with(Block::step("if violated", harm))
        .with_all(Invariants::kind(id).map(|kind| Block::step("kind", kind.name())))
        .with(Block::step("source", source))
}

fn affected(bug: &KnownBug) -> String {
    let names = bug.affects.iter().map(|release| release.name());
    ranges(&names.collect::<Vec<_>>())
}

/// Shortens each run of consecutive releases to its first and its last.
fn ranges(names: &[&str]) -> String {
    let are_adjacent = |a: &&str, b: &&str| {
        let mut pairs = Release::ALL.windows(2);
        pairs.any(|pair| pair[0].name() == *a && pair[1].name() == *b)
    };
    let runs = names.chunk_by(are_adjacent).map(|run| match run {
        [first, _, .., last] => format!("{first} to {last}"),
        _ => run.join(", "),
    });
    runs.reduce(|all, run| format!("{all}, {run}"))
        .unwrap_or_else(|| "no release".to_owned())
}
