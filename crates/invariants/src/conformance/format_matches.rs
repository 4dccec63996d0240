//! TOOL-2: the storage tool matches its [model](crate::format_model).

use crate::inspection::Inspection;
use crate::{Breach, Check, Checker, Context};

#[derive(Clone, Debug, Default)]
pub(crate) struct FormatMatches;

impl Checker for FormatMatches {
    const CHECK: Check = Check {
        id: "TOOL-2",
        statement: "The storage tool accepts exactly the documented combinations of options, and writes the given feature levels \
            and credentials.",
        details: "",
        source: "KIP-853; KIP-900; KIP-1022; 4.4:docs/operations/kraft.md",
        input: "a controller that 3.9 or later formats",
    };

    #[inline]
    fn inspect(&mut self, cx: &mut Context<'_>, event: &Inspection<'_>) -> Result<(), Breach> {
        match *event {
            Inspection::Formatted {
                options,
                table,
                outcome,
            } => {
                cx.coverage.mark();
                options.check(table, outcome.map_err(str::to_owned))
            }
            _ => Ok(()),
        }
    }
}
