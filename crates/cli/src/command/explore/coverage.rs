//! Counts what the seeds reached, and lists what none of them reached.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use disk::regular;
use engine::describe::visible;
use search::explore::Reached;
use serde_json::{Value, json};

use files::format_version;
use files::limits::MAX_COVERAGE_BYTES;
use files::new_folder::replace_file;
use terminal::console::Tone;
use terminal::{Console, Diagnosis};

/// So many seeds must run before they can be enough.
const MIN_SEEDS: u64 = 500;
/// Fewer seeds are not expected to reach much.
const FEW_SEEDS: u64 = 100;
/// How many things are named if no file was asked for.
const NAMED: usize = 4;

/// The number of seeds that reached each thing.
#[derive(Clone, Debug, Default)]
pub(super) struct Coverage {
    seeds: BTreeMap<Reached, u64>,
    ran: u64,
    /// How many seeds had run when something new was reached for the last time.
    last_new: u64,
}

impl Coverage {
    /// Takes in the next seed.
    pub(super) fn take(&mut self, reached: &BTreeSet<Reached>) {
        self.ran += 1;
        for one in reached {
            if let Some(seeds) = self.seeds.get_mut(one) {
                *seeds += 1;
            } else {
                self.seeds.insert(one.clone(), 1);
                self.last_new = self.ran;
            }
        }
    }

    /// Adds the counts of other seeds.
    pub(super) fn merge(&mut self, other: Coverage) {
        self.ran += other.ran;
        for (one, seeds) in other.seeds {
            *self.seeds.entry(one).or_default() += seeds;
        }
    }

    /// Whether the second half of the seeds reached nothing new.
    pub(super) fn is_saturated(&self) -> bool {
        self.ran >= MIN_SEEDS && 2 * self.last_new <= self.ran
    }

    /// Says whether more seeds would probably reach something new.
    pub(super) fn saturation(&self) -> String {
        if self.is_saturated() {
            return "saturated: the second half of these seeds reached nothing new".to_owned();
        }
        let last = self.last_new;
        let why = if 2 * last > self.ran {
            format!("number {last} of these seeds still reached something new")
        } else {
            format!("this takes at least {MIN_SEEDS} seeds")
        };
        format!("not saturated: {why}")
    }

    pub(super) fn has(&self, one: &Reached) -> bool {
        self.seeds.contains_key(one)
    }

    fn missing<'a>(&self, to_reach: &'a BTreeSet<Reached>) -> Vec<&'a Reached> {
        to_reach.iter().filter(|one| !self.has(one)).collect()
    }

    pub(super) fn document(&self, to_reach: &BTreeSet<Reached>) -> Value {
        let mut kinds: BTreeMap<&str, BTreeMap<&str, u64>> = BTreeMap::new();
        for (one, seeds) in &self.seeds {
            kinds.entry(one.kind).or_default().insert(&one.what, *seeds);
        }
        let missing = self.missing(to_reach).into_iter();
        json!({
            "reached": kinds,
            "not_reached": missing.map(|one| format!("{}: {}", one.kind, one.what)).collect::<Vec<_>>(),
        })
    }

    /// Prints what should have been reached, on one line.
    pub(super) fn print(
        &self,
        console: &mut Console,
        to_reach: &BTreeSet<Reached>,
    ) -> io::Result<()> {
        let missing = self.missing(to_reach);
        if missing.is_empty() || self.ran < FEW_SEEDS {
            return Ok(());
        }
        let named = missing.iter().take(NAMED);
        let named: Vec<String> = named
            .map(|one| format!("{} {}", one.kind, one.what))
            .collect();
        let more = match missing.len().saturating_sub(NAMED) {
            0 => String::new(),
            more => format!("; and {more} more (--coverage FILE lists them)"),
        };
        let line = format!("not reached: {}{more}", named.join("; "));
        writeln!(console.out, "{}", console.paint(Tone::Faint, &line))
    }
}

/// The text of a file that earlier runs wrote; empty if there is no such file. `option` names the file.
pub(super) fn text_of_earlier_runs(path: &Path, option: &str) -> Result<String, Diagnosis> {
    let unreadable = |why: String| {
        Diagnosis::new(format!("the file of earlier runs cannot be read: {why}"))
            .at(path.display().to_string())
            .advice(format!("name a file that you can read with {option}"))
    };
    match regular::read(path, MAX_COVERAGE_BYTES) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        Err(error) => Err(unreadable(error.to_string())),
        Ok(bytes) => String::from_utf8(bytes.into()).map_err(|error| unreadable(error.to_string())),
    }
}

