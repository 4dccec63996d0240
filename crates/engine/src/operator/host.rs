//! [`Host`]: the side of a caller that executes an operator's decisions.

use determinism::Time;
use records::NodeId;
use scenario::{Action, Condition};

use crate::run::Run;

/// Performs actions and waits in a run, and records them as its caller needs: in a transcript, or as a scenario.
pub trait Host {
    /// What ends an operation early, such as bad input or a violation.
    type Error;

    fn run(&self) -> &Run;

    fn run_mut(&mut self) -> &mut Run;

    fn perform(&mut self, action: Action) -> Result<(), Self::Error>;

    /// Lets time pass until the condition holds, and returns whether it does. The host decides whether a timeout is a failure.
    fn wait(
        &mut self,
        condition: &Condition,
        timeout: Time,
        purpose: Purpose,
    ) -> Result<bool, Self::Error>;

    fn sleep(&mut self, length: Time) -> Result<(), Self::Error>;

    /// Lets the host take over the turn of a node that is not an ordinary process. Returns whether the roll can go on, or `None` to
    /// leave the node to the operator.
    fn roll_node(&mut self, _id: NodeId) -> Result<Option<bool>, Self::Error> {
        Ok(None)
    }

    /// Lets the host add work of its own to an operation.
    fn reach(&mut self, _moment: Moment<'_>) -> Result<(), Self::Error> {
        Ok(())
    }
}

/// What a wait is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The operator goes on after a timeout.
    Optional,
    Shutdown,
    /// The quorum commits a write.
    Quorum,
    /// A node has come back.
    CatchUp,
    /// Brokers are unfenced or in sync.
    Brokers,
    /// The whole cluster has finished reacting.
    Settling,
    Response,
}

/// A point within an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment<'a> {
    /// It is this node's turn in a roll.
    BeforeRestart(NodeId),
    /// These nodes are about to be stopped, if they run.
    BeforeStop(&'a [NodeId]),
    /// A roll has stopped this node, and is about to start it.
    WhileDown(NodeId),
    /// This node is down, and its disk is about to be erased.
    BeforeReformat(NodeId),
}
