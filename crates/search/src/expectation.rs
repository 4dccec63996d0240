//! Shrinks a scenario in which an expectation fails.
//!
//! Nearly every expectation fails trivially if the cluster never starts or runs too briefly. A shorter scenario therefore has
//! to fail in the same [`FailureContext`], and keeps the commands that the expectation may rely on.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::{Discriminant, discriminant};
use std::ops::Range;

use engine::ViolationFilter;
use engine::judge::{Policy, Status};
use engine::observer::{EventData, JournalEvent, ResponseCode};
use engine::playback::{InputFiles, Options, Sim};
use records::NodeId;
use scenario::action::{ClientAction, Declaration};
use scenario::condition::{Entity, Fact};
use scenario::document::{ScenarioLine, Statement};
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Command, Problem, Scenario, Span, Spanned};
use world::DownReason;

use super::failure::Failure;
use super::fewer_nodes::without_node;
use super::inputs::ScenarioInputs;
use super::removable::Removable;
use super::script::{Script, command_count, for_each_executed, only_prints_or_checks};
use super::shrink::{FindFirst, find_first_result, is_stopped, run};

/// The shortest scenario that was found in which the same expectation fails with the same message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ShrunkExpectation {
    /// The shorter scenario, or the input if none was found.
    pub scenario: Scenario,
    /// What was expected, and what was found.
    pub failure: String,
    /// Whether what fails is an `admin` line.
    pub is_request: bool,
    /// The number of commands before shrinking, without those that only print or check.
    pub commands_before: usize,
    pub commands: usize,
    /// The number of candidates that were run.
    pub runs: u64,
    /// Whether `scenario` is the original, because the search found nothing shorter.
    pub is_given: bool,
    /// Whether the budget has left candidates untried.
    pub is_cut_short: bool,
}

/// Shrinks the first failed expectation of a scenario, within `event_budget` events. `None` if there is none, or if an invariant
/// is violated without being expected or accepted: [`shrink_until`](crate::shrink_until) is for that.
///
/// # Errors
///
/// If the scenario is invalid.
pub fn shrink_expectation(
    scenario: &Scenario,
    files: &InputFiles,
    find_first: &FindFirst<'_>,
    event_budget: u64,
) -> Result<Option<ShrunkExpectation>, Problem> {
    let original = run(scenario, (ViolationFilter::Nothing, u64::MAX), files)?;
    let Some(failure) = first_failure(&original) else {
        return Ok(None);
    };
    let mut judgement = original.judge_played();
    if judgement.policy.accepted != Policy::default().accepted {
        let events = original.run.world().events();
        ScenarioInputs::new(scenario, &Options::default(), files).attribute(&mut judgement, events);
    }
    if judgement.first_failure().is_some() {
        return Ok(None);
    }
    let accepted = judgement.with_status(Status::Accepted);
    let mut search = Search {
        best: essential_statements(scenario, &failure.span),
        accepted: accepted
            .map(|entry| Failure::of(&entry.violation))
            .collect(),
        span: failure.span.clone(),
        message: without_time(&failure.message).to_owned(),
        context: None,
        events: original.run.world().events(),
        files,
        find_first,
        event_budget,
        runs: 1,
        is_cut_short: false,
    };
    let is_reproduced = search.minimize().is_some();
    let (shorter, commands_before) = (scenario_of(&search.best), command_count(scenario));
    let is_given = !is_reproduced || command_count(&shorter) >= commands_before;
    let scenario = if is_given { scenario.clone() } else { shorter };
    Ok(Some(ShrunkExpectation {
        commands: command_count(&scenario),
        scenario,
        failure: search.message,
        is_request: original.failures().is_empty(),
        commands_before,
        runs: search.runs,
        is_given,
        is_cut_short: search.is_cut_short,
    }))
}

/// The message of a failed expectation without the simulated time at its end. A [`Problem`] has no field for the time.
pub(super) fn without_time(message: &str) -> &str {
    let parts = message.rsplit_once(" (after ");
    parts.map_or(message, |(text, _)| text)
}

/// The first failed expectation or wait, or else the first failed `admin` line.
fn first_failure(trial: &Sim) -> Option<Problem> {
    trial
        .failures()
        .first()
        .cloned()
        .or_else(|| trial.failed_request())
}

fn is_violated(trial: &Sim, accepted: &BTreeSet<Failure>) -> bool {
    let judgement = trial.judge_played();
    let mut failures = judgement.failures();
    failures.any(|entry| !accepted.contains(&Failure::of(&entry.violation)))
}

