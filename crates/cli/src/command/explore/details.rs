//! What `--verbose` adds about the runs of a campaign.

use std::iter::once;

use campaign::{Replay, SeedResult, Summary};
use determinism::Time;
use engine::describe::counted;
use itertools::join;
use output::{Block, Table};

use super::arguments::ExploreArgs;
use super::upgrade_table::FaultCounts;

const MAX_DESCRIBED_SEEDS: usize = 10;

/// Everything is in one section, so that the summary needs few words to mention it.
pub(super) fn block(args: &ExploreArgs, summary: &Summary) -> Block {
    let mut blocks = totals(args, summary);
    if !args.runs_upgrade_paths() {
        let failures = summary.failures.iter().take(MAX_DESCRIBED_SEEDS);
        blocks.extend(failures.map(|result| failed_seed(args, result)));
    }
    let skips = summary
        .skipped
        .iter()
        .map(|(name, count)| [name.clone(), count.times.to_string()]);
    blocks.push(Table::new(["checks skipped", "seeds"], skips).into());
    let gaps = summary.checks().describe_coverage_gaps();
    blocks.extend(gaps.into_iter().map(Block::text));
    Block::details("the totals", blocks)
}

fn totals(args: &ExploreArgs, summary: &Summary) -> Vec<Block> {
    let results = super::render::describe_counts(summary);
    let mut blocks = vec![Block::step("seeds", results)];
    if summary.failed > 0 {
        blocks.push(Block::step(
            "failing",
            join(summary.failures.iter().map(|result| result.seed), " "),
        ));
    }
    if !args.runs_upgrade_paths() {
        let totals = [
            counted(summary.events, "event"),
            counted(summary.messages, "message"),
            counted(summary.faults, "fault"),
            counted(summary.simulated_us / 1_000_000, "simulated second"),
        ];
        blocks.push(Block::step("totals", totals.join(", ")));
    }
    blocks.extend(FaultCounts::new(summary).block());
    if let Some((duration, seed)) = summary.slowest {
        let text = format!("at most {}, in seed {seed}", Time::from_micros(duration));
        blocks.push(Block::step("recovery", text));
    }
    blocks.push(Block::step("hash", format!("{:016x}", summary.hash())));
    blocks
}

fn failed_seed(args: &ExploreArgs, result: &SeedResult) -> Block {
    let violations = result.violations.iter().map(|violation| {
        let time = format!("at {}", Time::from_micros(violation.at_us));
        Block::step(
            time,
            join(
                once(&violation.to_string()).chain(&violation.known_bugs),
                "; ",
            ),
        )
    });
    output::Summary::section(format!("seed {}", result.seed))
        .with_all(violations)
        .with(Block::step("generated", &result.description))
        .with(Block::step("hash", format!("{:016x}", result.hash)))
        .with(Block::command("repeat", args.repeat_command(result.seed)))
        .into()
}

/// The run of a single seed. The few steps of an upgrade path are shown at once, unless a failure has shown its own.
pub(super) fn single_run(args: &ExploreArgs, replay: &Replay) -> Block {
    let lines = replay
        .description
        .lines()
        .map(|line| Block::text(line.trim()));
    if args.runs_upgrade_paths() {
        let heading = format!("Seed {}, hash {:016x}", replay.seed, replay.hash);
        output::Summary::section(heading).with_all(lines).into()
    } else {
        Block::details("the commands of the run", lines)
    }
}
