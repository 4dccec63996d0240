//! The checkers of the [strict properties](crate::StrictProperty), except LIN-2 and LIN-3.

/// The methods of a `Checker` that describe a strict property.
macro_rules! describes {
    ($property:ident) => {
        fn id(&self) -> &'static str {
            $crate::StrictProperty::$property.definition().0
        }

        fn sentence(&self) -> &'static str {
            $crate::StrictProperty::$property.definition().1
        }

        fn source(&self) -> &'static str {
            $crate::StrictProperty::$property.definition().2
        }

        fn input(&self) -> &'static str {
            $crate::StrictProperty::$property.input()
        }
    };
}

pub(crate) mod exits;
pub(crate) mod process;
pub(crate) mod raft_requests;
pub(crate) mod snapshots;
