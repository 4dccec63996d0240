//! Parses and formats timestamps: `2026-12-17`, which means midnight in UTC, or `2026-12-17T08:00:00Z`.

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

/// Description of the accepted format, for error messages. The upper limit is that of `jiff`.
pub const FORMAT_HINT: &str =
    "a time from 1970-01-01 to 9999-12-30, such as 2026-12-17 or 2026-12-17T08:00:00Z";

/// Parses a timestamp into Unix milliseconds. Returns `None` if it is malformed or out of range.
///
/// ```
/// use scenario::moment::{format, parse};
///
/// assert_eq!(parse("2026-12-17"), Some(1_797_465_600_000));
/// assert_eq!(parse("2026-12-17T01:00:00+01:00"), parse("2026-12-17"));
/// assert_eq!(parse("1969-12-31"), None);
/// assert!(parse("9999-12-30").is_some() && parse("9999-12-31").is_none());
/// assert_eq!(format(1_797_465_600_000), "2026-12-17T00:00:00Z");
/// ```
pub fn parse(word: &str) -> Option<i64> {
    let midnight = |date: Date| date.to_zoned_datetime(TimeZone::UTC).ok();
    let exact = word.parse::<Timestamp>().ok();
    let timestamp = exact.or_else(|| Some(midnight(word.parse().ok()?)?.timestamp()));
    timestamp
        .map(Timestamp::as_millisecond)
        .filter(|millis| *millis >= 0)
}

/// Formats a Unix time in milliseconds as RFC 3339, or as a plain number if it is out of range.
pub fn format(millis: i64) -> String {
    Timestamp::from_millisecond(millis)
        .map_or_else(|_| millis.to_string(), |timestamp| timestamp.to_string())
}
