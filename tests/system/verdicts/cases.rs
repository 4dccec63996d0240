//! Tests the verdicts and recovery procedures for the misconfigured clusters in `tests/inputs/misconfigured-clusters`.
#![cfg(feature = "full-tests")]

use super::env::{TestEnv, VOTERS_KEY, assert_output, get_property, list, strings_at};

/// Applies the proposed recovery procedure at `index`, and asserts that `diagnose` then passes.
fn assert_repairs(case: &str, release: &str, index: usize) -> TestEnv {
    let (env, line) = (TestEnv::from_case(case), format!("diagnose --on {release}"));
    env.apply_procedure(&env.json(&line)["procedures"][index]);
    env.check(&line, 0, &["the quorum works"]);
    env
}

#[test]
fn a_moved_metadata_dir_has_two_working_repairs() {
    let procedures =
        &TestEnv::from_case("moved-metadata-dir").json("diagnose --on 3.9.2")["procedures"];
    assert_eq!(
        strings_at(procedures, "kind"),
        ["change-config", "move-directory"]
    );
    for (index, dir) in ["data-1", "meta"].into_iter().enumerate() {
        assert_eq!(
            strings_at(&procedures[index]["commands"], "action")[..2],
            ["stop", "backup"]
        );
        let env = assert_repairs("moved-metadata-dir", "3.9.2", index);
        assert!(env.log_path(0).starts_with(env.path(dir)));
        assert_eq!(env.json("diagnose --on 3.9.2")["nodes"][0]["log_end"], 14);
    }
}

#[test]
fn a_changed_node_id_is_reverted() {
    let env = TestEnv::from_case("changed-node-id");
    assert_eq!(
        strings_at(&env.json("diagnose --on 3.9.2")["procedures"], "kind"),
        ["change-config"]
    );
    env.check("diagnose --on 3.9.2", 1, &["set node.id back to 1"]);
    let env = assert_repairs("changed-node-id", "3.9.2", 0);
    assert_eq!(get_property(&env.configs[0], "node.id").unwrap(), "1");
}

#[test]
fn a_property_over_several_lines_is_replaced_whole() {
    let env = TestEnv::from_case("changed-node-id");
    env.set_config(0, VOTERS_KEY, "\\\n  2@127.0.0.1:17101");
    env.apply_procedure(&env.json("diagnose --on 3.9.2")["procedures"][0]);
    assert_eq!(
        env.shell("grep @ 1.properties"),
        "controller.quorum.voters=1@127.0.0.1:17101\n"
    );
}

#[test]
fn a_damaged_log_is_reported_as_loss() {
    let env = TestEnv::from_case("damaged-log");
    for command in ["rehearse", "diagnose"] {
        let output = env.run(&format!("{command} --on 3.9.2"));
        assert_output(
            &output,
            1,
            &["LOSS", "topic orders", "orders-0", "offsets 1 to 13"],
        );
        assert_output(&output, 1, &["before any start"]);
        assert_output(&output, 1, &["is damaged"]);
        assert!(!output.out.contains("nothing is"), "{}", output.out);
    }
}

#[test]
fn bootstrap_records_that_an_older_release_ignores_are_a_loss() {
    let env = TestEnv::from_case("bootstrap-dropped");
    let format = "format -t MkU3OEVBNTcwNTJENDM2Qg --kafka 4.4.0 -r 4.3 -S SCRAM-SHA-256=[name=alice,password=dummy]";
    assert_eq!(env.run(format).code, 0);
    env.check(
        "rehearse --on 4.3.1",
        1,
        &["LOSS", "the SCRAM user alice; 5 feature levels"],
    );
    env.check(
        "diagnose --on 4.3.1",
        1,
        &["LOSS", "start all nodes on 4.4.0"],
    );
    env.check("rehearse --on 4.4.0", 0, &["starts as a new cluster"]);
}

#[test]
fn topic_configs_that_an_upgrade_drops_are_a_loss() {
    let env = TestEnv::from_case("removed-topic-configs");
    let phrases = [
        "LOSS",
        "message.downconversion.enable of topic",
        "message.timestamp.difference.max.ms of topic",
        "step 2",
    ];
    env.check("rehearse --on 3.9.2 --then 4.4.0", 1, &phrases);
    env.check(
        "rehearse --on 3.9.2 --then 4.1.2 --accept KAFKA-18106",
        0,
        &["metadata is kept"],
    );
}

#[test]
fn lagging_logs_pass_only_with_live_copies() {
    let mut env = TestEnv::from_case("live-copies");
    env.shell("tar xf live-copies.tar.xz && mv live/node-* .");
    (1..=3).for_each(|id| env.add_configs(&format!("node-{id}")));
    let line = "rehearse --on 3.9.2 --seeds 8";
    env.check(line, 2, &["--live-copies", "--assume stopped"]);
    env.check(&format!("{line} --assume stopped"), 1, &["LOSS"]);
    let live_copies_line =
        "rehearse --on 3.9.2 --roll 4.4.0 --seeds 8 --live-copies --require healthy";
    env.check(live_copies_line, 0, &["metadata is kept", "catch up"]);
    // `--live-copies` declares that the files were copied from running nodes. It tolerates lagging logs, but not missing logs.
    env.shell("rm -r node-[12]/data/__cluster_metadata-0");
    env.check(
        "rehearse --on 4.4.0 --seeds 8 --live-copies --require healthy",
        1,
        &["--live-copies extends no metadata log"],
    );
}

