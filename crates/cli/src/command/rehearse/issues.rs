//! What both `rehearse` and `diagnose` say about a verdict: its status, its problems, and its limits.

use itertools::join;
use releases::with_commands;
use std::cmp::Reverse;
use std::collections::BTreeSet;

use engine::describe::nodes;
use invariants::known_failures::KnownFailure;
use output::{Block, Summary, Tone};
use rehearse::diagnose::{Cause, Finding};
use rehearse::verdict::{Problem, ProblemKind as Kind, Status, Unavailable, Verdict};
use rehearse::{DamageKind, entity_list};
use releases::{Severity, harm};

use crate::problems::{impact, known_bug_steps};

pub(crate) const TO_DO: &str = "what to do";
pub(crate) const COUNTS_NOTE: &str =
    "counts are possibilities, not probabilities: real timing differs";
const CHECK_FREE_SPACE: &str = "check for free space before any restart: a full disk leaves such a log, and from 4.0 to 4.4.0 a start \
    on it can erase the log (KAFKA-21629)";

/// How many facts of an issue need no `--verbose`, unless it is a loss.
const MAX_FACTS: usize = 5;

/// Problems that an operator sees as one: the same problem in several steps, or all the symptoms of a cluster that does not work.
pub(crate) struct Issue<'a> {
    /// The most severe comes first.
    pub(crate) problems: Vec<&'a Problem>,
    pub(crate) title: String,
    /// Each with its label.
    pub(crate) facts: Vec<(&'static str, String)>,
    pub(crate) actions: Vec<String>,
}

/// Whether the problem shows that a step fails, and leaves the reason to the findings and responses of that step.
pub(crate) fn is_symptom(kind: &Kind) -> bool {
    matches!(
        kind,
        Kind::NoController
            | Kind::NoMetadataVersion
            | Kind::RollStopped
            | Kind::NodesDown(_)
            | Kind::BrokersDown(_)
            | Kind::NotCompared
            | Kind::Refused
            | Kind::Degraded(_)
            | Kind::Unstable(_)
    )
}

/// Whether a step elects a replica that may erase the others, although the input proves no loss.
pub(super) fn is_empty_leader(problem: &Problem) -> bool {
    problem.step.is_some()
        && matches!(&problem.kind, Kind::Irregularity(finding) if finding.cause == Cause::ReplicaBehind)
}

/// Whether all that stays unavailable is stranded. That problem has other advice than to bring the brokers back.
fn is_stranded(verdict: &Verdict, unavailable: &Unavailable) -> bool {
    let stranded = verdict.kinds().filter_map(|kind| match kind {
        Kind::Stranded(problem) => Some(&problem.partitions),
        _ => None,
    });
    let stranded: BTreeSet<&String> = stranded.flatten().collect();
    let lists = unavailable.partitions();
    let mut offline = lists.offline.first.iter();
    unavailable.is_lasting()
        && lists.under_min_isr.count == 0
        && lists.offline.count <= stranded.len()
        && offline.all(|partition| stranded.contains(partition))
}

/// Sorts by status, the accepted problems last. Among warnings, an outage and an irreversible change come first.
fn rank(problem: &Problem) -> impl Ord + use<> {
    let (class, offline) = match &problem.kind {
        Kind::Partitions(unavailable) => (1, unavailable.partitions().offline.count),
        Kind::OfflineNow(_)
        | Kind::Outage(_)
        | Kind::QuorumOutage(_)
        | Kind::DynamicQuorum { .. } => (1, 0),
        Kind::OldBrokers { .. } | Kind::IgnoredProperty(_) | Kind::Leftover(_) => (2, 0),
        Kind::Assumption(_) | Kind::FencedBrokers { offline: 0, .. } => (3, 0),
        _ => (0, 0),
    };
    let status = problem.kind.status();
    let within = (status == Status::Warning).then_some((class, Reverse(offline)));
    (problem.is_accepted, Reverse(status), within)
}

