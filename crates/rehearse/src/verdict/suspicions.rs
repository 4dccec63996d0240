//! Reports the losses that the files suggest, although no run shows them.

use std::collections::BTreeSet;

use engine::describe::nodes;

use super::claim::Claim;
use super::{Inputs, Problem, ProblemKind, Requirement, Status, Verdict, detection};
use crate::diagnose::{Cause, Finding};
use crate::inventory::{Obligation, Uncertainty};
use crate::lists::non_empty;
use crate::text::partition_list;
use crate::{Messages, UnknownReason};

impl Verdict<'_> {
    /// A suspicion may be left out beside a failure, but an accepted problem must not hide it.
    fn fails(&self) -> bool {
        self.problems.iter().any(Problem::is_failure)
    }

    /// Reports that a majority of the voters lacks records, unless the runs have lost metadata, or fail for another risk to data.
    pub(super) fn majority_behind(&self, inputs: &Inputs) -> Option<ProblemKind> {
        let keeps_logs = || Claim::of(&self.obligations, &Messages::default(), []).finds_no_loss();
        let is_needed = self.is_lossless() || !self.fails() && keeps_logs();
        detection::majority_behind(inputs, self.results()).filter(|_| is_needed)
    }

    /// Reports zeros that may have been records, if nothing fails and no accepted problem is about the end of the logs.
    pub(super) fn zeroed_tail(&self) -> Option<ProblemKind> {
        use ProblemKind::{AllLogsTorn, Loss, MissingLogEnd, PossibleLoss};
        let is_covered =
            self.has(|kind| matches!(kind, Loss { .. } | AllLogsTorn(_) | MissingLogEnd(..)));
        let mut reasons = self.obligations.iter().filter_map(Obligation::uncertainty);
        let zeros = reasons.find(|reason| *reason == Uncertainty::ZeroedTail)?;
        (!is_covered && !self.fails()).then(|| PossibleLoss(zeros.to_string()))
    }

    /// Reports the replicas whose files hold or imply records that the leader is not shown to have.
    pub(super) fn unknown_replicas(&self) -> Option<ProblemKind> {
        use UnknownReason::{NewerThanMetadata, OtherRecords, StrayFolder};
        let mut replicas = self.messages.unknown.clone();
        replicas.retain(|it| matches!(it.reason, NewerThanMetadata | OtherRecords | StrayFolder));
        non_empty(replicas).map(ProblemKind::UnknownReplicas)
    }

    /// Reports the partitions whose in-sync replicas all seem restored, unless a problem reports missing messages already.
    pub(super) fn restored_disks(&self, inputs: &Inputs) -> Option<ProblemKind> {
        let is_reported = self.has(|kind| match kind {
            ProblemKind::Irregularity(finding) => finding.harm() == Some(Finding::RESTORED_DISKS),
            kind => matches!(kind, ProblemKind::Messages(_)),
        });
        let mut suspects: Vec<_> = self.plan.node_ids().collect();
        suspects.retain(|id| !is_reported && inputs.inventory.partitions.looks_restored(*id));
        let replicas = self.messages.unknown.iter();
        let (names, ids): (BTreeSet<_>, BTreeSet<_>) = replicas
            .filter(|replica| replica.reason == UnknownReason::RestoredDisks)
            .filter(|replica| suspects.contains(&replica.node))
            .map(|replica| (replica.partition.clone(), replica.node))
            .unzip();
        names.first()?;
        let nodes = nodes(&Vec::from_iter(ids));
        let description = format!(
            "no in-sync replica of {} has the files that the metadata implies, as after a restore or a kill during the shutdown: newer messages may be gone",
            partition_list(&Vec::from_iter(names))
        );
        let finding = Finding::new(Cause::ReplicasGone, description)
            .with_headline(format!(
                "messages are possibly lost: the disks of {nodes} may be older than the cluster"
            ))
            .with_tag(Finding::RESTORED_DISKS);
        Some(ProblemKind::Irregularity(finding))
    }

    /// Reports that the comparison cannot rule out a loss, unless another problem is the reason.
    pub(super) fn possible_loss(&self) -> Option<ProblemKind> {
        let is_explained = self.problems.iter().any(|problem| {
            let kind = &problem.kind;
            let is_about_data = match kind {
                ProblemKind::Fault(finding) => finding.is_about_replicas(),
                ProblemKind::Interrupted => true,
                _ => kind.is_loss() || kind.is_violation() || kind.status() == Status::Failed,
            };
            is_about_data || kind.endangers_messages() || self.may_hide_loss(problem)
        });
        let reason = self.claim().unmet_reason(Requirement::NoLoss)?;
        (!is_explained).then_some(ProblemKind::PossibleLoss(reason))
    }
}
