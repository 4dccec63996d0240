//! Tries the procedures that the findings propose ([`Finding::procedures`]), alone and combined.

use std::collections::BTreeSet;

use engine::describe::nodes;
use itertools::Itertools as _;
use records::NodeId;

use super::known_ids::KnownIds;
use super::rejection::{RejectedProcedure, Rejection, findings_of};
use super::runner::Runner;
use super::schedule::{BrokerDelay, RunningNodes, Schedule};
use super::step::{BackupScope, ProcedureStep};
use super::violations::{KnownViolations, PlainStart};
use crate::config_override::Overrides;
use crate::diagnose::{Finding, ProcedureKind, RecoveryProcedure, Trial};
use crate::lists::find_or_push;
use crate::verdict::Inputs;
use crate::{Edit, Plan, RunResults};

/// The maximum number of single-fault procedures (parts) that are combined into one procedure.
const MAX_PARTS: usize = 12;
/// The number of seeds used to check whether a part of a procedure helps.
const SCREENING_SEED_COUNT: u64 = 4;

/// A procedure after which all nodes are healthy in every run.
pub(super) struct VerifiedProcedure {
    pub(super) procedure: RecoveryProcedure,
    pub(super) schedule: Schedule,
    pub(super) trial: Trial,
    /// The parts of the metadata that must survive, each with its worst status in the runs of this procedure.
    pub(super) obligations: Vec<crate::inventory::Obligation>,
    pub(super) overrides: Overrides,
    pub(super) violations: KnownViolations,
}

impl VerifiedProcedure {
    pub(super) fn kind(&self) -> ProcedureKind {
        if self.procedure == RecoveryProcedure::default() {
            ProcedureKind::ElectLeaders
        } else if self.procedure.edits.is_empty() && self.schedule.has_stages() {
            self.procedure.kind().max(ProcedureKind::StartLater)
        } else {
            self.procedure.kind()
        }
    }
}

/// What the runs destroy: the number of entities, whether metadata records are lost, and the number of partitions that lose messages.
pub(super) fn cost(trial: &Trial) -> (usize, bool, usize) {
    let partitions = trial.messages.lossy_partition_count();
    (trial.missing.len(), !trial.losses.is_empty(), partitions)
}

pub(super) fn is_harmless(trial: &Trial) -> bool {
    cost(trial) == (0, false, 0)
}

pub(super) fn is_healthy(results: &RunResults) -> bool {
    results.last_phases().all(|phase| {
        let has_version = phase.has_metadata_version();
        let is_complete = phase.stopped_after.is_none() && phase.audit.is_compared;
        is_complete
            && has_version
            && phase.unhealthy().next().is_none()
            && phase.findings.is_empty()
            && phase.audit.instability.is_none()
    })
}

pub(super) struct Search<'a> {
    pub(super) runner: &'a dyn Runner,
    pub(super) inputs: &'a Inputs,
    pub(super) known_ids: KnownIds,
    /// A summary of the runs without any repair.
    pub(super) baseline: &'a Trial,
    pub(super) plain_start: PlainStart,
    /// The nodes that exit in those runs.
    pub(super) baseline_exits: Vec<NodeId>,
    /// Whether the cluster is healthy without a procedure, and its files are neither damaged nor contradictory.
    pub(super) is_baseline_healthy: bool,
    /// Whether the metadata logs are undamaged, and need no copy in a plain start.
    pub(super) do_logs_catch_up: bool,
    pub(super) seed_count: u64,
    /// Whether all nodes have the same undamaged log, so that it does not matter which majority elects the leader.
    pub(super) logs_agree: bool,
}

