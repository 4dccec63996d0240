//! Prints a diagnosis as text: the state of the quorum, the causes, the risks, and the recovery procedures.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use engine::describe::{self, counted, escape_unprintable};
use records::NodeId;
use rehearse::diagnose::{Cause, NodeFacts};
use rehearse::recovery::{Diagnosis, Procedure};
use rehearse::verdict::{ProblemKind, Status};
use rehearse::{MessageState, level_name};
use terminal::console::Tone;
use terminal::{CommandError, Console};

use super::script::script_lines;
use crate::command::rehearse::summary::{self, COUNTS_NOTE, SummaryLine, line, problem_lines};
use crate::command::rehearse::{text, tool_outputs};
use crate::output::{join, print_line};

/// Without `--verbose`, the output has at most this many lines. The constants below limit its sections.
const MAX_LINES: usize = 25;
const MAX_CAUSES: usize = 6;
const MAX_RISKS: usize = 4;
const MAX_CAVEATS: usize = 3;
const MAX_PROCEDURES: usize = 3;

pub(super) fn print(console: &mut Console, diagnosis: &Diagnosis, verbose: bool) -> io::Result<()> {
    let verdict = &diagnosis.verdict;
    let truncate = |mut lines: Vec<SummaryLine>, limit: usize, noun: &str| {
        if !verbose && lines.len() > limit {
            let omitted = lines.split_off(limit - 1).len();
            let more = format!("{omitted} more {noun} with --verbose");
            lines.push(line(Tone::Faint, more));
        }
        lines
            .into_iter()
            .map(|entry| line(entry.tone, format!("  {}", entry.text)))
    };
    let mut lines = Vec::from(diagnosis.answers().map(|mut answer| {
        answer.status = summary::shown_status(answer.status, verdict.result());
        summary::answer_line(&answer)
    }));
    lines.extend(truncate(causes(diagnosis, verbose), MAX_CAUSES, "causes"));
    let mut risks = risks(diagnosis);
    summary::drop_repeated(&mut risks, &[]);
    lines.extend(truncate(risks, MAX_RISKS, "problems"));
    let known_bugs = summary::known_bug_lines(verdict);
    lines.extend(known_bugs.map(|entry| line(entry.tone, format!("  {}", entry.text))));
    let remedies = verdict
        .remedies()
        .into_iter()
        .map(|remedy| line(Tone::Strong, format!("what to do: {remedy}")));
    lines.extend(truncate(remedies.collect(), MAX_CAVEATS, "remedies"));
    lines.extend(truncate(
        summary::notes(verdict, verbose),
        MAX_CAVEATS,
        "notes",
    ));
    let unchecked = summary::not_checked(verdict, verbose).into_iter();
    let unchecked: Vec<_> = unchecked
        .map(|part| line(Tone::Warning, format!("not checked: {part}")))
        .collect();
    let needs_advice = verdict.status() >= Status::Unhealthy
        || !diagnosis.procedures.is_empty()
        || !diagnosis.unread_replicas.is_empty();
    let line_budget = MAX_LINES.saturating_sub(lines.len() + 1);
    let advice = needs_advice.then(|| {
        advice(
            diagnosis,
            verbose,
            line_budget.saturating_sub(unchecked.len()),
        )
    });
    let advice = advice.unwrap_or_default();
    let limit = line_budget.saturating_sub(advice.len()).max(MAX_CAVEATS);
    lines.extend(truncate(unchecked, limit, "unchecked parts"));
    lines.extend(advice);
    lines
        .iter()
        .try_for_each(|line| text::print_indented(console, "", line))?;
    if verbose {
        print_nodes(console, diagnosis)?;
        tool_outputs::print(console, diagnosis.tools())?;
    }
    let unrepaired_trial = &diagnosis.now;
    if unrepaired_trial.runs > 1 {
        print_line(console, Tone::Faint, COUNTS_NOTE)?;
    }
    Ok(())
}

