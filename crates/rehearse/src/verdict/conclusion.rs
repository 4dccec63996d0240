//! Decides which problems the user has accepted, and derives the result, the known bugs and the exit status of a verdict from them.

use std::collections::BTreeSet;

use engine::judge::{
    Acceptance, Batch, Conclusion, Doubt, FailureKey, KnownBugsHit, RunKind, RunResult,
};

use super::accepted::{LEFTOVER_TICKET, STATIC_QUORUM_TICKET, warning_name};
use super::{Problem, ProblemKind as Kind, Requirement, Status, Verdict};
use crate::config_override;
use crate::diagnose::Assumption;

impl Kind {
    /// Whether the verdict cannot be a success with this problem, although nothing need be wrong.
    pub fn prevents_verdict(&self) -> bool {
        match self {
            Self::Assumption(assumption) => assumption.decides_answer(),
            Self::UnusedChange(_) | Self::NothingToCheck(_) | Self::UnknownVersion(_) => true,
            _ => self.is_unsettled_loss(),
        }
    }

    /// Whether the files suggest a loss, and cannot settle it. There is no verdict until the user accepts that.
    pub fn is_unsettled_loss(&self) -> bool {
        matches!(self, Self::UnknownLogs(_) | Self::UnknownReplicas(_))
    }

    /// Whether not even a failure answers the user's question. Other assumptions favour the cluster, so it fails without them too.
    fn voids_failures(&self) -> bool {
        matches!(
            self,
            Self::Assumption(Assumption::Stopped { .. }) | Self::UnknownVersion(_)
        )
    }

    /// The name with which `--accept` takes this problem. `None` for what is no problem, for a violation, whose known bugs have the
    /// names, and for what cannot be accepted.
    ///
    /// Where one kind can be a warning or a failure, the names differ, so that accepting the former does not hide the latter.
    pub fn accept_name(&self) -> Option<String> {
        let is_warning = self.status() == Status::Warning;
        let name = match self {
            _ if self.is_unsettled_loss() => self.name(),
            _ if self.status() == Status::Passed || self.prevents_verdict() => return None,
            Self::Violation(_) | Self::Unmet(..) | Self::Interrupted | Self::FailedLine(_) => {
                return None;
            }
            _ if let Some(bug) = self.known_bug() => bug,
            Self::Fault(finding) => finding.cause.name(),
            Self::Irregularity(finding) => match finding.harm() {
                Some(harm) => harm,
                None => return Some(warning_name(finding.cause)),
            },
            Self::OverriddenConfigs { .. } if is_warning => "min-isr-raised",
            Self::OverriddenConfigs { .. } => config_override::KIND,
            Self::NoVolume { .. } if !is_warning => "replaced-container",
            Self::Partitions(_) if !is_warning => "partitions-stay-unavailable",
            Self::FencedBrokers { .. } if !is_warning => "broker-outage",
            Self::Leftover(it) if !is_warning && !it.is_absent_voter() => "blocking-registration",
            _ => self.name(),
        };
        Some(name.to_owned())
    }

    /// The known bug that this problem predicts. Those of a violation are found by [`super::Causes`].
    pub(crate) fn known_bug(&self) -> Option<&'static str> {
        match self {
            Self::Fault(finding) | Self::Irregularity(finding) => finding.known_bug(),
            Self::Stranded(partitions) => partitions.known_bug(),
            _ => None,
        }
    }

    /// Every name that accepts the problem. For a warning, that includes the ticket of Kafka that describes it.
    fn accepting_names(&self) -> impl Iterator<Item = String> {
        let ticket = match self {
            _ if self.status() != Status::Warning => None,
            Self::DynamicQuorum { .. } => Some(STATIC_QUORUM_TICKET),
            Self::Leftover(_) => Some(LEFTOVER_TICKET),
            _ => None,
        };
        self.accept_name()
            .into_iter()
            .chain(ticket.map(str::to_owned))
    }
}

impl Problem {
    /// Whether something is wrong, and the user has not accepted it.
    pub fn is_failure(&self) -> bool {
        !self.is_accepted && self.kind.status() >= Status::Unhealthy
    }

    fn is_open_warning(&self) -> bool {
        let kind = &self.kind;
        !self.is_accepted && kind.status() == Status::Warning && kind.accept_name().is_some()
    }

    /// Whether there is no verdict because of it, unless something fails.
    pub fn is_open_question(&self) -> bool {
        !self.is_accepted && self.kind.prevents_verdict()
    }
}

