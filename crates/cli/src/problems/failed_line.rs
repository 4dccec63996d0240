//! Why a wait or an expectation of a scenario fails, how bad that is, and what to do.

use std::ops::Range;

use determinism::Time;
use engine::describe::nodes;
use engine::observer::{JournalEntry, JournalEvent};
use engine::run::StalledNode;
use files::symptom::Symptom;
use itertools::{Itertools as _, join};
use output::Block;
use protocol::message::Errors;
use records::NodeId;
use scenario::action::{ClientAction, NodeSelector};
use scenario::condition::{Clause, Fact};
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Statement, duration};

use super::cluster_state::ClusterState;
use super::open_fault::open_faults;
use super::relevance::{Needs, Relevance};
use super::sentence;
use super::time_account;
use super::trial::{FailedLine, Trial};

/// How much longer a rerun waits, to learn whether a condition only needs time.
const PATIENCE: Time = Time::from_secs(60);
/// What only changes the timing of a request.
const CONTROL: &str = "run 5s";
const STABLE: &str = "run until stable";
/// The most stopped nodes of which each is tried by itself, so that only the one that matters is named.
const MAX_TRIED_ALONE: usize = 4;

/// The steps that say why a line fails, and what to do about it.
type Advice = Vec<Block>;

fn advice(cause: &str, fix: Option<&str>) -> Advice {
    let fix = fix.map(|fix| Block::step("to fix", sentence(fix)));
    std::iter::once(Block::step("cause", sentence(cause)))
        .chain(fix)
        .collect()
}

/// A possible cause that the run shows, and the commands that remove it.
struct Remedy {
    cause: String,
    commands: Vec<String>,
    /// A certain one is a cause even if the commands are not enough.
    relevance: Relevance,
}

