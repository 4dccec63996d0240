//! Constructors for the scenario commands that generated runs use.

use quorum_controller::request::Execution;
use records::NodeId;
use scenario::action::{ClientAction, Declaration, NodeSelector, UpgradeType};
use scenario::{Action, Command, Spanned, parse_command};

/// Selects one node by its id.
pub fn selector(id: NodeId) -> Spanned<NodeSelector> {
    Spanned::unspanned(NodeSelector::Number(id))
}

/// Builds a declaration that sets a line of `server.properties` on `node`, or on all nodes if it is `None`.
pub fn set_config(node: Option<NodeId>, key: &str, value: &str) -> Declaration {
    Declaration::Set {
        node: node.map(Spanned::unspanned),
        key: Spanned::unspanned(key.to_owned()),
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
        feature: Spanned::unspanned(feature.to_owned()),
        level: Spanned::unspanned(level.to_owned()),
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
