//! Tests which states of the input files `rehearse` and `diagnose` report as data loss or as damage.
#![cfg(feature = "full-tests")]

use std::fs;

use raft_log::batch::read_batches;

use super::env::{TestEnv, VOTERS_KEY, assert_output, edit_file, files, set_property, strings_at};

fn append_torn_batch(env: &TestEnv, node_index: usize) {
    let segment = &files(&env.log_path(node_index), ".log")[0];
    edit_file(segment, |bytes| bytes.extend_from_within(..70));
}

#[test]
fn recorded_clusters_lose_nothing() {
    for name in [
        "l1-old-3.9.2",
        "l1-rich-3.9.2",
        "l1-rich-4.0.2",
        "l1-rich-4.4.0",
        "l2-snapshots-4.4.0",
        "l2-snapshots-static-4.0.2",
        "l3-kraftversion-4.3.1",
        "l3-membership-4.4.0",
        "l5-failover-4.4.0",
        "l6-interrupted-4.4.0",
    ] {
        let release = name.rsplit('-').next().unwrap();
        // Some were recorded with a partition that has no leader, or through proxies.
        let options = "--accept partitions-stay-unavailable --assume voter-addresses";
        let line = format!("rehearse --on {release} --then {release} --seeds 1 {options}");
        let verdict = &TestEnv::from_history(name, "final").json(&line)["verdict"];
        assert!(
            verdict["lossless"] == true && verdict["exit_status"] == 0,
            "{name}: {verdict}"
        );
    }
}

#[test]
fn emptied_logs_are_not_mistaken_for_a_new_cluster() {
    let env = TestEnv::from_history("l4-upgrade-static", "at-3.9.2");
    env.shell("for f in node-*/data/__cluster_metadata-0/*.log; do : > $f; done; rm -f node-*/data/*/*.snapshot");
    let verdict = &env.json("rehearse --on 3.9.2 --seeds 1")["verdict"];
    assert!(
        verdict["lossless"] == false && verdict["exit_status"] == 1,
        "{verdict}"
    );
}

#[test]
fn every_entity_kind_after_a_corrupt_batch_is_reported_missing() {
    let env = TestEnv::from_history("l1-rich-4.4.0", "final");
    env.shell("rm node-1/data/*/*-0000000001.checkpoint");
    edit_file(&files(&env.log_path(0), ".log")[0], |bytes| bytes[100] ^= 1);
    let document = env.json("rehearse --on 4.4.0 --seeds 1");
    let kinds = strings_at(&document["verdict"]["missing"], "kind");
    for kind in [
        "topic",
        "acl",
        "scram-user",
        "config",
        "quota",
        "broker",
        "producer-ids",
    ] {
        assert!(kinds.contains(&kind), "{kind}: {kinds:?}");
    }
}

/// Flips a bit in several fields of the last batch, both inside and outside the range that the CRC covers.
#[test]
fn a_bit_flip_is_never_mistaken_for_a_torn_write() {
    for field_offset in [7, 10, 15, 16, 18, 62] {
        let env = TestEnv::combined();
        env.shell("rm data-1/__cluster_metadata-0/*.snapshot");
        edit_file(&files(&env.log_path(0), ".log")[0], |bytes| {
            let last = read_batches("", &bytes.clone().into(), 0)
                .last()
                .unwrap()
                .unwrap();
            let index = bytes.len() - last.size() + field_offset;
            bytes[index] ^= 1;
        });
        env.check("rehearse --on 3.9.2 --seeds 1", 1, &["is damaged"]);
    }
}

#[test]
fn a_torn_append_is_a_warning() {
    let env = TestEnv::combined();
    append_torn_batch(&env, 0);
    env.check(
        "diagnose --on 3.9.2",
        0,
        &["the quorum works, but", "incomplete batch"],
    );
}

