//! The bootstrap matrix: which records a controller writes, by the release that formatted its disk and the one that it runs.

use std::collections::BTreeMap;

use campaign::jobs::Jobs;
use engine::describe::counted;
use engine::judge::{AcceptedBugs, Batch, Checks, describe_causes_of};
use itertools::iproduct;
use releases::Release;
use releases::raft::VoterRecords;
use scenario::action::QuorumKind;
use terminal::Diagnosis;

use super::cell::{CellOutcome, MatrixCell};
use super::disks::{DirectoryState, Disk};
use super::scenarios::{CellScenario, check_format};

/// The compared releases, and their judged cells.
pub(super) struct Matrix {
    pub(super) releases: Vec<Release>,
    pub(super) cells: Vec<MatrixCell>,
}

impl Matrix {
    /// For each quorum kind, starts each release on a disk formatted by each release, and on one in each `DirectoryState`. The formatted
    /// disks come first. Fails if a release's storage tool refuses to format.
    pub(super) fn compute(
        releases: &[Release],
        jar_releases: &[Release],
        accepted: Option<&AcceptedBugs>,
        jobs: &Jobs,
    ) -> Result<Self, Diagnosis> {
        let mut scenarios = Vec::new();
        for quorum in QuorumKind::ALL {
            let servers = releases_supporting(releases, quorum);
            let checks = jobs.map(servers.clone(), |release| {
                check_format(release, quorum, jar_releases)
            });
            checks.into_iter().flatten().collect::<Result<(), _>>()?;
            let formatted = servers.iter().copied().map(Disk::FormattedBy);
            let disks = formatted.chain(DirectoryState::ALL.map(Disk::InState));
            for (disk, server) in iproduct!(disks, &servers) {
                scenarios.push(CellScenario::new(disk, quorum, *server));
            }
        }
        scenarios.sort_by_key(|scenario| scenario.disk.formatter().is_none());
        let cells = jobs.map(scenarios, |scenario| {
            MatrixCell::compute(scenario, jar_releases, accepted)
        });
        Ok(Matrix {
            releases: releases.to_vec(),
            cells: cells.into_iter().flatten().collect::<Result<_, _>>()?,
        })
    }

    /// `None` if one of the releases lacks this kind of quorum.
    pub(super) fn get(
        &self,
        disk: Disk,
        quorum: QuorumKind,
        server: Release,
    ) -> Option<&MatrixCell> {
        self.cells.iter().find(|MatrixCell { scenario, .. }| {
            (scenario.disk, scenario.quorum, scenario.server) == (disk, quorum, server)
        })
    }

    /// The outcomes of starting `release`: on the disks that it formatted itself, and in each directory state.
    pub(super) fn outcomes_of(&self, release: Release) -> Vec<&CellOutcome> {
        let own = self.cells.iter().filter(|MatrixCell { scenario, .. }| {
            scenario.server == release && scenario.disk.formatter().unwrap_or(release) == release
        });
        own.map(|cell| &cell.outcome).collect()
    }

    pub(super) fn batch(&self) -> Batch {
        let mut batch = Batch::default();
        for cell in &self.cells {
            batch.add((), cell.judgement.kind());
        }
        batch
    }

    pub(super) fn checks(&self) -> Checks {
        let mut checks = Checks::default();
        for cell in &self.cells {
            checks.merge(cell.judgement.checks());
        }
        checks
    }

    /// The violations that give the exit status 1, each after the name of its cell.
    pub(super) fn failures(&self) -> Vec<String> {
        let mut failures = Vec::new();
        for cell in &self.cells {
            let violations = cell
                .judgement
                .failures()
                .map(|entry| entry.violation.to_string());
            let lines = cell
                .judgement
                .failed_lines()
                .map(|line| line.message.clone());
            let name = &cell.scenario.name;
            failures.extend(
                violations
                    .chain(lines)
                    .map(|text| format!("{name}: {text}")),
            );
        }
        failures
    }

    /// A sentence for each violated invariant and its causes, with the number of cells and an example.
    pub(super) fn violation_counts(&self) -> impl Iterator<Item = String> {
        let mut groups = BTreeMap::<_, Vec<&str>>::new();
        for cell in &self.cells {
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

/// The `releases` that can run this kind of quorum.
pub(super) fn releases_supporting(releases: &[Release], quorum: QuorumKind) -> Vec<Release> {
    let supports = |release: &Release| {
        quorum == QuorumKind::Static
            || release.base().rules().raft.voter_records != VoterRecords::Unsupported
    };
    releases.iter().copied().filter(supports).collect()
}
