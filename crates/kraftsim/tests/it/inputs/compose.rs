//! Tests `kraftsim rehearse` with Docker Compose files as input.

use crate::inputs::case::Case;
use crate::workdir::assert_contains;

const FILE: &str = "project/compose.yml";
const PROJECT: &str = "-c project/compose.yml";
/// Three controllers, each configured with different Compose syntax, and three services that `rehearse` skips.
const CLUSTER: &str = "
x-env: &env
  KAFKA_PROCESS_ROLES: controller
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: CONTROLLER://:${PORT:-9093}
  KAFKA_CONTROLLER_QUORUM_VOTERS: ${VOTERS}
  KAFKA_LOG_DIRS: /kafka/data
services:
  one:
    image: apache/kafka:${TAG}
    environment: {<<: *env, KAFKA_NODE_ID: 1}
    volumes: ['./data-1:/kafka/data:rw']
  two:
    extends: one
    environment:
      - KAFKA_NODE_ID=2
    volumes:
      - {type: bind, source: data-2, target: /kafka/data}
  three:
    image: mirror.example:5000/apache/kafka
    env_file: three.env
    environment: *env
    volumes: ['third:/kafka']
  broker:
    image: apache/kafka
    environment: {<<: *env, KAFKA_NODE_ID: 4, KAFKA_PROCESS_ROLES: broker}
  topics:
    image: apache/kafka
    command: kafka-topics.sh --list
  app:
    env_file: missing.env
";

fn cluster() -> Case {
    let case = Case::new("release-outside-range");
    case.sh("mkdir project; mv data-1 data-2 project");
    case.write(FILE, CLUSTER);
    case.write("project/.env", "VOTERS=1@one:9093,2@two:9093,3@drei:9093");
    case.write(
        "project/three.env",
        "KAFKA_NODE_ID=3\nKAFKA_PROCESS_ROLES=overridden",
    );
    case
}

#[test]
fn a_single_service_is_rehearsed() {
    let case = Case::new("compose-file");
    let options = "-c compose.yml --data 1=data-1";
    case.rehearse(options, 0, &["apache/kafka", "on no volume"]);
    case.sh("echo '      KAFKA_ADVERTISED_LISTENERS: CONTROLLER://k:9093' >> compose.yml");
    let place = "KAFKA_ADVERTISED_LISTENERS of service k in compose.yml:13";
    case.rehearse(options, 1, &[place]);
    case.sh("echo '    command: /start.sh' >> compose.yml; touch compose.override.yml");
    let parts = ["custom command of service k", "compose.override.yml"];
    case.rehearse(options, 0, &parts);
}

#[test]
#[cfg(feature = "full-tests")]
fn controllers_are_read_and_skipped_services_are_reported() {
    let case = cluster();
    case.rehearse(PROJECT, 2, &["Docker volume project_third", "--data 3="]);
    let messages = [
        "services (broker)",
        "process.roles: topics",
        "service app",
        "(TAG)",
        "drei reaches service three",
    ];
    case.rehearse("-c project/compose.yml --data 3=data-3", 0, &messages);
    case.rehearse("-c project/compose.yml#one", 1, &["1 of 3 voters"]);
    let message = "a broker does not listen as a controller";
    case.rehearse("-c project/compose.yml#broker", 2, &[message]);
}

#[test]
fn the_environment_overrides_dot_env_and_missing_values_are_errors() {
    let case = cluster();
    case.sh("VOTERS=1@one:9093 kraftsim rehearse -c project/compose.yml#one --on 4.4.0 --seeds 1 --require active");
    case.sh("rm project/.env");
    case.rehearse(PROJECT, 2, &["${VOTERS}", "project/compose.yml:6"]);
    case.sh("rm project/three.env");
    case.rehearse(PROJECT, 2, &["project/three.env"]);
}

#[test]
fn two_clusters_are_not_rehearsed_as_one() {
    let case = cluster();
    let other_cluster =
        "KAFKA_NODE_ID=2\n      - CLUSTER_ID=b\n      - KAFKA_CONTROLLER_QUORUM_VOTERS=2@two:9093";
    for (line, message) in [
        ("KAFKA_NODE_ID=1", "the same node.id"),
        (other_cluster, "different cluster ids"),
    ] {
        case.write(FILE, CLUSTER.replace("KAFKA_NODE_ID=2", line));
        case.rehearse(PROJECT, 2, &["services one and two", message]);
    }
}

