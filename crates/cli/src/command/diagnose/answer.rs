//! The answer of `diagnose`: the cause and one action, then the other causes, the risks, and the other recovery procedures.

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::{self, counted};
use engine::judge::RunResult;
use output::{Block, Summary, Tone};
use records::NodeId;
use rehearse::diagnose::{Cause, Finding, NodeFacts};
use rehearse::input::rehearsal::LoadedCluster;
use rehearse::recovery::{Diagnosis, Rejection};
use rehearse::verdict::{Problem, ProblemKind as Kind, Status, Verdict};
use rehearse::{Entity, FileDamage};

use super::details::details;
use super::script;
use crate::command::rehearse::issues::{self, Issue, TO_DO};
use crate::command::rehearse::{acceptance, cluster};

/// How many more causes and procedures than the first need no `--verbose`.
const MAX_OTHER_CAUSES: usize = 5;
const MAX_OTHER_PROCEDURES: usize = 1;
const MAX_REJECTED_PROCEDURES: usize = 3;

pub(super) fn summary(cluster: &LoadedCluster, diagnosis: &Diagnosis) -> Summary {
    let verdict = &diagnosis.verdict;
    if let Some(summary) = acceptance::unknown_state(cluster, verdict) {
        return summary;
    }
    let (mut findings, mut risks) = (Vec::from_iter(&diagnosis.findings), risks(diagnosis));
    let (mut summary, other_bugs) = match acceptance::open_question(verdict) {
        Some(question) => {
            let question = question.with(Block::step("prediction", diagnosis.first_line()));
            (question.with(cluster::running_nodes(cluster)), None)
        }
        None => opening(cluster, diagnosis, &mut findings, &mut risks),
    };
    summary.extend(acceptance::accept_option(std::slice::from_ref(verdict)));
    let (losses, others): (Vec<_>, Vec<_>) = risks.iter().partition(|risk| risk.kind().is_loss());
    summary.extend(losses.into_iter().map(Issue::summary));
    summary.extend(other_findings(diagnosis, findings));
    summary.extend(others.into_iter().map(Issue::summary));
    summary.extend(other_bugs);
    summary.extend(acceptance::accepted_bugs(verdict));
    summary.push(other_procedures(diagnosis));
    summary.push(rejected_procedures(diagnosis));
    summary.extend(acceptance::accept_warnings(verdict));
    summary.extend(issues::limits(verdict));
    summary.with_all(details(diagnosis))
}

/// The cause and what to do about it. That cause is taken out of `findings` or `risks`.
/// The second part lists the known bugs that have not caused it.
fn opening(
    cluster: &LoadedCluster,
    diagnosis: &Diagnosis,
    findings: &mut Vec<&Finding>,
    risks: &mut Vec<Issue>,
) -> (Summary, Option<Summary>) {
    let verdict = &diagnosis.verdict;
    let (status, stopped) = (verdict.status(), cluster::stopped_nodes(cluster));
    // Neither a mere warning nor a remark on the replicas of fenced brokers explains a cluster that does not work.
    let worst = verdict.worst();
    let is_outage = worst.is_some_and(|problem| problem.kind.is_broker_outage());
    let deciding = deciding_problems(verdict);
    let (mut cause, mut lead) = (None, None);
    if status > Status::Passed && !is_outage {
        let is_cause =
            |finding: &mut &Finding| deciding.is_empty() || explains(diagnosis, finding, &deciding);
        cause = findings.extract_if(.., is_cause).next();
    }
    if status > Status::Passed && cause.is_none() {
        let is_lead =
            |issue: &mut Issue| deciding.is_empty() || is_among(issue.problems[0], &deciding);
        lead = risks.extract_if(.., is_lead).next();
    }
    let damage = cause.and_then(|finding| damaged_file(diagnosis, finding));
    let mut problems = verdict.problems.iter();
    let harmful_start = problems.find(|problem| matches!(problem.kind, Kind::HarmfulStart(_)));
    let harmful_start = harmful_start.filter(|_| cause.is_some());
    let title = match (cause, &lead) {
        _ if let Some(problem) = harmful_start => problem.headline(verdict.results()),
        (Some(finding), _) => {
            damage.map_or_else(|| finding.to_string(), |file| damage_title(file, findings))
        }
        (_, Some(issue)) if matches!(issue.kind(), Kind::Assumption(_)) => {
            format!("no fault was found, but {}", issue.title)
        }
        (_, Some(issue)) => issue.title.clone(),
        _ if status > Status::Passed => diagnosis.headline(),
        _ => no_fault_title(&stopped),
    };
    let [facts, actions] = lead.as_ref().map_or_default(Issue::blocks);
    let prediction = diagnosis
        .start_with_damage()
        .unwrap_or_else(|| diagnosis.first_line());
    let first = match harmful_start.and(cause) {
        Some(finding) => Block::step("cause", &finding.description),
        None => Block::step("prediction", prediction),
    };
    let mut summary = acceptance::headline(verdict, title).with(first);
    if needs_recovery(diagnosis)
        || !diagnosis.procedures.is_empty()
        || !diagnosis.unread_replicas.is_empty()
    {
        summary.extend(recovery(diagnosis));
    } else if status >= Status::Warning && actions.is_empty() {
        let text =
            "settle this before you start or restart a node; no recovery procedure is needed";
        summary.push(Block::step(TO_DO, text));
    } else if status == Status::Passed && !stopped.is_empty() {
        let text = format!("start {}", describe::nodes(&stopped));
        summary.push(Block::step(TO_DO, text));
    }
    summary.extend(actions);
    let of_damage = damage.and(cause);
    summary.extend(of_damage.map(|finding| Block::step("damage", &finding.description)));
    summary.push(cluster::running_nodes(cluster));
    let lead = cause
        .map(issues::Lead::Finding)
        .or(lead.map(|issue| issue.lead()));
    let (causes, other_bugs) = issues::known_causes(verdict, lead);
    (summary.with_all([facts, causes].concat()), Some(other_bugs))
}

