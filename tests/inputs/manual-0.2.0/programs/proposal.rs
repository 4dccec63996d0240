//! Models a proposed change to Kafka by editing the simulator's `Rules`, and shows that it would have prevented KAFKA-20839 in 3.9.
//!
//! `cargo run --example proposal`

use kraftsim::judge::Policy;
use kraftsim::releases::controller::EmptyLogTest;
use kraftsim::{Cluster, EnvironmentKind, Problem, QuorumKind, Release, Rules};

/// Node 1 becomes leader, but its records are truncated. Node 2 takes over and crashes. Node 1 is then re-elected without a restart.
const COMMANDS: &str = "
set 1 controller.quorum.election.timeout.ms 200
set 2 controller.quorum.election.timeout.ms 500
format all with 3.9.2
start all on 3.9.2
when claimed 1 isolate 1
run until log-end at-least 2 on 1 within 5s
drop vote-request 3 to 2
run until leader 2 within 20s
run until log-end at-least 2 on 2 within 1s
pause 3
crash 2 at append 1 of *.log
heal
run until no running 2 within 5s
resume 3
run until active 1 within 20s
run 2s
";

/// Treats the log as empty while metadata.version is unknown, rather than until the first record is replayed.
fn apply_proposal(rules: &mut Rules) {
    rules.controller.empty_log_test = EmptyLogTest::MetadataVersionUnknown;
}

fn run_scenario(proposal: Option<fn(&mut Rules)>) -> Result<Vec<String>, Problem> {
    let mut cluster = Cluster::strict_in(EnvironmentKind::Ideal, 1, 3, QuorumKind::Static)?;
    if let Some(change) = proposal {
        cluster.propose(change);
    }
    for command in COMMANDS.lines().filter(|line| !line.is_empty()) {
        cluster.execute(command)?;
    }
    let judgement = cluster.judge(Policy::default());
    Ok(judgement
        .violations()
        .map(|entry| entry.violation.to_string())
        .collect())
}

pub fn main() -> Result<(), Problem> {
    let before = run_scenario(None)?;
    println!("{} as it is: {}", Release::V3_9_2, before.join("; "));
    assert!(
        before
            .iter()
            .any(|violation| violation.starts_with("BOOT-1")),
        "{before:?}"
    );

    let after = run_scenario(Some(apply_proposal))?;
    assert_eq!(after, Vec::<String>::new());
    println!("with the proposal: nothing is violated");
    Ok(())
}
