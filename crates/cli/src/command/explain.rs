//! Explains releases, rules (named points at which the behaviour of releases differs), known bugs, invariants, Kafka's errors and
//! the commands of scenarios.

mod commands;
mod compare;
mod conditions;
mod document;
mod errors;
mod harms;
mod index;
mod markdown;
mod pages;
mod parts;
mod refusals;
mod terms;
mod tickets;

use clap::Args;
use invariants::known_failures::findings;
use invariants::{Invariants, Skip};
use rehearse::verdict::Accepted;
use releases::{KnownBug, Mutant, Release, RuleRow};
use serde_json::{Value, json};
use terminal::{CommandError, Console, Diagnosis, Exit};
use viewer::summary::Summary;

use self::document::Name;
use self::index::Kind;
use self::parts::{InvariantEntry, reference_rules};
use self::tickets::Ticket;
use crate::output_args::{OutputArgs, OutputFormat};

/// Arguments of `kraftsim explain`.
#[derive(Clone, Debug, Args)]
#[command(arg = crate::output_args::verbose_flag())]
pub struct ExplainArgs {
    /// A release (4.0.2), a rule-set file, a rule (`empty_log_test`), a known bug (KAFKA-20839), an invariant (LOG-1), an error code, a
    /// line of Kafka's log, a scenario command or condition (roll), a term that another command prints, `activation` or `KIP-1170`.
    /// The default is an index of the kinds of names
    #[arg(value_name = "RELEASE|RULE|BUG|INVARIANT|ERROR")]
    pub subject: Option<String>,
    /// A second release or rule-set file: only the rules in which both differ are listed
    #[arg(value_name = "RELEASE", value_parser = crate::release_args::release_parser(), hide_possible_values = true)]
    pub other: Option<Release>,
    /// Print all of it as one Markdown page: docs/generated/releases.md
    #[arg(long, conflicts_with_all = ["subject", "json"])]
    pub page: bool,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

enum Topic {
    Index,
    /// All names of one kind.
    List(Kind),
    Release(Release),
    Rule(Vec<RuleRow>),
    Activation(Vec<RuleRow>),
    /// An optional introduction, and the rules that differ.
    Comparison(Option<&'static str>, compare::Comparison),
    KnownBug(&'static KnownBug),
    Description(Name, &'static str),
    Ticket(Ticket),
    Invariants(Vec<InvariantEntry>),
    Errors(errors::Explanation),
    Conditions(conditions::Explanation),
    Commands(Vec<commands::Command>),
    Definition(terms::Definition),
}

/// Runs the command.
pub fn run(args: &ExplainArgs, console: &mut Console) -> Result<Exit, CommandError> {
    if args.page {
        write!(console.out, "{}", markdown::page())?;
        return Ok(Exit::Success);
    }
    let topic = match (args.subject.as_deref(), args.other) {
        (Some(first), Some(other)) => {
            let first = files::rule_files::release(first).map_err(Diagnosis::new)?;
            Topic::Comparison(None, compare::Comparison::new(&[first, other]))
        }
        (query, _) => find(query)?,
    };
    match args.output.format() {
        OutputFormat::Json => files::json::print(console, &document(&topic))?,
        OutputFormat::Text => {
            let mut page = page(&topic);
            // A command can share its name with something else, as `observers` does with an assumption.
            if !matches!(topic, Topic::Commands(_)) {
                let commands = args.subject.as_deref().and_then(commands::named);
                page.extend(commands.as_deref().map(commands::page));
            }
            console.print(&page, args.output.detail())?;
        }
    }
    Ok(Exit::Success)
}

fn find(query: Option<&str>) -> Result<Topic, Diagnosis> {
    let Some(name) = query else {
        return Ok(Topic::Index);
    };
    if let Some(kind) = Kind::named(name) {
        return Ok(Topic::List(kind));
    }
    match name.parse::<Release>() {
        Ok(release) => return Ok(Topic::Release(release)),
        Err(unknown)
            // A log line can begin with a date, which resembles a release.
            if (unknown.not_modelled().is_some() || unknown.rule_error().is_some())
                && !is_log_line(name)
                || scenario::rule_file::is_rule_file(name) =>
        {
            return files::rule_files::release(name)
                .map(Topic::Release)
                .map_err(Diagnosis::new);
        }
        Err(_) => {}
    }
    if name.eq_ignore_ascii_case("activation") {
        let mut rows = reference_rules().rows();
        rows.retain(compare::affects_activation);
        return Ok(Topic::Activation(rows));
    }
    if name.eq_ignore_ascii_case("KIP-1170") {
        let comparison = compare::Comparison::of_kip_1170();
        return Ok(Topic::Comparison(Some(compare::KIP_1170), comparison));
    }
    if let Ok(bug) = KnownBug::named(name) {
        return Ok(Topic::KnownBug(bug));
    }
    let summary = |name, summary| Ok(Topic::Description(name, summary));
    if let Some(mutant) = Mutant::named(name) {
        return summary(Name::Mutant(mutant.name()), mutant.summary());
    }
    let is_match = |known: &str| known.eq_ignore_ascii_case(name);
    if let Some((name, text)) = findings().find(|(known, _)| is_match(known)) {
        return summary(Name::Finding(name), text);
    }
    if let Some(skip) = Skip::ALL.iter().find(|skip| is_match(skip.name())) {
        return summary(Name::Skipped(skip.name()), skip.reason());
    }
    let mut invariants = Invariants::catalogue();
    invariants.retain(|(id, ..)| is_match(id));
    if !invariants.is_empty() {
        return Ok(Topic::Invariants(invariants));
    }
    let mut rules = reference_rules().rows();
    rules.retain(|row| is_match(row.name) || is_match(&row.full_name()));
    if !rules.is_empty() {
        return Ok(Topic::Rule(rules));
    }
    if let Some(conditions) = conditions::find(name) {
        return Ok(Topic::Conditions(conditions));
    }
    if let Some(errors) = errors::find(name) {
        return Ok(Topic::Errors(errors));
    }
    if let Some(definition) = terms::find(name) {
        return Ok(Topic::Definition(definition));
    }
    if let Some(commands) = commands::find(name) {
        return Ok(Topic::Commands(commands));
    }
    tickets::find(name)
        .map(Topic::Ticket)
        .ok_or_else(|| unknown_name_error(name))
}

fn is_log_line(text: &str) -> bool {
    text.split_whitespace().count() > 1
}

/// Whether only `rehearse` and `diagnose` know this name, which their `--accept` takes.
fn is_problem_name(name: &str) -> bool {
    Accepted::named(&[name]).is_ok() && crate::accept::parse_name(name).is_err()
}

fn unknown_name_error(name: &str) -> Diagnosis {
    if is_problem_name(name) {
        return Diagnosis::new("this is the name of a problem that `rehearse` or `diagnose` reports")
            .found(name)
            .advice("their output describes it, with its cause and what to do; --accept takes the name (docs/upgrades.md, \"In a pipeline\")");
    }
    let nearest = index::nearest_names(name);
    if nearest.is_empty() && is_log_line(name) {
        return Diagnosis::new("this line contains no known error")
            .found(name)
            .advice("`kraftsim explain errors` lists the known ones; `kraftsim diagnose` finds causes in the nodes' files");
    }
    let hint = if nearest.is_empty() {
        String::new()
    } else {
        format!("did you mean `{}`? ", nearest.join("`, `"))
    };
    Diagnosis::new(
        "no release, rule, known bug, invariant, error or scenario command has this name",
    )
    .found(name)
    .advice(format!(
        "{hint}`kraftsim explain KIND` lists all names of a kind: {}",
        index::kinds().join(", ")
    ))
}

fn page(topic: &Topic) -> Summary {
    match topic {
        Topic::Index => index::page(),
        Topic::List(kind) => kind.page(),
        Topic::Release(release) => pages::release(*release),
        Topic::Rule(rows) => parts::combined(rows.iter().map(pages::rule)),
        Topic::Activation(rows) => pages::activation(rows),
        Topic::Comparison(introduction, comparison) => comparison.page(*introduction),
        Topic::KnownBug(bug) => pages::known_bug(bug),
        Topic::Description(name, summary) => pages::description(name, summary),
        Topic::Ticket(ticket) => pages::ticket(ticket),
        Topic::Invariants(entries) => parts::combined(entries.iter().map(pages::invariant)),
        Topic::Conditions(conditions) => conditions.page(),
        Topic::Commands(commands) => commands::page(commands),
        Topic::Errors(errors) => errors.page(),
        Topic::Definition(definition) => definition.page(),
    }
}

fn document(topic: &Topic) -> Value {
    match topic {
        Topic::List(Kind::Invariants) => document::invariants(&Invariants::catalogue()),
        Topic::List(Kind::Conditions) => conditions::all().document(),
        Topic::List(Kind::Errors) => errors::all().document(),
        Topic::List(Kind::Commands) => json!({ "commands": commands::all() }),
        Topic::Commands(commands) => json!({ "commands": commands }),
        Topic::Index | Topic::List(_) => document::index(&reference_rules()),
        Topic::Release(release) => document::release(*release),
        Topic::KnownBug(bug) => document::known_bug(bug),
        Topic::Conditions(conditions) => conditions.document(),
        Topic::Errors(errors) => errors.document(),
        Topic::Comparison(_, comparison) => comparison.document(),
        Topic::Ticket(ticket) => json!(ticket),
        Topic::Definition(definition) => json!(definition),
        Topic::Invariants(invariants) => document::invariants(invariants),
        Topic::Rule(rows) | Topic::Activation(rows) => document::rules(rows),
        Topic::Description(name, summary) => document::description(name, summary),
    }
}

#[test]
fn the_name_of_a_problem_leads_to_the_commands_that_describe_it() {
    for (name, is_problem) in [
        ("no-controller", true),
        ("not-formatted-warning", true),
        ("no-controler", false),
        ("all", false),
    ] {
        let error = find(Some(name)).err().unwrap().to_string();
        assert_eq!(error.contains("`rehearse`"), is_problem, "{error}");
    }
}
