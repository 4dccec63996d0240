//! Serializes a rehearsal (a simulated run on copies of real nodes' files) as JSON.

use files::json::{self, Secrets};
use itertools::Itertools as _;
use records::NodeId;
use rehearse::diagnose::deduplicate;
use rehearse::input::given::node_files::{indexed_log, list, shown_batches};
use rehearse::input::given::subject::InputNode;
use rehearse::{Audit, NodeOutcome, PhaseEnd, PhaseOutcome, Plan, RunGroup};
use serde_json::{Value, json};

use super::cluster::when_copied;
use super::phases;
use super::prepared::{Judged, Prepared};
use crate::printing::{joined, strings};

/// An object with node ids as keys, in the order of the entries.
fn by_node(entries: impl Iterator<Item = (NodeId, Value)>) -> Value {
    entries.map(|(id, value)| (id.to_string(), value)).collect()
}

/// Builds the document: the input files, the result of each phase with the first seed, and the outcomes of all seeds.
pub(super) fn document(prepared: &Prepared, judged: &Judged<'_>) -> Value {
    let Prepared {
        args,
        cluster,
        builds,
        ..
    } = prepared;
    let (runs, secrets) = (judged.runs, Secrets::shown_if(args.show_secrets));
    let (sources, first) = (&cluster.sources, &runs.first);
    let groups = runs.groups(cluster.inputs.plans());
    let phases = first.phases.iter();
    let runs = json!({
        "found": by_node(sources.iter().map(|source| (source.node(), input_files(source)))),
        "phases": Vec::from_iter(phases.map(|outcome| phase(sources, outcome, secrets))),
        "all_violations": Vec::from_iter(first.violations.iter().map(json::violation)),
        "hash": format!("{:016x}", first.hash),
        "outcomes": Vec::from_iter(groups.map(|(plan, group)| outcome(plan, group))),
        "rules_not_consulted": judged.unused_rules,
        "verdict": judged.verdicts[0].report(),
    });
    joined([runs, json!(builds.caveats()), when_copied(cluster)])
}

fn outcome(plan: &Plan, RunGroup { runs, example, .. }: &RunGroup) -> Value {
    let phases = example.phases.iter().enumerate().map(|(index, phase)| {
        let nodes = phase.nodes.iter();
        let exited = nodes.filter(|(_, node)| node.refusal.is_some());
        let answers = phase.answers.iter();
        let answers = answers.map(|(command, text)| json!({"command": command, "answer": text}));
        json!({
            "step": phases::describe(plan, index),
            "outcome": phase.verdict.name(),
            "leader": phase.leader.map(|leader| leader.0),
            "losses": phase.losses,
            "quorum": phase.facts,
            "brokers": brokers(&phase.audit),
            "exited": Vec::from_iter(exited.map(|(id, _)| id.0)),
            "answers": Vec::from_iter(answers),
            "rollback": phase.rollbacks,
            "reasons": strings(deduplicate(&phase.findings)),
        })
    });
    json!({
        "seeds": Vec::from_iter(runs.iter().map(|run| run.seed)),
        "phases": Vec::from_iter(phases),
        "all_violations": Vec::from_iter(example.violations.iter().map(json::violation)),
        "hash": format!("{:016x}", example.hash),
    })
}

fn brokers(audit: &Audit) -> Value {
    let brokers = &audit.brokers;
    let warnings = brokers.warnings.iter();
    let warnings = warnings.map(|(id, text)| json!({"broker": id.0, "text": text}));
    let rolled = Vec::from_iter(audit.old_brokers.iter().map(|broker| broker.id.0));
    let roll = |release: releases::Release| json!({"release": release.name(), "brokers": rolled});
    json!({
        "not_serving": by_node(brokers.not_serving.iter().map(|(id, why)| (*id, json!(why)))),
        "warnings": Vec::from_iter(warnings),
        "during": brokers.during,
        "at_end": brokers.at_end,
        "under_replicated": brokers.under_replicated,
        "implied_roll": brokers.implied_roll.map(roll),
    })
}

fn input_files(source: &InputNode) -> Value {
    let found = source.found.iter();
    let files = found.map(|entry| file(&entry.name, entry.content.len() as u64, entry.text()));
    json!({
        "config": source.config_path,
        "files": Vec::from_iter(files),
        "notes": source.loaded.notes,
    })
}

fn phase(sources: &[InputNode], phase: &PhaseOutcome, secrets: Secrets) -> Value {
    let of_each = |value: &dyn Fn(&InputNode, &NodeOutcome) -> Value| {
        by_node(sources.iter().filter_map(|source| {
            let id = source.node();
            Some((id, value(source, phase.nodes.get(&id)?)))
        }))
    };
    let log = of_each(&|source, node| {
        let log = indexed_log(&node.disk, source.server());
        let batches = shown_batches(&log, 0).into_iter();
        batches.map(|batch| json::batch(batch, secrets)).collect()
    });
    let omitted = of_each(&|source, node| {
        let log = indexed_log(&node.disk, source.server());
        json!(log.len() - shown_batches(&log, 0).len())
    });
    let files = of_each(&|source, node| {
        let mut disk = node.disk.clone();
        let files = list(&mut disk, source.server(), &source.config_path).into_iter();
        files
            .map(|entry| file(&entry.name, entry.size, entry.text(&mut disk).as_deref()))
            .collect()
    });
    json!({
        "release": release(phase),
        "outcome": phase.verdict.name(),
        "leader": phase.leader.map(|leader| leader.0),
        "ended_by": if phase.end == PhaseEnd::Quiet { "quiet" } else { "time-limit" },
        "simulated_us": phase.took.as_micros(),
        "hash": format!("{:016x}", phase.hash),
        "reasons": strings(deduplicate(&phase.findings)),
        "nodes": of_each(&|_, node| node_summary(node)),
        "log": log,
        "log_omitted_batches": omitted,
        "files": files,
    })
}

/// The common release, or that of each node if they differ. It is null if no node has started.
fn release(phase: &PhaseOutcome) -> Value {
    let mut names = phase.nodes.values().map(|node| node.release.name());
    if names.clone().all_equal() {
        return json!(names.next());
    }
    by_node(phase.nodes.keys().copied().zip(names.map(Value::from)))
}

fn node_summary(node: &NodeOutcome) -> Value {
    let activation = node.deciding_activation();
    json!({
        "release": node.release.name(),
        "exited": node.refusal.is_some(),
        "refusal": node.refusal,
        "leader": node.leader.map(|leader| leader.0),
        "hangs": node.hangs,
        "bootstrap_source": activation.map_or("none", |activation| activation.source.name()),
        "bootstrap_records": activation.map_or(0, |activation| activation.records.len()),
        "activation": activation.map(|activation| &activation.text),
        "warnings": node.warnings,
    })
}

fn file(name: &str, size: u64, text: Option<&str>) -> Value {
    match text {
        Some(text) => json!({"name": name, "size": size, "text": text}),
        None => json!({"name": name, "size": size}),
    }
}
