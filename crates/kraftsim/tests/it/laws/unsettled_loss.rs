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

/// Only `stale` has `change`, because the cluster returns to earlier backups, and `stale` then gets its newer disk back.
fn cluster_with_gap(stale: i32, change: &str) -> Workdir {
    let lines = format!(
        "version 5; environment ideal; accept LOG-1/changed-files; controllers 1 2 3; \
        set metadata.log.max.record.bytes.between.snapshots 1000; set metadata.max.retention.bytes 1000; \
        set metadata.log.segment.ms 10000; format all; start all; run 5s; stop all; \
        back-up 1 as a; back-up 2 as b; back-up 3 as c; start all; run 5s; {change}; run 1s; kill all; \
        back-up {stale} as newer; restore a to 1; restore b to 2; restore c to 3; \
        repeat 2; start all; run 5s; stop all; end; start all; run 65s; kill all; restore newer to {stale}\n"
    );
    Workdir::after_with(&lines.replace("; ", "\n"), "--accept MISSING-EPOCHS")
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
    for case in 0..by_tier(1, 6, 12) {
        let (change, name) = CHANGES[case % CHANGES.len()];
        // In these runs, node 1 would exit instead, which is a failure.
        let stale = 2 + Rng::from_seed(case as u64).below(2) as i32;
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
    for stale in 2..=by_tier(2, 3, 3) {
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
        let (id, copy) = (1 + rng.below(3), rng.pick(&["old", "lost+found"]).unwrap());
        dir.shell(&format!(
            "cd kept/a/node-{id}/data/__cluster_metadata-0; mkdir {copy}; cp *.log {copy}"
        ));
        assert_eq!(statuses(&dir, "none"), [2; 3]);
        assert_eq!(statuses(&dir, "unknown-logs"), [0; 3]);
    }
}
