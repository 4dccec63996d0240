//! Tests storage formatting by `--new-cluster`, by a start script and by the entry point of a Docker image.

use crate::inputs::case::{Case, controller_properties};
use crate::workdir::{CLUSTER_ID, assert_contains};

const OTHER_ID: &str = "b3RoZXItY2x1c3Rlci1pZA";

#[test]
fn a_new_cluster_needs_no_directory_and_writes_none() {
    for quorum in [
        "voters=1@c1:9093,2@c2:9093,3@c3:9093",
        "bootstrap.servers=c1:9093,c2:9093,c3:9093",
    ] {
        let case = Case::with_controllers(quorum);
        let options = "--roll 4.4.0 -c 1.properties -c 2.properties -c 3.properties";
        let report = case.report(&format!("{options} --new-cluster"), 0);
        assert!(report.is_active(), "{quorum}");
        assert!(!case.path("data-1").exists());
        case.rehearse(options, 2, &["--new-cluster"]);
        let unformatted = format!("{options} --unformatted all");
        case.rehearse(&unformatted, 2, &["--new-cluster"]);
    }
}

#[test]
fn a_start_script_exits_on_the_volume_of_another_cluster() {
    let case = Case::empty();
    case.write(
        "c",
        controller_properties(1, "controller.quorum.voters=1@c1:9093"),
    );
    case.sh(&format!(
        "kraftsim format --kafka 4.4.0 -c c -t {CLUSTER_ID}"
    ));
    let report = |id, status| case.report(&format!("-c c --cluster-id {id}"), status);
    assert!(report(CLUSTER_ID, 0).is_active());
    let errors = report(OTHER_ID, 1).startup_errors();
    assert_contains(&errors, CLUSTER_ID);
    assert_contains(&errors, OTHER_ID);
    let diagnose = format!("kraftsim diagnose --on 4.4.0 -c c --cluster-id {OTHER_ID}");
    case.expect(&diagnose, 1, &[CLUSTER_ID, OTHER_ID]);
    case.rehearse("-c c --cluster-id ./cluster.id", 2, &["the id itself"]);
}

#[test]
fn a_docker_image_formats_a_broker_without_static_voters() {
    let case = Case::empty();
    let common = format!("CLUSTER_ID={CLUSTER_ID}\nKAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER\n");
    let voters = "KAFKA_CONTROLLER_QUORUM_VOTERS=1@c1:9093";
    let bootstrap = "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=c1:9093";
    let controller =
        "KAFKA_NODE_ID=1\nKAFKA_PROCESS_ROLES=controller\nKAFKA_LISTENERS=CONTROLLER://c1:9093";
    let broker = "KAFKA_NODE_ID=2\nKAFKA_PROCESS_ROLES=broker\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://b:9092";
    case.write("2.env", format!("{common}{broker}\n{bootstrap}"));
    for image in ["apache", "confluent"] {
        let options = format!("--image {image} -c 1.env -c 2.env --unformatted 1,2");
        case.write("1.env", format!("{common}{controller}\n{voters}"));
        // The broker starts, although it cannot register with a static quorum.
        let report = case.report(&format!("{options} --accept brokers-down"), 0);
        assert_eq!(report.0["phases"][0]["nodes"]["2"]["exited"], false);
        assert_eq!(report.startup_errors(), "");
        // The storage tool requires a flag such as `--standalone` only for controllers, and the Docker images pass none.
        case.write("1.env", format!("{common}{controller}\n{bootstrap}"));
        let errors = case.report(&options, 1).startup_errors();
        assert_contains(&errors, "KAFKA_CONTROLLER_QUORUM_VOTERS");
    }
}

#[test]
fn a_variable_outside_the_allowlist_of_a_provider_stays_unresolved() {
    let case = Case::empty();
    let providers = "controller.quorum.voters=1@c1:9093\nnode.id=${env:MY_ID}\nconfig.providers=env\n\
         config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n\
         config.providers.env.param.allowlist.pattern=";
    for (pattern, status) in [("KAFKA_.*", 1), ("MY_.*", 0)] {
        case.write(
            "c",
            controller_properties(1, &format!("{providers}{pattern}")),
        );
        let format = format!("MY_ID=1 kraftsim format --kafka 4.4.0 -c c -t {CLUSTER_ID}");
        case.expect(&format, status, &[]);
    }
}
