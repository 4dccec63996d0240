//! The kinds of names that `explain` knows, and the names of each.

use invariants::{Invariants, Skip, bug_names};
use output::{Block, Summary, Table};
use releases::{KNOWN_BUGS, Release, RuleRow};
use scenario::condition_table::CONDITIONS;
use serde_json::{Value, json};

use super::parts::{Topic, rule_rows, titled};
use super::{commands, conditions, errors, harms, pages, terms, tickets};
use crate::printing::strings;

const MAX_SUGGESTIONS: usize = 3;
/// A shorter query is a part of too many names to suggest those.
const MIN_PART_LENGTH: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Bugs,
    Errors,
    Commands,
    Conditions,
    Invariants,
    Releases,
    Rules,
    Terms,
}

/// Each kind with its name, its meaning and an example.
#[rustfmt::skip]
const KINDS: [(Kind, [&str; 3]); 8] = [
    (Kind::Bugs, ["bugs", "known bugs of Kafka: harm and workaround", releases::KnownBug::KAFKA_20839.id]),
    (Kind::Errors, ["errors", "error codes, exceptions and lines of a log", "NOT_CONTROLLER"]),
    (Kind::Commands, ["commands", "the commands of scenarios", "roll"]),
    (Kind::Conditions, ["conditions", "what a scenario can wait for or expect", "stable"]),
    (Kind::Invariants, ["invariants", "what each run checks", "LOG-1"]),
    (Kind::Releases, ["releases", "the simulated releases; two are compared", "4.3.1 4.4.0"]),
    (Kind::Rules, ["rules", "the points at which releases differ", "empty_log_test"]),
    (Kind::Terms, ["terms", "procedures, assumptions and side effects", "min-isr-overridden"]),
];

pub(super) fn overview() -> Topic {
    let lists = KINDS.map(|(kind, _)| kind.page());
    let page = Summary::section(
        "`kraftsim explain NAME` explains a name, and `kraftsim explain KIND` lists them",
    )
    .with(Table::new(
        ["KIND", "what it is", "a NAME"],
        KINDS.map(|(_, row)| row),
    ))
    .with(Block::text(
        "`activation` and `KIP-1170` explain which bootstrap records a controller writes.",
    ))
    .with(Block::details("all names", lists));
    Topic::new(page, all_names())
}

fn all_names() -> Value {
    json!({
        "releases": Release::ALL.map(Release::name)[..],
        "rules": Kind::Rules.names(),
        "known_bugs": strings(KNOWN_BUGS.iter().map(|bug| bug.id)),
        "harms": harms::by_name(bug_names()),
        "invariants": Kind::Invariants.names(),
        "errors": Kind::Errors.names(),
        "commands": Kind::Commands.names(),
        "conditions": Kind::Conditions.names(),
        "terms": Kind::Terms.names(),
    })
}

impl Kind {
    pub(super) fn named(query: &str) -> Option<Kind> {
        let query = query.strip_prefix("known-").unwrap_or(query);
        let row = KINDS
            .iter()
            .find(|(_, [name, ..])| name.eq_ignore_ascii_case(query));
        row.map(|(kind, _)| *kind)
    }

    fn names(self) -> Vec<String> {
        match self {
            Kind::Bugs => strings(bug_names()),
            Kind::Errors => strings(errors::names()),
            Kind::Commands => strings(commands::names()),
            Kind::Conditions => strings(conditions::names()),
            Kind::Invariants => strings(Invariants::catalogue().iter().map(|(id, ..)| id)),
            Kind::Releases => strings(Release::ALL),
            Kind::Rules => strings(rule_rows().iter().map(RuleRow::full_name)),
            Kind::Terms => strings(terms::names()),
        }
    }

    pub(super) fn topic(self) -> Topic {
        let document = match self {
            Kind::Invariants => pages::invariants(&Invariants::catalogue()).document,
            Kind::Conditions => conditions::topic(CONDITIONS).document,
            Kind::Errors => errors::all().topic().document,
            Kind::Commands => json!({ "commands": commands::all() }),
            _ => all_names(),
        };
        Topic::new(self.page(), document)
    }

    fn page(self) -> Summary {
        let row = KINDS.iter().find(|(kind, _)| *kind == self);
        let (_, [name, meaning, example]) = row.expect("each kind has a row");
        let page = titled(
            name,
            format!("{meaning}. For one, try `kraftsim explain {example}`."),
        );
        let rules = rule_rows();
        let invariants = Invariants::catalogue();
        match self {
            Kind::Bugs => page.with(pages::harm_table(bug_names())),
            Kind::Errors => page.with_all(errors::overview()),
            Kind::Releases => page.with(Block::text(self.names().join(", "))),
            Kind::Commands => page.with(commands::overview()),
            Kind::Conditions => page
                .with(Table::of_rows(
                    CONDITIONS.iter().map(|row| <[&str; 2]>::from(*row)),
                ))
                .with(Block::note(conditions::OPERATORS_HELP)),
            Kind::Invariants => {
                page.with(Table::of_rows(invariants.iter().map(|row| [row.0, row.1])))
            }
            Kind::Rules => page.with(Table::of_rows(
                rules
                    .iter()
                    .map(|row| [row.full_name(), row.question.to_owned()]),
            )),
            Kind::Terms => page.with(Table::of_rows(terms::meanings())),
        }
    }
}

pub(super) fn kinds() -> [&'static str; KINDS.len()] {
    KINDS.map(|(_, [name, ..])| name)
}

/// The names that `query` may be a typo or a part of, the nearest first.
pub(super) fn nearest_names(query: &str) -> Vec<String> {
    let mut names: Vec<String> = KINDS.iter().flat_map(|(kind, _)| kind.names()).collect();
    names.extend(strings(rule_rows().iter().map(|row| row.name)));
    names.extend(strings(kinds()));
    names.extend(strings(["activation", "KIP-1170"]));
    names.extend(strings(Skip::ALL.iter().map(|skip| skip.name())));
    names.extend(strings(tickets::all().map(|ticket| ticket.id)));
    let part = query.to_lowercase().replace(' ', "-");
    let has_part =
        |name: &&str| part.len() >= MIN_PART_LENGTH && name.to_lowercase().contains(&part);
    let mut nearest = Vec::new();
    while nearest.len() < MAX_SUGGESTIONS {
        let mut candidates = names.iter().map(String::as_str);
        let found =
            scenario::nearest(query, candidates.clone()).or_else(|| candidates.find(has_part));
        let Some(found) = found.map(str::to_owned) else {
            break;
        };
        names.retain(|name| *name != found);
        nearest.push(found);
    }
    nearest
}
