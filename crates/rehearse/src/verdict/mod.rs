//! The common verdict of `rehearse` and `diagnose`. Text, JSON, `JUnit`, Markdown, the HTML report and the exit status all derive from
//! it.
//!
//! Reading order: [`Inputs`], [`ProblemKind`] and `detection`, `claim` (kept, unknown or lost), [`Verdict`], `requirements`,
//! [`Accepted`], [`Conclusion`] (the result and the exit status), [`Answer`], [`VerdictReport`] (its JSON).

mod accepted;
mod answers;
mod brokers;
mod claim;
mod conclusion;
mod copy_state;
mod detection;
mod harms;
mod headline;
mod inputs;
mod problem;
mod report;
mod requirements;
mod status;
mod stranded;
mod suspicions;
mod text;
mod unchecked;
mod violations;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use engine::describe::nodes;
use engine::judge::RunResult;
use itertools::Itertools as _;
use serde_json::Value;

pub use engine::judge::Conclusion;

pub use self::accepted::{AcceptError, Accepted};
pub use self::answers::Answer;
use self::answers::Observation;
pub(crate) use self::brokers::finished_broker_rolls;
pub use self::brokers::{Unavailable, named_brokers};
pub(crate) use self::claim::Claim;
pub use self::claim::MetadataState;
pub(crate) use self::harms::observers_finding;
pub use self::inputs::{EarlyExit, Inputs, NodeInput};
pub use self::problem::{Problem, ProblemKind};
pub use self::report::VerdictReport;
pub use self::status::{Requirement, Status};
pub use self::stranded::StrandedPartitions;
pub(crate) use self::text::message_losses;
pub use self::text::{LostRange, run_noun};
pub use self::unchecked::Unchecked;
use self::violations::Attribution;
pub(crate) use self::violations::Causes;
pub use crate::config_override::ConfigOverride;
use crate::diagnose::Finding;
use crate::diagnose::{Assumption, Cause, Trial};
pub use crate::effect::MissingEffect;
pub use crate::expectations::FailedLine;
use crate::inventory::{LogStatus, Obligation, Uncertainty};
pub use crate::leftover::LeftoverRegistration;
use crate::lists::{distinct, non_empty};
pub use crate::quiet::Instability;
pub use crate::quorum_outage::QuorumOutage;
pub use crate::running::HarmfulStart;
use crate::stored::has_files;
use crate::{DamageKind, FileDamage, Messages, Plan, RunResults, entity_list};

/// The overall result of the runs of one plan.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Verdict<'a> {
    pub plan: &'a Plan,
    /// The results of all runs, not durations. Prefer [`Self::results`].
    pub timings: &'a RunResults,
    /// The problems, the most severe first and the accepted ones last.
    pub problems: Vec<Problem>,
    /// What happens to the messages of topics in the worst run.
    pub messages: Messages,
    pub not_checked: Vec<Unchecked>,
    /// Notes on how the input was interpreted.
    pub notes: Vec<String>,
    /// Notes that hold for most inputs, such as those about lock files.
    pub minor_notes: Vec<String>,
    accepted: Accepted,
    /// The parts of the metadata that must survive, each with its worst status in the runs.
    obligations: Vec<Obligation>,
    recorded: Observation,
    compared: Observation,
    /// The further keys of the answer about a start, in `--json`.
    after_start: Value,
    attribution: Attribution,
}

