//! The answer of `rehearse`: its status, the worst problem and what to do about it, the other problems, and the steps.

use std::collections::BTreeSet;

use engine::judge::{Batch, RunResult};
use itertools::join;
use output::{Block, Summary};
use rehearse::Runs;
use rehearse::diagnose::Cause;
use rehearse::input::rehearsal::LoadedCluster;
use rehearse::verdict::{Conclusion, ProblemKind as Kind, Status, Verdict};
use releases::Release;
use scenario::moment;

use super::issues::{self, Issue, in_step, is_symptom};
use super::{acceptance, cluster, phases};

/// How many facts of the worst problem may come before its action, and how many characters they may have together.
const OPENING_FACTS: usize = 2;
const OPENING_CHARS: usize = 360;
const MAX_TITLES_IN_HEADLINE: usize = 3;
const BACKUP: &str = "copy every node's directories";

/// The verdicts on all orders of a roll together.
pub(super) fn batch(verdicts: &[Verdict]) -> Batch {
    let mut batch = Batch::default();
    for verdict in verdicts {
        batch.merge(verdict.batch());
    }
    batch
}

/// `verdicts` has one entry for each order of a roll, the worst first.
pub(super) fn summary(cluster: &LoadedCluster, runs: &Runs, verdicts: &[Verdict]) -> Summary {
    if let Some(summary) = acceptance::unknown_state(cluster, &verdicts[0]) {
        return summary;
    }
    let mut summary = of_first(cluster, runs, verdicts);
    for verdict in &verdicts[1..] {
        let (mut other, steps) = (of_plan(cluster, runs, verdict), &verdict.plan.steps);
        let all = std::mem::take(&mut other.blocks);
        other.push(Block::step("with the steps", join(steps, "; ")));
        summary.push(other.with(Block::details("the other orders", all)));
    }
    let clock = moment::format(verdicts[0].plan.clock_ms);
    let identity = format!("{:016x}, with the clock at {clock}", runs.first.hash);
    summary.with(Block::step("hash", identity))
}

fn of_plan(cluster: &LoadedCluster, runs: &Runs, verdict: &Verdict) -> Summary {
    acceptance::unknown_state(cluster, verdict)
        .unwrap_or_else(|| of_first(cluster, runs, std::slice::from_ref(verdict)))
}

/// The answer about the first of `verdicts`, with the option that accepts the problems of all.
fn of_first(cluster: &LoadedCluster, runs: &Runs, verdicts: &[Verdict]) -> Summary {
    let verdict = &verdicts[0];
    let mut all = issues(cluster, verdict);
    let question = acceptance::open_question(verdict);
    let is_failure = |issue: &Issue| issue.problems[0].is_failure();
    let is_broken = question.is_none() && all.first().is_some_and(is_failure);
    let mut summary = question
        .unwrap_or_else(|| acceptance::headline(verdict, headline(verdict, &all, is_broken)));
    let lead = is_broken.then(|| all[0].lead());
    let (causes, other_bugs) = issues::known_causes(verdict, lead);
    let nodes = cluster::running_nodes(cluster);
    if is_broken {
        let mut lead = all.remove(0);
        let mut room = OPENING_CHARS;
        let fits = |(_, text): &mut (_, String)| {
            let fits = text.len() <= room;
            room -= if fits { text.len() } else { 0 };
            fits
        };
        let opening = lead.facts.extract_if(.., fits).take(OPENING_FACTS);
        summary.extend(opening.map(|(label, text)| Block::step(label, text)));
        let shown = lead.problems[0].headline(verdict.results());
        let unmet = verdict
            .kinds()
            .filter(|kind| matches!(kind, Kind::Unmet(_, why) if *why != shown));
        lead.facts
            .extend(unmet.map(|kind| ("also", kind.details().concat())));
        let [facts, actions] = lead.blocks();
        summary.extend([actions, vec![nodes], causes, facts].concat());
        let has_own_line = acceptance::accept_option(verdicts).is_some();
        summary.extend(issues::name_step(lead.problems.into_iter()).filter(|_| !has_own_line));
    } else {
        if all.iter().any(is_doubt) {
            summary.push(Block::step("data", verdict.describe_data()));
        }
        summary.extend([vec![nodes], causes].concat());
    }
    summary.extend(acceptance::accept_option(verdicts));
    let (downtimes, others): (Vec<_>, Vec<_>) = all.iter().partition(|issue| issue.is_downtime());
    summary.extend(others.into_iter().map(Issue::summary));
    summary.push(other_bugs);
    summary.extend(acceptance::accepted_bugs(verdict));
    summary.push(phases::table(verdict, runs));
    let downtimes = downtimes.iter().flat_map(|issue| &issue.facts);
    summary.extend(downtimes.map(|(_, text)| Block::step("downtime", text)));
    summary.extend(rollback_advice(verdict, runs).map(|text| Block::step("rollback", text)));
    summary.extend(phases::outcomes(verdict.results()));
    let differences = differences(cluster, verdict).into_iter();
    let differences = differences.filter(|_| !loses_at_start(verdict));
    summary.extend(differences.map(|text| Block::step("note", text)));
    summary.extend(acceptance::accept_warnings(verdict));
    summary.extend(issues::limits(verdict));
    summary.with(phases::details(verdict, runs))
}