fn causes(diagnosis: &Diagnosis, verbose: bool) -> Vec<SummaryLine> {
    let mut lines = Vec::new();
    for finding in &diagnosis.findings {
        let reason = format!("why: {}", escape_unprintable(finding.description()));
        lines.push(line(Tone::Strong, reason));
        if verbose && let Some(location) = &finding.evidence {
            let reference = format!("     see {}", escape_unprintable(&location.to_string()));
            lines.push(line(Tone::Faint, reference));
        }
    }
    lines
}

/// Formats the problems that [`causes`] does not already report.
fn risks(diagnosis: &Diagnosis) -> Vec<SummaryLine> {
    let has_findings = !diagnosis.findings.is_empty();
    let has_damage = has_cause(diagnosis, Cause::DamagedFile);
    let mut problems: Vec<_> = diagnosis.verdict.problems.iter().collect();
    // Each run can report a different list of unavailable partitions. Keep only the first of consecutive lists.
    let is_about_partitions = |kind: &ProblemKind| matches!(kind, ProblemKind::Partitions(_));
    problems.dedup_by(|a, b| is_about_partitions(&a.kind) && is_about_partitions(&b.kind));
    let lines = problems
        .into_iter()
        .flat_map(|problem| match &problem.kind {
            ProblemKind::Fault(_) | ProblemKind::Irregularity(_) => Vec::new(),
            kind if kind.is_start_script_exit() => Vec::new(),
            ProblemKind::Violation(_) | ProblemKind::BrokersDown(_) if has_findings => Vec::new(),
            ProblemKind::Violation(violation) => {
                vec![line(Tone::Bad, escape_unprintable(&violation.message()))]
            }
            ProblemKind::Damage(_) if has_damage && problem.kind.status() == Status::Failed => {
                Vec::new()
            }
            _ => problem_lines(problem).collect(),
        });
    lines.collect()
}

/// Lists the recovery procedures, or the backup commands if there is none. `line_budget` is the unused part of [`MAX_LINES`].
fn advice(diagnosis: &Diagnosis, verbose: bool, line_budget: usize) -> Vec<SummaryLine> {
    let (procedures, mut lines) = (&diagnosis.procedures, vec![line(Tone::Faint, "")]);
    if diagnosis.verdict.has(
        |kind| matches!(kind, ProblemKind::Fault(finding) if finding.cause == Cause::UnsafeRestart),
    ) {
        lines.push(line(
            Tone::Strong,
            "do not stop a running node before you have done what is described above",
        ));
        if procedures.is_empty() {
            return lines;
        }
    }
    if procedures.is_empty() {
        lines.push(line(Tone::Strong, no_procedure_message(diagnosis)));
        let backup = script_lines(&diagnosis.backup);
        let heading = "back up all nodes before any start or change:";
        if verbose || lines.len() + 1 + backup.len() <= line_budget {
            lines.push(line(Tone::Strong, heading));
            lines.extend(backup);
        } else {
            let hint = format!("{heading} --procedure 0 prints the commands");
            lines.push(line(Tone::Strong, hint));
        }
        return lines;
    }
    lines.push(line(
        Tone::Strong,
        "recovery procedures, as tried on copies; take one, the least destructive is first:",
    ));
    let shown_count = if verbose {
        procedures.len()
    } else {
        MAX_PROCEDURES.min(procedures.len())
    };
    for (number, procedure) in (1..).zip(&procedures[..shown_count]) {
        let heading = format!("  {number}. {}", title(procedure));
        let outcome = format!("     {}", escape_unprintable(&procedure.outcome()));
        lines.extend([line(Tone::Strong, heading), line(tone(procedure), outcome)]);
        if verbose {
            lines.extend(commands(procedure));
        }
    }
    if let Some(instruction) = withholding_reason(diagnosis) {
        let warning = format!("another procedure is withheld: {instruction}");
        lines.push(line(Tone::Warning, warning));
    }
    if !verbose {
        let mut hint = "--procedure N prints the commands".to_owned();
        if shown_count < procedures.len() {
            hint = format!("{hint}; --verbose shows all {}", procedures.len());
        }
        lines.push(line(Tone::Faint, hint));
    }
    lines
}

