use std::fmt;
use std::str::FromStr;

/// A half-open range of seeds. It is parsed from a range, or from a count, which begins at 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Seeds {
    pub from: u64,
    /// The exclusive end of the range.
    pub to: u64,
}

/// An error from parsing a range of seeds.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ParseSeedsError {
    #[error("expected the number of seeds, A..B without B, or A..=B")]
    Malformed,
    #[error("the last seed is {}", u64::MAX - 1)]
    TooLarge,
    #[error("the range is empty: its end, {to}, is not run")]
    Empty { to: u64 },
}

/// The effectively unbounded range for an exploration that has another stop condition.
pub const UNBOUNDED: &str = "1..1000000000000";

impl fmt::Display for Seeds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.count() {
            1 => write!(f, "{}", self.from),
            _ => write!(f, "{}..{}", self.from, self.to),
        }
    }
}

impl Seeds {
    /// Whether these are the seeds of [`UNBOUNDED`].
    pub fn is_unbounded(self) -> bool {
        Ok(self) == UNBOUNDED.parse()
    }

    /// The range that has only this seed.
    pub fn only(seed: u64) -> Self {
        Seeds {
            from: seed,
            to: seed + 1,
        }
    }

    pub fn count(self) -> u64 {
        self.to - self.from
    }

    /// Splits the seeds into consecutive ranges of 1, 2, 4 and so on, up to `max` seeds each.
    pub fn doubling_batches(self, max: u64) -> impl Iterator<Item = Seeds> {
        let range = move |from: u64| {
            let size = (from - self.from).saturating_add(1).min(max);
            let to = from.saturating_add(size).min(self.to);
            (from < to).then_some(Seeds { from, to })
        };
        std::iter::successors(range(self.from), move |last| range(last.to))
    }
}

impl FromStr for Seeds {
    type Err = ParseSeedsError;

    fn from_str(text: &str) -> Result<Self, ParseSeedsError> {
        let number = |text: &str| {
            let text = text.trim();
            let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
            let error = if is_number {
                ParseSeedsError::TooLarge
            } else {
                ParseSeedsError::Malformed
            };
            text.parse::<u64>().map_err(|_| error)
        };
        let exclusive_end = |text: &str| {
            number(text)?
                .checked_add(1)
                .ok_or(ParseSeedsError::TooLarge)
        };
        let (from, to) = match (text.split_once("..="), text.split_once("..")) {
            (Some((from, last)), _) => (number(from)?, exclusive_end(last)?),
            (None, Some((from, to))) => (number(from)?, number(to)?),
            (None, None) => (1, exclusive_end(text)?),
        };
        if from >= to {
            return Err(ParseSeedsError::Empty { to });
        }
        Ok(Seeds { from, to })
    }
}

#[cfg(test)]
mod tests {
    use super::{ParseSeedsError, Seeds};

    #[test]
    fn ranges_and_counts_are_parsed() {
        assert_eq!("3..7".parse(), Ok(Seeds { from: 3, to: 7 }));
        assert_eq!("3..=6".parse(), Ok(Seeds { from: 3, to: 7 }));
        assert_eq!("5".parse(), Ok(Seeds { from: 1, to: 6 }));
        assert_eq!(
            "7..7".parse::<Seeds>(),
            Err(ParseSeedsError::Empty { to: 7 })
        );
        assert_eq!("a..7".parse::<Seeds>(), Err(ParseSeedsError::Malformed));
        for large in ["18446744073709551615", "1..18446744073709551616"] {
            assert_eq!(large.parse::<Seeds>(), Err(ParseSeedsError::TooLarge));
        }
        assert_eq!("1..".parse::<Seeds>(), Err(ParseSeedsError::Malformed));
    }

    #[test]
    fn doubling_batches_contain_every_seed_once() {
        let ranges = |from, to| {
            let ranges = Seeds { from, to }.doubling_batches(4);
            ranges.map(|range| range.to_string()).collect::<Vec<_>>()
        };
        assert_eq!(ranges(5, 18), ["5", "6..8", "8..12", "12..16", "16..18"]);
        assert_eq!(ranges(u64::MAX - 2, u64::MAX).len(), 2);
    }
}