/// Whether the issue belongs in the headline. The verdict's own headline names the assumptions.
fn is_doubt(issue: &Issue) -> bool {
    issue.kind().status() > Status::Passed && !matches!(issue.kind(), Kind::Assumption(_))
}

fn headline(verdict: &Verdict, all: &[Issue], is_broken: bool) -> String {
    let mut doubts: Vec<&Issue> = all.iter().filter(|issue| is_doubt(issue)).collect();
    if verdict.conclusion() == Conclusion::Success {
        // The first words say that something is accepted, so that comes next.
        doubts.sort_by_key(|issue| !issue.problems[0].is_accepted);
    }
    let count = if is_broken { 1 } else { MAX_TITLES_IN_HEADLINE };
    let mut parts: Vec<String> = Vec::new();
    // Beside a failed rollback, the dynamic quorum would read as its cause.
    let is_barred = doubts
        .first()
        .is_some_and(|issue| barred_rollback(verdict, issue).is_some());
    for (index, issue) in doubts.iter().enumerate() {
        let is_dynamic = !is_barred && matches!(issue.kind(), Kind::DynamicQuorum { .. });
        if index < count || is_dynamic || issues::is_empty_leader(issue.problems[0]) {
            parts.push(issue.title.clone());
        }
    }
    if parts.len() < doubts.len() && !is_broken {
        parts.push(format!("{} more below", doubts.len() - parts.len()));
    }
    let no_rollback = no_rollback(verdict)
        .map_or_default(|(index, _)| format!("; no rollback after step {}", index + 1));
    let unmet = verdict.problems.iter();
    let unmet: Vec<_> = unmet
        .filter(|problem| matches!(problem.kind, Kind::Unmet(..)))
        .collect();
    if is_broken {
        let headlines = unmet
            .iter()
            .map(|problem| problem.headline(verdict.results()));
        join(parts.into_iter().chain(headlines), "; ")
    } else if !unmet.is_empty() {
        let details = unmet.iter().flat_map(|problem| problem.kind.details());
        join(details, "; ")
    } else if parts.is_empty() {
        verdict.headline() + &no_rollback
    } else if verdict.status() == Status::Warning {
        format!(
            "a controller is active at the end, but {}{no_rollback}",
            parts.join("; ")
        )
    } else {
        parts.join("; ")
    }
}