impl<'a> Verdict<'a> {
    /// Derives the verdict from `results`, the runs of one of the plans of `inputs`.
    pub fn of(inputs: &Inputs, plan: &'a Plan, results: &'a RunResults) -> Self {
        let messages = Trial::of(results).messages;
        let obligations = inputs.inventory.obligations_after(&results.audits());
        let unverified_logs = obligations.iter().filter(|log| {
            matches!(
                log.uncertainty(),
                Some(Uncertainty::Gap | Uncertainty::NoOrigin | Uncertainty::UnloadedCopy)
            )
        });
        let log_owners: BTreeSet<_> = unverified_logs.filter_map(Obligation::node).collect();
        let lock_notes = inputs.nodes.values().flat_map(|node| &node.lock_notes);
        let mut verdict = Verdict {
            plan,
            timings: results,
            problems: Vec::new(),
            not_checked: unchecked::collect(inputs, results, &obligations, &messages),
            messages,
            notes: notes(inputs, &obligations),
            minor_notes: lock_notes.sorted().dedup().cloned().collect(),
            recorded: answers::recorded(inputs),
            compared: answers::compared(inputs),
            after_start: Value::Null,
            attribution: Attribution::of(inputs, plan, results),
            obligations,
            accepted: inputs.accepted.clone(),
        };
        verdict.notes.extend(deferred_exits_note(results));
        verdict.add_kinds(non_empty(log_owners).map(ProblemKind::UnknownLogs));
        let of_runs = detection::run_problems(inputs, plan, results, &verdict.messages);
        verdict.add(of_runs);
        verdict.add(verdict.attribution.problems.clone());
        verdict.add_kinds(detection::recorded_outage(inputs, results));
        verdict.add(detection::input_problems(inputs, plan, results));
        let observers = observers_finding(inputs, plan, results);
        verdict.add_kinds(observers.map(ProblemKind::Irregularity));
        verdict.add(detection::timeout_warning(plan, &verdict.problems));
        verdict.add_kinds(verdict.majority_behind(inputs));
        verdict.add_kinds((results.count() == 0).then_some(ProblemKind::Interrupted));
        verdict.add_kinds(verdict.restored_disks(inputs));
        verdict.add_kinds(verdict.possible_loss().or_else(|| verdict.zeroed_tail()));
        verdict.add_kinds(verdict.unknown_replicas());
        verdict.after_start =
            answers::after_start(plan, results, &verdict.problems, &inputs.check.start);
        verdict
    }