/// Whether this command expects an invariant violation or a process exit that would otherwise fail the scenario.
fn expects_failure(command: &Command) -> bool {
    match command.as_assertion() {
        Some(Assertion::Expect(condition, _)) => {
            let mut clauses = condition.clauses.iter();
            clauses.any(|clause| matches!(clause.fact.unquantified(), Fact::Exited(..)))
        }
        other => matches!(other, Some(Assertion::Violation(_))),
    }
}

/// Unrolls each `repeat`, and drops expected output, comments, commands that only print, and all assertions but the `failed` one.
fn essential_statements(scenario: &Scenario, failed: &Span) -> Vec<Statement> {
    let mut statements = Vec::new();
    for_each_executed(&scenario.lines, &mut |statement| {
        let Spanned { value, span } = &statement.command;
        let is_version = matches!(value, Command::Declaration(Declaration::Version(_)));
        let is_needed = span.contains(&failed.start) || is_version || expects_failure(value);
        if is_needed || !only_prints_or_checks(value) {
            let mut stripped = statement.clone();
            stripped.comment = None;
            stripped.expected.value.clear();
            statements.push(stripped);
        }
    });
    statements
}

fn scenario_of(statements: &[Statement]) -> Scenario {
    let lines = statements.iter().cloned().map(ScenarioLine::Statement);
    Scenario {
        lines: lines.collect(),
    }
}

/// The state of the cluster that can explain a failure, beyond what its message says.
struct FailureContext {
    had_active_controller: bool,
    down: BTreeMap<NodeId, Discriminant<DownReason>>,
    /// Each request, as a command, with the code of its response.
    responses: BTreeSet<(String, ResponseCode)>,
}

impl FailureContext {
    fn of(trial: &Sim) -> Self {
        let (machines, observer) = (trial.run.world().machines(), trial.run.observer());
        let down = machines
            .filter_map(|machine| Some((machine.id(), discriminant(machine.down_reason()?))));
        let entries = observer.journal().iter();
        let codes = entries.filter_map(|entry| match (&entry.what, &entry.data) {
            (JournalEvent::Answered { command, .. }, EventData::Response(_, code)) => {
                Some((command.clone(), *code))
            }
            _ => None,
        });
        FailureContext {
            had_active_controller: !observer.activations().is_empty(),
            down: down.collect(),
            responses: codes.collect(),
        }
    }

    /// Whether this run matches `original` in controller activation and responses, and has no additional node down.
    fn has_no_new_failure_cause(&self, original: &Self, statements: &[Statement]) -> bool {
        let actions = statements
            .iter()
            .filter_map(|statement| statement.command.value.client_action());
        let actions: BTreeSet<String> = actions.map(ToString::to_string).collect();
        let mut missing_responses = original.responses.difference(&self.responses);
        let was_down = |(id, reason)| original.down.get(id) == Some(reason);
        self.had_active_controller == original.had_active_controller
            && self.down.iter().all(was_down)
            && self.responses.is_subset(&original.responses)
            && missing_responses.all(|(request, _)| !actions.contains(request))
    }
}

type CandidateFn<'a> = dyn Fn(&Search<'_>, usize) -> Option<Vec<Statement>> + Sync + 'a;

struct Search<'a> {
    /// The shortest failing scenario so far. Its statements keep their source spans, which distinguish equal expectations.
    best: Vec<Statement>,
    /// The violations of the input whose causes it accepts. A shorter scenario may have them too.
    accepted: BTreeSet<Failure>,
    /// The source span of the failed expectation.
    span: Span,
    message: String,
    /// The cluster state at the original failure; `None` until the commands after the failure are removed.
    context: Option<FailureContext>,
    /// The number of events of the input scenario.
    events: u64,
    files: &'a InputFiles,
    find_first: &'a FindFirst<'a>,
    event_budget: u64,
    runs: u64,
    is_cut_short: bool,
}

