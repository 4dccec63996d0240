//! Law 4: there is no verdict for a loss that the files suggest and cannot settle.
//!
//! One controller is down until retention has deleted the records that follow its log. It may have a change that the others never had.

use determinism::Rng;
use kraftsim::Release;
use kraftsim::rehearsal::{Request, rehearse};

use crate::tier::by_tier;
use crate::workdir::{Workdir, kept_nodes};

/// Each change, and the name that reports its loss.
const CHANGES: [(&str, &str); 3] = [
    ("set-credential bob SCRAM-SHA-256", "bob"),
    ("set-quota producer_byte_rate 7 for user dora", "dora"),
    (
        "alter-config cluster set log.retention.ms 7000",
        "log.retention.ms",
    ),
];

/// Only `stale` has `change`, because the other controllers return to earlier backups.
fn cluster_with_gap(stale: i32, change: &str) -> Workdir {
    let [a, b] = [stale % 3 + 1, (stale + 1) % 3 + 1];
    let restart = format!("stop {a} {b}\nstart {a} {b}\nrun 5s\n").repeat(2);
    Workdir::after_with(
        &format!(
            "version 5\nenvironment ideal\naccept LOG-1/changed-files\ncontrollers 1 2 3
            set metadata.log.max.record.bytes.between.snapshots 1000
            set metadata.max.retention.bytes 1000
            set metadata.log.segment.ms 10000
            format all\nstart all\nrun 5s\nstop all\nback-up {a} as a\nback-up {b} as b
            start all\nrun 5s\n{change}\nrun 1s\nkill all
            restore a to {a}\nrestore b to {b}\nstart {a} {b}\nrun 5s\n{restart}run 125s\nkill {a} {b}\n"
        ),
        "--accept all",
    )
}

/// The exit statuses of `rehearse`, `diagnose` and the library.
fn statuses(dir: &Workdir, accepted: &str) -> [i32; 3] {
    let nodes = kept_nodes(&[1, 2, 3]);
    let options = format!("{nodes} --on 4.4.0 --seeds 1 --assume stopped --accept {accepted}");
    let mut request = Request::new(Release::V4_4_0).seeds(1);
    for id in 1..=3 {
        request = request.config(dir.join(&format!("kept/a/node-{id}/server.properties")));
    }
    let report = rehearse(&request.assume("stopped").accept(accepted)).unwrap();
    let [rehearsed, diagnosed] =
        ["rehearse", "diagnose"].map(|command| dir.status(&format!("{command} {options}")));
    [rehearsed, diagnosed, report.verdict().exit_status().into()]
}

#[test]
fn a_difference_across_a_gap_has_no_verdict_until_it_is_accepted() {
    for case in 0..by_tier(1, 6, 27) {
        let (change, name) = CHANGES[case % CHANGES.len()];
        let stale = 1 + Rng::from_seed(case as u64).below(3) as i32;
        let dir = cluster_with_gap(stale, change);
        assert_eq!(statuses(&dir, "none"), [2; 3], "{stale}: {change}");
        assert_eq!(statuses(&dir, "torn-tail"), [2; 3], "{stale}: {change}");
        assert_eq!(statuses(&dir, "unknown-logs"), [0; 3], "{stale}: {change}");
        let line = format!("rehearse {} --on 4.4.0 --seeds 1", kept_nodes(&[1, 2, 3]));
        dir.expect(&line, 2, &["no verdict", name, "--accept unknown-logs"]);
    }
}

#[test]
fn a_gap_across_which_nothing_differs_passes() {
    for stale in 1..=by_tier(1, 3, 3) {
        assert_eq!(statuses(&cluster_with_gap(stale, ""), "none"), [0; 3]);
    }
}

#[test]
fn a_copy_that_was_not_read_has_no_verdict_until_it_is_accepted() {
    for case in 0..by_tier(1, 4, 12) {
        let mut rng = Rng::from_seed(case);
        let dir = Workdir::after(
            "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\nkill all\n",
        );
        assert_eq!(statuses(&dir, "none"), [0; 3]);
        let (id, ending) = (1 + rng.below(3), rng.pick(&[".bak", "~"]).unwrap());
        dir.shell(&format!(
            "cd kept/a/node-{id}/data/__cluster_metadata-0; for file in *.log; do cp $file $file{ending}; done"
        ));
        assert_eq!(statuses(&dir, "none"), [2; 3]);
        assert_eq!(statuses(&dir, "unknown-logs"), [0; 3]);
    }
}
