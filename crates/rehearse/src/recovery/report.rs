//! The document that `diagnose --json` prints.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Serialize, Serializer};

use super::{Diagnosis, Instruction, Procedure};
use crate::diagnose::{NodeFacts, Trial};
use crate::verdict::{ConfigOverride, EntityReport, MessagesReport, MetadataReport, VerdictReport};

#[derive(Serialize)]
struct Report<'a> {
    verdict: VerdictReport,
    /// The runs without any repair.
    now: TrialReport,
    findings: Vec<FindingReport<'a>>,
    procedures: Vec<ProcedureReport<'a>>,
    rejected_procedures: Vec<RejectedReport<'a>>,
    unread_replicas: BTreeMap<i32, &'a BTreeSet<String>>,
    damaged_replicas: BTreeMap<i32, &'a BTreeSet<String>>,
    backup: &'a [Instruction],
    nodes: Vec<NodeReport<'a>>,
    majority_holds_up_to: i64,
    tools: BTreeMap<&'static str, &'a [String]>,
}

#[derive(Serialize)]
struct FindingReport<'a> {
    cause: &'static str,
    description: &'a str,
    evidence: Option<String>,
}

#[derive(Serialize)]
struct ProcedureReport<'a> {
    #[serde(rename = "do")]
    title: &'a str,
    only_if: Option<&'a str>,
    /// The runs after the procedure.
    then: TrialReport,
    kind: &'static str,
    lossless: bool,
    metadata: MetadataReport,
    lost_brokers: Vec<i32>,
    commands: &'a [Instruction],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    overrides: &'a [ConfigOverride],
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
}

#[derive(Serialize)]
struct RejectedReport<'a> {
    #[serde(rename = "do")]
    title: &'a str,
    kind: &'static str,
    reason: &'static str,
    description: String,
}

#[derive(Serialize)]
struct TrialReport {
    runs: usize,
    led_by: BTreeMap<String, usize>,
    #[serde(rename = "left_out")]
    unhealthy_nodes: Vec<i32>,
    without_metadata_version: usize,
    missing: Vec<EntityReport>,
    losses: Vec<LossReport>,
    messages: MessagesReport,
    offline_partitions: usize,
}

#[derive(Serialize)]
struct LossReport {
    held_by: Vec<i32>,
    first_offset: i64,
    last_offset: i64,
    epoch: i32,
}

#[derive(Serialize)]
struct NodeReport<'a> {
    node: i32,
    cluster_id: Option<&'a str>,
    directory_id: Option<String>,
    kraft_version: i16,
    voters: Vec<i32>,
    log_start: i64,
    log_end: i64,
    last_epoch: Option<i32>,
    voted_for: Option<VoteReport>,
    metadata_version: Option<i16>,
    damage: Vec<String>,
}

#[derive(Serialize)]
struct VoteReport {
    node: i32,
    epoch: i32,
}

impl Serialize for Diagnosis<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.report().serialize(serializer)
    }
}

impl Diagnosis<'_> {
    fn report(&self) -> Report<'_> {
        let findings = self.findings.iter().map(|finding| FindingReport {
            cause: finding.cause.name(),
            description: finding.description(),
            evidence: finding.evidence.as_ref().map(ToString::to_string),
        });
        let rejected = self.rejected.iter().map(|procedure| RejectedReport {
            title: &procedure.title,
            kind: procedure.kind.name(),
            reason: procedure.reason.name(),
            description: procedure.reason.to_string(),
        });
        Report {
            rejected_procedures: rejected.collect(),
            verdict: self.verdict.report_with(self.headline(), self.first_line()),
            now: trial_report(&self.now),
            findings: findings.collect(),
            procedures: self.procedures.iter().map(procedure_report).collect(),
            unread_replicas: self
                .unread_replicas
                .iter()
                .map(|(id, partitions)| (id.0, partitions))
                .collect(),
            damaged_replicas: self
                .damaged_replicas
                .iter()
                .map(|(id, partitions)| (id.0, partitions))
                .collect(),
            backup: &self.backup,
            nodes: self.facts.iter().map(node_report).collect(),
            majority_holds_up_to: self.majority_end(),
            tools: self
                .tools()
                .iter()
                .map(|tool| (tool.command, tool.lines.as_slice()))
                .collect(),
        }
    }
}

fn raw_ids<'a>(ids: impl IntoIterator<Item = &'a records::NodeId>) -> Vec<i32> {
    ids.into_iter().map(|id| id.0).collect()
}

fn procedure_report(procedure: &Procedure) -> ProcedureReport<'_> {
    ProcedureReport {
        title: &procedure.title,
        only_if: procedure.only_if.as_deref(),
        then: trial_report(&procedure.trial),
        kind: procedure.kind.name(),
        lossless: procedure.is_lossless(),
        metadata: MetadataReport::of(&procedure.claim),
        lost_brokers: raw_ids(&procedure.lost_brokers),
        commands: &procedure.commands,
        overrides: &procedure.overrides.of_given_brokers,
        warnings: procedure.warnings(),
    }
}

fn trial_report(trial: &Trial) -> TrialReport {
    let losses = trial.losses.iter().map(|loss| LossReport {
        held_by: raw_ids(&loss.held_by),
        first_offset: loss.offsets.0,
        last_offset: loss.offsets.1,
        epoch: loss.epoch,
    });
    TrialReport {
        runs: trial.runs,
        led_by: trial
            .led_by
            .iter()
            .map(|(id, count)| (id.to_string(), *count))
            .collect(),
        unhealthy_nodes: raw_ids(trial.unhealthy_nodes()),
        without_metadata_version: trial.without_version,
        missing: trial.missing.iter().map(EntityReport::of).collect(),
        losses: losses.collect(),
        messages: MessagesReport::of(&trial.messages),
        offline_partitions: trial.offline,
    }
}

fn node_report(facts: &NodeFacts) -> NodeReport<'_> {
    NodeReport {
        node: facts.node.0,
        cluster_id: facts.cluster_id.as_deref(),
        directory_id: facts.directory_id.map(|id| id.to_string()),
        kraft_version: facts.kraft_version,
        voters: raw_ids(&facts.voter_ids()),
        log_start: facts.log_start(),
        log_end: facts.log_end(),
        last_epoch: facts.last_epoch,
        voted_for: facts.vote.map(|(key, epoch)| VoteReport {
            node: key.id.0,
            epoch,
        }),
        metadata_version: facts
            .finalized_metadata_version()
            .map(|(_, level)| level)
            .copied(),
        damage: facts
            .damage
            .iter()
            .map(|(location, why)| format!("{location}: {why}"))
            .collect(),
    }
}
