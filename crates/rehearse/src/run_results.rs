//! Groups the runs of one plan with many seeds by their outcome.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use invariants::Symptom;
use records::NodeId;

use super::config_override::Overrides;
use super::facts::QuorumFacts;
use super::inventory::{Audit, RunAudit};
use super::loss::Loss;
use super::outcome::{PhaseOutcome, PhaseVerdict, Rehearsal};
use super::plan::CrashPoint;

/// Rehearsals of one plan with several seeds, grouped by outcome.
#[derive(Clone, Debug, Default)]
pub struct RunResults {
    /// The groups of runs with equal outcomes, the most frequent first. Ties are in order of first occurrence.
    pub endings: Vec<RunGroup>,
    /// The distinct losses of all runs.
    pub losses: Vec<Loss>,
    /// For each phase, the number of runs that ended it with each node as the active controller; the key `None` means no controller.
    pub active: Vec<BTreeMap<Option<NodeId>, usize>>,
    /// What is assumed about the state of the copied nodes, unless further runs have shown that it does not matter.
    pub(crate) deciding_state: Option<crate::diagnose::Assumption>,
    /// The injected bugs and rules on which no run depends.
    pub(crate) unused_changes: Vec<String>,
    /// Whether further runs have shown that nothing fails if [`crate::Plan::aliases`] reach no controller.
    pub(crate) works_without_aliases: bool,
}

/// Runs with the same outcome: the same verdicts, losses, exits, responses and finalized levels in every phase. The leader may differ.
#[derive(Clone, Debug)]
pub struct RunGroup {
    /// The runs with this outcome, in the order in which they ran.
    pub runs: Vec<RunKey>,
    /// The first of these runs.
    pub example: Rehearsal,
    signature: Signature,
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

    pub fn groups(&self) -> &[RunGroup] {
        &self.endings
    }

    /// Adds a rehearsal to the group with the same outcome, or to a new group.
    pub fn add(&mut self, rehearsal: Rehearsal) {
        for loss in rehearsal.phases.iter().flat_map(|phase| &phase.losses) {
            if !self.losses.contains(loss) {
                self.losses.push(loss.clone());
            }
        }
        self.active.resize(rehearsal.phases.len(), BTreeMap::new());
        for (counts, phase) in self.active.iter_mut().zip(&rehearsal.phases) {
            *counts.entry(phase.leader).or_default() += 1;
        }
        let Rehearsal { seed, crash, .. } = rehearsal;
        let signature = Signature::of(&rehearsal);
        let mut groups = self.groups().iter();
        match groups.position(|group| group.signature == signature) {
            Some(index) => {
                self.endings[index].runs.push(RunKey { seed, crash });
                self.endings.sort_by_key(|group| Reverse(group.runs.len()));
            }
            None => self.endings.push(RunGroup {
                runs: vec![RunKey { seed, crash }],
                example: rehearsal,
                signature,
            }),
        }
    }

    /// The results of the data loss checks, from one example run per group.
    pub(crate) fn audits(&self) -> Vec<RunAudit<'_>> {
        let audits = self.groups().iter().map(|group| {
            let phases = &group.example.phases;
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
        let groups = self.groups().iter();
        groups.map(move |group| &group.example.phases[index])
    }

    /// How enabling eligible leader replicas changes the `min.insync.replicas` of brokers in any run.
    pub(crate) fn effects_of_elr(&self) -> Overrides {
        let phases = self.groups().iter().flat_map(|group| &group.example.phases);
        Overrides::effects_of_elr(phases.map(|phase| &phase.audit.overrides))
    }

    pub(crate) fn last_phases(&self) -> impl Iterator<Item = &PhaseOutcome> {
        let groups = self.groups().iter();
        groups.filter_map(|group| group.example.phases.last())
    }

    pub fn count(&self) -> usize {
        self.groups().iter().map(|group| group.runs.len()).sum()
    }

    /// The number of runs that satisfy a predicate, which is evaluated on one example of each outcome.
    pub fn count_where(&self, predicate: impl Fn(&Rehearsal) -> bool) -> usize {
        let groups = self.groups().iter();
        let matching = groups.filter(|group| predicate(&group.example));
        matching.map(|group| group.runs.len()).sum()
    }
}

/// The values that two runs must share to have the same outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Signature {
    phases: Vec<PhaseSignature>,
    violations: BTreeSet<(&'static str, Symptom)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct PhaseSignature {
    verdict: PhaseVerdict,
    losses: Vec<(Vec<NodeId>, (i64, i64))>,
    /// Nodes whose process exited or hangs.
    down: Vec<NodeId>,
    unhealthy: Vec<NodeId>,
    replaced_voters: Vec<NodeId>,
    audit: Audit,
    responses: Vec<String>,
    facts: Option<QuorumFacts>,
    has_completed_roll: bool,
}

impl Signature {
    fn of(rehearsal: &Rehearsal) -> Self {
        let phases = rehearsal.phases.iter().map(|phase| PhaseSignature {
            verdict: phase.verdict,
            losses: phase.losses.iter().map(holders_and_offsets).collect(),
            down: phase
                .nodes
                .iter()
                .filter(|(_, node)| node.is_down())
                .map(|(id, _)| *id)
                .collect(),
            unhealthy: phase.unhealthy().collect(),
            replaced_voters: phase.replaced.clone(),
            audit: phase.audit.clone(),
            responses: phase
                .answers
                .iter()
                .map(|(_, response)| response.clone())
                .collect(),
            facts: phase.facts.clone(),
            has_completed_roll: phase.stopped_after.is_none(),
        });
        Signature {
            phases: phases.collect(),
            violations: rehearsal
                .violations
                .iter()
                .map(|violation| (violation.id, violation.breach.symptom()))
                .collect(),
        }
    }
}

fn holders_and_offsets(loss: &Loss) -> (Vec<NodeId>, (i64, i64)) {
    (loss.held_by.clone(), loss.offsets)
}
