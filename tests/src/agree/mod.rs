//! Compares kraftsim with recordings of real Kafka, cell by cell.
//!
//! A cell is a folder with `spec.json` (the steps), `result.json` (the results of real Kafka) and `input.tar.gz` (the
//! directories before every phase). `tests/golden/README.md` says which parts must agree. If a cell starts servers,
//! each of its phases is rehearsed with the input of the cell. If it only formats, the directories are formatted
//! again.
//!
//! Reading order: `cell` (reads a cell), `kraftsim` (runs kraftsim), `rehearsed` and `formatted` (the two kinds of
//! cells), `batches`, `exceptions` and `same` (comparisons), `placeholder` (placeholders for ids and ports), `table`
//! (a page with the verdicts), `causes` and `causes_page` (why real Kafka had no leader).

mod batches;
mod causes;
mod causes_page;
mod cell;
mod exceptions;
mod formatted;
mod kraftsim;
mod placeholder;
mod rehearsed;
mod same;
mod table;

pub use causes::{DiagnosedOutage, Diagnosis, Finding, Procedure, diagnose_phase, explain};
pub use causes_page::causes_page;
pub use cell::{Cell, UnpackedCell, cells_in, files_below, node_folders, relocate_config};
pub use exceptions::Exits;
pub use kraftsim::{Kraftsim, Place};
pub use placeholder::Known;
pub use rehearsed::{bootstrap_records, source_kind};
pub use table::{Differences, page};

/// The result of judging a cell.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Everything that must agree is the same as in real Kafka.
    Agree,
    /// The first difference.
    Differ(String),
    /// The reason why the cell is not judged.
    Skip(String),
}

impl Verdict {
    /// `agree`, `differ`, `skip`.
    pub fn name(&self) -> &'static str {
        match self {
            Verdict::Agree => "agree",
            Verdict::Differ(_) => "differ",
            Verdict::Skip(_) => "skip",
        }
    }
}

/// Judges one cell.
pub fn judge(kraftsim: &Kraftsim, cell: &Cell) -> Verdict {
    judge_and_count(kraftsim, cell).0
}

/// Judges one cell, and counts the exits that it compared.
pub fn judge_and_count(kraftsim: &Kraftsim, cell: &Cell) -> (Verdict, Exits) {
    let mut exits = Exits::default();
    let judged = cell
        .unpack()
        .map_err(|error| Verdict::Differ(error.to_string()))
        .and_then(|cell| {
            if cell.outcome.phases.is_empty() {
                formatted::judge(kraftsim, &cell)
            } else {
                rehearsed::judge(kraftsim, &cell, 0, &mut exits)
            }
        });
    (judged.err().unwrap_or(Verdict::Agree), exits)
}

/// Judges the last phase of a cell whose earlier phases ran a release that is not modelled.
pub fn judge_last_phase(kraftsim: &Kraftsim, cell: &UnpackedCell) -> Verdict {
    let Some(earlier) = cell.outcome.phases.len().checked_sub(1) else {
        return Verdict::Skip("no server was started".to_owned());
    };
    let judged = rehearsed::judge(kraftsim, cell, earlier, &mut Exits::default());
    judged.err().unwrap_or(Verdict::Agree)
}

/// The result of one step. An error is a verdict that ends the judging.
type Judged<T> = Result<T, Verdict>;

fn differ<T>(what: impl Into<String>) -> Judged<T> {
    Err(Verdict::Differ(what.into()))
}
