//! Computes the bootstrap matrix: which records a controller writes, by the release that formatted its disk and the one that it runs.

use releases::Release;
use releases::raft::VoterRecords;
use scenario::action::QuorumKind;

use super::cell::{Cell, CellOutcome};
use super::fixture::{DirectoryState, Fixture};

/// Applies [`CellOutcome::compute`] to each disk and release, perhaps in parallel, and returns the results in order.
pub(super) type StartAll = fn(&[(Fixture, Release)]) -> Vec<CellOutcome>;

/// For each quorum kind, the outcome of starting each release on a disk formatted by each release, and on one in each `DirectoryState`.
pub(super) struct Matrix {
    pub releases: Vec<Release>,
    pub formatter_cells: Vec<Cell<Release>>,
    pub state_cells: Vec<Cell<DirectoryState>>,
}

impl Matrix {
    /// Computes every cell. Fails if a release's storage tool refuses to format.
    pub(super) fn compute(releases: &[Release], start_all: StartAll) -> Result<Self, String> {
        let (mut formatter_cells, mut state_cells) = (Vec::new(), Vec::new());
        for quorum in QuorumKind::ALL {
            let releases = releases_supporting(releases, quorum);
            for format_release in &releases {
                let fixture = Fixture::format(*format_release, quorum, None)?;
                for server in &releases {
                    formatter_cells.push(((*format_release, quorum), (fixture.clone(), *server)));
                }
            }
            for state in DirectoryState::ALL {
                for server in &releases {
                    let fixture = Fixture::in_state(state, *server, quorum);
                    state_cells.push(((state, quorum), (fixture, *server)));
                }
            }
        }
        Ok(Matrix {
            releases: releases.to_vec(),
            formatter_cells: cells(formatter_cells, start_all),
            state_cells: cells(state_cells, start_all),
        })
    }

    /// The outcomes of starting `release`: on the disks that it formatted itself, and in each directory state.
    pub(super) fn outcomes_of(&self, release: Release) -> Vec<&CellOutcome> {
        let diagonal = self
            .formatter_cells
            .iter()
            .filter(|cell| cell.server == release && cell.row == release);
        let states = self.state_cells.iter().filter(|c| c.server == release);
        diagonal
            .map(|cell| &cell.outcome)
            .chain(states.map(|cell| &cell.outcome))
            .collect()
    }
}

fn cells<T>(all: Vec<((T, QuorumKind), (Fixture, Release))>, start_all: StartAll) -> Vec<Cell<T>> {
    let (rows, starts): (Vec<_>, Vec<_>) = all.into_iter().unzip();
    let cell = |(((row, quorum), &(_, server)), outcome)| Cell {
        row,
        quorum,
        server,
        outcome,
    };
    let results = start_all(&starts);
    rows.into_iter()
        .zip(&starts)
        .zip(results)
        .map(cell)
        .collect()
}

/// The `releases` that can run this kind of quorum.
pub(super) fn releases_supporting(releases: &[Release], quorum: QuorumKind) -> Vec<Release> {
    let supports = |release: &Release| {
        quorum == QuorumKind::Static
            || release.base().rules().raft.voter_records != VoterRecords::Unsupported
    };
    releases.iter().copied().filter(supports).collect()
}
