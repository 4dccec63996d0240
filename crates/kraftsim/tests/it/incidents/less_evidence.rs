//! Less evidence never gives more confidence. Each recorded incident is diagnosed without one of its nodes, and without the files that
//! old archives omit, and the results are compared with those for the whole directories.

use std::collections::{BTreeMap, BTreeSet};
use std::{fs, io};

use clap::Parser;
use files::given::NodesArgs;
use kraftsim::{NodeId, Release};
use rehearse::diagnose::{ProcedureKind, Trial};
use rehearse::recovery::{Condition, Diagnosis, Procedure, ProcedureStep, Sequential, replay};
use rehearse::verdict::{Inputs, NodeInput, Status};
use rehearse::{
    Edit, Entity, MessageState, Plan, PlannedNode, Timings, UnknownReason, rehearse_against,
};
use serde_json::Value;
use terminal::{Console, Style};

use super::evidence::as_old_archive;
use super::{Incident, list, root};

const SEEDS: u64 = 2;
/// These have violated the property. The other recordings are left to the long tests.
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
/// Further incidents without a `result.json`, all of Kafka 4.3.1.
const NAMED: [&str; 4] = [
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

/// An incident with both kinds of copies of its nodes.
struct Evidence {
    arguments: Arguments,
    whole: Nodes,
    old: Nodes,
}

struct Outcome {
    status: Status,
    now: Trial,
    procedures: Vec<Procedure>,
}

#[derive(Debug, PartialEq)]
enum Violation {
    BecomesKept,
    FalseAlarm,
    UnsafeProcedure(String, BTreeSet<String>),
}

fn read(arguments: &Arguments) -> Option<Nodes> {
    let release: Release = arguments.on.parse().unwrap();
    let (mut out, mut err) = (io::sink(), io::sink());
    let mut console = Console::new(&mut out, &mut err, Style::Plain);
    let subjects = arguments
        .nodes
        .read(&[release.rules()], &mut console)
        .ok()?;
    let nodes = subjects.into_iter().map(|subject| {
        let (id, mut input) = (subject.node(), NodeInput::default());
        input.segments = subject.segments;
        let (config, disk) = (subject.loaded.config, subject.loaded.disk);
        (
            id,
            (
                PlannedNode {
                    config,
                    disk,
                    release,
                },
                input,
            ),
        )
    });
    Some(nodes.collect())
}

impl Evidence {
    /// `None` if the incident is a configuration that no node accepts.
    fn of(name: &str) -> Option<Self> {
        let incident = Incident::new(name);
        incident.shell(r#"for file in *.properties; do sed -Ei "/^(metadata\.)?log\.dirs?=/s|([=,])([^/])|\1$PWD/\2|g" "$file"; done"#);
        let mut words = vec!["diagnose".to_owned()];
        if let Ok(bytes) = fs::read(root().join(format!("tests/incidents/{name}/result.json"))) {
            let recording: Value = serde_json::from_slice(&bytes).unwrap();
            words.extend(
                list(&recording["arguments"])
                    .iter()
                    .map(|word| word.as_str().unwrap().to_owned()),
            );
        } else {
            words.extend(["--on=4.3.1", "--now=2026-12-29"].map(str::to_owned));
            let files = (1..=13).map(|id| format!("{id}.properties"));
            words.extend(
                files
                    .filter(|file| incident.0.path().join(file).exists())
                    .map(|file| format!("--config={file}")),
            );
        }
        let mut arguments = Arguments::try_parse_from(words).unwrap();
        for file in &mut arguments.nodes.config {
            *file = incident.0.path().join(&file).display().to_string();
        }
        let whole = read(&arguments)?;
        as_old_archive(&incident, ".");
        let old = read(&arguments).unwrap();
        Some(Evidence {
            arguments,
            whole,
            old,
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

    fn diagnose(&self, nodes: &Nodes) -> Outcome {
        let inputs = self.inputs(nodes);
        let plans = (1..=SEEDS).map(|seed| Plan {
            seed,
            ..inputs.plans()[0].clone()
        });
        let timings = Timings::of(plans.map(|plan| rehearse_against(&plan, inputs.inventory())));
        let files: BTreeMap<_, _> = nodes
            .keys()
            .map(|id| (*id, format!("{id}.properties")))
            .collect();
        let diagnosis = Diagnosis::of(&inputs, &timings, &files, &Sequential::default());
        Outcome {
            status: diagnosis.verdict.status(),
            now: diagnosis.now,
            procedures: diagnosis.procedures,
        }
    }

    fn reductions(&self) -> Vec<(String, Nodes)> {
        let mut all = vec![("old archives".to_owned(), self.old.clone())];
        for (id, (_, input)) in self.whole.iter().filter(|_| self.whole.len() > 1) {
            let mut nodes = self.whole.clone();
            nodes.remove(id);
            all.push((format!("without node {id}"), nodes.clone()));
            if !input.segments.is_empty() {
                nodes.insert(*id, self.old[id].clone());
                all.push((format!("an old archive of node {id}"), nodes));
            }
        }
        all
    }

    fn violations(&self, whole: &Outcome, less: &Outcome) -> Vec<Violation> {
        let mut violations = Vec::new();
        if !whole.now.messages.losses.is_empty() && less.now.messages.state() == MessageState::Kept
        {
            violations.push(Violation::BecomesKept);
        }
        if whole.status < Status::Unhealthy && less.now.has_losses() {
            violations.push(Violation::FalseAlarm);
        }
        for procedure in &less.procedures {
            let trial = replay(&self.inputs(&self.whole), &procedure.steps, SEEDS);
            // What a plain start destroys too is not the procedure's doing.
            let unnamed =
                &(&destroyed(&trial) - &destroyed(&procedure.trial)) - &destroyed(&whole.now);
            if unnamed
                .iter()
                .any(|name| !is_left_to_operator(procedure, name))
            {
                violations.push(Violation::UnsafeProcedure(procedure.title.clone(), unnamed));
            } else if !unnamed.is_empty() {
                println!("excused by its condition: {}: {unnamed:?}", procedure.title);
            }
        }
        violations
    }
}

/// The entities, and the partitions with messages, that a disk has before the runs and the cluster lacks after them.
fn destroyed(trial: &Trial) -> BTreeSet<String> {
    let held = trial
        .messages
        .losses
        .iter()
        .filter(|loss| !loss.held_by.is_empty());
    // A node that does not start keeps its folders.
    let is_untouched = |entity: &Entity| matches!(entity, Entity::PartitionFolder { node, .. } if trial.left_out.contains(node));
    let entities = trial
        .missing
        .iter()
        .filter(|entity| !is_untouched(entity))
        .map(|entity| format!("{entity:?}"));
    held.map(|loss| loss.partition.clone())
        .chain(entities)
        .collect()
}

/// No repair of the quorum can rule out damage on a broker that is not given. It must then choose no leader, have a condition, and name
/// the partition as unknown.
fn is_left_to_operator(procedure: &Procedure, partition: &str) -> bool {
    let mut unknown = procedure.trial.messages.unknown.iter();
    procedure.only_if.is_some()
        && !procedure
            .steps
            .iter()
            .any(|step| matches!(step, ProcedureStep::Elect(_)))
        && unknown.any(|replica| {
            replica.partition == partition && replica.reason == UnknownReason::BrokerNotGiven
        })
}

/// Such a procedure tells the operator that it applies only if the nodes that are not given are gone for good.
fn presumes_lost_nodes(procedure: &Procedure) -> bool {
    procedure.kind >= ProcedureKind::ShrinkQuorum && procedure.only_if.is_some()
}

#[test]
fn less_evidence_never_gives_more_confidence() {
    let folders = fs::read_dir(root().join("tests/incidents"))
        .unwrap()
        .map(Result::unwrap);
    let recorded = folders.filter(|folder| folder.path().join("result.json").exists());
    let mut names = BTreeSet::from(REGRESSIONS.map(str::to_owned));
    if std::env::var_os("KRAFTSIM_LONG").is_some() {
        names.extend(NAMED.map(str::to_owned));
        names.extend(recorded.map(|folder| folder.file_name().into_string().unwrap()));
    }
    let (mut found, mut reductions, mut procedures) = (Vec::new(), 0, 0);
    for name in &names {
        let Some(evidence) = Evidence::of(name) else {
            continue;
        };
        let whole = evidence.diagnose(&evidence.whole);
        for (reduction, nodes) in evidence.reductions() {
            let mut less = evidence.diagnose(&nodes);
            less.procedures.retain(|procedure| {
                nodes.len() == evidence.whole.len() || !presumes_lost_nodes(procedure)
            });
            reductions += 1;
            procedures += less.procedures.len();
            let violations = evidence.violations(&whole, &less).into_iter();
            found.extend(
                violations
                    .map(|violation| format!("{name}, {reduction}: {violation:?}"))
                    .inspect(|line| println!("{line}")),
            );
        }
    }
    println!("{reductions} reductions, {procedures} procedures");
    assert!(found.is_empty(), "{found:#?}");
    assert!(reductions >= 30 && procedures >= 2);
}

#[test]
fn each_part_of_the_property_can_fail() {
    let [damaged, healthy, stale] = [
        "deleted-segments",
        "empty-partitions",
        "disk-lost-while-node-down",
    ]
    .map(|name| Evidence::of(name).unwrap());
    let [mut lost, kept, whole, mut careless] =
        [&damaged, &healthy, &stale, &stale].map(|evidence| evidence.diagnose(&evidence.whole));
    lost.procedures.clear();
    assert_eq!(damaged.violations(&lost, &kept), [Violation::BecomesKept]);
    assert_eq!(healthy.violations(&kept, &lost), [Violation::FalseAlarm]);

    // On real Kafka, an election while the stale broker 3 ran destroyed 30 messages of orders-2.
    assert_eq!(stale.violations(&whole, &careless), []);
    let steps = &mut careless.procedures[0].steps;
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
    let found = stale.violations(&whole, &careless);
    assert!(
        matches!(&found[..], [Violation::UnsafeProcedure(_, lost)] if lost.contains("orders-2")),
        "{found:?}"
    );
}
