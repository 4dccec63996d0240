//! Gives a world the environment that a cluster declares.

use determinism::Time;
use scenario::action::EnvironmentKind;
use world::{Environment, World};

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

    /// Sets the environment and the random delays of a world that has not run yet.
    pub(super) fn configure_times(&self, world: &mut World) {
        // A caller that brings its own world may have chosen an environment for it.
        if self.environment.is_some() {
            world.set_environment(self.environment());
        }
        if self.delays == Delays::Random {
            let rng = world.fork_rng("delays");
            world.network_mut().set_jitter(rng, MAX_JITTER);
        }
    }
}
