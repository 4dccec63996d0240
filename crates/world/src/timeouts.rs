//! The timeouts and backoffs of Kafka's network client.

use config::ServerConfig;
use determinism::{Rng, Time};
use node::Channel;

/// How much later than its deadline the network client detects a timeout.
pub(crate) const DETECTION_DELAY: Time = Time::from_millis(1);

/// A time that doubles with each failure (`4.4:clients/…/utils/ExponentialBackoff.java`).
#[derive(Clone, Copy, Debug)]
pub(crate) struct Backoff {
    initial_ms: u64,
    max_ms: u64,
}

impl Backoff {
    pub(crate) fn new(initial_ms: u64, max_ms: u64) -> Self {
        Backoff { initial_ms, max_ms }
    }

    /// The time with its jitter of 20 %, which can exceed the maximum.
    pub(crate) fn uncapped(self, failures: u32, rng: &mut Rng) -> Time {
        let millis = (self.initial_ms << failures.min(16)).min(self.max_ms.max(self.initial_ms));
        Time::from_micros(millis * rng.range(800, 1_200))
    }

    pub(crate) fn after(self, failures: u32, rng: &mut Rng) -> Time {
        let max = Time::from_millis(self.max_ms);
        if self.initial_ms >= self.max_ms {
            return max;
        }
        self.uncapped(failures, rng).min(max)
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeouts {
    pub(crate) request: Time,
    /// The limit of TCP's handshake.
    pub(crate) setup: Backoff,
    pub(crate) reconnect: Backoff,
    /// The time after which an unused connection is closed.
    pub(crate) idle: Time,
}

impl Timeouts {
    pub(crate) fn of(channel: Channel, config: &ServerConfig) -> Self {
        let millis = |key: &str, default| {
            let configured = config.lines.get(key);
            let configured = configured.and_then(|value| value.trim().parse::<u32>().ok());
            configured.map_or(default, u64::from)
        };
        Timeouts {
            request: channel.request_timeout(config),
            setup: Backoff::new(
                millis("socket.connection.setup.timeout.ms", 10_000),
                millis("socket.connection.setup.timeout.max.ms", 30_000),
            ),
            reconnect: match channel {
                Channel::Raft => Backoff::new(50, 500),
                // The node waits these channels' fixed 50 ms itself, before it looks up the leader again.
                _ => Backoff::new(0, 0),
            },
            idle: Time::from_millis(millis("connections.max.idle.ms", 600_000)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_maximum_applies_after_the_jitter() {
        let mut rng = Rng::from_seed(1);
        let times = (0..200).map(|_| Backoff::new(50, 500).after(9, &mut rng).as_millis());
        let times: Vec<u64> = times.collect();
        assert_eq!(times.iter().max(), Some(&500));
        assert!(times.iter().any(|millis| (400..420).contains(millis)));
        assert_eq!(Backoff::new(900, 500).after(0, &mut rng).as_millis(), 500);
    }
}
