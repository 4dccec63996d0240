//! Checks the required result of each command: an effect by default, a refusal after `refused`, or anything after `try`.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use scenario::condition::Fact;
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, ExpectedOutcome, Problem, Span, Statement};
use world::DownReason;

use crate::judge::{FailedLine, UnacknowledgedRequest, UnmetRequirement};
use crate::run::{Effect, Refusal, Run, positive_facts};

/// A command that was refused or had no effect, although its statement does not allow that.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct IneffectiveCommand {
    /// The position of the command, and a message that describes its result.
    pub problem: Problem,
    effect: Effect,
}

impl IneffectiveCommand {
    /// Whether a format, a start or a request was refused.
    pub fn is_refusal(&self) -> bool {
        matches!(self.effect, Effect::Refused(_) | Effect::Undecided(_))
    }

    /// Like [`Self::is_refusal`], but false for an error after which the change can still be committed.
    #[doc(hidden)]
    pub fn is_definite_refusal(&self) -> bool {
        matches!(self.effect, Effect::Refused(_))
    }

    /// Whether the storage tool has left a node unformatted.
    #[doc(hidden)]
    pub fn is_refused_format(&self) -> bool {
        matches!(
            self.effect,
            Effect::Refused(Refusal::Format) | Effect::Undecided(Refusal::Format)
        )
    }

    /// Whether the command has found nothing to act on.
    pub fn has_met_nothing(&self) -> bool {
        self.effect == Effect::None
    }

    /// Whether the fault has had no time to take effect.
    #[doc(hidden)]
    pub fn lacks_time(&self) -> bool {
        self.effect == Effect::NoTime
    }

    /// The scenario failure for this command, with a suggested fix.
    pub(super) fn failure(&self) -> Problem {
        let Problem { span, message, .. } = &self.problem;
        let prefix = match self.effect {
            Effect::Refused(_) | Effect::Undecided(_) => "",
            Effect::Unanswered => "this request has no response, so its outcome is unknown: ",
            Effect::Partial => "this command affects only some of its nodes: ",
            _ => "this command has no effect: ",
        };
        let advice = match self.effect {
            // `try` is not suggested: the exit of the process would still be a failure.
            Effect::Refused(Refusal::Start(_)) => "write `refused` before it to expect this",
            Effect::Refused(_) => "write `refused` before it to expect this, or `try` to allow it",
            Effect::Undecided(Refusal::Request(_)) => {
                "add `expect response CODE`, or write `try` before it to allow this"
            }
            _ => "write `try` before it to allow this",
        };
        Problem::new(span.clone(), format!("{prefix}{message}"))
            .with_suggestion(self.problem.suggestion.as_deref().unwrap_or(advice))
    }
}

/// Tracks what each statement requires of its command. Positions are byte offsets in the scenario text.
#[derive(Clone, Debug, Default)]
pub(super) struct Requirements {
    /// The non-default requirements, keyed by the position of the command.
    by_position: BTreeMap<usize, ExpectedOutcome>,
    pub(super) unmet: Vec<IneffectiveCommand>,
    not_refused: Vec<IneffectiveCommand>,
    /// The positions of the commands that send an admin request.
    requests: BTreeSet<usize>,
    /// When each request was last executed, by position. `admin` lines are left out, because they must outlast a lost response.
    request_times: BTreeMap<usize, Option<Time>>,
    pub(super) unacknowledged: Vec<UnacknowledgedRequest>,
    /// The clauses that were not true when a condition failed, by the index of that failure.
    pub(super) unmet_clauses: BTreeMap<usize, BTreeSet<usize>>,
}

impl Requirements {
    pub(super) fn allows_anything(&self, span: &Span) -> bool {
        self.by_position.get(&span.start) == Some(&ExpectedOutcome::Any)
    }

    /// Allows any result of the commands that have no source position, including those that are still pending.
    pub(super) fn allow_unspanned(&mut self) {
        self.unmet
            .retain(|command| !command.problem.span.is_empty());
        self.by_position.insert(0, ExpectedOutcome::Any);
    }

    pub(super) fn is_admin_line(&self, span: &Span) -> bool {
        self.requests.contains(&span.start) && !self.request_times.contains_key(&span.start)
    }

    pub(super) fn expects_refusal(&self, span: &Span) -> bool {
        self.by_position.get(&span.start) == Some(&ExpectedOutcome::Refusal)
    }

