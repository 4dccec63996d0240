use std::fmt;
use std::ops::{Add, AddAssign, Sub};

/// A point in time or a duration, in microseconds. Points are measured from the beginning of the run.
///
/// One type is enough for both, because a run begins at zero. Arithmetic saturates, so `Time::MAX` means "never".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Time(u64);

impl Time {
    /// The units with their length in microseconds, the largest first.
    pub const UNITS: [(&str, u64); 5] = [
        ("h", 3_600_000_000),
        ("min", 60_000_000),
        ("s", 1_000_000),
        ("ms", 1_000),
        ("us", 1),
    ];

    /// Formats the time without rounding, in the syntax of scenario files: `300ms`, `3.2s`.
    pub fn format_with_unit(self) -> String {
        let micros = self.as_micros();
        let largest_exact_unit = Self::UNITS[..4]
            .iter()
            .find(|(_, size)| micros.is_multiple_of(*size));
        let (unit, size) = match largest_exact_unit {
            _ if micros == 0 => ("s", 1),
            Some((unit, size)) if *size > 1_000 || micros < 1_000_000 => (*unit, *size),
            _ if micros < 1_000 => ("us", 1),
            _ if micros < 1_000_000 => ("ms", 1_000),
            _ => ("s", 1_000_000),
        };
        let (amount, rest) = (micros / size, micros % size);
        if rest == 0 {
            return format!("{amount}{unit}");
        }
        let digits = if size == 1_000 { 3 } else { 6 };
        let fraction = format!("{rest:0digits$}");
        format!("{amount}.{}{unit}", fraction.trim_end_matches('0'))
    }

    /// The beginning of the run.
    pub const ZERO: Time = Time(0);
    /// The largest time, used as an infinite deadline.
    pub const MAX: Time = Time(u64::MAX);

    /// A duration, or the instant that long after the start of a run.
    pub const fn from_micros(micros: u64) -> Self {
        Time(micros)
    }

    /// Like [`Self::from_micros`], in milliseconds.
    pub const fn from_millis(millis: u64) -> Self {
        Time(millis.saturating_mul(1_000))
    }

    /// Like [`Self::from_micros`], in seconds.
    pub const fn from_secs(secs: u64) -> Self {
        Time(secs.saturating_mul(1_000_000))
    }

    pub const fn as_micros(self) -> u64 {
        self.0
    }

    /// The value in milliseconds, rounded down like Kafka's `Time.milliseconds()`.
    pub const fn as_millis(self) -> u64 {
        self.0 / 1_000
    }

    /// The time from `earlier` to `self`; zero if `earlier` is later.
    #[must_use]
    pub const fn since(self, earlier: Time) -> Time {
        Time(self.0.saturating_sub(earlier.0))
    }
}

impl Add for Time {
    type Output = Time;
    fn add(self, other: Time) -> Time {
        Time(self.0.saturating_add(other.0))
    }
}

impl AddAssign for Time {
    fn add_assign(&mut self, other: Time) {
        *self = *self + other;
    }
}

impl Sub for Time {
    type Output = Time;
    fn sub(self, other: Time) -> Time {
        self.since(other)
    }
}

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:06}s", self.0 / 1_000_000, self.0 % 1_000_000)
    }
}

#[cfg(test)]
mod tests {
    use super::Time;

    #[test]
    fn saturates_at_both_ends() {
        assert_eq!(Time::ZERO - Time::from_millis(1), Time::ZERO);
        assert_eq!(Time::MAX + Time::from_millis(1), Time::MAX);
        assert_eq!(Time::from_micros(1_234_567).to_string(), "1.234567s");
    }
}