impl Search<'_> {
    fn is_failed_expectation(&self, statement: &Statement) -> bool {
        statement.command.span.contains(&self.span.start)
    }

    /// Runs all shrinking passes. Returns `None` if the failure does not occur again, as after Ctrl-C.
    fn minimize(&mut self) -> Option<()> {
        let lengths: Vec<usize> = (0..=self.best.len()).collect();
        let length = lengths.partition_point(|length| {
            self.runs += 1;
            self.examine(&self.best[..*length], |_| ()).is_none()
        });
        self.best.truncate(length);
        self.context = Some(self.examine(&self.best, FailureContext::of)?);
        // Waits are removed last: which of them give the cluster time to recover depends on the actions that remain.
        self.remove_ranges(false);
        loop {
            let previous_len = self.best.len();
            self.remove_ranges(true);
            self.remove_ineffective();
            if self.best.len() == previous_len {
                break;
            }
        }
        self.remove_non_voters();
        while self.try_candidates(self.best.len(), &|search, index| {
            search.with_waits_joined(index)
        }) {}
        Some(())
    }

    /// Runs `statements`. Returns `None` unless they fail in the same way as the input scenario.
    fn reproduce(&self, statements: &[Statement]) -> Option<Sim> {
        let limit = (ViolationFilter::Nothing, self.events * 4 + 10_000);
        let trial = run(&scenario_of(statements), limit, self.files).ok()?;
        let failure = first_failure(&trial)?;
        let is_same = failure.span == self.span && without_time(&failure.message) == self.message;
        let is_comparable =
            |original| FailureContext::of(&trial).has_no_new_failure_cause(original, statements);
        (is_same
            && !is_violated(&trial, &self.accepted)
            && self.context.as_ref().is_none_or(is_comparable))
        .then_some(trial)
    }

    /// Like [`Self::reproduce`], for a single run that a stop of the search must abort.
    fn examine<T: Send>(&self, statements: &[Statement], view: fn(&Sim) -> T) -> Option<T> {
        let test = |_| self.reproduce(statements).as_ref().map(view);
        find_first_result(self.find_first, 1, test).map(|(_, result)| result)
    }

    /// Accepts the first of `count` candidates that fails in the same way. Returns whether there was one.
    fn try_candidates(&mut self, count: usize, candidate: &CandidateFn<'_>) -> bool {
        if is_stopped(self.find_first) {
            return false;
        }
        let cost = self.events + 100;
        let max_runs = usize::try_from(self.event_budget / cost).unwrap_or(usize::MAX);
        let indexes = (0..count).filter(|index| candidate(self, *index).is_some());
        let mut indexes: Vec<usize> = indexes.take(max_runs.saturating_add(1)).collect();
        self.is_cut_short |= indexes.len() > max_runs;
        indexes.truncate(max_runs);
        let fails = |index: usize| {
            candidate(self, indexes[index])
                .is_some_and(|candidate| self.reproduce(&candidate).is_some())
        };
        let accepted = (self.find_first)(indexes.len(), &fails);
        let runs = accepted.map_or(indexes.len(), |index| index + 1) as u64;
        self.runs += runs;
        self.event_budget -= runs * cost;
        let better = accepted.and_then(|index| candidate(self, indexes[index]));
        better.map(|better| self.best = better).is_some()
    }

    /// Removes ranges of decreasing length. The shortest ones overlap, since a crash, a wait and a start can only be removed together.
    fn remove_ranges(&mut self, may_remove_waits: bool) {
        let mut size = self.best.len();
        while size > 0 {
            let step = if size > 4 { size } else { 1 };
            let without = |search: &Search<'_>, index: usize| {
                search.without(index * step..index * step + size, may_remove_waits)
            };
            while self.try_candidates(self.best.len().div_ceil(step), &without) {}
            size = if size > 4 {
                (size / 2).max(4)
            } else {
                size - 1
            };
        }
    }

    /// The statements without the removable ones in a range; `None` if it has none.
    fn without(&self, range: Range<usize>, may_remove_waits: bool) -> Option<Vec<Statement>> {
        let is_action = |statement: &Statement| {
            !statement.command.value.is_wait() && !self.is_failed_expectation(statement)
        };
        let last_action = self.best.iter().rposition(is_action).unwrap_or(0);
        let failed = self
            .best
            .iter()
            .find(|statement| self.is_failed_expectation(statement))?;
        let is_removed = |index: usize, statement: &Statement| {
            let command = &statement.command.value;
            let is_needed = |request| relies_on(&failed.command.value, request);
            range.contains(&index)
                && !self.is_failed_expectation(statement)
                && is_ever_removable(command)
                && (!command.is_wait() || (may_remove_waits && index < last_action))
                && !command.action().is_some_and(scenario::Action::ends_fault)
                && !command.client_action().is_some_and(is_needed)
        };
        let remaining = self.best.iter().enumerate();
        let remaining = remaining.filter(|(index, statement)| !is_removed(*index, statement));
        let remaining: Vec<Statement> = remaining.map(|(_, statement)| statement.clone()).collect();
        (remaining.len() < self.best.len()).then_some(remaining)
    }

    /// Removes the commands that have no effect on the run, such as a `heal` whose network partition was removed.
    fn remove_ineffective(&mut self) {
        let hash = |search: &Self, statements: &[Statement]| {
            search.examine(statements, |trial| {
                (trial.run.world().hash(), trial.run.now())
            })
        };
        let original = hash(self, &self.best);
        for index in (0..self.best.len()).rev() {
            if is_stopped(self.find_first) {
                return;
            }
            let mut shorter = self.best.clone();
            if !is_ever_removable(&shorter.remove(index).command.value) {
                continue;
            }
            let Some(event_budget) = self.event_budget.checked_sub(self.events + 100) else {
                self.is_cut_short = true;
                return;
            };
            (self.event_budget, self.runs) = (event_budget, self.runs + 1);
            if original.is_some() && hash(self, &shorter) == original {
                self.best = shorter;
            }
        }
    }

    /// Tries to remove each node that is not a voter. Removing a voter would change the size of a majority.
    fn remove_non_voters(&mut self) {
        let script = Script::of(&scenario_of(&self.best));
        let mut non_voters = script.all_nodes();
        non_voters.retain(|id| !script.voters().contains(id));
        for id in non_voters {
            let without = |statement: &Statement| {
                let mut statement = statement.clone();
                statement.command.value = without_node(&statement.command.value, id)?;
                Some(statement)
            };
            self.try_candidates(1, &|search, _| {
                Some(search.best.iter().filter_map(without).collect())
            });
        }
    }

    fn with_waits_joined(&self, index: usize) -> Option<Vec<Statement>> {
        let length = |index: usize| match self.best.get(index)?.command.value {
            Command::Timing(Timing::RunFor(length)) => Some(length),
            _ => None,
        };
        let total = length(index)? + length(index + 1)?;
        let mut joined = self.best.clone();
        joined.remove(index);
        joined[index].command.value = Timing::RunFor(total).into();
        Some(joined)
    }
}

