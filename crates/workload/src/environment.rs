//! The network and disks of the runs of the profile `latest`.

use determinism::{Rng, Time};
use releases::KnownBug;
use scenario::action::{Declaration, EnvironmentKind};

use crate::shape::ClusterShape;

const fn micros(least: u64, most: u64) -> (Time, Time) {
    (Time::from_micros(least), Time::from_micros(most))
}

/// One host, several data centres, and a congested link.
const LINK_TIMES: [(Time, Time); 3] = [micros(50, 200), micros(1_000, 5_000), micros(200, 10_000)];
/// A disk with a protected cache, a network volume, and a rotating disk.
const SYNC_TIMES: [(Time, Time); 3] = [
    micros(50, 300),
    micros(1_000, 10_000),
    micros(5_000, 25_000),
];

/// After this time, the kernel has written back all that the storage tool left unsynced.
const WRITEBACK_TIME: Time = Time::from_secs(40);

/// The environment of a seed of `latest`. One seed in six [keeps its frozen run](crate::keeps_frozen_run), so that three quarters of all
/// seeds get `lan`.
pub fn random_environment(seed: u64) -> EnvironmentKind {
    let mut rng = Rng::from_seed(seed).fork("environment");
    if rng.chance(1, 10) {
        return EnvironmentKind::Ideal;
    }
    let mut range =
        |ranges: &[(Time, Time)]| rng.pick(ranges).copied().filter(|_| rng.chance(1, 3));
    EnvironmentKind::Lan {
        link: range(&LINK_TIMES),
        sync: range(&SYNC_TIMES),
    }
}

/// The declaration that makes the timing of a generated run depend on its seed. `lan` needs no random delays for that.
pub fn timing_declaration(environment: EnvironmentKind) -> Declaration {
    match environment {
        EnvironmentKind::Ideal => Declaration::RandomDelays,
        other => Declaration::Environment(other),
    }
}

impl ClusterShape {
    pub(crate) fn environment(&self) -> EnvironmentKind {
        if self.has_all_inputs {
            random_environment(self.seed)
        } else {
            EnvironmentKind::Ideal
        }
    }

    /// The time between `format` and the first start. After an older tool, nearly every power loss of a short run would end in
    /// UNSYNCED-BOOTSTRAP and hide other bugs, so most seeds wait for the kernel. That costs no event, and works on Kafka's jars too.
    pub(crate) fn time_after_format(&self) -> Option<Time> {
        let tool = self.tool.or(self.initial_release())?;
        let is_at_risk = self.environment() != EnvironmentKind::Ideal
            && KnownBug::UNSYNCED_BOOTSTRAP.is_in(tool);
        let waits = Rng::from_seed(self.seed).fork("writeback").chance(5, 6);
        (is_at_risk && waits).then_some(WRITEBACK_TIME)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keeps_frozen_run;

    #[test]
    fn three_quarters_of_the_seeds_get_lan_and_half_of_those_other_times() {
        let drawn = (0..1_000)
            .filter(|seed| !keeps_frozen_run(*seed))
            .map(random_environment);
        let lan: Vec<_> = drawn
            .filter(|kind| *kind != EnvironmentKind::Ideal)
            .collect();
        let default_count = lan
            .iter()
            .filter(|kind| **kind == EnvironmentKind::LAN)
            .count();
        assert!((700..800).contains(&lan.len()), "{}", lan.len());
        assert!((280..390).contains(&default_count), "{default_count}");
    }
}
