//! Explains releases, rules (named points at which the behaviour of releases differs), known bugs, invariants, Kafka's errors and
//! the commands of scenarios.

mod commands;
mod compare;
mod conditions;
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
use releases::{KnownBug, Mutant, Release};
use serde_json::json;
use terminal::{CommandError, Console, Diagnosis, Exit};

use self::compare::Comparison;
use self::index::Kind;
use self::parts::{Topic, combined, rule_rows};
use crate::output_args::OutputArgs;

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

/// Runs the command.
pub fn run(args: &ExplainArgs, console: &mut Console) -> Result<Exit, CommandError> {
    if args.page {
        write!(console.out, "{}", markdown::page())?;
        return Ok(Exit::Success);
    }
    let topic = match (args.subject.as_deref(), args.other) {
        (None, _) => index::overview(),
        (Some(name), None) => find(name)?,
        (Some(first), Some(other)) => {
            let first = files::rule_files::release(first).map_err(Diagnosis::new)?;
            Comparison::new(&[first, other]).topic(None)
        }
    };
    args.output.print(console, &topic.page, &topic.document)?;
    Ok(Exit::Success)
}

fn find(name: &str) -> Result<Topic, Diagnosis> {
    let Some(mut topic) = find_release(name)?.or_else(|| find_name(name)) else {
        return commands::find(name)
            .map(|commands| Topic::new(commands::page(&commands), json!({ "commands": commands })))
            .or_else(|| tickets::find(name))
            .ok_or_else(|| unknown_name_error(name));
    };
    // A command can share its name with something else, as `observers` does with an assumption.
    topic
        .page
        .extend(commands::named(name).as_deref().map(commands::page));
    Ok(topic)
}

/// Fails if `name` has the form of a release or a rule-set file, but is none.
fn find_release(name: &str) -> Result<Option<Topic>, Diagnosis> {
    let release = match name.parse::<Release>() {
        Ok(release) => release,
        Err(unknown)
            // A log line can begin with a date, which resembles a release.
            if (unknown.not_modelled().is_some() || unknown.rule_error().is_some())
                && !is_log_line(name)
                || scenario::rule_file::is_rule_file(name) =>
        {
            files::rule_files::release(name).map_err(Diagnosis::new)?
        }
        Err(_) => return Ok(None),
    };
    Ok(Some(pages::release(release)))
}

/// Looks up the names that take precedence over a scenario command.
fn find_name(name: &str) -> Option<Topic> {
    let is_match = |known: &str| known.eq_ignore_ascii_case(name);
    if let Some(kind) = Kind::named(name) {
        return Some(kind.topic());
    }
    if is_match("activation") {
        return Some(pages::activation());
    }
    if is_match("KIP-1170") {
        return Some(Comparison::of_kip_1170().topic(Some(compare::KIP_1170)));
    }
    if let Ok(bug) = KnownBug::named(name) {
        return Some(pages::known_bug(bug));
    }
    if let Some(mutant) = Mutant::named(name) {
        let kind = "an artificial bug: no release has it, and --with adds it";
        return Some(pages::description(
            "mutant",
            mutant.name(),
            mutant.summary(),
            kind,
        ));
    }
    if let Some((name, text)) = findings().find(|(known, _)| is_match(known)) {
        let kind = "a known bug that --with and --without cannot switch";
        return Some(pages::description("finding", name, text, kind));
    }
    if let Some(skip) = Skip::ALL.iter().find(|skip| is_match(skip.name())) {
        return Some(pages::description(
            "skipped",
            skip.name(),
            skip.reason(),
            "a skipped check",
        ));
    }
    let mut invariants = Invariants::catalogue();
    invariants.retain(|(id, ..)| is_match(id));
    if !invariants.is_empty() {
        return Some(pages::invariants(&invariants));
    }
    let mut rules = rule_rows();
    rules.retain(|row| is_match(row.name) || is_match(&row.full_name()));
    if !rules.is_empty() {
        return Some(pages::rules(
            combined(rules.iter().map(pages::rule)),
            &rules,
        ));
    }
    conditions::find(name)
        .or_else(|| errors::find(name).map(|errors| errors.topic()))
        .or_else(|| terms::find(name).map(|term| Topic::new(term.page(), json!(term))))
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
            .advice("their output describes it, with its cause and what to do; --accept takes the name (docs/rehearsal.md, \"In a pipeline\")");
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

#[test]
fn the_name_of_a_problem_leads_to_the_commands_that_describe_it() {
    for (name, is_problem) in [
        ("no-controller", true),
        ("not-formatted-warning", true),
        ("no-controler", false),
        ("all", false),
    ] {
        let error = find(name).err().unwrap().to_string();
        assert_eq!(error.contains("`rehearse`"), is_problem, "{error}");
    }
}
