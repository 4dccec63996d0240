//! Why a wait or an expectation of a scenario fails, how bad that is, and what to do.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use engine::describe::nodes;
use engine::observer::{CommandKind, EventData, JournalEntry, JournalEvent};
use engine::playback::{self, InputFiles, Options, ScenarioOutcome};
use files::symptom::Symptom;
use protocol::message::Errors;
use records::NodeId;
use scenario::action::{ClientAction, Declaration, NodeSelector};
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Scenario, ScenarioLine, Span, Statement, duration};
use summary::Block;

use super::open_fault::open_fault;
use super::sentence;

/// How much longer a rerun waits, to learn whether a condition only needs time.
const PATIENCE: Time = Time::from_secs(60);

/// The nodes after some events of a run.
#[derive(Default)]
pub(crate) struct ClusterState {
    pub(crate) active: BTreeSet<NodeId>,
    pub(crate) up: BTreeSet<NodeId>,
    /// The nodes that have run or tried to, each with the reason why it does not.
    pub(crate) down: BTreeMap<NodeId, String>,
    /// Those of them that nobody has stopped or killed.
    exited: BTreeSet<NodeId>,
    /// The declared voters; empty once a request may have changed them.
    pub(crate) voters: BTreeSet<NodeId>,
}

impl ClusterState {
    pub(crate) fn after(scenario: &Scenario, events: &[JournalEntry]) -> Self {
        let mut state = ClusterState::default();
        for statement in scenario.statements() {
            if let Command::Declaration(Declaration::Controllers(ids)) = &statement.command.value {
                state.voters.extend(ids.iter().map(|id| id.value));
            }
        }
        for entry in events {
            let Some(node) = entry.node else { continue };
            match &entry.what {
                JournalEvent::Active(..) => _ = state.active.insert(node),
                JournalEvent::Renounced(_) => _ = state.active.remove(&node),
                JournalEvent::Started(_) => _ = (state.up.insert(node), state.down.remove(&node)),
                JournalEvent::Ended(reason) | JournalEvent::Refused(reason) => {
                    _ = (state.active.remove(&node), state.up.remove(&node));
                    state.down.insert(node, reason.clone());
                }
                _ => {}
            }
            match entry.data {
                EventData::Exit(Some(_)) => _ = state.exited.insert(node),
                EventData::Exit(None) | EventData::Start(_) => _ = state.exited.remove(&node),
                EventData::Response(CommandKind::AddVoter | CommandKind::RemoveVoter, _) => {
                    state.voters.clear();
                }
                _ => {}
            }
        }
        state
    }

    /// Says that too few voters run, if so, and which could be started.
    fn lost_quorum(&self) -> Option<[String; 2]> {
        let stopped: Vec<NodeId> = self.voters.difference(&self.up).copied().collect();
        let (count, needed) = (self.voters.len(), self.voters.len() / 2 + 1);
        let running = count - stopped.len();
        (running < needed && count > 0).then(|| {
            let missing = needed - running;
            let some = (missing < stopped.len()).then(|| format!("at least {missing} of "));
            [
                format!("the quorum is lost: it needs {needed} of its {count} voters running, and has {running}"),
                format!("start {}{}", some.unwrap_or_default(), nodes(&stopped)),
            ]
        })
    }
}

/// A run in which the line at `span` has failed.
pub(crate) struct FailedLine<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) options: &'a Options,
    pub(crate) files: &'a InputFiles,
    pub(crate) outcome: &'a ScenarioOutcome,
    pub(crate) span: &'a Span,
}

