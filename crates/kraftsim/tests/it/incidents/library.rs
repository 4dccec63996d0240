//! A program gets from the library what the command prints.

use std::collections::BTreeMap;

use kraftsim::simulator::rehearse::recovery::{Diagnosis, ProcedureStep, Runner as _, Sequential};
use kraftsim::simulator::rehearse::verdict::{Inputs, Status};
use kraftsim::simulator::rehearse::{Edit, Plan, PlannedNode, rehearse_against};
use kraftsim::simulator::{SimDisk, rehearse::diagnose::Cause};
use kraftsim::{NodeId, Release};

use super::{Incident, each};

fn node(incident: &Incident, release: Release) -> PlannedNode {
    let folder = incident.0.path();
    let text = std::fs::read_to_string(folder.join("server.properties")).unwrap();
    let lines = text.lines().filter_map(|line| line.split_once('='));
    let server = config::ServerConfig::parse(&release.rules(), lines);
    let (mut disk, mut paths) = (SimDisk::new(), vec![folder.join("data")]);
    while let Some(path) = paths.pop() {
        let name = path.strip_prefix(folder).unwrap().to_str().unwrap();
        if let Ok(entries) = std::fs::read_dir(&path) {
            disk::Disk::create_dir_all(&mut disk, name).unwrap();
            paths.extend(entries.map(|entry| entry.unwrap().path()));
        } else {
            disk.put(name, std::fs::read(&path).unwrap().into());
        }
    }
    disk.settle();
    PlannedNode {
        config: node::NodeConfig::new(server.unwrap()),
        disk,
        release,
    }
}

#[test]
fn a_diagnosis_has_typed_steps_and_the_commands_of_the_program() {
    let incident = Incident::new("lost-found-no-procedure");
    let mut plan = Plan::new(vec![node(&incident, Release::V4_2_0)]);
    plan.clock_ms = 1_798_243_200_000;
    let inputs = Inputs::of_stopped(vec![plan.clone()], BTreeMap::new());
    let timings = Sequential::default()
        .run(4, &|at| {
            rehearse_against(
                &Plan {
                    seed: 1 + at,
                    ..plan.clone()
                },
                inputs.inventory(),
            )
        })
        .unwrap();
    let files = BTreeMap::from([(NodeId(1), "server.properties".to_owned())]);
    let diagnosis = Diagnosis::of(&inputs, &timings, &files, &Sequential::default());

    assert_eq!(
        (diagnosis.verdict.status(), diagnosis.findings[0].cause),
        (Status::Unhealthy, Cause::BrokerExits)
    );
    let moved = Edit::Remove {
        node: NodeId(1),
        file: "data/lost+found".to_owned(),
    };
    assert!(
        diagnosis.procedures[0]
            .steps
            .contains(&ProcedureStep::Edit(moved))
    );
    let (own, printed) = (
        serde_json::json!(diagnosis),
        incident.json("diagnose --on 4.2.0 -c server.properties"),
    );
    assert_eq!(own["verdict"]["problems"], printed["verdict"]["problems"]);
    assert_eq!(
        each(&own["ways_out"][0]["commands"], "action"),
        each(&printed["ways_out"][0]["commands"], "action")
    );
}
