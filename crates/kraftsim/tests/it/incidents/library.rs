//! Tests that the library API returns the same diagnosis as `kraftsim diagnose`. In JSON, `ways_out` lists the recovery procedures.

use std::collections::BTreeMap;

use kraftsim::simulator::SimDisk;
use kraftsim::simulator::rehearse::diagnose::Cause;
use kraftsim::simulator::rehearse::recovery::{Diagnosis, ProcedureStep, Runner as _, Sequential};
use kraftsim::simulator::rehearse::verdict::{Inputs, Status};
use kraftsim::simulator::rehearse::{Edit, Plan, PlannedNode, Step, rehearse_against};
use kraftsim::{NodeId, Release};

use super::{Incident, Workdir, strings_at};

/// Loads `server.properties` and the log directory `data` from `folder` into a simulated node.
fn load_node(folder: &std::path::Path, release: Release) -> PlannedNode {
    let text = std::fs::read_to_string(folder.join("server.properties")).unwrap();
    let text = text
        .replace(&format!("{}/", folder.display()), "")
        .replace('\\', "");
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
    disk.sync_all();
    PlannedNode {
        config: node::NodeConfig::new(server.unwrap()),
        disk,
        release,
    }
}

#[test]
fn the_library_diagnosis_matches_the_cli_output() {
    let incident = Incident::new("lost-found-no-procedure");
    let mut plan = Plan::new(vec![load_node(incident.0.path(), Release::V4_2_0)]);
    plan.clock_ms = 1_798_243_200_000;
    let inputs = Inputs::of_stopped(vec![plan.clone()], BTreeMap::new());
    let results = Sequential::default()
        .run(4, &|index| {
            let mut plan = plan.clone();
            plan.seed = 1 + index;
            rehearse_against(&plan, inputs.inventory())
        })
        .unwrap();
    let files = BTreeMap::from([(NodeId(1), "server.properties".to_owned())]);
    let diagnosis = Diagnosis::of(&inputs, &results, &files, &Sequential::default());

    assert_eq!(
        (diagnosis.verdict.status(), diagnosis.findings[0].cause),
        (Status::Unhealthy, Cause::BrokerExits)
    );
    let removal = Edit::Remove {
        node: NodeId(1),
        file: "data/lost+found".to_owned(),
    };
    let steps = &diagnosis.procedures[0].steps;
    assert!(steps.contains(&ProcedureStep::Edit(removal)));
    let library_json = serde_json::json!(diagnosis);
    let cli_json = incident.json("diagnose --on 4.2.0 -c server.properties");
    assert_eq!(
        library_json["verdict"]["problems"],
        cli_json["verdict"]["problems"]
    );
    assert_eq!(
        strings_at(&library_json["ways_out"][0]["commands"], "action"),
        strings_at(&cli_json["ways_out"][0]["commands"], "action")
    );
}

#[test]
fn an_unloaded_copy_on_a_callers_disk_is_not_reported_as_kept() {
    let incident = Incident::new("lost-found-no-procedure");
    let metadata_state = |script: &str| {
        incident.shell(script);
        let mut plan = Plan::new(vec![load_node(incident.0.path(), Release::V4_2_0)]);
        plan.clock_ms = 1_798_243_200_000;
        let inputs = Inputs::of_stopped(vec![plan.clone()], BTreeMap::new());
        let results =
            Sequential::default().run(1, &|_| rehearse_against(&plan, inputs.inventory()));
        let results = results.unwrap();
        let diagnosis = Diagnosis::of(&inputs, &results, &BTreeMap::new(), &Sequential::default());
        serde_json::json!(diagnosis)["verdict"]["metadata"]["state"].clone()
    };
    assert_eq!(metadata_state("rm -r data/lost+found"), "kept");
    let copy = "cp -r data/__cluster_metadata-0 old; mv old data/__cluster_metadata-0/.old";
    assert_eq!(metadata_state(copy), "unknown");
}

#[test]
fn a_step_that_recreates_a_deleted_topic_makes_the_restart_unsafe() {
    let incident = Incident(Workdir::new());
    // The seed differs from the rehearsal's, because otherwise the recreated topic would get the id of the deleted one.
    let scenario = "version 3\nseed 77\nrelease 4.4.0\ncontrollers 1\nbrokers 11\nformat all\nstart all\nrun until unfenced brokers within 30s\n\
                    create-topic orders config retention.ms 1000\nrun 1s\ndelete-topic orders\nrun 1s\nstop 11\nstop 1\n";
    incident.0.write("a.scenario", scenario);
    incident.0.run_ok("run a.scenario --keep kept");
    let controller = load_node(&incident.0.path().join("kept/a/node-1"), Release::V4_4_0);
    for (topic, status) in [("orders", Status::Unhealthy), ("payments", Status::Warning)] {
        let mut plan = Plan::new(vec![controller.clone()]);
        plan.clock_ms += 60_000;
        plan.steps.push(Step::CreateTopic(topic.to_owned(), 1));
        let inputs = Inputs::of_stopped(vec![plan], BTreeMap::new());
        let results = Sequential::default()
            .run(1, &|_| {
                rehearse_against(&inputs.plans()[0], inputs.inventory())
            })
            .unwrap();
        let diagnosis = Diagnosis::of(&inputs, &results, &BTreeMap::new(), &Sequential::default());
        assert_eq!(diagnosis.verdict.status(), status, "{topic}");
    }
}
