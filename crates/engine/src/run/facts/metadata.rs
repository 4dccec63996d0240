//! Facts about the metadata images of nodes, and about controller activations.

use invariants::SourceKind;
use node::NodeView;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use scenario::condition::{Count, OnNode};

use super::truth::{IS_DOWN, NO_SUCH_NODE, NONE_RUNNING};
use super::{Reason, Truth, all_nodes, check_count};
use crate::describe::version_name;
use crate::observer::ActivationRow;
use crate::run::Run;

impl Run {
    /// Checks the selected nodes, or all running nodes if there is no selector. The result is unknown for a node that is down.
    pub(super) fn check_processes(
        &self,
        on: &OnNode,
        reason: &mut Reason,
        check: impl Fn(NodeView<'_>, &mut Reason) -> Truth,
    ) -> Truth {
        let machines = self.machines().filter(|machine| match on {
            Some(on) => self.selector_matches(on.value, machine.id()),
            None => machine.process().is_some(),
        });
        let mut machines = machines.peekable();
        if machines.peek().is_none() {
            reason.set("no such node runs");
            return on.as_ref().map_or(NONE_RUNNING, |_| NO_SUCH_NODE);
        }
        all_nodes(machines, reason, |machine, reason| {
            reason.set("it is down");
            machine
                .process()
                .map_or(IS_DOWN, |node| check(node, reason))
        })
    }

    pub(super) fn check_metadata_version(
        &self,
        expected: Option<&str>,
        on: &OnNode,
        reason: &mut Reason,
    ) -> Truth {
        self.check_processes(on, reason, |node, reason| {
            let name = node.image().features().metadata_version().map(version_name);
            let holds = name
                .as_deref()
                .is_some_and(|name| expected.is_none_or(|expected| expected == name));
            reason.describe(|| name.unwrap_or_else(|| "no metadata.version".to_owned()));
            holds.into()
        })
    }

    pub(super) fn check_feature_level(
        &self,
        name: &str,
        level: i16,
        on: &OnNode,
        reason: &mut Reason,
    ) -> Truth {
        self.check_processes(on, reason, |node, reason| {
            let features = node.image().features();
            // The image does not store kraft.version and metadata.version as ordinary features.
            let actual = match name {
                KRAFT_VERSION => node.kraft_version(),
                METADATA_VERSION => features.metadata_version().map_or(0, |version| version.0),
                _ => features.level(name),
            };
            reason.describe(|| format!("{name} {actual}"));
            match features.metadata_version() {
                Some(_) => (actual == level).into(),
                None => {
                    Truth::Unknown("the node has loaded no metadata.version, and so no feature")
                }
            }
        })
    }

    /// The last activation on the selected nodes, or on any node if there is no selector.
    fn last_activation(&self, on: &OnNode) -> Result<&ActivationRow, Truth> {
        let mut rows = self.observer.activations().iter();
        let last = rows.rfind(|row| {
            on.as_ref()
                .is_none_or(|on| self.selector_matches(on.value, row.node))
        });
        last.ok_or(Truth::Unknown("there was no activation"))
    }

    /// Whether the last activation took its bootstrap records from the `expected` source.
    pub(super) fn check_bootstrap_source(
        &self,
        expected: SourceKind,
        on: &OnNode,
        reason: &mut Reason,
    ) -> Truth {
        let last = self.last_activation(on);
        reason.describe(|| match last {
            Ok(row) => format!("the source is {}", row.source),
            Err(_) => "there was no activation".to_owned(),
        });
        last.map_or_else(|unknown| unknown, |row| (row.source == expected).into())
    }

    pub(super) fn check_bootstrap_records(
        &self,
        count: Count,
        on: &OnNode,
        reason: &mut Reason,
    ) -> Truth {
        let last = self.last_activation(on);
        let actual = last.map(|row| row.bootstrap_records as i64);
        check_count("bootstrap records", count, actual, reason)
    }
}
