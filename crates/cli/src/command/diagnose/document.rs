use rehearse::Loss;
use rehearse::diagnose::{NodeFacts, Trial, majority_end};
use serde_json::{Value, json};

use super::report::Report;
use super::script::Instruction;
use crate::command::rehearse::verdict::entity;

/// The report as one JSON document.
pub(super) fn document(report: &Report) -> Value {
    let findings = report.findings.iter().map(|finding| {
        json!({
            "cause": finding.cause.name(),
            "sentence": finding.sentence,
            "evidence": finding.evidence.as_ref().map(ToString::to_string),
        })
    });
    let remedies = report.remedies.iter();
    let remedies = remedies.map(|(remedy, script)| {
        json!({
            "do": remedy.way.words,
            "only_if": remedy.way.only_if,
            "then": trial(&remedy.trial),
            "kind": remedy.way.kind().name(),
            "lossless": !remedy.trial.has_losses(),
            "lost_brokers": remedy.lost_brokers.iter().map(|id| id.0).collect::<Vec<_>>(),
            "commands": script.iter().map(instruction).collect::<Vec<_>>(),
        })
    });
    let tools = report.tools.iter();
    let tools = tools.map(|tool| (tool.command.to_owned(), json!(tool.lines)));
    json!({
        "verdict": report.verdict.json(&report.headline()),
        "now": trial(&report.now),
        "findings": findings.collect::<Vec<_>>(),
        "ways_out": remedies.collect::<Vec<_>>(),
        "nodes": report.facts.iter().map(node).collect::<Vec<_>>(),
        "majority_holds_up_to": majority_end(&report.facts),
        "tools": tools.collect::<serde_json::Map<_, _>>(),
    })
}

fn instruction(one: &Instruction) -> Value {
    json!({
        "node": one.node.map(|id| id.0),
        "action": one.action.name(),
        "text": one.text,
        "shell": one.shell,
        "release": one.release.map(releases::Release::name),
    })
}

fn trial(trial: &Trial) -> Value {
    let led = trial
        .led_by
        .iter()
        .map(|(id, count)| (id.to_string(), json!(count)));
    json!({
        "runs": trial.runs,
        "led_by": led.collect::<serde_json::Map<_, _>>(),
        "left_out": trial.left_out.iter().map(|id| id.0).collect::<Vec<_>>(),
        "without_metadata_version": trial.without_version,
        "missing": trial.missing.iter().map(entity).collect::<Vec<_>>(),
        "losses": trial.losses.iter().map(loss).collect::<Vec<_>>(),
    })
}

fn loss(loss: &Loss) -> Value {
    json!({
        "held_by": loss.held_by.iter().map(|id| id.0).collect::<Vec<_>>(),
        "first_offset": loss.offsets.0,
        "last_offset": loss.offsets.1,
        "epoch": loss.epoch,
    })
}

fn node(facts: &NodeFacts) -> Value {
    let vote = facts.vote.as_ref();
    json!({
        "node": facts.node.0,
        "cluster_id": facts.cluster_id,
        "directory_id": facts.directory_id.map(|id| id.to_string()),
        "kraft_version": facts.kraft_version,
        "voters": facts.voter_ids().iter().map(|id| id.0).collect::<Vec<_>>(),
        "log_start": facts.log.0,
        "log_end": facts.log.1,
        "last_epoch": facts.last_epoch,
        "voted_for": vote.map(|(key, epoch)| json!({ "node": key.id.0, "epoch": epoch })),
        "metadata_version": facts.finalized().map(|(_, level)| level),
        "damage": facts.damage.iter().map(|(place, why)| format!("{place}: {why}")).collect::<Vec<_>>(),
    })
}
