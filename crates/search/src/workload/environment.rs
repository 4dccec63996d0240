//! The network, the disks and the starts of random runs.

use determinism::{Rng, Time};
use records::NodeId;
use scenario::Spanned;
use scenario::action::{Declaration, EnvironmentKind, ZoneName};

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

/// The environment of a seed: `ideal` for one seed in four, and otherwise `lan`, often with other times.
pub fn random_environment(seed: u64) -> EnvironmentKind {
    let mut rng = Rng::from_seed(seed).fork("environment");
    if rng.chance(1, 4) {
        return EnvironmentKind::Ideal;
    }
    let mut range =
        |ranges: &[(Time, Time)]| rng.pick(ranges).copied().filter(|_| rng.chance(1, 3));
    EnvironmentKind::Lan {
        link: range(&LINK_TIMES),
        sync: range(&SYNC_TIMES),
    }
}

/// The time of a start in `lan`; `None` for the default. Most are short, so that messages and timers of the previous process still matter.
/// The long ones outlast a broker's session.
pub fn random_start_time(seed: u64, environment: EnvironmentKind) -> Option<(Time, Time)> {
    let millis = |least, most| Some((Time::from_millis(least), Time::from_millis(most)));
    match Rng::from_seed(seed).fork("starts").below(16) {
        _ if environment == EnvironmentKind::Ideal => None,
        0..7 => millis(0, 0),
        7..12 => millis(0, 300),
        12..15 => None,
        _ => millis(2_000, 15_000),
    }
}

/// For one seed in eight in `lan`, the latency between three zones.
pub fn random_zone_latency(seed: u64, environment: EnvironmentKind) -> Option<Time> {
    let mut rng = Rng::from_seed(seed).fork("zones");
    let has_zones = rng.chance(1, 8) && environment != EnvironmentKind::Ideal;
    rng.pick(&[1, 5, 30])
        .filter(|_| has_zones)
        .map(|millis| Time::from_millis(*millis))
}

/// The declarations that spread the nodes over up to three zones.
fn zone_declarations(ids: &[NodeId], latency: Option<Time>) -> Vec<Declaration> {
    let Some(latency) = latency.filter(|_| ids.len() > 1) else {
        return Vec::new();
    };
    let names = ["a", "b", "c"].into_iter().filter_map(ZoneName::new);
    let zones = names.take(ids.len()).enumerate().map(|(first, name)| {
        let members = ids[first..].iter().step_by(3);
        let members = members.map(|id| Spanned::unspanned(*id));
        Declaration::Zone(Spanned::unspanned(name), members.collect())
    });
    zones.chain([Declaration::Latency(None, latency)]).collect()
}

/// The declarations of the environment, the time of a start, and the zones of the nodes `ids`.
pub fn environment_declarations(
    environment: EnvironmentKind,
    start_time: Option<(Time, Time)>,
    zone_latency: Option<Time>,
    ids: &[NodeId],
) -> Vec<Declaration> {
    // The timing must depend on the seed. `lan` needs no random delays for that.
    let mut declarations = vec![match environment {
        EnvironmentKind::Ideal => Declaration::RandomDelays,
        other => Declaration::Environment(other),
    }];
    declarations.extend(start_time.map(|(min, max)| Declaration::StartTime(min, max)));
    declarations.extend(zone_declarations(ids, zone_latency));
    declarations
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_quarters_of_the_seeds_get_lan_and_half_of_those_other_times() {
        let mut lan: Vec<_> = (0..1_000).map(random_environment).collect();
        lan.retain(|kind| *kind != EnvironmentKind::Ideal);
        let defaults = lan.iter().filter(|kind| **kind == EnvironmentKind::LAN);
        let default_count = defaults.count();
        assert!((700..800).contains(&lan.len()), "{}", lan.len());
        assert!((280..390).contains(&default_count), "{default_count}");
    }
}
