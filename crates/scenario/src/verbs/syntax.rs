//! The part of the syntax tree that is recursive: a command can contain commands and lines.

use determinism::Time;
use releases::Release;

use super::assertion::{Assertion, ElseInvariant};
use super::inspection::Inspection;
use crate::action::{ClientAction, Declaration, NodeSelector, Nodes};
use crate::{Action, Condition, Spanned};

/// One command of the language.
#[derive(Clone, Debug, PartialEq, Eq, strum::Display)]
pub enum Command {
    /// Configures the simulated cluster.
    #[strum(transparent)]
    Declaration(Declaration),
    /// Changes the cluster instantaneously.
    #[strum(transparent)]
    Action(Action),
    /// Advances simulated time, or schedules another command.
    #[strum(transparent)]
    Timing(Timing),
    /// Prints cluster state.
    #[strum(transparent)]
    Inspection(Inspection),
    /// Checks the cluster, as `expect` and `never` do.
    #[strum(transparent)]
    Assertion(Assertion),
}

/// A command that advances simulated time, or schedules another command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Timing {
    /// `run 5s`: advances simulated time by this much.
    RunFor(Time),
    /// `run until CONDITION within 10s [else ID]`
    RunUntil(Condition, Time, ElseInvariant),
    /// `run while CONDITION for 10s [else ID]`: the condition must hold during the whole time.
    RunWhile(Condition, Time, ElseInvariant),
    /// `at 3.2s COMMAND`: executes the command at this simulated time, after all events up to it.
    At(Time, Box<Command>),
    /// `after step 40 COMMAND`: executes the command directly after this step. Each event and each action is a step.
    After(u32, Box<Command>),
    /// `when CONDITION COMMAND`: executes the command once, the first time that the condition holds.
    When(Condition, Box<Command>),
    /// `repeat 3`: executes the lines up to the matching `end` this many times.
    Repeat(u32, Vec<ScenarioLine>),
    /// `restart NODES [on RELEASE]`: a clean stop and a start.
    Restart(Nodes, Option<Release>),
    /// `upgrade NODES to RELEASE`: like `restart` on another release, but also starts a node that is down.
    Upgrade(Nodes, Release),
    /// `write PATH [uncommitted]`: appends the record batches from `PATH` to the log, one at a time.
    Write {
        path: Spanned<String>,
        until: WriteUntil,
    },
    Roll(Roll),
    /// `mark-leader`: records the leader and the epoch that the condition `leader-unchanged` compares with.
    MarkLeader,
    /// `admin REQUEST`: sends the request as Kafka's admin client does, with retries, and waits for its result.
    Admin(ClientAction),
    /// `make-leader NODE [within TIME]`: holds the other voters back until this one has won an election.
    MakeLeader(Spanned<NodeSelector>, Time),
}

/// `roll [NODES] [leader-last] [to RELEASE] [until CONDITION]`: restarts one node after the other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Roll {
    pub nodes: Nodes,
    /// Whether the order is followers, leader, brokers, instead of the written one.
    pub is_leader_last: bool,
    pub release: Option<Release>,
    /// What to wait for after each node, instead of the ISRs.
    pub until: Option<Condition>,
}

/// The state that each batch must reach before `write` appends the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteUntil {
    Committed,
    /// `uncommitted`: the batch is in the leader's own log.
    Logged,
}

/// A line of a scenario. A statement includes its output lines, and the body of a `repeat`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "most lines are statements")]
pub enum ScenarioLine {
    Blank,
    /// A comment without its `#`.
    Comment(String),
    Statement(Statement),
}

/// A command with its comment and its expected output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    pub command: Spanned<Command>,
    /// The text after `#` on the same line.
    pub comment: Option<String>,
    /// The expected output lines, without their `|` prefix. If there are none, the span is the insertion point.
    pub expected: Spanned<Vec<String>>,
    /// The expected outcome, set by a `try` or `refused` prefix. The span ends where the command begins.
    pub demand: Spanned<ExpectedOutcome>,
}

impl Statement {
    /// The outcome that the `try` or `refused` prefix, or its absence, expects.
    pub fn expected_outcome(&self) -> ExpectedOutcome {
        self.demand.value
    }
}

/// The expected outcome of a statement's command.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum ExpectedOutcome {
    /// The command must take effect.
    #[default]
    Effect,
    /// `try COMMAND`: the command may be rejected or have no effect.
    Any,
    /// `refused COMMAND`: the storage tool, the starting node or the controller must refuse it.
    Refusal,
}

impl ExpectedOutcome {
    /// The keyword followed by a space; empty for the default.
    pub fn prefix(self) -> &'static str {
        match self {
            ExpectedOutcome::Effect => "",
            ExpectedOutcome::Any => "try ",
            ExpectedOutcome::Refusal => "refused ",
        }
    }
}
