//! Warns if a user-defined rule set (a release with changed behaviour) loses bootstrap records, or if a rule or a bug has no effect.

use campaign::{Control, Summary};
use engine::describe::counted;
use output::Block;
use search::explore::NOT_AS_FORMATTED;
use terminal::{Console, Diagnosis, Layout, Style};

use super::arguments::ExploreArgs;
use crate::command::outcomes;

/// A warning for each way in which the seeds have lost bootstrap records.
pub(super) fn losses(args: &ExploreArgs, summary: &Summary) -> Vec<Block> {
    let points = summary
        .coverage
        .iter()
        .filter(|(point, _)| point.kind == NOT_AS_FORMATTED);
    let warnings = points.flat_map(|(point, count)| {
        let (seeds, how) = (counted(count.times, "seed"), &point.what);
        [
            Block::warning(format!(
                "in {seeds}, the committed bootstrap records are not all that was formatted ({how})"
            )),
            Block::command("repeat", args.repeat_command(count.first_seed) + " --trace"),
        ]
    });
    warnings.collect()
}

pub(super) fn warn(
    args: &ExploreArgs,
    summary: &Summary,
    console: &mut Console,
) -> std::io::Result<()> {
    // The text has these warnings in its summary.
    if args.output.is_json() {
        write!(
            console.err,
            "{}",
            Layout::new(Style::Plain).blocks(&losses(args, summary))
        )?;
    }
    if summary.failed == 0 {
        outcomes::warn_pedantic_bugs(console, &args.overrides.injected_bugs)?;
    }
    // The first line of the result names injected bugs too.
    let mut rules = summary.without_effect.clone();
    rules.retain(|id| id.parse::<releases::RuleChange>().is_ok());
    outcomes::warn_unused_rules(console, &rules, "every seed is")
}

impl ExploreArgs {
    /// The campaign without each injected bug and changed rule.
    pub(super) fn controls(&self) -> Result<Vec<Control>, Diagnosis> {
        let ids = outcomes::revertible_ids(self.changed_rules(), &self.overrides.overrides()?.with);
        let controls = ids.into_iter().filter_map(|id| {
            let mut reverted = self.clone();
            reverted.revert(id);
            Some(Control::new(id, reverted.campaign().ok()?))
        });
        Ok(controls.collect())
    }
}
