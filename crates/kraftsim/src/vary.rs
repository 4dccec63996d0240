//! Runs a scenario with each combination of values for its parameters.

use std::fmt;

use engine::judge::{Batch, Conclusion, Judgement};
pub use engine::playback::SetUpRefusal;
use engine::playback::{Options, no_files, set_up_refusal};
pub use scenario::axis::Combination;
use scenario::axis::{Axis, combinations, values_outside};
use scenario::variants::{bind, mark_controls};
use scenario::{Problem, check, parse};
use search::{ChangeEffects, unused_changes};

use crate::scenario::judge_variant;

/// The answer of [`vary()`]: one cell for each combination. The last parameter changes fastest.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[must_use = "a failed combination is in the table, and is no error"]
pub struct Table {
    pub cells: Vec<Cell>,
    /// The values that are in no combination that can be set up, each as `NAME=VALUE`. Nothing was checked about them.
    pub unrun_values: Vec<String>,
}

/// One combination, and what became of it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Cell {
    pub combination: Combination,
    /// The scenario with these values, for [`play`](crate::play) or a file.
    pub text: String,
    /// The verdict, or why Kafka cannot set up this cluster.
    pub verdict: Result<Judgement, SetUpRefusal>,
}

/// Like [`judge`](crate::judge()), for each combination of the `axes`, which are written as for `--vary`.
///
/// ```
/// let text = "version 6\nparameter to 4.4.0\ncontrollers 1\nformat 1 with 3.9.2\nstart 1 on $to\nrun until stable\n";
/// let table = kraftsim::vary(text, &["to=4.2.1..4.4.0"])?;
/// assert!(table.passed(), "{table}");
/// # Ok::<(), kraftsim::Problem>(())
/// ```
///
/// # Errors
///
/// If an axis is invalid, or if the scenario is so with some values.
pub fn vary(text: &str, axes: &[&str]) -> Result<Table, Problem> {
    let axes: Vec<Axis> = axes
        .iter()
        .map(|axis| axis.parse())
        .collect::<Result<_, _>>()?;
    let mut variants = Vec::new();
    for combination in combinations(&axes)? {
        let text = bind(text, &combination.values).map_err(|problem| problem.with_line(text))?;
        let scenario = parse(&text).and_then(|scenario| check(&scenario).map(|()| scenario));
        let scenario = scenario.map_err(|problem| problem.with_line(&text))?;
        variants.push((combination, text, scenario));
    }
    mark_controls(&mut Vec::from_iter(
        variants.iter_mut().map(|(_, text, _)| text),
    ));
    let (mut cells, mut effects) = (Vec::new(), Vec::new());
    for (combination, text, scenario) in variants {
        let (verdict, own) = match set_up_refusal(&scenario, &Options::default(), &mut no_files) {
            Some(refusal) => (Err(refusal), ChangeEffects::new()),
            None => judge_variant(&text, &[]).map(|(verdict, own)| (Ok(verdict), own))?,
        };
        effects.push(own);
        cells.push(Cell {
            combination,
            text,
            verdict,
        });
    }
    let unused = unused_changes(&effects);
    for (cell, own) in cells.iter_mut().zip(&effects) {
        if let Ok(verdict) = &mut cell.verdict {
            let named = unused.iter().filter(|name| own.contains_key(*name));
            verdict.unused_changes.extend(named);
        }
    }
    let run = cells.iter().filter(|cell| cell.verdict.is_ok());
    let unrun_values = values_outside(&axes, &Vec::from_iter(run.map(|cell| &cell.combination)));
    Ok(Table {
        cells,
        unrun_values,
    })
}

impl Table {
    /// Whether `kraftsim run` would exit with 0: each value is in a combination that can be set up, and each such one has passed.
    pub fn passed(&self) -> bool {
        let mut batch = Batch::default();
        for verdict in self.cells.iter().flat_map(|cell| &cell.verdict) {
            batch.add((), verdict.kind());
        }
        batch.conclusion() == Conclusion::Success && self.unrun_values.is_empty()
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.cells.iter().try_for_each(|cell| match &cell.verdict {
            Ok(verdict) if verdict.passed() => {
                writeln!(f, "{}: {}", cell.combination, verdict.result())
            }
            Ok(verdict) => writeln!(f, "{}: {verdict}", cell.combination),
            Err(SetUpRefusal::Configuration(problem) | SetUpRefusal::Format(problem)) => {
                writeln!(f, "{}: cannot be set up: {problem}", cell.combination)
            }
        })
    }
}