    /// The results of all runs, grouped by outcome.
    pub fn results(&self) -> &'a RunResults {
        self.timings
    }

    /// Adds problems that the runs cannot show, such as an interruption.
    pub fn add(&mut self, problems: impl IntoIterator<Item = Problem>) {
        for mut problem in problems {
            problem.is_accepted = self.is_accepted(&problem.kind);
            self.problems.push(problem);
        }
        self.problems.sort_by_key(|problem| {
            let kind = &problem.kind;
            (problem.is_accepted, Reverse(kind.status()), kind.rank())
        });
    }

    fn add_kinds(&mut self, kinds: impl IntoIterator<Item = ProblemKind>) {
        self.add(kinds.into_iter().map(Problem::from));
    }

    /// The kind of each problem.
    pub fn kinds(&self) -> impl Iterator<Item = &ProblemKind> {
        self.problems.iter().map(|problem| &problem.kind)
    }

    pub(crate) fn claim(&self) -> Claim {
        Claim::of(&self.obligations, &self.messages, &self.problems)
    }

    /// What is known about the metadata and the messages, in a few words. It omits lost messages, which are a [`Problem`].
    #[doc(hidden)]
    pub fn describe_data(&self) -> String {
        self.claim().text()
    }

    /// Whether the metadata is kept, lost or unknown. Unlike [`Self::is_lossless`], `Kept` requires every node to be in the input.
    pub fn metadata(&self) -> MetadataState {
        self.claim().metadata
    }

    fn may_hide_loss(&self, problem: &Problem) -> bool {
        match &problem.kind {
            ProblemKind::NoController | ProblemKind::NotCompared => {
                problem.step == Some(self.plan.steps.len())
            }
            ProblemKind::MajorityBehind(_)
            | ProblemKind::AllLogsTorn(_)
            | ProblemKind::MissingLogEnd(..) => true,
            ProblemKind::Fault(finding) => {
                matches!(
                    finding.cause,
                    Cause::ReplicaBehind | Cause::OtherVoters | Cause::UnsafeRestart
                )
            }
            _ => false,
        }
    }

    /// Whether the kind of any problem satisfies a predicate.
    pub fn has(&self, is_selected: impl Fn(&ProblemKind) -> bool) -> bool {
        self.kinds().any(is_selected)
    }

    /// Whether every run completed and was compared with the input, and no loss was found. Topic messages may be unchecked.
    pub fn is_lossless(&self) -> bool {
        self.claim().finds_no_loss()
    }

    /// The files whose damage no crash explains.
    pub fn corrupt_files(&self) -> impl Iterator<Item = &FileDamage> {
        self.kinds().filter_map(|kind| match kind {
            ProblemKind::Damage(file) if file.kind == DamageKind::Corrupt => Some(file),
            _ => None,
        })
    }

    /// The assumptions that the user has not confirmed.
    pub fn assumptions(&self) -> impl Iterator<Item = &Assumption> {
        self.kinds().filter_map(|kind| match kind {
            ProblemKind::Assumption(assumption) => Some(assumption),
            _ => None,
        })
    }

    /// The problem for the headline. For an unmet requirement or a violated invariant, the underlying problem is preferred.
    pub fn worst(&self) -> Option<&Problem> {
        use ProblemKind as Kind;
        let all = || {
            self.problems
                .iter()
                .filter(|problem| !matches!(problem.kind, Kind::Assumption(_)))
        };
        let is_cause = |problem: &&Problem| {
            problem.kind.status() >= Status::Unhealthy && !matches!(problem.kind, Kind::Unmet(..))
        };
        let worst = all().find(is_cause).or(all().next())?;
        let root_cause = match &worst.kind {
            Kind::Violation(_) => all().find(|problem| matches!(problem.kind, Kind::Fault(_))),
            kind if kind.status() == Status::Unhealthy && !kind.is_loss() => {
                all().find(|problem| self.may_hide_loss(problem))
            }
            _ => None,
        };
        Some(root_cause.unwrap_or(worst)).filter(|problem| problem.kind.status() > Status::Passed)
    }

    /// The result in one line, as in `kraftsim rehearse --json`.
    pub fn headline(&self) -> String {
        if let Some(headline) = self.headline_without_verdict() {
            return headline;
        }
        let results = self.results();
        let frequency = text::frequency(results.count(), results);
        let claim = self.claim().text();
        let success = format!("a controller is active at the end{frequency}, and {claim}");
        let worst = self.worst();
        let mut candidates = match worst.map(|worst| (&worst.kind, worst.headline(results))) {
            None => vec![success, claim],
            Some((kind, text)) if kind.is_unsettled_loss() => vec![text],
            Some((kind, text)) if kind.status() == Status::Warning => {
                [&success, &claim, "no loss was found"]
                    .map(|result| format!("{result}; but {text}"))
                    .into()
            }
            // The shorter variant omits the cause after the colon, which is also printed separately.
            Some((_, text)) => vec![text.clone(), text.split(": ").take(1).collect()],
        };
        // Always mention an irreversible change that the user has not requested, even if another problem is worse.
        let side_effect = ProblemKind::DynamicQuorum {
            is_requested: false,
        };
        let is_side_effect = |problem: &&Problem| problem.kind == side_effect;
        if !worst.as_ref().is_some_and(is_side_effect)
            && let Some(change) = self.problems.iter().find(is_side_effect)
        {
            for text in &mut candidates {
                *text = format!("{text}; {}", change.headline(results));
            }
        }
        self.headline_with_assumptions(&candidates)
    }

    /// Why there is no verdict; `None` if there is one.
    pub(crate) fn headline_without_verdict(&self) -> Option<String> {
        let question = self.open_question()?;
        let text = match question.kind {
            ProblemKind::Assumption(_) => "the answer depends on an unconfirmed assumption".into(),
            _ => question.headline(self.results()),
        };
        Some(self.headline_with_assumptions(&[text]))
    }

    /// The two answers that need no simulation: what the given metadata records, and which copies agree.
    pub fn observations(&self) -> [Answer; 2] {
        let mut recorded = self.recorded.answer.clone();
        if self.has(ProblemKind::is_broker_outage) {
            recorded.status = Status::Unhealthy;
        }
        [recorded, self.compared.answer.clone()]
    }

    /// The observations, with the `prediction` about a start between them.
    pub(crate) fn answers_with(&self, prediction: String) -> [Answer; 3] {
        let [recorded, compared] = self.observations();
        let after_start = Answer {
            label: "After a start",
            status: self.status(),
            text: prediction,
        };
        [recorded, after_start, compared]
    }

    /// Builds a headline from the first candidate that fits, followed by the known bugs and the kinds of unconfirmed assumptions.
    pub(crate) fn headline_with_assumptions(&self, candidates: &[String]) -> String {
        let kinds: BTreeSet<&str> = self.assumptions().map(Assumption::name).collect();
        let assumed = match kinds.len() {
            0 => String::new(),
            1 | 2 => format!("; assumed: {}", itertools::join(kinds, ", ")),
            count => format!("; {count} kinds of assumptions"),
        };
        let bugs = self.known_bugs();
        let bugs: Vec<_> = bugs.iter().collect();
        let hit = match bugs.as_slice() {
            _ if self.result() != Some(RunResult::KnownBug) => String::new(),
            [(name, _)] => format!("; known bug: {name}"),
            all => format!("; {} known bugs", all.len()),
        };
        text::fit_headline(candidates, &(hit + &assumed))
    }
}

