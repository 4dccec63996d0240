//! Facts about the logs and files of nodes.

use invariants::records;
use raft_log::batch::Batch;
use records::NodeId;
use records::metadata::MetadataRecord;
use scenario::Spanned;
use scenario::action::{FileRef, NodeSelector, Nodes};
use scenario::condition::{Count, OnNode};
use world::Machine;

use super::truth::{IS_DOWN, NO_HIGH_WATERMARK, NO_SUCH_NODE, NONE_RUNNING};
use super::{Reason, Truth, all, all_nodes, check_count};
use crate::observer::log_reader;
use crate::run::Run;

const NO_LEADER: Truth = Truth::Unknown("there is no leader");

fn selector_or_leader(on: &OnNode) -> NodeSelector {
    on.as_ref().map_or(NodeSelector::Leader, |on| on.value)
}

fn high_watermark(machine: &Machine) -> Result<i64, Truth> {
    let node = machine.process().ok_or(IS_DOWN)?;
    node.high_watermark().ok_or(NO_HIGH_WATERMARK)
}

/// Whether the last transaction marker in this batch is a `BeginTransactionRecord`; `None` if the batch has no marker.
fn begins_transaction(batch: &Batch) -> Option<bool> {
    if batch.is_control() {
        return None;
    }
    let markers = records(batch)
        .into_iter()
        .filter_map(|entry| match entry.record {
            MetadataRecord::BeginTransaction(_) => Some(true),
            MetadataRecord::EndTransaction(_) | MetadataRecord::AbortTransaction(_) => Some(false),
            _ => None,
        });
    markers.last()
}

/// The number of records of type `name` below offset `end` in the machine's on-disk log.
fn count_records(machine: &Machine, name: &str, end: i64) -> i64 {
    let batches = log_reader::log(machine);
    let data = batches
        .scan()
        .filter(|batch| batch.last_offset() < end && !batch.is_control());
    data.flat_map(|batch| records(&batch))
        .filter(|record| match record.as_opaque() {
            Some(opaque) => opaque.type_name == name,
            None => [record.record.name(), record.record.type_name()].contains(&name),
        })
        .count() as i64
}

impl Run {
    /// Checks a number on each selected node, or on the leader by default. An `Err` from `value_of` is the result for that node.
    fn check_count_on(
        &self,
        (label, count): (&str, Count),
        on: &OnNode,
        reason: &mut Reason,
        value_of: impl Fn(&Machine) -> Result<i64, Truth>,
    ) -> Truth {
        match self.machines_of(selector_or_leader(on)) {
            Some(machines) => all(machines, reason, |machine, reason| {
                check_count(label, count, value_of(machine), reason)
            }),
            None if on.is_none() => check_count(label, count, Err(NO_LEADER), reason),
            None => check_count(label, count, Err(NO_SUCH_NODE), reason),
        }
    }

    /// Checks the log end offset, which is read from disk if the node is down.
    pub(super) fn has_log_end(&self, count: Count, on: &OnNode, reason: &mut Reason) -> Truth {
        self.check_count_on(("log end", count), on, reason, |machine| {
            let end = machine.process().map(node::NodeView::log_end_offset);
            Ok(end.unwrap_or_else(|| log_reader::end_offset(machine)))
        })
    }

    pub(super) fn check_high_watermark(
        &self,
        count: Count,
        on: &OnNode,
        reason: &mut Reason,
    ) -> Truth {
        // For an explicitly named node that knows no high watermark, `at-least N` is false rather than unknown.
        let is_false_if_unknown = on.is_some() && matches!(count, Count::AtLeast(1..));
        let value_of = |machine: &Machine| match high_watermark(machine) {
            Err(NO_HIGH_WATERMARK) if is_false_if_unknown => Err(Truth::False),
            other => other,
        };
        self.check_count_on(("high watermark", count), on, reason, value_of)
    }

    pub(super) fn check_record_count(
        &self,
        name: &str,
        count: Count,
        on: &OnNode,
        reason: &mut Reason,
    ) -> Truth {
        self.check_count_on((name, count), on, reason, |machine| {
            if machine.down_reason().is_none() {
                return Ok(count_records(machine, name, high_watermark(machine)?));
            }
            // The high watermark was lost with the process, so any prefix of the log may be committed.
            let total = count_records(machine, name, i64::MAX);
            let is_decided = (0..total).all(|fewer| count.matches(fewer) == count.matches(total));
            if is_decided { Ok(total) } else { Err(IS_DOWN) }
        })
    }

    /// A node whose log prefix was deleted, if the deleted records could change the result of the `records` condition.
    pub(crate) fn node_with_deleted_log_prefix(
        &self,
        name: &str,
        count: Count,
        on: &OnNode,
    ) -> Option<NodeId> {
        let threshold = match count {
            Count::AtLeast(min) => min,
            Count::Exactly(max) | Count::AtMost(max) => max.saturating_add(1),
        };
        let is_inconclusive = |machine: &&Machine| {
            let first = log_reader::log(machine).first().map(Batch::base_offset);
            first.unwrap_or_else(|| log_reader::end_offset(machine)) > 0
                && count_records(machine, name, high_watermark(machine).unwrap_or(0)) < threshold
        };
        let mut machines = self.machines_of(selector_or_leader(on))?;
        machines.find(is_inconclusive).map(Machine::id)
    }

    /// Whether the log ends inside a transaction. Snapshots need no check, because none ends inside a transaction.
    pub(super) fn is_in_transaction(&self, on: &OnNode, reason: &mut Reason) -> Truth {
        let Some(machines) = self.machines_of(selector_or_leader(on)) else {
            reason.set("there is no such node");
            return NO_SUCH_NODE;
        };
        all_nodes(machines, reason, |machine, reason| {
            let last = log_reader::log(machine)
                .without_no_ops()
                .rev()
                .find_map(begins_transaction);
            let is_inside = last == Some(true);
            let position = if is_inside { "inside" } else { "outside" };
            reason.describe(|| format!("the log ends {position} a transaction"));
            is_inside.into()
        })
    }

    pub(super) fn check_fetched_snapshot(
        &self,
        nodes: Option<&Nodes>,
        reason: &mut Reason,
    ) -> Truth {
        let has_fetched = |node: node::NodeView<'_>| node.fetched_snapshot().is_some();
        if let Some(nodes) = nodes {
            return self.check_each(nodes, reason, |_, machine, reason| {
                reason.set("no process has fetched a snapshot there");
                machine
                    .process()
                    .map_or(IS_DOWN, |node| has_fetched(node).into())
            });
        }
        let any_fetched = self.processes().map(has_fetched).max();
        let article = if any_fetched == Some(true) { "a" } else { "no" };
        reason.describe(|| format!("{article} process has fetched a snapshot"));
        any_fetched.map_or(NONE_RUNNING, Truth::from)
    }

    pub(super) fn has_file(&self, file: &Spanned<FileRef>, reason: &mut Reason) -> Truth {
        let Some(machines) = self.machines_of(file.value.node) else {
            reason.set("there is no such node");
            return NO_SUCH_NODE;
        };
        all(machines, reason, |machine, reason| {
            let path = disk::path::join(machine.metadata_dir(), &file.value.path);
            let exists = machine.disk().has_entry(&path);
            let negation = if exists { "" } else { "not " };
            reason.describe(|| format!("it is {negation}there"));
            exists.into()
        })
    }
}
