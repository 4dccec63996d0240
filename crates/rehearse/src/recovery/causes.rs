//! Collects the findings about the input nodes, the root causes first.

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::nodes;
use engine::judge::RunResult;
use itertools::Itertools as _;
use records::{NodeId, Uuid};

use super::rejection::findings_of;
use super::search::is_healthy;
use crate::diagnose::{self, Cause, Finding, RecoveryProcedure, Trial};
use crate::lists::non_empty;
use crate::messages::{
    Elsewhere, MessageLoss, Placement, UNCLEAN_ELECTION, has_new_disks, mismatched_disk_owner,
};
use crate::stored::meta_properties_in;
use crate::text::{partition_list, truncated_list};
use crate::verdict::{
    Inputs, Problem, ProblemKind, Status, Verdict, named_brokers, observers_finding,
};

/// Returns the findings, and whether all nodes have the same undamaged log. `baseline` summarizes the runs without any repair.
pub(super) fn collect(
    inputs: &Inputs,
    verdict: &Verdict<'_>,
    baseline: &Trial,
) -> (Vec<Finding>, bool) {
    let (plan, inventory, results) = (verdict.plan, &inputs.inventory, verdict.results());
    let exits = inputs.nodes.iter().filter_map(|(id, node)| {
        let exit = node.exit.as_ref()?;
        let fact = format!("exits before Kafka starts: {}", exit.text);
        Some(Finding::for_node(exit.cause, *id, &fact))
    });
    let mut findings: Vec<Finding> = exits.chain(inputs.check.faults.clone()).collect();
    findings.extend(verdict.kinds().filter_map(|kind| {
        let ProblemKind::MissingLogEnd(id, folder) = kind else {
            return None;
        };
        // The batches of a topic partition do not name it, so a wrong restore looks like missing metadata.
        let (alternative, missing) = if world::is_metadata_log(disk::path::file_name(folder)) {
            ("", "the last segments of __cluster_metadata-0")
        } else {
            (
                ", or that the folder is a copy of another partition",
                "the last segments of __cluster_metadata-0 or the right folder",
            )
        };
        let fact = format!("shows in {folder} that the newest metadata records are on no node{alternative}: restore {missing} before any start");
        Some(Finding::for_node(Cause::DamagedFile, *id, &fact))
    }));
    findings.extend(new_disk_findings(inputs).filter(|_| verdict.status() >= Status::Unhealthy));
    findings.extend(swapped_disks(inputs));
    // A broker exits if a damaged checkpoint takes its only directory offline, and the finding about that file says more.
    let damaged = &inventory.partitions.anomalies.damaged;
    let is_consequence = |finding: &Finding| {
        finding.cause == Cause::Unclassified
            && damaged.iter().any(|(id, ..)| finding.node == Some(*id))
    };
    findings.extend(
        findings_of(results)
            .filter(|cause| !is_consequence(cause))
            .cloned(),
    );
    let file_findings = diagnose::before_start(plan, inventory);
    let logs_agree = file_findings.is_empty() && inventory.differences().is_empty();
    findings.extend(file_findings);
    findings.extend(inputs.check.warnings.clone());
    findings.extend(verdict.problems.iter().filter_map(setting_of_runs));
    // Without a leader no run shows a loss, but a procedure that restores the quorum can cause one.
    let is_broken =
        verdict.status() >= Status::Unhealthy && verdict.result() != Some(RunResult::KnownBug);
    if baseline.loses_metadata() || (!logs_agree && is_broken && !inventory.is_new_cluster()) {
        findings.extend(diagnose::causes_of_loss(plan, inventory));
    }
    findings.extend(fenced_brokers(verdict, baseline));
    findings.extend(verdict.kinds().find_map(absent_replicas));
    if baseline.messages.lossy_partition_count() > 0 {
        findings.extend(diagnose::brokers_without_log(plan, inventory));
    }
    findings.extend(lost_messages(inputs, baseline, &findings));
    if findings
        .iter()
        .all(|other| other.cause == Cause::LogsDiffer)
    {
        findings.extend(stray_folders(baseline));
    }
    findings.extend_from_slice(&inputs.next_restart.faults);
    findings.extend_from_slice(&inputs.next_restart.warnings);
    // This finding proposes to add the observers as voters. That would not repair a broken cluster, so it is not offered for one.
    if !is_broken {
        findings.extend(observers_finding(inputs, plan, results));
    }
    (findings, logs_agree)
}