impl FailedLine<'_> {
    /// The cause, the remedy, and the state of the cluster. Empty if nothing is known.
    pub(crate) fn steps(&self) -> Vec<Block> {
        let Some((index, statement)) = self
            .scenario
            .statements()
            .enumerate()
            .find(|(_, line)| self.is_failed(line))
        else {
            return Vec::new();
        };
        let (condition, limit) = match &statement.command.value {
            Command::Assertion(Assertion::Expect(condition, None)) => (condition, Time::ZERO),
            Command::Timing(Timing::RunUntil(condition, limit, None)) => (condition, *limit),
            command => return self.steps_of_command(command, index),
        };
        let state = self.state_after(index);
        let wait = Command::from(Timing::RunUntil(condition.clone(), limit + PATIENCE, None));
        let trial = self.trial(index, &[], &wait);
        let is_bound = condition
            .clauses
            .iter()
            .any(|clause| matches!(clause.fact, Fact::Outage(_) | Fact::Elections(_)));
        let account = match &trial {
            _ if is_bound => self.account(index, &self.outcome.journal, None),
            Trial::Succeeds(_, journal) => self.account(
                index,
                journal,
                self.time_of(index).map(|began| began..began + limit),
            ),
            _ => None,
        };
        let is_lasting = matches!(trial, Trial::Fails) && !is_bound;
        let needs = self.needs(index, condition, limit, &trial);
        let advice = match trial {
            // No later event can undo what a bound has counted.
            Trial::Fails if is_bound => None,
            Trial::Succeeds(time, _) => Some(self.lateness(index, condition, time)),
            Trial::Fails | Trial::Impossible => self.obstacle(index, &state, &needs, &wait),
        };
        let account = account.or_else(|| {
            let text = "It does not hold one minute later either.";
            (is_lasting && advice.is_none()).then(|| text.to_owned())
        });
        let activity = match state.active.first() {
            Some(node) if state.active.len() == 1 => {
                format!("Node {node} is the active controller")
            }
            Some(_) => "Several controllers take themselves for active".to_owned(),
            None if needs.is_about_cluster() => {
                "No controller is active, so the metadata cannot change".to_owned()
            }
            None => "No controller is active".to_owned(),
        };
        let safety = if self.outcome.violations.is_empty() {
            "; no invariant is violated"
        } else {
            ""
        };
        let cluster = Block::step("cluster", format!("{activity}{safety}."));
        let account = account.map(|text| Block::step("time", text));
        advice
            .into_iter()
            .flatten()
            .chain(account)
            .chain([cluster])
            .collect()
    }

    /// What the failing clauses of `condition` need. One that comes to hold by itself is not what an obstacle has to explain.
    fn needs(&self, index: usize, condition: &Condition, limit: Time, whole: &Trial) -> Needs {
        let clauses = &condition.clauses;
        let fails_alone = |clause: &&Clause| {
            let clauses = vec![(*clause).clone()];
            let wait = Timing::RunUntil(Condition { clauses }, limit + PATIENCE, None);
            !self.trial(index, &[], &wait.into()).is_success()
        };
        let failing: Vec<&Clause> = match whole {
            Trial::Fails if clauses.len() > 1 => clauses.iter().filter(fails_alone).collect(),
            _ => Vec::new(),
        };
        if failing.is_empty() {
            Needs::of_clauses(clauses)
        } else {
            Needs::of_clauses(failing)
        }
    }

    /// Where the time went, for a run in which the line holds.
    pub(crate) fn time_of_passing_line(&self) -> Option<String> {
        let index = self
            .scenario
            .statements()
            .position(|line| self.is_failed(line))?;
        self.account(index, &self.outcome.journal, None)
    }

    /// Where the time went between the last command that did something and the statement at `index`.
    fn account(
        &self,
        index: usize,
        journal: &[JournalEntry],
        line: Option<Range<Time>>,
    ) -> Option<String> {
        let earlier = self.scenario.statements().take(index).enumerate();
        let (last, statement) = earlier
            .filter(|(_, line)| !is_passive(&line.command.value))
            .last()?;
        // A command that takes time has elections of its own.
        let is_instant = !matches!(statement.command.value, Command::Timing(_));
        let origin = self.time_of(if is_instant { last } else { last + 1 })?;
        time_account::account(journal, origin, line)
    }

    /// The advice for a condition that holds after `time`, once the scenario has stopped.
    fn lateness(&self, index: usize, condition: &Condition, time: Time) -> Advice {
        let needed = duration::print(Time::from_millis(time.as_micros().div_ceil(1000).max(1)));
        if let Some(cause) = self.repeated_hindrance(index, condition) {
            let cause =
                format!("it holds only once the faults have stopped, {needed} later. {cause}");
            return advice(&cause, None);
        }
        let limit = duration::print(Time::from_secs(time.as_millis() * 2 / 1000 + 1));
        let cause = format!("it is only late: with more time, it holds after {needed}");
        let fix = format!(
            "write `run until {} within {limit}`",
            condition.without_secrets()
        );
        advice(&cause, Some(&fix))
    }

    /// Describes the repeated command before the line, if the condition would have come to hold long before without it.
    /// A longer wait would hide that.
    fn repeated_hindrance(&self, index: usize, condition: &Condition) -> Option<String> {
        let earlier: Vec<&Command> = self
            .scenario
            .statements()
            .take(index)
            .map(|line| &line.command.value)
            .collect();
        let last = earlier.iter().rposition(|command| !is_passive(command))?;
        let (first, what) = match earlier[last] {
            Command::Timing(Timing::Repeat(..)) => (last, "The loop before it".to_owned()),
            command => {
                let text = command.to_string();
                let first = earlier[..last]
                    .iter()
                    .position(|other| other.to_string() == text)?;
                (first, "The repeated command before it".to_owned())
            }
        };
        let events = &self.outcome.journal
            [*self.outcome.began.get(first)?..*self.outcome.began.get(index)?];
        let length = events.last()?.at.since(events.first()?.at);
        let wait = Timing::RunUntil(condition.clone(), length, None).into();
        let Trial::Succeeds(time, _) = self.trial(first, &[], &wait) else {
            return None;
        };
        let is_about_fencing = condition
            .clauses
            .iter()
            .any(|clause| matches!(clause.fact, Fact::Fenced(_)));
        let activations = events
            .iter()
            .filter(|entry| matches!(entry.what, JournalEvent::Active(..)))
            .count();
        let sessions = if is_about_fencing && activations > 1 {
            format!(
                ". Each of its {activations} activations of a controller starts every broker's session again"
            )
        } else {
            String::new()
        };
        (time > Time::ZERO).then(|| {
            format!("{what} keeps it from holding: without that, it holds after {time}{sessions}")
        })
    }

    fn state_after(&self, index: usize) -> ClusterState {
        let journal = &self.outcome.journal;
        let end = self.outcome.began.get(index + 1).copied();
        ClusterState::after(self.scenario, &journal[..end.unwrap_or(journal.len())])
    }

    /// For a request, its response, and the obstacle if it has got none or a timeout.
    fn steps_of_command(&self, command: &Command, index: usize) -> Vec<Block> {
        let Some(action) = command.client_action() else {
            return Vec::new();
        };
        let is_refused = self
            .outcome
            .ineffective
            .iter()
            .any(|line| line.problem.span == *self.span && line.is_definite_refusal());
        let state = self.state_after(index);
        let remedy = match action {
            ClientAction::UpdateFeature { .. } if is_refused => old_nodes(&state),
            ClientAction::AddVoter(node) | ClientAction::AddVoterWithDirectory { node, .. }
                if let NodeSelector::Number(id) = node.value
                    && !state.up.contains(&id) =>
            {
                Some(Remedy {
                    cause: format!("node {id} is not running, so it cannot catch up"),
                    commands: vec![format!("start {id}"), STABLE.to_owned()],
                    // A refusal, or the lack of a leader, ends the request before the node matters.
                    relevance: if is_refused || state.active.is_empty() {
                        Relevance::Possible
                    } else {
                        Relevance::Certain
                    },
                })
            }
            _ => None,
        };
        let advice = match self.first_that_helps(index, Vec::from_iter(remedy), command) {
            Some(advice) => Some(advice),
            // A refusal has its own reason. A line that only needs another moment has no obstacle.
            None if is_refused
                || self
                    .trial(index, &[CONTROL.to_owned()], command)
                    .is_success() =>
            {
                None
            }
            None => self.obstacle(index, &state, &Needs::of_request(action), command),
        };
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
        advice.into_iter().flatten().chain(response).collect()
    }

    fn is_failed(&self, statement: &Statement) -> bool {
        statement.command.span.contains(&self.span.start)
    }

    /// What keeps the cluster from doing what `goal` asks for. Without a remedy, `goal` fails in the place of the statement at `index`.
    fn obstacle(
        &self,
        index: usize,
        state: &ClusterState,
        needs: &Needs,
        goal: &Command,
    ) -> Option<Advice> {
        let mut remedies = Vec::from_iter(exited_nodes(state, needs));
        let voters: Vec<NodeId> = state.voters.difference(&state.up).copied().collect();
        remedies.extend(state.lost_quorum().map(|cause| Remedy {
            cause,
            commands: start(&voters),
            relevance: needs.lost_quorum(),
        }));
        let all = state.up.iter().chain(state.down.keys()).copied().collect();
        let earlier = self
            .scenario
            .all_statements()
            .into_iter()
            .take_while(|statement| !self.is_failed(statement));
        let faults = open_faults(earlier.map(|statement| &statement.command.value), &all);
        remedies.extend(faults.iter().map(|(faults, end)| {
            let faults = faults.iter().map(|fault| format!("`{fault}`"));
            let faults = faults.unique().collect_vec();
            let verb = if faults.len() == 1 { "is" } else { "are" };
            Remedy {
                cause: format!("{} {verb} still in effect", faults.join(" and ")),
                commands: vec![(*end).to_owned()],
                relevance: needs.open_fault(),
            }
        }));
        let down: Vec<NodeId> = state.down.keys().copied().collect();
        remedies.extend(
            self.replaced_voter(&down)
                .filter(|_| needs.is_about_cluster()),
        );
        remedies.extend(stopped_nodes(state, needs));
        self.first_that_helps(index, remedies, goal)
            .or_else(|| self.refusal().filter(|_| needs.is_about_cluster()))
    }

    /// The first remedy after which `goal` succeeds in a rerun, or else the first certain cause.
    fn first_that_helps(
        &self,
        index: usize,
        mut remedies: Vec<Remedy>,
        goal: &Command,
    ) -> Option<Advice> {
        remedies.retain(|remedy| remedy.relevance != Relevance::No);
        let helps = |remedy: &&Remedy| self.trial(index, &remedy.commands, goal).is_success();
        if let Some(remedy) = remedies.iter().find(helps) {
            let lines = join(
                remedy.commands.iter().map(|command| format!("`{command}`")),
                " and ",
            );
            let wait = if goal.client_action().is_some() {
                ""
            } else {
                ", and wait for the condition"
            };
            let fix = format!("add {lines} before this line{wait}. That was tried, and works");
            return Some(advice(&remedy.cause, Some(&fix)));
        }
        remedies
            .into_iter()
            .find(|remedy| remedy.relevance == Relevance::Certain)
            .map(|remedy| advice(&remedy.cause, None))
    }

    fn stalled_node(&self) -> Option<&StalledNode> {
        let mut stalled = self.outcome.stalled_nodes.iter();
        Some(&stalled.find(|(span, _)| span.start == self.span.start)?.1)
    }

    /// A voter with a new disk is an observer. Starting the nodes that are `down` would only hide that.
    fn replaced_voter(&self, down: &[NodeId]) -> Option<Remedy> {
        let error = self.stalled_node()?.last_error;
        let node = error.from;
        let starts = down.iter().map(|id| format!("start {id}"));
        let changes = ["remove-voter", "add-voter"].map(|verb| format!("admin {verb} {node}"));
        (error.error == Errors::INVALID_VOTER_KEY).then(|| Remedy {
            cause: format!("node {node} cannot vote, because the voter set has another directory id for it, and the voters that run are no majority"),
            commands: starts.chain([STABLE.to_owned()]).chain(changes).collect(),
            relevance: Relevance::Possible,
        })
    }

    fn refusal(&self) -> Option<Advice> {
        let stalled = self.stalled_node()?;
        let (node, error) = (stalled.node, stalled.last_error.error);
        if error == Errors::INCONSISTENT_CLUSTER_ID {
            let other = stalled.last_error.from;
            let cause = format!("node {node} has another cluster id than node {other}");
            let fix = "wipe the node that has the wrong id, and format it with that of the cluster";
            return Some(advice(&cause, Some(fix)));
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
        let cause = format!("{meaning}; see `kraftsim explain {}`", error.name());
        Some(advice(&cause, None))
    }
}

