//! Records which seeds have run, so that the next exploration can resume.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use engine::judge::{Batch, RunKind};
use files::format_version;
use files::new_folder::save_file;
use serde::Serialize;
use terminal::Diagnosis;

use super::coverage::{read_state_file, write_error};
use super::old::{self, REVISION};
use super::seeds::Seeds;

const FILE_NAME: &str = "seeds-that-ran.txt";
const FAILED_PREFIX: &str = "failed: ";
/// Begins the key of the seeds that have not simply passed. The key of their search and their [`RunKind`] as JSON follow.
const KIND_PREFIX: &str = "verdict: ";

/// A search in the resume file whose seeds had other runs than they have in this kraftsim.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ForeignSearch {
    /// The command without its seeds, as it was stored.
    pub command: String,
    pub revision: Option<u32>,
    /// The program that can repeat or continue the search.
    pub program: String,
    pub ran: Vec<Seeds>,
    pub failed: Vec<Seeds>,
}

/// A file in the `--failures` directory that lists the seeds that have run, for each combination of exploration options.
#[derive(Default)]
pub struct ResumeFile {
    path: PathBuf,
    /// The current exploration's key in `ranges`: its options without the seeds, and the revision.
    key: String,
    /// The seeds that have run under each key, as sorted, non-adjacent ranges. Failed seeds are also listed under [`failed_key`].
    ranges: BTreeMap<String, Vec<Seeds>>,
}

impl ResumeFile {
    pub(super) fn read(failures_dir: &Path, key: &str) -> Result<Self, Diagnosis> {
        let path = failures_dir.join(FILE_NAME);
        let ranges = read_ranges(&path)?;
        let key = format!("{key} revision {REVISION}");
        Ok(ResumeFile { path, key, ranges })
    }

    /// The searches of other revisions. Their lines are kept, and count for no seed.
    pub fn foreign_searches(&self) -> Vec<ForeignSearch> {
        let searches = self
            .ranges
            .iter()
            .filter(|(key, _)| !key.starts_with(FAILED_PREFIX) && !key.starts_with(KIND_PREFIX));
        let searches = searches.map(|(key, ran)| {
            let (command, identity) = key.rsplit_once(" # ").unwrap_or((key, ""));
            let revision = identity
                .rsplit_once(" revision ")
                .and_then(|(_, number)| number.parse().ok());
            ForeignSearch {
                command: command.to_owned(),
                revision,
                program: old::program_of_revision(revision),
                ran: ran.clone(),
                failed: self
                    .ranges
                    .get(&failed_key(key))
                    .cloned()
                    .unwrap_or_default(),
            }
        });
        searches
            .filter(|search| search.revision != Some(REVISION))
            .collect()
    }

    /// The seeds that have not run, in order.
    pub fn remaining(&self, seeds: Seeds) -> Vec<Seeds> {
        let ranges = self.ranges.get(&self.key).map_or(&[][..], Vec::as_slice);
        let (mut rest, mut from) = (Vec::new(), seeds.from);
        for range in ranges {
            let to = range.from.min(seeds.to);
            if from < to {
                rest.push(Seeds { from, to });
            }
            from = from.max(range.to);
        }
        if from < seeds.to {
            rest.push(Seeds { from, ..seeds });
        }
        rest
    }

    /// The parts of `seeds` that are listed under `key`.
    fn listed(&self, key: &str, seeds: Seeds) -> Vec<Seeds> {
        let ranges = self.ranges.get(key).into_iter().flatten();
        let intersections = ranges.map(|range| Seeds {
            from: range.from.max(seeds.from),
            to: range.to.min(seeds.to),
        });
        intersections
            .filter(|range| range.from < range.to)
            .collect()
    }

    /// Those of `seeds` that have failed.
    pub fn failed_in(&self, seeds: Seeds) -> Vec<Seeds> {
        self.listed(&failed_key(&self.key), seeds)
    }

    fn kind_prefix(&self) -> String {
        format!("{KIND_PREFIX}{} ", self.key)
    }

    /// The verdicts of those of `seeds` that have run.
    pub fn batch(&self, seeds: Seeds) -> Result<Batch<u64>, Diagnosis> {
        let (mut batch, prefix) = (Batch::default(), self.kind_prefix());
        let count = |ranges: &[Seeds]| ranges.iter().map(|range| range.count()).sum::<u64>();
        for key in self.ranges.keys() {
            let ranges = self.listed(key, seeds);
            if let Some((json, first)) = key.strip_prefix(&prefix).zip(ranges.first()) {
                let kind = serde_json::from_str(json)
                    .map_err(|error| unreadable(&self.path, error.to_string()))?;
                batch.add_many(first.from, kind, count(&ranges));
            }
        }
        let passed = count(&self.listed(&self.key, seeds)).saturating_sub(batch.results().total());
        if passed > 0 {
            batch.add_many(seeds.from, RunKind::default(), passed);
        }
        Ok(batch)
    }

