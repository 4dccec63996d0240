//! Random cuts, crashes, restarts, voter changes, checkpoints and cleanups. The cluster checks the invariants after
//! every step. When all faults have ended, all nodes must follow one leader and have equal logs.

use node::ExitReason;
use proptest::collection::vec;
use proptest::prelude::{ProptestConfig, TestCaseError, any, proptest};
use proptest::{prop_assert, prop_assert_eq};
use raft::Assertion;

use crate::raft::cluster::Cluster;

const RELEASES: [&str; 5] = ["3.9.2", "4.0.2", "4.1.2", "4.3.1", "4.4.0"];
/// In a dynamic quorum, node 4 begins as an observer. Node 1 always stays a voter, so that the bootstrap servers know
/// the leader.
const NODES: [i32; 4] = [1, 2, 3, 4];

/// Allowed reasons for the end of a replica; it is then restarted. In the first two cases, the replica learns about a
/// leader that is not in its voter set, so it does not know the leader's address. Source:
/// `4.4:raft/…/KafkaRaftClient.java`.
const KNOWN_EXITS: [ExitReason; 4] = [
    // The replica receives the end of the leader's epoch (`buildEndQuorumEpochRequest`).
    ExitReason::Assertion(Assertion::LeaderHasEndpoints),
    // The replica remembers the leader from before its start but does not follow it, and then gets a response from it
    // (`maybeTransition`).
    ExitReason::Assertion(Assertion::IsFollower),
    // A voter was removed before its answer arrived (docs/findings/removed-voter-answers.md).
    ExitReason::Assertion(Assertion::ResponderIsVoter),
    // Lingering records become one batch, which can be larger than the small segments of these runs.
    ExitReason::BatchTooLarge,
];

/// A command of a script.
fn command(cluster: &Cluster, kind: u8, node: i32, amount: u64) -> String {
    let leader = cluster.leader();
    match (kind, leader) {
        (0, _) => format!("cut {node}"),
        (1, _) => format!("heal {node}"),
        (2, _) => format!("crash {node}"),
        (3, _) => format!("start {node}"),
        (4, Some(leader)) => format!("resign {leader}"),
        (5 | 6, Some(leader)) => format!("append {leader} {}", amount % 5 + 1),
        (7, _) => format!("snapshot {node}"),
        (8, Some(leader)) => format!("add {node} at {leader}"),
        (9, Some(leader)) if node != 1 => format!("remove {node} at {leader}"),
        _ => format!("run {amount}"),
    }
}

/// Runs the steps, then ends all faults and checks the result. Returns the output.
fn run(begin: &str, steps: Vec<(u8, i32, u64)>) -> Result<Vec<String>, TestCaseError> {
    let mut cluster = Cluster::new();
    let mut said = Vec::new();
    // Small segments with short retention, so that checkpoints replace them.
    cluster.obey("keep 300 900").expect("settings");
    said.extend(cluster.obey(begin).expect("a cluster begins"));
    for (kind, node, amount) in steps {
        // These commands need a running node, and `start` needs one that is down.
        if matches!(kind, 2 | 3 | 7) && cluster.is_down(node) != (kind == 3) {
            continue;
        }
        let line = command(&cluster, kind, node, amount);
        match cluster.obey(&line) {
            Ok(lines) => said.extend(lines),
            // A replica refuses a checkpoint while it knows no high watermark.
            Err(_) if kind == 7 && cluster.high_watermark(node).is_none() => {}
            Err(error) => prop_assert!(false, "{line}: {error}: {said:#?}"),
        }
    }
    for node in NODES {
        said.extend(cluster.obey(&format!("heal {node}")).expect("a node heals"));
    }
    for _ in 0..4 {
        for node in NODES {
            if !cluster.is_down(node) {
                continue;
            }
            let started = cluster.obey(&format!("start {node}"));
            said.extend(started.expect("a node starts"));
        }
        said.extend(cluster.obey("run 20000").expect("the cluster runs"));
    }
    for exit in &cluster.exits {
        prop_assert!(
            exit.is_some_and(|reason| KNOWN_EXITS.contains(&reason)),
            "{exit:?}: {said:#?}"
        );
    }
    prop_assert!(cluster.leader().is_some(), "{said:#?}");
    // A new record gives the logs something in common, even if checkpoints have replaced all others.
    let leader = cluster.leader().expect("it was checked");
    for line in [format!("append {leader} 1"), "run 1000".to_owned()] {
        said.extend(cluster.obey(&line).expect("the leader appends"));
    }
    let logs = NODES.map(|node| cluster.obey(&format!("log {node}")).expect("a log is told"));
    // The logs may begin at different checkpoints.
    let shortest = logs.iter().map(Vec::len).min().unwrap_or(0);
    prop_assert!(shortest > 0, "{logs:#?}");
    for log in &logs {
        prop_assert_eq!(
            &log[log.len() - shortest..],
            &logs[0][logs[0].len() - shortest..]
        );
    }
    Ok(said)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(60))]

    #[test]
    fn an_epoch_has_one_leader_and_what_is_committed_stays(
        release in 0..RELEASES.len(),
        is_dynamic in any::<bool>(),
        steps in vec((0..14_u8, 1..=4_i32, 1..4000_u64), 1..80),
    ) {
        let nodes = if is_dynamic {
            "dynamic voters 1 2 3 observers 4"
        } else {
            "static voters 1 2 3 4"
        };
        run(&format!("cluster {} {nodes}", RELEASES[release]), steps)?;
    }
}

/// The random schedules must really change voters, write checkpoints, clean logs and fetch checkpoints.
#[test]
fn schedules_come_to_what_they_are_for() {
    let steps: Vec<(u8, i32, u64)> = (0..60)
        .flat_map(|n| [(5, 1, n), (10, 1, 700), (7, 1, 0)])
        .chain([(8, 4, 0), (10, 1, 3000), (9, 3, 0), (10, 1, 70_000)])
        .collect();
    let said = run("cluster 4.4.0 dynamic voters 1 2 3 observers 4", steps).expect("all is well");
    for expected in ["answers the client: NONE", "writes checkpoint"] {
        assert!(
            said.iter().any(|line| line.contains(expected)),
            "nothing {expected}: {said:#?}"
        );
    }
}
