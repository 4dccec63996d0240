use std::fmt;

use engine::observer::ResponseCode;
use engine::run::BugOverrides;
use invariants::{Breach, CustomInvariant, Violation};
use node::ExitReason;
use scenario::document::Scenario;

use super::expected_state::ExpectedState;
use super::path::Path;
use super::topology::Topology;
use super::unsupported::UnsupportedOperation;
use rehearse::StepAudit;
use rehearse::{PhaseFault, PhaseVerdict, Rehearsal, rehearse_in};

/// The result of running a path with one seed.
#[derive(Clone, Debug)]
#[must_use = "a failed path is not an error; check its `kind()`"]
pub struct Outcome {
    pub path: Path,
    /// The first unsupported operation on the path, or `None` if Kafka's documentation supports all of them.
    pub beyond: Option<UnsupportedOperation>,
    /// The outcome kind: the state of the cluster at the end of the path.
    pub ending: OutcomeKind,
    pub rehearsal: Rehearsal,
    /// The bug overrides: the known bugs that were injected or fixed.
    pub quirks: BugOverrides,
    pub topology: Topology,
}

/// The state in which a path ends, from the best to the worst. If several variants apply, the worst one is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OutcomeKind {
    /// The cluster is healthy, with the requested features and voters.
    AsAsked,
    /// The cluster is healthy, but a controller refused a request.
    Refused,
    /// No request was refused, but the cluster is not in the requested state.
    NotAsAsked,
    NodesDown,
    AllDown,
    NoLeader,
    Violated,
}

impl OutcomeKind {
    /// The preferred alias for [`Self::AsAsked`].
    pub const AS_REQUESTED: Self = Self::AsAsked;
    /// The preferred alias for [`Self::NotAsAsked`].
    pub const NOT_AS_REQUESTED: Self = Self::NotAsAsked;

    pub const ALL: [OutcomeKind; 7] = [
        Self::AsAsked,
        Self::Refused,
        Self::NotAsAsked,
        Self::NodesDown,
        Self::AllDown,
        Self::NoLeader,
        Self::Violated,
    ];

    /// The value that identifies the outcome in JSON and in stored results. Use [`Self::label`] for human output.
    pub fn name(self) -> &'static str {
        match self {
            Self::AsAsked => "as asked",
            Self::Refused => "refused",
            Self::NotAsAsked => "not as asked",
            Self::NodesDown => "nodes down",
            Self::AllDown => "all down",
            Self::NoLeader => "no leader",
            Self::Violated => "violated",
        }
    }

    /// The outcome in a few words, for human output.
    pub fn label(self) -> &'static str {
        match self {
            Self::AsAsked => "as requested",
            Self::NotAsAsked => "not as requested",
            _ => self.name(),
        }
    }

    pub fn description(self) -> &'static str {
        match self {
            Self::AsAsked => {
                "One controller is active, every process runs, features and voters are as requested, and every invariant holds."
            }
            Self::Refused => {
                "The same, but a controller refused a request, and features and voters are as they were before it."
            }
            Self::NotAsAsked => {
                "A controller is active, every process runs, no request was refused, and yet features or voters are not as requested."
            }
            Self::NodesDown => "A controller is active, and the processes of other nodes exit.",
            Self::AllDown => "Every process exits.",
            Self::NoLeader => "Processes run, and no controller becomes active.",
            Self::Violated => {
                "An invariant does not hold: what was committed is lost, or was never written."
            }
        }
    }

    fn of(path: &Path, rehearsal: &Rehearsal) -> Self {
        let last = rehearsal.phases.last().expect("there is a first start");
        let is_down = last.nodes.values().any(rehearse::NodeOutcome::is_down);
        let (expected, _) = path.expected_state();
        match last.verdict {
            _ if !rehearsal.violations.is_empty() => Self::Violated,
            PhaseVerdict::NoLeader => Self::NoLeader,
            PhaseVerdict::Exited => Self::AllDown,
            PhaseVerdict::Active if is_down || !last.audit.brokers.not_serving.is_empty() => {
                Self::NodesDown
            }
            PhaseVerdict::Active if last.audit.brokers.under_replicated > 0 => Self::NotAsAsked,
            PhaseVerdict::Active if last.facts.as_ref() == Some(&expected.facts) => Self::AsAsked,
            PhaseVerdict::Active if is_explained_by_refusal(path, rehearsal) => Self::Refused,
            PhaseVerdict::Active => Self::NotAsAsked,
        }
    }
}