/// The issues of a plan, with the reasons that its runs show, and what to do about each.
fn issues<'a>(cluster: &LoadedCluster, verdict: &'a Verdict) -> Vec<Issue<'a>> {
    let (mut all, mut given_advice) = (Issue::all(verdict, |_| true), BTreeSet::new());
    for issue in &mut all {
        let shown_step = issue.problems[0].step;
        let mut reasons: Vec<String> = Vec::new();
        if is_symptom(issue.kind()) {
            let mut seen = Vec::new();
            for step in issue.problems.iter().filter_map(|problem| problem.step) {
                for reason in phases::reasons(verdict.results(), step) {
                    if !seen.contains(&reason) {
                        reasons.push(in_step((Some(step) != shown_step).then_some(step), &reason));
                        seen.push(reason);
                    }
                }
            }
        }
        if let Some((title, action)) =
            barred_rollback(verdict, issue).or_else(|| dropped_role(cluster, verdict, issue))
        {
            let effect = std::mem::replace(&mut issue.title, title);
            issue.facts.insert(0, ("effect", effect));
            issue.actions.insert(0, action);
        }
        let reasons = reasons.into_iter().map(|reason| ("why", reason));
        issue.facts.splice(..0, reasons);
        if issue.kind().is_loss() && shown_step == Some(0) {
            let differences = differences(cluster, verdict).into_iter();
            issue.facts.extend(differences.map(|text| ("why", text)));
        }
        let advice = advice(cluster, verdict, issue)
            .filter(|_| issue.actions.is_empty() || issue.kind().is_loss());
        issue
            .actions
            .extend(advice.filter(|text| given_advice.insert(text.clone())));
    }
    // A fault of the input that the runs show too is the reason of their symptoms.
    let symptoms = all.iter().filter(|issue| is_symptom(issue.kind()));
    let reasons: Vec<_> = symptoms.flat_map(|issue| issue.facts.clone()).collect();
    let is_reason = |issue: &Issue| {
        matches!(issue.kind(), Kind::Fault(_))
            && issue.actions.is_empty()
            && issue.facts.iter().all(|fact| reasons.contains(fact))
    };
    all.retain(|issue| !is_reason(issue));
    all
}

fn loses_at_start(verdict: &Verdict) -> bool {
    let mut problems = verdict.problems.iter();
    problems.any(|problem| problem.kind.is_loss() && problem.step == Some(0))
}

/// How the given logs differ. That is normal for running nodes, unless it causes a loss.
fn differences(cluster: &LoadedCluster, verdict: &Verdict) -> Vec<String> {
    let differences = cluster.inputs.inventory().differences().into_iter();
    differences
        .filter(|_| !cluster.copied_while_running || !verdict.is_lossless())
        .map(|text| format!("before the start, {text}"))
        .collect()
}

fn has_unsupported_level(verdict: &Verdict, index: usize) -> bool {
    let runs = verdict.results().examples();
    let mut findings = runs.flat_map(|run| &run.phases[index].findings);
    findings.any(|finding| finding.cause == Cause::UnsupportedMetadataVersion)
}

fn advice(cluster: &LoadedCluster, verdict: &Verdict, issue: &Issue) -> Option<String> {
    let diagnose = "`kraftsim diagnose` looks for a recovery procedure";
    let steps = issue.problems.iter().filter_map(|problem| problem.step);
    let (kind, step) = (issue.kind(), steps.min().unwrap_or(0) + 1);
    let named = format!("step {step} ({})", phases::title(verdict, step - 1));
    let is_new = cluster.inputs.inventory().is_new_cluster();
    Some(match kind {
        _ if kind.status() < Status::Unhealthy || issue.problems[0].is_accepted => return None,
        // The finding says what to do, and `diagnose` has no procedure for it.
        Kind::Irregularity(_) if step == 1 => return None,
        Kind::FailedLine(_) => "correct the path or the cluster, and rehearse again".to_owned(),
        Kind::Fault(finding) if finding.cause == Cause::UnsafeRestart => {
            "do not restart any node before you have done that".to_owned()
        }
        // A new cluster has nothing to copy or to recover, and a known bug has its workaround.
        Kind::Violation(_) if is_new => {
            let is_known = verdict.result() == Some(RunResult::KnownBug);
            return (!is_known).then(|| "`--report FILE` shows the run".to_owned());
        }
        _ if step == 1 && is_new => {
            let procedure = match kind {
                Kind::Fault(finding) => finding.procedures.first(),
                _ => None,
            };
            let correction = procedure.map(|procedure| procedure.title.as_str());
            let correction = correction.unwrap_or("correct the configuration or the format");
            format!("{correction}, and rehearse again")
        }
        Kind::Violation(_) => format!("{BACKUP} before any change; `--report FILE` shows the run"),
        _ if step > 1 && kind.is_loss() => format!(
            "do not take {named} unless you can do without what it loses; {BACKUP} before it"
        ),
        _ if step > 1 && has_unsupported_level(verdict, step - 1) => format!(
            "do not take {named}: stay on a release that supports the cluster's feature levels, \
             or first change them (`--upgrade-feature`, `--downgrade-feature`)"
        ),
        _ if step > 1 => {
            format!("do not take {named} yet: remove the cause, and rehearse again")
        }
        _ => format!("{BACKUP} before any start; {diagnose}"),
    })
}