#[test]
fn damage_that_the_leader_repairs_still_fails() {
    let env = TestEnv::from_history("l4-upgrade-static", "at-3.9.2");
    let segment = &files(&env.log_path(1), ".log")[0];
    edit_file(segment, |bytes| bytes[1_000] ^= 1);
    env.check(
        "diagnose --on 3.9.2",
        1,
        &[
            "the metadata log of node 2 is damaged",
            "node 2 starts, and truncates its log",
            "copy __cluster_metadata-0",
        ],
    );
}

#[test]
fn a_deleted_segment_is_loss() {
    let env = TestEnv::from_history("l4-upgrade-static", "final");
    env.shell("rm node-*/data/*/*.log");
    env.check("rehearse --on 4.4.0", 1, &["LOSS", "shows that it reached"]);
}

#[test]
fn a_partition_folder_without_its_topic_or_broker_is_a_loss() {
    let wiped = TestEnv::combined();
    fs::remove_dir_all(wiped.log_path(0)).unwrap();
    let renumbered = TestEnv::from_case("changed-node-id");
    set_property(renumbered.path("data-1/meta.properties"), "node.id", "2");
    fs::remove_file(renumbered.log_path(0).join("quorum-state")).unwrap();
    // The directory id is still registered to broker 1, so broker 2 is refused before it touches a partition.
    renumbered.check("rehearse --on 3.9.2 --accept brokers-down", 0, &[]);
    renumbered.check("diagnose --on 3.9.2", 1, &["broker 1 has such a directory"]);
    renumbered.shell("sed -i /directory.id/d data-1/meta.properties");
    for (env, message_after_deletion) in [
        (wiped, "starts as a new cluster"),
        (renumbered, "1 partition (orders-0)"),
    ] {
        env.check(
            "rehearse --on 3.9.2",
            1,
            &["LOSS", "partition folder orders-0"],
        );
        env.shell("mv data-1/orders-0 data-1/orders-0.1f-delete");
        env.check("rehearse --on 3.9.2", 0, &[message_after_deletion]);
    }
}

#[test]
fn a_user_that_only_one_node_was_formatted_with_can_be_lost() {
    for (nodes_with_user, code, headline) in [
        (1, 1, "the SCRAM user bob"),
        (2, 0, "starts as a new cluster"),
    ] {
        let env = TestEnv::from_case("two-voters");
        env.shell("rm -r data-1 data-2");
        for (index, config) in env.configs.chunks(1).enumerate() {
            let user = (index < nodes_with_user)
                .then_some("--add-scram=SCRAM-SHA-512=[name=bob,password=x]");
            let line = "format -t MkU3OEVBNTcwNTJENDM2Qg --kafka 4.4.0";
            assert_eq!(env.run_with(line, config, user.as_slice()).code, 0);
        }
        env.check("rehearse --on 4.4.0 --seeds 8", code, &[headline]);
    }
}

#[test]
fn possible_data_loss_is_reported_even_if_the_up_to_date_node_is_elected() {
    let env = TestEnv::from_case("procedure-crashes-nodes");
    let line = "rehearse --on 3.9.1 --seeds 1 --leader 1 --require no-loss";
    env.check(line, 1, &["loss is possible: nodes 2 and 3"]);
    env.check(
        &format!("{line} --start-order 1,2,+20s,3"),
        0,
        &["metadata is kept"],
    );
}

/// Kafka does not load renamed files, but they may hold the only copy of the metadata, so `diagnose` must report them.
#[test]
fn renamed_log_files_fail_the_diagnosis() {
    let log = "data-1/__cluster_metadata-0";
    for (mistake, expected_text) in [
        (
            format!(
                "rm {log}/*.snapshot {log}/leader-epoch-checkpoint; for f in {log}/*.log; do mv $f $f.bak; done"
            ),
            "orders",
        ),
        (
            format!("rm -r data-1/orders-*; mv {log} data-1/backup"),
            "renamed metadata log",
        ),
        (
            format!(
                "rm -r data-1/orders-* {log}/*.log {log}/*.snapshot {log}/leader*; mv {log} {log}.bak"
            ),
            "renamed metadata log",
        ),
    ] {
        let env = TestEnv::combined();
        env.shell(&mistake);
        env.check("diagnose --on 3.9.2 --seeds 1", 1, &[expected_text]);
    }
}

