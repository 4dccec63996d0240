//! Tests that `inspect` passes neither a log that has lost records, nor an incomplete archive of `collect`.

use determinism::Rng;

use crate::tier;
use crate::workdir::Workdir;

const LOG: &str = "__cluster_metadata-0";

#[test]
fn a_log_that_has_lost_records_is_damaged() {
    for seed in 0..tier::scaled(3, 20, 200) {
        let mut rng = Rng::from_seed(seed);
        let release = rng.pick(&["3.9.2", "4.3.1", "4.4.0"]).unwrap();
        let end = rng.pick(&["stop", "crash"]).unwrap();
        let dir = Workdir::after(&format!(
            "version 5\nseed {seed}\nrelease {release}\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\nrun 1s\n{end} all\n"
        ));
        let node = rng.pick(&[1, 2, 3]).unwrap();
        dir.expect("inspect kept/a --brief", 0, &["no damage"]);
        for loss in [": >", "rm"] {
            dir.shell(&format!(
                "rm -rf copy; cp -R kept/a/node-{node}/data copy; {loss} copy/{LOG}/00000000000000000000.log; tar cf copy.tar copy"
            ));
            for source in ["copy", "copy.tar", &format!("copy/{LOG}")] {
                dir.expect(
                    &format!("inspect {source} --brief"),
                    1,
                    &["the log ends at offset 0"],
                );
            }
            assert_eq!(dir.status("inspect copy --json"), 1);
            assert_eq!(dir.status("inspect copy --diff copy"), 1);
        }
    }
}

#[test]
fn an_archive_that_lacks_a_member_is_not_read_completely() {
    let dir = Workdir::after(
        "version 5\ncontrollers 1\nformat all\nstart all\nrun until stable\nstop 1\n",
    );
    dir.collect_kept(&[1]);
    dir.expect("inspect 1.tar.gz --brief", 0, &["no damage"]);
    dir.shell("gzip -dc 1.tar.gz >whole.tar; tar tf whole.tar >members");
    let members = dir.read("members");
    // Without its first member, it is a plain archive of all the files.
    let members: Vec<_> = members.lines().skip(1).collect();
    assert!(members.len() > 4, "{members:?}");
    for member in members {
        dir.shell(&format!(
            "cp whole.tar cut.tar; tar --delete -f cut.tar {member}; gzip -f cut.tar"
        ));
        dir.expect(
            "inspect cut.tar.gz --brief",
            2,
            &[&format!("{member} is missing")],
        );
        assert_eq!(
            dir.status("inspect 1.tar.gz --diff cut.tar.gz"),
            2,
            "{member}"
        );
    }
}
