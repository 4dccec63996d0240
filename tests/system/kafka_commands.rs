//! Kafka's own tools run every form of command that kraftsim prints, against real servers on this machine.
#![cfg(feature = "long-tests")]

use std::net::TcpListener;
use std::process::{Child, Command, Stdio};

use kraftsim_tests::repository::root;
use releases::KafkaCommand::{self, *};

use crate::support::{Workdir, get_property};

const RELEASE: &str = "4.4.0";
const CLUSTER_ID: &str = "-kU3OEVBNTcwNTJENDM2Qg";

/// A server that is killed when the test ends.
struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        _ = (self.0.kill(), self.0.wait());
    }
}

fn java(line: &str) -> Command {
    let home = std::env::var("KAFKA_ORACLE_HOME")
        .unwrap_or_else(|_| format!("{}/.cache/kafka-oracle", std::env::var("HOME").unwrap()));
    let mut words = line.split(' ');
    let class = match words.next().unwrap() {
        "kafka-server-start.sh" => "kafka.Kafka",
        "kafka-storage.sh" => "kafka.tools.StorageTool",
        "kafka-configs.sh" => "org.apache.kafka.tools.ConfigCommand",
        "kafka-metadata-quorum.sh" => "org.apache.kafka.tools.MetadataQuorumCommand",
        "kafka-features.sh" => "org.apache.kafka.tools.FeatureCommand",
        "kafka-topics.sh" => "org.apache.kafka.tools.TopicCommand",
        "kafka-leader-election.sh" => "org.apache.kafka.tools.LeaderElectionCommand",
        "kafka-cluster.sh" => "org.apache.kafka.tools.ClusterTool",
        other => panic!("{other}"),
    };
    let mut command = Command::new("java");
    let libs = format!("{home}/versions/{RELEASE}/libs/*");
    command
        .args(["-XX:TieredStopAtLevel=1", "-cp", &libs, class])
        .args(words);
    command
}

/// A server may still be starting or catching up, so a line gets a few attempts.
fn assert_accepted(line: &str) {
    let mut last = None;
    let succeeds = (0..5).any(|_| last.insert(java(line).output().unwrap()).status.success());
    assert!(succeeds, "{line}: {last:?}");
}

fn write_config(
    folder: &Workdir,
    id: u32,
    [broker, controller, first_controller]: [&String; 3],
) -> String {
    let text = format!(
        "node.id={id}\nprocess.roles=broker,controller\ncontroller.listener.names=CONTROLLER\nlog.dirs={}\n\
         listeners=PLAINTEXT://{broker},CONTROLLER://{controller}\ncontroller.quorum.bootstrap.servers={first_controller}\n",
        folder.join(&format!("data-{id}")).display()
    );
    folder.write(&format!("{id}.properties"), text)
}

#[test]
fn the_real_tools_accept_every_printed_command() {
    let fetch = Command::new(root().join("oracle/kafka-oracle"))
        .args(["fetch", RELEASE])
        .status();
    assert!(fetch.unwrap().success());
    let folder = Workdir::new();
    let sockets = [(); 4].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let [broker, controller, broker_2, controller_2] =
        sockets.map(|socket| socket.local_addr().unwrap().to_string());
    let config = |id, own_broker, own_controller| {
        write_config(&folder, id, [own_broker, own_controller, &controller])
    };
    let files = [
        config(1, &broker, &controller),
        config(2, &broker_2, &controller_2),
    ];
    let mut untried = KafkaCommand::ALL.to_vec();
    let mut run = |command: KafkaCommand, values: &[(&str, &str)], more: &str| {
        let common = [
            ("BROKER", &*broker),
            ("CONTROLLER", &controller),
            ("CLUSTER_ID", CLUSTER_ID),
            ("TOPIC", "orders"),
            ("N", "0"),
            ("ID", "2"),
        ];
        assert_accepted(&format!(
            "{}{more}",
            command.with(&[values, &common].concat())
        ));
        untried.retain(|other| *other != command);
    };
    run(RandomUuid, &[], "");
    run(
        Format,
        &[("FILE", &files[0])],
        " --release-version 3.9-IV0 --standalone",
    );
    run(Format, &[("FILE", &files[1])], " --no-initial-controllers");
    let start = |file| {
        Server(
            java(&format!("kafka-server-start.sh {file}"))
                .stdout(Stdio::null())
                .spawn()
                .unwrap(),
        )
    };
    let (_first, second) = (start(&files[0]), start(&files[1]));
    assert_accepted(&format!(
        "kafka-topics.sh --bootstrap-server {broker} --create --topic orders --replica-assignment 1"
    ));
    for command in [
        DescribeQuorum,
        DescribeReplication,
        DescribeTopics,
        ListOfflinePartitions,
        ElectUncleanLeader,
    ] {
        run(command, &[], "");
    }
    let list = folder.write(
        "list.json",
        r#"{"partitions":[{"topic":"orders","partition":0}]}"#,
    );
    run(ElectUncleanLeaders, &[("FILE", &list)], "");
    for command in [SetClusterConfig, SetTopicConfig, DeleteTopicConfig] {
        run(
            command,
            &[("KEY", "min.insync.replicas"), ("VALUE", "1")],
            "",
        );
    }
    run(RaiseMetadataVersion, &[("VERSION", "4.0-IV0")], "");
    run(
        RaiseMetadataVersionOnController,
        &[("VERSION", "4.0-IV3")],
        "",
    );
    run(
        RaiseFeature,
        &[("NAME", "group.version"), ("NUMBER", "1")],
        "",
    );
    run(
        RaiseFeaturesByName,
        &[
            ("VERSION", "4.4-IV2"),
            ("NAME", "transaction.version"),
            ("NUMBER", "2"),
        ],
        "",
    );
    run(AddController, &[("FILE", &files[1])], "");
    let directory = get_property(folder.join("data-2/meta.properties"), "directory.id").unwrap();
    run(RemoveController, &[("DIRECTORY_ID", &directory)], "");
    drop(second);
    run(UnregisterBroker, &[], "");
    run(UnregisterController, &[], "");
    assert_eq!(untried, []);
}
