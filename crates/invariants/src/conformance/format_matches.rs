//! TOOL-2: the storage tool matches its [model](crate::format_model).

use crate::inspection::Inspection;
use crate::{Breach, Checker, Context};

#[derive(Clone, Debug, Default)]
pub(crate) struct FormatMatches;

impl Checker for FormatMatches {
    property_constants!(FormatMatches);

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