impl<'a> Issue<'a> {
    /// Groups the selected problems, the most severe first. A violation is left out if a loss or a fault that fails can explain it.
    pub(crate) fn all(verdict: &'a Verdict, is_selected: impl Fn(&Kind) -> bool) -> Vec<Self> {
        let mut failures = verdict.problems.iter().filter(|it| it.is_failure());
        let is_explained =
            failures.any(|it| it.kind.is_loss() || matches!(it.kind, Kind::Fault(_)));
        let (mut problems, question) = (Vec::from_iter(&verdict.problems), verdict.open_question());
        problems.retain(|problem| match &problem.kind {
            Kind::Violation(_) if is_explained => false,
            Kind::Unmet(..) | Kind::NoRollback(_) | Kind::KnownBug(..) => false,
            Kind::Partitions(list) if !problem.is_failure() && is_stranded(verdict, list) => false,
            _ if question.is_some_and(|other| std::ptr::eq(other, *problem)) => false,
            kind => is_selected(kind),
        });
        problems.sort_by_key(|problem| rank(problem));
        let key = |problem: &Problem| {
            let mut general = problem.clone();
            (general.step, general.runs) = (None, None);
            let title = || (general.kind.status(), general.headline(verdict.results()));
            (
                problem.is_accepted,
                (!is_symptom(&problem.kind)).then(title),
            )
        };
        let mut groups: Vec<Vec<&Problem>> = Vec::new();
        for problem in problems {
            match groups
                .iter_mut()
                .find(|group| key(group[0]) == key(problem))
            {
                Some(group) => group.push(problem),
                None => groups.push(vec![problem]),
            }
        }
        // An exit is best told by what it does to the cluster. Otherwise the verdict knows the root cause.
        let is_lead = |problem: &&Problem| match verdict.worst() {
            Some(Problem {
                kind: Kind::Violation(violation),
                ..
            }) if violation.id == "EXIT-1" => is_symptom(&problem.kind),
            Some(worst) => worst.is_failure() && std::ptr::eq(worst, *problem),
            None => false,
        };
        groups.sort_by_key(|group| (group[0].is_accepted, !group.iter().any(is_lead)));
        let issues = groups.iter().map(|group| Issue::of(verdict, group));
        issues.collect()
    }

    fn of(verdict: &Verdict, problems: &[&'a Problem]) -> Self {
        let mut issue = Issue {
            title: title(verdict, problems[0]),
            facts: Vec::new(),
            actions: Vec::new(),
            problems: problems.to_vec(),
        };
        let (mut later_symptoms, mut seen) = (Vec::new(), BTreeSet::new());
        let mut steps = BTreeSet::new();
        for problem in problems {
            let step = problem.step.filter(|_| problem.step != problems[0].step);
            steps.extend(step.map(|index| index + 1));
            for (label, fact) in facts(&problem.kind) {
                if fact != issue.title && seen.insert(fact.clone()) {
                    issue.facts.push((label, in_step(step, &fact)));
                }
            }
            let remedy = problem.kind.remedy().or(advice(verdict, problem));
            let remedy = remedy.filter(|remedy| !issue.actions.contains(remedy));
            issue.actions.extend(remedy);
            let title = title(verdict, problem);
            if is_symptom(&problem.kind) && title != issue.title && seen.insert(title.clone()) {
                later_symptoms.push(title);
            }
        }
        if !later_symptoms.is_empty() {
            issue.facts.push(("also", later_symptoms.join("; ")));
        } else if !steps.is_empty() {
            let plural = if steps.len() == 1 { "" } else { "s" };
            issue.title = format!("{} (and step{plural} {})", issue.title, join(steps, ", "));
        }
        issue
    }

    pub(crate) fn kind(&self) -> &'a Kind {
        &self.problems[0].kind
    }

