//! State that is kept between runs: the completed seeds (`--resume`) and their coverage (`--coverage`).
//!
//! Both files are written before the first seed, so that a problem with their paths is noticed at once, and every few seconds, so
//! that a run that is killed loses little.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use terminal::Diagnosis;

use crate::counts::Counts;
use crate::coverage::CoverageFile;
use crate::result::{Point, SeedResult};
use crate::resume::{ResumeFile, add_seed};
use crate::seeds::Seeds;

/// The time between two writes.
const WRITE_INTERVAL: Duration = Duration::from_secs(5);

/// The files that a [`Ledger`] keeps.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct LedgerFiles {
    /// The directory of the resume file, and the key of this campaign in that file.
    pub resume: Option<(PathBuf, String)>,
    pub coverage: Option<PathBuf>,
    /// Whether a failing seed counts only after its failure was written.
    pub writes_failures: bool,
}

/// The resume and coverage files, and the updates that have not been written to them yet.
pub struct Ledger {
    ran: Option<ResumeFile>,
    coverage: Option<(PathBuf, CoverageFile)>,
    to_reach: BTreeSet<Point>,
    new: NewCounts,
    /// The seeds that failed. A later run must run them again if their failures are not written.
    failed: NewCounts,
    withholds_failed: bool,
    written: Instant,
}

#[derive(Default)]
struct NewCounts {
    seeds: Vec<Seeds>,
    /// The subset of `seeds` that failed.
    failing: Vec<Seeds>,
    reached: Counts<Point>,
}

impl Ledger {
    /// Reads the files and rewrites them, so that an unusable path is reported immediately.
    pub fn begin(files: LedgerFiles, to_reach: BTreeSet<Point>) -> Result<Self, Diagnosis> {
        let withholds_failed = files.resume.is_some() && files.writes_failures;
        let ran = files
            .resume
            .map(|(folder, what)| ResumeFile::read(&folder, what));
        let coverage = files
            .coverage
            .map(|path| CoverageFile::read(&path).map(|all| (path, all)));
        let mut counts = Ledger {
            withholds_failed,
            ran: ran.transpose()?,
            coverage: coverage.transpose()?,
            to_reach,
            new: NewCounts::default(),
            failed: NewCounts::default(),
            written: Instant::now(),
        };
        counts.write()?;
        Ok(counts)
    }

    /// The seeds that no earlier run with `--resume` ran.
    pub fn remaining(&self, seeds: Seeds) -> Vec<Seeds> {
        match &self.ran {
            Some(ran) => ran.remaining(seeds),
            None => vec![seeds],
        }
    }

    /// The seeds that failed in an earlier run with `--resume`.
    pub fn failed_before(&self, seeds: Seeds) -> Vec<Seeds> {
        let ran = self.ran.as_ref();
        ran.map_or(Vec::new(), |ran| ran.failed_of(seeds))
    }

    /// Records the result of a seed. If the files cannot be written now, the next write includes it.
    pub fn record(&mut self, result: &SeedResult) {
        let is_withheld = self.withholds_failed && result.has_failed();
        let counts = if is_withheld {
            &mut self.failed
        } else {
            &mut self.new
        };
        add_seed(&mut counts.seeds, result.seed);
        if result.has_failed() {
            add_seed(&mut counts.failing, result.seed);
        }
        counts
            .reached
            .merge(Counts::of(result.seed, result.reached.iter().cloned()));
        if self.written.elapsed() >= WRITE_INTERVAL {
            // `finish` reports the error if it persists.
            let _ = self.write();
        }
    }

    /// Adds the coverage of shards that ran on other machines.
    pub fn record_merged(&mut self, summary: &crate::summary::Summary) {
        self.new.reached.merge(summary.coverage.clone());
    }

    /// Writes the remaining updates. They include the failed seeds only if their failures were written.
    pub fn finish(&mut self, failures_are_written: bool) -> Result<(), Diagnosis> {
        if failures_are_written {
            let failed = std::mem::take(&mut self.failed);
            self.new.seeds.extend(failed.seeds);
            self.new.failing.extend(failed.failing);
            self.new.reached.merge(failed.reached);
        }
        self.write()
    }

    /// Writes the seeds first: if the process is killed between both files, nothing is counted twice.
    fn write(&mut self) -> Result<(), Diagnosis> {
        self.written = Instant::now();
        if let Some(ran) = &self.ran {
            ran.add(&self.new.seeds, &self.new.failing)?;
        }
        self.new.seeds.clear();
        self.new.failing.clear();
        if let Some((path, all)) = &mut self.coverage {
            all.add(path, &self.new.reached, &self.to_reach)?;
        }
        self.new.reached = Counts::default();
        Ok(())
    }

    /// The content of the coverage file.
    pub fn coverage(&self) -> Option<&CoverageFile> {
        self.coverage.as_ref().map(|(_, all)| all)
    }

    pub fn to_reach(&self) -> &BTreeSet<Point> {
        &self.to_reach
    }
}
