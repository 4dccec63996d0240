//! [`Finding`]: one thing that went wrong in a run.

use std::cmp::Reverse;

use engine::describe::without_numbers;
use engine::judge::{Judgement, Status};
use files::scenarios::ScenarioText;
use releases::Severity;
use scenario::action::{ClientAction, MetadataRequest};
use scenario::verbs::time::Timing;
use scenario::{Command, Scenario};
use search::Failure;
use summary::{Block, Summary, Tone};

use crate::output::join;
use crate::problems::{Problem, impact, sentence};

enum Subject {
    /// A violation. If no known bug explains it, its [`Failure`] tells it from others of the same invariant.
    Violation(Problem, Option<Failure>),
    /// An exit that the version of the scenario language tolerates.
    Tolerated(Problem),
    Line(FailedLine),
    /// Why a command cannot be executed.
    Stuck(String),
}

struct FailedLine {
    /// The number and the text of the line; `None` for a command that the search has added.
    place: Option<(usize, String)>,
    message: String,
    /// Whether it is an `admin` with several items.
    is_compound: bool,
}

pub(crate) struct Finding {
    subject: Subject,
    /// The accepted bugs of the same run, if they may be the reason for this failure.
    accepted_bugs: Vec<String>,
}

impl Finding {
    /// The problems of a run. A failed line is listed only if no violation fails the run.
    pub(crate) fn all_of(
        judgement: &Judgement,
        (source, scenario): (&ScenarioText, &Scenario),
    ) -> Vec<Finding> {
        let bugs = judgement.known_bugs();
        let accepted = bugs
            .iter()
            .filter(|(_, acceptance)| acceptance.is_accepted());
        let accepted: Vec<String> = accepted.map(|(name, _)| name.to_owned()).collect();
        let first = judgement
            .first_failure()
            .map(|entry| Failure::of(&entry.violation));
        let violations = Problem::all_of(judgement).into_iter().map(|mut problem| {
            // A bug that is accepted by default is recognized without a rerun, so its violation lists no cause.
            if problem.is_accepted && problem.causes.is_empty() {
                problem.causes.clone_from(&accepted);
            }
            let failure = first.clone().filter(|_| problem.causes.is_empty());
            Subject::Violation(problem, failure)
        });
        let mut subjects: Vec<Subject> = violations.collect();
        if first.is_none() {
            let line = judgement.failed_lines().next();
            subjects.extend(line.map(|line| Subject::Line(FailedLine::of(line, source, scenario))));
            let exits = judgement.with_status(Status::Warning);
            subjects.extend(exits.map(|entry| Subject::Tolerated(Problem::of(entry, true))));
        }
        let mut findings: Vec<Finding> = Vec::new();
        for subject in subjects {
            let accepted_bugs = match subject {
                Subject::Violation(_, Some(_)) | Subject::Line(_) => accepted.clone(),
                _ => Vec::new(),
            };
            let new = Finding {
                subject,
                accepted_bugs,
            };
            if !findings.iter().any(|old| old.covers(&new)) {
                findings.push(new);
            }
        }
        findings
    }

    /// A run in which a command cannot be executed.
    pub(crate) fn stuck(reason: String) -> Finding {
        Finding {
            subject: Subject::Stuck(reason),
            accepted_bugs: Vec::new(),
        }
    }

    /// Whether `other` adds nothing to this finding. A bug that fails one run covers those in which it is accepted.
    pub(super) fn covers(&self, other: &Finding) -> bool {
        // The worst consequence counts, so that a run with a loss is not hidden behind one without.
        let identity = |problem: &Problem| {
            let worst = problem.invariants.iter().map(|id| impact(id).0).max();
            let first = problem.invariants.first().cloned();
            (
                problem.causes.clone(),
                problem.explanation.clone(),
                first,
                worst,
            )
        };
        match (&self.subject, &other.subject) {
            (Subject::Violation(a, x), Subject::Violation(b, y)) => {
                (identity(a), x) == (identity(b), y) && (!a.is_accepted || b.is_accepted)
            }
            (Subject::Tolerated(a), Subject::Tolerated(b)) => identity(a) == identity(b),
            (Subject::Line(a), Subject::Line(b)) => a.place == b.place,
            (Subject::Stuck(a), Subject::Stuck(b)) => without_numbers(a) == without_numbers(b),
            _ => false,
        }
    }

