//! How the network, the disks and the timers around the nodes behave.

use determinism::{Rng, Time};

/// The behaviour of everything around the Kafka processes: [`Self::IDEAL`] or [`Self::LAN`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Environment {
    pub(super) link: TimeRange,
    pub(super) sync: TimeRange,
    pub(super) start: TimeRange,
    /// How much later than its deadline a waiting thread can wake up.
    pub(super) max_wake_up_delay: Time,
    /// The time to which a round trip of a busy loop slows down.
    pub(super) busy_loop_period: Time,
    /// Whether requests travel over connections, and a host without power is silent.
    pub(super) has_tcp: bool,
    /// Whether only syncs wait for the disk, outputs and exits wait for their syncs, and the kernel writes unsynced data back.
    pub(super) has_page_cache: bool,
}

/// A duration that is drawn uniformly between two bounds, which it includes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TimeRange {
    pub(super) min: Time,
    pub(super) spread: Time,
}

impl TimeRange {
    const fn new(min: Time, max: Time) -> Self {
        let spread = max.since(min);
        TimeRange { min, spread }
    }

    pub(super) fn draw(self, rng: &mut Rng) -> Time {
        self.min + Time::from_micros(rng.below(self.spread.as_micros().saturating_add(1)))
    }

    fn bounds(self) -> (Time, Time) {
        (self.min, self.min + self.spread)
    }
}

impl Environment {
    /// Links take 5 ms, and syncs and starts take no time. Timers are exact, a cut loses messages for good, and `format` syncs all files.
    pub const IDEAL: Self = Environment {
        link: TimeRange::new(Time::from_millis(5), Time::from_millis(5)),
        sync: TimeRange::new(Time::ZERO, Time::ZERO),
        start: TimeRange::new(Time::ZERO, Time::ZERO),
        max_wake_up_delay: Time::ZERO,
        busy_loop_period: Time::ZERO,
        has_tcp: false,
        has_page_cache: false,
    };

    /// Linux servers in one network. Links take 0.2 to 1 ms, syncs take 0.5 to 5 ms, and timers are up to 1 ms late.
    pub const LAN: Self = Environment {
        link: TimeRange::new(Time::from_micros(200), Time::from_millis(1)),
        sync: TimeRange::new(Time::from_micros(500), Time::from_millis(5)),
        // Measured on real controllers: `tests/kafka-recordings/samples/timing/starts.json`.
        start: TimeRange::new(Time::from_millis(3_600), Time::from_millis(4_400)),
        // Kafka computes a wait from a clock that it has truncated to milliseconds.
        max_wake_up_delay: Time::from_millis(1),
        busy_loop_period: Time::from_millis(10),
        has_tcp: true,
        has_page_cache: true,
    };

    /// Each message takes between `min` and `max`. A smaller `max` counts as `min`.
    #[must_use]
    pub const fn with_link(mut self, min: Time, max: Time) -> Self {
        self.link = TimeRange::new(min, max);
        self
    }

    /// Each sync of a file or a directory takes between `min` and `max`. A smaller `max` counts as `min`.
    #[must_use]
    pub const fn with_sync(mut self, min: Time, max: Time) -> Self {
        self.sync = TimeRange::new(min, max);
        self
    }

    /// Each start of a process takes between `min` and `max`. A smaller `max` counts as `min`.
    #[must_use]
    pub const fn with_start(mut self, min: Time, max: Time) -> Self {
        self.start = TimeRange::new(min, max);
        self
    }

    /// The shortest and the longest time of a start.
    pub fn start(&self) -> (Time, Time) {
        self.start.bounds()
    }

    /// The longest time for which a broker waits for a response about its partitions. Without connections, nothing reports a lost one.
    pub fn max_replica_timeout(&self) -> Time {
        if self.has_tcp {
            Time::MAX
        } else {
            Time::from_secs(5)
        }
    }

    /// The shortest and the longest time of a message.
    pub fn link(&self) -> (Time, Time) {
        self.link.bounds()
    }

    /// The shortest and the longest time of a sync.
    pub fn sync(&self) -> (Time, Time) {
        self.sync.bounds()
    }

    /// Whether this is [`Self::IDEAL`], apart from the times of links, syncs and starts.
    pub fn is_ideal(&self) -> bool {
        !self.has_tcp
    }

    /// When a thread wakes up that waits until `deadline`. The same `seed` and deadline give the same time, so an alarm that is
    /// set again does not move.
    #[inline]
    pub(super) fn wake_up_time(&self, deadline: Time, seed: u64) -> Time {
        if self.max_wake_up_delay == Time::ZERO || deadline == Time::MAX {
            return deadline;
        }
        let random = Rng::from_seed(seed ^ deadline.as_micros()).next_u64();
        deadline + Time::from_micros(random % self.max_wake_up_delay.as_micros())
    }
}
