//! Tests that incomplete input never causes a false all-clear, a false alarm or an unsafe recovery procedure. Each incident is
//! diagnosed without one of its nodes, and without topic segments. The results are compared with those for the complete input.
#![cfg(feature = "full-tests")]

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use clap::Parser;
use kraftsim::{NodeId, Release};
use rehearse::diagnose::{ProcedureKind, Trial};
use rehearse::input::given::NodesArgs;
use rehearse::recovery::{Condition, Diagnosis, Procedure, ProcedureStep, Sequential, replay};
use rehearse::verdict::{Inputs, NodeInput, Status};
use rehearse::{Edit, Entity, Plan, PlannedNode, RunResults, UnknownReason, rehearse_against};

use super::evidence::strip_segments;
use super::{Incident, incidents_with, read_recording, strings};

const SEED_COUNT: u64 = 2;
/// The default of `diagnose`. Two seeds can miss a loss that depends on a race, and so blame it on the incomplete input.
const USUAL_SEED_COUNT: u64 = 32;
/// The broken clusters in `tests/kafka-recordings/incidents` that always run. The others run only in the long tier.
const REGRESSIONS: [&str; 9] = [
    "disk-lost-while-node-down",
    "empty-partitions",
    "seed-1004",
    "seed-1006",
    "seed-1023",
    "seed-1041",
    "seed-1045",
    "seed-1135",
    "seed-180",
];
/// Further incidents, all of Kafka 4.3.1, that have no recorded result of real Kafka (`result.json`).
const EXTRA_INCIDENTS: [&str; 4] = [
    "jbod-disk-replaced",
    "eligible-replica-without-disk",
    "deleted-segments",
    "topic-deleted-while-broker-down",
];

#[derive(Parser)]
struct Arguments {
    #[arg(long)]
    on: String,
    #[arg(long)]
    live_copies: bool,
    #[arg(long)]
    assume: Vec<String>,
    #[command(flatten)]
    nodes: NodesArgs,
}

type Nodes = BTreeMap<NodeId, (PlannedNode, NodeInput)>;

struct IncidentInput {
    arguments: Arguments,
    full: Nodes,
    without_segments: Nodes,
}

struct Outcome {
    status: Status,
    /// The result of starting the nodes without any repair.
    baseline: Trial,
    procedures: Vec<Procedure>,
}

#[derive(Debug, PartialEq)]
enum Violation {
    /// Messages are reported as kept, although the complete input shows a loss.
    HiddenLoss,
    /// A loss is reported, although the complete input is healthy.
    FalseAlarm,
    /// The title of a procedure, and the data that it destroys without reporting the loss.
    UnsafeProcedure(String, BTreeSet<String>),
}

fn read_nodes(arguments: &Arguments) -> Option<Nodes> {
    let release: Release = arguments.on.parse().unwrap();
    let sources = arguments.nodes.read(&[release.rules()]).ok()?;
    let nodes = sources.into_iter().map(|source| {
        let (id, mut input) = (source.node(), NodeInput::default());
        input.segments = source.segments;
        let (config, disk) = (source.loaded.config, source.loaded.disk);
        let node = PlannedNode {
            config,
            disk,
            release,
        };
        (id, (node, input))
    });
    Some(nodes.collect())
}

