//! The parts of a [`Cell`] that all commands with a scenario share.

use engine::describe::counted;
use engine::judge::{Batch, FailureKey, RunKind, RunResult};
use engine::playback::{Options, SetUpRefusal, set_up_refusal};
use files::loader::Loader;
use files::problems::LocatedProblem;
use output::{Block, Summary, Tone};

use super::cell::Cell;
use crate::printing::line_at;
use crate::problems::{impact, sentence};
use crate::vary::Variant;

/// Why a cluster cannot be set up.
pub(crate) const FORMAT_REFUSED: &str = "the storage tool refuses to format";

impl Variant {
    /// The cell of a valid scenario whose cluster Kafka cannot set up; `None` if it can.
    pub(crate) fn refused_cell(&self, options: &Options) -> Option<Cell> {
        let scenario = scenario::parse(&self.source.text).ok()?;
        let mut loader = Loader::for_scenario(&self.source.path);
        let (cause, problem) = match set_up_refusal(&scenario, options, &mut |path| {
            loader.load(path)
        })? {
            SetUpRefusal::Configuration(problem) => ("Kafka refuses the configuration", problem),
            SetUpRefusal::Format(problem) => (FORMAT_REFUSED, problem),
        };
        let reason = problem.without_secrets(&self.source.text).message;
        Some(Cell {
            repeat_command: self.run_command(),
            ..self.cell_without_cluster(cause, &reason)
        })
    }

    /// The cell of a scenario that has this problem.
    pub(crate) fn invalid_cell(&self, problem: &LocatedProblem) -> Cell {
        Cell {
            repeat_command: self.run_command(),
            ..self.unfinished_cell(&problem.render(terminal::Style::Plain))
        }
    }

    /// The cell of a cluster that Kafka cannot set up.
    pub(crate) fn cell_without_cluster(&self, cause: &str, reason: &str) -> Cell {
        let problem = Summary::new(Tone::Faint, "cannot be set up", cause);
        Cell {
            combination: self.combination.clone(),
            cause: cause.to_owned(),
            problem: Some(problem.with(Block::text(sentence(reason)))),
            ..Cell::default()
        }
    }

    /// The cell of a file that cannot be run to its end. `error` says why.
    pub(crate) fn unfinished_cell(&self, error: &str) -> Cell {
        let mut kind = RunKind::from(RunResult::NoVerdict);
        kind.doubts.insert(engine::judge::Doubt::Unchecked);
        let cause = "the file cannot run";
        Cell {
            cause: cause.to_owned(),
            problem: Some(
                Summary::new(Tone::Bad, "no verdict", cause).with(Block::lines(error.lines())),
            ),
            ..self.cell(kind.into(), "run")
        }
    }

    /// The cell for the runs of `batch`, each of which is a `noun`.
    pub(crate) fn cell(&self, batch: Batch, noun: &str) -> Cell {
        let mut kinds: Vec<_> = batch.kinds().collect();
        kinds.sort_by_key(|(kind, group)| {
            std::cmp::Reverse((kind.first_failure().is_some(), kind.result, group.count))
        });
        let (mut causes, mut count) = (Vec::new(), 0);
        for (kind, group) in kinds {
            let failure = kind.first_failure().or(kind.failures.first());
            let stop = kind
                .doubts
                .first()
                .map(|_| "a safety check stopped".to_owned());
            if let Some(cause) = failure.map(|key| self.describe(key)).or(stop) {
                causes.extend((!causes.contains(&cause)).then_some(cause));
                count += group.count;
            }
        }
        let total = batch.results().total();
        Cell {
            combination: self.combination.clone(),
            is_set_up: true,
            cause: causes.join("; "),
            share: if total > 1 && count > 0 {
                format!("{count} of {}", counted(total, noun))
            } else {
                String::new()
            },
            batch,
            ..Cell::default()
        }
    }

    fn describe(&self, failure: &FailureKey) -> String {
        match (&failure.causes[..], &failure.invariant, failure.line) {
            ([_, ..], ..) => failure.names().join(" and "),
            (_, Some(id), _) => impact(id).1.to_owned(),
            (_, _, Some(offset @ 1..)) => {
                let text = self.source.masked_text();
                let line = text[offset..].lines().next().unwrap_or_default();
                let command = line.split(" #").next().unwrap_or_default().trim_end();
                format!("line {} fails: {command}", line_at(&text, offset))
            }
            _ => "the run fails".to_owned(),
        }
    }
}
