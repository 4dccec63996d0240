//! What `rehearse` and `diagnose` say about their result: its first words, what is accepted, and what leaves them without a verdict.

use std::collections::BTreeSet;

use engine::judge::RunResult;
use itertools::join;
use output::{Block, Summary, Tone};
use rehearse::diagnose::Assumption;
use rehearse::input::rehearsal::LoadedCluster;
use rehearse::verdict::{Conclusion, ProblemKind as Kind, Status, Verdict};

use super::cluster;
use super::issues::TO_DO;
use crate::problems::known_bug_steps;

/// The first line. Its label follows from the result and the exit status.
pub(crate) fn headline(verdict: &Verdict, text: String) -> Summary {
    let mut summary = crate::verdict::headline(&verdict.batch(), text);
    // The text names the open question itself.
    summary.blocks.clear();
    if verdict.status() == Status::Warning && verdict.result() == Some(RunResult::Passed) {
        crate::verdict::qualify(&mut summary, " with warnings");
    }
    summary
}

/// The opening of an answer without a verdict: what is open, and how to settle it. `None` if there is a verdict.
pub(crate) fn open_question(verdict: &Verdict) -> Option<Summary> {
    let question = verdict.open_question()?;
    let title = question.headline(verdict.results());
    let action = match &question.kind {
        Kind::Assumption(Assumption::Running { .. }) => {
            "if so, add `--live-copies`; otherwise add `--assume stopped`, and the result is a failure".to_owned()
        }
        Kind::Assumption(assumption) => {
            format!("check that, and confirm it with `{}`", assumption.option())
        }
        kind if let Some(remedy) = kind.remedy() => remedy,
        _ => "leave it out, or choose releases and steps that reach it".to_owned(),
    };
    let title = match question.kind {
        Kind::Assumption(_) => format!("{title}, and the answer depends on that"),
        Kind::UnusedChange(_) => format!("{title}, so the result says nothing about it"),
        _ => title,
    };
    Some(headline(verdict, title).with(Block::step(TO_DO, action)))
}

/// The whole answer if the problems exist only in case the nodes were stopped. It gives no advice, which could harm running nodes.
pub(crate) fn unknown_state(cluster: &LoadedCluster, verdict: &Verdict) -> Option<Summary> {
    let nodes = verdict
        .assumptions()
        .find_map(|assumption| match assumption {
            Assumption::Stopped { nodes, .. } => Some(engine::describe::nodes(nodes)),
            _ => None,
        })?;
    let title =
        format!("the answer depends on whether Kafka was running on {nodes} during the copy");
    let summary = if verdict.conclusion() == Conclusion::Incomplete {
        headline(verdict, "the runs were interrupted".to_owned())
    } else {
        let problem = verdict.worst()?.headline(verdict.results());
        let running = "add `--live-copies`: logs that are copied in turn end at different offsets";
        let stopped = format!("add `--assume stopped` to see the problem: {problem}");
        headline(verdict, title)
            .with(Block::step("if running", running))
            .with(Block::step("if stopped", stopped))
    };
    Some(summary.with(cluster::running_nodes(cluster)))
}

/// The option that turns a failure or an unsettled loss into exit status 0, if there is one. `verdicts` has one entry for each order of a roll.
pub(crate) fn accept_option(verdicts: &[Verdict]) -> Option<Block> {
    let names = verdicts.iter().map(Verdict::names_to_accept);
    let names: BTreeSet<String> = names
        .collect::<Option<Vec<_>>>()?
        .into_iter()
        .flatten()
        .collect();
    let option = format!("--accept {}", join(names, ","));
    let conclusion = verdicts[0].conclusion();
    let is_needed = matches!(conclusion, Conclusion::Failure | Conclusion::NoVerdict);
    is_needed.then(|| Block::command("to accept", option))
}

/// The option that accepts the remaining warnings of a rehearsal that has not failed.
pub(crate) fn accept_warnings(verdict: &Verdict) -> Option<Block> {
    let problems = verdict.problems.iter();
    let names = super::issues::names(problems.filter(|problem| !problem.is_accepted));
    let has_warnings = !names.is_empty() && verdict.conclusion() == Conclusion::Success;
    has_warnings.then(|| Block::command("to accept", format!("--accept {}", join(names, ","))))
}

pub(crate) fn accepted_bugs(verdict: &Verdict) -> Vec<Summary> {
    let bugs = verdict.known_bugs();
    let accepted = bugs.iter().filter(|(_, state)| state.is_accepted());
    let summary = |(name, _): (&str, _)| {
        let title = format!("{name} occurs, and is accepted");
        Summary::new(Tone::Warning, "known bug", title).with_all(known_bug_steps(name))
    };
    accepted.map(summary).collect()
}
