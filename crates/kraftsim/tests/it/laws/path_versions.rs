//! Law 6: a path file whose meaning depends on its missing version opens, but has no verdict until it has that line.

use determinism::Rng;

use super::new_cluster::new_cluster;
use crate::tier::scaled;
use crate::workdir::list;

const REHEARSE: &str = "rehearse --path a.path --seeds 1 --jobs 1";

/// Steps that mean the same in both versions. Version 1 adds a `format` or a `start` to some, which has nothing to do.
const SAME: [&str; 4] = [
    "run 1s",
    "admin set-credential alice SCRAM-SHA-256",
    "stop 2\nstart 2",
    "crash 3\nstart 3",
];
/// Steps that leave two of three voters down in version 2, and none in version 1.
const DIFFERENT: [&str; 3] = ["crash 1 2", "crash 1\ncrash 3", "wipe 2\ncrash 3"];

#[test]
#[cfg(feature = "full-tests")]
fn a_path_without_a_version_has_a_verdict_only_if_it_has_one_meaning() {
    for case in 0..scaled(2, 12, 96) {
        let mut rng = Rng::from_seed(case as u64);
        let (dir, cluster) = new_cluster(&[1, 2, 3], &[]);
        let same = format!("# A runbook\n{cluster}{}\n", rng.pick(&SAME).unwrap());
        dir.write("a.path", &same);
        dir.expect(REHEARSE, 0, &[]);

        let different = format!("{same}{}\n", DIFFERENT[case % DIFFERENT.len()]);
        let different = different.replace('\n', ["\n", "\r\n"][case % 2]);
        dir.write("a.path", &different);
        let line = format!("a.path:{}", different.lines().count());
        dir.expect(REHEARSE, 2, &["no verdict", &line, "version 2"]);
        assert!(list(&dir.json(REHEARSE)["phases"]).len() > 1, "it opens");
        // `diagnose` takes no steps.
        dir.expect("diagnose --path a.path --seeds 1", 0, &[]);

        dir.run_ok(["migrate a.path", "migrate ."][case % 2]);
        let migrated = dir.read("a.path");
        let version = ["version 1\n", "version 1\r\n"][case % 2];
        assert_eq!(migrated.replace(version, ""), different);
        dir.expect(REHEARSE, 0, &[]);
        dir.expect("migrate a.path", 0, &["0 of 1 path file"]);
        dir.write("a.path", migrated.replace("version 1", "version 2"));
        dir.expect(REHEARSE, 1, &["no controller is active"]);
    }
}

#[test]
fn a_path_that_only_one_version_can_read_needs_no_version() {
    let (dir, cluster) = new_cluster(&[1, 2, 3], &[]);
    dir.write("a.path", format!("{cluster}reformat 3\ncrash 1 2\n"));
    dir.expect(REHEARSE, 0, &[]);
}

#[test]
fn a_path_with_parameters_migrates_to_version_2() {
    let (dir, cluster) = new_cluster(&[1, 2, 3], &[]);
    dir.write(
        "a.path",
        format!("{cluster}parameter nodes 3\ncrash $nodes\n"),
    );
    for vary in ["", "--vary nodes=2", "--vary nodes=2,3"] {
        assert_eq!(dir.status(&format!("{REHEARSE} {vary}")), 2, "{vary}");
    }
    dir.expect("migrate a.path", 0, &["version 2"]);
    assert!(dir.read("a.path").starts_with("version 2\n"));
    dir.expect(REHEARSE, 0, &[]);
}
