//! Describes what a patched Kafka build does differently from its baseline, apart from failures.

use campaign::{DifferenceGroup, Summary};
use determinism::Time;
use engine::describe::counted;
use output::{Block, Tone};

use super::arguments::ExploreArgs;

/// Without `--verbose`, the list ends after this many kinds.
const MAX_LISTED: usize = 5;

/// One sentence, without its period.
pub(super) fn overview(summary: &Summary) -> String {
    let found = &summary.differences;
    let changed: usize = found.groups.iter().map(|group| group.seeds.len()).sum();
    let compared = counted(found.examined_seeds, "compared seed");
    match changed {
        _ if found.examined_seeds == 0 => "No seed was compared with the baseline".to_owned(),
        0 if found.timing_seeds.is_empty() => {
            format!("In {compared}, the builds did exactly the same")
        }
        0 => format!("In {compared}, the builds differ only in ways that timing can explain"),
        _ => {
            format!("In {changed} of {compared}, the patch changes a file, a record or a response")
        }
    }
}

pub(super) fn blocks(args: &ExploreArgs, summary: &Summary) -> Vec<Block> {
    let found = &summary.differences;
    let mut groups = found.groups.iter().map(|group| entry(args, group));
    let mut blocks: Vec<_> = groups.by_ref().take(MAX_LISTED).collect();
    blocks.push(Block::details("more differences", groups));
    if let Some(first) = found.timing_seeds.first() {
        let seeds = counted(found.timing_seeds.len() as u64, "seed");
        blocks.push(Block::text(format!(
            "Timing can explain the first difference in {seeds}, such as seed {first}."
        )));
    }
    if let Some(first) = found.seeds_without_outputs.first() {
        let seeds = counted(found.seeds_without_outputs.len() as u64, "seed");
        let text = format!(
            "Not compared: {seeds} with another hash, such as seed {first}. A run on one of the builds has left no outputs."
        );
        blocks.push(Block::Text(Some(Tone::Warning), text));
    }
    if found.unexamined_seeds > 0 {
        let seeds = counted(found.unexamined_seeds, "more seed");
        blocks.push(Block::text(format!(
            "Not examined: {seeds} with another hash."
        )));
    }
    blocks
}

fn entry(args: &ExploreArgs, group: &DifferenceGroup) -> Block {
    let (seed, at) = (group.seeds[0], Time::from_micros(group.at_us));
    let seeds = counted(group.seeds.len() as u64, "seed");
    let headline = format!("{}, in {seeds}", group.kind);
    let text = format!("After {at} in seed {seed}: {}.", group.what);
    let entry = output::Summary::new(Tone::Warning, "differs", headline)
        .with(Block::step("seen", text))
        .with(Block::command("repeat", args.repeat_command(seed)));
    entry.into()
}
