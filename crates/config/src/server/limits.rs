//! Cross-checks of numeric limits and inter-broker SASL settings. See `validateValues` in `KafkaConfig.scala`.

use super::error::{invalid_value, reject};
use super::listeners::inter_broker_listener;
use super::values::{Values, items, trim};
use super::{ConfigError, quorum};

const CONNECTION_OVERRIDES: &str = "max.connections.per.ip.overrides";

/// Checks the log roll and retention times. Milliseconds take precedence over minutes and hours.
pub(super) fn check_log_times(values: &Values) -> Result<(), ConfigError> {
    let hours = |key| values.number(key).unwrap_or(0) * 3_600_000;
    let roll = values
        .number("log.roll.ms")
        .unwrap_or_else(|| hours("log.roll.hours"));
    let jitter = values
        .number("log.roll.jitter.ms")
        .unwrap_or_else(|| hours("log.roll.jitter.hours"));
    let minutes = values
        .number("log.retention.minutes")
        .map(|minutes| minutes * 60_000);
    let retention = values.number("log.retention.ms").or(minutes);
    let retention = retention.unwrap_or_else(|| hours("log.retention.hours"));
    if roll < 1 {
        return reject(format!("log.roll.ms is {roll}"), "it must be at least 1");
    }
    if jitter < 0 {
        return reject(
            format!("log.roll.jitter.ms is {jitter}"),
            "it must be at least 0",
        );
    }
    if retention == 0 {
        return reject(
            "log.retention.ms is 0",
            "it must be at least 1, or negative for no limit",
        );
    }
    Ok(())
}

/// Checks that each log cleaner thread gets more than 1 MiB of the deduplication buffer.
pub(super) fn check_log_cleaner(values: &Values) -> Result<(), ConfigError> {
    let buffer = values.long("log.cleaner.dedupe.buffer.size");
    let threads = values.long("log.cleaner.threads");
    match buffer.checked_div(threads) {
        Some(per_thread) if per_thread > 1 << 20 => Ok(()),
        _ => reject(
            format!("log.cleaner.dedupe.buffer.size={buffer} for log.cleaner.threads={threads}"),
            "there must be a thread, and more than 1048576 bytes for each",
        ),
    }
}

/// Checks that the inter-broker SASL mechanism is enabled on the inter-broker listener.
pub(super) fn check_sasl(values: &Values) -> Result<(), ConfigError> {
    let (name, protocol) = inter_broker_listener(values)?;
    if !protocol.starts_with("SASL") {
        return Ok(());
    }
    let listener_key = format!(
        "listener.name.{}.sasl.enabled.mechanisms",
        name.to_lowercase()
    );
    let mechanisms = match values.entries.get(&listener_key) {
        Some(list) => items(trim(list)).map(str::to_owned).collect(),
        None => values.list("sasl.enabled.mechanisms").unwrap_or_default(),
    };
    let mechanism = values.text("sasl.mechanism.inter.broker.protocol");
    let inter_broker_mechanism = mechanism.unwrap_or("").to_owned();
    if mechanisms.contains(&inter_broker_mechanism) {
        return Ok(());
    }
    reject(
        format!("sasl.mechanism.inter.broker.protocol={inter_broker_mechanism}"),
        "it must be in sasl.enabled.mechanisms",
    )
}

pub(super) fn check_connections(values: &Values) -> Result<(), ConfigError> {
    let max_queued = values.long("queued.max.request.bytes");
    let max_request = values.long("socket.request.max.bytes");
    if max_queued > 0 && max_queued < max_request {
        return reject(
            format!("queued.max.request.bytes={max_queued}"),
            "it must be at least socket.request.max.bytes, or not positive",
        );
    }
    let overrides = values.map(CONNECTION_OVERRIDES)?;
    for (host, limit) in &overrides {
        if limit.parse::<i32>().is_err() || !host.chars().all(quorum::is_host_char) {
            return Err(invalid_value(
                CONNECTION_OVERRIDES,
                &format!("{host}:{limit}"),
                "HOST:NUMBER, and more after commas",
            ));
        }
    }
    if values.long("max.connections.per.ip") == 0 && overrides.is_empty() {
        return reject(
            "max.connections.per.ip=0",
            "it must be positive where there are no max.connections.per.ip.overrides",
        );
    }
    let idle = values.long("connections.max.idle.ms");
    let delay = values.long("connection.failed.authentication.delay.ms");
    if idle >= 0 && delay >= idle {
        return reject(
            format!("connection.failed.authentication.delay.ms={delay}"),
            "it must be less than connections.max.idle.ms",
        );
    }
    Ok(())
}
