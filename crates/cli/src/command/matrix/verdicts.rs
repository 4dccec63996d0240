//! Judges the cells of the matrix as `kraftsim run` judges their scenarios.

use std::collections::BTreeMap;

use campaign::jobs::Jobs;
use engine::describe::counted;
use engine::judge::{
    AcceptedBugs, Batch, Checks, JudgedViolation, Judgement, Status, describe_causes_of,
    explain_exit,
};
use engine::playback::Options;
use itertools::Itertools as _;
use releases::Release;
use scenario::action::QuorumKind;
use terminal::Diagnosis;

use super::cell::{Cell, Disk};

use super::scenarios::CellScenario;

/// A cell, its scenario, and the verdict on the scenario's run.
pub(super) struct CellVerdict {
    pub(super) cell: Cell,
    pub(super) scenario: CellScenario,
    pub(super) judgement: Judgement,
}

impl CellVerdict {
    /// The result with the violated invariants, such as `known bug: BOOT-4`; `None` if there is no violation that the cell does not expect.
    pub(super) fn note(&self) -> Option<String> {
        let ids = self
            .violations()
            .map(|entry| entry.violation.id)
            .sorted()
            .dedup()
            .join(", ");
        (!ids.is_empty()).then(|| format!("{}: {ids}", self.judgement.result()))
    }

    fn violations(&self) -> impl Iterator<Item = &JudgedViolation> {
        self.judgement
            .violations()
            .filter(|entry| self.judgement.status(entry) != Status::Expected)
    }
}

/// The compared releases, and their judged cells.
pub(super) struct Matrix {
    pub(super) releases: Vec<Release>,
    pub(super) verdicts: Vec<CellVerdict>,
}

impl Matrix {
    /// Runs and judges every cell. `accepted` is the value of `--accept`.
    pub(super) fn judge(
        releases: &[Release],
        cells: Vec<Cell>,
        jar_releases: &[Release],
        accepted: Option<&AcceptedBugs>,
        jobs: &Jobs,
    ) -> Result<Self, Diagnosis> {
        let verdicts = jobs.map(cells, |cell| judge(cell, jar_releases, accepted));
        Ok(Matrix {
            releases: releases.to_vec(),
            verdicts: verdicts.into_iter().flatten().collect::<Result<_, _>>()?,
        })
    }

    pub(super) fn cells(&self) -> impl Iterator<Item = &Cell> + Clone {
        self.verdicts.iter().map(|verdict| &verdict.cell)
    }

    /// `None` if one of the releases lacks this kind of quorum.
    pub(super) fn get(
        &self,
        disk: Disk,
        quorum: QuorumKind,
        server: Release,
    ) -> Option<&CellVerdict> {
        self.verdicts.iter().find(|CellVerdict { cell, .. }| {
            (cell.disk, cell.quorum, cell.server) == (disk, quorum, server)
        })
    }

    pub(super) fn batch(&self) -> Batch {
        let mut batch = Batch::default();
        for cell in &self.verdicts {
            batch.add((), cell.judgement.kind());
        }
        batch
    }

    pub(super) fn checks(&self) -> Checks {
        let mut checks = Checks::default();
        for cell in &self.verdicts {
            checks.merge(cell.judgement.checks());
        }
        checks
    }

    /// The violations that give the exit status 1, each after the name of its cell.
    pub(super) fn failures(&self) -> Vec<String> {
        let mut failures = Vec::new();
        for CellVerdict {
            scenario,
            judgement,
            ..
        } in &self.verdicts
        {
            let name = &scenario.name;
            failures.extend(
                judgement
                    .failures()
                    .map(|entry| format!("{name}: {}", entry.violation)),
            );
            failures.extend(
                judgement
                    .failed_lines()
                    .map(|line| format!("{name}: {}", line.message)),
            );
        }
        failures
    }

    /// A sentence for each violated invariant and its causes, with the number of cells and an example.
    pub(super) fn violation_counts(&self) -> impl Iterator<Item = String> {
        let mut groups = BTreeMap::<_, Vec<&str>>::new();
        for cell in &self.verdicts {
            for entry in cell.violations() {
                let causes = describe_causes_of(&entry.violation, &cell.judgement.causes_of(entry));
                let names = groups.entry((entry.violation.id, causes)).or_default();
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

fn judge(
    cell: Cell,
    jar_releases: &[Release],
    accepted: Option<&AcceptedBugs>,
) -> Result<CellVerdict, Diagnosis> {
    let run = |scenario: &CellScenario| {
        let report = scenario.run(jar_releases, &Options::default());
        report.map(|report| report.outcome.judgement)
    };
    let mut scenario = CellScenario::of(&cell);
    let mut judgement = run(&scenario)?;
    if only_refuses_the_disk(&judgement) {
        scenario.expect_exit();
        judgement = run(&scenario)?;
    }
    judgement.policy = judgement.policy.accepting(accepted.cloned());
    Ok(CellVerdict {
        cell,
        scenario,
        judgement,
    })
}

/// Whether the server only exits by design, as it does for a disk that a newer release has formatted.
fn only_refuses_the_disk(judgement: &Judgement) -> bool {
    judgement.first_failure().is_some()
        && judgement.failures().all(|entry| {
            judgement.causes_of(entry).is_empty() && explain_exit(&entry.violation).is_some()
        })
}