    pub(crate) fn lead(&self) -> Lead<'a> {
        match self.kind() {
            Kind::Fault(finding) | Kind::Irregularity(finding) => Lead::Finding(finding),
            kind => Lead::Problem(kind),
        }
    }

    /// The blocks of the facts, and those of the actions.
    pub(crate) fn blocks(&self) -> [Vec<Block>; 2] {
        let facts = self.facts.iter();
        let mut facts: Vec<Block> = facts
            .map(|(label, fact)| Block::step(*label, fact))
            .collect();
        if facts.len() > MAX_FACTS + 1 && !self.kind().is_loss() {
            let rest = facts.split_off(MAX_FACTS);
            facts.push(Block::step("and", format!("{} more", rest.len())));
            facts.push(Block::details("the rest of long lists", rest));
        }
        let actions = self.actions.iter().map(|action| Block::step(TO_DO, action));
        [facts, actions.collect()]
    }

    /// Whether it only describes a step that stops all nodes, as the user has requested.
    pub(super) fn is_downtime(&self) -> bool {
        self.kind().status() == Status::Passed && !matches!(self.kind(), Kind::DynamicQuorum { .. })
    }

    pub(crate) fn summary(&self) -> Summary {
        let (tone, label) = match self.kind().status() {
            Status::Passed => (Tone::Strong, "note"),
            _ if self.problems[0].is_accepted => (Tone::Warning, "accepted"),
            status => (tone(status), status.name()),
        };
        Summary::new(tone, label, &self.title)
            .with_all(self.blocks().concat())
            .with_all(name_step(self.problems.iter().copied()))
    }
}

/// The names with which `--accept` takes these problems.
pub(crate) fn name_step<'a>(problems: impl Iterator<Item = &'a Problem>) -> Option<Block> {
    let names = names(problems);
    (!names.is_empty()).then(|| Block::step("name", join(names, ", ")))
}

pub(super) fn names<'a>(problems: impl Iterator<Item = &'a Problem>) -> BTreeSet<String> {
    let names = problems.filter_map(|problem| problem.kind.accept_name());
    names.collect()
}

pub(super) fn in_step(index: Option<usize>, text: &str) -> String {
    match index {
        Some(index) => format!("step {}: {text}", index + 1),
        None => text.to_owned(),
    }
}

fn title(verdict: &Verdict, problem: &Problem) -> String {
    let headline = problem.headline(verdict.results());
    let step = problem.step.filter(|_| !verdict.plan.steps.is_empty());
    match &problem.kind {
        kind @ (Kind::Loss { .. } | Kind::Messages(_)) if kind.status() == Status::Failed => {
            match problem.step {
                Some(index @ 1..) => format!("step {} causes a {headline}", index + 1),
                _ => format!("a start causes a {headline}"),
            }
        }
        Kind::Messages(_) | Kind::Refused | Kind::RollStopped => in_step(step, &headline),
        Kind::Partitions(_) if step.is_none() => {
            "partitions are unavailable after a start".to_owned()
        }
        Kind::Violation(violation) => impact(violation.id).1.to_owned(),
        kind @ Kind::Damage(file) if kind.status() == Status::Failed => file.title(),
        Kind::Assumption(_) => problem.kind.details().concat(),
        _ => headline,
    }
}

fn facts(kind: &Kind) -> Vec<(&'static str, String)> {
    let label = match kind {
        Kind::Loss { missing, ranges } => {
            let entities = missing.first().map(|_| ("lost", entity_list(missing)));
            let ranges = ranges.iter().map(|range| ("metadata", range.to_string()));
            return entities.into_iter().chain(ranges).collect();
        }
        Kind::Violation(violation) => {
            let node = violation.node.map_or_default(|id| format!("node {id}: "));
            let event = violation.message();
            return vec![("event", format!("{node}{event} (check {})", violation.id))];
        }
        Kind::Messages(_) | Kind::Partitions(_) => "which",
        Kind::DynamicQuorum { .. } | Kind::RemovedConfigs(_) | Kind::OverriddenConfigs { .. } => {
            "effect"
        }
        _ => "why",
    };
    let details = kind.details().into_iter();
    details.map(|text| (label, text)).collect()
}