impl FailedLine<'_> {
    /// The cause, the remedy, and the state of the cluster. Empty if nothing is known.
    pub(crate) fn steps(&self) -> Vec<Block> {
        let mut statements = self.scenario.statements().enumerate();
        let Some((index, statement)) = statements.find(|(_, line)| self.is_failed(line)) else {
            return Vec::new();
        };
        let (condition, limit) = match &statement.command.value {
            Command::Judging(Assertion::Expect(condition, None)) => (condition, Time::ZERO),
            Command::Timing(Timing::RunUntil(condition, limit, None)) => (condition, *limit),
            command => return self.steps_of_command(command, index),
        };
        let state = self.state_after(index);
        let [cause, remedy] = match self.time_needed(condition, limit + PATIENCE) {
            Some(Some(time)) => {
                let needed =
                    duration::print(Time::from_millis(time.as_micros().div_ceil(1000).max(1)));
                let limit = duration::print(Time::from_secs(time.as_millis() * 2 / 1000 + 1));
                [
                    format!("it is only late: with more time, it holds after {needed}"),
                    format!(
                        "write `run until {} within {limit}`",
                        condition.without_secrets()
                    ),
                ]
            }
            result => self.obstacle(&state).unwrap_or_else(|| {
                let cause = result.map_or(
                    "unknown",
                    |_| "more time does not help: a minute later, it still does not hold",
                );
                [
                    cause,
                    "check what the line asks for, and the commands before it",
                ]
                .map(str::to_owned)
            }),
        };
        let activity = match state.active.first() {
            Some(node) if state.active.len() == 1 => {
                format!("Node {node} is the active controller")
            }
            Some(_) => "Several controllers take themselves for active".to_owned(),
            None => "No controller is active, so the metadata cannot change".to_owned(),
        };
        let safety = if self.outcome.violations.is_empty() {
            "; no invariant is violated"
        } else {
            ""
        };
        vec![
            Block::step("cause", sentence(&cause)),
            Block::step("to fix", sentence(&remedy)),
            Block::step("cluster", format!("{activity}{safety}.")),
        ]
    }

    fn state_after(&self, index: usize) -> ClusterState {
        let journal = &self.outcome.journal;
        let end = self.outcome.began.get(index + 1).copied();
        ClusterState::after(self.scenario, &journal[..end.unwrap_or(journal.len())])
    }

    /// For a request, its response, and the obstacle if it has got none or a timeout.
    fn steps_of_command(&self, command: &Command, index: usize) -> Vec<Block> {
        if let Command::Judging(Assertion::Never(_)) = command {
            let text =
                "`--transcript` shows the commands before that time. Change them, or this line.";
            return vec![Block::step("to fix", text)];
        }
        let Some(action) = command.client_action() else {
            return Vec::new();
        };
        let mut ineffective = self.outcome.ineffective.iter();
        let is_refused =
            ineffective.any(|line| line.problem.span == *self.span && line.is_definite_refusal());
        let state = self.state_after(index);
        let obstacle = match action {
            ClientAction::AddVoter(node) | ClientAction::AddVoterWithDirectory { node, .. } => {
                match node.value {
                    NodeSelector::Number(id) if !state.up.contains(&id) => Some([
                        format!("node {id} is not running, so it cannot catch up"),
                        format!("start node {id} before this line"),
                    ]),
                    _ => None,
                }
            }
            _ => None,
        };
        let obstacle = obstacle.or_else(|| self.obstacle(&state).filter(|_| !is_refused));
        let steps = obstacle
            .into_iter()
            .flat_map(|texts| ["cause", "to fix"].into_iter().zip(texts));
        let request = action.to_string();
        let start = self.outcome.began.get(index).copied().unwrap_or(0);
        let response = self.outcome.journal[start..]
            .iter()
            .find_map(|entry| match &entry.what {
                JournalEvent::Answered { command, outcome }
                    if is_refused && *command == request =>
                {
                    Some(Block::step("response", outcome))
                }
                _ => None,
            });
        let steps = steps.map(|(label, text)| Block::step(label, sentence(&text)));
        steps.chain(response).collect()
    }

    fn is_failed(&self, statement: &Statement) -> bool {
        statement.command.span.contains(&self.span.start)
    }

    /// Reruns the scenario with a longer wait in place of the line. The outer `None` means that it cannot be rerun, and the inner one
    /// that the condition does not hold within `limit` either.
    #[expect(clippy::option_option, reason = "the comment explains both")]
    fn time_needed(&self, condition: &Condition, limit: Time) -> Option<Option<Time>> {
        if self.scenario.has_jars()
            || self
                .options
                .release
                .is_some_and(releases::Release::runs_on_jars)
        {
            return None;
        }
        let is_before = |line: &&ScenarioLine| !matches!(line, ScenarioLine::Statement(statement) if self.is_failed(statement));
        let mut scenario = Scenario {
            lines: self
                .scenario
                .lines
                .iter()
                .take_while(is_before)
                .cloned()
                .collect(),
        };
        let run = |scenario: &Scenario| {
            let mut load = search::file_loader(self.files);
            playback::run(scenario, self.options, &mut load).ok()
        };
        let start = run(&scenario)?.simulated;
        let mut wait = Statement::new(Command::Timing(Timing::RunUntil(
            condition.clone(),
            limit,
            None,
        )));
        wait.command.span = self.span.clone();
        scenario.lines.push(ScenarioLine::Statement(wait));
        let outcome = run(&scenario)?;
        let fails = outcome
            .failures
            .iter()
            .any(|line| line.span.start == self.span.start);
        Some((!fails).then(|| outcome.simulated.since(start)))
    }

    /// What keeps the cluster from doing what the line asks for, and how to remove that.
    fn obstacle(&self, state: &ClusterState) -> Option<[String; 2]> {
        let exited: Vec<_> = state.exited.iter().copied().collect();
        if let Some(first) = exited.first() {
            let (exited, reason) = (nodes(&exited), &state.down[first]);
            return Some([
                format!("{exited} exited without being stopped; node {first}: {reason}"),
                format!("remove the reason for that exit, and start {exited} again"),
            ]);
        }
        let lost_quorum = state.lost_quorum().filter(|_| state.active.is_empty());
        lost_quorum.or_else(|| self.refusal()).or_else(|| {
            let statements = self.scenario.all_statements().into_iter();
            let earlier = statements.take_while(|statement| !self.is_failed(statement));
            let all = state.up.iter().chain(state.down.keys()).copied().collect();
            open_fault(earlier.map(|statement| &statement.command.value), &all)
        })
    }

    fn refusal(&self) -> Option<[String; 2]> {
        let mut stalled = self.outcome.stalled_nodes.iter();
        let (_, stalled) = stalled.find(|(span, _)| span.start == self.span.start)?;
        let (node, error) = (stalled.node, stalled.last_error.error);
        if error == Errors::INCONSISTENT_CLUSTER_ID {
            return Some([
                format!(
                    "node {node} has another cluster id than node {}",
                    stalled.last_error.from
                ),
                "wipe the node that has the wrong id, and format it with that of the cluster"
                    .to_owned(),
            ]);
        }
        // These errors only show that a node looks for the leader.
        let is_routine = [
            Errors::NOT_LEADER_OR_FOLLOWER,
            Errors::FENCED_LEADER_EPOCH,
            Errors::NOT_CONTROLLER,
        ]
        .contains(&error);
        let symptom = Symptom::all()
            .iter()
            .find(|symptom| symptom.code == Some(error.0));
        let meaning = symptom.filter(|_| !is_routine)?.meaning;
        Some([
            meaning.to_owned(),
            format!("see `kraftsim explain {}`", error.name()),
        ])
    }
}
