//! Formats a time like Java's `Date.toString()` in UTC, for the comment line of a properties file.

use jiff::Timestamp;

/// Formats a Unix time in milliseconds, such as `Sat Jan 04 12:00:00 UTC 2025`. The year is clamped to ±9999.
pub fn java_date(millis: i64) -> String {
    let limit = if millis < 0 {
        Timestamp::MIN
    } else {
        Timestamp::MAX
    };
    let time = Timestamp::from_millisecond(millis).unwrap_or(limit);
    time.strftime("%a %b %d %H:%M:%S UTC %Y").to_string()
}

#[cfg(test)]
mod tests {
    use super::java_date;

    #[test]
    fn dates_match_java() {
        for (millis, expected) in [
            (0, "Thu Jan 01 00:00:00 UTC 1970"),
            (951_782_399_999, "Mon Feb 28 23:59:59 UTC 2000"),
            (951_782_400_000, "Tue Feb 29 00:00:00 UTC 2000"),
            (1_764_436_450_123, "Sat Nov 29 17:14:10 UTC 2025"),
            (4_102_444_800_000, "Fri Jan 01 00:00:00 UTC 2100"),
            (-1, "Wed Dec 31 23:59:59 UTC 1969"),
        ] {
            assert_eq!(java_date(millis), expected);
        }
    }
}
