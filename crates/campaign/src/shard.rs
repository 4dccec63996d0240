//! Splits a campaign across machines. Each shard runs a range of the seeds and stores its summary, and the summaries are then merged.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use engine::describe::escape_unprintable;
use files::format_version;
use files::limits::MAX_SHARD_BYTES;
use files::new_folder::save_file;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use terminal::Diagnosis;

use crate::campaign::Campaign;
use crate::coverage::write_error;
use crate::old::{self, REVISION};
use crate::seeds::Seeds;
use crate::summary::Summary;

const MAX_SHARDS: u64 = 100_000;
/// The maximum number of seeds whose results fit into one shard file.
pub const MAX_SEEDS_PER_SHARD: u64 = 10_000_000;

/// One of `count` shards of a campaign. `index` starts at 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Shard {
    pub index: u64,
    pub count: u64,
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let shard = text.split_once('/').and_then(|(index, count)| {
            let (index, count) = (index.trim().parse().ok()?, count.trim().parse().ok()?);
            Some(Shard { index, count })
        });
        shard.filter(|shard| shard.is_valid()).ok_or_else(|| {
            format!(
                "expected I/N, such as 1/8: I counts from 1 to N, and N is at most {MAX_SHARDS}"
            )
        })
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.index, self.count)
    }
}

impl Shard {
    fn is_valid(self) -> bool {
        (1..=self.count).contains(&self.index) && self.count <= MAX_SHARDS
    }

    /// The contiguous range of `seeds` that this shard runs.
    pub fn seed_range(self, seeds: Seeds) -> Seeds {
        let boundary = |index: u64| {
            seeds.from
                + (u128::from(seeds.count()) * u128::from(index) / u128::from(self.count)) as u64
        };
        Seeds {
            from: boundary(self.index - 1),
            to: boundary(self.index),
        }
    }
}

/// The content of a shard's file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ShardFile {
    version: u64,
    /// The kraftsim version that wrote the file.
    kraftsim: String,
    /// The [`REVISION`] of that kraftsim; `None` if the file does not name it.
    pub revision: Option<u32>,
    pub shard: Shard,
    /// The seeds of the whole campaign.
    pub seeds: Seeds,
    /// The campaign options that determine each seed's run.
    pub options: Value,
    /// The summary of the seeds that have run, which are a prefix of the shard's range.
    pub summary: Summary,
    /// The scenario of each distinct failure, by its seed. Unlike the seed, it keeps its run under another revision.
    #[serde(default)]
    pub scenarios: BTreeMap<u64, String>,
}

impl ShardFile {
    /// Creates a shard in which no seed has run yet.
    pub fn new(shard: Shard, seeds: Seeds, options: Value) -> Self {
        ShardFile {
            version: format_version::CURRENT,
            kraftsim: env!("CARGO_PKG_VERSION").to_owned(),
            revision: Some(REVISION),
            shard,
            seeds,
            options,
            summary: Summary::default(),
            scenarios: BTreeMap::new(),
        }
    }

    /// Reads the file, and rejects it if it is corrupt or inconsistent.
    pub fn read(path: &Path) -> Result<Self, Diagnosis> {
        let unreadable = |reason: &str| {
            Diagnosis::new("this is not the file of a shard")
                .at(path.display())
                .expected("a file that `explore --shard I/N --out FILE` wrote")
                .found(escape_unprintable(reason))
        };
        let text = files::text_file::read(path, MAX_SHARD_BYTES).map_err(|reason| {
            Diagnosis::new("the file of a shard cannot be read")
                .at(path.display())
                .found(escape_unprintable(&reason))
                .advice("name the files that `explore --shard I/N --out FILE` wrote")
        })?;
        let document: Value =
            serde_json::from_str(&text).map_err(|error| unreadable(&error.to_string()))?;
        format_version::check_json(&document).map_err(|newer| newer.at(path))?;
        let mut file: ShardFile =
            serde_json::from_value(document).map_err(|error| unreadable(&error.to_string()))?;
        let checksummed = text.trim_end().split_once(',').unwrap_or_default().1;
        if text.trim_end() != with_checksum(checksummed) {
            return Err(unreadable("content that does not match its checksum"));
        }
        if !file.is_consistent() {
            return Err(unreadable(
                "seeds or counts that do not belong to its shard",
            ));
        }
        old::add_missing_results(&mut file.summary, &file.options);
        Ok(file)
    }