    /// Like [`Problem::rank`]. A failed line comes after the violations that fail a run.
    pub(super) fn rank(&self) -> (bool, Reverse<Option<Severity>>) {
        match &self.subject {
            Subject::Violation(problem, _) | Subject::Tolerated(problem) => {
                (problem.is_accepted, Reverse(Some(problem.severity())))
            }
            Subject::Line(_) | Subject::Stuck(_) => (false, Reverse(None)),
        }
    }

    pub(super) fn is_failure(&self) -> bool {
        !self.rank().0
    }

    /// The first block of the result says what happened.
    pub(super) fn summary(&self, has_faults: bool, repeat: Block) -> Summary {
        let origin = (!self.accepted_bugs.is_empty()).then(|| {
            let bugs = join(&self.accepted_bugs, ", ");
            Block::step("note", format!("This may be a consequence of {bugs}, which is accepted and occurs in the same run."))
        });
        let steps = origin.into_iter().chain([repeat]);
        let described = |problem: &Problem, steps: Vec<Block>| {
            let mut problem = problem.clone();
            problem.blocks.extend(steps);
            problem.summary()
        };
        match &self.subject {
            Subject::Violation(problem, _) => described(problem, steps.collect()),
            Subject::Tolerated(problem) => {
                let note = Block::step("to fail", "Begin the scenario with `version 3`.");
                let mut summary = described(problem, [note].into_iter().chain(steps).collect());
                (summary.tone, summary.label) = (Tone::Warning, "warning".to_owned());
                summary
            }
            Subject::Line(line) => {
                let advice = self
                    .accepted_bugs
                    .is_empty()
                    .then(|| line.advice(has_faults));
                let heading = match &line.place {
                    Some((number, text)) => (format!("line {number} fails"), text.as_str()),
                    None => ("failed".to_owned(), "a command that the search has added"),
                };
                Summary::new(Tone::Bad, heading.0, heading.1)
                    .with(Block::text(sentence(&line.message)))
                    .with_all(advice.map(|text| Block::step("next", text)))
                    .with_all(steps)
            }
            Subject::Stuck(reason) => {
                Summary::new(Tone::Bad, "stuck", "a command cannot be executed")
                    .with(Block::text(sentence(reason)))
                    .with(Block::step(
                        "next",
                        "Wait for what the command needs, as with `run until stable`.",
                    ))
                    .with_all(steps)
            }
        }
    }
}

impl FailedLine {
    fn of(problem: &scenario::Problem, source: &ScenarioText, scenario: &Scenario) -> Self {
        let problem = problem
            .clone()
            .without_secrets(&source.text)
            .with_line(&source.text);
        let text = |number: usize| {
            Some(
                source
                    .masked_text()
                    .lines()
                    .nth(number - 1)?
                    .trim()
                    .to_owned(),
            )
        };
        let is_compound = scenario.all_statements().iter().any(|statement| {
            statement.command.span.contains(&problem.span.start)
                && matches!(
                    statement.command.value,
                    Command::Timing(Timing::Admin(ClientAction::Metadata(
                        MetadataRequest::Compound(_)
                    )))
                )
        });
        FailedLine {
            place: problem
                .line
                .and_then(|number| Some((number, text(number)?))),
            message: problem.message,
            is_compound,
        }
    }

    fn advice(&self, has_faults: bool) -> &'static str {
        match (has_faults, self.is_compound) {
            (false, _) => "Correct this line, or what precedes it, before you search with faults.",
            (true, true) => {
                "This may be a false alarm: a retry is refused for the items that the first attempt applied. Give each item its own `admin` line."
            }
            (true, false) => {
                "No invariant fails. If the fault may have this effect, relax the line, or wait before it."
            }
        }
    }
}