#[test]
fn unusable_volumes_and_addresses_are_reported() {
    let case = cluster();
    let options = "-c project/compose.yml --data 3=data-3";
    for (from, to, status, message) in [
        (
            "source: data-2",
            "source: data-1",
            2,
            "nodes 1 and 2 have the same directory",
        ),
        (":rw", ":z,ro", 1, "/kafka/data is mounted read-only"),
        (
            "type: bind",
            "type: bind, read_only: true",
            1,
            "container of node 2 exits",
        ),
        (
            "CONTROLLER://:",
            "CONTROLLER://127.0.0.1:",
            2,
            "loopback interface",
        ),
        (
            "${VOTERS}",
            "1@two:9093,2@one:9093,3@three:9093",
            2,
            "one leads to service one",
        ),
        (
            "${VOTERS}",
            "1@one:9093,2@localhost:9093,3@three:9093",
            2,
            "localhost leads to service one",
        ),
        (
            "DIRS: /kafka/data",
            "DIRS: /kafka/new",
            2,
            "also has files in /kafka/data",
        ),
    ] {
        case.sh("mkdir -p project/data-1/__cluster_metadata-0");
        case.write(FILE, CLUSTER.replace(from, to));
        case.rehearse(options, status, &[message]);
    }
    let host_network_yaml = CLUSTER.replace("    image:", "    network_mode: host\n    image:");
    case.write(
        FILE,
        host_network_yaml.replace("${VOTERS}", "1@one:9093,2@localhost:9093,3@three:9093"),
    );
    case.rehearse(options, 0, &[]);
    let message = "nodes 2 and 3 have the same directory";
    case.rehearse(&format!("{options} --data 2=./data-3"), 2, &[message]);
}

#[test]
fn then_config_rejects_a_compose_file_with_a_different_volume() {
    let case = cluster();
    let options = "-c project/compose.yml --data 3=data-3 --then-config 2=project/next.yml";
    case.write("project/next.yml", CLUSTER);
    case.rehearse(options, 0, &[]);
    case.write("project/next.yml", CLUSTER.replace("data-2", "empty"));
    case.rehearse(options, 2, &["another volume at /kafka/data"]);
}

#[test]
fn variables_override_a_mounted_file_only_in_the_apache_docker_image() {
    let case = Case::new("strimzi-secret-provider");
    for (image, dir, status) in [
        ("apache", "/mnt/shared", 2),
        ("bitnami", "/bitnami/kafka", 0),
    ] {
        let mount = format!("./1.properties:{dir}/config/server.properties");
        let service = format!(
            "{{image: {image}/kafka, volumes: ['{mount}'], environment: [KAFKA_NODE_ID=x]}}"
        );
        case.write("compose.yml", format!("services:\n  k: {service}"));
        case.rehearse("-c compose.yml --data 1=data-1", status, &["KAFKA_NODE_ID"]);
    }
}

#[test]
fn docker_images_with_defaults_need_no_variables() {
    let case = Case::new("compose-file");
    for image in ["apache/kafka", "confluentinc/confluent-local"] {
        let service = format!("{{image: {image}, volumes: ['./data-1:/tmp/kraft-combined-logs']}}");
        case.write("compose.yml", format!("services:\n  k: {service}"));
        case.rehearse("-c compose.yml", 0, &[image]);
    }
}

#[test]
fn unsupported_yaml_is_refused_with_a_reason() {
    let case = Case::new("compose-file");
    for (text, message) in [
        ("apiVersion: v1\nkind: ConfigMap", "Kubernetes manifest"),
        ("services:\n  k: {extends: k}", "cycle"),
        ("services:\n  k: *missing", "c.yml:2"),
        (
            "services:\n  k:\n    environment:\n      - KAFKA_NODE_ID: 1",
            "c.yml:4",
        ),
        (
            "services:\n  k: {image: cp-kafka, environment: [KAFKA_ZOOKEEPER_CONNECT=z]}",
            "service k is configured for ZooKeeper",
        ),
    ] {
        case.write("c.yml", text);
        case.rehearse("-c c.yml", 2, &[message]);
    }
}

#[test]
fn unverified_addresses_and_commands_are_reported() {
    let project = |host_prefix: &str, advertised: &str, extra_keys: &str| {
        Case::with_services(&format!(
                "  k#:\n    image: apache/kafka:4.1.0\n{extra_keys}    environment:
      KAFKA_NODE_ID: #
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://:919#,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://{advertised}
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@{host_prefix}1:9093,2@{host_prefix}2:9093,3@{host_prefix}3:9093\n"
))
    };
    let options = "-c compose.yml --new-cluster --require healthy";
    project("k", "k#:919#", "").report(options, 0);
    project("k", "localhost:919#", "").report(options, 1);
    let non_local_address = project("k", "k#:919#", "");
    non_local_address.sh("sed -i s,//:9191,//203.0.113.7:9191, compose.yml");
    let report = non_local_address.report(options, 0);
    assert_contains(
        &report.entries("not_checked", "bind-address"),
        "203.0.113.7",
    );
    let report = project("k", "kafka#:919#", "").report(options, 0);
    assert_contains(
        &report.entries("not_checked", "service-host-name"),
        "kafka2",
    );
    for case in [
        project("kafka.example", "k#:919#", ""),
        project("k", "k#:919#", "    command: sleep infinity\n"),
    ] {
        case.report(options, 2);
        let assumed = format!("{options} --assume deployment --assume voter-addresses");
        case.report(&assumed, 0);
    }
}
