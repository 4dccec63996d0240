//! What counts as loss or damage, and what does not.

use std::fs;

use raft_log::batch::read_batches;

use super::site::{Site, assert_says, change, each, files, set};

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
        let answer = Site::lived(name, "final").run(&format!(
            "rehearse --on {release} --then {release} --seeds 1"
        ));
        assert_says(&answer, 0, &["nothing is lost"]);
    }
}

#[test]
fn every_kind_of_entity_is_found_behind_damage() {
    let site = Site::lived("l1-rich-4.4.0", "final");
    site.shell("rm node-1/data/*/*-0000000001.checkpoint");
    change(&files(&site.log(0), ".log")[0], |bytes| bytes[100] ^= 1);
    let document = site.json("rehearse --on 4.4.0 --seeds 1");
    let kinds = each(&document["verdict"]["missing"], "kind");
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

/// Each field of the last batch's header, with or without the protection of the CRC.
#[test]
fn a_changed_byte_is_never_taken_for_a_torn_write() {
    for field in [7, 10, 15, 16, 18, 62] {
        let site = Site::combined();
        site.shell("rm data-1/__cluster_metadata-0/*.snapshot");
        change(&files(&site.log(0), ".log")[0], |bytes| {
            let last = read_batches("", &bytes.clone().into(), 0)
                .last()
                .unwrap()
                .unwrap();
            let at = bytes.len() - last.size() + field;
            bytes[at] ^= 1;
        });
        assert_says(
            &site.run("rehearse --on 3.9.2 --seeds 1"),
            1,
            &["is damaged"],
        );
    }
}

#[test]
fn a_torn_append_is_a_warning() {
    let site = Site::combined();
    change(&files(&site.log(0), ".log")[0], |bytes| {
        bytes.extend_from_within(..70);
    });
    assert_says(
        &site.run("diagnose --on 3.9.2"),
        0,
        &["the quorum works, but", "incomplete batch"],
    );
}

#[test]
fn damage_that_the_leader_repairs_still_fails() {
    let site = Site::lived("l4-upgrade-static", "at-3.9.2");
    change(&files(&site.log(1), ".log")[0], |bytes| bytes[1_000] ^= 1);
    assert_says(
        &site.run("diagnose --on 3.9.2"),
        1,
        &["DAMAGE in the files of node 2", "copy __cluster_metadata-0"],
    );
}

#[test]
fn a_deleted_segment_is_loss() {
    let site = Site::lived("l4-upgrade-static", "final");
    site.shell("rm node-*/data/*/*.log");
    assert_says(
        &site.run("rehearse --on 4.4.0"),
        1,
        &["LOSS", "shows that it reached"],
    );
}

#[test]
fn partition_folders_need_their_topic_and_their_broker() {
    let wiped = Site::combined();
    fs::remove_dir_all(wiped.log(0)).unwrap();
    let renumbered = Site::case("changed-node-id");
    set(renumbered.path("data-1/meta.properties"), "node.id", "2");
    fs::remove_file(renumbered.log(0).join("quorum-state")).unwrap();
    for site in [wiped, renumbered] {
        assert_says(
            &site.run("rehearse --on 3.9.2"),
            1,
            &["LOSS", "partition folder orders-0"],
        );
        site.shell("mv data-1/orders-0 data-1/orders-0.1f-delete");
        assert_says(&site.run("rehearse --on 3.9.2"), 0, &["nothing is lost"]);
    }
}

#[test]
fn a_user_that_only_one_node_was_formatted_with_can_be_lost() {
    for (formatted_with_user, code, said) in
        [(1, 1, "the SCRAM user bob"), (2, 0, "nothing is lost")]
    {
        let site = Site::case("two-voters");
        site.shell("rm -r data-1 data-2");
        for (at, config) in site.configs.chunks(1).enumerate() {
            let user = (at < formatted_with_user)
                .then_some("--add-scram=SCRAM-SHA-512=[name=bob,password=x]");
            assert_eq!(
                site.run_with(
                    "format -t MkU3OEVBNTcwNTJENDM2Qg --kafka 4.4.0",
                    config,
                    user.as_slice()
                )
                .code,
                0
            );
        }
        assert_says(&site.run("rehearse --on 4.4.0 --seeds 8"), code, &[said]);
    }
}

#[test]
fn a_lucky_seed_does_not_hide_a_majority_without_the_records() {
    let site = Site::case("way-out-kills-nodes");
    let lucky = "rehearse --on 3.9.1 --seeds 1 --leader 1 --require no-loss";
    assert_says(&site.run(lucky), 1, &["loss is possible: nodes 2 and 3"]);
    assert_says(
        &site.run(&format!("{lucky} --start-order 1,2,+20s,3")),
        0,
        &["nothing is lost"],
    );
}