    /// Records that these seeds have run, and their verdicts. Rereads the file first, as another process may have changed it.
    pub(super) fn add(&self, seeds: &BTreeMap<RunKind, Vec<Seeds>>) -> Result<(), Diagnosis> {
        let mut ranges = read_ranges(&self.path)?;
        for (kind, seeds) in seeds {
            let json = serde_json::to_string(kind).expect("a kind has only strings as keys");
            let keys = [
                Some(self.key.clone()),
                kind.first_failure().map(|_| failed_key(&self.key)),
                (*kind != RunKind::default()).then(|| self.kind_prefix() + &json),
            ];
            for key in keys.into_iter().flatten() {
                merge_ranges(ranges.entry(key).or_default(), seeds);
            }
        }
        let lines = ranges.iter().map(|(key, ranges)| {
            let ranges = ranges
                .iter()
                .map(|Seeds { from, to }| format!("{from}..{to}"));
            format!("{} {key}\n", ranges.collect::<Vec<_>>().join(","))
        });
        self.path
            .parent()
            .map_or(Ok(()), fs::create_dir_all)
            .and_then(|()| save_file(&self.path, &format_version::with_header(lines)))
            .map_err(|error| {
                write_error(&self.path, "the seeds that ran cannot be recorded", &error)
            })
    }
}

fn failed_key(key: &str) -> String {
    format!("{FAILED_PREFIX}{key}")
}

fn unreadable(path: &Path, found: String) -> Diagnosis {
    Diagnosis::new("the seeds of earlier runs cannot be read")
        .at(path.display())
        .found(found)
        .advice("remove this file to begin with the first seed again")
}

fn read_ranges(path: &Path) -> Result<BTreeMap<String, Vec<Seeds>>, Diagnosis> {
    let mut ranges: BTreeMap<String, Vec<Seeds>> = BTreeMap::new();
    let text = read_state_file(path, "--failures")?;
    for (_, line) in format_version::content_lines(&text).map_err(|newer| newer.at(path))? {
        let parts = line.split_once(' ');
        let parse = |list: &str| list.split(',').map(|range| range.parse().ok()).collect();
        let entry: Option<(_, Vec<Seeds>)> =
            parts.and_then(|(list, key)| Some(key).zip(parse(list)));
        let (key, seeds) = entry.ok_or_else(|| unreadable(path, format!("the line {line:?}")))?;
        ranges.entry(key.to_owned()).or_default().extend(seeds);
    }
    for ranges in ranges.values_mut() {
        merge_ranges(ranges, &[]);
    }
    Ok(ranges)
}

/// Appends `seed`, which must be greater than every seed in `ranges`.
pub(super) fn add_seed(ranges: &mut Vec<Seeds>, seed: u64) {
    match ranges.last_mut() {
        Some(range) if range.to == seed => range.to += 1,
        _ => ranges.push(Seeds::only(seed)),
    }
}

fn merge_ranges(ranges: &mut Vec<Seeds>, seeds: &[Seeds]) {
    ranges.extend(seeds);
    ranges.sort_by_key(|range| range.from);
    ranges.dedup_by(|next, range| {
        let touches = next.from <= range.to;
        if touches {
            range.to = range.to.max(next.to);
        }
        touches
    });
}

#[cfg(test)]
mod tests {
    use super::{BTreeMap, ResumeFile, Seeds, add_seed, merge_ranges};

    fn resume_file(completed: &[&str]) -> ResumeFile {
        let mut ranges = completed
            .iter()
            .map(|range| range.parse().unwrap())
            .collect();
        merge_ranges(&mut ranges, &[]);
        ResumeFile {
            ranges: BTreeMap::from([(String::new(), ranges)]),
            ..ResumeFile::default()
        }
    }

    #[test]
    fn only_completed_seeds_are_skipped() {
        let parse = |range: &str| range.parse::<Seeds>().unwrap();
        for (ranges, expected) in [
            (&[][..], &["1..9"][..]),
            (&["100..200"], &["1..9"]),
            (&["1..5"], &["5..9"]),
            (&["5..7", "1..5"], &["7..9"]),
            (&["1..4", "5..7"], &["4..5", "7..9"]),
            (&["3..4", "8..20"], &["1..3", "4..8"]),
            (&["1..20"], &[]),
        ] {
            let remaining = resume_file(ranges).remaining(parse("1..9"));
            assert_eq!(
                remaining,
                expected.iter().copied().map(parse).collect::<Vec<_>>()
            );
        }
        let mut seeds = Vec::new();
        for seed in [3, 4, 6] {
            add_seed(&mut seeds, seed);
        }
        assert_eq!(seeds, ["3..5", "6..7"].map(parse));
    }
}
