//! Prints the results of a sweep (one run per injected fault) as text or JSON.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use engine::describe::{counted, escape_unprintable};
use engine::judge::describe_causes;
use scenario::modernize_message;
use serde::Serialize;
use terminal::console::Tone;
use terminal::{Console, Exit};

use super::results::{Group, Results};
use crate::builds::JarsCaveats;
use crate::command::{checks, outcomes};
use crate::output::{print_line, strings};

pub(super) fn print(console: &mut Console, results: &Results<'_>) -> io::Result<()> {
    let (completed, planned) = (results.run_count(), counted(results.planned as u64, "run"));
    let runs = if completed < results.planned {
        format!("interrupted after {completed} of {planned}")
    } else {
        planned
    };
    let heading = format!(
        "{}: {runs} with one fault each",
        escape_unprintable(&results.source.name)
    );
    print_line(console, Tone::Strong, &heading)?;
    if results.scenario.has_transcript() {
        let note = "the transcript (`|` lines) is not checked";
        print_line(console, Tone::Faint, note)?;
    }
    if let Some(line) = results.failure_without_fault() {
        print_line(console, Tone::Bad, &modernize_message(line))?;
    }
    if results.planned == 0 {
        let reason = "nothing was tested: the run has no such disk operation or message; `kraftsim run --transcript` shows why";
        print_line(console, Tone::Bad, reason)?;
    } else if let Some(id) = results.sweep.unmet_liveness_property() {
        let note = &format!(
            "the cluster does not recover even without a fault ({id}), so that is not checked"
        );
        print_line(console, Tone::Warning, note)?;
    }
    for group in &results.groups {
        print_group(console, results, group)?;
    }
    if results.waiting_runs > 0 {
        let runs = counted(results.waiting_runs as u64, "run");
        let retries = match results.retrying_runs {
            0 => String::new(),
            count => format!(", and {count} of them a second attempt of a refused `admin`"),
        };
        let note =
            format!("{runs} needed a wait for the recovery after `stable` or `admin`{retries}");
        print_line(console, Tone::Faint, &note)?;
    }
    checks::print_accepted(console, &results.outcomes.checks)?;
    checks::print_skip_notes(console, &results.outcomes.checks)?;
    outcomes::print(console, "outcomes", &results.outcome_rows())
}

fn print_group(console: &mut Console, results: &Results<'_>, group: &Group<'_>) -> io::Result<()> {
    let (tone, text) = match (group.has_failed(), group.has_exit_warning) {
        (true, _) => (Tone::Bad, group.description()),
        (false, _) if group.is_unacknowledged() => (Tone::Warning, group.description()),
        (false, true) => (
            Tone::Warning,
            "passed, with an exit that fails in version 3",
        ),
        (false, false) => (Tone::Good, group.description()),
    };
    let text = console.paint(tone, &escape_unprintable(&modernize_message(text)));
    writeln!(console.out, "{:>7}  {text}", group.count)?;
    if !group.causes.is_empty() {
        writeln!(console.out, "         {}", describe_causes(&group.causes))?;
    }
    if group.is_unacknowledged() {
        writeln!(console.out, "         {}", describe_lost_requests(group))?;
    }
    if group.has_failed() || group.has_exit_warning || group.is_unacknowledged() {
        let fault = group.first_fault.to_string();
        let command = results.repeat_command(&group.trial);
        writeln!(
            console.out,
            "         first: {}",
            escape_unprintable(&fault)
        )?;
        writeln!(console.out, "         {}", escape_unprintable(&command))?;
    }
    Ok(())
}

fn describe_lost_requests(group: &Group<'_>) -> String {
    let lines = strings(&group.lost_requests).join(" or ");
    let unjudged = group.unjudged_lines.iter();
    let unjudged = strings(
        unjudged.map(|(line, runs)| format!("line {line} in {}", counted(*runs as u64, "run"))),
    );
    let excused = match &unjudged[..] {
        [] => String::new(),
        lines => format!("; not judged for that reason: {}", lines.join(", ")),
    };
    format!("the fault cost the response to line {lines}, which is no failure{excused}")
}

#[derive(Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is a JSON key")]
struct GroupDocument<'a> {
    #[serde(rename = "ending")]
    raw_outcome: &'a str,
    outcome: &'a str,
    #[serde(rename = "held")]
    legacy_passed: bool,
    passed: bool,
    runs: usize,
    first: String,
    commands: Vec<String>,
    failed: bool,
    recovery: Vec<String>,
    known_bugs: &'a [&'static str],
    exit_warning: bool,
    unacknowledged_lines: &'a BTreeSet<usize>,
    unjudged_lines: &'a BTreeMap<usize, usize>,
    #[serde(rename = "again")]
    repeat_command: String,
}

#[derive(Serialize)]
struct Document<'a> {
    file: &'a str,
    without_fault: &'a str,
    #[serde(rename = "unreached_without_fault")]
    unmet_liveness_property: Option<&'static str>,
    #[serde(rename = "endings")]
    groups: Vec<GroupDocument<'a>>,
    outcomes: Vec<outcomes::Row>,
    checks: checks::Document,
    #[serde(flatten)]
    jars: Option<JarsCaveats>,
    runs_with_added_wait: usize,
    runs_with_repeated_request: usize,
    interrupted: bool,
    rules_not_consulted: Vec<String>,
    passed: bool,
}

pub(super) fn document(
    results: &Results<'_>,
    jars: Option<JarsCaveats>,
    unused_rules: Vec<String>,
    exit: Exit,
) -> impl Serialize {
    let rows = results.groups.iter().map(|group| GroupDocument {
        raw_outcome: &group.trial.run.text,
        outcome: group.description(),
        legacy_passed: !group.has_failed(),
        passed: !group.has_failed(),
        runs: group.count,
        first: group.first_fault.to_string(),
        commands: strings(&group.trial.fault),
        failed: group.has_failed(),
        recovery: strings(&group.trial.recovery),
        known_bugs: &group.causes,
        exit_warning: group.has_exit_warning,
        unacknowledged_lines: &group.lost_requests,
        unjudged_lines: &group.unjudged_lines,
        repeat_command: results.repeat_command(&group.trial),
    });
    let fault_free_run = &results.sweep.without;
    Document {
        file: &results.source.name,
        without_fault: &fault_free_run.text,
        unmet_liveness_property: results.sweep.unmet_liveness_property(),
        groups: rows.collect(),
        outcomes: results.outcome_rows(),
        checks: checks::document(&results.outcomes.checks),
        jars,
        runs_with_added_wait: results.waiting_runs,
        runs_with_repeated_request: results.retrying_runs,
        interrupted: results.run_count() < results.planned,
        rules_not_consulted: unused_rules,
        passed: exit == Exit::SUCCESS,
    }
}
