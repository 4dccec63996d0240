//! Judges the cells of the matrix as `kraftsim run` judges their scenarios.

use std::collections::BTreeMap;

use campaign::ResultCounts;
use engine::describe::counted;
use engine::judge::{
    AcceptedBugs, Checks, JudgedViolation, Judgement, KnownBugsHit, RunResult, Status,
    describe_causes_of, explain_exit,
};
use engine::playback::Options;
use files::loader::Loader;
use invariants::Violation;
use rayon::prelude::*;
use releases::Release;
use terminal::Diagnosis;
use upgrade::matrix::{Cell, Matrix};

use super::scenarios::{CellScenario, Row};
use crate::command::run::{self, report::RunReport};

/// The scenario of a cell, and the verdict on its run.
pub(super) struct CellVerdict {
    pub(super) scenario: CellScenario,
    pub(super) judgement: Judgement,
    pub(super) loses_records: bool,
    /// The violations that give the exit status 1.
    failures: Vec<String>,
}

impl CellVerdict {
    /// The result with the violated invariants, such as `known bug: BOOT-4`; `None` if there is no violation that the cell does not expect.
    pub(super) fn note(&self) -> Option<String> {
        let mut ids: Vec<_> = self.violations().map(|entry| entry.violation.id).collect();
        ids.sort_unstable();
        ids.dedup();
        (!ids.is_empty()).then(|| format!("{}: {}", self.judgement.result(), ids.join(", ")))
    }

    /// Gives another run of the cell's scenario the causes of this one.
    pub(super) fn copy_causes_to(&self, other: &mut Judgement) {
        copy_causes(&self.judgement, other);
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
    has_accept_option: bool,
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
            has_accept_option: accepted.is_some(),
        })
    }

    pub(super) fn cells(&self) -> impl Iterator<Item = &CellVerdict> {
        self.formatter_cells.iter().chain(&self.state_cells)
    }

    pub(super) fn results(&self) -> ResultCounts {
        self.cells().map(|cell| cell.judgement.result()).collect()
    }

    pub(super) fn checks(&self) -> Checks {
        let mut checks = Checks::default();
        for cell in self.cells() {
            checks.merge(cell.judgement.checks());
        }
        checks
    }

    pub(super) fn known_bugs(&self) -> KnownBugsHit {
        let mut bugs = KnownBugsHit::default();
        for cell in self.cells() {
            bugs.merge(&cell.judgement.known_bugs());
        }
        if self.has_accept_option {
            bugs
        } else {
            bugs.by_default()
        }
    }

    /// The violations that give the exit status 1, each after the name of its cell.
    pub(super) fn failures(&self) -> Vec<String> {
        self.cells()
            .flat_map(|cell| cell.failures.clone())
            .collect()
    }

    /// Whether a cell has failed without an effect on the exit status.
    pub(super) fn tolerates_a_failure(&self) -> bool {
        let mut cells = self.cells();
        cells.any(|cell| cell.judgement.result() == RunResult::Failed && cell.failures.is_empty())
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
    let run = |scenario: &CellScenario| scenario.run(jar_releases, &Options::default());
    let reports = cells.par_iter().map(|cell| run(&CellScenario::of(cell)));
    let mut reports = reports.collect::<Result<Vec<_>, _>>()?;
    find_causes(cells, &mut reports);
    let verdicts = cells.par_iter().zip(reports).map(|(cell, report)| {
        let (mut scenario, mut judgement) = (CellScenario::of(cell), report.outcome.judgement);
        if only_refuses_the_disk(&judgement) {
            scenario.expect_exit();
            judgement = run(&scenario)?.outcome.judgement;
        }
        let is_on_jars = cell
            .row
            .formatter()
            .into_iter()
            .chain([cell.server])
            .any(Release::runs_on_jars);
        let mut failures: Vec<String> = Vec::new();
        if accepted.is_some() {
            judgement.policy = judgement.policy.accepting(accepted.cloned());
            failures.extend(
                judgement
                    .failures()
                    .map(|entry| entry.violation.to_string()),
            );
            failures.extend(judgement.failed_lines().map(|line| line.message.clone()));
        } else if is_on_jars && !cell.default_failures.is_empty() {
            failures.extend(cell.default_failures.iter().map(ToString::to_string));
        } else {
            judgement.policy.accepted = AcceptedBugs::All;
        }
        let failures = failures
            .iter()
            .map(|failure| format!("{}: {failure}", scenario.name));
        Ok(CellVerdict {
            failures: failures.collect(),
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

/// Finding a cause takes many reruns, so cells share them if only their patch releases differ, and their violations are equal.
fn find_causes<T: Row>(cells: &[Cell<T>], reports: &mut [RunReport]) {
    let line = |release: Release| {
        let is_published = !release.runs_on_jars() && release.changes().is_empty();
        (release.rule_set(), (!is_published).then_some(release))
    };
    let mut groups: Vec<(_, Vec<&mut RunReport>)> = Vec::new();
    for (cell, report) in cells.iter().zip(reports) {
        let failures = report.outcome.judgement.failures();
        let violations: Vec<_> = failures.map(|entry| entry.violation.clone()).collect();
        let row = cell
            .row
            .formatter()
            .map(line)
            .ok_or_else(|| cell.row.label());
        let key = (row, cell.quorum, line(cell.server), violations);
        match groups.iter_mut().find(|(other, _)| *other == key) {
            Some((_, group)) => group.push(report),
            None => groups.push((key, vec![report])),
        }
    }
    groups.par_iter_mut().for_each(|(_, group)| {
        let (first, others) = group.split_first_mut().expect("a group has a cell");
        let loader = Loader::for_scenario(&first.source.path);
        run::find_causes(first, loader);
        for other in others {
            copy_causes(&first.outcome.judgement, &mut other.outcome.judgement);
        }
    });
}

fn copy_causes(from: &Judgement, to: &mut Judgement) {
    to.attribute(Status::Failed, &[], |violations| {
        let causes_of = |violation: &Violation| {
            let entry = from
                .violations()
                .find(|entry| entry.violation == *violation);
            entry
                .and_then(|entry| entry.causes.clone())
                .unwrap_or_default()
        };
        violations.iter().map(causes_of).collect()
    });
}