fn is_ever_removable(command: &Command) -> bool {
    Removable::Anything.allows(command)
        && !matches!(
            command,
            Command::Declaration(Declaration::Version(_)) | Command::Timing(Timing::MarkLeader)
        )
}

/// Whether the expectation may check the effect of this request. Such a request must be kept: without it, the expectation would fail
/// trivially, with the same message.
fn relies_on(expectation: &Command, request: &ClientAction) -> bool {
    if let Command::Timing(Timing::Admin(failed)) = expectation {
        // Without the request that creates a topic, for example, a later one would be refused for a trivial reason.
        return failed != request;
    }
    let (Command::Assertion(Assertion::Expect(condition, _))
    | Command::Timing(Timing::RunUntil(condition, ..) | Timing::RunWhile(condition, ..))) =
        expectation.deferred().unwrap_or(expectation)
    else {
        return false;
    };
    let mut clauses = condition.clauses.iter();
    clauses.any(|clause| match clause.fact.unquantified() {
        Fact::Feature(..) | Fact::MetadataVersion(..) => {
            matches!(request, ClientAction::UpdateFeature { .. })
        }
        Fact::Voter(_)
        | Fact::VoterAt(..)
        | Fact::NonVoter(_)
        | Fact::Voters(_)
        | Fact::NonVoters(_) => matches!(
            request,
            ClientAction::AddVoter(_)
                | ClientAction::AddVoterWithDirectory { .. }
                | ClientAction::RemoveVoter { .. }
        ),
        Fact::Records(..) | Fact::Partitions(..) | Fact::Response(_) | Fact::InIsr(_) => true,
        Fact::Exists(entity, _) => may_change(request, entity),
        _ => false,
    })
}

/// Whether a request can create, change or delete this entity. Requests about others of its kind cannot.
fn may_change(request: &ClientAction, entity: &Entity) -> bool {
    let text = request.to_string();
    // A name in quotes need not be one word.
    let has = |word: &str| text.contains('"') || text.split(' ').any(|other| other == word);
    match entity {
        Entity::Topic { name, .. } | Entity::ScramUser { name, .. } => has(name),
        Entity::Acl(acl) => has(&acl.principal) || has("delete-acls"),
        Entity::Config { resource, key, .. } => has(key) || has(&resource.name) || has("cluster"),
        // The state of a partition also depends on every request about its brokers.
        _ => true,
    }
}
