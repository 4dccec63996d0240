//! The answer of `shrink`, as a summary or as JSON.

use engine::describe::counted;
use engine::judge::{JudgedViolation, Judgement, RunResult};
use output::{Block, Summary, Tone, whole};
use serde_json::{Value, json};

use super::result::ShrinkResult;
use crate::accept::known_bugs_document;
use crate::command::checks::{self, skip_blocks};
use crate::problems::{ProblemDescription, known_bug_steps, sentence};

/// `next` says what to do with the result.
pub(super) fn summary(
    file: &str,
    shrunk: &ShrinkResult,
    interrupted: bool,
    next: Block,
) -> Summary {
    let before = counted(shrunk.commands_before as u64, "command");
    let (file, runs) = (whole(file), counted(shrunk.runs, "run"));
    let ending = if shrunk.is_cut_short || interrupted {
        "stopped early"
    } else {
        "found nothing shorter"
    };
    let (label, text) = if shrunk.is_unchanged {
        (
            "unchanged",
            format!("{file} still has its {before}: the search {ending} after {runs}"),
        )
    } else {
        (
            "shrunk",
            format!(
                "{file}: {} of its {before} are enough for this problem",
                shrunk.commands
            ),
        )
    };
    let label = if interrupted { "interrupted" } else { label };
    let failure = match (&shrunk.violation, &shrunk.expectation) {
        (Some(entry), _) => problem(&shrunk.judgement, entry, &shrunk.text).summary(),
        (None, message) => Summary::new(
            Tone::Bad,
            "failed line",
            message.clone().unwrap_or_default(),
        ),
    };
    let is_preserved = |name: &&str| shrunk.violation.is_some() && shrunk.bugs.contains(name);
    let bugs = shrunk.judgement.known_bugs();
    let others = bugs
        .iter()
        .map(|(name, _)| name)
        .filter(|name| !is_preserved(name));
    let others =
        Summary::section("The given scenario also hits").with_all(others.flat_map(known_bug_steps));
    let effort = (shrunk.is_cut_short && !interrupted).then(|| {
        Block::step(
            "effort",
            "The budget ran out; a larger --effort tries more.",
        )
    });
    Summary::new(Tone::Warning, label, text)
        .with(failure)
        .with(others)
        .with(next)
        .with_all(effort)
        .with_all(skip_blocks(&shrunk.judgement.checks()))
}

/// The preserved violation of the scenario `text`. Reruns show whether the remedies of its causes help.
fn problem(judgement: &Judgement, entry: &JudgedViolation, text: &str) -> ProblemDescription {
    let mut problem = ProblemDescription::of(judgement, entry);
    problem.is_accepted = false;
    if let Ok(scenario) = scenario::parse(text) {
        problem.try_remedies_on(&scenario, &entry.violation);
    }
    problem
}

/// Says why a scenario with this verdict cannot be shrunk.
pub(super) fn nothing_to_shrink(file: &str, judgement: &Judgement) -> Summary {
    let line = judgement.failed_lines().next();
    let (reason, next) = match judgement.result() {
        _ if line.is_some() => (
            "fails, but only a violation or a false expectation can be shrunk",
            "`kraftsim run` shows the line, and how to correct it.",
        ),
        RunResult::KnownBug => (
            "hits only accepted known bugs",
            "`--accept none` shrinks them.",
        ),
        _ => (
            "violates no invariant, and no expectation fails",
            "If it fails only with some seeds, give one with `--seed`.",
        ),
    };
    let bugs = judgement.known_bugs();
    Summary::new(
        Tone::Warning,
        "nothing to shrink",
        format!("{} {reason}", whole(file)),
    )
    .with_all(line.map(|line| Block::text(sentence(&line.message))))
    .with_all(bugs.iter().flat_map(|(name, _)| known_bug_steps(name)))
    .with(Block::step("next", next))
    .with_all(skip_blocks(&judgement.checks()))
}

pub(super) fn document(
    file: &str,
    shrunk: &ShrinkResult,
    scenario: &str,
    interrupted: bool,
) -> Value {
    let violation = shrunk
        .violation
        .as_ref()
        .map(|entry| files::json::violation_with_bugs(&entry.violation, &shrunk.bugs));
    json!({
        "file": file,
        "violation": violation,
        "commands_before": shrunk.commands_before,
        "commands": shrunk.commands,
        "runs": shrunk.runs,
        "is_given": shrunk.is_unchanged,
        "interrupted": interrupted,
        "scenario": scenario,
        "expectation": shrunk.expectation,
        "known_bugs": shrunk.bugs,
        "checks": checks::document(&shrunk.judgement.checks()),
        "known_bugs_hit": known_bugs_document(&shrunk.judgement.known_bugs()),
        "result": shrunk.judgement.result(),
        "effort_exhausted": shrunk.is_cut_short,
    })
}
