//! Each cell of real Kafka is a test. The page with the number of agreeing cells must match the results.

use std::fs;
use std::process::ExitCode;
use std::sync::{Arc, OnceLock};

use kraftsim_tests::agree::{Cell, Differences, Kraftsim, Verdict, cells_in, judge, page};
use kraftsim_tests::repository::{golden, root};
use libtest_mimic::{Arguments, Trial};

/// A cell with its verdict. The first test that needs the verdict computes it.
struct Judged {
    cell: Cell,
    verdict: OnceLock<Verdict>,
}

impl Judged {
    fn verdict(&self) -> &Verdict {
        self.verdict
            .get_or_init(|| judge(&Kraftsim::in_process(), &self.cell))
    }
}

fn main() -> ExitCode {
    let cells = cells_in(&golden()).expect("the repository carries its cells");
    let cells: Arc<Vec<Judged>> = Arc::new(
        cells
            .into_iter()
            .map(|cell| Judged {
                cell,
                verdict: OnceLock::new(),
            })
            .collect(),
    );
    let mut trials: Vec<Trial> = (0..cells.len())
        .map(|at| {
            let cells = Arc::clone(&cells);
            Trial::test(cells[at].cell.id(), move || {
                let judged = &cells[at];
                Ok(Differences::known().stand_by(&judged.cell.id(), judged.verdict())?)
            })
        })
        .collect();
    // This test is the last one, so that all verdicts already exist.
    trials.push(Trial::test(
        "docs/generated/agreement.md is the output of agree --table",
        move || {
            let verdicts: Vec<(String, Verdict)> = cells
                .iter()
                .map(|judged| (judged.cell.id(), judged.verdict().clone()))
                .collect();
            let expected = page(&verdicts, &Differences::known());
            let found =
                fs::read_to_string(root().join("docs/generated/agreement.md")).unwrap_or_default();
            if expected == found {
                Ok(())
            } else {
                Err("the page is out of date".into())
            }
        },
    ));
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}
