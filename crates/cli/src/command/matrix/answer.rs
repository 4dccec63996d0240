//! The answer of the matrix: which combinations of a disk and a server lose records, and what to do.

use std::collections::BTreeMap;

use engine::describe::counted;
use engine::judge::Batch;
use itertools::join;
use output::{Block, Summary};
use rehearse::PhaseVerdict;
use scenario::action::QuorumKind;

use super::cell::MatrixCell;
use super::disks::{DirectoryState, Disk};
use super::grid::Matrix;
use super::table::{Grid, Wording};
use crate::command::checks::skip_blocks;
use crate::problems::{ProblemDescription, acceptance_steps};
use crate::verdict::headline;

/// Everything but the tables, which a report shows as grids.
pub(super) fn answer(matrix: &Matrix, batch: &Batch) -> Summary {
    let lossy: Vec<&MatrixCell> = matrix
        .cells
        .iter()
        .filter(|cell| cell.outcome.loses_formatted_records)
        .collect();
    let mut summary = status(lossy.len(), batch);
    summary.extend(loss_steps(matrix, &lossy));
    summary.extend(inactive_step(matrix));
    summary.extend(skip_blocks(&matrix.checks()));
    summary.extend(problems(matrix).iter().map(ProblemDescription::summary));
    summary.extend(acceptance_steps(&batch.known_bugs()));
    let counts = batch.results().to_string();
    let lines = std::iter::once(counts)
        .chain(matrix.violation_counts())
        .chain(matrix.failures());
    summary.with(Block::details(
        "the results of the checks",
        lines.map(Block::text),
    ))
}

fn status(losses: usize, batch: &Batch) -> Summary {
    let results = batch.results();
    let total = format!("{} combinations of disk and server", results.total());
    let records = match losses {
        0 => format!("none of {total} loses bootstrap records"),
        1 => format!("1 of {total} loses bootstrap records"),
        _ => format!("{losses} of {total} lose bootstrap records"),
    };
    let text = match (results.failed, results.known_bug) {
        (failed @ 1.., _) => format!("{records}; a check fails in {failed}"),
        (_, bugs @ 1..) if losses == 0 => format!("{records}, but {bugs} hit a known bug"),
        _ => records,
    };
    headline(batch, text)
}

/// The disks and servers with a loss, and what avoids it according to the other cells.
fn loss_steps(matrix: &Matrix, lossy: &[&MatrixCell]) -> Vec<Block> {
    let grids = Grid::both(matrix, Wording::Loss);
    let losses: Vec<String> = grids.iter().flat_map(Grid::losses).collect();
    if losses.is_empty() {
        return Vec::new();
    }
    let labels = std::iter::once("lost").chain(std::iter::repeat(""));
    let steps = labels
        .zip(losses)
        .map(|(label, loss)| Block::step(label, loss));
    let loses_own = lossy
        .iter()
        .any(|cell| cell.scenario.disk == Disk::FormattedBy(cell.scenario.server));
    let advice = if loses_own {
        "Choose a server that does not lose them in the tables below."
    } else {
        "Format an empty directory with the release that will start the node."
    };
    let harm =
        "The feature levels and SCRAM users that `format` wrote do not reach the metadata log.";
    let is_of_states_only = lossy
        .iter()
        .all(|cell| cell.scenario.disk.formatter().is_none());
    let scope =
        "Only with files from another release. No disk that these releases format loses records.";
    let scope = is_of_states_only.then(|| Block::step("when", scope));
    let end = [Block::step("to do", advice), Block::step("harm", harm)];
    steps.chain(scope).chain(end).collect()
}

/// How many combinations have no active controller, and why.
fn inactive_step(matrix: &Matrix) -> Option<Block> {
    let count = |verdict| {
        let cells = matrix.cells.iter();
        cells.filter(|cell| cell.outcome.verdict == verdict).count()
    };
    let (exited, leaderless) = (count(PhaseVerdict::Exited), count(PhaseVerdict::NoLeader));
    let without_voters = matrix.cells.iter().filter(|cell| {
        matches!(
            cell.scenario.disk,
            Disk::InState(DirectoryState::Neither | DirectoryState::LegacyOnly)
        ) && (cell.scenario.quorum, cell.outcome.verdict)
            == (QuorumKind::Dynamic, PhaseVerdict::NoLeader)
    });
    let reason = if without_voters.count() == leaderless {
        ": in states 0 and 1, a dynamic quorum has no zero checkpoint that names its voters"
    } else {
        ""
    };
    let parts = [
        (exited > 0).then(|| format!("The server exits in {exited}.")),
        (leaderless > 0).then(|| format!("No controller becomes active in {leaderless}{reason}.")),
    ];
    let text = join(parts.into_iter().flatten(), " ");
    (!text.is_empty()).then(|| Block::step("also", text))
}

/// One problem for each cause, with an example: if possible, a cell that loses records.
fn problems(matrix: &Matrix) -> Vec<ProblemDescription> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for cell in &matrix.cells {
        let lines = cell
            .judgement
            .failed_lines()
            .map(|line| ProblemDescription {
                event: line.message.clone(),
                ..ProblemDescription::default()
            });
        for problem in ProblemDescription::all_of(&cell.judgement)
            .into_iter()
            .chain(lines)
        {
            let is_new = problem.causes.is_empty();
            let invariant = problem.invariants.first().filter(|_| is_new).cloned();
            let key = (problem.causes.clone(), invariant, problem.is_accepted);
            groups.entry(key).or_default().push((cell, problem));
        }
    }
    let examples = groups.into_values().filter_map(|group| {
        let meanings: Vec<&str> = group.iter().map(|(_, problem)| problem.meaning()).collect();
        let (cell, mut problem) = group
            .into_iter()
            .min_by_key(|(cell, _)| !cell.outcome.loses_formatted_records)?;
        let same = meanings
            .iter()
            .filter(|other| **other == problem.meaning())
            .count();
        let others = match meanings.len() - same {
            0 => String::new(),
            count => format!(", and {count} with another symptom"),
        };
        let cells = counted(same as u64, "combination");
        let place = format!("{cells}{others}; this one is {}.", cell.scenario.name);
        problem.blocks = vec![Block::step("in", place)];
        Some(problem)
    });
    let mut problems: Vec<ProblemDescription> = examples.collect();
    problems.sort_by_key(ProblemDescription::rank);
    problems
}