/// What to do about a warning that has no remedy of its own, and whose details give none.
fn advice(verdict: &Verdict, problem: &Problem) -> Option<String> {
    let keeps_brokers_down = |kind: &Kind| {
        matches!(
            kind,
            Kind::NodesDown(_) | Kind::BrokersDown(_) | Kind::Fault(_)
        )
    };
    let stays_offline = |kind: &Kind| match kind {
        Kind::Partitions(unavailable) => unavailable.is_lasting(),
        _ => kind.is_broker_outage(),
    };
    let stopped = || {
        let running = verdict.plan.running_nodes();
        let given = verdict.plan.nodes.iter().map(|node| node.config.node_id());
        given.filter(|id| !running.contains(id)).collect::<Vec<_>>()
    };
    let voter_count = || {
        let run = &verdict.results().groups.first()?.example;
        // A step that ends without a controller has no facts.
        let mut phases = run.phases.get(..=problem.step?)?.iter().rev();
        Some(phases.find_map(|phase| phase.facts.as_ref())?.voters.len())
    };
    let text = match &problem.kind {
        kind if kind.status() == Status::Passed => return None,
        Kind::Partitions(unavailable) if !unavailable.is_lasting() => {
            "first give these partitions more in-sync replicas (kafka-reassign-partitions.sh), or plan for the outage"
        }
        // The remedy of the cause comes first.
        Kind::Partitions(_) | Kind::OfflineNow(_) if verdict.has(keeps_brokers_down) => {
            return None;
        }
        Kind::Partitions(_) if verdict.has(Kind::is_loss) => return None,
        Kind::OfflineNow(_) if verdict.has(|kind| matches!(kind, Kind::Stranded(_))) => {
            return None;
        }
        Kind::OfflineNow(_) if !stopped().is_empty() && !verdict.has(stays_offline) => {
            return Some(format!("start {}", nodes(&stopped())));
        }
        Kind::Partitions(_) | Kind::OfflineNow(_) => {
            with_commands!(
                "find the brokers with their replicas (`{}`), and bring them back",
                DescribeTopics
            )
        }
        _ if is_empty_leader(problem) => {
            with_commands!(
                "copy the folders of these partitions from the other brokers first; keep the empty broker stopped until another \
            replica leads, which can need an unclean election (`{}`)",
                ElectUncleanLeader
            )
        }
        Kind::Outage(_) if voter_count() > Some(2) => {
            "take down fewer voters at once, and start any that are down before this step; one whose files are not given counts as down"
        }
        Kind::Outage(_) => "run at least three voters, or plan for the outage",
        Kind::QuorumOutage(_) => {
            "let the fault hit fewer controllers at a time, or plan for the outage"
        }
        Kind::OldBrokers { .. } => {
            "upgrade the brokers first; `--roll-brokers RELEASE` rehearses that"
        }
        Kind::IgnoredProperty(_) => "remove it from server.properties",
        Kind::Damage(file) if file.kind == DamageKind::TornTail => CHECK_FREE_SPACE,
        Kind::AllLogsTorn(_) => CHECK_FREE_SPACE,
        Kind::Interrupted => "run the command again, and let it finish",
        _ => return None,
    };
    Some(text.to_owned())
}

pub(crate) fn tone(status: Status) -> Tone {
    match status {
        Status::Passed => Tone::Good,
        Status::Warning | Status::Incomplete | Status::NoVerdict => Tone::Warning,
        _ => Tone::Bad,
    }
}