impl IncidentInput {
    /// Loads an incident, or returns `None` if its configuration is invalid.
    fn load(name: &str) -> Option<Self> {
        let incident = Incident::new(name);
        incident.shell(r#"for file in *.properties; do sed -Ei "/^(metadata\.)?log\.dirs?=/s|([=,])([^/])|\1$PWD/\2|g" "$file"; done"#);
        let mut args = vec!["diagnose".to_owned()];
        if let Some(recording) = read_recording(name) {
            args.extend(strings(&recording["arguments"]).map(str::to_owned));
        } else {
            args.extend(["--on=4.3.1", "--now=2026-12-29"].map(str::to_owned));
            let files = incident.config_files();
            args.extend(files.map(|file| format!("--config={file}")));
        }
        let mut arguments = Arguments::try_parse_from(args).unwrap();
        for file in &mut arguments.nodes.config {
            *file = incident.0.path().join(&file).display().to_string();
        }
        let full = read_nodes(&arguments)?;
        strip_segments(&incident, ".");
        let without_segments = read_nodes(&arguments).unwrap();
        Some(IncidentInput {
            arguments,
            full,
            without_segments,
        })
    }

    fn inputs(&self, nodes: &Nodes) -> Inputs {
        let mut plan = Plan::new(nodes.values().map(|(node, _)| node.clone()).collect());
        plan.clock_ms = self.arguments.nodes.clock_ms();
        let inputs = nodes.iter().map(|(id, (_, input))| (*id, input.clone()));
        if self.arguments.live_copies {
            Inputs::of_running(vec![plan], inputs.collect())
        } else {
            Inputs::of_stopped(vec![plan], inputs.collect())
        }
    }

    fn diagnose(&self, nodes: &Nodes, seed_count: u64) -> Outcome {
        let inputs = self.inputs(nodes);
        let plans = (1..=seed_count).map(|seed| Plan {
            seed,
            ..inputs.plans()[0].clone()
        });
        let results = RunResults::of(plans.map(|plan| rehearse_against(&plan, inputs.inventory())));
        let files = nodes.keys().map(|id| (*id, format!("{id}.properties")));
        let files: BTreeMap<_, _> = files.collect();
        let diagnosis = Diagnosis::of(&inputs, &results, &files, &Sequential::default());
        Outcome {
            status: diagnosis.verdict.status(),
            baseline: diagnosis.now,
            procedures: diagnosis.procedures,
        }
    }

    fn incomplete_variants(&self) -> Vec<(String, Nodes)> {
        let mut variants = vec![("without segments".to_owned(), self.without_segments.clone())];
        for (id, (_, input)) in self.full.iter().filter(|_| self.full.len() > 1) {
            let mut nodes = self.full.clone();
            nodes.remove(id);
            variants.push((format!("without node {id}"), nodes.clone()));
            if !input.segments.is_empty() {
                nodes.insert(*id, self.without_segments[id].clone());
                variants.push((format!("without the segments of node {id}"), nodes));
            }
        }
        variants
    }

    fn violations(&self, full: &Outcome, partial: &Outcome) -> Vec<Violation> {
        let mut violations = Vec::new();
        if !full.baseline.messages.losses.is_empty() && partial.baseline.messages.keeps_given() {
            violations.push(Violation::HiddenLoss);
        }
        if full.status < Status::Unhealthy && partial.baseline.has_losses() {
            violations.push(Violation::FalseAlarm);
        }
        for procedure in &partial.procedures {
            let trial = replay(&self.inputs(&self.full), &procedure.steps, SEED_COUNT);
            // Losses that also occur without the procedure do not count against it.
            let unreported_losses =
                &(&lost_data(&trial) - &lost_data(&procedure.trial)) - &lost_data(&full.baseline);
            let (title, mut names) = (procedure.title.clone(), unreported_losses.iter());
            if names.any(|name| !warns_about(procedure, name)) {
                violations.push(Violation::UnsafeProcedure(title, unreported_losses));
            } else if !unreported_losses.is_empty() {
                println!("excused by its condition: {title}: {unreported_losses:?}");
            }
        }
        violations
    }
}

/// Returns the names of the metadata entities and partitions whose data was on some disk before the simulation, but is lost after it.
fn lost_data(trial: &Trial) -> BTreeSet<String> {
    let losses = trial.messages.losses.iter();
    let losses = losses.filter(|loss| !loss.held_by.is_empty());
    // `trial.missing` lists the lost metadata entities and folders. A node that does not start keeps its partition folders.
    let is_untouched = |entity: &Entity| matches!(entity, Entity::PartitionFolder { node, .. } if trial.unhealthy_nodes.contains(node));
    let entities = trial
        .missing
        .iter()
        .filter(|entity| !is_untouched(entity))
        .map(|entity| format!("{entity:?}"));
    losses
        .map(|loss| loss.partition.clone())
        .chain(entities)
        .collect()
}

/// Whether the procedure warns that `partition` is at risk on a broker that is missing from the input. It must elect no leader, state
/// a precondition, and report the partition as unknown.
fn warns_about(procedure: &Procedure, partition: &str) -> bool {
    let mut unknown = procedure.trial.messages.unknown.iter();
    let mut steps = procedure.steps.iter();
    procedure.only_if.is_some()
        && !steps.any(|step| matches!(step, ProcedureStep::Elect(_)))
        && unknown.any(|replica| {
            replica.partition == partition && replica.reason == UnknownReason::BrokerNotGiven
        })
}

/// Whether the procedure applies only if the nodes missing from the input are permanently lost: it replaces the voter set
/// (`ShrinkQuorum` and all later variants), and has a precondition (`only_if`).
fn presumes_lost_nodes(procedure: &Procedure) -> bool {
    procedure.kind >= ProcedureKind::ShrinkQuorum && procedure.only_if.is_some()
}

#[test]
fn incomplete_input_never_gives_a_misleading_diagnosis() {
    let stride = crate::tier::by_tier(2, 2, 1);
    let mut names = BTreeSet::from_iter(REGRESSIONS.map(str::to_owned).into_iter().step_by(stride));
    if crate::tier::by_tier(false, false, crate::tier::overnight(false, true)) {
        names.extend(EXTRA_INCIDENTS.map(str::to_owned));
        names.extend(incidents_with("result.json"));
    }
    let (mut failures, mut variant_count, mut procedure_count) = (Vec::new(), 0, 0);
    for name in &names {
        let Some(input) = IncidentInput::load(name) else {
            continue;
        };
        let full = input.diagnose(&input.full, SEED_COUNT);
        let usual = LazyCell::new(|| input.diagnose(&input.full, USUAL_SEED_COUNT));
        for (variant, nodes) in input.incomplete_variants() {
            let mut partial = input.diagnose(&nodes, SEED_COUNT);
            partial.procedures.retain(|procedure| {
                nodes.len() == input.full.len() || !presumes_lost_nodes(procedure)
            });
            variant_count += 1;
            procedure_count += partial.procedures.len();
            if input.violations(&full, &partial).is_empty() {
                continue;
            }
            println!("{name}, {variant}: compared with {USUAL_SEED_COUNT} seeds");
            for violation in input.violations(&usual, &partial) {
                let line = format!("{name}, {variant}: {violation:?}");
                println!("{line}");
                failures.push(line);
            }
        }
    }
    println!("{variant_count} variants, {procedure_count} procedures");
    assert!(failures.is_empty(), "{failures:#?}");
    assert!(variant_count >= 30 / stride && procedure_count >= 2);
}

#[test]
fn each_kind_of_violation_is_detected() {
    let [damaged, healthy, stale] = [
        "deleted-segments",
        "empty-partitions",
        "disk-lost-while-node-down",
    ]
    .map(|name| IncidentInput::load(name).unwrap());
    let [mut with_loss, without_loss, full, mut bad_repair] =
        [&damaged, &healthy, &stale, &stale].map(|input| input.diagnose(&input.full, SEED_COUNT));
    with_loss.procedures.clear();
    let hidden = damaged.violations(&with_loss, &without_loss);
    assert_eq!(hidden, [Violation::HiddenLoss]);
    let alarm = healthy.violations(&without_loss, &with_loss);
    assert_eq!(alarm, [Violation::FalseAlarm]);

    // On real Kafka, an election while the stale broker 3 ran destroyed 30 messages of orders-2. Remove the steps that keep it fenced.
    assert_eq!(stale.violations(&full, &bad_repair), []);
    let steps = &mut bad_repair.procedures[0].steps;
    steps.retain(|step| {
        !matches!(
            step,
            ProcedureStep::Edit(Edit::Set {
                node: NodeId(3),
                ..
            })
        )
    });
    for step in steps {
        if let ProcedureStep::Wait(Condition::Fenced, brokers) = step {
            brokers.retain(|id| *id != NodeId(3));
        }
    }
    let failures = stale.violations(&full, &bad_repair);
    assert!(
        matches!(&failures[..], [Violation::UnsafeProcedure(_, losses)] if losses.contains("orders-2")),
        "{failures:?}"
    );
}
