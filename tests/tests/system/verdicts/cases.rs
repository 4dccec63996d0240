//! The folders of `tests/operators` that test a verdict or its advice.

use super::site::{Site, assert_output, get, list, set, strings_at};

/// Follows the procedure at this index, after which nothing may be wrong.
fn assert_repairs(case: &str, release: &str, at: usize) -> Site {
    let (site, line) = (Site::case(case), format!("diagnose --on {release}"));
    site.apply_procedure(&site.json(&line)["ways_out"][at]);
    assert_output(&site.run(&line), 0, &["no problem found", "not checked: "]);
    site
}

#[test]
fn moved_metadata_dir() {
    let procedures = &Site::case("moved-metadata-dir").json("diagnose --on 3.9.2")["ways_out"];
    assert_eq!(
        strings_at(procedures, "kind"),
        ["change-config", "move-directory"]
    );
    for (at, dir) in ["data-1", "meta"].into_iter().enumerate() {
        assert_eq!(
            strings_at(&procedures[at]["commands"], "action")[..2],
            ["stop", "backup"]
        );
        let site = assert_repairs("moved-metadata-dir", "3.9.2", at);
        assert!(site.log(0).starts_with(site.path(dir)));
        assert_eq!(site.json("diagnose --on 3.9.2")["nodes"][0]["log_end"], 14);
    }
}

#[test]
fn changed_node_id() {
    let site = Site::case("changed-node-id");
    assert_eq!(
        strings_at(&site.json("diagnose --on 3.9.2")["ways_out"], "kind"),
        ["change-config"]
    );
    assert_output(
        &site.run("diagnose --on 3.9.2"),
        1,
        &["set node.id back to 1"],
    );
    let site = assert_repairs("changed-node-id", "3.9.2", 0);
    assert_eq!(get(&site.configs[0], "node.id").unwrap(), "1");
}

#[test]
fn a_property_over_several_lines_is_replaced_whole() {
    let site = Site::case("changed-node-id");
    set(
        &site.configs[0],
        "controller.quorum.voters",
        "\\\n  2@127.0.0.1:17101",
    );
    site.apply_procedure(&site.json("diagnose --on 3.9.2")["ways_out"][0]);
    assert_eq!(
        site.shell("grep @ 1.properties"),
        "controller.quorum.voters=1@127.0.0.1:17101\n"
    );
}

#[test]
fn damaged_log_is_green() {
    let site = Site::case("damaged-log-is-green");
    for command in ["rehearse", "diagnose"] {
        let answer = site.run(&format!("{command} --on 3.9.2"));
        assert_output(
            &answer,
            1,
            &[
                "LOSS",
                "topic orders",
                "orders-0",
                "offsets 1 to 13",
                "before any start",
            ],
        );
        assert_output(&answer, 1, &["is damaged"]);
        assert!(!answer.out.contains("nothing is"), "{}", answer.out);
    }
}

#[test]
fn bootstrap_dropped() {
    let site = Site::case("bootstrap-dropped");
    let format = "format -t MkU3OEVBNTcwNTJENDM2Qg --kafka 4.4.0 -r 4.3 -S SCRAM-SHA-256=[name=alice,password=dummy]";
    assert_eq!(site.run(format).code, 0);
    assert_output(
        &site.run("rehearse --on 4.3.1"),
        1,
        &["LOSS", "the SCRAM user alice; 5 feature levels"],
    );
    assert_output(
        &site.run("diagnose --on 4.3.1"),
        1,
        &["LOSS", "start all nodes on 4.4.0"],
    );
    assert_output(
        &site.run("rehearse --on 4.4.0"),
        0,
        &["starts as a new cluster"],
    );
}

#[test]
fn removed_topic_configs() {
    let site = Site::case("removed-topic-configs");
    let named = [
        "LOSS",
        "message.downconversion.enable of topic",
        "message.timestamp.difference.max.ms of topic",
        "step 2",
    ];
    assert_output(&site.run("rehearse --on 3.9.2 --then 4.4.0"), 1, &named);
    assert_output(
        &site.run("rehearse --on 3.9.2 --then 4.1.2"),
        0,
        &["metadata is kept"],
    );
}

#[test]
fn live_copies() {
    let mut site = Site::case("live-copies");
    site.shell("tar xf live-copies.tar.xz && mv live/node-* .");
    (1..=3).for_each(|id| site.add_configs(&format!("node-{id}")));
    let phrases = [
        "LOSS",
        "prefixes of each other in one epoch",
        "3 minutes apart",
        "add --live-copies",
    ];
    assert_output(&site.run("rehearse --on 3.9.2 --seeds 8"), 1, &phrases);
    let live = "rehearse --on 3.9.2 --roll 4.4.0 --seeds 8 --live-copies --require healthy";
    assert_output(&site.run(live), 0, &["metadata is kept", "catch up"]);
    // The option does not excuse logs that are gone.
    site.shell("rm -r node-[12]/data/__cluster_metadata-0");
    assert_output(
        &site.run("rehearse --on 4.4.0 --seeds 8 --live-copies --require healthy"),
        1,
        &["--live-copies extends no metadata log"],
    );
}