fn no_fault_title(stopped: &[records::NodeId]) -> String {
    if stopped.is_empty() {
        return "no fault was found in the given files".to_owned();
    }
    let nodes = describe::nodes(stopped);
    format!("no fault was found in the files, but Kafka was not running on {nodes}")
}

/// The problems from which the first words follow: the failures, or else what is accepted.
fn deciding_problems<'a>(verdict: &'a Verdict) -> Vec<&'a Problem> {
    let mut problems = Vec::from_iter(&verdict.problems);
    problems.retain(|problem| problem.kind.status() > Status::Passed);
    let has_failure = problems.iter().any(|problem| problem.is_failure());
    problems.retain(|problem| problem.is_failure() || problem.is_accepted && !has_failure);
    problems
}

fn is_among(problem: &Problem, problems: &[&Problem]) -> bool {
    problems.iter().any(|other| std::ptr::eq(*other, problem))
}

/// Whether a finding is one of the problems, or can be the reason of one that has none of its own.
fn explains(diagnosis: &Diagnosis, finding: &Finding, problems: &[&Problem]) -> bool {
    let has_reason = |problem: &&Problem| {
        matches!(
            problem.kind,
            Kind::Irregularity(_) | Kind::OverriddenConfigs { .. } | Kind::Assumption(_)
        )
    };
    match problem_of(diagnosis, finding) {
        Some(problem) => is_among(problem, problems),
        None => !problems.iter().all(has_reason),
    }
}

/// Whether the cluster is broken, and not only about to be harmed by something that has a remedy of its own.
fn needs_recovery(diagnosis: &Diagnosis) -> bool {
    diagnosis.verdict.has(|kind| match kind {
        Kind::Irregularity(finding)
            if finding.cause == Cause::Configuration || kind.remedy().is_some() =>
        {
            false
        }
        Kind::OverriddenConfigs { .. } | Kind::Stranded(_) => false,
        kind => kind.status() >= Status::Unhealthy || *kind == Kind::Interrupted,
    })
}

/// The corrupt file that a finding is about.
fn damaged_file<'a>(diagnosis: &'a Diagnosis, finding: &Finding) -> Option<&'a FileDamage> {
    let (place, mut files) = (
        finding.evidence.as_ref()?,
        diagnosis.verdict.corrupt_files(),
    );
    files.find(|file| finding.cause == Cause::DamagedFile && file.file == place.file)
}

/// What deletes a metadata segment often takes those of the topics too, and then one line tells both.
fn damage_title(file: &FileDamage, findings: &mut Vec<&Finding>) -> String {
    let mut same_node = findings.extract_if(.., |finding| finding.is_fetched_again_by(file.node));
    match same_node.next() {
        Some(finding) => format!("{}, and {finding}", file.title()),
        None => file.title(),
    }
}

fn is_warning(diagnosis: &Diagnosis, finding: &Finding) -> bool {
    problem_of(diagnosis, finding).is_some_and(|problem| problem.kind.status() == Status::Warning)
}

