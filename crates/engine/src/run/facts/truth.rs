//! [`Truth`]: the three values of a condition.

use std::ops::Not;

/// The value of a condition at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Truth {
    True,
    False,
    /// The condition cannot be evaluated now, for this reason.
    Unknown(&'static str),
}

pub(super) const NO_SUCH_NODE: Truth = Truth::Unknown("no node has that role");
pub(super) const IS_DOWN: Truth = Truth::Unknown("the node is down");
pub(super) const NO_ACTIVE: Truth = Truth::Unknown("no controller is active");
pub(super) const NONE_RUNNING: Truth = Truth::Unknown("no node is running");
pub(super) const NO_HIGH_WATERMARK: Truth = Truth::Unknown("the node knows no high watermark");

impl Truth {
    /// Three-valued conjunction: false if either operand is false, even if the other is unknown.
    #[must_use]
    pub(super) fn and(self, other: Truth) -> Truth {
        match (self, other) {
            (Truth::True, _) | (_, Truth::False) => other,
            _ => self,
        }
    }
}

impl From<bool> for Truth {
    fn from(holds: bool) -> Self {
        if holds { Truth::True } else { Truth::False }
    }
}

impl Not for Truth {
    type Output = Truth;

    fn not(self) -> Truth {
        match self {
            Truth::True => Truth::False,
            Truth::False => Truth::True,
            unknown => unknown,
        }
    }
}