/// Whether a request was refused, and the steps that succeeded lead to the final features and voters.
fn is_explained_by_refusal(path: &Path, rehearsal: &Rehearsal) -> bool {
    let mut candidates = vec![ExpectedState::formatted(path)];
    for (entry, phase) in path.steps().iter().zip(&rehearsal.phases[1..]) {
        // A failed step may or may not have taken effect (a timeout), so both states stay possible. A step without a response code
        // counts as successful if a controller is active.
        let succeeded = phase
            .codes
            .last()
            .map_or(phase.verdict == PhaseVerdict::Active, |code| {
                *code == ResponseCode::NONE
            });
        let states_without_step = if succeeded {
            Vec::new()
        } else {
            candidates.clone()
        };
        for state in &mut candidates {
            state.apply(&entry.step).ok();
        }
        for state in states_without_step {
            if candidates.iter().all(|other| other.facts != state.facts) {
                candidates.push(state);
            }
        }
    }
    let facts = rehearsal
        .phases
        .last()
        .and_then(|phase| phase.facts.as_ref());
    let mut codes = rehearsal.phases.iter().flat_map(|phase| &phase.codes);
    codes.any(|code| *code != ResponseCode::NONE)
        && candidates.iter().any(|state| Some(&state.facts) == facts)
}

impl UnsupportedOperation {
    /// Whether a path with this operation may have this outcome. `docs/compatibility.md#the-profile-upgrade` has the table. No
    /// operation excuses a violation.
    pub fn allows(self, kind: OutcomeKind) -> bool {
        use OutcomeKind::{AllDown, AsAsked, NoLeader, NodesDown, NotAsAsked, Refused};
        let allowed: &[OutcomeKind] = match self {
            Self::OlderThanTool | Self::UnknownLevel => {
                &[AsAsked, Refused, NotAsAsked, NodesDown, AllDown, NoLeader]
            }
            Self::KRaftVersionTooEarly => &[AsAsked, Refused, NotAsAsked],
            // The level is unchanged, and a release that starts later may not support it.
            Self::UnsupportedLevel | Self::Downgrade => {
                &[AsAsked, Refused, NodesDown, AllDown, NoLeader]
            }
            Self::StaticVoters => &[AsAsked, Refused],
            Self::ImpossibleVoters => &[AsAsked, Refused, NoLeader],
            Self::MajorityLost => &[AsAsked, Refused, NotAsAsked, NoLeader],
        };
        allowed.contains(&kind)
    }

    /// Whether a process on such a path may exit for this reason.
    pub(super) fn allows_exit(self, reason: ExitReason) -> bool {
        let is_bad_level = matches!(reason, ExitReason::LevelTooOld | ExitReason::LevelTooNew);
        match self {
            Self::OlderThanTool => is_bad_level || reason == ExitReason::NoMetadataVersion,
            Self::UnknownLevel | Self::UnsupportedLevel | Self::Downgrade => is_bad_level,
            _ => false,
        }
    }
}

/// Runs a path with a seed, which determines delays, elections and pauses between starts.
///
/// This skips the audit: a second run that changes metadata, compares it with a reference model, and enables stricter checks.
/// [`Path::verify`] includes it, and `kraftsim::property` has paths with more steps and faults.
pub fn run(path: &Path, seed: u64) -> Outcome {
    run_with(path, seed, &BugOverrides::default())
}

/// Like [`run`], with known bugs injected or fixed. It misses bugs that only the audit detects: see [`Path::verify`].
///
/// # Panics
///
/// If [`Path::check`] fails, or if a name in `bugs` is not known.
pub fn run_with(path: &Path, seed: u64, bugs: &BugOverrides) -> Outcome {
    run_with_invariants(path, seed, bugs, &[])
}

/// Like [`run_with`], but also checks the custom `invariants` from the first start on.
///
/// A violation of one of them ends the path as [`OutcomeKind::Violated`], and has no known [cause](Outcome::causes).
pub fn run_with_invariants(
    path: &Path,
    seed: u64,
    bugs: &BugOverrides,
    invariants: &[&dyn CustomInvariant],
) -> Outcome {
    run_in(path, Topology::default(), seed, bugs, invariants)
}

pub(super) fn run_in(
    path: &Path,
    topology: Topology,
    seed: u64,
    bugs: &BugOverrides,
    invariants: &[&dyn CustomInvariant],
) -> Outcome {
    if let Err(error) = path.check() {
        panic!("{error}");
    }
    // A misspelled name would give a run without the bug, which passes.
    if let Err(error) = bugs.rules(path.tool) {
        panic!("{error}");
    }
    let mut cluster = path.cluster(topology, seed, bugs);
    cluster.add_invariants(invariants);
    let has_brokers = topology.brokers > 0 || topology.is_combined;
    let audit = topology
        .is_audited
        .then(|| StepAudit::new(seed, has_brokers));
    let rehearsal = rehearse_in(cluster, &path.plan(seed, bugs), audit);
    Outcome {
        path: path.clone(),
        beyond: path.expected_state().1,
        ending: OutcomeKind::of(path, &rehearsal),
        rehearsal,
        quirks: bugs.clone(),
        topology,
    }
}