fn problem_of<'a>(diagnosis: &'a Diagnosis, finding: &Finding) -> Option<&'a Problem> {
    let is_same = |problem: &&Problem| matches!(&problem.kind, Kind::Irregularity(other) | Kind::Fault(other) if other.description == finding.description);
    diagnosis.verdict.problems.iter().find(is_same)
}

fn other_findings(diagnosis: &Diagnosis, findings: Vec<&Finding>) -> Vec<Summary> {
    let (warnings, causes): (Vec<_>, Vec<_>) = findings
        .into_iter()
        .partition(|finding| is_warning(diagnosis, finding));
    let line = |finding: &Finding| Block::step("-", &finding.description);
    let mut causes: Vec<Block> = causes.into_iter().map(line).collect();
    if causes.len() > MAX_OTHER_CAUSES {
        let rest = causes.split_off(MAX_OTHER_CAUSES);
        let heading = counted(rest.len() as u64, "more finding");
        causes.push(Block::details(heading, rest));
    }
    let warnings = warnings.iter().map(|finding| {
        let name = issues::name_step(problem_of(diagnosis, finding).into_iter());
        Summary::new(Tone::Warning, "warning", &finding.description).with_all(name)
    });
    let causes = Summary::section("Other findings").with_all(causes);
    [causes].into_iter().chain(warnings).collect()
}

/// The problems that neither the findings nor the prediction report.
fn risks<'a>(diagnosis: &'a Diagnosis) -> Vec<Issue<'a>> {
    let has_findings = !diagnosis.findings.is_empty();
    let worst = diagnosis.verdict.worst().map(|problem| &problem.kind);
    Issue::all(&diagnosis.verdict, |kind| match kind {
        Kind::Irregularity(finding) if kind.status() > Status::Warning => {
            let mut findings = diagnosis.findings.iter();
            findings.all(|other| other.description != finding.description)
        }
        Kind::Fault(_) | Kind::Irregularity(_) | Kind::EntryPoint(..) => false,
        Kind::Violation(_) | Kind::HarmfulStart(_) => !has_findings,
        Kind::MajorityBehind(_) if worst == Some(kind) => !has_findings,
        Kind::Damage(_) => {
            kind.status() < Status::Failed || !has_cause(diagnosis, Cause::DamagedFile)
        }
        kind => !(has_findings && issues::is_symptom(kind)),
    })
}

/// The one action: the least destructive procedure, or what to do without one.
fn recovery(diagnosis: &Diagnosis) -> Vec<Block> {
    let is_unsafe =
        |kind: &Kind| matches!(kind, Kind::Fault(finding) if finding.cause == Cause::UnsafeRestart);
    let first = diagnosis.verdict.has(is_unsafe).then_some(
        "do not stop a running node before you have done what the finding about its restart says",
    );
    let Some(procedure) = diagnosis.procedures.first() else {
        let is_only_bug = diagnosis.verdict.result() == Some(RunResult::KnownBug)
            && withholding_reason(diagnosis).is_none();
        let backup =
            "back up all nodes before any start or change; `--procedure 0` prints the commands";
        return match first {
            Some(text) => vec![Block::step(TO_DO, text)],
            None if is_only_bug => {
                let text = "the cluster works, but a start hits a known bug: follow its workaround or fix below, or accept it";
                vec![Block::step(TO_DO, text)]
            }
            None => vec![
                Block::step(TO_DO, no_procedure_message(diagnosis)),
                Block::step("backup", backup),
            ],
        };
    };
    let mut blocks = Vec::from_iter(first.map(|text| Block::step("first", text)));
    blocks.push(Block::step(TO_DO, &procedure.title));
    let condition = procedure.only_if.iter();
    blocks.extend(condition.map(|text| Block::step("but only if", text)));
    blocks.push(Block::step("result", procedure.outcome()));
    blocks.extend(
        procedure
            .describe_risks()
            .map(|risk| Block::step("risk", risk)),
    );
    let hint = "add `--procedure 1` to print them, host by host";
    blocks.push(Block::step("commands", hint));
    if let Some(why) = withholding_reason(diagnosis) {
        blocks.push(Block::warning(format!(
            "another procedure is withheld: {why}"
        )));
    }
    blocks
}

