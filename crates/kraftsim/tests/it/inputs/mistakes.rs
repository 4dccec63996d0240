//! Tests that `diagnose` reports common operator mistakes, and accepts the corrected setups.
#![cfg(feature = "full-tests")]

use itertools::Itertools as _;

use crate::inputs::case::Case;
use crate::workdir::Workdir;

const DIAGNOSE: &str = "kraftsim diagnose --seeds 2";
const CONFIGS: &str = "-c 1.properties -c 2.properties -c 3.properties";

/// Runs `diagnose`, asserts the verdict's `status` and that the text output contains all `parts`, and returns that text.
#[track_caller]
fn diagnose(case: &Case, options: &str, status: &str, parts: &[&str]) -> String {
    let exit = &case.diagnose(options, status)["verdict"]["exit_status"];
    let exit = exit.as_i64().unwrap() as i32;
    case.expect(&format!("{DIAGNOSE} {options}"), exit, parts)
}

/// Creates a Compose project with services `c1` to `c3`. `voter` is each voter's host name. In both arguments, `#` is the node id.
fn project(voter: &str, extra_yaml: &str) -> Case {
    let voters = [1, 2, 3]
        .map(|id| format!("#@{voter}:9093").replace('#', &id.to_string()))
        .join(",");
    Case::with_services(&format!(
        "  c#:
    image: apache/kafka:4.4.0
    environment:
      KAFKA_NODE_ID: #
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: {voters}
{extra_yaml}\n"
    ))
}

#[test]
fn an_advertised_loopback_address_is_reported_with_a_fix() {
    for release in ["3.9.0", "4.4.0"] {
        let options = format!("--on {release} --new-cluster -c compose.yml");
        let project_with_host = |host| {
            let listeners = format!("PLAINTEXT://c#:9092,CONTROLLER://{host}:9093");
            let variable = format!("      KAFKA_ADVERTISED_LISTENERS: {listeners}");
            project("c#", &variable)
        };
        for host in ["localhost", "127.0.0.1"] {
            let parts = ["connect to themselves", "advertise CONTROLLER://c3:9093"];
            diagnose(&project_with_host(host), &options, "unhealthy", &parts);
        }
        diagnose(&project_with_host("c#"), &options, "passed", &[]);
    }
}

#[test]
fn an_unknown_host_name_passes_only_with_the_host_names_assumption() {
    let options = "--on 4.4.0 --new-cluster -c compose.yml";
    let case = project("kafka-#", "");
    let assume = |name| format!("{options} --assume {name}");
    let parts = ["c2 for kafka-2"];
    let text = diagnose(&case, &assume("deployment"), "unhealthy", &parts);
    let headline = "failed: no service is named kafka-1";
    assert!(text.starts_with(headline), "{text}");
    diagnose(&case, &assume("host-names"), "passed", &[]);
    for (voter, extra_yaml, status) in [
        ("kafka-#", "    hostname: kafka-#", "passed"),
        (
            "kafka-#",
            "    networks: {default: {aliases: [kafka-#]}}",
            "passed",
        ),
        (
            "kafka-#",
            "    extra_hosts: ['kafka-1:192.0.2.1']",
            "no-verdict",
        ),
        ("proxy-#", "  proxy-#: {image: haproxy}", "no-verdict"),
        ("kafka-#.example.org", "", "no-verdict"),
    ] {
        diagnose(&project(voter, extra_yaml), options, status, &[]);
    }
}

#[test]
fn an_ignored_property_gets_one_warning_for_all_services() {
    for (variable, client_warnings, typo_warnings) in [
        ("SECURITY_PROTOCOL", 1, 0),
        ("FETCH_MIN_BYTES", 1, 0),
        ("NUM_PARTITION", 0, 1),
        ("NUM_PARTITIONS", 0, 0),
    ] {
        let case = project("c#", &format!("      KAFKA_{variable}: 1"));
        let text = case.rehearse("--new-cluster -c compose.yml", 0, &[]);
        let counts =
            ["is a client property", "did you mean"].map(|part| text.matches(part).count());
        assert_eq!(counts, [client_warnings, typo_warnings], "{text}");
    }
}