#[test]
fn an_unconfigured_log_directory_is_found_in_a_copy() {
    let env = TestEnv::combined();
    env.shell("mkdir -p host/extra && mv data-1 host && mv host/data-1/orders-0 host/extra");
    env.shell("grep -v directory.id host/data-1/meta.properties >host/extra/meta.properties && tar -cf host.tar -C host .");
    env.set_config(0, "log.dirs", "/data-1");
    for copy in ["host", "host.tar"] {
        let data = format!("1={}", env.path(copy).display());
        let output = env.run_with(
            "rehearse --on 3.9.2 --seeds 1",
            &env.configs,
            &["--data", &data],
        );
        assert_output(&output, 1, &["orders-0"]);
    }
}

#[test]
fn stray_folders_are_reported() {
    let env = TestEnv::combined();
    env.shell("mkdir data-1/old-0.5c8f1d2e9a7b4c3d8e6f0a1b2c3d4e5f-stray");
    env.check(
        "diagnose --on 3.9.2 --seeds 1",
        0,
        &["not checked the messages in folders named -stray"],
    );
}

/// A healthy quorum of three combined nodes on separate hosts.
fn three_hosts() -> TestEnv {
    let mut env = TestEnv::combined();
    let input = kraftsim_tests::repository::root()
        .join("tests/kafka-recordings/recoveries/corrupt-checkpoints/input.tar.gz");
    env.shell(&format!(
        "rm -r ./* && tar -xzf '{}' && rm data-*/*/*-*.checkpoint",
        input.display()
    ));
    env.configs.clear();
    env.add_configs("");
    let voters = "1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093";
    for (id, config) in (1..).zip(&env.configs) {
        let broker_listener = format!("PLAINTEXT://kafka-{id}:9092");
        let listeners = format!("{broker_listener},CONTROLLER://kafka-{id}:9093");
        set_property(config, "listeners", &listeners);
        set_property(config, "advertised.listeners", &broker_listener);
        set_property(config, VOTERS_KEY, voters);
    }
    env.check(
        "diagnose --accept KAFKA-18106 --on 3.9.2 --seeds 1",
        0,
        &["the quorum works"],
    );
    env
}

#[test]
fn voter_addresses_must_match_the_controller_listeners() {
    let env = three_hosts();
    for config in &env.configs {
        set_property(config, "listeners", "PLAINTEXT://:9092,CONTROLLER://:9093");
        set_property(
            config,
            VOTERS_KEY,
            "1@kafka-1:9092,2@kafka-2:9092,3@kafka-3:9092",
        );
    }
    env.check(
        "diagnose --accept KAFKA-18106 --on 3.9.2 --seeds 1",
        1,
        &["no leader"],
    );

    let mut env = three_hosts();
    for (index, host) in [(0, 2), (1, 1)] {
        let listeners = format!("PLAINTEXT://kafka-{host}:9092,CONTROLLER://kafka-{host}:9093");
        env.set_config(index, "listeners", &listeners);
    }
    // Nodes 1 and 2 have swapped listeners, so each connects to itself when it dials the other.
    env.configs.pop();
    assert_eq!(
        env.run("rehearse --accept KAFKA-18106 --on 3.9.2 --require healthy")
            .code,
        1
    );
}

#[test]
fn a_partition_whose_replicas_all_lack_the_broker_role_is_reported() {
    let env = three_hosts();
    env.shell("sed -i -e 's/=broker,controller/=controller/' -e '/^advertised/d' -e 's/PLAINTEXT:[^,]*,//' ?.properties");
    env.check(
        "rehearse --accept KAFKA-18106 --on 3.9.2 --seeds 1",
        1,
        &["orders-0"],
    );
}

