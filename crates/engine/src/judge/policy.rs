//! [`Policy`]: the options that decide what fails a run.

use std::collections::BTreeSet;

use invariants::known_failures::{KnownFailure, findings};
use invariants::{CheckSummary, Skip, SkipKind, Violation};
use node::ExitReason;
use records::NodeId;
use releases::KnownBug;
use scenario::action::Declaration;
use scenario::{Command, PERMITTED_EXITS, Scenario, Spanned};

use super::evidence::{ExpectedFailures, FailedLine, Origin, candidates, exit_of};
use crate::run::Effect;

/// Decides which results fail a run. The default is the policy of `kraftsim run`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Policy {
    pub exits: Exits,
    /// The exits that are permitted at any time, because the scenario expects them when it runs without added faults.
    pub(crate) permitted_exits: BTreeSet<(NodeId, ExitReason)>,
    pub accepted: AcceptedBugs,
    /// The safety checks that may stop. If another one does, the run has no verdict.
    pub accepted_stops: BTreeSet<Skip>,
    /// The [signatures](invariants::signature) of violations on jars that count as accepted known bugs.
    pub accepted_signatures: Vec<String>,
    /// The byte offsets of the faults that may meet nothing, because they have an effect with other seeds.
    pub timed_faults: BTreeSet<usize>,
    /// Whether a command fails if it is refused or has no effect.
    pub requires_effects: bool,
    pub added_faults: AddedFaults,
    pub transcript: Transcript,
    pub denies_warnings: bool,
}

/// Selects the process exits that fail a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Exits {
    /// Those that EXIT-1 does not permit, as in random runs.
    Unpermitted,
    /// Every exit that no scenario line injects or expects.
    Unexpected,
}

/// The known bugs that do not fail a run. New failures, and failures from injected bugs, always do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum AcceptedBugs {
    /// The caller does not say, so only a scenario's `accept` lines accept anything.
    #[default]
    Unspecified,
    All,
    /// These known bugs, by name, and no others.
    Exactly(BTreeSet<String>),
}

impl AcceptedBugs {
    /// Accepts no known bug.
    pub const NONE: AcceptedBugs = AcceptedBugs::Exactly(BTreeSet::new());

    /// Accepts the known bugs with these names, in any letter case, and no others. `all` and `none` are names too.
    pub fn named<S: AsRef<str>>(names: impl IntoIterator<Item = S>) -> Self {
        let mut set = BTreeSet::new();
        for name in names {
            match name.as_ref() {
                all if all.eq_ignore_ascii_case("all") => return AcceptedBugs::All,
                none if none.eq_ignore_ascii_case("none") => {}
                name => _ = set.insert(canonical_name(name).unwrap_or(name).to_owned()),
            }
        }
        AcceptedBugs::Exactly(set)
    }

    /// Whether the user has asked for `cause`, by its name or with all others.
    pub fn names(&self, cause: &str) -> bool {
        match self {
            AcceptedBugs::All => true,
            AcceptedBugs::Exactly(names) => {
                let general_bug = KnownFailure::named(cause).and_then(|row| row.case_of);
                names.contains(cause) || general_bug.is_some_and(|bug| names.contains(bug.id))
            }
            AcceptedBugs::Unspecified => false,
        }
    }
}

/// The spelling in results of a known bug's name, which may have any letter case.
pub fn canonical_name(name: &str) -> Option<&'static str> {
    let mut findings = findings()
        .map(|(name, _)| name)
        .chain(invariants::bugs_of_real_nodes());
    let bug = KnownBug::named(name).ok().map(|bug| bug.id);
    // A bug can have a finding whose name differs only in letter case, and results name the bug.
    let is_of_no_bug =
        |other: &&str| KnownFailure::named(other).is_none_or(|row| row.bug.is_none());
    let finding = findings.find(|other| other.eq_ignore_ascii_case(name));
    finding.filter(is_of_no_bug).or(bug).or(finding)
}

/// Which commands must still take effect when a search adds faults to a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AddedFaults {
    /// The scenario runs as it is written.
    None,
    /// Admin requests must still succeed, but other commands may have no effect, as in `sweep`.
    RequestsMustSucceed,
    /// A request may also be lost or time out, as in `exhaust`. A definite refusal fails.
    MayLoseRequests,
}

/// Whether the output of the commands must equal the expected output (the `|` lines of the scenario).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Transcript {
    /// Every command is compared. A command without expected output must print nothing.
    Compared,
    Ignored,
}

/// What a violation or an exit means for the verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Status {
    /// The scenario expects the violation.
    Expected,
    /// The policy tolerates all known causes of the violation.
    Accepted,
    Failed,
}

impl Status {
    /// The name of the status in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Status::Expected => "expected",
            Status::Accepted => "accepted",
            Status::Failed => "failed",
        }
    }
}

impl Default for Policy {
    fn default() -> Self {
        Policy {
            exits: Exits::Unexpected,
            permitted_exits: BTreeSet::new(),
            accepted: AcceptedBugs::Unspecified,
            accepted_stops: BTreeSet::new(),
            accepted_signatures: Vec::new(),
            timed_faults: BTreeSet::new(),
            requires_effects: true,
            added_faults: AddedFaults::None,
            transcript: Transcript::Compared,
            denies_warnings: false,
        }
    }
}

