//! Tests mistakes whose cause `diagnose` must name, each with a similar setup that is correct.
#![cfg(feature = "full-tests")]

use serde_json::Value;

use crate::inputs::case::Case;
use crate::workdir::{CLUSTER_ID, Workdir, causes, strings_at};

const CONFIGS: &str = "-c 1.properties -c 2.properties -c 3.properties";
const VOTERS: &str = "voters=1@c1:9093,2@c2:9093,3@c3:9093";

fn procedures(document: &Value) -> Vec<&str> {
    strings_at(&document["procedures"], "kind")
}

/// A cluster of one combined node, stopped after `commands`. Its configuration is `kept/a/node-1/server.properties`.
fn stopped_node(release: &str, commands: &str) -> Case {
    let start =
        "controllers 1\nbrokers 1\nformat all\nstart all\nrun until unfenced brokers within 30s";
    let text = format!("version 5\nenvironment ideal\n{start}\n{commands}\nrun 5s\nstop 1\n");
    Case(Workdir::after_with(&text, &format!("--kafka {release}")))
}

#[test]
fn a_super_user_must_be_able_to_match_a_certificate() {
    for (lines, status) in [
        ("super.users=User:*", "unhealthy"),
        ("super.users=User:kafka;User:ANONYMOUS", "unhealthy"),
        ("super.users=User:CN=kafka", "no-verdict"),
        (
            "super.users=User:kafka ssl.principal.mapping.rules=RULE:a/b/",
            "no-verdict",
        ),
        (
            "super.users=User:ANONYMOUS ssl.client.auth=requested",
            "no-verdict",
        ),
        ("super.users=User:ANONYMOUS ssl.client.auth=none", "passed"),
    ] {
        let case = Case::with_controllers(VOTERS);
        case.sh(&format!(
            "set -f; printf '%s\\n' listener.security.protocol.map=CONTROLLER:SSL ssl.client.auth=required allow.everyone.if.no.acl.found=true \
             authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer $(echo '{lines}') |
             tee -a 1.properties 2.properties 3.properties"
        ));
        case.diagnose(&format!("--on 3.9.2 --new-cluster {CONFIGS}"), status);
    }
}

#[test]
fn only_a_class_of_kafka_needs_its_package() {
    for (class, status) in [
        ("Acls", "passed"),
        ("StandardAuthorizer", "unhealthy"),
        ("\"a.Acls\"", "unhealthy"),
    ] {
        let case = Case::with_controllers("voters=1@c1:9093");
        case.sh(&format!(
            "echo 'authorizer.class.name={class}' >> 1.properties"
        ));
        case.diagnose("--on 4.4.0 --new-cluster -c 1.properties", status);
    }
}

#[test]
fn a_voter_without_a_host_is_stored_at_localhost() {
    for (host, status) in [("", "warning"), ("c2", "passed")] {
        let case = Case::with_controllers("bootstrap.servers=c1:9093");
        case.sh(&format!(
            "sed -i s,//c2,//{host}, 2.properties; kraftsim format --kafka 4.4.0 -c 1.properties -t {CLUSTER_ID} --standalone"
        ));
        let steps =
            "-c 1.properties -c 2.properties --unformatted 2 --start 2 --add-voter 2 --keep k";
        assert_eq!(case.report(steps, 0).0["verdict"]["status"], status);
        // A voter that runs replaces its stored address with its own, so the files are taken from before the first start.
        let stored = if host.is_empty() { "localhost" } else { host };
        let voters =
            format!("1@c1:9093:MvDxzVmcRsaTz33bUuRU6A,2@{stored}:9093:07R5amHmR32VDA6jHkGbTA");
        case.sh(&format!(
            "rm -r data-1; for n in 1 2; do kraftsim format --kafka 4.4.0 -c $n.properties -t {CLUSTER_ID} --initial-controllers {voters}; done"
        ));
        let formatted = "--on 4.4.0 -c 1.properties -c 2.properties";
        let is_named = causes(&case.diagnose(formatted, status)).contains(&"other-address");
        assert_eq!(is_named, host.is_empty());
    }
}

#[test]
fn a_broker_of_an_older_release_needs_a_newer_one() {
    let case = Case::with_controllers("bootstrap.servers=c1:9093");
    case.sh(&format!(
        "sed -i 's/=controller/=broker/; s,CONTROLLER://,PLAINTEXT://,' 2.properties
         kraftsim format --kafka 4.0.2 -c 1.properties -t {CLUSTER_ID} --standalone
         kraftsim format --kafka 3.9.2 -c 2.properties -t {CLUSTER_ID}"
    ));
    let options = "--on 1=4.0.2 --on 2=3.9.2 -c 1.properties -c 2.properties";
    let document = case.diagnose(options, "unhealthy");
    assert!(causes(&document).contains(&"unsupported-metadata-version"));
    assert!(document["findings"].to_string().contains("4.0-IV3"));
    assert_eq!(procedures(&document), ["change-release"]);
}