#[test]
fn logs_that_are_all_torn_may_hide_a_loss() {
    let env = TestEnv::from_history("l4-upgrade-static", "at-3.9.2");
    for (index, code) in [(0, 0), (1, 0), (2, 1)] {
        append_torn_batch(&env, index);
        env.check(
            "rehearse --accept KAFKA-18106 --on 3.9.2 --seeds 2 --assume stopped",
            code,
            &["incomplete batch"],
        );
    }
}

#[test]
fn every_verdict_reports_that_all_logs_are_torn() {
    let env = TestEnv::from_history("l4-upgrade-static", "at-3.9.2");
    for index in 0..3 {
        append_torn_batch(&env, index);
    }
    let headline = "a loss cannot be ruled out: the logs of nodes 1, 2 and 3";
    let run = |line: &str| env.run(&format!("{line} --on 3.9.2 --seeds 2"));
    for command in ["diagnose", "rehearse"] {
        assert_output(&run(command), 2, &[headline]);
        assert_output(&run(&format!("{command} --assume stopped")), 1, &[headline]);
    }
    assert_output(&run("rehearse --live-copies --require healthy"), 0, &[]);

    fs::write(env.log_path(2).join("quorum-state"), "garbage").unwrap();
    let diagnosis = env.json("diagnose --accept KAFKA-18106 --on 3.9.2 --seeds 2");
    assert_eq!(diagnosis["procedures"][0]["lossless"], false, "{diagnosis}");
}

#[test]
fn an_emptied_log_has_no_epoch() {
    let env = TestEnv::from_history("l4-upgrade-static", "at-3.9.2");
    for segment in (0..3).flat_map(|node| files(&env.log_path(node), ".log")) {
        edit_file(&segment, Vec::clear);
    }
    let output = env.run("rehearse --accept KAFKA-18106 --on 3.9.2 --seeds 1");
    assert_output(&output, 1, &["LOSS", " gone: "]);
    assert!(!output.out.contains("epoch 0"), "{}", output.out);
}

#[test]
fn messages_are_unchecked_if_a_registered_broker_is_missing_from_the_input() {
    let mut env = TestEnv::from_case("two-voters");
    env.shell("rm -r ./*");
    env.configs.clear();
    for (id, role, listener) in [(1, "controller", "CONTROLLER"), (2, "broker", "PLAINTEXT")] {
        let text = format!(
            "process.roles={role}\nnode.id={id}\nlisteners={listener}://host-{id}:9093\nlog.dirs=data-{id}\n\
             controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@host-1:9093\n"
        );
        fs::write(env.path(&format!("{id}.properties")), text).unwrap();
    }
    env.add_configs("");
    let keep = env.path("kept").display().to_string();
    let line = "rehearse --accept KAFKA-18106 --on 3.9.2 --seeds 1";
    let first = env.run_with(line, &env.configs, &["--new-cluster", "--keep", &keep]);
    assert_output(&first, 0, &["starts as a new cluster"]);
    let saved_configs = env.shell("find \"$PWD/kept\" -name server.properties | sort");
    env.configs = saved_configs.lines().map(str::to_owned).collect();
    env.check(line, 0, &["metadata and messages are kept"]);
    let line = format!("{line} --require messages");
    env.check(&line, 2, &["the given files have no partition"]);
    let output = env.run_with(&line, &env.configs[..1], &[]);
    assert_output(&output, 1, &["messages were not checked", "broker 2"]);
}

#[test]
fn a_wrong_epoch_checkpoint_fails_whichever_node_leads() {
    let env = TestEnv::from_history("l5-failover-4.4.0", "final");
    let checkpoint = env.log_path(1).join("leader-epoch-checkpoint");
    fs::write(checkpoint, "0\n1\n99 0\n").unwrap();
    let health_check = "rehearse --on 4.4.0 --seeds 1 --leader 1 --require healthy";
    env.check(health_check, 1, &[]);
    let diagnosis = env.json("diagnose --on 4.4.0 --seeds 2");
    assert!(strings_at(&diagnosis["findings"], "cause").contains(&"damaged-file"));
    env.apply_procedure(&diagnosis["procedures"][0]);
    env.check(health_check, 0, &[]);
}

