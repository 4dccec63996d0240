//! Constructors for the scenario commands that generated runs use.

use std::ops::Range;

use determinism::{Rng, Time};
use quorum_controller::request::Execution;
use records::NodeId;
use scenario::action::{
    ClientAction, Declaration, FileRef, LinkEnds, NetworkAction, NodeSelector, Nodes,
    ProcessAction, UpgradeType,
};
use scenario::{Action, Command, Spanned, parse_command};

/// The random draws that generated runs need, beyond those of [`Rng`].
pub trait Draw {
    /// A random one of `choices`, which must not be empty.
    fn choose<T: Copy>(&mut self, choices: &[T]) -> T;

    /// A time in this range of milliseconds.
    fn millis(&mut self, range: Range<u64>) -> Time;
}

impl Draw for Rng {
    fn choose<T: Copy>(&mut self, choices: &[T]) -> T {
        *self.pick(choices).expect("no list of choices is empty")
    }

    fn millis(&mut self, range: Range<u64>) -> Time {
        Time::from_millis(self.range(range.start, range.end))
    }
}

/// Kills the process of a node.
pub fn crash(id: NodeId) -> ProcessAction {
    ProcessAction::Crash(Nodes::single(id))
}

/// A clean shutdown, with the default time limit.
pub(crate) fn stop(id: NodeId) -> ProcessAction {
    ProcessAction::Stop(Nodes::single(id), None)
}

pub(crate) fn isolate(id: NodeId) -> NetworkAction {
    NetworkAction::Isolate(Nodes::single(id))
}

pub(crate) fn link(from: NodeId, to: NodeId) -> LinkEnds {
    let (from, to) = (selector(from), selector(to));
    LinkEnds { from, to }
}

/// A file below the metadata log directory of a node.
pub(crate) fn file_on(id: NodeId, path: String) -> Spanned<FileRef> {
    let node = NodeSelector::Number(id);
    Spanned::unspanned(FileRef { node, path })
}

/// Selects one node by its id.
pub fn selector(id: NodeId) -> Spanned<NodeSelector> {
    Spanned::unspanned(NodeSelector::Number(id))
}

/// Builds a declaration that sets a line of `server.properties` on `node`, or on all nodes if it is `None`.
pub fn set_config(node: Option<NodeId>, key: &str, value: &str) -> Declaration {
    Declaration::Set {
        node: node.map(selector),
        key: key.into(),
        value: value.to_owned(),
    }
}

/// The request of `kafka-features` for one feature.
pub fn update_feature(
    feature: &str,
    level: &str,
    change: UpgradeType,
    execution: Execution,
) -> ClientAction {
    ClientAction::UpdateFeature {
        feature: feature.into(),
        level: level.into(),
        change,
        execution,
    }
}

/// Parses a built-in scenario line. Panics if the line is not an action.
pub fn parse_action(line: &str) -> Action {
    match parse_command(line) {
        Ok(Command::Action(action)) => action,
        other => unreachable!("`{line}` must be an action, but is {other:?}"),
    }
}

/// Draws whether a request is only validated, which one in `one_in` is.
pub(crate) fn random_execution(rng: &mut Rng, one_in: u64) -> Execution {
    if rng.chance(1, one_in) {
        Execution::ValidateOnly
    } else {
        Execution::Apply
    }
}
