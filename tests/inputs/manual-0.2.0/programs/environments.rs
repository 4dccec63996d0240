use std::time::Duration;

use kraftsim::{Action, Cluster, EnvironmentKind, Error, QuorumKind, Release, State, Target};

pub fn main() -> Result<(), Error> {
    let mut cluster = Cluster::strict_in(EnvironmentKind::LAN, 7, 3, QuorumKind::Static)?;
    cluster.apply(Action::Format(Target::All, Release::V4_4_0))?;
    cluster.apply(Action::Start(Target::All, Release::V4_4_0))?;
    cluster.wait_until(State::Stable, Duration::from_secs(10))?;

    let leader = cluster.leader();
    cluster.execute("isolate leader\nrun 600ms\nheal\nrun 5s")?;
    assert_eq!(cluster.leader(), leader);
    cluster.check()
}