#[test]
fn controllers_never_added_as_voters_cause_a_warning() {
    let case = Case::with_controllers("bootstrap.servers=c1:9093,c2:9093,c3:9093");
    for (id, flag) in (1..).zip([
        "standalone",
        "no-initial-controllers",
        "no-initial-controllers",
    ]) {
        case.sh(&format!(
            "kraftsim format --kafka 4.1.1 -t a3JhZnRzaW0tb3JhY2xlMQ -c {id}.properties --{flag}"
        ));
    }
    let options = format!("--on 4.1.1 {CONFIGS}");
    let parts = [
        "2 and 3 are not voters, so the quorum stops with node 1",
        "what to do add nodes 2 and 3",
    ];
    diagnose(&case, &options, "warning", &parts);
    let assumed = format!("{options} --assume observers");
    diagnose(&case, &assumed, "passed", &[]);
    for (steps, is_reported) in [
        ("", true),
        ("--add-voter 3", false),
        ("--add-voter 3 --remove-voter 3", false),
    ] {
        let report = case.report(&format!("{CONFIGS} --add-voter 2 {steps}"), 0);
        let problems = report.entries("problems", "irregularity");
        assert_ne!(problems.is_empty(), is_reported, "{steps}");
    }
    case.sh("for n in 2 3; do echo controller.quorum.auto.join.enable=true >> $n.properties; done");
    diagnose(&case, &format!("--on 4.4.0 {CONFIGS}"), "passed", &[]);
    diagnose(&case, &options, "warning", &["are not voters"]);
}

#[test]
fn a_new_cluster_id_is_recommended_only_if_no_node_is_formatted() {
    for quorum in ["bootstrap.servers=c1:9093", "voters=1@c1:9093"] {
        let command =
            format!("{DIAGNOSE} --on 4.0.0 -c 1.properties --unformatted 1 --procedure 1");
        let parts = ["was ever formatted", "random-uuid once"];
        let text = Case::with_controllers(quorum).expect(&command, 1, &parts);
        assert!(
            !text.contains("aside") && !text.contains("of a broker"),
            "{text}"
        );
    }
    let case = Case::with_controllers("voters=1@c1:9093,2@c2:9093,3@c3:9093");
    case.sh("for n in 1 2; do kraftsim format --kafka 4.0.0 -t a3JhZnRzaW0tb3JhY2xlMQ -c $n.properties; done");
    let options = format!("--on 4.0.0 {CONFIGS} --unformatted 3 --verbose");
    let text = diagnose(&case, &options, "unhealthy", &["--cluster-id=a3Jh"]);
    assert!(!text.contains("random-uuid"), "{text}");
}

#[test]
fn the_advice_for_a_broker_among_the_voters_works() {
    let case = Case::new("broker-among-voters");
    let options = "--on 4.4.0 -c 1.properties -c 11.properties";
    let parts = ["controller listener on port 32011", "remove-controller"];
    diagnose(&case, options, "unhealthy", &parts);
    case.sh("sed 's/=broker/=broker,controller/; s|:32011|:32012,CONTROLLER://127.0.0.1:32011|' 11.properties > both.properties");
    case.report("-c 1.properties -c both.properties --remove-voter 11 --then-config 11=11.properties --require healthy", 0);
}

#[test]
#[cfg(feature = "long-tests")]
fn diagnose_reports_the_resignation_loop_at_10_000_records() {
    for (topic_count, has_loop) in [(10, true), (9, false)] {
        let start = "version 5\nenvironment ideal\ncontrollers 1\nbrokers 11\nformat all\nstart all\nrun until unfenced brokers within 30s\n";
        let create = |topic| {
            format!("create-topic t{topic} partitions 1000 replication-factor 1\nrun 200ms\n")
        };
        let requests = (0..topic_count).map(create).join("");
        let case = Case(Workdir::after(&format!("{start}{requests}run 2s\n")));
        let command = "cd kept/a; kraftsim diagnose --seeds 1 --on 4.4.0 -c node-1/server.properties -c node-11/server.properties";
        let text = case.expect(command, i32::from(has_loop), &[]);
        assert_eq!(text.contains("ten-thousand-records"), has_loop, "{text}");
    }
}
