//! `explore --shard`: runs a subset of the seeds, and periodically saves the results to the shard file.

use std::path::Path;
use std::time::{Duration, Instant};

use campaign::shard::{MAX_SEEDS_PER_SHARD, Shard, ShardFile};
use campaign::{Campaign, Runner, Summary};
use engine::describe::{counted, shell};
use engine::judge::{Batch, RunKind};
use output::{Block, Tone};
use terminal::{CommandError, Console, Diagnosis, Exit};

use super::arguments::ExploreArgs;
use super::render;
use super::stored_options::encode_options;
use crate::verdict::{CommandOutcome, headline};

/// The minimum time between periodic saves. A killed shard loses the results since the last save.
const WRITE_INTERVAL: Duration = Duration::from_secs(5);

fn open_or_create(
    args: &ExploreArgs,
    campaign: &Campaign,
    shard: Shard,
    path: &Path,
) -> Result<ShardFile, Diagnosis> {
    if args.needs_one_seed() {
        return Err(Diagnosis::new("a shard shows no single run")
            .advice("leave out --shard, or the options that show one seed"));
    }
    if !(shard.count..=shard.count * MAX_SEEDS_PER_SHARD).contains(&args.seeds.count()) {
        let message = format!(
            "each of {} needs 1 to {MAX_SEEDS_PER_SHARD} seeds",
            counted(shard.count, "shard")
        );
        return Err(Diagnosis::new(message)
            .advice("name the seeds of the whole campaign, such as --seeds 1..100001"));
    }
    let new_file = ShardFile::new(shard, args.seeds, encode_options(args)?);
    if path.symlink_metadata().is_err() {
        return new_file.write(path).map(|()| new_file);
    }
    let advice = "name another file with --out; this one was not changed";
    let existing = ShardFile::read(path).map_err(|unreadable| unreadable.advice(advice))?;
    if existing.is_of_other_revision() {
        return Err(other_revision_error(&existing, path));
    }
    let difference = match existing.difference(&new_file) {
        Some(difference) => difference,
        None if existing.shard != shard => format!("shard {}", existing.shard),
        None if !existing.matches_current_build(campaign) => "runs of another build".to_owned(),
        None => return Ok(existing),
    };
    Err(Diagnosis::new("this file belongs to another shard")
        .at(path.display())
        .found(difference)
        .advice(advice))
}

fn other_revision_error(file: &ShardFile, path: &Path) -> Diagnosis {
    let (summary, writer) = (&file.summary, file.writer());
    let ran = counted(summary.seed_count(), "seed");
    let counts = render::describe_counts(summary);
    Diagnosis::new(format!(
        "kraftsim {writer} began this shard, and its seeds have other runs in this kraftsim"
    ))
    .at(path.display())
    .found(format!("the results of {ran}: {counts}"))
    .advice(format!(
        "continue it with kraftsim {writer}, or name another file with --out; `kraftsim merge {}` reports what it has",
        shell::path(path)
    ))
}

pub(super) fn run(
    args: &ExploreArgs,
    campaign: &Campaign,
    runner: &Runner,
    (shard, path): (Shard, &Path),
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let initial_file = open_or_create(args, campaign, shard, path)?;
    let mut scenarios = initial_file.scenarios.clone();
    let mut save = |new_results: &Summary| {
        // Results after a JVM failure are invalid, so they are not saved.
        args.check_jars()?;
        let (mut file, mut new_results) = (initial_file.clone(), new_results.clone());
        args.record_patch(&mut new_results)?;
        file.summary
            .merge(new_results)
            .expect("only the rest of the seeds runs");
        file.scenarios = std::mem::take(&mut scenarios);
        file.update_scenarios(campaign);
        scenarios.clone_from(&file.scenarios);
        args.check_jars()?;
        file.write(path).map(|()| file)
    };
    let remaining = Vec::from_iter(initial_file.remaining_seeds());
    if initial_file.summary.seed_count() > 0 {
        let seeds = counted(initial_file.summary.seed_count(), "seed");
        writeln!(console.err, "shard {shard}: {seeds} ran before")?;
    }
    let progress = render::progress(runner, remaining.iter().map(|seeds| seeds.count()).sum());
    let mut last_write = Instant::now();
    let (summary, _) = runner.run(campaign, &remaining, |result, summary_so_far| {
        render::report_seed(console, args, &progress, result, summary_so_far);
        if last_write.elapsed() >= WRITE_INTERVAL {
            // If the error persists, the final write reports it.
            let _ = save(summary_so_far);
            last_write = Instant::now();
        }
    });
    progress.finish_and_clear();
    let file = save(&summary)?;
    let range = shard.seed_range(args.seeds);
    let is_finished = file.remaining_seeds().is_none();
    // Only `merge` can tell whether a change had an effect. An unfinished shard is incomplete even if seeds failed, so that a scheduler
    // reruns it.
    let mut batch = Batch::default();
    if is_finished {
        batch = file.summary.batch().without_examples();
        batch.doubts.clear();
        batch.add_many((), RunKind::default(), file.summary.pending.len() as u64);
    }
    batch.is_incomplete = !is_finished;
    let ran = format!(
        "shard {shard}: {} of {} seeds ran ({range})",
        file.summary.seed_count(),
        range.count()
    );
    let mut answer = if args.baseline.is_some() && is_finished {
        output::Summary::new(
            Tone::Strong,
            "finished",
            format!("{ran}, which `kraftsim merge` compares with the baseline"),
        )
    } else {
        let counts = render::describe_counts(&file.summary);
        headline(&batch, format!("{ran}: {counts}"))
    };
    let next = if is_finished {
        "When all shards are finished, `kraftsim merge` with their files describes the result."
    } else {
        "The shard is unfinished, and the same command continues it."
    };
    answer.extend([
        Block::command("file", path.display().to_string()),
        Block::step("next", next),
    ]);
    let verdict = CommandOutcome::new("explore", &batch, &answer);
    args.output.give(console, &verdict, serde_json::Map::new)
}
