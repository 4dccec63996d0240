//! The options of a campaign as a shard stores them. They name jars by digest, so that a file can never choose code to execute.

use std::path::Path;

use campaign::SeedKind;
use campaign::shard::ShardFile;
use clap::Parser;
use files::limits::MAX_CONFIG_BYTES;
use jvm::Jars;
use node::external::DriverError;
use releases::Release;
use search::explore::QuorumKind;
use serde_json::{Value, json};
use terminal::Diagnosis;

use super::arguments::ExploreArgs;
use crate::jars_args::PREFIX;

const FLAGS: [&str; 3] = ["new-only", "beyond", "brokers"];
const VALUES: [&str; 10] = [
    "baseline",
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
pub(super) fn options(args: &ExploreArgs) -> Result<Value, Diagnosis> {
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
    if args.has_jars() {
        match args.upgrade.lists() {
            Some((from, to)) => {
                (options["from"], options["to"]) = (stored_names(&from.0)?, stored_names(&to.0)?);
            }
            None => options["kafka"] = stored_names(args.kafka.iter().flat_map(|set| &set.0))?,
        }
    }
    if args.baseline.is_some() {
        options["baseline"] = stored_names(&args.baseline)?;
    }
    Ok(options)
}

#[derive(Parser)]
struct Stored {
    #[command(flatten)]
    args: ExploreArgs,
}

/// The arguments with which one machine would run the whole campaign. A file can set no other options than those of [`options`].
pub(super) fn arguments(file: &ShardFile, jars: &[Release]) -> Result<ExploreArgs, String> {
    let options = &file.options;
    let flags = FLAGS
        .iter()
        .filter(|flag| options[flag] == true)
        .map(|flag| format!("--{flag}"));
    let values = VALUES.iter().flat_map(|key| {
        let values = options[key].as_array().into_iter().flatten();
        values.map(move |value| {
            Ok(format!(
                "--{key}={}",
                with_paths(key, value.as_str().unwrap_or_default(), jars)?
            ))
        })
    });
    let words = std::iter::once("explore".to_owned())
        .chain(flags)
        .chain(values.collect::<Result<Vec<_>, String>>()?);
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

pub(super) fn unreadable(jars: &Jars, error: &DriverError) -> Diagnosis {
    Diagnosis::new("these jars cannot be read, so there is no verdict")
        .at(jars.path().display().to_string())
        .found(error.to_string())
}

fn stored_names<'a>(releases: impl IntoIterator<Item = &'a Release>) -> Result<Value, Diagnosis> {
    let names = releases
        .into_iter()
        .map(|release| match Jars::of(*release) {
            Some(jars) => Ok(format!(
                "{PREFIX}{}",
                jars.digest().map_err(|error| unreadable(jars, &error))?
            )),
            None => Ok(release.to_string()),
        });
    Ok(json!([names
        .collect::<Result<Vec<_>, Diagnosis>>()?
        .join(",")]))
}

/// Replaces each digest in the value of an option by the path of the given jars that have it.
fn with_paths(key: &str, value: &str, given: &[Release]) -> Result<String, String> {
    let names = value.split(',').map(str::trim).map(|name| {
        let Some(digest) = name
            .strip_prefix(PREFIX)
            .or((key == "baseline").then_some(name))
        else {
            return Ok(name.to_owned());
        };
        let jars = given
            .iter()
            .filter_map(|release| Jars::of(*release))
            .find(|jars| jars.digest().is_ok_and(|own| own == digest));
        jars.map(|jars| format!("{PREFIX}{}", jars.path().display()))
            .ok_or_else(|| {
                format!(
                    "they ran with jars in --{key}, and none of the given jars have that content"
                )
            })
    });
    Ok(names.collect::<Result<Vec<_>, _>>()?.join(","))
}