fn other_procedures(diagnosis: &Diagnosis) -> Summary {
    let others = (1..)
        .zip(&diagnosis.procedures)
        .skip(1)
        .take(MAX_OTHER_PROCEDURES);
    let steps = others.flat_map(|(number, procedure)| {
        [
            Block::step(format!("{number}."), script::title(procedure)),
            Block::step("", format!("result: {}", procedure.outcome())),
        ]
    });
    Summary::section("Other recovery procedures, the least destructive first; take only one")
        .with_all(steps)
}

/// What was tried: everything if nothing works, and otherwise what violates an invariant, because it can look like a repair.
fn rejected_procedures(diagnosis: &Diagnosis) -> Summary {
    let mut rejected = Vec::from_iter(&diagnosis.rejected);
    rejected.retain(|rejected| diagnosis.procedures.is_empty() || rejected.reason.is_unsafe());
    rejected.sort_by_key(|rejected| !matches!(rejected.reason, Rejection::KnownBugs(..)));
    let pairs = rejected.iter().map(|procedure| {
        [
            Block::step("tried", &procedure.title),
            Block::step("but", procedure.reason.to_string()),
        ]
    });
    let mut pairs: Vec<_> = pairs.collect();
    let rest = pairs.split_off(pairs.len().min(MAX_REJECTED_PROCEDURES));
    let heading = counted(rest.len() as u64, "more failed procedure");
    let rest = (!rest.is_empty()).then(|| Block::details(heading, rest.concat()));
    Summary::section("Recovery procedures that failed in a trial; take none of them")
        .with_all(pairs.concat().into_iter().chain(rest))
}

/// The known bugs that rule out the least destructive procedure which has no other fault.
fn blocking_bugs<'a>(diagnosis: &'a Diagnosis) -> Option<&'a [&'static str]> {
    diagnosis
        .rejected
        .iter()
        .find_map(|rejected| match &rejected.reason {
            Rejection::KnownBugs(_, bugs) => Some(bugs.as_slice()),
            _ => None,
        })
}

/// Why recovery procedures are withheld, and what to do about it; `None` if no replica is in their way.
fn withholding_reason(diagnosis: &Diagnosis) -> Option<String> {
    let describe = |replicas: &BTreeMap<NodeId, BTreeSet<String>>| {
        let partitions: BTreeSet<&String> = replicas.values().flatten().collect();
        let example = partitions.first()?;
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
        "the given files do not show the log ends of {replicas}; stop these brokers and run `kraftsim collect` on them, or, if you have done so, check whether those folders have lost files"
    ));
    let reasons = damaged.into_iter().chain(missing);
    reasons.reduce(|first, second| format!("{first}; {second}"))
}

fn no_procedure_message(diagnosis: &Diagnosis) -> String {
    let (verdict, facts) = (&diagnosis.verdict, &diagnosis.facts);
    let has_facts = |id| facts.iter().any(|facts| facts.node == id);
    let is_metadata = |entity: &Entity| !matches!(entity, Entity::PartitionFolder { .. });
    let hint = if verdict.has(|kind| *kind == Kind::Interrupted) {
        return "the search for a recovery procedure was interrupted".to_owned();
    } else if let Some(bugs) = blocking_bugs(diagnosis) {
        let names = bugs.join(",");
        &format!(
            ": one works, but hits a known bug; `kraftsim explain {}` describes the risk, and `--accept {names}` offers the procedure",
            bugs[0]
        )
    } else if let Some(instruction) = withholding_reason(diagnosis) {
        &format!(": {instruction}")
    } else if has_cause(diagnosis, Cause::Configuration) || verdict.has(Kind::is_start_script_exit)
    {
        ": correct the configuration, and diagnose again"
    } else if has_cause(diagnosis, Cause::LogElsewhere) {
        ": put the misplaced directories back, and diagnose again"
    } else if verdict.has(Kind::is_broker_outage) {
        ": start the fenced brokers, or give them too"
    } else if !facts.iter().flat_map(NodeFacts::voter_ids).all(has_facts) {
        ": give the other voters too"
    } else if verdict.has(|kind| match kind {
        Kind::Loss { missing, ranges } => !ranges.is_empty() || missing.iter().any(is_metadata),
        kind => matches!(kind, Kind::Damage(_)),
    }) {
        ": look for a whole __cluster_metadata-0 in a backup, or on a node that is not given"
    } else {
        ": after a backup, remove the cause by hand, and diagnose again"
    };
    format!("no safe recovery procedure is known{hint}")
}

fn has_cause(diagnosis: &Diagnosis, cause: Cause) -> bool {
    diagnosis
        .findings
        .iter()
        .any(|finding| finding.cause == cause)
}
