//! The answer of an exhaustive search. A path is one combination of faults.

use engine::describe::{counted, nodes};
use itertools::Itertools as _;
use output::{Block, Summary};
use scenario::action::{MachineAction, MessageFault, NetworkAction, ProcessAction};
use scenario::verbs::time::Timing;
use scenario::{Action, Command};
use search::ScenarioInputs;
use search::exhaust::{Bounds, ExhaustiveSearch};

use super::reproduce::Reproducer;
use super::results::{Limit, SearchSummary, line_numbers};
use crate::command::findings::{Answer, Finding, Findings, Trigger, line_list, lost_responses};

/// `written` is the command that runs the file of `--write`.
pub(super) fn answer(
    setup: Option<&ExhaustiveSearch>,
    search: &SearchSummary,
    bounds: Bounds,
    reproducer: &Reproducer<'_>,
    written: Option<&str>,
) -> Summary {
    let (results, findings) = (&search.results, findings(search, reproducer));
    let answer = Answer {
        file: &reproducer.source.name,
        noun: "path",
        batch: &results.batch,
        findings: &findings,
        checks: &results.checks,
        outcomes: &search.rows,
        unused_rules: &search.unused_rules,
        unmet_liveness: setup.and_then(ExhaustiveSearch::unmet_liveness_property),
    };
    let mut summary = answer.summary(&verdict(search, &findings, bounds), &|_| None);
    if let Some(limit) = search.limit {
        summary.blocks.splice(0..0, coverage(search, limit));
    }
    summary
        .with(crate::command::observe::section(&search.observed, "path"))
        .with_all(written.map(|command| Block::command("written", command)))
        .with_all(excuses(search, &reproducer.source.text))
        .with_all(setup.map(|setup| changes(setup, search)))
        .with(Block::details("bounds and counts", details(search, bounds)))
}

fn findings(search: &SearchSummary, reproducer: &Reproducer<'_>) -> Findings {
    let results = &search.results;
    let first = results.counterexample.iter().map(|example| &example.path);
    let paths = first.chain(results.examples.values());
    let mut findings = Findings::default();
    for path in paths.sorted_by_key(|path| path.deviations.len()) {
        let found = Finding::all_of(&path.judgement, reproducer.source);
        findings.add(found, path.count, |finding| {
            if let Some(scenario) = reproducer.scenario(path) {
                finding.try_remedies(ScenarioInputs::new(
                    &scenario,
                    reproducer.options,
                    reproducer.inputs,
                ));
            }
            Trigger {
                faults: path.deviations.iter().map(describe_fault).collect(),
                diagnosis: Vec::new(),
                repeat_command: if path.commands.is_empty() {
                    reproducer.plain_command()
                } else {
                    reproducer.short_command(path)
                },
            }
        });
    }
    findings
}

fn describe_fault(command: &Command) -> String {
    let Command::Timing(Timing::At(at, inner)) = command else {
        return command.to_string();
    };
    let Command::Action(action) = &**inner else {
        return command.to_string();
    };
    let before = |nth: Option<u32>| match nth {
        None => format!("at {at}"),
        Some(1) => format!("before its next disk operation after {at}"),
        Some(nth) => format!("before disk operation {nth} after {at}"),
    };
    match action {
        Action::Process(ProcessAction::Crash(node)) => format!("node {node} crashes at {at}"),
        Action::Process(ProcessAction::CrashAt(node, point)) => {
            format!("node {node} crashes {}", before(Some(point.nth)))
        }
        Action::Process(ProcessAction::LoseUnsynced(node, loss)) => {
            format!(
                "node {node} loses power {}",
                before(loss.at.as_ref().map(|point| point.nth))
            )
        }
        Action::Machine(MachineAction::Clock(node, _)) => {
            format!("node {node} times out early at {at}")
        }
        Action::Network(NetworkAction::Single {
            fate,
            kind,
            link: Some(link),
            ..
        }) => {
            let fate = if *fate == MessageFault::Dropped {
                "lost"
            } else {
                "delayed"
            };
            format!("the {} from node {link} after {at} is {fate}", kind.name())
        }
        _ => command.to_string(),
    }
}

/// What follows the file's name in the headline.
fn verdict(search: &SearchSummary, findings: &Findings, bounds: Bounds) -> String {
    let results = &search.results;
    let paths = counted(results.paths, "path");
    let limit = search.limit.map(|limit| match limit {
        Limit::Time => "ran out of time",
        Limit::Memory => "ran out of memory",
        Limit::Signal => "was interrupted",
    });
    let scope = match limit {
        None => format!("{paths} with {}", fault_bounds(bounds)),
        Some(limit) => format!("{paths}; then the search {limit}"),
    };
    if findings.fails_without_fault() {
        return " fails even without a fault".to_owned();
    }
    if let Some(example) = &results.counterexample
        && !example.path.deviations.is_empty()
    {
        let faults = counted(example.path.deviations.len() as u64, "fault");
        return format!(" fails with {faults}; the search stopped there, after {paths}");
    }
    match (
        search.failed_path_count(),
        results.batch.results().known_bug,
        limit,
    ) {
        (0, 0, None) => format!(": no failure in {scope}"),
        (0, 0, Some(limit)) => {
            format!(": the search {limit} after {paths}, with no failure so far")
        }
        (0, bugs, _) => format!(" hits a known bug in {bugs} of {scope}"),
        (failed, ..) => format!(" fails in {failed} of {scope}"),
    }
}