/// Why recovery procedures are withheld, and what to do about it; `None` if no replica is in their way.
fn withholding_reason(diagnosis: &Diagnosis) -> Option<String> {
    let describe = |replicas: &BTreeMap<NodeId, BTreeSet<String>>| {
        let partitions: BTreeSet<&String> = replicas.values().flatten().collect();
        let example = escape_unprintable(partitions.first()?);
        Some(format!(
            "{} (such as {example}) on {}",
            counted(partitions.len() as u64, "partition"),
            describe::nodes(&replicas.keys().copied().collect::<Vec<_>>()),
        ))
    };
    // Another collection would show the same damage.
    let mut missing = diagnosis.unread_replicas.clone();
    missing.retain(|id, partitions| {
        if let Some(damaged) = diagnosis.damaged_replicas.get(id) {
            partitions.retain(|name| !damaged.contains(name));
        }
        !partitions.is_empty()
    });
    let damaged = describe(&diagnosis.damaged_replicas).map(|replicas| format!(
        "the logs of {replicas} are damaged or unreadable, and no order of starts lets an intact replica lead each of them first; a damaged leader makes the other replicas truncate their logs, so repair or restore those folders before any broker starts"
    ));
    let missing = describe(&missing).map(|replicas| format!(
        "the given files do not show the log ends of {replicas}; stop these brokers, and run `kraftsim collect` on them"
    ));
    let reasons = damaged.into_iter().chain(missing);
    reasons.reduce(|first, second| format!("{first}; {second}"))
}

fn no_procedure_message(diagnosis: &Diagnosis) -> String {
    let (verdict, facts) = (&diagnosis.verdict, &diagnosis.facts);
    let has_facts = |id: &NodeId| facts.iter().any(|facts| facts.node == *id);
    let hint = if verdict.has(|kind| matches!(kind, ProblemKind::Interrupted)) {
        return "the search for a recovery procedure was interrupted".to_owned();
    } else if let Some(instruction) = withholding_reason(diagnosis) {
        &format!(": {instruction}")
    } else if has_cause(diagnosis, Cause::Configuration)
        || verdict.has(ProblemKind::is_start_script_exit)
    {
        ": change the configuration as described above, and diagnose again"
    } else if has_cause(diagnosis, Cause::LogElsewhere) {
        ": put the misplaced directories back, and diagnose again"
    } else if verdict.has(ProblemKind::is_broker_outage) {
        ": start the fenced brokers, or give them too"
    } else if !facts
        .iter()
        .all(|facts| facts.voter_ids().iter().all(has_facts))
    {
        ": give the other voters too"
    } else if verdict.has(|kind| match kind {
        ProblemKind::Loss { missing, ranges } => {
            !ranges.is_empty()
                || missing
                    .iter()
                    .any(|entity| !matches!(entity, rehearse::Entity::PartitionFolder { .. }))
        }
        kind => matches!(kind, ProblemKind::Damage(_)),
    }) {
        ": look for a whole __cluster_metadata-0 in a backup, or on a node that is not given"
    } else {
        ""
    };
    format!("no safe recovery procedure is known{hint}")
}

fn has_cause(diagnosis: &Diagnosis, cause: Cause) -> bool {
    diagnosis
        .findings
        .iter()
        .any(|finding| finding.cause == cause)
}

fn title(procedure: &Procedure) -> String {
    let condition = procedure
        .only_if
        .as_ref()
        .map(|text| format!("only if {text}: "));
    escape_unprintable(&(condition.unwrap_or_default() + &procedure.title)).into_owned()
}

/// The commands of a procedure, after its warnings as comments.
fn commands(procedure: &Procedure) -> impl Iterator<Item = SummaryLine> {
    let warnings = procedure.warnings().into_iter();
    warnings
        .map(|warning| line(Tone::Warning, format!("# {}", escape_unprintable(&warning))))
        .chain(script_lines(&procedure.commands))
}

