use std::time::Duration;

use kraftsim::{Action, Cluster, Error, QuorumKind, Release, Request, State, Target};

pub fn main() -> Result<(), Error> {
    let mut cluster = Cluster::strict(7, 3, QuorumKind::Dynamic)?;
    cluster.apply(Action::Format(Target::All, Release::V4_3_1))?;
    cluster.apply(Action::Start(Target::All, Release::V4_3_1))?;
    cluster.wait_until(State::Stable, Duration::from_secs(10))?;

    cluster.apply(Action::Roll(Release::V4_4_0))?;
    cluster.request(Request::UpgradeMetadataVersion("4.4-IV2"))?;
    cluster.expect(State::Running(Target::All))?;
    cluster.check()
}