#[test]
fn two_voters_lose_the_quorum_during_a_restart() {
    let output = TestEnv::from_case("two-voters")
        .run("rehearse --on 3.9.2 --kill 1 --roll 4.0.2 --require active");
    let phrases = [
        "the quorum is unavailable during step 2",
        "no quorum while node 1 is down",
        "no quorum while any one of nodes 1 and 2 is down",
    ];
    assert_output(&output, 0, &phrases);
    let three_voter_report = TestEnv::from_history("l4-upgrade-static", "at-3.9.2")
        .json("rehearse --on 3.9.2 --kill 1 --roll 4.0.2");
    assert_eq!(three_voter_report["verdict"]["status"], "passed");
}

#[test]
fn a_procedure_must_not_crash_nodes() {
    let env = TestEnv::from_case("procedure-crashes-nodes");
    let output = env.run("diagnose --on 3.9.1 --verbose --seeds 32");
    assert_output(&output, 1, &["copy __cluster_metadata-0 of node 1"]);
    for unexpected_text in ["are missing", "with --verbose"] {
        assert!(!output.out.contains(unexpected_text), "{}", output.out);
    }
    // `then.left_out` lists the nodes that are still unhealthy after a procedure.
    let procedures = &env.json("diagnose --on 3.9.1")["procedures"];
    assert!(
        list(procedures)
            .iter()
            .all(|procedure| procedure["lossless"] == true
                && list(&procedure["then"]["left_out"]).is_empty())
    );
    assert!(!strings_at(procedures, "kind").contains(&"shrink-quorum"));
    let copy_index = strings_at(procedures, "kind")
        .iter()
        .position(|kind| *kind == "copy-log");
    assert_repairs("procedure-crashes-nodes", "3.9.1", copy_index.unwrap());
}

#[test]
fn an_authorizer_that_blocks_votes_is_repaired() {
    let output = TestEnv::from_case("authorizer-blocks-votes").run("diagnose --on 3.9.2");
    assert_output(
        &output,
        1,
        &["there is no leader", "ANONYMOUS", "super.users"],
    );
    assert_repairs("authorizer-blocks-votes", "3.9.2", 0);
}

#[test]
fn scram_between_controllers_is_diagnosed() {
    TestEnv::from_case("scram-between-controllers").check(
        "diagnose --on 4.0.2",
        1,
        &["SCRAM", "there is no leader"],
    );
}

#[test]
fn a_shared_voter_address_is_diagnosed() {
    TestEnv::from_case("voters-share-an-address").check(
        "diagnose --on 3.9.2",
        1,
        &["there is no leader", "127.0.0.1:9093", "own"],
    );
}

#[test]
fn a_removed_class_fails_the_upgrade() {
    TestEnv::from_case("removed-class").check(
        "rehearse --on 3.9.2 --roll 4.0.2 --require active",
        1,
        &[
            "no controller is active at the end",
            "removed",
            "do not take step 2",
            "1. start on 3.9.2 ok",
        ],
    );
}

#[test]
fn a_feature_upgrade_requires_upgraded_brokers() {
    let line = "rehearse --on 3.9.2 --roll 4.4.0 --upgrade-feature metadata.version=4.4-IV2 --require active";
    let phrases = [
        "needs upgraded brokers",
        "broker 11 is registered with metadata.version up to 3.9-IV0",
        "roll broker 11 to 4.4.0",
        "not checked the release",
    ];
    TestEnv::from_case("old-broker-feature").check(line, 0, &phrases);
}

#[test]
fn a_segment_size_below_the_new_minimum_fails_the_upgrade() {
    let output = TestEnv::from_case("small-segments-upgrade")
        .run("rehearse --on 3.9.2 --roll 4.4.0 --require active");
    let phrase = "topic small segment.bytes=10000, below the minimum of 1048576";
    assert_output(
        &output,
        1,
        &[phrase, "step 2 (roll to 4.4.0", "stored-config-rejected"],
    );
}

#[test]
fn a_config_value_that_can_prevent_startup_fails() {
    for (key, value, codes) in [
        ("metrics.recording.level", "WARN", [1, 1]),
        ("log.flush.interval.ms", "-2", [1, 1]),
        ("socket.request.max.bytes", "100", [2, 0]),
        ("socket.send.buffer.bytes", "-1", [0, 0]),
    ] {
        let env = TestEnv::combined();
        env.set_config(0, key, value);
        let line = "rehearse --on 3.9.2 --require healthy";
        let actual = ["", " --assume low-limits"]
            .map(|extra_args| env.run(&format!("{line}{extra_args}")).code);
        assert_eq!(actual, codes, "{key}");
    }
}
