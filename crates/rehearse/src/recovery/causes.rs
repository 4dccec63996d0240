//! Collects the findings about the given nodes, the root causes first.

use std::collections::BTreeSet;

use engine::describe::{counted, nodes};
use records::NodeId;

use super::search::{findings_of, is_healthy};
use crate::diagnose::{self, Cause, Finding, RecoveryProcedure, Trial};
use crate::messages::{Placement, has_new_disks};
use crate::text::first_of;
use crate::verdict::{Inputs, ProblemKind, Status, Verdict};

/// The findings, and whether all nodes have the same undamaged log.
pub(super) fn of(inputs: &Inputs, verdict: &Verdict<'_>, now: &Trial) -> (Vec<Finding>, bool) {
    let (plan, inventory) = (verdict.plan, &inputs.inventory);
    let exits = inputs.nodes.iter().filter_map(|(id, node)| {
        let exit = node.exit.as_ref()?;
        Some(Finding::of(
            exit.cause,
            *id,
            &format!("exits before Kafka starts: {}", exit.text),
        ))
    });
    let mut found: Vec<Finding> = exits.chain(inputs.check.faults.clone()).collect();
    found.extend(new_disks(inputs).filter(|_| verdict.status() >= Status::Unhealthy));
    found.extend(findings_of(verdict.timings).cloned());
    let before = diagnose::before_start(plan, inventory);
    let logs_agree = before.is_empty() && inventory.differences().is_empty();
    found.extend(before);
    found.extend(inputs.check.warnings.clone());
    // Without a leader no run shows a loss, but a procedure that brings one back can cause it.
    if now.loses_metadata()
        || (!logs_agree && verdict.status() >= Status::Unhealthy && !inventory.is_new_cluster())
    {
        found.extend(diagnose::causes_of_loss(plan, inventory));
    }
    found.extend(fenced_brokers(verdict, now));
    if now.messages.destroyed() > 0 {
        found.extend(diagnose::brokers_without_log(plan, inventory));
    }
    found.extend(lost_messages(now, &found));
    found.extend(stray_folders(now).filter(|_| {
        found
            .iter()
            .all(|finding| finding.cause == Cause::LogsApart)
    }));
    found.extend(
        inputs
            .next_restart
            .faults
            .iter()
            .chain(&inputs.next_restart.warnings)
            .cloned(),
    );
    // Adding voters repairs nothing else, so it must not be offered as the recovery procedure of a broken cluster.
    if verdict.status() < Status::Unhealthy {
        found.extend(inputs.observers(plan, verdict.timings));
    }
    (found, logs_agree)
}

/// Deduplicates and orders the findings. A log that is only behind is not a root cause, although copying another log can be part of a
/// repair.
pub(super) fn ordered(found: &[Finding], verdict: &Verdict<'_>, now: &Trial) -> Vec<Finding> {
    let logs_matter =
        now.loses_metadata() || verdict.has(|kind| matches!(kind, ProblemKind::MajorityBehind(_)));
    let mut shown = diagnose::deduplicate(found);
    if !logs_matter && is_healthy(verdict.timings) {
        shown.retain(|finding| finding.cause != Cause::LogsApart);
    }
    // If nodes exit one after the other, a different node is the last in each run.
    let is_count = |finding: &Finding| finding.cause == Cause::TooFewVoters;
    if shown.iter().filter(|finding| is_count(finding)).count() > 1 && !shown.iter().all(is_count) {
        shown.retain(|finding| !is_count(finding));
    }
    shown.sort_by_key(|finding| match finding.cause {
        Cause::LogsApart if logs_matter => 1,
        Cause::ReplicaBehind | Cause::ReplicasGone => 1,
        Cause::LogsApart | Cause::OwnWords => 2,
        Cause::TooFewVoters => 3,
        _ => 0,
    });
    shown
}

/// The nodes whose directories are empty, and the brokers whose directories were formatted again.
fn new_disks(inputs: &Inputs) -> impl Iterator<Item = Finding> {
    let (plan, inventory) = (&inputs.plans[0], &inputs.inventory);
    let empty_brokers = inventory.partitions.empty_brokers(&Placement::of(plan));
    plan.nodes
        .iter()
        .filter(|_| !inventory.is_new_cluster())
        .filter_map(move |node| {
            let id = node.config.node_id();
            if diagnose::is_blank(&node.disk) {
                return Some(Finding::of(
                    Cause::NotFormatted,
                    id,
                    "has only empty directories: its disk is new, or not mounted",
                ));
            }
            let fact = "has no partition, and another directory.id than its broker has \
                registered: its disk was formatted again";
            let is_formatted = empty_brokers.contains(&id)
                && has_new_disks(node, &inventory.registered_directories);
            is_formatted.then(|| {
                Finding::of(Cause::OtherDirectoryId, id, fact)
                    .with_procedures([RecoveryProcedure::default()])
            })
        })
}

fn fenced_brokers(verdict: &Verdict<'_>, now: &Trial) -> Vec<Finding> {
    let phases = verdict
        .timings
        .endings
        .iter()
        .map(|group| &group.example.phases[0]);
    let fenced = phases
        .filter(|_| now.always_leads())
        .flat_map(|phase| &phase.audit.brokers.not_serving);
    fenced
        .map(|(id, why)| {
            Finding::of(
                Cause::BrokerExits,
                *id,
                &format!("serves no clients: its broker is {why}"),
            )
        })
        .collect()
}

fn stray_folders(now: &Trial) -> Option<Finding> {
    let names = now.missing.iter().filter_map(|entity| match entity {
        crate::Entity::PartitionFolder { name, .. } => Some(name.clone()),
        _ => None,
    });
    let mut names: Vec<String> = names.collect();
    names.dedup();
    let sentence = format!(
        "the metadata does not assign {} to the brokers that have these folders, so they are set aside or deleted: the metadata log is older than the data, or the folders were moved",
        first_of(&names)
    );
    (!names.is_empty()).then(|| Finding::new(Cause::PartitionsElsewhere, sentence))
}

fn lost_messages(now: &Trial, known: &[Finding]) -> Vec<Finding> {
    let (gone, held): (Vec<_>, Vec<_>) = now
        .messages
        .losses
        .iter()
        .partition(|loss| loss.held_by.is_empty());
    let named = |losses: &[&crate::MessageLoss]| {
        let mut names: Vec<String> = losses.iter().map(|loss| loss.partition.clone()).collect();
        names.dedup();
        format!(
            "{} ({})",
            counted(names.len() as u64, "partition"),
            first_of(&names)
        )
    };
    let mut findings = Vec::new();
    let is_explained = known.iter().any(|finding| {
        matches!(
            finding.cause,
            Cause::ReplicaBehind | Cause::PartitionWithoutTopicId
        )
    });
    if !held.is_empty() && !is_explained {
        let holders: BTreeSet<NodeId> = held.iter().flat_map(|loss| loss.held_by.clone()).collect();
        let sentence = format!(
            "the leaders of {} lack records that are on {}",
            named(&held),
            nodes(&Vec::from_iter(holders))
        );
        findings.push(
            Finding::new(Cause::ReplicaBehind, sentence)
                .with_procedures([RecoveryProcedure::default()]),
        );
    }
    if !gone.is_empty() {
        let sentence = format!(
            "records of {} are on no replica: folders or segments are missing or truncated",
            named(&gone)
        );
        findings.push(Finding::new(Cause::ReplicasGone, sentence));
    }
    findings
}
