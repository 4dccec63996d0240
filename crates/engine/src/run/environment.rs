//! Gives a world the environment that a cluster declares.

use determinism::Time;
use scenario::action::EnvironmentKind;
use world::{Direction, Environment, World};

use super::setting::{ClusterSpec, Delays};

/// Maximum additional delay of a message with `random delays`.
const MAX_JITTER: Time = Time::from_millis(5);

impl ClusterSpec {
    /// The declared environment, or else `ideal`.
    pub fn environment(&self) -> Environment {
        match self.environment {
            Some(EnvironmentKind::Lan { link, sync }) => {
                let lan = Environment::LAN;
                let lan = link.map_or(lan, |(min, max)| lan.with_link(min, max));
                sync.map_or(lan, |(min, max)| lan.with_sync(min, max))
            }
            _ => Environment::IDEAL,
        }
    }

    pub(super) fn configure_starts(&self, world: &mut World) {
        if let Some((min, max)) = self.start_time {
            world.set_start_time(min, max);
        }
    }

    /// Sets the environment, the zones and the random delays of a world that has not run yet.
    pub(super) fn configure_times(&self, world: &mut World) {
        // A caller that brings its own world may have chosen an environment for it.
        if self.environment.is_some() {
            world.set_environment(self.environment());
        }
        self.configure_starts(world);
        for (zones, latency) in &self.latencies {
            let nodes = || self.zones.iter().map(|(id, zone)| (*id, *zone));
            for ((from, a), (to, b)) in nodes().flat_map(|from| nodes().map(move |to| (from, to))) {
                if zones.map_or(a != b, |zones| zones == [a, b] || zones == [b, a]) {
                    world
                        .network_mut()
                        .set_latency(Direction { from, to }, *latency);
                }
            }
        }
        if self.delays == Delays::Random {
            let rng = world.fork_rng("delays");
            world.network_mut().set_jitter(rng, MAX_JITTER);
        }
    }
}
