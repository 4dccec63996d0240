//! Explains releases, rules (named points at which the behaviour of releases differs), known bugs, invariants and Kafka's errors.

mod compare;
mod conditions;
mod document;
mod errors;
mod harms;
mod markdown;
mod terms;
mod tickets;

use std::io;

use clap::Args;
use invariants::known_failures::findings;
use invariants::{Invariants, Skip};
use releases::{KNOWN_BUGS, KnownBug, Mutant, Release, RuleRow, Rules, history};
use terminal::console::Tone;
use terminal::{CommandError, Console, Diagnosis, Exit};

use self::document::{Name, Summary, releases_with};
use self::harms::HarmDocument;
use self::tickets::Ticket;
use crate::output::print_line;
use crate::output_args::{OutputArgs, OutputFormat};

/// Arguments of `kraftsim explain`.
#[derive(Clone, Debug, Args)]
#[command(arg = crate::output_args::verbose_flag())]
pub struct ExplainArgs {
    /// A release (4.0.2) or a rule-set file, `activation`, `KIP-1170`, a rule (`controller.empty_log_test`, or `empty_log_test`), a
    /// known bug (KAFKA-20839), an invariant (LOG-1), or `invariants` for all of them; an error code, an exception or a line of
    /// Kafka's log, a cause of diagnose, or `errors` for all of them; a condition of scenarios, or `conditions`; a kind of recovery
    /// procedure or of --assume, or a reason for unknown messages. The default is an index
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
    Release(Release),
    Rule(Vec<RuleRow>),
    Activation(Vec<RuleRow>),
    /// An optional introduction, and the rules that differ.
    Comparison(Option<&'static str>, compare::Comparison),
    KnownBug(&'static KnownBug),
    Summary(Summary),
    Ticket(Ticket),
    Invariants(Vec<InvariantEntry>),
    Errors(errors::Explanation),
    Conditions(conditions::Explanation),
    Definition(terms::Definition),
}

/// The id, description and source of an invariant.
type InvariantEntry = (&'static str, &'static str, &'static str);

/// Runs the command.
pub fn run(args: &ExplainArgs, console: &mut Console) -> Result<Exit, CommandError> {
    if args.page {
        write!(console.out, "{}", markdown::page())?;
        return Ok(Exit::SUCCESS);
    }
    let topic = match (args.subject.as_deref(), args.other) {
        (Some(first), Some(other)) => {
            let first = files::rule_files::release(first).map_err(Diagnosis::new)?;
            Topic::Comparison(None, compare::Comparison::new(&[first, other]))
        }
        (query, _) => find(query)?,
    };
    match args.output.format() {
        OutputFormat::Json => print_json(&topic, console)?,
        OutputFormat::Text => print(&topic, console)?,
    }
    Ok(Exit::SUCCESS)
}

fn find(query: Option<&str>) -> Result<Topic, Diagnosis> {
    let Some(name) = query else {
        return Ok(Topic::Index);
    };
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
    let summary = |name, summary| Ok(Topic::Summary(Summary::new(name, summary)));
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
    if !is_match("invariants") {
        invariants.retain(|(id, ..)| is_match(id));
    }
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
    tickets::find(name)
        .map(Topic::Ticket)
        .ok_or_else(|| unknown_name_error(name))
}

fn is_log_line(text: &str) -> bool {
    text.split_whitespace().count() > 1
}

fn unknown_name_error(name: &str) -> Diagnosis {
    if is_log_line(name) {
        return Diagnosis::new("this line contains no known error")
            .found(name)
            .advice("`kraftsim explain errors` lists the known ones");
    }
    let rows = reference_rules().rows();
    let full_names: Vec<String> = rows.iter().map(RuleRow::full_name).collect();
    let mut names: Vec<&str> = full_names.iter().map(String::as_str).collect();
    names.extend(rows.iter().map(|row| row.name));
    names.extend(Release::ALL.map(Release::name));
    names.extend(KNOWN_BUGS.iter().map(|bug| bug.id));
    names.extend(Invariants::catalogue().iter().map(|(id, ..)| *id));
    names.extend(["invariants", "conditions", "activation", "KIP-1170"]);
    names.extend(findings().map(|(name, _)| name));
    names.append(&mut terms::names().collect::<Vec<_>>());
    names.extend(tickets::all().map(|ticket| ticket.id));
    names.append(&mut errors::names().collect::<Vec<_>>());
    let hint = scenario::nearest(name, names).map(|nearest| format!("did you mean `{nearest}`? "));
    Diagnosis::new("no release, rule, known bug, invariant or error has this name")
        .found(name)
        .advice(hint.unwrap_or_default() + "`kraftsim explain` lists all names")
}

/// The rules of an arbitrary release, for listing rule names and descriptions, which are the same in all releases.
fn reference_rules() -> Rules {
    Release::V4_4_0.rules()
}

fn print(topic: &Topic, console: &mut Console) -> io::Result<()> {
    match topic {
        Topic::Index => print_index(console),
        Topic::Release(release) => print_release(*release, console),
        Topic::Rule(rows) => rows.iter().try_for_each(|row| print_rule(row, console)),
        Topic::Activation(rows) => {
            writeln!(console.out, "{}\n", compare::ACTIVATION)?;
            rows.iter().try_for_each(|row| print_rule(row, console))
        }
        Topic::Comparison(introduction, comparison) => {
            if let Some(text) = introduction {
                writeln!(console.out, "{text}\n")?;
            }
            comparison.print(console)
        }
        Topic::KnownBug(bug) => print_known_bug(bug, console),
        Topic::Summary(summary) => print_summary(summary, console),
        Topic::Ticket(Ticket { id, summary, see }) => {
            writeln!(console.out, "{id}\n  {summary}\n  see {see}")?;
            writeln!(console.out, "  --with and --without cannot switch it")
        }
        Topic::Invariants(invariants) => print_invariants(invariants, console),
        Topic::Conditions(conditions) => conditions.print(console),
        Topic::Errors(errors) => errors.print(console),
        Topic::Definition(definition) => definition.print(console),
    }
}

fn print_summary(summary: &Summary, console: &mut Console) -> io::Result<()> {
    let text = summary.summary;
    let (name, note) = match summary.name {
        Name::Skipped(name) => return writeln!(console.out, "{name}: a skipped check. {text}"),
        Name::Mutant(name) => (name, "no release has it; --with adds it"),
        Name::Finding(name) => (name, "--with and --without do not take this name"),
    };
    print_line(console, Tone::Strong, name)?;
    writeln!(console.out, "  {text}")?;
    if let Some(harm) = summary.harm {
        writeln!(console.out, "{harm}")?;
    }
    writeln!(console.out, "  {note}")
}

fn print_invariants(invariants: &[InvariantEntry], console: &mut Console) -> io::Result<()> {
    for (id, description, source) in invariants {
        let name = console.paint(Tone::Strong, id);
        writeln!(console.out, "{name}: {description}")?;
        if let ([_], Some(kind)) = (invariants, Invariants::kind(id)) {
            writeln!(console.out, "  kind: {}", kind.name())?;
            writeln!(console.out, "  source: {source}")?;
        }
    }
    Ok(())
}

fn print_index(console: &mut Console) -> io::Result<()> {
    print_line(console, Tone::Strong, "releases")?;
    let releases = Release::ALL.map(Release::name).join(" ");
    writeln!(console.out, "  {releases}")?;
    print_line(console, Tone::Strong, "rules")?;
    for row in reference_rules().rows() {
        writeln!(console.out, "  {:<44} {}", row.full_name(), row.question)?;
    }
    print_line(console, Tone::Strong, "known bugs")?;
    for bug in KNOWN_BUGS {
        let releases = affected_releases(bug);
        writeln!(console.out, "  {:<12} {releases}: {}", bug.id, bug.summary)?;
        writeln!(console.out, "    {}", bug.harm)?;
    }
    print_line(
        console,
        Tone::Strong,
        "known bugs that --with and --without do not take",
    )?;
    for name in harms::finding_names() {
        if let Some(harm) = releases::harm(name) {
            writeln!(console.out, "  {name}, {harm}")?;
        }
    }
    print_line(console, Tone::Strong, "side effects of upgrades")?;
    writeln!(
        console.out,
        "  {}",
        upgrade::Hazard::MIN_ISR_OVERRIDDEN.name
    )?;
    print_line(console, Tone::Strong, "invariants")?;
    for (id, description, _) in Invariants::catalogue() {
        writeln!(console.out, "  {id}: {description}")?;
    }
    print_line(console, Tone::Strong, "errors")?;
    for name in errors::names() {
        writeln!(console.out, "  {name}")?;
    }
    Ok(())
}

fn print_release(release: Release, console: &mut Console) -> io::Result<()> {
    let rules = release.rules();
    print_line(console, Tone::Strong, &release.title())?;
    let features = rules.features;
    let name = |version| markdown::version_name(&rules, version);
    writeln!(
        console.out,
        "metadata.version {} to {}, {} at most for production",
        name(features.minimum_supported),
        name(features.latest_testing),
        name(features.latest_production)
    )?;
    let mut component = "";
    for row in rules.rows() {
        if row.component() != component {
            component = row.component();
            writeln!(console.out, "\n{}", console.paint(Tone::Strong, component))?;
        }
        writeln!(console.out, "  {}", row.question)?;
        let (description, behaviour) = (row.behaviour.description(), row.behaviour.name);
        writeln!(console.out, "    {description} ({}={behaviour})", row.name)?;
    }
    let bugs: Vec<&KnownBug> = rules.active_bugs().collect();
    if !bugs.is_empty() {
        writeln!(console.out)?;
        print_line(console, Tone::Strong, "known bugs")?;
        for bug in bugs {
            writeln!(
                console.out,
                "  {}: {}\n    {}",
                bug.id, bug.summary, bug.harm
            )?;
        }
    }
    Ok(())
}

fn print_rule(row: &RuleRow, console: &mut Console) -> io::Result<()> {
    let name = console.paint(Tone::Strong, &row.full_name());
    writeln!(console.out, "{name}: {}", row.question)?;
    for behaviour in row.behaviours {
        let release_names = join_releases(&releases_with(row, behaviour));
        writeln!(console.out, "  {} ({release_names})", behaviour.name)?;
        writeln!(console.out, "    {}", behaviour.description())?;
    }
    for bug in KNOWN_BUGS.iter().filter(|bug| bug.field == row.full_name()) {
        let releases = affected_releases(bug);
        writeln!(console.out, "  {} ({releases}) {}", bug.id, bug.summary)?;
        writeln!(console.out, "    {}", bug.harm)?;
    }
    for entry in history::of_rule(&row.full_name()) {
        writeln!(console.out, "  {entry}")?;
    }
    writeln!(console.out, "  source: {}", row.source)
}

fn print_known_bug(bug: &KnownBug, console: &mut Console) -> io::Result<()> {
    print_line(console, Tone::Strong, bug.id)?;
    writeln!(console.out, "  {}", bug.summary)?;
    writeln!(console.out, "{}", HarmDocument::from(bug.harm))?;
    let releases = affected_releases(bug);
    writeln!(console.out, "  releases that have it: {releases}")?;
    writeln!(console.out, "  it decides {}", bug.field)?;
    writeln!(console.out, "  source: {}", bug.source)?;
    if let Some(commit) = bug.fix().and_then(|fix| fix.commit) {
        writeln!(console.out, "  fixed by commit {commit}")?;
    }
    if let Some(workaround) = bug.workaround {
        writeln!(console.out, "  workaround: {workaround}")?;
    }
    if bug.is_pedantic() {
        writeln!(console.out, "  {}", super::outcomes::NEEDS_PEDANTIC)?;
    }
    if let Some(scenario) = bug.scenario {
        writeln!(console.out, "  reproduced by {scenario}")?;
    }
    writeln!(
        console.out,
        "  removed with --without {0}, added to other releases with --with {0}",
        bug.id
    )
}

fn affected_releases(bug: &KnownBug) -> String {
    let names: Vec<&str> = bug.affects.iter().map(|release| release.name()).collect();
    join_releases(&names)
}

fn join_releases(names: &[&str]) -> String {
    if names.is_empty() {
        "no release".to_owned()
    } else {
        names.join(" ")
    }
}

fn print_json(topic: &Topic, console: &mut Console) -> Result<(), CommandError> {
    use files::json::print;
    match topic {
        Topic::Index => print(console, &document::index(&reference_rules())),
        Topic::Release(release) => print(console, &document::release(*release)),
        Topic::KnownBug(bug) => print(console, &document::known_bug(bug)),
        Topic::Conditions(conditions) => print(console, &conditions.document()),
        Topic::Errors(errors) => print(console, &errors.document()),
        Topic::Comparison(_, comparison) => print(console, &comparison.document()),
        Topic::Ticket(ticket) => print(console, ticket),
        Topic::Definition(definition) => print(console, definition),
        Topic::Invariants(invariants) => print(console, &document::invariants(invariants)),
        Topic::Rule(rows) | Topic::Activation(rows) => print(console, &document::rules(rows)),
        Topic::Summary(summary) => print(console, summary),
    }
}
