//! Saves campaign options in a shard file, and restores them. Jars are stored as digests, so a shard file cannot name code to run.

use std::path::Path;

use campaign::ProfileKind;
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
use crate::printing::strings;

const BOOLEAN_OPTIONS: [&str; 3] = ["new-only", "unsupported", "brokers"];
const VALUE_OPTIONS: [&str; 10] = [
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

/// Serializes the options that determine a seed's run. A profile file is embedded, since `kraftsim merge` may run without it.
pub(super) fn encode_options(args: &ExploreArgs) -> Result<Value, Diagnosis> {
    let name = args.profile.name();
    let is_profile_file = ProfileKind::names().all(|known| known != name);
    let text = is_profile_file
        .then(|| files::text_file::read(Path::new(name), MAX_CONFIG_BYTES))
        .transpose()
        .map_err(|reason| Diagnosis::new(reason).at(name))?;
    let (mut kafka, mut from, mut to) = (Vec::new(), None, None);
    match args.upgrade.sources_and_targets() {
        Some((sources, targets)) if args.has_jars() => {
            from = Some(stored_names(&sources.0)?);
            to = Some(stored_names(&targets.0)?);
        }
        Some(lists) => [from, to] = [lists.0, lists.1].map(|list| Some(vec![list.to_string()])),
        None if args.kafka.is_empty() => {}
        None => kafka = stored_names(&args.kafka_releases())?,
    }
    let baseline = args.baseline.map(|jars| stored_names(&[jars]));
    Ok(json!({
        "profile": name.trim_start_matches("./"),
        "profile-file": text,
        "kafka": kafka,
        "situation": args.situation_names(),
        "voters": strings(args.voters),
        "quorum": args.quorum.map(QuorumKind::name).as_slice(),
        "with": args.overrides.injected_bugs,
        "without": args.overrides.fixed_bugs,
        "new-only": args.new_only,
        "unsupported": args.unsupported,
        "brokers": args.brokers,
        "accept": (!args.accept.is_empty()).then_some(&args.accept),
        "from": from,
        "to": to,
        "baseline": baseline.transpose()?,
    }))
}

#[derive(Parser)]
struct StoredCommand {
    #[command(flatten)]
    args: ExploreArgs,
}

/// Restores the arguments of the whole campaign from a shard file. Only the options that [`encode_options`] stores are read.
pub(super) fn decode_args(file: &ShardFile, builds: &[Release]) -> Result<ExploreArgs, String> {
    let options = &file.options;
    let mut command_line = vec!["explore".to_owned()];
    for flag in BOOLEAN_OPTIONS.iter().filter(|flag| options[flag] == true) {
        command_line.push(format!("--{flag}"));
    }
    for key in VALUE_OPTIONS {
        for value in options[key].as_array().into_iter().flatten() {
            let value = digests_to_paths(key, value.as_str().unwrap_or_default(), builds)?;
            command_line.push(format!("--{key}={value}"));
        }
    }
    let mut args = StoredCommand::try_parse_from(command_line)
        .map_err(|error| error.to_string().lines().take(1).collect::<String>())?
        .args;
    let name = options["profile"].as_str().unwrap_or_default();
    args.profile = match options["profile-file"].as_str() {
        Some(text) => ProfileKind::from_toml(name, text)?,
        None if ProfileKind::names().any(|known| known == name) => ProfileKind::named(name)?,
        None => return Err(format!("the unknown profile `{name}`")),
    };
    args.seeds = file.seeds;
    Ok(args)
}

pub(super) fn jars_read_error(jars: &Jars, error: &DriverError) -> Diagnosis {
    Diagnosis::new("these jars cannot be read, so there is no verdict")
        .at(jars.path().display())
        .found(error)
}

/// A single option value: the comma-separated release names, with a digest in place of each class path.
fn stored_names(releases: &[Release]) -> Result<Vec<String>, Diagnosis> {
    let mut names = Vec::new();
    for release in releases {
        names.push(match Jars::for_release(*release) {
            Some(jars) => format!(
                "{PREFIX}{}",
                jars.digest()
                    .map_err(|error| jars_read_error(jars, &error))?
            ),
            None => release.to_string(),
        });
    }
    Ok(vec![names.join(",")])
}

/// Replaces each jar digest in an option's value with the path of the matching build in `builds`.
fn digests_to_paths(key: &str, value: &str, builds: &[Release]) -> Result<String, String> {
    let names = value.split(',').map(str::trim).map(|name| {
        let Some(digest) = name
            .strip_prefix(PREFIX)
            .or((key == "baseline").then_some(name))
        else {
            return Ok(name.to_owned());
        };
        let jars = builds
            .iter()
            .filter_map(|release| Jars::for_release(*release))
            .find(|jars| jars.digest().is_ok_and(|actual| actual == digest));
        jars.map(|jars| format!("{PREFIX}{}", jars.path().display()))
            .ok_or_else(|| {
                format!(
                    "they ran with jars in --{key}, and none of the given jars have that content"
                )
            })
    });
    Ok(names.collect::<Result<Vec<_>, _>>()?.join(","))
}