fn tone(procedure: &Procedure) -> Tone {
    if procedure.trial.has_losses() {
        Tone::Bad
    } else if procedure.only_if.is_some()
        || !procedure.is_lossless()
        || !procedure.warnings().is_empty()
        || procedure.trial.messages.state() != MessageState::Kept
    {
        Tone::Warning
    } else {
        Tone::Good
    }
}

/// Prints the commands of the procedure `number`, counted from 1. Number 0 prints only the backup commands.
pub(super) fn print_procedure(
    console: &mut Console,
    diagnosis: &Diagnosis,
    number: usize,
) -> Result<(), CommandError> {
    let lines = match number.checked_sub(1).map(|at| diagnosis.procedures.get(at)) {
        None => script_lines(&diagnosis.backup),
        Some(Some(procedure)) => {
            let mut lines = vec![
                line(Tone::Faint, format!("# {}", title(procedure))),
                line(
                    tone(procedure),
                    format!("# {}", escape_unprintable(&procedure.outcome())),
                ),
            ];
            for assumption in diagnosis.verdict.assumptions() {
                let comment = format!(
                    "# It is assumed that {}.",
                    escape_unprintable(&assumption.to_string())
                );
                lines.push(line(Tone::Warning, comment));
            }
            lines.extend(commands(procedure));
            lines
        }
        Some(None) => {
            let error = terminal::Diagnosis::new(format!("there is no procedure {number}"))
                .at("--procedure");
            let error = error.found(counted(diagnosis.procedures.len() as u64, "procedure"));
            return Err(error
                .advice("without this option, diagnose lists them; 0 is the backup alone")
                .into());
        }
    };
    Ok(lines
        .iter()
        .try_for_each(|line| text::print_indented(console, "", line))?)
}

fn print_nodes(console: &mut Console, diagnosis: &Diagnosis) -> io::Result<()> {
    writeln!(console.out)?;
    for facts in &diagnosis.facts {
        print_node(console, facts)?;
    }
    let has_empty_log = |facts: &NodeFacts| matches!(facts.log, (_start_offset, 0));
    if diagnosis.facts.len() == 1 || diagnosis.facts.iter().all(has_empty_log) {
        return Ok(());
    }
    let offsets = match diagnosis.majority_end() {
        0 => "no offset".to_owned(),
        1 => "offset 0".to_owned(),
        end => format!("offsets 0 to {}", end - 1),
    };
    writeln!(
        console.out,
        "known to be held by a majority of the voters: {offsets}"
    )
}

fn print_node(console: &mut Console, facts: &NodeFacts) -> io::Result<()> {
    let mut parts = vec![match (facts.log, facts.last_epoch) {
        ((_, 0), _) | (_, None) => "log empty".to_owned(),
        ((start, end), Some(epoch)) => {
            format!("log {start} to {}, last epoch {epoch}", end - 1)
        }
    }];
    if let Some((_, level)) = facts.finalized_metadata_version() {
        parts.push(format!(
            "metadata.version {}",
            level_name("metadata.version", *level)
        ));
    }
    parts.push(format!("kraft.version {}", facts.kraft_version));
    let voters = facts.voter_ids();
    if !voters.is_empty() {
        parts.push(format!("voters {}", join(&voters, ", ")));
    }
    if let Some((key, epoch)) = &facts.vote {
        parts.push(format!("voted for {} in epoch {epoch}", key.id));
    }
    if let Some(id) = &facts.cluster_id {
        parts.push(format!("cluster {}", escape_unprintable(id)));
    }
    if let Some(id) = facts.directory_id {
        parts.push(format!("directory {id}"));
    }
    let name = console.paint(Tone::Strong, &format!("node {}", facts.node));
    writeln!(console.out, "{name}: {}", parts.join("; "))?;
    for (location, reason) in &facts.damage {
        let description = format!("{location}: {reason}");
        writeln!(console.out, "  {}", escape_unprintable(&description))?;
    }
    Ok(())
}
