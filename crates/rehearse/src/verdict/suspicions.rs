//! Reports the losses that the files suggest, although no run shows them.

use std::collections::BTreeSet;

use engine::describe::nodes;

use super::{Inputs, ProblemKind, Requirement, Status, Verdict};
use crate::UnknownReason;
use crate::diagnose::{Cause, Finding};
use crate::text::partition_list;

impl Verdict<'_> {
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
