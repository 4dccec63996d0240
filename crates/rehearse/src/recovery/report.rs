//! The document that `diagnose --json` prints.

use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::{Diagnosis, Procedure};
use crate::diagnose::NodeFacts;
use crate::serial::numbers;

impl Serialize for Diagnosis<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let findings = self.findings.iter().map(|finding| {
            json!({
                "cause": finding.cause.name(),
                "description": finding.description,
                "evidence": finding.evidence.as_ref().map(ToString::to_string),
            })
        });
        let rejected = self.rejected.iter().map(|procedure| {
            json!({
                "do": procedure.title,
                "kind": procedure.kind.name(),
                "reason": procedure.reason.name(),
                "description": procedure.reason.to_string(),
            })
        });
        let tools = self.tools().iter().map(|tool| (tool.command, &tool.lines));
        let mut document = json!({
            "verdict": self.verdict.report_with(&self.headline(), self.first_line()),
            "now": self.now,
            "findings": Vec::from_iter(findings),
            "procedures": Vec::from_iter(self.procedures.iter().map(procedure)),
            "rejected_procedures": Vec::from_iter(rejected),
            "unread_replicas": by_number(&self.unread_replicas),
            "damaged_replicas": by_number(&self.damaged_replicas),
            "backup": self.backup,
            "nodes": Vec::from_iter(self.facts.iter().map(node)),
            "majority_holds_up_to": self.majority_end(),
            "tools": BTreeMap::from_iter(tools),
        });
        crate::ClientSettings::of(self.verdict.plan).add_to_json(&mut document);
        document.serialize(serializer)
    }
}

fn by_number(replicas: &BTreeMap<NodeId, BTreeSet<String>>) -> BTreeMap<i32, &BTreeSet<String>> {
    replicas.iter().map(|(id, names)| (id.0, names)).collect()
}

fn procedure(procedure: &Procedure) -> Value {
    let mut report = json!({
        "do": procedure.title,
        "only_if": procedure.only_if,
        "then": procedure.trial,
        "kind": procedure.kind.name(),
        "lossless": procedure.is_lossless(),
        "metadata": procedure.claim,
        "lost_brokers": numbers(&procedure.lost_brokers),
        "commands": procedure.commands,
    });
    let (overrides, warnings) = (&procedure.overrides.of_given_brokers, procedure.warnings());
    if !overrides.is_empty() {
        report["overrides"] = json!(overrides);
    }
    if !procedure.risks.is_empty() {
        report["risks"] = json!(procedure.risks);
    }
    if !warnings.is_empty() {
        report["warnings"] = json!(warnings);
    }
    report
}

fn node(facts: &NodeFacts) -> Value {
    let damage = facts.damage.iter();
    json!({
        "node": facts.node.0,
        "cluster_id": facts.cluster_id,
        "directory_id": facts.directory_id.map(|id| id.to_string()),
        "kraft_version": facts.kraft_version,
        "voters": numbers(&facts.voter_ids()),
        "log_start": facts.log_start(),
        "log_end": facts.log_end(),
        "last_epoch": facts.last_epoch,
        "voted_for": facts.vote.map(|(key, epoch)| json!({"node": key.id.0, "epoch": epoch})),
        "metadata_version": facts.finalized_metadata_version().map(|(_, level)| level),
        "damage": Vec::from_iter(damage.map(|(location, why)| format!("{location}: {why}"))),
    })
}
