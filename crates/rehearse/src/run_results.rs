//! Groups the runs of one plan with many seeds by their outcome.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;

use super::config_override::Overrides;
use super::expectations::FailedLine;
use super::inventory::RunAudit;
use super::loss::Loss;
use super::outcome::{PhaseOutcome, Rehearsal};
use super::plan::CrashPoint;

/// Rehearsals of one plan with several seeds, grouped by outcome.
#[derive(Clone, Debug, Default)]
pub struct RunResults {
    /// The groups of runs with equal outcomes, the most frequent first. Ties are in order of first occurrence.
    pub groups: Vec<RunGroup>,
    /// The distinct losses of all runs.
    pub losses: Vec<Loss>,
    /// For each phase, the number of runs that ended it with each node as the active controller; the key `None` means no controller.
    pub active: Vec<BTreeMap<Option<NodeId>, usize>>,
    /// Why a line has failed in any run, by the phase and the line.
    pub(crate) reasons: BTreeMap<(usize, String), BTreeSet<String>>,
    /// What is assumed about the state of the copied nodes, unless further runs have shown that it does not matter.
    pub(crate) deciding_state: Option<crate::diagnose::Assumption>,
    /// The injected bugs and rules on which no run depends.
    pub(crate) unused_changes: Vec<String>,
    /// Whether further runs have shown that nothing fails if [`crate::Plan::aliases`] reach no controller.
    pub(crate) works_without_aliases: bool,
}

/// Runs with the same outcome: the same verdicts, losses, exits, responses and finalized levels in every phase. The leader may differ.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RunGroup {
    /// The runs with this outcome, in the order in which they ran.
    pub runs: Vec<RunKey>,
    /// The first of these runs.
    pub example: Rehearsal,
}

/// Identifies one run of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunKey {
    pub seed: u64,
    pub crash: Option<CrashPoint>,
}

impl RunResults {
    /// Groups rehearsals of the same plan.
    pub fn of(rehearsals: impl IntoIterator<Item = Rehearsal>) -> Self {
        let mut results = RunResults::default();
        for rehearsal in rehearsals {
            results.add(rehearsal);
        }
        results
    }

    /// The first run of each group.
    pub fn examples(&self) -> impl Iterator<Item = &Rehearsal> {
        self.groups.iter().map(|group| &group.example)
    }

    /// Adds a rehearsal to the group with the same outcome, or to a new group.
    pub fn add(&mut self, rehearsal: Rehearsal) {
        for loss in rehearsal.phases.iter().flat_map(|phase| &phase.losses) {
            if !self.losses.contains(loss) {
                self.losses.push(loss.clone());
            }
        }
        for (index, phase) in rehearsal.phases.iter().enumerate() {
            for FailedLine { line, why } in phase.audit.failed_lines.clone() {
                self.reasons.entry((index, line)).or_default().insert(why);
            }
        }
        self.active.resize(rehearsal.phases.len(), BTreeMap::new());
        for (counts, phase) in self.active.iter_mut().zip(&rehearsal.phases) {
            *counts.entry(phase.leader).or_default() += 1;
        }
        let Rehearsal { seed, crash, .. } = rehearsal;
        let mut groups = self.groups.iter();
        match groups.position(|group| have_same_outcome(&group.example, &rehearsal)) {
            Some(index) => {
                self.groups[index].runs.push(RunKey { seed, crash });
                self.groups.sort_by_key(|group| Reverse(group.runs.len()));
            }
            None => self.groups.push(RunGroup {
                runs: vec![RunKey { seed, crash }],
                example: rehearsal,
            }),
        }
    }

    /// The results of the data loss checks, from one example run per group.
    pub(crate) fn audits(&self) -> Vec<RunAudit<'_>> {
        let audits = self.examples().map(|Rehearsal { phases, .. }| {
            let mut logs = phases.iter().map(|phase| phase.audit.logs.as_slice());
            RunAudit {
                logs: logs.find(|logs| !logs.is_empty()).unwrap_or_default(),
                losses: phases.iter().flat_map(|phase| &phase.losses).collect(),
                loses_metadata: phases
                    .iter()
                    .any(PhaseOutcome::loses_more_than_misplaced_folders),
                has_misplaced_folder: phases.iter().any(|phase| !phase.audit.misplaced.is_empty()),
                is_end_compared: phases.last().is_some_and(|phase| phase.audit.is_compared),
            }
        });
        audits.collect()
    }

    /// The phase with this index in one run of each group.
    pub(crate) fn phase_outcomes(&self, index: usize) -> impl Iterator<Item = &PhaseOutcome> {
        self.examples().map(move |run| &run.phases[index])
    }

    /// How enabling eligible leader replicas changes the `min.insync.replicas` of brokers in any run.
    pub(crate) fn effects_of_elr(&self) -> Overrides {
        let phases = self.examples().flat_map(|run| &run.phases);
        Overrides::effects_of_elr(phases.map(|phase| &phase.audit.overrides))
    }

    pub(crate) fn last_phases(&self) -> impl Iterator<Item = &PhaseOutcome> {
        self.examples().filter_map(|run| run.phases.last())
    }

    pub fn count(&self) -> usize {
        self.groups.iter().map(|group| group.runs.len()).sum()
    }

    /// The number of runs that satisfy a predicate, which is evaluated on one example of each outcome.
    pub fn count_where(&self, predicate: impl Fn(&Rehearsal) -> bool) -> usize {
        let groups = self.groups.iter();
        let matching = groups.filter(|group| predicate(&group.example));
        matching.map(|group| group.runs.len()).sum()
    }
}

fn have_same_outcome(run: &Rehearsal, other: &Rehearsal) -> bool {
    let symptoms = |run: &Rehearsal| -> BTreeSet<_> {
        let violations = run.violations.iter();
        violations
            .map(|violation| (violation.id, violation.breach.symptom()))
            .collect()
    };
    let phases = run.phases.iter().map(signature);
    phases.eq(other.phases.iter().map(signature))
        && (symptoms(run), &run.causes) == (symptoms(other), &other.causes)
}

/// The values of a phase that two runs with the same outcome share.
fn signature(phase: &PhaseOutcome) -> impl PartialEq {
    let losses = phase.losses.iter();
    let down = phase.nodes.keys().filter(|id| phase.nodes[id].is_down());
    (
        phase.verdict,
        Vec::from_iter(losses.map(|loss| (&loss.held_by, loss.offsets))),
        Vec::from_iter(down),
        Vec::from_iter(phase.unhealthy()),
        &phase.replaced,
        &phase.audit,
        Vec::from_iter(phase.answers.iter().map(|(_, response)| response)),
        &phase.facts,
        phase.stopped_after.is_none(),
    )
}
