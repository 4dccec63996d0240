//! Computes the bootstrap matrix: which records a controller writes, by the release that formatted its disk and the one that it runs.

use campaign::jobs::Jobs;
use itertools::iproduct;
use releases::Release;
use releases::raft::VoterRecords;
use scenario::action::QuorumKind;

use super::cell::{Cell, CellOutcome, Disk};
use super::fixture::{DirectoryState, Fixture};

/// For each quorum kind, starts each release on a disk formatted by each release, and on one in each `DirectoryState`. The formatted
/// disks come first. Fails if a release's storage tool refuses to format.
pub(super) fn compute(releases: &[Release], jobs: &Jobs) -> Result<Vec<Cell>, String> {
    let (mut starts, mut states) = (Vec::new(), Vec::new());
    for quorum in QuorumKind::ALL {
        let releases = releases_supporting(releases, quorum);
        for &formatter in &releases {
            let fixture = Fixture::format(formatter, quorum, None)?;
            for &server in &releases {
                starts.push((
                    Disk::FormattedBy(formatter),
                    quorum,
                    server,
                    fixture.clone(),
                ));
            }
        }
        for (state, server) in iproduct!(DirectoryState::ALL, releases) {
            let fixture = Fixture::in_state(state, server, quorum);
            states.push((Disk::InState(state), quorum, server, fixture));
        }
    }
    starts.extend(states);
    let cells = jobs.map(starts, |(disk, quorum, server, fixture)| Cell {
        disk,
        quorum,
        server,
        outcome: CellOutcome::compute(&fixture, server),
    });
    Ok(cells.into_iter().flatten().collect())
}

/// The outcomes of starting `release`: on the disks that it formatted itself, and in each directory state.
pub(super) fn outcomes_of<'a>(
    cells: impl IntoIterator<Item = &'a Cell>,
    release: Release,
) -> Vec<&'a CellOutcome> {
    let own = cells.into_iter().filter(|cell| {
        cell.server == release
            && cell
                .disk
                .formatter()
                .is_none_or(|formatter| formatter == release)
    });
    own.map(|cell| &cell.outcome).collect()
}

/// The `releases` that can run this kind of quorum.
pub(super) fn releases_supporting(releases: &[Release], quorum: QuorumKind) -> Vec<Release> {
    let supports = |release: &Release| {
        quorum == QuorumKind::Static
            || release.base().rules().raft.voter_records != VoterRecords::Unsupported
    };
    releases.iter().copied().filter(supports).collect()
}
