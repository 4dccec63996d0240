//! [`Finding`]: one thing that went wrong in a run.

use std::cmp::Reverse;

use engine::judge::Judgement;
use files::scenarios::ScenarioText;
use itertools::join;
use output::{Block, Summary, Tone};
use releases::Severity;
use search::{Failure, ScenarioInputs};

use crate::problems::{ProblemDescription, impact, sentence};

pub(crate) enum Finding {
    /// A violation or an exit. If no known bug explains it, its [`Failure`] tells it from others of the same invariant.
    Violation(ProblemDescription, Option<Failure>),
    /// A command that fails, or that cannot be executed. The headline identifies it. The block names an accepted bug that may be its cause.
    Line(Summary, Option<Block>),
}

impl Finding {
    /// The problems of a run. A failed line is listed only if no violation fails the run.
    pub(crate) fn all_of(judgement: &Judgement, source: &ScenarioText) -> Vec<Finding> {
        let bugs = judgement.known_bugs();
        let accepted = bugs.iter().filter(|(_, how)| how.is_accepted());
        let accepted = join(accepted.map(|(name, _)| name), ", ");
        let origin = (!accepted.is_empty()).then(|| {
            let text =
                format!("This may follow from the accepted bug {accepted}, in the same run.");
            Block::step("note", text)
        });
        let first = judgement
            .first_failure()
            .map(|entry| Failure::of(&entry.violation));
        let mut findings = Vec::new();
        for mut problem in ProblemDescription::all_of(judgement) {
            let failure = first.clone().filter(|_| problem.causes.is_empty());
            problem.blocks.extend(failure.as_ref().and(origin.clone()));
            findings.push(Finding::Violation(problem, failure));
        }
        if first.is_none() {
            let line = judgement.failed_lines().next();
            findings.extend(line.map(|line| Finding::line(line, source, origin)));
        }
        findings
    }

    /// Tries the remedies of its known bugs on the run of `inputs`, as `kraftsim run` does.
    pub(crate) fn try_remedies(&mut self, inputs: ScenarioInputs<'_>) {
        if let Finding::Violation(problem, _) = self
            && let Some(violation) = problem.violation.clone()
        {
            problem.try_remedies(inputs, &violation);
        }
    }

    /// `origin` replaces the advice.
    fn line(problem: &scenario::Problem, source: &ScenarioText, origin: Option<Block>) -> Finding {
        let problem = problem.clone().without_secrets(&source.text);
        let Some(number) = problem.clone().with_line(&source.text).line else {
            return Finding::unplaced("a command that the search has added", &problem.message);
        };
        let text = source.masked_text();
        let text = text.lines().nth(number - 1).unwrap_or_default().trim();
        let summary = Summary::new(Tone::Bad, format!("line {number} fails"), text)
            .with(Block::step("seen", sentence(&problem.message)));
        Finding::Line(summary, origin)
    }

    /// A failure of a command whose line is not known.
    pub(crate) fn unplaced(headline: &str, message: &str) -> Finding {
        Finding::Line(
            Summary::new(Tone::Bad, "failed", headline)
                .with(Block::step("seen", sentence(message))),
            None,
        )
    }

    /// Whether `other` adds nothing to this finding. A bug that fails one run covers those in which it is accepted.
    pub(super) fn covers(&self, other: &Finding) -> bool {
        // The worst consequence counts, so that a run with a loss is not hidden behind one without.
        let identity = |problem: &ProblemDescription| {
            let worst = problem.invariants.iter().map(|id| impact(id).0).max();
            let cause = (problem.causes.clone(), problem.explanation.clone());
            (cause, problem.invariants.first().cloned(), worst)
        };
        match (self, other) {
            (Finding::Violation(a, x), Finding::Violation(b, y)) => {
                (identity(a), x) == (identity(b), y) && (!a.is_accepted || b.is_accepted)
            }
            (Finding::Line(a, _), Finding::Line(b, _)) => {
                (&a.label, &a.headline) == (&b.label, &b.headline)
            }
            _ => false,
        }
    }

    /// Like [`ProblemDescription::rank`]. A failed line comes after the violations that fail a run.
    pub(super) fn rank(&self) -> (bool, Reverse<Option<Severity>>) {
        match self {
            Finding::Violation(problem, _) => {
                (problem.is_accepted, Reverse(Some(problem.severity())))
            }
            Finding::Line(..) => (false, Reverse(None)),
        }
    }

    pub(super) fn is_failure(&self) -> bool {
        !self.rank().0
    }

    /// `diagnosis` says why a line fails in the run that `repeat` repeats.
    pub(super) fn summary(&self, diagnosis: &[Block], repeat: Block) -> Summary {
        match self {
            Finding::Violation(problem, _) => {
                let mut problem = problem.clone();
                problem.blocks.push(repeat);
                problem.summary()
            }
            Finding::Line(summary, advice) => {
                let general = "No invariant fails. If Kafka may behave like this, change the line, or wait before it.";
                let steps = match (advice, diagnosis) {
                    (Some(advice), _) => vec![advice.clone()],
                    (None, []) => vec![Block::step("next", general)],
                    (None, steps) => steps.to_vec(),
                };
                summary.clone().with_all(steps).with(repeat)
            }
        }
    }
}