#[test]
fn two_voters() {
    let answer =
        Site::case("two-voters").run("rehearse --on 3.9.2 --kill 1 --roll 4.0.2 --require active");
    let phrases = [
        "the quorum is unavailable during step 2",
        "no quorum while node 1 is down",
        "no quorum while any one of nodes 1 and 2 is down",
    ];
    assert_output(&answer, 0, &phrases);
    let three = Site::lived("l4-upgrade-static", "at-3.9.2")
        .json("rehearse --on 3.9.2 --kill 1 --roll 4.0.2");
    assert_eq!(three["verdict"]["status"], "passed");
}

#[test]
fn a_procedure_must_not_crash_nodes() {
    let site = Site::case("way-out-kills-nodes");
    let answer = site.run("diagnose --on 3.9.1 --verbose --seeds 32");
    assert_output(&answer, 1, &["copy __cluster_metadata-0 of node 1"]);
    for wrong in ["are missing", "with --verbose"] {
        assert!(!answer.out.contains(wrong), "{}", answer.out);
    }
    let procedures = &site.json("diagnose --on 3.9.1")["ways_out"];
    assert!(
        list(procedures)
            .iter()
            .all(|procedure| procedure["lossless"] == true
                && list(&procedure["then"]["left_out"]).is_empty())
    );
    assert!(!strings_at(procedures, "kind").contains(&"shrink-quorum"));
    let copy = strings_at(procedures, "kind")
        .iter()
        .position(|kind| *kind == "copy-log");
    assert_repairs("way-out-kills-nodes", "3.9.1", copy.unwrap());
}

#[test]
fn authorizer_blocks_votes() {
    let answer = Site::case("authorizer-blocks-votes").run("diagnose --on 3.9.2");
    assert_output(
        &answer,
        1,
        &["there is no leader", "ANONYMOUS", "super.users"],
    );
    assert_repairs("authorizer-blocks-votes", "3.9.2", 0);
}

#[test]
fn scram_between_controllers() {
    let answer = Site::case("scram-between-controllers").run("diagnose --on 4.0.2");
    assert_output(&answer, 1, &["there is no leader", "why: ", "SCRAM"]);
}

#[test]
fn voters_share_an_address() {
    let answer = Site::case("voters-share-an-address").run("diagnose --on 3.9.2");
    assert_output(
        &answer,
        1,
        &["there is no leader", "why: ", "127.0.0.1:9093", "own"],
    );
}

#[test]
fn removed_class() {
    let answer =
        Site::case("removed-class").run("rehearse --on 3.9.2 --roll 4.0.2 --require active");
    assert_output(
        &answer,
        1,
        &[
            "no controller is active at the end",
            "node 1 is active",
            "why: ",
            "removed",
        ],
    );
}

#[test]
fn old_broker_feature() {
    let line = "rehearse --on 3.9.2 --roll 4.4.0 --upgrade-feature metadata.version=4.4-IV2 --require active";
    let phrases = [
        "needs upgraded brokers",
        "not checked: the release",
        "roll broker 11 to 4.4.0",
        "broker 11 is registered with metadata.version up to 3.9-IV0",
    ];
    assert_output(&Site::case("old-broker-feature").run(line), 0, &phrases);
}

#[test]
fn small_segments_upgrade() {
    let answer = Site::case("small-segments-upgrade")
        .run("rehearse --on 3.9.2 --roll 4.4.0 --require active");
    let phrases = "topic small segment.bytes=10000, below the minimum of 1048576";
    assert_output(&answer, 1, &["2. roll to 4.4.0", phrases]);
}

#[test]
fn a_value_that_can_stop_a_real_start_is_no_pass() {
    for (key, value, codes) in [
        ("metrics.recording.level", "WARN", [1, 1]),
        ("log.flush.interval.ms", "-2", [1, 1]),
        ("socket.request.max.bytes", "100", [1, 0]),
        ("socket.send.buffer.bytes", "-1", [0, 0]),
    ] {
        let site = Site::combined();
        set(&site.configs[0], key, value);
        let line = "rehearse --on 3.9.2 --require healthy";
        let found =
            ["", " --assume low-limits"].map(|more| site.run(&format!("{line}{more}")).code);
        assert_eq!(found, codes, "{key}");
    }
}