fn start(ids: &[NodeId]) -> Vec<String> {
    vec![format!("start {}", join(ids, " "))]
}

/// The nodes that have exited, as far as they can matter.
fn exited_nodes(state: &ClusterState, needs: &Needs) -> Option<Remedy> {
    let relevance = |id: &NodeId| {
        let is_missing_voter = state.voters.contains(id) && state.lost_quorum().is_some();
        let as_voter = is_missing_voter.then(|| needs.lost_quorum());
        needs.down_node(*id).max(as_voter.unwrap_or(Relevance::No))
    };
    let exited = state.exited.iter().copied().max_set_by_key(relevance);
    let first = exited.first()?;
    Some(Remedy {
        cause: format!(
            "{} exited without being stopped; node {first}: {}",
            nodes(&exited),
            state.down[first]
        ),
        commands: start(&exited),
        relevance: relevance(first),
    })
}

/// The nodes that were stopped or killed, as far as they can matter: each by itself, then those that are certain to, and then all.
fn stopped_nodes(state: &ClusterState, needs: &Needs) -> Vec<Remedy> {
    let relevance = |id: &NodeId| needs.down_node(*id);
    let matters = |id: &NodeId| !state.exited.contains(id) && relevance(id) != Relevance::No;
    let all: Vec<NodeId> = state.down.keys().copied().filter(matters).collect();
    let strongest = all.iter().copied().max_set_by_key(relevance);
    let remedy = |ids: Vec<NodeId>| {
        let verb = if ids.len() == 1 { "is" } else { "are" };
        Some(Remedy {
            relevance: ids.iter().map(relevance).min()?,
            cause: format!("{} {verb} down", nodes(&ids)),
            commands: start(&ids),
        })
    };
    let alone = strongest.iter().take(MAX_TRIED_ALONE).map(|id| vec![*id]);
    let groups = alone.chain([strongest.clone(), all]).unique();
    groups.filter_map(remedy).collect()
}

/// A feature level needs a release with that level on every node.
fn old_nodes(state: &ClusterState) -> Option<Remedy> {
    let newest = state.releases.values().max()?;
    let old: Vec<NodeId> = state
        .up
        .iter()
        .filter(|id| state.releases[id] < *newest)
        .copied()
        .collect();
    (!old.is_empty()).then(|| Remedy {
        cause: format!(
            "Kafka refuses this by design, as long as a release before {newest} runs on {}",
            nodes(&old)
        ),
        commands: vec![format!("roll {} to {newest}", join(&old, " "))],
        relevance: Relevance::Possible,
    })
}

/// Whether a command only waits or looks.
fn is_passive(command: &Command) -> bool {
    let waits = matches!(
        command,
        Command::Timing(Timing::RunFor(_) | Timing::RunUntil(..) | Timing::MarkLeader)
    );
    waits || command.as_assertion().is_some() || command.as_inspection().is_some()
}