fn fault_bounds(bounds: Bounds) -> String {
    let counts = [
        (bounds.crashes, "crash", "crashes"),
        (bounds.power_losses, "power loss", "power losses"),
        (bounds.drops, "lost message", "lost messages"),
        (bounds.reorderings, "reordering", "reorderings"),
        (bounds.timeouts, "early timeout", "early timeouts"),
    ];
    let allowed = counts.into_iter().filter(|(count, ..)| *count > 0);
    let mut allowed = allowed.map(|(count, singular, many)| {
        format!("{count} {}", if count == 1 { singular } else { many })
    });
    match allowed.join(" and ") {
        none if none.is_empty() => "no fault".to_owned(),
        faults => format!("up to {faults}"),
    }
}

/// What an incomplete search has covered, and how to complete it.
fn coverage(search: &SearchSummary, limit: Limit) -> [Block; 2] {
    let covered = match search.complete_depth {
        None => "Not even the path without a fault.".to_owned(),
        Some(0) => "The path without a fault, but not all paths with 1 fault.".to_owned(),
        Some(depth) => format!(
            "All paths with up to {}, but not all with {}.",
            counted(depth.into(), "fault"),
            depth + 1
        ),
    };
    let remedy = match limit {
        Limit::Time => "Raise `--for`",
        Limit::Memory => "Raise `--max-memory`",
        Limit::Signal => "Let it finish",
    };
    let next = format!("{remedy}, allow fewer faults, or begin later with `--from-line`.");
    [Block::step("covered", covered), Block::step("next", next)]
}

/// The requests that lost their responses.
fn excuses(search: &SearchSummary, text: &str) -> impl Iterator<Item = Block> + use<> {
    let (passed, failed) = (
        &search.results.unacknowledged,
        &search.results.failed_unacknowledged,
    );
    let [requests, unjudged, lines] = [&passed.requests, &passed.unjudged, &failed.requests]
        .map(|positions| line_numbers(text, positions));
    let failed = lines.first().map(|first| {
        Block::text(format!(
            "In {}, a fault cost the response to {} before the expectation failed. Kafka promises nothing for such a request: \
             `--from-line {first}` does not judge what depends on it.",
            counted(failed.paths, "path"),
            line_list(&lines)
        ))
    });
    failed.into_iter().chain(lost_responses(
        &counted(passed.paths, "path"),
        &requests,
        &unjudged,
    ))
}

/// How the paths differ from a run of the scenario.
fn changes(setup: &ExhaustiveSearch, search: &SearchSummary) -> Block {
    let mut notes = vec![match (search.from_line, search.is_line_chosen) {
        (None, _) => {
            "The faults begin only after the last line; `--from-line` chooses an earlier one."
                .to_owned()
        }
        (Some(line), true) => format!("The faults begin at line {line}."),
        (Some(line), false) => format!(
            "The faults begin at line {line}, the last change; `--from-line` chooses another."
        ),
    }];
    if !setup.started.is_empty() {
        notes.push(format!(
            "The search starts {}, which the scenario leaves down.",
            nodes(&setup.started)
        ));
    }
    if !search.moved_lines.is_empty() {
        notes.push(format!(
            "It checks {} at the end of every path.",
            line_list(&search.moved_lines)
        ));
    }
    if setup.is_partitioned() {
        notes.push(
            "It does not wait for nodes that are paused, or cut off from the leader.".to_owned(),
        );
    }
    if !setup.environment().is_ideal() {
        notes.push("The times of links, syncs and timers are fixed by the scenario's `seed`; it tries no others.".to_owned());
    }
    Block::note(notes.join(" "))
}

fn details(search: &SearchSummary, bounds: Bounds) -> Vec<Block> {
    let results = &search.results;
    let window = match bounds.window.as_micros() {
        0 => String::new(),
        _ => format!(", and for at least {}", bounds.window.format_with_unit()),
    };
    let mut steps = vec![
        Block::step(
            "faults",
            format!(
                "{}, until the cluster has settled{window}",
                fault_bounds(bounds)
            ),
        ),
        Block::step(
            "restarts",
            format!("after {}", bounds.restart_after.format_with_unit()),
        ),
        Block::step("paths", results.batch.results().to_string()),
        Block::step("states", results.states.to_string()),
    ];
    if results.waiting_paths > 0 {
        let paths = counted(results.waiting_paths, "path");
        steps.push(Block::step(
            "waits",
            format!("in {paths}, a line waited for the recovery from a fault, which is no failure"),
        ));
    }
    steps
}