impl Search<'_> {
    pub(super) fn plan(&self) -> &Plan {
        &self.inputs.plans[0]
    }

    /// Returns the procedures that work, the least destructive first, and those that do not.
    pub(super) fn verified_procedures(
        &self,
        findings: &[Finding],
    ) -> (Vec<VerifiedProcedure>, Vec<RejectedProcedure>) {
        let mut failed = Vec::new();
        let proposals = distinct(findings.iter().flat_map(|finding| &finding.procedures));
        let mut verified: Vec<VerifiedProcedure> = Vec::new();
        let kinds: BTreeSet<_> = proposals.iter().map(RecoveryProcedure::kind).collect();
        for kind in kinds {
            // Several nodes can have the same fault, and then one procedure should repair all of them.
            let is_of_kind = |procedure: &&RecoveryProcedure| procedure.kind() == kind;
            let lists = findings.iter().map(|finding| &finding.procedures);
            let candidates = distinct(lists.filter_map(|list| list.iter().find(is_of_kind)));
            let affected = candidates
                .iter()
                .flat_map(|procedure| procedure.affected_nodes(self.plan()));
            let are_disjoint = affected.sorted().is_sorted_by(|a, b| a < b);
            let can_combine =
                candidates.len() > 1 && are_disjoint && kind != ProcedureKind::StartLater;
            if can_combine && let Some(candidate) = self.offer(&combine(&candidates), &mut failed) {
                verified.push(candidate);
            } else {
                let of_kind = proposals.iter().filter(is_of_kind);
                verified.extend(of_kind.filter_map(|procedure| self.offer(procedure, &mut failed)));
            }
        }
        let is_low_risk = |candidate: &VerifiedProcedure| {
            is_harmless(&candidate.trial)
                && candidate.procedure.kind() < ProcedureKind::ShrinkQuorum
        };
        if !proposals.is_empty() && !verified.iter().any(is_low_risk) {
            // If the screening seeds miss a rare fault, the combination fails verification, so combine again with all seeds.
            let all_seeds = (self.seed_count > SCREENING_SEED_COUNT).then_some(self.seed_count);
            let mut procedures = [SCREENING_SEED_COUNT]
                .into_iter()
                .chain(all_seeds)
                .map_while(|seed_count| self.combine_greedily(findings, seed_count));
            let combined = procedures.find_map(|procedure| self.offer(&procedure, &mut failed));
            verified.extend(
                combined.filter(|new| verified.iter().all(|old| old.procedure != new.procedure)),
            );
        }
        if verified
            .iter()
            .all(|procedure| procedure.kind() == ProcedureKind::Reformat)
        {
            failed.retain(|failure| {
                let candidate = self.offer_with_second_start(failure);
                candidate
                    .map(|procedure| verified.push(procedure))
                    .is_none()
            });
        }
        // The procedure without a title only repeats a plain start, and an impossible one can name ids that do not exist.
        failed.retain(|(procedure, reason)| {
            !procedure.title.is_empty() && *reason != Rejection::Impossible
        });
        // The first of a kind is the one for all nodes, and the others are its parts.
        failed.dedup_by(|(later, why), (first, reason)| {
            later.kind() == first.kind() && why == reason
        });
        let rejected = failed
            .into_iter()
            .map(|(procedure, reason)| RejectedProcedure {
                kind: procedure.kind(),
                title: self.known_ids.with_registered_ids(&procedure).title,
                reason,
            });
        (self.least_destructive(verified), rejected.collect())
    }

    /// Sorts the procedures. If any destroys nothing or stops no running node, those that do are omitted.
    fn least_destructive(&self, mut verified: Vec<VerifiedProcedure>) -> Vec<VerifiedProcedure> {
        let is_any_running = !self.plan().running_nodes().is_empty();
        let stop_count = |procedure: &VerifiedProcedure| procedure.schedule.stopped.len();
        prefer(&mut verified, |candidate| is_harmless(&candidate.trial));
        prefer(&mut verified, |candidate| {
            candidate.procedure.kind() != ProcedureKind::Reformat
        });
        prefer(&mut verified, |candidate| !candidate.trial.has_losses());
        prefer(&mut verified, |candidate| candidate.trial.offline == 0);
        // A restart is better than a change of the voters or of a feature level.
        prefer(&mut verified, |candidate| {
            let is_lasting = candidate.kind() == ProcedureKind::RaiseFeature
                || candidate.kind() >= ProcedureKind::ShrinkQuorum
                || self.known_ids.loses_dir_id(&candidate.procedure);
            !is_any_running || stop_count(candidate) == 0 && !is_lasting
        });
        verified.sort_by_key(|candidate| {
            let (procedure, trial) = (&candidate.procedure, &candidate.trial);
            let loses_dir_id = self.known_ids.loses_dir_id(procedure);
            (
                cost(trial),
                loses_dir_id,
                stop_count(candidate),
                procedure.kind(),
                procedure.edits.len(),
            )
        });
        let mut minimal: Vec<VerifiedProcedure> = Vec::new();
        for candidate in verified {
            let larger = &candidate.procedure;
            // `first` is the release of the first start.
            let is_offered =
                |procedure: &VerifiedProcedure| procedure.violations.rejection().is_none();
            let is_subset = |smaller: &VerifiedProcedure| {
                let procedure = &smaller.procedure;
                let is_included = |edit: &Edit| larger.edits.contains(edit);
                (procedure.first, &procedure.steps) == (larger.first, &larger.steps)
                    && procedure.edits.iter().all(is_included)
                    && (is_offered(smaller) || !is_offered(&candidate))
            };
            if !minimal.iter().any(is_subset) {
                minimal.push(candidate);
            }
        }
        minimal
    }

    /// Verifies a procedure, and records why it fails.
    fn offer(
        &self,
        procedure: &RecoveryProcedure,
        failed: &mut Vec<(RecoveryProcedure, Rejection)>,
    ) -> Option<VerifiedProcedure> {
        let result = self.verify(procedure, &[]);
        result
            .map_err(|reason| failed.push((procedure.clone(), reason)))
            .ok()
    }

    /// A node can exit once and work after its next start, as when the first has cleared its vote. A supervisor would start it again.
    /// If it also exits without the procedure, a second start that works says nothing for that procedure.
    fn offer_with_second_start(
        &self,
        (procedure, reason): &(RecoveryProcedure, Rejection),
    ) -> Option<VerifiedProcedure> {
        let is_new = |id: &NodeId| !self.baseline_exits.contains(id);
        match reason {
            Rejection::Unhealthy { exited, .. } if exited.iter().any(is_new) => {
                self.verify(procedure, exited).ok()
            }
            _ => None,
        }
    }

    pub(super) fn title(&self, candidate: &VerifiedProcedure) -> String {
        let procedure = self.known_ids.with_registered_ids(&candidate.procedure);
        let mut parts = vec![procedure.title.clone()];
        parts.retain(|title| !title.is_empty());
        let unchanged = self.unchanged_running_nodes(&procedure);
        if !unchanged.is_empty() {
            parts.push(format!("that changes nothing on {}", nodes(&unchanged)));
        }
        parts.extend(candidate.schedule.describe_elections());
        parts.extend(candidate.schedule.describe_second_start());
        parts.join("; ")
    }

    /// The stop and the backup that precede a procedure. Other nodes may keep running if the runs show that this is harmless, and if the
    /// procedure can destroy nothing on them.
    pub(super) fn preparation(&self, candidate: &VerifiedProcedure) -> Vec<ProcedureStep> {
        let (schedule, trial) = (&candidate.schedule, &candidate.trial);
        let procedure = &candidate.procedure;
        let (affected, plan) = (schedule.affected_nodes(self.plan()), self.plan());
        let all = || plan.node_ids();
        let keeps_running = !schedule.kept_running.is_empty();
        let is_safe = is_harmless(trial) && (keeps_running || !schedule.has_stages());
        let others: Vec<NodeId> = all().filter(|id| !affected.contains(id)).collect();
        let is_unharmed = |results: RunResults| {
            let mut known = KnownViolations::default();
            is_healthy(&results)
                && is_harmless(&Trial::of(&results))
                && known
                    .add(
                        (self.inputs, &self.plain_start),
                        schedule,
                        &schedule.plan,
                        &others,
                        &results,
                    )
                    .is_ok()
                && known.rejection().is_none()
        };
        // For the nodes that are known to run, the search has decided that already.
        let can_others_run = keeps_running
            || is_safe
                && !others.is_empty()
                && !plan.running_nodes().iter().any(|id| others.contains(id))
                && self
                    .run(schedule, &schedule.plan, &others, self.seed_count)
                    .is_some_and(is_unharmed);
        let stopped: Vec<NodeId> = all()
            .filter(|id| !can_others_run || affected.contains(id))
            .collect();
        // If the messages could not be verified, a procedure that changes files needs a backup of the partitions too.
        let is_unverified =
            !trial.messages.keeps_given() && procedure.kind() >= ProcedureKind::MoveDirectory;
        let writes_partition = |edit: &Edit| match edit {
            Edit::Put { file, .. } => file.ends_with(raft_log::partition_metadata::FILE_NAME),
            _ => false,
        };
        let scope = |id: &NodeId| {
            let is_broker = !self.inputs.inventory.partition_dirs(*id).is_empty();
            if !is_safe
                || (is_broker && (is_unverified || procedure.edits.iter().any(writes_partition)))
            {
                BackupScope::WholeDirectories
            } else {
                BackupScope::Metadata
            }
        };
        let stop = (!stopped.is_empty()).then(|| ProcedureStep::Stop(stopped.clone()));
        let backup = |id: &NodeId| ProcedureStep::Backup(*id, scope(id));
        stop.into_iter().chain(stopped.iter().map(backup)).collect()
    }

    /// Repairs one fault after the other, because a node shows only the first of its faults. Then drops the parts that are not needed.
    fn combine_greedily(&self, findings: &[Finding], seed_count: u64) -> Option<RecoveryProcedure> {
        let (mut parts, mut unresolved) = (Vec::new(), findings.to_vec());
        let cost_of = |parts: &[RecoveryProcedure]| {
            self.best_schedule(&combine(parts), &[], seed_count)
                .ok()
                .map(|candidate| cost(&candidate.trial))
        };
        let mut best: Option<(_, Vec<RecoveryProcedure>)> = None;
        while parts.len() < MAX_PARTS
            && !matches!(best, Some(((0, false, 0), _)))
            && let Some((procedure, findings_after)) = self.next_part(&parts, &unresolved)
        {
            unresolved.retain(|finding| {
                !finding.procedures.contains(&procedure) && findings.contains(finding)
            });
            unresolved.extend(findings_after);
            parts.push(procedure);
            if let Some(cost) = cost_of(&parts)
                .filter(|cost| best.as_ref().is_none_or(|(best_cost, _)| cost < best_cost))
            {
                best = Some((cost, parts.clone()));
            }
        }
        let (best_cost, mut parts) = best?;
        for index in (0..parts.len()).rev() {
            let fewer = [&parts[..index], &parts[index + 1..]].concat();
            if !fewer.is_empty() && cost_of(&fewer).is_some_and(|cost| cost <= best_cost) {
                parts = fewer;
            }
        }
        // A part that undid a dropped one has nothing left to do.
        let mut plan = self.plan().clone();
        parts.retain(|part| {
            let is_needed = !part.restates(&plan);
            plan = part.applied_to(&plan);
            is_needed
        });
        (!parts.is_empty()).then(|| combine(&parts))
    }

    /// Returns the least destructive procedure that resolves the finding that proposed it, and the findings that remain.
    fn next_part(
        &self,
        parts: &[RecoveryProcedure],
        unresolved: &[Finding],
    ) -> Option<(RecoveryProcedure, Vec<Finding>)> {
        let candidates = unresolved
            .iter()
            .flat_map(|finding| std::iter::repeat(finding).zip(&finding.procedures));
        let mut candidates: Vec<_> = candidates
            .filter(|(_, procedure)| {
                !parts.contains(procedure)
                    && !procedure.title.is_empty()
                    && procedure.kind() != ProcedureKind::Reformat
            })
            .collect();
        candidates.sort_by_key(|(_, procedure)| {
            (self.known_ids.loses_dir_id(procedure), procedure.kind())
        });
        candidates.dedup();
        candidates.into_iter().find_map(|(finding, procedure)| {
            let all = combine(&[parts, std::slice::from_ref(procedure)].concat());
            // All nodes start, in any order, so that each shows its next fault.
            let plan = self
                .schedule(&all, BrokerDelay::Stopped, RunningNodes::Stopped)?
                .plan;
            let mut findings_after = self.faults_after(&plan)?;
            let run = |_| crate::rehearse_against(&plan, &self.inputs.inventory);
            let results = self.runner.run(1, &run)?;
            findings_after.extend(findings_of(&results).cloned());
            // A node that waits for a leader that never comes does not show its fault.
            let mut edits = procedure.edits.iter();
            let waits = edits.any(|edit| matches!(edit, Edit::StartLast(_)));
            let is_resolved = !findings_after.iter().any(|other| other.is_same(finding))
                && (!waits || Trial::of(&results).always_has_leader());
            is_resolved.then(|| (procedure.clone(), findings_after))
        })
    }
}

