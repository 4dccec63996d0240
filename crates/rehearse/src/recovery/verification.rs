//! Runs one procedure, and decides whether it works.

use records::NodeId;

use super::execution::run_once;
use super::rejection::Rejection;
use super::schedule::{BrokerDelay, RunningNodes, Schedule};
use super::search::{Search, VerifiedProcedure, cost, is_harmless, is_healthy};
use super::violations::KnownViolations;
use crate::diagnose::{Assumption, Finding, ProcedureKind, RecoveryProcedure, Trial};
use crate::{Edit, Plan, RunResults};

impl Search<'_> {
    /// Returns the procedure if it improves the cluster. The nodes in `started_twice` may exit at their first start.
    pub(super) fn verify(
        &self,
        procedure: &RecoveryProcedure,
        started_twice: &[NodeId],
    ) -> Result<VerifiedProcedure, Rejection> {
        if self.discards_a_snapshot(procedure) {
            return Err(Rejection::LosesData);
        }
        let candidate = self.best_schedule(procedure, started_twice, self.seed_count)?;
        // A procedure without a title only orders the starts and the elections. Logs that catch up need a copy only for such an order.
        let (before, after) = (cost(self.baseline), cost(&candidate.trial));
        let is_needless_copy =
            self.do_logs_catch_up && after >= before && procedure.kind() == ProcedureKind::CopyLog;
        let is_empty = (procedure.title.is_empty() || is_needless_copy)
            && candidate.schedule.describe_elections().is_none();
        // If the cluster has a leader, a procedure that loses more data is rejected.
        let is_worse = self.baseline.always_has_leader()
            && self.baseline.without_version == 0
            && after > before;
        let helps = !self.is_baseline_healthy
            || candidate.trial.offline < self.baseline.offline
            || after < before
            || !candidate.trial.has_losses();
        // If one log has all the metadata, a lossless procedure exists, so reject lossy ones even if the search finds no other.
        let loses_avoidably =
            !candidate.trial.losses.is_empty() && self.inputs.inventory.has_complete_log();
        if is_empty || !helps {
            Err(Rejection::NoImprovement)
        } else if is_worse || loses_avoidably {
            Err(Rejection::LosesData)
        } else {
            Ok(candidate)
        }
    }

    /// Whether `procedure` overwrites a snapshot with a log of the same cluster that ends earlier, which can silently undo deletions.
    fn discards_a_snapshot(&self, procedure: &RecoveryProcedure) -> bool {
        let log = |id: &NodeId| self.inputs.inventory.log_of(*id);
        procedure.edits.iter().any(|edit| {
            let Edit::CopyLog { from, to } = edit else {
                return false;
            };
            log(from).zip(log(to)).is_some_and(|(from, to)| {
                from.cluster_id == to.cluster_id && from.end < to.snapshot_end()
            })
        })
    }

    /// The contradictions that remain after the edits, except those about replicas: the schedule handles lagging ones, and a
    /// procedure that depends on a corrupt one is withheld later. `None` if the edits need a new assumption.
    pub(super) fn faults_after(&self, plan: &Plan) -> Option<Vec<Finding>> {
        let mut check = self.inputs.cross_check(plan);
        check.faults.retain(|fault| !fault.is_about_replicas());
        let known = &self.inputs.check.assumptions;
        let is_known = |new: &Assumption| known.iter().any(|old| new.is_implied_by(old));
        let mut assumptions = check.assumptions.iter();
        assumptions.all(is_known).then_some(check.faults)
    }

    /// The running nodes on which the procedure only sets the values that they have. That is no reason to stop them.
    pub(super) fn unchanged_running_nodes(&self, procedure: &RecoveryProcedure) -> Vec<NodeId> {
        let mut ids = self.plan().running_nodes();
        ids.retain(|id| {
            let own = procedure
                .edits
                .iter()
                .filter(|edit| edit.nodes().contains(id));
            RecoveryProcedure::new("", own.cloned()).restates(self.plan())
        });
        ids
    }

    pub(super) fn schedule(
        &self,
        procedure: &RecoveryProcedure,
        delay: BrokerDelay,
        running: RunningNodes,
    ) -> Option<Schedule> {
        let mut with_ids = self.known_ids.with_registered_ids(procedure);
        let unchanged = self.unchanged_running_nodes(procedure);
        with_ids
            .edits
            .retain(|edit| !edit.nodes().iter().any(|id| unchanged.contains(id)));
        let schedule = Schedule::of(self.inputs, &with_ids, delay, running)?;
        self.known_ids
            .has_all_ids_for(procedure)
            .then_some(schedule)
    }

    /// Returns the first variant of the procedure that destroys nothing, or else the one that loses least. Running nodes keep running
    /// only if nothing is destroyed, because a stop is needed for their backup.
    pub(super) fn best_schedule(
        &self,
        procedure: &RecoveryProcedure,
        started_twice: &[NodeId],
        seed_count: u64,
    ) -> Result<VerifiedProcedure, Rejection> {
        let mut best = Err(Rejection::Impossible);
        for running in [RunningNodes::Kept, RunningNodes::Stopped] {
            for delay in [BrokerDelay::Stopped, BrokerDelay::AsController] {
                let Some(mut schedule) = self.schedule(procedure, delay, running) else {
                    break;
                };
                // Both delays have the same edits.
                if delay == BrokerDelay::Stopped {
                    let faults = self.faults_after(&schedule.plan);
                    if let Some(fault) = faults.ok_or(Rejection::NeedsAssumption)?.first() {
                        return Err(Rejection::LeavesFault(Box::new(fault.clone())));
                    }
                }
                schedule.start_twice(started_twice);
                best = match (best, self.try_schedule(procedure, &schedule, seed_count)) {
                    (_, Ok(new)) if is_harmless(&new.trial) => return Ok(new),
                    (old, _) if running == RunningNodes::Kept => old,
                    (Err(Rejection::Impossible), new) | (Err(_), new @ Ok(_)) => new,
                    (Ok(old), Ok(new)) if cost(&new.trial) < cost(&old.trial) => Ok(new),
                    (old, _) => old,
                };
            }
        }
        best
    }

    fn try_schedule(
        &self,
        procedure: &RecoveryProcedure,
        schedule: &Schedule,
        seed_count: u64,
    ) -> Result<VerifiedProcedure, Rejection> {
        let run = |plan: &Plan, count| {
            let results = self.run(schedule, plan, &[], count);
            results.ok_or(Rejection::Interrupted)
        };
        let run_seeds = |count| match run(&schedule.plan, count)? {
            results if is_healthy(&results) => Ok(results),
            results => Err(Rejection::unhealthy(&results)),
        };
        // A single run rejects most procedures that do not work.
        let mut results = run_seeds(1)?;
        if seed_count.min(self.seed_count) > 1 {
            results = run_seeds(seed_count)?;
        }
        let mut trial = Trial::of(&results);
        let mut violations = KnownViolations::default();
        violations.add(
            (self.inputs, &self.plain_start),
            schedule,
            &schedule.plan,
            &[],
            &results,
        )?;
        if !self.logs_agree && !trial.loses_metadata() {
            for Plan { order, .. } in procedure.with_each_majority_first(self.plan()) {
                let mut plan = schedule.plan.clone();
                plan.order = order;
                let run = run(&plan, 1)?;
                violations.add((self.inputs, &self.plain_start), schedule, &plan, &[], &run)?;
                let majority_trial = Trial::of(&run);
                if majority_trial.always_has_leader() || majority_trial.loses_metadata() {
                    results.groups.extend(run.groups);
                }
                trial.losses.extend(majority_trial.losses);
                trial.missing.extend(majority_trial.missing);
            }
            // A majority of lagging voters could elect its own leader, and act as a second cluster until a higher epoch wins.
            let facts = results.groups[0].example.phases[0].facts.as_ref();
            let voters = &facts.ok_or_else(|| Rejection::unhealthy(&results))?.voters;
            let mut behind = self.inputs.lagging_voters(voters);
            behind.retain(|id| procedure.votes_with_current_log(*id));
            if behind.len() > voters.len() / 2 && !trial.loses_metadata() {
                return Err(Rejection::SecondQuorum);
            }
        }
        Ok(VerifiedProcedure {
            violations,
            procedure: procedure.clone(),
            schedule: schedule.clone(),
            trial,
            obligations: self.inputs.inventory.obligations_after(&results.audits()),
            overrides: results.effects_of_elr(),
        })
    }

    pub(super) fn run(
        &self,
        schedule: &Schedule,
        plan: &Plan,
        running: &[NodeId],
        seed_count: u64,
    ) -> Option<RunResults> {
        let inventory = &self.inputs.inventory;
        self.runner.run(seed_count.min(self.seed_count), &|index| {
            let plan = plan.with_seed(plan.seed.wrapping_add(index));
            run_once(inventory, schedule, &plan, running)
        })
    }
}