impl Outcome {
    pub fn bug_overrides(&self) -> &BugOverrides {
        &self.quirks
    }

    /// The state of the cluster at the end of the path.
    pub fn kind(&self) -> OutcomeKind {
        self.ending
    }

    /// The first operation on the path that Kafka's documentation does not support.
    pub fn unsupported_operation(&self) -> Option<UnsupportedOperation> {
        self.beyond
    }

    /// Whether the cluster ended as requested. This does not imply that its faults fired: see [`Self::unfired_faults`].
    /// Nor does it include the audit: see [`Path::verify`].
    pub fn is_as_requested(&self) -> bool {
        self.kind() == OutcomeKind::AS_REQUESTED
    }

    /// Reruns the path with the [audit](Topology::is_audited); `None` unless the path is supported and this run ended as requested.
    pub fn audited(&self) -> Option<Outcome> {
        let topology = Topology {
            is_audited: true,
            ..self.topology
        };
        (self.unsupported_operation().is_none() && self.is_as_requested())
            .then(|| self.rerun_in(&self.path, topology))
    }

    /// Runs `path` with the seed and the bug overrides of this run.
    pub(super) fn rerun_in(&self, path: &Path, topology: Topology) -> Outcome {
        let seed = self.rehearsal.seed;
        run_in(path, topology, seed, self.bug_overrides(), &[])
    }

    /// The violations that the run hash covers, at most one for each invariant. [`Self::all_violations`] has the others too.
    pub fn violations(&self) -> &[Violation] {
        &self.rehearsal.violations
    }

    /// Every violation of the run. [`Path::verify`] judges them.
    pub fn all_violations(&self) -> impl Iterator<Item = &Violation> {
        self.rehearsal.check_summary.violations().iter()
    }

    pub(super) fn custom_violations(&self) -> impl Iterator<Item = &Violation> {
        let all = self.all_violations();
        all.filter(|violation| matches!(violation.breach, Breach::Own { .. }))
    }

    /// The faults of the path that did not happen, such as a crash at a disk operation that the node never performed. Each
    /// comes with the number of its step: 0 is the first start, and 1 the first of [`Path::steps`].
    pub fn unfired_faults(&self) -> Vec<(usize, &PhaseFault)> {
        let is_unfired = |(step, _): &(usize, _)| !self.rehearsal.phases[*step].fault_fired();
        self.path.faults().filter(is_unfired).collect()
    }

    fn unfired_fault_notes(&self) -> impl Iterator<Item = String> {
        self.unfired_faults().into_iter().map(|(step, fault)| {
            let during = step.checked_sub(1).map_or_else(
                || "the first start".to_owned(),
                |index| format!("step {step} ({})", self.path.steps()[index].step),
            );
            format!("did not happen during {during}: {fault}")
        })
    }

    /// The run as a scenario, which has the same events and the same hash. Its comment lists the faults that did not fire, and
    /// the violations that it cannot check.
    pub fn scenario(&self) -> Scenario {
        let custom = self.custom_violations().map(|violation| {
            format!(
                "this file does not check an invariant of the program that wrote it: {violation}"
            )
        });
        let mut comment = vec![format!("{}{}", self.topology, self.path)];
        comment.extend(self.unfired_fault_notes().chain(custom));
        Scenario::from_commands(&comment.join("\n"), &self.rehearsal.script)
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}: {}{}", self.kind().label(), self.topology, self.path)?;
        for violation in self.all_violations() {
            writeln!(f, "  {violation}")?;
        }
        for phase in &self.rehearsal.phases {
            for (id, node) in &phase.nodes {
                if let Some(reason) = node.refusal.as_ref().or(node.hangs.as_ref()) {
                    writeln!(f, "  node {id} on {} exits: {reason}", node.release)?;
                }
            }
            for (id, why) in &phase.audit.brokers.not_serving {
                writeln!(f, "  broker {id} {why}")?;
            }
            for finding in &phase.findings {
                writeln!(f, "  {finding}")?;
            }
            for (request, response) in &phase.answers {
                writeln!(f, "  {request}: {response}")?;
            }
        }
        self.unfired_fault_notes()
            .try_for_each(|line| writeln!(f, "  {line}"))
    }
}