/// The title and the action, if the step of a loss takes the broker role from nodes that have replicas.
fn dropped_role(
    cluster: &LoadedCluster,
    verdict: &Verdict,
    issue: &Issue,
) -> Option<(String, String)> {
    let (index, inventory) = (issue.problems[0].step?, cluster.inputs.inventory());
    let ids = verdict.plan.loses_replicas_with_role(index, inventory);
    let (step, named) = (index + 1, engine::describe::nodes(&ids));
    (issue.kind().is_loss() && !ids.is_empty()).then(|| {
        (
            format!("step {step} takes the broker role (process.roles) from {named}, whose replicas are then not loaded"),
            format!("first reassign the partitions of {named} to other brokers (kafka-reassign-partitions.sh)"),
        )
    })
}

/// The title and the action, if the first failing step returns to a release that an earlier step has ruled out.
fn barred_rollback(verdict: &Verdict, issue: &Issue) -> Option<(String, String)> {
    let symptoms = issue
        .problems
        .iter()
        .filter(|problem| is_symptom(&problem.kind));
    let index = symptoms.filter_map(|problem| problem.step).min()?;
    let targets = verdict.plan.steps[index.checked_sub(1)?].releases();
    let (release, since) = targets.into_iter().find_map(|release| {
        let is_barred = |earlier: &usize| {
            phases::problems(verdict, *earlier)
                .any(|problem| problem.kind == Kind::NoRollback(release))
        };
        Some((release, (1..index).rev().take_while(is_barred).last()?))
    })?;
    let (step, cause) = (index + 1, since + 1);
    let (why, action) = match &verdict.plan.steps[since - 1] {
        step if !step.feature_updates().is_empty() => (
            format!(
                "because step {cause} has finalized a feature level that {release} does not support"
            ),
            format!("roll back before step {cause}, or postpone step {cause}"),
        ),
        _ => (
            format!("because step {cause} cannot be undone"),
            format!("{BACKUP} before step {cause}, or postpone it"),
        ),
    };
    Some((
        format!("step {step} cannot roll back to {release}, {why}"),
        format!("{action}; after it, keep the nodes on the new release"),
    ))
}

/// The first step after which the cluster cannot return to an earlier release.
fn no_rollback(verdict: &Verdict) -> Option<(usize, Release)> {
    let mut problems = verdict.problems.iter();
    problems.find_map(|problem| match problem.kind {
        Kind::NoRollback(release) => Some((problem.step?, release)),
        _ => None,
    })
}

fn rollback_advice(verdict: &Verdict, runs: &Runs) -> Option<String> {
    let (index, release) = no_rollback(verdict)?;
    let mut tried = runs.first.phases[index].rollbacks.iter();
    let obstacle = tried.find_map(|rollback| {
        rollback
            .obstacle
            .as_deref()
            .filter(|_| rollback.release == release)
    });
    let obstacle = obstacle.map_or_default(|text| format!(" ({text})"));
    let step = index + 1;
    Some(format!(
        "{BACKUP} before step {step}: after it, you cannot roll back to {release}{obstacle}"
    ))
}
