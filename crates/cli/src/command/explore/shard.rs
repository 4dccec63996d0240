//! `explore --shard`: runs a part of the seeds, and keeps its file up to date.

use std::path::Path;
use std::time::{Duration, Instant};

use campaign::shard::{MAX_SEEDS_OF_A_SHARD, Shard, ShardFile};
use campaign::{Campaign, Runner, SeedKind, Summary};
use clap::Parser;
use engine::describe::{counted, visible};
use files::limits::MAX_CONFIG_BYTES;
use search::explore::QuorumKind;
use serde_json::{Value, json};
use terminal::{CommandError, Console, Diagnosis, Exit};

use super::arguments::ExploreArgs;
use super::page;

/// How often the file is saved. A killed shard loses at most this much work.
const WRITE_INTERVAL: Duration = Duration::from_secs(5);
const FLAGS: [&str; 3] = ["new-only", "beyond", "brokers"];
const VALUES: [&str; 9] = [
    "from",
    "to",
    "accept",
    "kafka",
    "situation",
    "voters",
    "quorum",
    "with",
    "without",
];

/// What decides the run of a seed, by the names of the options. A profile file is included, so that a merge does not need it.
fn options(args: &ExploreArgs) -> Result<Value, Diagnosis> {
    let name = args.profile.name();
    let is_file = SeedKind::names().all(|known| known != name);
    let text = is_file
        .then(|| files::text_file::read(Path::new(name), MAX_CONFIG_BYTES))
        .transpose()
        .map_err(|why| Diagnosis::new(why).at(name))?;
    let words = |word: Option<String>| Vec::from_iter(word);
    let mut options = json!({
        "profile": name.trim_start_matches("./"),
        "profile-file": text,
        "kafka": words(Some(args.releases()).filter(|releases| !releases.is_empty())),
        "situation": args.situations.iter().map(|one| one.name()).collect::<Vec<_>>(),
        "voters": words(args.voters.map(|voters| voters.to_string())),
        "quorum": words(args.quorum.map(QuorumKind::name).map(str::to_owned)),
        "with": args.quirks.planted,
        "without": args.quirks.mended,
        "new-only": args.new_only,
        "beyond": args.beyond,
        "brokers": args.brokers,
    });
    // Shards of earlier versions lack the key.
    if !args.accept.is_empty() {
        options["accept"] = json!(args.accept);
    }
    if let Some((from, to)) = args.upgrade.lists() {
        (options["from"], options["to"]) = (json!([from.to_string()]), json!([to.to_string()]));
    }
    Ok(options)
}

#[derive(Parser)]
struct Stored {
    #[command(flatten)]
    args: ExploreArgs,
}

/// The arguments with which one machine would run the whole campaign. A file can set no other options than those of [`options`].
pub(super) fn arguments(file: &ShardFile) -> Result<ExploreArgs, String> {
    let options = &file.options;
    let flags = FLAGS
        .iter()
        .filter(|flag| options[flag] == true)
        .map(|flag| format!("--{flag}"));
    let values = VALUES.iter().flat_map(|key| {
        let values = options[key].as_array().into_iter().flatten();
        values.map(move |value| format!("--{key}={}", value.as_str().unwrap_or_default()))
    });
    let words = std::iter::once("explore".to_owned())
        .chain(flags)
        .chain(values);
    let mut args = Stored::try_parse_from(words)
        .map_err(|error| {
            error
                .to_string()
                .lines()
                .next()
                .unwrap_or_default()
                .to_owned()
        })?
        .args;
    let name = options["profile"].as_str().unwrap_or_default();
    args.profile = match options["profile-file"].as_str() {
        Some(text) => SeedKind::of_file(name, text)?,
        None if SeedKind::names().any(|known| known == name) => SeedKind::named(name)?,
        None => return Err(format!("the unknown profile `{name}`")),
    };
    args.seeds = file.seeds;
    Ok(args)
}

/// The file with the seeds that have run, or a new one.
fn open_or_create(
    args: &ExploreArgs,
    campaign: &Campaign,
    shard: Shard,
    path: &Path,
) -> Result<ShardFile, Diagnosis> {
    if args.shows_one_seed() {
        return Err(Diagnosis::new("a shard shows no single run")
            .advice("leave out --shard, or the options that show one seed"));
    }
    if !(shard.count..=shard.count * MAX_SEEDS_OF_A_SHARD).contains(&args.seeds.count()) {
        let what = format!(
            "each of {} needs 1 to {MAX_SEEDS_OF_A_SHARD} seeds",
            counted(shard.count, "shard")
        );
        return Err(Diagnosis::new(what)
            .advice("name the seeds of the whole campaign, such as --seeds 1..100001"));
    }
    let new = ShardFile::new(shard, args.seeds, options(args)?);
    if path.symlink_metadata().is_err() {
        return new.write(path).map(|()| new);
    }
    let advice = "name another file with --out; this one was not changed";
    let old = ShardFile::read(path).map_err(|unreadable| unreadable.advice(advice))?;
    let difference = old
        .difference(&new)
        .or_else(|| (old.shard != shard).then(|| format!("shard {}", old.shard)));
    match difference
        .or_else(|| (!old.is_of_this_build(campaign)).then(|| "runs of another build".to_owned()))
    {
        None => Ok(old),
        Some(found) => Err(Diagnosis::new("this file belongs to another shard")
            .at(path.display().to_string())
            .found(found)
            .advice(advice)),
    }
}

pub(super) fn run(
    args: &ExploreArgs,
    campaign: &Campaign,
    runner: &Runner,
    (shard, path): (Shard, &Path),
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let earlier = open_or_create(args, campaign, shard, path)?;
    let with = |more: &Summary| {
        let mut file = earlier.clone();
        file.summary
            .merge(more.clone())
            .expect("only the rest of the seeds runs");
        file
    };
    let rest = Vec::from_iter(earlier.rest());
    if earlier.summary.ran() > 0 {
        writeln!(
            console.err,
            "shard {shard}: {} ran before",
            counted(earlier.summary.ran(), "seed")
        )?;
    }
    let progress = page::progress(runner, rest.iter().map(|seeds| seeds.count()).sum());
    let mut written = Instant::now();
    let (summary, _) = runner.run(campaign, &rest, |result, before| {
        page::advance(&progress, result, before);
        for line in page::new_findings(args, result, before) {
            // If the stream stays broken, printing the summary fails.
            let _ = progress.suspend(|| page::print_now(console, &line));
        }
        if written.elapsed() >= WRITE_INTERVAL {
            // If the error persists, the final write reports it.
            let _ = with(before).write(path);
            written = Instant::now();
        }
    });
    progress.finish_and_clear();
    let file = with(&summary);
    file.write(path)?;
    let (own, Summary { failed, new, .. }) = (shard.of(args.seeds), &file.summary);
    let state = if file.rest().is_some() {
        "unfinished, the same command continues it"
    } else {
        "finished"
    };
    let (ran, path) = (file.summary.ran(), path.display().to_string());
    writeln!(
        console.out,
        "shard {shard}: {ran} of {} seeds ran ({own}), {failed} failed, {new} of them in a new way; {state}: {}",
        own.count(),
        visible(&path)
    )?;
    // A scheduler must run an unfinished shard again, whatever it has found.
    Ok(if file.rest().is_some() {
        Exit::Interrupted
    } else {
        Exit::failed_if(*failed)
    })
}
