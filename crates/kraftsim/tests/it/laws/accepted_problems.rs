//! Law 2 for rehearsals: accepting one problem hides no other. Each case has two problems with unrelated causes.

use determinism::Rng;

use super::new_cluster::new_cluster;
use crate::tier::scaled;
use crate::workdir::{CLUSTER_ID, Workdir, kept_nodes};

/// Checks that the command succeeds only if both problems are accepted.
#[track_caller]
fn check_both_needed(dir: &Workdir, line: &str, [first, second]: [&str; 2]) {
    dir.expect(&format!("{line} --accept {first}"), 1, &[second]);
    dir.expect(&format!("{line} --accept {second}"), 1, &[first]);
    dir.expect(&format!("{line} --accept {first},{second}"), 0, &[]);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_node_that_is_down_hides_no_step_without_effect() {
    for case in 0..scaled(1, 4, 40) {
        let mut ids = [1, 2, 3, 4, 5];
        let (dir, cluster) = new_cluster(&ids, &[]);
        Rng::from_seed(case).shuffle(&mut ids);
        let [stranger, skipped, rolled, ..] = ids;
        let format = format!("format {stranger} cluster-id {CLUSTER_ID} metadata-version 4.0");
        let cluster = cluster.replace("4.4.0", "4.3.1");
        dir.write("a.path", format!("version 2\n{cluster}{format}\n"));
        let line = format!("rehearse --path a.path --seeds 1 --roll {skipped}=4.4.0 {rolled}");
        check_both_needed(&dir, &line, ["nodes-down", "no-effect"]);
    }
}

#[test]
fn a_risk_to_messages_hides_no_majority_that_lacks_metadata() {
    let lines = "version 5; environment ideal; controllers 1 2 3; brokers 11; format all; start all; run until stable; \
        admin create-topic orders on 11; run 1s; stop 11; stop 1 2; back-up 1 as a; back-up 2 as b; start 1 2; run until stable; \
        admin set-credential bob SCRAM-SHA-256; run 1s; kill 1 2 3; restore a to 1; restore b to 2\n";
    let dir = Workdir::after(&lines.replace("; ", "\n"));
    dir.shell("echo log.retention.ms=1 >>kept/a/node-11/server.properties");
    // Node 3 has the records and wins, so no run shows the loss.
    let nodes = kept_nodes(&[1, 2, 3, 11]);
    let line = format!("rehearse {nodes} --on 4.4.0 --seeds 1 --assume stopped --leader 3");
    let problems = ["retention-deletes-messages", "majority-behind"];
    check_both_needed(&dir, &line, problems);
}