    fn is_consistent(&self) -> bool {
        let summary = &self.summary;
        self.shard.is_valid()
            && self.seeds.from < self.seeds.to
            && self.shard.count <= self.seeds.count()
            && self.summary.ranges().all(|(from, count, _)| {
                from == self.seed_range().from && (1..=self.seed_range().count()).contains(&count)
            })
            && summary.new <= summary.failed
            && summary.failed <= summary.seed_count()
            && summary.failures.len() as u64
                == summary.failed.min(files::limits::MAX_FAILURES_KEPT as u64)
    }

    /// Replaces the file atomically, so that a process that is killed leaves the old or the new content.
    pub fn write(&self, path: &Path) -> Result<(), Diagnosis> {
        let text = serde_json::to_string(self).expect("a summary has only strings as keys");
        let text = with_checksum(&text[1..]) + "\n";
        save_file(path, &text)
            .map_err(|error| write_error(path, "the shard cannot be written", &error))
    }

    fn seed_range(&self) -> Seeds {
        self.shard.seed_range(self.seeds)
    }

    /// The seeds of this shard that have not run; `None` if the shard is complete.
    pub fn remaining_seeds(&self) -> Option<Seeds> {
        let rest = Seeds {
            from: self.seed_range().from + self.summary.seed_count(),
            ..self.seed_range()
        };
        (rest.from < rest.to).then_some(rest)
    }

    /// Whether this kraftsim generates other runs for the seeds, so that it can neither repeat nor continue them.
    pub fn is_of_other_revision(&self) -> bool {
        self.revision != Some(REVISION)
    }

    /// The release of kraftsim that wrote the file.
    pub fn writer(&self) -> String {
        escape_unprintable(old::writer_of_shard(&self.kraftsim)).into_owned()
    }

    /// Keeps the scenario of each distinct failure, and no other. It reruns only the seeds that have none yet.
    pub fn update_scenarios(&mut self, campaign: &Campaign) {
        let summary = &self.summary;
        let failures = summary
            .distinct
            .iter()
            .chain(summary.logged_faults.values());
        let new_paths = summary.new_paths.iter().map(|(_, count)| count.first_seed);
        let by_cause = summary.failed_for.iter().map(|(_, count)| count.first_seed);
        let earliest = failures.map(|failure| failure.earliest);
        let seeds: BTreeSet<u64> = earliest.chain(new_paths).chain(by_cause).collect();
        self.scenarios.retain(|seed, _| seeds.contains(seed));
        for seed in seeds {
            let scenario = || campaign.replay(seed).scenario.to_string();
            self.scenarios.entry(seed).or_insert_with(scenario);
        }
    }

    /// Describes how the campaign of this shard differs from that of `other`, if it does.
    pub fn difference(&self, other: &ShardFile) -> Option<String> {
        let options = |file: &ShardFile| file.options.as_object().cloned().unwrap_or_default();
        let (ours, theirs) = (options(self), options(other));
        let differing_key = ours
            .keys()
            .chain(theirs.keys())
            .find(|key| ours.get(*key) != theirs.get(*key));
        if self.revision != other.revision {
            let describe = |file: &ShardFile| {
                let revision = file
                    .revision
                    .map_or_default(|number| format!(" (revision {number})"));
                format!("kraftsim {}{revision}", file.writer())
            };
            let (ours, theirs) = (describe(self), describe(other));
            Some(format!("the runs of {ours}, not of {theirs}"))
        } else if let Some(key) = differing_key {
            let [ours, theirs] = [ours.get(key), theirs.get(key)]
                .map(|value| value.unwrap_or(&Value::Null).to_string());
            // The text of a profile is long, and may differ only at its end.
            let skipped = ours
                .chars()
                .zip(theirs.chars())
                .take_while(|(a, b)| a == b)
                .count()
                .saturating_sub(30);
            let excerpt = |text: &str| {
                let part: String = text.chars().skip(skipped).take(60).collect();
                format!(
                    "{}{}",
                    if skipped > 0 { "…" } else { "" },
                    escape_unprintable(&part)
                )
            };
            let (ours, theirs) = (excerpt(&ours), excerpt(&theirs));
            Some(format!(
                "`{}` {ours}, not {theirs}",
                escape_unprintable(key)
            ))
        } else if self.seeds != other.seeds {
            Some(format!("the seeds {}, not {}", self.seeds, other.seeds))
        } else if self.shard.count != other.shard.count {
            Some(format!(
                "{} shards, not {}",
                self.shard.count, other.shard.count
            ))
        } else {
            None
        }
    }

