//! The answer of a sweep (one run per injected fault), as a summary or as JSON.

use std::collections::BTreeSet;

use engine::describe::counted;
use engine::judge::RunResult;
use output::{Block, Summary, Table};
use serde_json::{Value, json};

use super::results::{Group, Results};
use crate::builds::JarsCaveats;
use crate::command::checks;
use crate::command::findings::{Answer, lost_responses};
use crate::printing::{joined, strings, without_empty};
use crate::verdict::BatchDocument;

pub(super) fn summary(results: &Results<'_>) -> Summary {
    let answer = Answer {
        file: &results.source.name,
        noun: "run",
        batch: &results.batch,
        findings: &results.findings,
        checks: &results.outcomes.checks,
        outcomes: &results.outcome_rows(),
        unused_rules: &results.unused_rules,
        unmet_liveness: results.sweep.unmet_liveness_property(),
    };
    let summary = answer.summary(&verdict(results), &|trigger| {
        results
            .reported_groups()
            .position(|group| results.repeat_command(&group.trial) == trigger.repeat_command)
    });
    let advice = (results.planned == 0 && !results.findings.fails_without_fault()).then(|| {
        let text = "Let the scenario run after its `start`, as with `run until stable`. A sole node sends no message.";
        Block::step("next", text)
    });
    let unacknowledged = results
        .groups
        .iter()
        .filter(|group| group.is_unacknowledged());
    let (mut count, mut requests, mut unjudged) = (0, BTreeSet::new(), BTreeSet::new());
    for group in unacknowledged {
        count += group.count();
        requests.extend(group.lost_requests.iter().copied());
        unjudged.extend(group.unjudged_lines.keys().copied());
    }
    let [requests, unjudged] = [requests, unjudged].map(Vec::from_iter);
    summary
        .with_all(advice)
        .with(crate::command::observe::section(&results.observed(), "run"))
        .with_all(lost_responses(&counted(count, "run"), &requests, &unjudged))
        .with(Block::details("all results", details(results)))
}

/// What follows the file's name in the headline.
fn verdict(results: &Results<'_>) -> String {
    let (counts, planned) = (results.batch.results(), results.planned);
    let failed = results.batch.failed_count();
    let faults = match (results.crash_count, planned - results.crash_count) {
        (_, 0) => "one crash",
        (0, _) => "one lost message",
        _ => "one crash or lost message",
    };
    let mut runs = format!("{} with {faults} each", counted(counts.total(), "run"));
    if counts.total() < planned {
        runs = format!(
            "{runs}; interrupted before the other {}",
            planned - counts.total()
        );
    }
    match (failed, counts.known_bug) {
        _ if results.sweep.without.outcome.is_failure() => " fails even without a fault".to_owned(),
        _ if planned == 0 => {
            ": nothing was tested, since it has no such disk operation or message".to_owned()
        }
        (0, 0) => format!(": no failure in {runs}"),
        (0, bugs) => format!(" hits a known bug in {bugs} of {runs}"),
        _ => format!(" fails in {failed} of {runs}"),
    }
}

fn details(results: &Results<'_>) -> Vec<Block> {
    let row = |group: &Group<'_>| {
        [
            group.count().to_string(),
            group.description(),
            group.first_fault.to_string(),
        ]
    };
    let counts = results.batch.results();
    let mut blocks = vec![
        Block::text(format!("Runs with a fault: {counts}.")),
        Table::new(
            ["runs", "result", "first fault"],
            results.groups.iter().map(row),
        )
        .into(),
    ];
    if results.waiting_runs > 0 {
        blocks.push(Block::text(format!(
            "In {}, the sweep waited for the recovery before the next line, and in {} of them it repeated a refused `admin`. \
             That is no failure: an operator would do the same.",
            counted(results.waiting_runs as u64, "run"),
            results.retrying_runs
        )));
    }
    if results.scenario.has_transcript() {
        blocks.push(Block::text(
            "The transcript (the `|` lines) is not checked, because a fault changes it.",
        ));
    }
    blocks
}

fn group_document(results: &Results<'_>, group: &Group<'_>) -> Value {
    let outcome = match group.result() {
        _ if group.has_failed() || group.is_unacknowledged() => &group.trial.run.text,
        RunResult::KnownBug => "known bug",
        _ => "passed",
    };
    let ending = json!({ "ending": group.trial.run.text, "outcome": outcome });
    let details = json!({
        "runs": group.count(),
        "first": group.first_fault.to_string(),
        "commands": strings(&group.trial.fault),
        "failed": group.has_failed(),
        "recovery": strings(&group.trial.recovery),
        "known_bugs": group.causes,
        "unacknowledged_lines": group.lost_requests,
        "unjudged_lines": group.unjudged_lines,
        "again": results.repeat_command(&group.trial),
    });
    joined([ending, json!(BatchDocument::of(&group.batch)), details])
}

pub(super) fn document(results: &Results<'_>, jars: Option<&JarsCaveats>) -> Value {
    let groups = results.groups.iter();
    let endings = json!({
        "file": results.source.name,
        "without_fault": results.sweep.without.text,
        "unreached_without_fault": results.sweep.unmet_liveness_property(),
        "endings": groups.map(|group| group_document(results, group)).collect::<Value>(),
        "outcomes": results.outcome_rows(),
        "observed": results.observed(),
        "checks": checks::document(&results.outcomes.checks),
    });
    let totals = json!({
        "runs_with_added_wait": results.waiting_runs,
        "runs_with_repeated_request": results.retrying_runs,
        "interrupted": results.batch.is_incomplete,
        "rules_not_consulted": results.unused_rules,
    });
    joined([without_empty(endings, &["observed"]), json!(jars), totals])
}