impl Verdict<'_> {
    /// The verdict as one run of a batch, in which each order of a roll is a variant.
    pub fn batch(&self) -> Batch {
        let mut kind = RunKind::default();
        if !self.has(Kind::voids_failures) {
            let results = self.problems.iter().map(|problem| self.result_of(problem));
            kind.result = results.fold(self.attribution.result, RunResult::max);
            let bugs = self.known_bugs();
            let keys = bugs.iter().map(|(name, acceptance)| FailureKey {
                causes: vec![(name.to_owned(), acceptance)],
                ..FailureKey::default()
            });
            kind.failures.extend(keys);
            let has_failure = self.problems.iter().any(Problem::is_failure);
            kind.failures.extend(has_failure.then(FailureKey::default));
        }
        let mut batch = Batch::from(kind);
        let problems = self.problems.iter();
        let questions = problems.filter(|problem| problem.is_open_question());
        batch.doubts.extend(questions.map(|it| self.doubt(it)));
        batch.is_incomplete = self.has(|kind| *kind == Kind::Interrupted);
        batch
    }

    fn doubt(&self, question: &Problem) -> Doubt {
        match &question.kind {
            Kind::UnusedChange(id) => Doubt::NoEffect(id.clone()),
            Kind::Assumption(_) => Doubt::Open(question.kind.details().concat()),
            _ => Doubt::Open(question.headline(self.results())),
        }
    }

    /// Whether the rehearsal has succeeded, has failed, or cannot tell.
    pub fn conclusion(&self) -> Conclusion {
        self.batch().conclusion()
    }

    /// The exit status of the command: 0, 1, 2 or 130. See [`Conclusion`].
    pub fn exit_status(&self) -> u8 {
        self.conclusion().exit_status()
    }

    /// What the runs have shown, in the words of every command. `None` if they are incomplete, or there is no verdict.
    pub fn result(&self) -> Option<RunResult> {
        self.batch().result()
    }

    fn result_of(&self, problem: &Problem) -> RunResult {
        let bug = problem.kind.known_bug();
        match (&problem.kind, bug.map(|bug| self.acceptance(bug))) {
            _ if !problem.is_accepted && !problem.is_failure() => RunResult::Passed,
            // The attribution has the result of a violation, and a known bug alone can break these requirements.
            (
                Kind::Violation(_) | Kind::KnownBug(..) | Kind::Unmet(Requirement::NoKnownBug, _),
                _,
            ) => RunResult::Passed,
            (Kind::Unmet(Requirement::Passed, _), _)
                if !self.problems.iter().any(Problem::is_open_warning) =>
            {
                RunResult::Passed
            }
            (_, Some(Acceptance::Injected)) => RunResult::Failed,
            (_, Some(_)) => RunResult::KnownBug,
            _ if problem.is_accepted => RunResult::AsExpected,
            _ => RunResult::Failed,
        }
    }

    pub(super) fn is_accepted(&self, kind: &Kind) -> bool {
        match kind.known_bug() {
            Some(bug) => self.acceptance(bug).is_accepted(),
            None if matches!(kind, Kind::KnownBug(..)) => true,
            None => kind
                .accepting_names()
                .any(|name| self.accepted.has_name(&name)),
        }
    }

    fn acceptance(&self, bug: &str) -> Acceptance {
        self.accepted.acceptance(self.plan, bug)
    }

    /// The known bugs that the runs hit or the files predict, each with whether it fails the command. One that is only a warning
    /// is listed if it is accepted. [`Requirement::NoKnownBug`] accepts none.
    pub fn known_bugs(&self) -> KnownBugsHit {
        let mut bugs = self.attribution.known_bugs.clone();
        let problems = self.problems.iter();
        let counted = problems.filter(|problem| problem.is_accepted || problem.is_failure());
        for bug in counted.filter_map(|problem| problem.kind.known_bug()) {
            bugs.insert(bug, self.acceptance(bug));
        }
        if !self.has(|kind| matches!(kind, Kind::Unmet(Requirement::NoKnownBug, _))) {
            return bugs;
        }
        let rejected = bugs
            .iter()
            .map(|(name, acceptance)| (name, acceptance.min(Acceptance::NotAccepted)));
        rejected.collect()
    }

    /// The status of the worst problem, even if that is accepted; or why the problems are not the answer.
    pub fn status(&self) -> Status {
        match self.conclusion() {
            Conclusion::Incomplete => Status::Incomplete,
            Conclusion::NoVerdict => Status::NoVerdict,
            Conclusion::Success | Conclusion::Failure => {
                let statuses = self.kinds().map(Kind::status);
                statuses.max().unwrap_or(Status::Passed)
            }
        }
    }

    /// The problem because of which there is no verdict.
    pub fn open_question(&self) -> Option<&Problem> {
        let problems = self.problems.iter();
        let questions = problems.filter(|problem| problem.is_open_question());
        let question = questions.min_by_key(|problem| !problem.kind.voids_failures());
        question.filter(|_| self.conclusion() == Conclusion::NoVerdict)
    }

    /// The names with which `--accept` gives exit status 0, including those that are accepted already. `None` if no names do.
    pub fn names_to_accept(&self) -> Option<BTreeSet<String>> {
        let bugs = self.known_bugs();
        if self.attribution.result == RunResult::Failed
            || bugs
                .iter()
                .any(|(_, acceptance)| acceptance == Acceptance::Injected)
        {
            return None;
        }
        let has_strict_gate = self.has(|kind| matches!(kind, Kind::Unmet(Requirement::Passed, _)));
        let mut names: BTreeSet<String> = bugs.iter().map(|(name, _)| name.to_owned()).collect();
        for problem in &self.problems {
            match &problem.kind {
                Kind::Violation(_) | Kind::KnownBug(..) | Kind::Unmet(Requirement::Passed, _) => {}
                kind if problem.is_accepted
                    || problem.is_open_question()
                    || problem.is_failure()
                    || has_strict_gate && problem.is_open_warning() =>
                {
                    names.insert(kind.accept_name()?);
                }
                _ => {}
            }
        }
        Some(names)
    }

    /// Every name that would accept something in this verdict.
    pub(crate) fn occurring_names(&self) -> BTreeSet<String> {
        let names = self.kinds().flat_map(Kind::accepting_names);
        let bugs = self.attribution.known_bugs.iter();
        names.chain(bugs.map(|(name, _)| name.to_owned())).collect()
    }

    /// Adds a note about the accepted names that are not among those that have `occurred`.
    pub(crate) fn note_unused_names(&mut self, occurred: &BTreeSet<String>) {
        let unused = self.accepted.unused(occurred).join(", ");
        if !unused.is_empty() && self.result().is_some() {
            let note = format!("unused in --accept, because it did not occur: {unused}");
            self.notes.push(note);
        }
    }
}