/// The numbers of all runs that were added to one file: a line for each thing, with its kind and its number of seeds.
pub(super) struct AllRuns(BTreeMap<(String, String), u64>);

impl AllRuns {
    /// Reads the file. If it does not exist, there were no runs yet.
    pub(super) fn read(path: &Path) -> Result<Self, Diagnosis> {
        let unreadable = |found: String| {
            Diagnosis::new("the coverage of earlier runs cannot be read")
                .at(path.display().to_string())
                .expected("a file that `explore --coverage` wrote")
                .found(found)
                .advice("name another file, or remove this one to begin again")
        };
        let text = text_of_earlier_runs(path, "--coverage")?;
        let lines = format_version::lines_of(&text).map_err(|newer| newer.at(path))?;
        let line = |line: &str| {
            let mut fields = line.split('\t');
            let (seeds, kind, what) = (fields.next()?, fields.next()?, fields.next()?);
            let key = (kind.to_owned(), what.to_owned());
            Some((key, seeds.parse().ok().filter(|_| fields.next().is_none())?))
        };
        let lines = lines.map(|(at, text)| {
            line(text).ok_or_else(|| unreadable(format!("line {}: {}", at + 1, visible(text))))
        });
        lines.collect::<Result<_, _>>().map(AllRuns)
    }

    /// Whether some run reached this.
    pub(super) fn has(&self, one: &Reached) -> bool {
        let seeds = self.0.get(&(one.kind.to_owned(), one.what.clone()));
        seeds.is_some_and(|seeds| *seeds > 0)
    }

    /// Adds a run, and writes the file. It is read again first: another exploration may have added its runs meanwhile.
    pub(super) fn add(
        &mut self,
        path: &Path,
        run: &Coverage,
        to_reach: &BTreeSet<Reached>,
    ) -> Result<(), Diagnosis> {
        *self = AllRuns::read(path)?;
        let wanted = to_reach.iter().map(|one| (one, 0));
        let reached = run.seeds.iter().map(|(one, seeds)| (one, *seeds));
        for (one, seeds) in wanted.chain(reached) {
            let key = (one.kind.to_owned(), one.what.clone());
            let all = self.0.entry(key).or_default();
            *all = all.saturating_add(seeds);
        }
        let lines = self.0.iter();
        let lines = lines.map(|((kind, what), seeds)| format!("{seeds}\t{kind}\t{what}\n"));
        replace_file(path, &format_version::with_header(lines)).map_err(|error| {
            Diagnosis::new(format!("the coverage cannot be written: {error}"))
                .at(path.display().to_string())
                .advice("--coverage needs a file in an existing folder; you must be allowed to write to both")
        })
    }

    /// Prints what this run did not reach, and what no run reached.
    pub(super) fn print(&self, console: &mut Console, run: &Coverage) -> io::Result<()> {
        let in_run = run.seeds.keys().map(|one| (one.kind, one.what.as_str()));
        let in_run: BTreeSet<(&str, &str)> = in_run.collect();
        let (mut never, mut not_now) = (Vec::new(), Vec::new());
        for ((kind, what), seeds) in &self.0 {
            let text = format!("{kind}: {}", visible(what));
            if *seeds == 0 {
                never.push(text);
            } else if !in_run.contains(&(kind.as_str(), what.as_str())) {
                not_now.push(text);
            }
        }
        for (heading, all) in [
            ("reached by earlier runs only", not_now),
            ("never reached", never),
        ] {
            writeln!(console.out, "{heading}: {}", all.len())?;
            for one in all {
                writeln!(console.out, "  {one}")?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{BTreeSet, Coverage, Reached};

    fn one(what: &str) -> BTreeSet<Reached> {
        let what = what.to_owned();
        BTreeSet::from([Reached { kind: "role", what }])
    }

    #[test]
    fn it_is_enough_if_half_of_the_seeds_found_nothing_new() {
        let mut coverage = Coverage::default();
        for seed in 1..=1_000 {
            coverage.take(&one(if seed < 400 { "a" } else { "b" }));
            assert_eq!(coverage.is_saturated(), seed >= 800, "{seed}");
        }
        assert_eq!(
            coverage.saturation(),
            "saturated: the second half of these seeds reached nothing new"
        );
        coverage.take(&one("d"));
        assert_eq!(
            coverage.saturation(),
            "not saturated: number 1001 of these seeds still reached something new"
        );
        assert_eq!(coverage.missing(&one("a")).len(), 0);
        assert_eq!(coverage.missing(&one("c")).len(), 1);
    }
}
