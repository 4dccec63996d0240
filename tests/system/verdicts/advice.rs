//! Tests that `diagnose` proposes a lossless recovery procedure for faults whose obvious fix would lose data.
#![cfg(feature = "full-tests")]

use super::env::{TestEnv, edit_file, files, list, set_property, strings_at};

const DIAGNOSE: &str = "diagnose --on 3.9.2 --seeds 2";

/// Asserts that the first proposed procedure has this `kind`, is lossless, and repairs the cluster.
#[track_caller]
fn assert_repaired_by(env: &TestEnv, kind: &str) {
    let document = env.json(DIAGNOSE);
    let first = &document["procedures"][0];
    assert!(
        first["kind"] == kind && first["lossless"] == true,
        "{}",
        env.run(DIAGNOSE).out
    );
    env.apply_procedure(first);
    env.check(DIAGNOSE, 0, &["the quorum works"]);
}

#[test]
fn the_only_log_is_copied_to_an_empty_majority_with_another_cluster_id() {
    let env = TestEnv::from_case("procedure-crashes-nodes");
    for file in ["data-2/meta.properties", "data-3/meta.properties"] {
        set_property(env.path(file), "cluster.id", "BBBBBBBBBBBBBBBBBBBBBQ");
    }
    assert_repaired_by(&env, "copy-log");
}

#[test]
fn no_procedure_lets_an_empty_majority_start_alone() {
    let mut env = TestEnv::from_case("live-copies"); // All its metadata is in a checkpoint.
    env.shell("tar xf live-copies.tar.xz && mv live/node-* .");
    (1..=3).for_each(|id| env.add_configs(&format!("node-{id}")));
    env.shell("rm -r node-[23]/data/__cluster_metadata-0");
    let procedures = &env.json("diagnose --on 4.4.0")["procedures"];
    assert!(strings_at(procedures, "kind").contains(&"copy-log"));
    for procedure in list(procedures) {
        let first = list(&procedure["commands"])
            .iter()
            .find(|command| command["action"] == "start");
        assert_eq!(first.unwrap()["node"], 1, "{}", procedure["do"]);
    }
}

#[test]
fn a_directory_with_partitions_is_added_back_to_log_dirs() {
    let env = TestEnv::combined();
    env.shell("mkdir new");
    env.set_config(0, "metadata.log.dir", env.path("data-1").to_str().unwrap());
    env.set_config(0, "log.dirs", env.path("new").to_str().unwrap());
    assert_repaired_by(&env, "change-config");
}

#[test]
fn a_renamed_log_directory_is_moved_back() {
    let env = TestEnv::combined();
    env.shell("cd data-1 && mv __cluster_metadata-0 __cluster_metadata-0.bak");
    env.check(DIAGNOSE, 1, &["LOSS", "topic orders"]);
    assert_repaired_by(&env, "move-directory");
}

#[test]
fn trailing_garbage_in_one_log_is_damage_without_loss() {
    let env = TestEnv::from_history("l4-upgrade-static", "at-3.9.2");
    edit_file(&files(&env.log_path(2), ".log")[0], |bytes| {
        bytes.extend([7; 100]);
    });
    env.check(DIAGNOSE, 1, &["the metadata log of node 3 is damaged"]);
    assert_repaired_by(&env, "copy-log");
}
