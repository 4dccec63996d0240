//! Serializes a rehearsal (a simulated run on copies of real nodes' files) as JSON.

use std::collections::BTreeMap;

use files::json;
use files::json::Secrets;
use records::NodeId;
use rehearse::Runs;
use rehearse::diagnose::deduplicate;
use rehearse::input::given::node_files::{indexed_log, list, shown_batches};
use rehearse::input::given::subject::InputNode;
use rehearse::input::rehearsal::LoadedCluster;
use rehearse::verdict::{Verdict, VerdictReport};
use rehearse::{
    Audit, Availability, Loss, NodeOutcome, PartitionList, PhaseEnd, PhaseOutcome, Plan,
    QuorumFacts, Rehearsal, Rollback, RunGroup,
};
use serde::{Serialize, Serializer};
use serde_json::Value;

use super::descriptions;
use crate::builds::{Builds, JarsCaveats};
use crate::output::{node_numbers, strings};

/// An object with node ids as keys, in the order of insertion.
struct ByNode<T>(Vec<(NodeId, T)>);

impl<T: Serialize> Serialize for ByNode<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(id, value)| (id.0, value)))
    }
}

#[derive(Serialize)]
struct Document {
    #[serde(rename = "found")]
    inputs: ByNode<InputFiles>,
    phases: Vec<Phase>,
    all_violations: Vec<Value>,
    hash: String,
    outcomes: Vec<Outcome>,
    rules_not_consulted: Vec<String>,
    verdict: VerdictReport,
    #[serde(flatten)]
    jars: Option<JarsCaveats>,
}

/// Builds the document: the input files, the result of each phase with the first seed, and the outcomes of all seeds.
pub(super) fn document(
    cluster: &LoadedCluster,
    runs: &Runs,
    verdict: &Verdict,
    rules_not_consulted: Vec<String>,
    builds: &Builds,
    secrets: Secrets,
) -> impl Serialize {
    let (sources, plans, rehearsal) = (&cluster.sources, cluster.inputs.plans(), &runs.first);
    let outcomes = plans
        .iter()
        .zip(&runs.per_plan)
        .flat_map(|(plan, results)| {
            let groups = results.groups().iter();
            groups.map(|group| outcome(plan, group))
        });
    let document = Document {
        inputs: ByNode(sources.iter().map(input_files).collect()),
        phases: rehearsal
            .phases
            .iter()
            .map(|outcome| phase(sources, outcome, secrets))
            .collect(),
        all_violations: all_violations(rehearsal),
        hash: format!("{:016x}", rehearsal.hash),
        outcomes: outcomes.collect(),
        rules_not_consulted,
        verdict: verdict.report(),
        jars: builds.caveats(),
    };
    super::cluster::with_running_nodes(cluster, document)
}

fn all_violations(run: &Rehearsal) -> Vec<Value> {
    run.violations.iter().map(json::violation).collect()
}

#[derive(Serialize)]
struct Response {
    command: String,
    #[serde(rename = "answer")]
    text: String,
}

#[derive(Serialize)]
struct StepResult {
    step: String,
    outcome: &'static str,
    leader: Option<i32>,
    losses: Vec<LostRecords>,
    quorum: Option<Quorum>,
    brokers: Brokers,
    exited: Vec<i32>,
    #[serde(rename = "answers")]
    responses: Vec<Response>,
    rollback: Vec<RollbackDocument>,
    reasons: Vec<String>,
}

#[derive(Serialize)]
struct Outcome {
    seeds: Vec<u64>,
    phases: Vec<StepResult>,
    all_violations: Vec<Value>,
    hash: String,
}