#[test]
fn the_empty_log_of_a_former_leader_is_a_loss() {
    let env = TestEnv::from_history("l5-failover-4.4.0", "final");
    for index in 0..env.configs.len() {
        let log = env.log_path(index).display().to_string();
        env.shell(&format!(
            "find '{log}' -type f ! -name quorum-state -delete"
        ));
    }
    let verdict = &env.json("rehearse --on 4.4.0 --seeds 1")["verdict"];
    assert!(verdict["lossless"] == false && verdict["exit_status"] == 1);
}

#[test]
fn the_procedure_for_diverged_logs_repairs_them() {
    let env = TestEnv::from_scenario(include_str!(
        "../../../simulations/museum/MISSING-EPOCHS.scenario"
    ));
    let line = "diagnose --on 4.4.0 --seeds 4";
    env.apply_procedure(&env.json(line)["procedures"][0]);
    env.check(line, 0, &[]);
}

/// A scenario that leaves node 1 with a different ACL record than nodes 2 and 3, at the same offset and epoch.
const DIVERGED_LOGS: &str = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun until quiet within 30s\nstop all\nback-up 1 as b1\nback-up 2 as \
    b2\nback-up 3 as b3\nstart all\nrun until quiet within 30s\ncreate-acl allow User:alice read topic orders\nrun 2s\nstop \
    all\nback-up 1 as a1\nrestore b1 to 1\nrestore b2 to 2\nrestore b3 to 3\nstart all\nrun until quiet within 30s\ncreate-acl \
    allow User:evely read topic orders\nrun 2s\nstop all\nrestore a1 to 1\n";

#[test]
fn divergence_within_an_epoch_requires_replacing_the_log() {
    let diagnosis = TestEnv::from_scenario(DIVERGED_LOGS).json("diagnose --on 4.4.0 --seeds 4");
    let mut kinds = strings_at(&diagnosis["procedures"], "kind");
    kinds.dedup();
    assert_eq!(kinds, ["copy-log", "resync"]);
}

#[test]
fn divergence_visible_only_in_snapshots_is_a_loss() {
    let expire_logs = "set metadata.log.max.record.bytes.between.snapshots 500\nset metadata.max.retention.bytes 1\n\
        set metadata.log.segment.ms 5000\nstart 2 3\nrun until active within 20s\nstart 1\nrun 200s\nstop 1\nrun 2s\nstop all\n";
    let env = TestEnv::from_scenario(&format!("{DIVERGED_LOGS}{expire_logs}"));
    let verdict = &env.json("rehearse --on 4.4.0 --seeds 1")["verdict"];
    assert_eq!(verdict["lossless"], false);
}

#[test]
fn an_old_diverged_log_is_a_loss_and_is_not_copied() {
    let env = TestEnv::from_scenario(
        "version 5\nenvironment ideal\ncontrollers 1 2 3\nset metadata.log.max.record.bytes.between.snapshots 1000\nset metadata.max.retention.bytes 1000
        set metadata.log.segment.ms 10000\nformat all\nstart all\nrun 5s\ncreate-acl allow User:a read topic t\nrun 1s\nstop all
        back-up 1 as b1\nback-up 2 as b2\nback-up 3 as b3\nstart all\nrun 5s\ndelete-acls principal User:a\nrun 1s\nkill all
        back-up 3 as old\nrestore b1 to 1\nrestore b2 to 2\nrestore b3 to 3\nstart all\nrun 205s\nkill all\nrestore old to 3\n",
    );
    let diagnosis = env.json("diagnose --on 4.4.0 --seeds 2");
    assert_eq!(diagnosis["verdict"]["lossless"], false);
    assert_eq!(diagnosis["verdict"]["metadata"]["state"], "lost");
    assert!(!strings_at(&diagnosis["procedures"], "kind").contains(&"copy-log"));
}
