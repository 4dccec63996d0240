//! Values that pass Kafka's config validation but still make a server fail at startup.
//!
//! The command `oracle/kafka-oracle edge-values` finds these values by starting real Kafka servers.
//! `tests/kafka-recordings/samples/preflight.json` records those with which a controller fails.

use super::Cause;
use super::lines::{is_unresolved, property};
use crate::{ProcessRole, ServerConfig, parse_java_integer};

#[derive(Clone, Copy)]
enum Constraint {
    NotNegative,
    Positive,
    /// −1 leaves the size to the operating system.
    BufferSize,
    RecordingLevel,
}

/// (key, constraint, the role that reads the key at startup). A role of `None` means both roles.
const STARTUP_CONSTRAINTS: [(&str, Constraint, Option<ProcessRole>); 10] = {
    use Constraint::{BufferSize, NotNegative, Positive, RecordingLevel};
    const BROKER: Option<ProcessRole> = Some(ProcessRole::Broker);
    [
        ("metrics.recording.level", RecordingLevel, None),
        ("socket.receive.buffer.bytes", BufferSize, None),
        ("socket.send.buffer.bytes", BufferSize, None),
        ("socket.connection.setup.timeout.ms", NotNegative, None),
        ("socket.connection.setup.timeout.max.ms", NotNegative, None),
        ("controller.socket.timeout.ms", NotNegative, None),
        ("metadata.log.segment.ms", Positive, None),
        ("request.timeout.ms", NotNegative, BROKER),
        ("log.flush.interval.ms", NotNegative, BROKER),
        ("log.flush.scheduler.interval.ms", NotNegative, BROKER),
    ]
};

/// (key, warning threshold) for limits that are not simulated, but can break a real startup if set very low.
const SAFE_MINIMUMS: [(&str, f64); 8] = [
    ("socket.request.max.bytes", 65_536.0),
    ("internal.metadata.max.batch.size.in.bytes", 65_536.0),
    ("max.connections", 32.0),
    ("max.connections.per.ip", 32.0),
    ("controller.socket.timeout.ms", 1_000.0),
    ("initial.broker.registration.timeout.ms", 1_000.0),
    ("server.max.startup.time.ms", 60_000.0),
    ("log.cleaner.io.buffer.load.factor", 0.01),
];

impl Constraint {
    /// If `value` violates the constraint, describes the values that are allowed.
    fn violation(self, value: &str) -> Option<&'static str> {
        let satisfies =
            |predicate: fn(i64) -> bool| parse_java_integer(value).is_none_or(predicate);
        let (is_accepted, expected) = match self {
            Constraint::NotNegative => (satisfies(|number| number >= 0), "at least 0"),
            Constraint::Positive => (satisfies(|number| number > 0), "at least 1"),
            Constraint::BufferSize => (satisfies(|size| size > 0 || size == -1), "positive, or -1"),
            Constraint::RecordingLevel => (
                ["INFO", "DEBUG", "TRACE"].contains(&&*value.to_uppercase()),
                "INFO, DEBUG or TRACE",
            ),
        };
        (!is_accepted).then_some(expected)
    }
}

pub(super) fn invalid_values(config: &ServerConfig) -> impl Iterator<Item = Cause> {
    STARTUP_CONSTRAINTS
        .into_iter()
        .filter(|(.., role)| role.is_none_or(|role| config.has_role(role)))
        .filter_map(|(key, constraint, _)| {
            let value = property(config, key).filter(|value| !is_unresolved(value))?;
            let expected = constraint.violation(value)?;
            Some(Cause::InvalidAtStart { key, expected })
        })
}

/// The keys of limits that may be too low for a real server to start.
pub fn low_limits(config: &ServerConfig) -> impl Iterator<Item = &'static str> {
    let is_low = |(key, minimum): &(&str, f64)| {
        let value = property(config, key).and_then(|value| value.parse::<f64>().ok());
        value.is_some_and(|value| value < *minimum)
    };
    SAFE_MINIMUMS.into_iter().filter(is_low).map(|(key, _)| key)
}