/// Removes the procedures that bring in a known bug which is not accepted, and those that lose more than one of them. This follows the
/// choice of the least destructive procedures, so that such a bug never makes a worse one the advice.
pub(super) fn remove_unaccepted(
    verified: &mut Vec<VerifiedProcedure>,
) -> Vec<(VerifiedProcedure, Rejection)> {
    let (mut removed, mut least) = (Vec::new(), None);
    for candidate in std::mem::take(verified) {
        let own = cost(&candidate.trial);
        if let Some(reason) = candidate.violations.rejection() {
            least.get_or_insert(own);
            removed.push((candidate, reason));
        } else if least.is_some_and(|least| own > least) {
            removed.push((candidate, Rejection::LosesData));
        } else {
            verified.push(candidate);
        }
    }
    removed
}

/// Keeps only the procedures that satisfy `is_better`, if there are any.
fn prefer(verified: &mut Vec<VerifiedProcedure>, is_better: impl Fn(&VerifiedProcedure) -> bool) {
    if verified.iter().any(&is_better) {
        verified.retain(is_better);
    }
}

fn distinct<'a>(procedures: impl Iterator<Item = &'a RecoveryProcedure>) -> Vec<RecoveryProcedure> {
    let mut distinct = Vec::new();
    for procedure in procedures {
        find_or_push(&mut distinct, procedure, |known, new| {
            (&known.edits, known.first, &known.steps) == (&new.edits, new.first, &new.steps)
        });
    }
    distinct.into_iter().cloned().collect()
}

/// Combines procedures. The empty procedure, which only orders the starts, is implied by every other.
fn combine(procedures: &[RecoveryProcedure]) -> RecoveryProcedure {
    let parts = procedures.iter().filter(|part| !part.title.is_empty());
    let all = parts.cloned().reduce(|all, part| all.and(&part));
    all.unwrap_or_default()
}
