//! Checks that a command names only nodes and zones that are declared above it.

use itertools::Itertools;
use records::NodeId;

use super::{CheckResult, Checker, reject};
use crate::action::{ClientAction, NodeName, NodeSelector};
use crate::{Command, Spanned, parse_command};

impl Checker {
    /// The names that `let` has given so far.
    pub fn node_names(&self) -> &[NodeName] {
        &self.node_names
    }

    pub(super) fn check_selectors(&self, command: &Command) -> CheckResult {
        // These requests may refer to a controller that is not simulated.
        let items = command.client_action().map_or(&[][..], ClientAction::items);
        let may_be_foreign = command.deferred().is_none()
            && items.iter().any(|item| {
                matches!(
                    item,
                    ClientAction::RemoveVoter { .. } | ClientAction::UnregisterController(_)
                )
            });
        command
            .selectors()
            .into_iter()
            .try_for_each(|Spanned { value, span }| match value {
                NodeSelector::Number(id) if !may_be_foreign => {
                    self.check_node_id(&Spanned::new(id, span))
                }
                NodeSelector::Zone(name) => self.check_zone(name, &span),
                NodeSelector::Named(name) if !self.node_names.contains(&name) => {
                    let hint = format!("write a line such as `let {name} = follower` above it");
                    reject(
                        &span,
                        format!("no node has the name `{name}` before this line"),
                        &hint,
                    )
                }
                _ => Ok(()),
            })
    }

    pub(super) fn check_node_id(&self, node: &Spanned<NodeId>) -> CheckResult {
        if self.node_ids.contains(&node.value) {
            return Ok(());
        }
        let hint = if self.node_ids.is_empty() {
            "declare the nodes first, as in `controllers 1 2 3`"
        } else {
            &format!("it has {}", self.node_ids.iter().format(" "))
        };
        let message = format!("there is no node {node} in this scenario");
        reject(&node.span, message, hint)
    }

    pub(super) fn declare_name(&mut self, name: &Spanned<NodeName>) -> CheckResult {
        // After `when`, a command can follow a list of nodes.
        let word = name.to_string();
        if !parse_command(&word).is_err_and(|problem| problem.span == (0..word.len())) {
            let message = format!("`{name}` begins a command, so it cannot be the name of a node");
            return reject(&name.span, message, "choose another name");
        }
        self.node_names.push(name.value);
        Ok(())
    }
}
