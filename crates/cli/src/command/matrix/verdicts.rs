//! Judges the cells of the matrix as `kraftsim run` judges their scenarios.

use std::collections::BTreeMap;

use engine::describe::counted;
use engine::judge::{
    AcceptedBugs, Batch, Checks, JudgedViolation, Judgement, Status, describe_causes_of,
    explain_exit,
};
use engine::playback::Options;
use rayon::prelude::*;
use releases::Release;
use terminal::Diagnosis;

use super::cell::Cell;
use super::grid::Matrix;
use super::scenarios::{CellScenario, Row};

/// The scenario of a cell, and the verdict on its run.
pub(super) struct CellVerdict {
    pub(super) scenario: CellScenario,
    pub(super) judgement: Judgement,
    pub(super) loses_records: bool,
}

impl CellVerdict {
    /// The result with the violated invariants, such as `known bug: BOOT-4`; `None` if there is no violation that the cell does not expect.
    pub(super) fn note(&self) -> Option<String> {
        let mut ids: Vec<_> = self.violations().map(|entry| entry.violation.id).collect();
        ids.sort_unstable();
        ids.dedup();
        (!ids.is_empty()).then(|| format!("{}: {}", self.judgement.result(), ids.join(", ")))
    }

    fn violations(&self) -> impl Iterator<Item = &JudgedViolation> {
        let all = self.judgement.violations();
        all.filter(|entry| self.judgement.status(entry) != Status::Expected)
    }
}

/// A verdict for each cell, in the order of the [`Matrix`].
pub(super) struct Verdicts {
    pub(super) formatter_cells: Vec<CellVerdict>,
    pub(super) state_cells: Vec<CellVerdict>,
}

impl Verdicts {
    /// Runs and judges every cell. `accepted` is the value of `--accept`.
    pub(super) fn of(
        matrix: &Matrix,
        jar_releases: &[Release],
        accepted: Option<&AcceptedBugs>,
    ) -> Result<Self, Diagnosis> {
        Ok(Verdicts {
            formatter_cells: judge(&matrix.formatter_cells, jar_releases, accepted)?,
            state_cells: judge(&matrix.state_cells, jar_releases, accepted)?,
        })
    }

    pub(super) fn cells(&self) -> impl Iterator<Item = &CellVerdict> {
        self.formatter_cells.iter().chain(&self.state_cells)
    }

    pub(super) fn batch(&self) -> Batch {
        let mut batch = Batch::default();
        self.cells()
            .for_each(|cell| batch.add((), cell.judgement.kind()));
        batch
    }

    pub(super) fn checks(&self) -> Checks {
        let mut checks = Checks::default();
        for cell in self.cells() {
            checks.merge(cell.judgement.checks());
        }
        checks
    }

    /// The violations that give the exit status 1, each after the name of its cell.
    pub(super) fn failures(&self) -> Vec<String> {
        let failures = self.cells().flat_map(|cell| {
            let violations = cell
                .judgement
                .failures()
                .map(|entry| entry.violation.to_string());
            let lines = cell
                .judgement
                .failed_lines()
                .map(|line| line.message.clone());
            violations
                .chain(lines)
                .map(|failure| format!("{}: {failure}", cell.scenario.name))
        });
        failures.collect()
    }

    /// A sentence for each violated invariant and its causes, with the number of cells and an example.
    pub(super) fn violation_counts(&self) -> impl Iterator<Item = String> {
        let mut groups = BTreeMap::<_, Vec<&str>>::new();
        for cell in self.cells() {
            for entry in cell.violations() {
                let (violation, causes) = (&entry.violation, entry.causes.as_deref());
                let causes = describe_causes_of(violation, causes.unwrap_or_default());
                let names = groups.entry((violation.id, causes)).or_default();
                names.push(&cell.scenario.name);
                names.dedup();
            }
        }
        groups.into_iter().map(|((id, causes), names)| {
            let cells = counted(names.len() as u64, "cell");
            format!("{id} in {cells}, such as {}: {causes}", names[0])
        })
    }
}

fn judge<T: Row>(
    cells: &[Cell<T>],
    jar_releases: &[Release],
    accepted: Option<&AcceptedBugs>,
) -> Result<Vec<CellVerdict>, Diagnosis> {
    let run = |scenario: &CellScenario| {
        let report = scenario.run(jar_releases, &Options::default());
        report.map(|report| report.outcome.judgement)
    };
    let verdicts = cells.par_iter().map(|cell| {
        let mut scenario = CellScenario::of(cell);
        let mut judgement = run(&scenario)?;
        if only_refuses_the_disk(&judgement) {
            scenario.expect_exit();
            judgement = run(&scenario)?;
        }
        judgement.policy = judgement.policy.accepting(accepted.cloned());
        Ok(CellVerdict {
            loses_records: cell.outcome.loses_formatted_records,
            scenario,
            judgement,
        })
    });
    verdicts.collect()
}

/// Whether the server only exits by design, as it does for a disk that a newer release has formatted.
fn only_refuses_the_disk(judgement: &Judgement) -> bool {
    let is_by_design = |entry: &JudgedViolation| {
        entry.causes.iter().flatten().next().is_none() && explain_exit(&entry.violation).is_some()
    };
    judgement.first_failure().is_some() && judgement.failures().all(is_by_design)
}
