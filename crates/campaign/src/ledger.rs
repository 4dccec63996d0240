//! State that is kept between runs: the completed seeds (`--resume`) and their coverage (`--coverage`).
//!
//! Both files are written before the first seed, so that a problem with their paths is noticed at once, and every few seconds, so
//! that a run that is killed loses little.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use engine::judge::RunKind;
use terminal::Diagnosis;

use crate::counts::Counts;
use crate::coverage::CoverageFile;
use crate::result::{CoveragePoint, SeedResult};
use crate::resume::{ResumeFile, add_seed};
use crate::seeds::Seeds;

const WRITE_INTERVAL: Duration = Duration::from_secs(5);

/// The files that a [`Ledger`] keeps.
#[derive(Clone, Debug, Default)]
pub struct LedgerFiles {
    /// The directory of the resume file, and the key of this campaign in that file.
    pub resume: Option<(PathBuf, String)>,
    pub coverage: Option<PathBuf>,
    /// Whether failures are saved as files. If so, a failing seed is recorded as completed only after its failure is saved.
    pub writes_failures: bool,
}

/// The resume and coverage files, and the updates that have not been written to them yet.
pub struct Ledger {
    /// What earlier runs with `--resume` have completed. Without that option, it is empty.
    pub resume_file: ResumeFile,
    resumes: bool,
    coverage: Option<(PathBuf, CoverageFile)>,
    pub coverage_targets: BTreeSet<CoveragePoint>,
    pending: Updates,
    /// With `defers_failed_seeds`, the failed seeds wait here until their failures are saved, so that an interrupted campaign reruns them.
    deferred: Updates,
    defers_failed_seeds: bool,
    last_write: Instant,
}

#[derive(Default)]
struct Updates {
    seeds: BTreeMap<RunKind, Vec<Seeds>>,
    reached: Counts<CoveragePoint>,
}

impl Ledger {
    /// Reads the files and rewrites them, so that an unusable path is reported immediately.
    pub fn open(
        files: LedgerFiles,
        coverage_targets: BTreeSet<CoveragePoint>,
    ) -> Result<Self, Diagnosis> {
        let defers_failed_seeds = files.resume.is_some() && files.writes_failures;
        let resume_file = files
            .resume
            .map(|(folder, key)| ResumeFile::read(&folder, &key));
        let coverage = files
            .coverage
            .map(|path| CoverageFile::read(&path).map(|file| (path, file)));
        let mut ledger = Ledger {
            defers_failed_seeds,
            resumes: resume_file.is_some(),
            resume_file: resume_file.transpose()?.unwrap_or_default(),
            coverage: coverage.transpose()?,
            coverage_targets,
            pending: Updates::default(),
            deferred: Updates::default(),
            last_write: Instant::now(),
        };
        ledger.write()?;
        Ok(ledger)
    }

    /// Records the result of a seed. If the files cannot be written now, the next write includes it.
    pub fn record(&mut self, result: &SeedResult) {
        let is_deferred = self.defers_failed_seeds && result.has_failed();
        let updates = if is_deferred {
            &mut self.deferred
        } else {
            &mut self.pending
        };
        add_seed(updates.seeds.entry(result.kind()).or_default(), result.seed);
        updates
            .reached
            .merge(Counts::of(result.seed, result.reached.iter().cloned()));
        if self.last_write.elapsed() >= WRITE_INTERVAL {
            // `finish` reports the error if it persists.
            let _ = self.write();
        }
    }

    /// Adds the coverage of shards that ran on other machines.
    pub fn record_merged(&mut self, summary: &crate::summary::Summary) {
        self.pending.reached.merge(summary.coverage.clone());
    }

    /// Writes the remaining updates. They include the failed seeds only if their failures were written.
    pub fn finish(&mut self, failures_are_written: bool) -> Result<(), Diagnosis> {
        if failures_are_written {
            let deferred = std::mem::take(&mut self.deferred);
            self.pending.seeds.extend(deferred.seeds);
            self.pending.reached.merge(deferred.reached);
        }
        self.write()
    }

    /// Writes the seeds first: if the process is killed between the two writes, nothing is counted twice.
    fn write(&mut self) -> Result<(), Diagnosis> {
        self.last_write = Instant::now();
        if self.resumes {
            self.resume_file.add(&self.pending.seeds)?;
        }
        self.pending.seeds.clear();
        if let Some((path, file)) = &mut self.coverage {
            file.add(path, &self.pending.reached, &self.coverage_targets)?;
        }
        self.pending.reached = Counts::default();
        Ok(())
    }

    pub fn coverage(&self) -> Option<&CoverageFile> {
        self.coverage.as_ref().map(|(_, file)| file)
    }
}
