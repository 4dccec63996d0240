//! The checkers of the [strict properties](crate::StrictProperty), except LIN-2 and LIN-3.

/// The constants of a `Checker` that describe a strict property.
macro_rules! property_constants {
    ($property:ident) => {
        const ID: &str = $crate::StrictProperty::$property.definition().0;
        const STATEMENT: &str = $crate::StrictProperty::$property.definition().1;
        const SOURCE: &str = $crate::StrictProperty::$property.definition().2;
        const EXERCISED_BY: &str = $crate::StrictProperty::$property.input();
    };
}

pub(crate) mod exits;
pub(crate) mod process;
pub(crate) mod raft_requests;
pub(crate) mod snapshots;