fn outcome(plan: &Plan, group: &RunGroup) -> Outcome {
    let steps = std::iter::once(None).chain(plan.steps.iter().map(Some));
    let phases = steps
        .zip(&group.example.phases)
        .map(|(step, phase)| StepResult {
            step: descriptions::phase(plan, step),
            outcome: phase.verdict.name(),
            leader: phase.leader.map(|leader| leader.0),
            losses: phase.losses.iter().map(loss).collect(),
            quorum: phase.facts.as_ref().map(quorum),
            brokers: brokers(&phase.audit),
            exited: phase
                .nodes
                .iter()
                .filter(|(_, node)| node.refusal.is_some())
                .map(|(id, _)| id.0)
                .collect(),
            responses: phase
                .answers
                .iter()
                .cloned()
                .map(|(command, text)| Response { command, text })
                .collect(),
            rollback: phase.rollbacks().iter().map(rollback).collect(),
            reasons: strings(deduplicate(&phase.findings)),
        });
    Outcome {
        seeds: group.runs.iter().map(|run| run.seed).collect(),
        phases: phases.collect(),
        all_violations: all_violations(&group.example),
        hash: format!("{:016x}", group.example.hash),
    }
}

#[derive(Serialize)]
struct Partitions {
    count: usize,
    /// The names of the first few partitions.
    first: Vec<String>,
}

#[derive(Serialize)]
struct UnavailablePartitions {
    offline: Partitions,
    under_min_isr: Partitions,
}

#[derive(Serialize)]
struct BrokerWarning {
    broker: i32,
    text: String,
}

#[derive(Serialize)]
struct ImpliedRoll {
    release: &'static str,
    brokers: Vec<i32>,
}

#[derive(Serialize)]
struct Brokers {
    not_serving: ByNode<String>,
    warnings: Vec<BrokerWarning>,
    /// The partitions that became unavailable while a broker was down.
    during: UnavailablePartitions,
    at_end: UnavailablePartitions,
    under_replicated: usize,
    /// A roll of brokers that are not given, which the simulator inserted because the controller would refuse the step without it.
    implied_roll: Option<ImpliedRoll>,
}

fn brokers(audit: &Audit) -> Brokers {
    let brokers = &audit.brokers;
    let list = |list: &PartitionList| Partitions {
        count: list.count,
        first: list.first.clone(),
    };
    let unavailable = |availability: &Availability| UnavailablePartitions {
        offline: list(&availability.offline),
        under_min_isr: list(&availability.under_min_isr),
    };
    let warnings = brokers.warnings.iter().map(|(id, text)| BrokerWarning {
        broker: id.0,
        text: text.clone(),
    });
    let rolled_ids: Vec<i32> = audit.old_brokers.iter().map(|broker| broker.id.0).collect();
    Brokers {
        not_serving: ByNode(brokers.not_serving.clone().into_iter().collect()),
        warnings: warnings.collect(),
        during: unavailable(&brokers.during),
        at_end: unavailable(&brokers.at_end),
        under_replicated: brokers.under_replicated,
        implied_roll: brokers.implied_roll.map(|release| ImpliedRoll {
            release: release.name(),
            brokers: rolled_ids,
        }),
    }
}

#[derive(Serialize)]
struct LostRecords {
    held_by: Vec<i32>,
    first_offset: i64,
    last_offset: i64,
    epoch: i32,
}

fn loss(loss: &Loss) -> LostRecords {
    LostRecords {
        held_by: node_numbers(&loss.held_by),
        first_offset: loss.offsets.0,
        last_offset: loss.offsets.1,
        epoch: loss.epoch,
    }
}

#[derive(Serialize)]
struct Quorum {
    metadata_version: Option<i16>,
    features: BTreeMap<String, i16>,
    voters: Vec<i32>,
}

fn quorum(facts: &QuorumFacts) -> Quorum {
    Quorum {
        metadata_version: facts.metadata_version,
        features: facts.features.clone(),
        voters: node_numbers(&facts.voters),
    }
}

#[derive(Serialize)]
struct RollbackDocument {
    release: &'static str,
    /// Why the rollback is impossible; `None` if it is possible.
    barred_by: Option<String>,
    /// Whether the nodes return to their earlier configurations too.
    restores_configs: bool,
}

fn rollback(rollback: &Rollback) -> RollbackDocument {
    RollbackDocument {
        release: rollback.release.name(),
        barred_by: rollback.obstacle().map(str::to_owned),
        restores_configs: rollback.restores_configs,
    }
}

#[derive(Serialize)]
struct InputFiles {
    config: String,
    files: Vec<File>,
    notes: Vec<String>,
}