    /// Whether the first seed has the stored hash when it is rerun. Two kraftsim builds of one version can simulate Kafka differently.
    pub fn matches_current_build(&self, campaign: &Campaign) -> bool {
        self.summary
            .ranges()
            .all(|(seed, _, hash)| hash == Some(campaign.run_and_hash(seed)))
    }
}

/// Builds a JSON object whose first member is a checksum, so that a corrupt failure count cannot make a campaign pass.
/// `members` is the text of a JSON object without its opening brace.
fn with_checksum(members: &str) -> String {
    let mut digest = determinism::Digest::new();
    digest.write_bytes(format!("{{{members}").as_bytes());
    format!("{{\"checksum\":{},{members}", digest.value())
}

/// A reason why a set of shard files is not one complete campaign.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ShardProblem {
    #[error("missing: shard {0}")]
    Missing(Shard),
    #[error("missing: shards {0} to {1}")]
    MissingRange(Shard, Shard),
    #[error("duplicate: shard {0} is in {1} and in {2}")]
    Duplicate(Shard, PathBuf, PathBuf),
    /// A file that belongs to another campaign than the majority of the files, and a description of the difference.
    #[error("foreign: {0} has {1}")]
    Foreign(PathBuf, String),
    #[error("unfinished: shard {1} in {0} has not run the seeds {2}")]
    Unfinished(PathBuf, Shard, Seeds),
}

/// The shards of one campaign, taken together.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Merged {
    /// The results of all seeds that have run.
    pub file: ShardFile,
    /// The releases of kraftsim that wrote the shards.
    pub writers: BTreeSet<String>,
    /// Every shard that is missing, duplicate, foreign or unfinished.
    pub problems: Vec<ShardProblem>,
}

/// Merges the shards of the campaign to which most files belong; `None` if there is no file.
pub fn merge(files: &[(PathBuf, ShardFile)]) -> Option<Merged> {
    let mut campaigns: Vec<(usize, &ShardFile)> = Vec::new();
    for (_, file) in files {
        match campaigns
            .iter_mut()
            .find(|(_, first)| file.difference(first).is_none())
        {
            Some((count, _)) => *count += 1,
            None => campaigns.push((1, file)),
        }
    }
    let (_, reference) = campaigns
        .into_iter()
        .rev()
        .max_by_key(|(count, _)| *count)?;
    let mut writers = BTreeSet::new();
    let mut combined = ShardFile {
        summary: Summary::default(),
        shard: Shard { index: 1, count: 1 },
        ..reference.clone()
    };
    let (mut problems, mut paths) = (Vec::new(), BTreeMap::<u64, &PathBuf>::new());
    for (path, file) in files {
        if let Some(difference) = file.difference(reference) {
            problems.push(ShardProblem::Foreign(path.clone(), difference));
        } else if let Some(first) = paths.insert(file.shard.index, path) {
            problems.push(ShardProblem::Duplicate(
                file.shard,
                first.clone(),
                path.clone(),
            ));
        } else {
            problems.extend(
                file.remaining_seeds()
                    .map(|rest| ShardProblem::Unfinished(path.clone(), file.shard, rest)),
            );
            writers.insert(file.writer());
            combined.scenarios.extend(file.scenarios.clone());
            combined
                .summary
                .merge(file.summary.clone())
                .expect("shards have different seeds");
        }
    }
    let count = reference.shard.count;
    let shard = |index| Shard { index, count };
    let mut from = 1;
    for to in paths.into_keys().chain([count + 1]) {
        match to - from {
            0 => {}
            1 => problems.push(ShardProblem::Missing(shard(from))),
            _ => problems.push(ShardProblem::MissingRange(shard(from), shard(to - 1))),
        }
        from = to + 1;
    }
    Some(Merged {
        file: combined,
        writers,
        problems,
    })
}