/// A warning about the configuration that only the runs show.
fn setting_of_runs(problem: &Problem) -> Option<Finding> {
    let ProblemKind::Irregularity(finding) = &problem.kind else {
        return None;
    };
    (problem.step.is_some() && finding.cause == Cause::Configuration).then(|| finding.clone())
}

fn logs_matter(verdict: &Verdict<'_>, baseline: &Trial) -> bool {
    baseline.loses_metadata() || verdict.has(|kind| matches!(kind, ProblemKind::MajorityBehind(_)))
}

/// Whether a plain start catches up the metadata logs that differ.
pub(super) fn is_lag_harmless(verdict: &Verdict<'_>, baseline: &Trial) -> bool {
    !logs_matter(verdict, baseline) && is_healthy(verdict.results())
}

/// Deduplicates and orders the findings. Differing logs rank below the root causes, and are omitted if they do no harm.
pub(super) fn sorted_findings(
    findings: &[Finding],
    verdict: &Verdict<'_>,
    baseline: &Trial,
) -> Vec<Finding> {
    let logs_matter = logs_matter(verdict, baseline);
    let mut shown = diagnose::deduplicate(findings);
    if is_lag_harmless(verdict, baseline) {
        shown.retain(|finding| finding.cause != Cause::LogsDiffer);
    }
    // If nodes exit one after the other, each run reports too few voters on a different node, which is only a consequence.
    let is_too_few = |finding: &Finding| finding.cause == Cause::TooFewVoters;
    if shown.iter().filter(|finding| is_too_few(finding)).count() > 1
        && !shown.iter().all(is_too_few)
    {
        shown.retain(|finding| !is_too_few(finding));
    }
    shown.sort_by_key(|finding| match finding.cause {
        Cause::LogsDiffer if logs_matter => 1,
        Cause::ReplicaBehind | Cause::ReplicasGone => 1,
        Cause::LogsDiffer | Cause::Unclassified => 2,
        Cause::TooFewVoters => 3,
        _ => 0,
    });
    shown
}

fn new_disk_findings(inputs: &Inputs) -> impl Iterator<Item = Finding> {
    let (plan, inventory) = (&inputs.plans[0], &inputs.inventory);
    let empty_brokers = inventory.partitions.empty_brokers(&Placement::of(plan));
    plan.nodes.iter().filter_map(move |node| {
        let id = node.id();
        if inventory.is_new_cluster() {
            return None;
        }
        if diagnose::is_blank(&node.disk) {
            let fact = "has only empty directories: its disk is new, or not mounted";
            let plural = "have empty directories: their disks are new, or not mounted";
            return Some(Finding::for_node(Cause::NotFormatted, id, fact).with_plural(plural));
        }
        let fact = "has no partition, and another directory.id than its broker has \
                    registered: its disk was formatted again";
        let is_reformatted =
            empty_brokers.contains(&id) && has_new_disks(node, &inventory.registered_directories);
        is_reformatted.then(|| {
            Finding::for_node(Cause::OtherDirectoryId, id, fact)
                .with_procedures([RecoveryProcedure::default()])
        })
    })
}

fn fenced_brokers(verdict: &Verdict<'_>, baseline: &Trial) -> Vec<Finding> {
    let phases = verdict.results().phase_outcomes(0);
    let fenced = phases
        .filter(|_| baseline.always_has_leader())
        .flat_map(|phase| &phase.audit.brokers.not_serving);
    fenced
        .map(|(id, why)| {
            let fact = format!("serves no clients: its broker is {why}");
            Finding::for_node(Cause::BrokerExits, *id, &fact)
        })
        .collect()
}

fn absent_replicas(problem: &ProblemKind) -> Option<Finding> {
    let ProblemKind::FencedBrokers {
        brokers,
        offline: 1..,
        ..
    } = problem
    else {
        return None;
    };
    let description = format!(
        "the offline partitions have no in-sync replica without {}: an unclean election would give up the messages that are only there",
        named_brokers(brokers)
    );
    Some(Finding::new(Cause::ReplicasGone, description))
}

