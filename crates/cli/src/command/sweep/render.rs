//! Prints the results of a sweep (one run per injected fault) as text or JSON.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use engine::describe::{counted, escape_unprintable};
use engine::judge::{RunResult, describe_causes};
use serde::Serialize;
use terminal::console::Tone;
use terminal::{Console, Exit};

use super::results::{Group, Results};
use crate::accept::{KnownBugDocument, describe_results, known_bug_lines, known_bugs_document};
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
        print_line(console, Tone::Bad, &line)?;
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
    if results.result() != RunResult::Passed && results.planned > 0 {
        let counts = describe_results(|result| results.count(result));
        writeln!(console.out, "runs with a fault: {counts}")?;
    }
    for line in known_bug_lines(&results.known_bugs) {
        print_line(console, Tone::Warning, &line)?;
    }
    checks::print_skip_notes(console, &results.outcomes.checks)?;
    outcomes::print(console, "outcomes", &results.outcome_rows())
}

fn print_group(console: &mut Console, results: &Results<'_>, group: &Group<'_>) -> io::Result<()> {
    let is_remarkable = group.is_unacknowledged()
        || group.has_exit_warning
        || group.result() > RunResult::AsExpected;
    let tone = match (group.has_failed(), is_remarkable) {
        (true, _) => Tone::Bad,
        (false, true) => Tone::Warning,
        (false, false) => Tone::Good,
    };
    let mut text = group.description();
    if group.has_exit_warning && !group.is_unacknowledged() {
        text.push_str(", with an exit that fails in version 3");
    }
    let text = console.paint(tone, &escape_unprintable(&text));
    writeln!(console.out, "{:>7}  {text}", group.count)?;
    let hit = group.known_bugs.iter().map(|(name, _)| name);
    let causes = if group.has_failed() || group.known_bugs.is_empty() {
        group.causes.clone()
    } else {
        hit.collect()
    };
    if !causes.is_empty() {
        writeln!(console.out, "         {}", describe_causes(&causes))?;
    }
    if group.is_unacknowledged() {
        writeln!(console.out, "         {}", describe_lost_requests(group))?;
    }
    if group.has_failed() || is_remarkable {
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
    result: &'static str,
    results: BTreeMap<&'static str, u64>,
    known_bugs_hit: Vec<KnownBugDocument>,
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
    result: &'static str,
    results: BTreeMap<&'static str, u64>,
    known_bugs_hit: Vec<KnownBugDocument>,
}

/// The number of runs with each result that occurs.
fn result_counts<'g>(
    groups: impl IntoIterator<Item = &'g Group<'g>>,
) -> BTreeMap<&'static str, u64> {
    let mut counts = BTreeMap::new();
    for (result, count) in groups.into_iter().flat_map(|group| &group.results) {
        *counts.entry(result.name()).or_default() += count;
    }
    counts
}

pub(super) fn document(
    results: &Results<'_>,
    jars: Option<JarsCaveats>,
    unused_rules: Vec<String>,
    exit: Exit,
) -> impl Serialize {
    let rows = results.endings.iter().map(|group| GroupDocument {
        raw_outcome: &group.trial.run.text,
        outcome: match group.result() {
            _ if group.has_failed() || group.is_unacknowledged() => &group.trial.run.text,
            RunResult::KnownBug if results.sweep.judges_by_cause() => "known bug",
            _ => "passed",
        },
        result: group.result().name(),
        results: result_counts([group]),
        known_bugs_hit: known_bugs_document(&group.known_bugs),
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
        result: results.result().name(),
        results: result_counts(&results.groups),
        known_bugs_hit: known_bugs_document(&results.known_bugs),
    }
}