/// What the headline of an answer reports.
#[derive(Clone, Copy)]
pub(crate) enum Lead<'a> {
    Finding(&'a Finding),
    Problem(&'a Kind),
}

impl Lead<'_> {
    /// Whether a known bug that the runs have hit can be the cause. A fault of the files or of the plan has its own.
    fn can_follow_from(self, bug: &str) -> bool {
        match self {
            Lead::Finding(finding) => {
                use Cause::{NoMetadataVersion, UnsafeRestart, UnsupportedMetadataVersion};
                finding.known_bug() == Some(bug)
                    || matches!(
                        finding.cause,
                        UnsafeRestart | UnsupportedMetadataVersion | NoMetadataVersion
                    )
            }
            Lead::Problem(kind) if kind.is_loss() => {
                harm(bug).is_some_and(|harm| harm.severity >= Severity::High)
            }
            Lead::Problem(_) => true,
        }
    }
}

/// The known bugs that can have caused `lead`, each with its workaround, and a section about those that the runs have only met.
pub(crate) fn known_causes(verdict: &Verdict, lead: Option<Lead<'_>>) -> (Vec<Block>, Summary) {
    let names = failing_bugs(verdict).into_iter();
    let (causes, others): (Vec<_>, Vec<_>) =
        names.partition(|name| lead.is_none_or(|lead| lead.can_follow_from(name)));
    let others = others.iter().map(|name| {
        let sentence = harm(name).map_or("", |harm| harm.sentence);
        Block::step(name, format!("{sentence} See `kraftsim explain {name}`."))
    });
    (
        causes
            .iter()
            .flat_map(|name| known_bug_steps(name))
            .collect(),
        Summary::section("Known bugs that the runs have also met").with_all(others),
    )
}

/// The known bugs behind the violations and the exits that are not accepted.
fn failing_bugs(verdict: &Verdict) -> Vec<String> {
    let bugs = verdict.known_bugs();
    let failing = bugs.iter().filter(|(_, state)| !state.is_accepted());
    let mut names: BTreeSet<&str> = failing.map(|(name, _)| name).collect();
    // As for violations, an injected bug or real jars can imitate a finding.
    let is_stock = verdict.plan.bug_overrides.with.is_empty();
    for run in verdict.results().examples() {
        let mut nodes = run.phases.iter().flat_map(|phase| phase.nodes.values());
        if !is_stock || nodes.any(|node| node.release.runs_on_jars()) {
            continue;
        }
        for exit in &run.check_summary.process_exits {
            let (at, breach) = (exit.violation.at, &exit.violation.breach);
            let held = run.check_summary.preconditions_at(at, breach.exit_reason());
            let row = KnownFailure::observed(breach.symptom(), breach.exit_reason(), &held);
            names.extend(row.and_then(|row| Some(row.finding?.0)));
        }
    }
    names.into_iter().map(str::to_owned).collect()
}

/// What the files record, how they were read, and what was not checked.
pub(crate) fn limits(verdict: &Verdict) -> Vec<Block> {
    let (mut shown, mut general) = (Vec::new(), Vec::new());
    let mut add = |is_shown: bool, label: &str, text: String| {
        let list = if is_shown { &mut shown } else { &mut general };
        list.push(Block::step(label, text));
    };
    let labels = ["recorded", "compared"];
    for (label, answer) in labels.into_iter().zip(verdict.observations()) {
        add(answer.status > Status::Passed, label, answer.text);
    }
    for note in verdict.notes.iter().chain(&verdict.minor_notes) {
        add(verdict.notes.contains(note), "note", note.clone());
    }
    for part in &verdict.not_checked {
        add(!part.is_general(), "not checked", part.to_string());
    }
    for kind in verdict.kinds().filter(|kind| kind.is_violation()) {
        add(false, "violation", kind.details().concat());
    }
    if verdict.results().count() > 1 {
        add(false, "note", COUNTS_NOTE.to_owned());
    }
    shown.push(Block::details("general notes", general));
    shown
}