fn stray_folders(baseline: &Trial) -> Option<Finding> {
    let names = baseline.missing.iter().filter_map(|entity| match entity {
        crate::Entity::PartitionFolder { name, .. } => Some(name.clone()),
        _ => None,
    });
    let names = non_empty(names.dedup())?;
    let description = format!(
        "the metadata does not assign {} to the brokers that have these folders, so they are set aside or deleted: the metadata log is older than the data, or the folders were moved",
        truncated_list(&names)
    );
    Some(Finding::new(Cause::PartitionsElsewhere, description))
}

fn lost_messages(inputs: &Inputs, baseline: &Trial, known: &[Finding]) -> Vec<Finding> {
    let (partitions, losses) = (&inputs.inventory.partitions, &baseline.messages.losses);
    let names = |is_selected: &dyn Fn(&MessageLoss) -> bool| {
        let selected = losses.iter().filter(|loss| is_selected(loss));
        non_empty(selected.map(|loss| loss.partition.clone()).dedup())
    };
    let mut findings = Vec::new();
    let unclean = partitions.with_unclean_election(&Placement::of(&inputs.plans[0]));
    let is_held = |loss: &MessageLoss| {
        !loss.held_by.is_empty() || loss.elsewhere == Some(Elsewhere::AbsentBroker)
    };
    if let Some(names) = names(&|loss| is_held(loss) && unclean.contains(&loss.partition)) {
        let description = format!(
            "{UNCLEAN_ELECTION}=true lets a replica that lacks records lead {}: take that setting back before the start",
            partition_list(&names)
        );
        findings.push(Finding::new(Cause::Configuration, description));
    }
    let causes = [Cause::ReplicaBehind, Cause::PartitionWithoutTopicId];
    let is_explained = known.iter().any(|finding| causes.contains(&finding.cause));
    if let Some(names) = names(&|loss| !loss.held_by.is_empty()).filter(|_| !is_explained) {
        let holders = BTreeSet::from_iter(losses.iter().flat_map(|loss| loss.held_by.clone()));
        let description = format!(
            "the leaders of {} lack records that are on {}",
            partition_list(&names),
            nodes(&Vec::from_iter(holders))
        );
        findings.push(
            Finding::new(Cause::ReplicaBehind, description)
                .with_procedures([RecoveryProcedure::default()]),
        );
    }
    if let Some(names) = names(&MessageLoss::may_be_in_unloaded_copy) {
        let (ids, paths): (BTreeSet<NodeId>, Vec<String>) =
            partitions.unloaded_copies(&names).into_iter().unzip();
        let description = format!(
            "the missing records of {} may be in files that Kafka does not load, such as {} of {}: give those their names back before any start",
            partition_list(&names),
            paths[0],
            nodes(&Vec::from_iter(ids))
        );
        findings.push(Finding::new(Cause::DamagedFile, description));
    }
    if let Some(names) = names(&|loss| loss.held_by.is_empty() && loss.elsewhere.is_none()) {
        let description = format!(
            "records of {} are on no replica: folders or segments are missing, truncated, or of another topic",
            partition_list(&names)
        );
        findings.push(Finding::new(Cause::ReplicasGone, description));
    }
    findings
}

/// Reports the brokers that have a directory which another broker has registered and no longer has.
fn swapped_disks(inputs: &Inputs) -> Option<Finding> {
    let mut holders: BTreeMap<Uuid, Vec<NodeId>> = BTreeMap::new();
    // An exit explains a directory that still has the other node's id.
    let nodes = inputs.plans[0].nodes.iter();
    for node in nodes.filter(|node| mismatched_disk_owner(node).is_none()) {
        for dir in &node.server().log_dirs {
            if let Some(id) = meta_properties_in(&node.disk, dir).and_then(|meta| meta.directory_id)
            {
                holders.entry(id).or_default().push(node.id());
            }
        }
    }
    let mut moves = BTreeSet::new();
    for (owner, dirs) in &inputs.inventory.registered_directories {
        let held = dirs.iter().filter_map(|id| holders.get(id));
        let elsewhere = held.filter(|ids| !ids.contains(owner));
        moves.extend(elsewhere.map(|ids| (ids[0], *owner)));
    }
    let moves = non_empty(moves)?.into_iter();
    let mut moves =
        moves.map(|(holder, owner)| format!("node {holder} has the disk of broker {owner}"));
    let description = format!(
        "{}, as directory.id shows: put each disk back, and restore node.id in its meta.properties, because a start can rename its partitions to -stray",
        moves.join(", and ")
    );
    Some(Finding::new(Cause::OtherDirectoryId, description))
}
