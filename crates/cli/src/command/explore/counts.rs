//! What later runs need: the seeds that ran (`--resume`), and what they reached (`--coverage`).
//!
//! Both files are written before the first seed, so that a problem with their paths is noticed at once, and every few seconds, so
//! that a run that is killed loses little.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use search::explore::{Reached, SeedOutcome};

use super::arguments::ExploreArgs;
use super::coverage::{AllRuns, Coverage};
use super::resume::{RanSeeds, add_seed};
use super::seeds::Seeds;
use terminal::{Console, Diagnosis};

/// The time between two writes.
const PAUSE: Duration = Duration::from_secs(5);

/// The files, and what they do not contain yet.
pub(super) struct Counts {
    ran: Option<RanSeeds>,
    coverage: Option<(PathBuf, AllRuns)>,
    to_reach: BTreeSet<Reached>,
    new: NewCounts,
    /// The seeds that failed. A later run must run them again if their failures are not written.
    failed: NewCounts,
    withholds_failed: bool,
    written: Instant,
}

#[derive(Default)]
struct NewCounts {
    seeds: Vec<Seeds>,
    /// Those of them that failed.
    failing: Vec<Seeds>,
    reached: Coverage,
}

impl Counts {
    /// Reads the files that the options name, and writes them.
    pub(super) fn begin(
        args: &ExploreArgs,
        to_reach: BTreeSet<Reached>,
    ) -> Result<Self, Diagnosis> {
        let ran = args
            .counting
            .resume
            .then(|| RanSeeds::read(&args.failures, args.kind_of_runs()));
        let coverage = args.counting.coverage.as_ref();
        let coverage = coverage.map(|path| Ok((path.clone(), AllRuns::read(path)?)));
        let mut counts = Counts {
            withholds_failed: args.counting.resume && args.writes_failures(),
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
    pub(super) fn rest_of(&self, seeds: Seeds) -> Vec<Seeds> {
        match &self.ran {
            Some(ran) => ran.rest_of(seeds),
            None => vec![seeds],
        }
    }

    /// The seeds that failed in an earlier run with `--resume`.
    pub(super) fn failed_before(&self, seeds: Seeds) -> Vec<Seeds> {
        let ran = self.ran.as_ref();
        ran.map_or(Vec::new(), |ran| ran.failed_of(seeds))
    }

    /// Counts a seed. If the files cannot be written now, the next time writes more.
    pub(super) fn take(&mut self, outcome: &SeedOutcome) {
        let is_withheld = self.withholds_failed && !outcome.violations.is_empty();
        let counts = if is_withheld {
            &mut self.failed
        } else {
            &mut self.new
        };
        add_seed(&mut counts.seeds, outcome.seed);
        if !outcome.violations.is_empty() {
            add_seed(&mut counts.failing, outcome.seed);
        }
        counts.reached.take(&outcome.reached);
        if self.written.elapsed() >= PAUSE {
            // `finish` reports a problem that stays.
            let _ = self.write();
        }
    }

    /// Writes the last counts. The seeds that failed are a part of them if their failures are written.
    pub(super) fn finish(&mut self, failures_are_written: bool) -> Result<(), Diagnosis> {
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
        self.new.reached = Coverage::default();
        Ok(())
    }

    /// Prints what was reached, and what was not.
    pub(super) fn print(&self, console: &mut Console, run: &Coverage) -> io::Result<()> {
        match &self.coverage {
            Some((_, all)) => all.print(console, run),
            None => run.print(console, &self.to_reach),
        }
    }

    pub(super) fn to_reach(&self) -> &BTreeSet<Reached> {
        &self.to_reach
    }
}