fn input_files(source: &InputNode) -> (NodeId, InputFiles) {
    let files = InputFiles {
        config: source.config_path.clone(),
        files: source
            .found
            .iter()
            .map(|entry| file(&entry.name, entry.content.len() as u64, entry.text()))
            .collect(),
        notes: source.loaded.notes.clone(),
    };
    (source.node(), files)
}

#[derive(Serialize)]
struct Phase {
    release: Releases,
    outcome: &'static str,
    leader: Option<i32>,
    ended_by: &'static str,
    simulated_us: u64,
    hash: String,
    reasons: Vec<String>,
    nodes: ByNode<Node>,
    log: ByNode<Vec<Value>>,
    log_omitted_batches: ByNode<usize>,
    files: ByNode<Vec<File>>,
}

fn phase(sources: &[InputNode], phase: &PhaseOutcome, secrets: Secrets) -> Phase {
    Phase {
        release: release(phase),
        outcome: phase.verdict.name(),
        leader: phase.leader.map(|leader| leader.0),
        ended_by: match phase.end {
            PhaseEnd::Quiet => "quiet",
            PhaseEnd::TimeLimit => "time-limit",
        },
        simulated_us: phase.took.as_micros(),
        hash: format!("{:016x}", phase.hash),
        reasons: strings(deduplicate(&phase.findings)),
        nodes: by_node(sources, phase, |_, node| node_summary(node)),
        log: by_node(sources, phase, |source, node| {
            let log = indexed_log(&node.disk, source.server());
            shown_batches(&log, 0)
                .into_iter()
                .map(|batch| json::batch(batch, secrets))
                .collect()
        }),
        log_omitted_batches: by_node(sources, phase, |source, node| {
            let log = indexed_log(&node.disk, source.server());
            log.len() - shown_batches(&log, 0).len()
        }),
        files: by_node(sources, phase, |source, node| {
            let mut disk = node.disk.clone();
            let files = list(&mut disk, source.server(), &source.config_path);
            files
                .iter()
                .map(|entry| file(&entry.name, entry.size, entry.text(&mut disk).as_deref()))
                .collect()
        }),
    }
}

fn by_node<T>(
    sources: &[InputNode],
    phase: &PhaseOutcome,
    value: impl Fn(&InputNode, &NodeOutcome) -> T,
) -> ByNode<T> {
    let entries = sources.iter().filter_map(|source| {
        let id = source.node();
        Some((id, value(source, phase.nodes.get(&id)?)))
    });
    ByNode(entries.collect())
}

#[derive(Serialize)]
#[serde(untagged)]
enum Releases {
    /// `None` if no node has started.
    Same(Option<&'static str>),
    Mixed(ByNode<&'static str>),
}

fn release(phase: &PhaseOutcome) -> Releases {
    let nodes = phase.nodes.iter();
    let names: Vec<_> = nodes.map(|(id, node)| (*id, node.release.name())).collect();
    let first = names.first().map(|(_, name)| *name);
    if names.iter().all(|(_, name)| Some(*name) == first) {
        Releases::Same(first)
    } else {
        Releases::Mixed(ByNode(names))
    }
}

#[derive(Serialize)]
struct Node {
    release: &'static str,
    exited: bool,
    /// Why the process exited.
    refusal: Option<String>,
    leader: Option<i32>,
    /// Describes the infinite loop in which the process hangs, if it does.
    hangs: Option<String>,
    bootstrap_source: &'static str,
    bootstrap_records: usize,
    activation: Option<String>,
    warnings: Vec<String>,
}

fn node_summary(node: &NodeOutcome) -> Node {
    let activation = node.deciding_activation();
    Node {
        release: node.release.name(),
        exited: node.refusal.is_some(),
        refusal: node.refusal.clone(),
        leader: node.leader.map(|leader| leader.0),
        hangs: node.hangs.clone(),
        bootstrap_source: activation.map_or("none", |activation| activation.source.name()),
        bootstrap_records: activation.map_or(0, |activation| activation.records.len()),
        activation: activation.map(|activation| activation.text.clone()),
        warnings: node.warnings.clone(),
    }
}

#[derive(Serialize)]
struct File {
    name: String,
    size: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<String>,
}

fn file(name: &str, size: u64, text: Option<&str>) -> File {
    File {
        name: name.to_owned(),
        size,
        text: text.map(str::to_owned),
    }
}
