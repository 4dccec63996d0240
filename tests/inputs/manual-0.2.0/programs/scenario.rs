//! Drives a cluster from Rust: a controller crashes at one of four early disk operations, and the cluster must recover.
//!
//! `cargo run --example scenario`

use std::time::Duration;

use kraftsim::{Action, Cluster, Error, NodeId, QuorumKind, Release, State, Target};

const CRASH_POINTS: [&str; 4] = [
    "append 1 of *.log",
    "sync 2 of *.log",
    "sync 1 of quorum-state",
    "rename 1 of quorum-state",
];

pub fn main() -> Result<(), Error> {
    let (node, timeout) = (Target::Node(NodeId(1)), Duration::from_secs(20));
    for point in CRASH_POINTS {
        let mut cluster = Cluster::strict(1, 3, QuorumKind::Dynamic)?;
        cluster.apply(Action::Format(Target::All, Release::V4_4_0))?;
        cluster.execute(&format!("crash 1 at {point}"))?;
        cluster.apply(Action::Start(Target::All, Release::V4_4_0))?;
        cluster.wait_until(State::Down(node), timeout)?;
        cluster.apply(Action::Start(node, Release::V4_4_0))?;

        cluster.wait_until(State::Stable, timeout)?; // a write can commit, and all nodes have caught up
        cluster.expect(State::Running(Target::All))?;
        cluster.check()?;
        let active = cluster
            .active()
            .expect("a cluster that works has an active controller");
        println!("node 1 dies at {point}: node {active} is active in the end");
    }
    Ok(())
}
