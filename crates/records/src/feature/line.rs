//! [`ReleaseLine`]: a minor release with its patch releases.

use std::fmt;
use std::str::FromStr;

/// A minor release of Kafka with all its patch releases, which share schemas and feature levels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ReleaseLine {
    V3_7,
    V3_8,
    V3_9,
    V4_0,
    V4_1,
    V4_2,
    V4_3,
    V4_4,
}

impl ReleaseLine {
    /// All release lines, oldest first.
    pub const ALL: [ReleaseLine; 8] = [
        ReleaseLine::V3_7,
        ReleaseLine::V3_8,
        ReleaseLine::V3_9,
        ReleaseLine::V4_0,
        ReleaseLine::V4_1,
        ReleaseLine::V4_2,
        ReleaseLine::V4_3,
        ReleaseLine::V4_4,
    ];

    /// The name, such as `3.9`.
    pub const fn name(self) -> &'static str {
        ["3.7", "3.8", "3.9", "4.0", "4.1", "4.2", "4.3", "4.4"][self as usize]
    }

    /// Whether this line is `minimum` or a later one.
    pub const fn is_at_least(self, minimum: ReleaseLine) -> bool {
        self as u8 >= minimum as u8
    }
}

impl fmt::Display for ReleaseLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// The text is not the name of a [`ReleaseLine`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a line of releases: expected 3.7, 3.8, 3.9, 4.0, 4.1, 4.2, 4.3 or 4.4")]
pub struct ParseLineError(pub String);

impl FromStr for ReleaseLine {
    type Err = ParseLineError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let line = ReleaseLine::ALL
            .into_iter()
            .find(|line| line.name() == text);
        line.ok_or_else(|| ParseLineError(text.to_owned()))
    }
}
