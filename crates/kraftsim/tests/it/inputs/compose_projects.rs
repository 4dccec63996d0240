//! Tests Compose projects: environment and override files, and the keys for commands, networks and volumes.
//!
//! `oracle/compose-sweep` compares the parser with Docker Compose. These tests check the effect on the verdict of `rehearse`.

use std::fmt::Write as _;

use crate::inputs::case::Case;
use crate::workdir::assert_contains;

const NEW_CLUSTER: &str = "-c compose.yml --new-cluster";
/// Kafka's Docker images refuse this environment variable on a controller-only node.
const FORBIDDEN_VAR: &str = "KAFKA_ADVERTISED_LISTENERS";

/// The YAML of the service for node `id`, with the extra `keys`. Nodes 1 to `voter_count` are static voters, and the others brokers.
fn service(id: i32, voter_count: i32, keys: &str) -> String {
    let (role, listener) = if id <= voter_count {
        ("controller", "CONTROLLER")
    } else {
        ("broker", "PLAINTEXT")
    };
    let address = |id| format!("{id}@n{id}:9093");
    let voters: Vec<_> = (1..=voter_count).map(address).collect();
    format!(
        "  n{id}:
    image: apache/kafka
    {keys}
    environment:
      KAFKA_NODE_ID: {id}
      KAFKA_PROCESS_ROLES: {role}
      KAFKA_LISTENERS: {listener}://n{id}:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: {}
      KAFKA_LOG_DIRS: ${{DIR:-/data}}
",
        voters.join(",")
    )
}

/// Creates a project with one controller that has the extra service `keys`. `rest` is appended to the Compose file.
fn project(keys: &str, rest: &str) -> Case {
    let case = Case::empty();
    let first = service(1, 1, keys);
    case.write("compose.yml", format!("services:\n{first}{rest}"));
    case
}

#[test]
fn a_broker_only_service_is_simulated() {
    let case = project("", &service(2, 1, ""));
    for options in [
        NEW_CLUSTER,
        "-c compose.yml --unformatted 1,2",
        "-c compose.yml -c compose.yml#n2 --unformatted 1,2",
    ] {
        let report = case.report(options, 0);
        assert!(report.is_active());
        assert_eq!(report.0["phases"][0]["nodes"]["2"]["exited"], false);
    }
    let report = case.report("-c compose.yml --unformatted 1", 0);
    assert_contains(&report.entries("not_checked", "broker-services"), "n2");
}

#[test]
fn environment_files_use_compose_syntax_rather_than_shell_syntax() {
    let case = project("env_file: k.env", "name: prod");
    case.write(
        ".env",
        "A=`id`\nB='it\\'s'\n1C=x\nDIR=/${COMPOSE_PROJECT_NAME:-a}$(b)\n",
    );
    case.write(
        "k.env",
        "KAFKA_BROKER_RACK=${COMPOSE_PROJECT_NAME}-${KAFKA_NODE_ID}\nD=C:\\\n",
    );
    let report = case.report(NEW_CLUSTER, 0);
    assert!(report.is_active());
    assert_eq!(report.entries("not_checked", "unset-variables"), "");
    assert_contains(
        &report.entries("not_checked", "directory-without-volume"),
        "/a$(b)",
    );
    case.sh(&format!(
        "echo {FORBIDDEN_VAR}=CONTROLLER://n1:9093 >> k.env"
    ));
    assert_contains(&case.report(NEW_CLUSTER, 1).startup_errors(), "k.env:3");
}

#[test]
fn an_override_file_of_any_usual_name_is_merged() {
    let case = project("", "");
    let text = format!("services:\n  n1:\n    environment: [{FORBIDDEN_VAR}=CONTROLLER://n1:9093]");
    case.write("docker-compose.override.yaml", text);
    let errors = case.report(NEW_CLUSTER, 1).startup_errors();
    assert_contains(&errors, "override.yaml:3");
}

#[test]
fn a_custom_command_formats_storage_if_it_ends_with_the_image_run_script() {
    let options = "-c compose.yml --unformatted 1";
    let base = "  base: {command: [sleep, '9']}";
    let case = project("extends: base\n    command: [/etc/kafka/docker/run]", base);
    let report = case.report(options, 0);
    assert!(report.is_active());
    assert_eq!(report.entries("not_checked", "custom-command"), "");

    let case = project("command: sh -c 'date && /etc/kafka/docker/run'", "");
    let report = case.report(options, 0);
    assert!(report.is_active());
    assert_contains(&report.entries("not_checked", "custom-command"), "n1");

    let case = project("command: /start.sh", "");
    case.rehearse(options, 2, &["--cluster-id", "--new-cluster"]);
}

#[test]
fn a_voter_that_cannot_start_or_be_reached_leaves_no_quorum() {
    let case = Case::empty();
    let write_project = |keys| {
        let services = service(1, 2, "") + &service(2, 2, keys);
        let text = format!("services:\n{services}networks: {{own: }}");
        case.write("compose.yml", text);
    };
    write_project("networks: [default, own]");
    assert!(case.report(NEW_CLUSTER, 0).is_active());
    write_project("networks: [own]");
    case.rehearse(NEW_CLUSTER, 2, &["`networks`"]);
    write_project("read_only: true");
    assert_contains(&case.report(NEW_CLUSTER, 1).startup_errors(), "read_only");
    write_project("deploy: {replicas: 0}");
    case.rehearse(NEW_CLUSTER, 1, &[]);
    write_project("deploy: {replicas: 2}");
    case.rehearse(NEW_CLUSTER, 2, &["same node.id"]);
    write_project("volumes_from: [n1]");
    let parts = case
        .report(NEW_CLUSTER, 0)
        .entries("not_checked", "compose-parts");
    assert!(parts.contains("volumes_from"), "{parts}");
}

#[test]
fn only_mounted_directories_are_read_from_the_host() {
    let volume = "volumes: [{type: volume, source: v, target: /data, volume: {subpath: inner}}]";
    let volumes = "volumes:\n  v: {driver_opts: {type: none, o: bind, device: ./host}}";
    let case = project(volume, volumes);
    case.write(
        "c",
        "node.id=1\nprocess.roles=controller\nlisteners=CONTROLLER://n1:9093\ncontroller.listener.names=CONTROLLER\n\
         controller.quorum.voters=1@n1:9093\nlog.dirs=host/inner",
    );
    case.sh("kraftsim format --kafka 4.4.0 -c c -t 5L6g3nShT-eMCtK--X86sw");
    let files = case.report("-c compose.yml", 0).0["found"]["1"]["files"].to_string();
    assert!(files.contains("meta.properties"), "{files}");
    for dir in ["host/inner".into(), case.path("host/inner")] {
        case.write(".env", format!("DIR={}", dir.display()));
        case.rehearse("-c compose.yml", 2, &["--data 1=", "--unformatted 1"]);
    }
}

#[test]
fn a_long_chain_of_extends_is_not_reported_as_a_cycle() {
    let mut rest = "  s0: {}\n".to_owned();
    for index in 1..=40 {
        writeln!(rest, "  s{index}: {{extends: s{}}}", index - 1).unwrap();
    }
    let output = project("extends: s40", &rest).rehearse(NEW_CLUSTER, 2, &["32", "limit"]);
    assert!(!output.contains("cycle"), "{output}");
}
