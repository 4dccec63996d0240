//! Tests that the library gives the same verdicts and diagnoses as the commands. In JSON, `procedures` lists the recovery procedures.

use std::collections::BTreeMap;
use std::path::Path;

use kraftsim::rehearsal::{Report, Request, Requirement, Status, rehearse};
use kraftsim::simulator::rehearse::diagnose::Cause;
use kraftsim::simulator::rehearse::recovery::{Diagnosis, ProcedureStep, Runner as _, Sequential};
use kraftsim::simulator::rehearse::verdict::Inputs;
use kraftsim::simulator::rehearse::{Edit, Plan, Step, rehearse_against};
use kraftsim::{NodeId, Release};

use super::{Incident, Workdir, strings_at};

/// Requests node 1, whose `server.properties` and log directory `data` are in `folder`.
fn request(folder: &Path, release: Release) -> Request {
    Request::new(release)
        .config(folder.join("server.properties"))
        .data(NodeId(1), folder.join("data"))
        .now_ms(1_798_243_200_000)
        .seeds(1)
}

fn plan_of(report: &Report) -> Plan {
    report.inputs().plans()[0].clone()
}

#[test]
fn the_library_verdict_is_that_of_the_command() {
    let incident = Incident::new("lost-found-no-procedure");
    for (repair, status) in [("true", 1), ("rm -r data/lost+found", 0)] {
        incident.shell(repair);
        let request = request(incident.0.path(), Release::V4_2_0)
            .roll(Release::V4_4_0)
            .step("upgrade-feature release-version 4.4")
            .seeds(2)
            .require(Requirement::Active);
        let report = rehearse(&request).unwrap();
        let verdict = report.verdict();
        assert_eq!(verdict.exit_status(), status, "{}", verdict.headline());
        assert_eq!(verdict.results().count(), 2);
        let library = serde_json::json!(verdict.report());
        let command = incident.json(
            "rehearse --on 4.2.0 -c server.properties --roll 4.4.0 --release-version 4.4 --require active",
        );
        for key in ["status", "metadata", "messages"] {
            assert_eq!(library[key], command["verdict"][key], "{key}");
        }
        assert_eq!(
            strings_at(&library["problems"], "kind"),
            strings_at(&command["verdict"]["problems"], "kind")
        );
    }
}

#[test]
fn a_bad_request_is_an_error_and_no_verdict() {
    let incident = Incident::new("lost-found-no-procedure");
    let good = || request(incident.0.path(), Release::V4_2_0);
    assert!(rehearse(&good()).is_ok());
    for bad in [
        Request::new(Release::V4_2_0),
        good().config("no-such-file"),
        good().step("rol to 4.4.0"),
        good().step("stop 7"),
        good().step("upgrade-feature release-version 4"),
        good().seeds(0),
        good().assume("nothing"),
        good().new_cluster(),
        good().roll(Release::V4_4_0.with_jars(1)),
    ] {
        assert!(rehearse(&bad).is_err(), "{bad:?}");
    }
}

#[test]
fn the_library_diagnosis_matches_the_cli_output() {
    let incident = Incident::new("lost-found-no-procedure");
    let report = rehearse(&request(incident.0.path(), Release::V4_2_0).seeds(4)).unwrap();
    let results = report.verdict().results();
    let files = BTreeMap::from([(NodeId(1), "server.properties".to_owned())]);
    let diagnosis = Diagnosis::of(report.inputs(), results, &files, &Sequential::default());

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
        strings_at(&library_json["procedures"][0]["commands"], "action"),
        strings_at(&cli_json["procedures"][0]["commands"], "action")
    );
}

#[test]
fn an_unloaded_copy_on_a_callers_disk_is_not_reported_as_kept() {
    let incident = Incident::new("lost-found-no-procedure");
    incident.shell("rm -r data/lost+found");
    let mut plan = plan_of(&rehearse(&request(incident.0.path(), Release::V4_2_0)).unwrap());
    let metadata_state = |plan: &Plan| {
        let inputs = Inputs::of_stopped(vec![plan.clone()], BTreeMap::new());
        let results = Sequential::default().run(1, &|_| rehearse_against(plan, inputs.inventory()));
        let results = results.unwrap();
        let diagnosis = Diagnosis::of(&inputs, &results, &BTreeMap::new(), &Sequential::default());
        serde_json::json!(diagnosis)["verdict"]["metadata"]["state"].clone()
    };
    assert_eq!(metadata_state(&plan), "kept");
    let (log, segment) = ("data/__cluster_metadata-0", "00000000000000000000.log");
    let disk = &mut plan.nodes[0].disk;
    let content = disk.peek(&format!("{log}/{segment}")).unwrap();
    disk::Disk::create_dir_all(disk, &format!("{log}/.old")).unwrap();
    disk.put(&format!("{log}/.old/{segment}"), content);
    assert_eq!(metadata_state(&plan), "unknown");
}

#[test]
fn a_step_that_recreates_a_deleted_topic_makes_the_restart_unsafe() {
    let incident = Incident(Workdir::new());
    // The seed differs from the rehearsal's, because otherwise the recreated topic would get the id of the deleted one.
    let scenario = "version 3\nseed 77\nrelease 4.4.0\ncontrollers 1\nbrokers 11\nformat all\nstart all\nrun until unfenced brokers within 30s\n\
                    create-topic orders config retention.ms 1000\nrun 1s\ndelete-topic orders\nrun 1s\nstop 1\n";
    incident.0.write("a.scenario", scenario);
    incident.0.run_ok("run a.scenario --keep kept");
    let folder = incident.0.path().join("kept/a/node-1");
    let report = rehearse(&request(&folder, Release::V4_4_0)).unwrap();
    for (topic, status) in [("orders", Status::Unhealthy), ("payments", Status::Warning)] {
        let mut plan = Plan::new(plan_of(&report).nodes);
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
