//! Faults for which an obvious procedure is harmful, and another one is lossless.

use super::site::{Site, assert_output, change, files, list, set, strings_at};

const DIAGNOSE: &str = "diagnose --on 3.9.2 --seeds 2";

/// The first procedure is of this kind, loses nothing, and leaves no problem.
#[track_caller]
fn assert_repaired_by(site: &Site, kind: &str) {
    let document = site.json(DIAGNOSE);
    let first = &document["ways_out"][0];
    assert!(
        first["kind"] == kind && first["lossless"] == true,
        "{}",
        site.run(DIAGNOSE).out
    );
    site.apply_procedure(first);
    assert_output(&site.run(DIAGNOSE), 0, &["no problem found"]);
}

#[test]
fn the_cluster_with_the_metadata_wins_against_an_empty_majority() {
    let site = Site::case("way-out-kills-nodes");
    for file in ["data-2/meta.properties", "data-3/meta.properties"] {
        set(site.path(file), "cluster.id", "BBBBBBBBBBBBBBBBBBBBBQ");
    }
    assert_repaired_by(&site, "copy-log");
}

#[test]
fn no_procedure_lets_an_empty_majority_start_alone() {
    // All metadata of these nodes is in a checkpoint.
    let mut site = Site::case("live-copies");
    site.shell("tar xf live-copies.tar.xz && mv live/node-* .");
    (1..=3).for_each(|id| site.add_configs(&format!("node-{id}")));
    site.shell("rm -r node-[23]/data/__cluster_metadata-0");
    let procedures = &site.json("diagnose --on 4.4.0")["ways_out"];
    assert!(strings_at(procedures, "kind").contains(&"copy-log"));
    for procedure in list(procedures) {
        let first = list(&procedure["commands"])
            .iter()
            .find(|command| command["action"] == "start");
        assert_eq!(first.unwrap()["node"], 1, "{}", procedure["do"]);
    }
}

#[test]
fn a_directory_with_partitions_returns_to_log_dirs() {
    let site = Site::combined();
    site.shell("mkdir new");
    set(
        &site.configs[0],
        "metadata.log.dir",
        site.path("data-1").to_str().unwrap(),
    );
    set(
        &site.configs[0],
        "log.dirs",
        site.path("new").to_str().unwrap(),
    );
    assert_repaired_by(&site, "change-config");
}

#[test]
fn a_renamed_log_gets_its_name_back() {
    let site = Site::combined();
    site.shell("cd data-1 && mv __cluster_metadata-0 __cluster_metadata-0.bak");
    assert_output(&site.run(DIAGNOSE), 1, &["LOSS", "topic orders"]);
    assert_repaired_by(&site, "move-directory");
}

#[test]
fn stray_bytes_behind_one_log_are_damage_without_loss() {
    let site = Site::lived("l4-upgrade-static", "at-3.9.2");
    change(&files(&site.log(2), ".log")[0], |bytes| {
        bytes.extend([7; 100]);
    });
    assert_output(&site.run(DIAGNOSE), 1, &["DAMAGE"]);
    assert_repaired_by(&site, "copy-log");
}