fn deferred_exits_note(results: &RunResults) -> Option<String> {
    let findings = results.phase_outcomes(0).flat_map(|phase| &phase.findings);
    let ids: BTreeSet<_> = findings.filter_map(Finding::deferred_node).collect();
    let nodes = nodes(&non_empty(ids)?);
    Some(format!(
        "the runs count {nodes} as down from the beginning, although that takes a restart"
    ))
}

fn notes(inputs: &Inputs, obligations: &[Obligation]) -> Vec<String> {
    // An archive from `kraftsim collect` records whether its node was running.
    let is_collected = !inputs.nodes_with(|node| node.is_complete).is_empty();
    let skew = inputs.inventory.skew();
    let skew = skew.filter(|_| inputs.is_live || !inputs.inventory.differences().is_empty());
    let mut notes: Vec<String> = Vec::new();
    let partitions = &inputs.inventory.partitions;
    let mut stopped = partitions.shown_stopped().into_iter();
    let looks_restored = stopped.any(|id| partitions.looks_restored(id));
    let fetching = inputs.inventory.fetching_snapshot();
    if inputs.is_live && !fetching.is_empty() {
        notes.push(format!(
            "the longest metadata log begins after the end of another: the rehearsal lets the running {} fetch its snapshot first",
            nodes(&fetching)
        ));
    }
    notes.extend(skew.map(|skew| match nodes(&skew.behind) {
        behind if inputs.is_live && is_collected => format!(
            "{skew}: the rehearsal lets the running {behind} catch up with node {} first",
            skew.ahead
        ),
        behind if inputs.is_live => format!(
            "{skew}: --live-copies lets {behind} catch up with node {} first",
            skew.ahead
        ),
        _ if looks_restored => skew.to_string(),
        _ => format!(
            "{skew}: if they were copied from running nodes one after the other, add --live-copies"
        ),
    }));
    if inputs.is_live && !is_collected && inputs.inventory.catching_up().is_empty() {
        notes.push(
            "--live-copies extends no metadata log: no undamaged log is a shorter prefix of the others"
                .to_owned(),
        );
    }
    let uncommitted = &inputs.inventory.uncommitted.held_by;
    if !inputs.is_live && !uncommitted.is_empty() {
        notes.push(format!("the log of {} ends in changes of fencing, leaders and ISRs that most voters lack; they count as uncommitted", nodes(uncommitted)));
    }
    let is_empty = |node: &crate::PlannedNode| !has_files(&node.disk, "");
    let (plan, is_new) = (&inputs.plans[0], inputs.inventory.is_new_cluster());
    if is_new && plan.nodes.iter().all(is_empty) && plan.joins_later().is_empty() {
        notes.push(
            "no directory is formatted; --new-cluster formats all nodes in memory".to_owned(),
        );
    }
    let finished = finished_broker_rolls(inputs);
    notes.extend(finished.into_iter().map(|index| {
        let step = index + 2;
        format!("step {step} has nothing left to do: all brokers are combined nodes, which run that release already")
    }));
    let confirmed = inputs
        .check
        .assumptions
        .iter()
        .filter(|assumption| inputs.is_confirmed(assumption));
    notes.extend(confirmed.map(|assumption| format!("you have confirmed that {assumption}")));
    let forks = obligations.iter().filter_map(|log| match &log.status {
        LogStatus::Lost(_, entities) if !entities.is_empty() => {
            Some(format!("the logs differ in {}", entity_list(entities)))
        }
        _ => None,
    });
    notes.extend(forks);
    notes.extend(inputs.nodes.values().flat_map(|node| node.notes.clone()));
    distinct(notes)
}
