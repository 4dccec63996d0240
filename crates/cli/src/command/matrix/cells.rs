//! Computes all cells of the bootstrap matrix.

use rayon::prelude::*;
use releases::Release;
use releases::raft::VoterRecords;
use scenario::action::QuorumKind;

use super::cell::{Cell, CellOutcome};
use super::fixture::{DirectoryState, Fixture};

/// For each quorum kind, the outcome of starting each release on a disk formatted by each release, and on one in each `DirectoryState`.
pub(super) struct Matrix {
    pub(super) releases: Vec<Release>,
    pub(super) formatter_cells: Vec<Cell<Release>>,
    pub(super) state_cells: Vec<Cell<DirectoryState>>,
}

impl Matrix {
    /// Computes every cell, in parallel. Fails if a release's storage tool refuses to format.
    pub(super) fn compute(releases: &[Release]) -> Result<Self, String> {
        let (mut formatter_cells, mut state_cells) = (Vec::new(), Vec::new());
        for quorum in QuorumKind::ALL {
            let releases = releases_supporting(releases, quorum);
            for format_release in &releases {
                let fixture = Fixture::format(*format_release, quorum, None)?;
                for server in &releases {
                    formatter_cells.push((*format_release, quorum, *server, fixture.clone()));
                }
            }
            for state in DirectoryState::ALL {
                for server in &releases {
                    let fixture = Fixture::in_state(state, *server, quorum);
                    state_cells.push((state, quorum, *server, fixture));
                }
            }
        }
        Ok(Matrix {
            releases: releases.to_vec(),
            formatter_cells: start_all(formatter_cells),
            state_cells: start_all(state_cells),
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

fn start_all<T: Send>(starts: Vec<(T, QuorumKind, Release, Fixture)>) -> Vec<Cell<T>> {
    let cell = |(row, quorum, server, fixture)| {
        let (outcome, judgement) = CellOutcome::compute(&fixture, server);
        Cell {
            row,
            quorum,
            server,
            outcome,
            judgement,
        }
    };
    starts.into_par_iter().map(cell).collect()
}

pub(super) fn releases_supporting(releases: &[Release], quorum: QuorumKind) -> Vec<Release> {
    let supports = |release: &Release| {
        quorum == QuorumKind::Static
            || release.base().rules().raft.voter_records != VoterRecords::Unsupported
    };
    releases.iter().copied().filter(supports).collect()
}