    /// The failures of a scenario and its ineffective commands, each with its unmet requirement.
    pub(super) fn failed_lines(
        &self,
        failures: &[Problem],
        ineffective: &[IneffectiveCommand],
    ) -> Vec<FailedLine> {
        let requirement = |command: &IneffectiveCommand, expects_refusal| UnmetRequirement {
            expects_refusal,
            is_request: self.requests.contains(&command.problem.span.start),
            effect: command.effect,
        };
        let failed = failures.iter().enumerate().map(|(index, problem)| {
            let mut not_refused = self.not_refused.iter();
            let command = not_refused.find(|command| command.problem == *problem);
            FailedLine {
                problem: problem.clone(),
                requirement: command.map(|command| requirement(command, true)),
                unmet_clauses: self.unmet_clauses.get(&index).cloned(),
            }
        });
        let ineffective = ineffective.iter().map(|command| FailedLine {
            problem: command.failure(),
            requirement: Some(requirement(command, false)),
            unmet_clauses: None,
        });
        failed.chain(ineffective).collect()
    }

    pub(super) fn begin(&mut self, statement: &Statement) {
        let position = statement.command.span.start;
        let command = &statement.command.value;
        self.requests
            .extend(command.is_request().then_some(position));
        if command.is_request() && !matches!(command, Command::Timing(Timing::Admin(_))) {
            self.request_times.entry(position).or_default();
        }
        let expected_outcome = statement.expected_outcome();
        match expected_outcome {
            ExpectedOutcome::Effect => self.by_position.remove(&position),
            other => self.by_position.insert(position, other),
        };
    }

    /// Records that the command at `span` is executed now, if it sends a request.
    pub(super) fn record_sending(&mut self, span: &Span, now: Time) {
        if let Some(time) = self.request_times.get_mut(&span.start) {
            *time = Some(now);
        }
    }

    /// Records a command's result. Returns a failure if the command was expected to be refused but was not.
    pub(super) fn record_effect(&mut self, effect: Effect, problem: Problem) -> Option<Problem> {
        if let Some(&Some(at)) = self.request_times.get(&problem.span.start)
            && !matches!(effect, Effect::Succeeded | Effect::Refused(_))
        {
            self.unacknowledged.push(UnacknowledgedRequest {
                span: problem.span.clone(),
                at,
                is_pending: false,
            });
        }
        match (self.by_position.get(&problem.span.start), effect) {
            (Some(ExpectedOutcome::Refusal), _) if !matches!(effect, Effect::Refused(_)) => {
                let message = format!("expected a refusal, but {}", problem.message);
                let problem = Problem::new(problem.span, message);
                self.not_refused.push(IneffectiveCommand {
                    problem: problem.clone(),
                    effect,
                });
                return Some(problem);
            }
            (None, _) if effect != Effect::Succeeded => {
                self.unmet.push(IneffectiveCommand { problem, effect });
            }
            _ => {}
        }
        None
    }

    /// Removes from `unmet` the refusals that a satisfied `response` or `exited` condition asserts, because the scenario expects them.
    pub(super) fn accept_refusals(&mut self, run: &Run, condition: &Condition) {
        for fact in positive_facts(condition) {
            let refusals = match fact {
                Fact::Response(_) => Vec::from_iter(run.last_refusal()),
                Fact::Exited(nodes, _) => {
                    let mut ids = run.select_all(nodes);
                    ids.retain(|id| matches!(run.down_reason(*id), Some(DownReason::Refused(_))));
                    ids.into_iter().map(Refusal::Start).collect()
                }
                _ => continue,
            };
            for refusal in refusals {
                let effects = [Effect::Refused(refusal), Effect::Undecided(refusal)];
                let mut unmet = self.unmet.iter();
                if let Some(at) = unmet.rposition(|unmet| effects.contains(&unmet.effect)) {
                    self.unmet.remove(at);
                }
            }
        }
    }

    /// The unmet requirements, one per statement, in source order. A missing effect takes precedence over a refusal.
    pub(super) fn take_unmet(&mut self) -> Vec<IneffectiveCommand> {
        self.unmet
            .sort_by_key(|unmet| (unmet.problem.span.start, unmet.is_refusal()));
        self.unmet.dedup_by_key(|unmet| unmet.problem.span.start);
        std::mem::take(&mut self.unmet)
    }
}