#[test]
fn changed_static_voters_on_3_7_have_a_procedure() {
    let case = Case::with_controllers("voters=1@c1:9093,2@c2:9093");
    case.sh("kraftsim rehearse --new-cluster --on 3.7.2 --seeds 1 -c 1.properties -c 2.properties --keep k
         cp -R k/ending-1/node-*/data-* .; sed -i '/voters/s/$/,3@c3:9093/' 1.properties 2.properties");
    // On this release, the run of the procedure violates CB-1 through that bug.
    let options = "--on 3.7.2 --accept KAFKA-17333 -c 1.properties -c 2.properties";
    let document = case.diagnose(options, "unhealthy");
    assert_eq!(causes(&document)[0], "other-voters");
    assert_eq!(procedures(&document)[0], "change-config");
}

#[test]
fn a_removed_topic_config_is_named_before_the_upgrade() {
    let create = "create-topic orders config message.timestamp.difference.max.ms 60000";
    let deleted = format!("{create}\nrun 2s\ndelete-topic orders");
    for (commands, release, is_named) in [
        (create, "3.9.2", false),
        (create, "4.0.2", true),
        (create, "4.3.1", true),
        (&deleted, "4.0.2", false),
    ] {
        let output = stopped_node("3.9.2", commands).sh(&format!(
            "kraftsim rehearse --on 3.9.2 --roll {release} --seeds 1 -c kept/a/node-1/server.properties --json || [ $? = 1 ]"
        ));
        assert_eq!(
            output.contains("KAFKA-19851"),
            is_named,
            "{release}: {output}"
        );
    }
}

#[test]
fn a_broker_exits_on_an_empty_partition_metadata() {
    let case = stopped_node("4.4.0", "create-topic t");
    let options = "-c kept/a/node-1/server.properties --require healthy";
    case.report(options, 0);
    case.sh(": > kept/a/node-1/data/t-0/partition.metadata");
    case.report(options, 1);
}

/// A Compose project of three controllers without a cluster id. In `extra`, `#` is the node id.
fn project(image: &str, extra: &str) -> Case {
    Case::with_services(&format!(
        "  c#:\n    image: {image}\n    volumes: [./data-#:/var/lib/kafka/data]\n    {extra}\n    environment:\n      KAFKA_NODE_ID: '#'
      KAFKA_PROCESS_ROLES: controller\n      KAFKA_LISTENERS: CONTROLLER://:9093\n      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LOG_DIRS: /var/lib/kafka/data\n      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@c1:9093,2@c2:9093,3@c3:9093\n"))
}

#[test]
fn a_command_may_give_all_nodes_one_cluster_id() {
    let case = project(
        "confluentinc/cp-kafka",
        "command: sh -c '. /id.sh && /etc/confluent/docker/run'",
    );
    for option in ["--new-cluster", "--unformatted 1,2,3"] {
        case.diagnose(&format!("--on 3.9.2 -c compose.yml {option}"), "warning");
    }
    case.sh(&format!(
        "printf '%s\\n' node.id=1 process.roles=controller listeners=C://:9093 controller.listener.names=C log.dirs=data-1 \
         controller.quorum.voters=1@c1:9093 > c; kraftsim format --kafka 3.9.2 -c c -t {CLUSTER_ID}"
    ));
    case.rehearse("-c compose.yml --unformatted 2,3", 2, &["--cluster-id"]);
}

#[test]
fn the_user_of_an_image_must_be_able_to_format_a_bind_mount() {
    for (extra, mode, status) in [
        ("", 555, "warning"),
        ("", 777, "passed"),
        ("user: root", 555, "passed"),
    ] {
        let case = project("apache/kafka", extra);
        case.sh(&format!("mkdir -m {mode} data-1"));
        let options = "--on 4.4.0 -c compose.yml --unformatted 1,2,3";
        case.diagnose(options, status);
    }
}

#[test]
fn an_unknown_image_with_voters_needs_its_roles() {
    let case = project("quay.io/debezium/kafka", "");
    case.sh("sed -i s/KAFKA_PROCESS_ROLES/NODE_ROLE/ compose.yml");
    let parts = ["KAFKA_PROCESS_ROLES", "debezium"];
    case.rehearse("--new-cluster -c compose.yml", 2, &parts);
}