impl Policy {
    /// The policy of a scenario with its `accept` lines.
    pub fn of(scenario: &Scenario) -> Self {
        let declared = scenario
            .declarations()
            .filter_map(|declaration| match declaration {
                Declaration::Accept(names) => Some(names),
                _ => None,
            });
        let (mut policy, mut bugs) = (Policy::default(), Vec::new());
        for name in declared.flatten().map(|name| &*name.value) {
            match stops().find(|skip| skip.name() == name) {
                Some(skip) => _ = policy.accepted_stops.insert(skip),
                None if name == PERMITTED_EXITS => policy.exits = Exits::Unpermitted,
                None => bugs.push(name),
            }
        }
        policy.accepting((!bugs.is_empty()).then(|| AcceptedBugs::named(bugs)))
    }

    /// The `accept` line with which the scenario of a generated run gets the verdict that the run has under this policy.
    pub fn accept_line(&self, summary: &CheckSummary) -> Option<Command> {
        let has_permitted_exit = self.exits == Exits::Unpermitted
            && candidates(summary).any(|(_, origin)| origin == Origin::PermittedExit);
        let stops = self.accepted_stops.intersection(&summary.skipped);
        let names = stops.map(|skip| skip.name());
        let names = names.chain(has_permitted_exit.then_some(PERMITTED_EXITS));
        let names: Vec<_> = names
            .map(|name| Spanned::unspanned(name.to_owned()))
            .collect();
        (!names.is_empty()).then_some(Command::Declaration(Declaration::Accept(names)))
    }

    /// Whether a run with this skip has no verdict.
    pub fn doubts(&self, skip: Skip) -> bool {
        skip.kind() == SkipKind::Stopped && !self.accepted_stops.contains(&skip)
    }

    /// Lets every safety check stop. A search counts the runs in which its own faults do that.
    #[must_use]
    pub fn accepting_stops(mut self) -> Self {
        self.accepted_stops = stops().collect();
        self
    }

    /// Applies `--accept`, if it is given. Names add to those that the scenario accepts, while `all` and `none` replace them.
    #[must_use]
    pub fn accepting(mut self, option: Option<AcceptedBugs>) -> Self {
        use AcceptedBugs::{All, Exactly};
        let Some(option) = option else { return self };
        self.accepted = match (self.accepted, option) {
            (All, Exactly(added)) if !added.is_empty() => All,
            (Exactly(names), Exactly(added)) if !added.is_empty() => Exactly(&names | &added),
            (_, option) => option,
        };
        self
    }

    /// The policy of `explore`. Generated commands may have no effect, and may cause the exits that EXIT-1 permits.
    pub fn for_random_runs(accepted: AcceptedBugs) -> Self {
        let policy = Policy {
            exits: Exits::Unpermitted,
            accepted,
            requires_effects: false,
            transcript: Transcript::Ignored,
            ..Policy::default()
        };
        policy.accepting_stops()
    }

    /// Whether a violation or an exit of this origin is judged at all.
    pub(super) fn reports(&self, origin: Origin) -> bool {
        origin != Origin::PermittedExit || self.exits == Exits::Unexpected
    }

    /// Whether a condition of the scenario expects this exit, whatever its cause.
    pub(super) fn expects_exit(&self, violation: &Violation, expected: &ExpectedFailures) -> bool {
        let is_permitted = |exit| self.permitted_exits.contains(&exit);
        expected.has_exit(violation) || exit_of(violation).is_some_and(is_permitted)
    }

    /// The violations so far, each with `true` if it fails the run, as far as that is known without its cause. An exit can appear twice.
    /// Cheap enough to call after every event.
    pub(crate) fn violations<'a>(
        &'a self,
        summary: &'a CheckSummary,
        expected: &'a ExpectedFailures,
    ) -> impl Iterator<Item = (&'a Violation, bool)> {
        candidates(summary)
            .filter(|(_, origin)| self.reports(*origin))
            .map(|(violation, _)| {
                let is_expected =
                    self.expects_exit(violation, expected) || expected.has_violation(violation);
                (violation, !is_expected)
            })
    }

    /// Whether a scenario line that did not have its required result fails the whole run.
    pub(super) fn fails(&self, line: &FailedLine) -> bool {
        line.requirement.is_none_or(|requirement| {
            let has_missed = requirement.effect == Effect::None
                && self.timed_faults.contains(&line.problem.span.start);
            (self.requires_effects && !has_missed || requirement.expects_refusal)
                && match self.added_faults {
                    AddedFaults::None => true,
                    AddedFaults::RequestsMustSucceed => requirement.is_request,
                    AddedFaults::MayLoseRequests => {
                        requirement.is_request && requirement.is_outcome_known()
                    }
                }
        })
    }
}

/// The skips that stop a safety check.
fn stops() -> impl Iterator<Item = Skip> {
    let all = Skip::ALL.iter().copied();
    all.filter(|skip| skip.kind() == SkipKind::Stopped)
}
