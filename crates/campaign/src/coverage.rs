//! Detects coverage saturation, and maintains the `--coverage` file.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use disk::regular;
use engine::describe::escape_unprintable;
use files::format_version;
use files::limits::MAX_COVERAGE_BYTES;
use files::new_folder::save_file;
use terminal::Diagnosis;

use crate::counts::Counts;
use crate::result::CoveragePoint;
use crate::summary::Summary;

/// The minimum number of seeds before coverage can count as saturated.
pub const MIN_SEEDS: u64 = 500;

impl Summary {
    /// The number of seeds that had run when the last new coverage point was reached.
    pub fn seeds_until_last_new(&self) -> u64 {
        let last = self
            .coverage
            .iter()
            .map(|(_, count)| count.first_seed)
            .max();
        last.map_or(0, |seed| self.seed_count_up_to(seed))
    }

    /// Whether at least [`MIN_SEEDS`] seeds have run, and their second half reached no new coverage point.
    pub fn is_saturated(&self) -> bool {
        self.seed_count() >= MIN_SEEDS && 2 * self.seeds_until_last_new() <= self.seed_count()
    }
}

/// Reads a file that earlier runs wrote. A missing file reads as empty. `option` is the command-line flag that names the file.
pub(super) fn read_state_file(path: &Path, option: &str) -> Result<String, Diagnosis> {
    let unreadable = |reason: String| {
        Diagnosis::new(format!("the file of earlier runs cannot be read: {reason}"))
            .at(path.display())
            .advice(format!("name a file that you can read with {option}"))
    };
    match regular::read(path, MAX_COVERAGE_BYTES) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        Err(error) => Err(unreadable(error.to_string())),
        Ok(bytes) => String::from_utf8(bytes.into()).map_err(|error| unreadable(error.to_string())),
    }
}

/// The error for a file that later runs would read. `failure` says what cannot be done.
pub(super) fn write_error(path: &Path, failure: &str, error: &io::Error) -> Diagnosis {
    Diagnosis::new(format!("{failure}: {error}"))
        .at(path.display())
        .advice(files::new_folder::write_advice(error))
}

/// The coverage accumulated over several campaigns. Each line has a coverage point and the number of seeds that reached it.
#[derive(Debug)]
pub struct CoverageFile(BTreeMap<CoveragePoint, u64>);

impl CoverageFile {
    /// Reads the file. A missing file reads as empty.
    pub fn read(path: &Path) -> Result<Self, Diagnosis> {
        let unreadable = |found: String| {
            Diagnosis::new("the coverage of earlier runs cannot be read")
                .at(path.display())
                .expected("a file that `explore --coverage` wrote")
                .found(found)
                .advice("name another file, or remove this one to begin again")
        };
        let text = read_state_file(path, "--coverage")?;
        let lines = format_version::content_lines(&text).map_err(|newer| newer.at(path))?;
        let parse_line = |line: &str| {
            let mut fields = line.split('\t');
            let (seeds, kind, name) = (fields.next()?, fields.next()?, fields.next()?);
            let key = CoveragePoint {
                kind: kind.to_owned(),
                what: name.to_owned(),
            };
            Some((key, seeds.parse().ok().filter(|_| fields.next().is_none())?))
        };
        let lines = lines.map(|(index, text)| {
            parse_line(text).ok_or_else(|| {
                unreadable(format!("line {}: {}", index + 1, escape_unprintable(text)))
            })
        });
        lines.collect::<Result<_, _>>().map(CoverageFile)
    }

    /// Whether any run reached this coverage point.
    pub fn has(&self, point: &CoveragePoint) -> bool {
        let seeds = self.0.get(point);
        seeds.is_some_and(|seeds| *seeds > 0)
    }

    /// Adds `new_counts`, lists unreached `targets` with 0, and writes the file. It rereads first, as another process may have changed it.
    pub(super) fn add(
        &mut self,
        path: &Path,
        new_counts: &Counts<CoveragePoint>,
        targets: &BTreeSet<CoveragePoint>,
    ) -> Result<(), Diagnosis> {
        *self = CoverageFile::read(path)?;
        let zero_counts = targets.iter().map(|point| (point, 0));
        let reached = new_counts.iter().map(|(point, count)| (point, count.times));
        for (point, seeds) in zero_counts.chain(reached) {
            let total = self.0.entry(point.clone()).or_default();
            *total = total.saturating_add(seeds);
        }
        let lines = self.0.iter();
        let lines =
            lines.map(|(CoveragePoint { kind, what }, seeds)| format!("{seeds}\t{kind}\t{what}\n"));
        save_file(path, &format_version::with_header(lines))
            .map_err(|error| write_error(path, "the coverage cannot be written", &error))
    }

    /// Every coverage point in the file, with the number of seeds that reached it.
    pub fn iter(&self) -> impl Iterator<Item = (&CoveragePoint, u64)> {
        self.0.iter().map(|(point, seeds)| (point, *seeds))
    }
}
