//! Describes where the input metadata logs diverge, and which of them are behind.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use engine::describe::nodes;
use raft_log::batch::Batch;
use records::NodeId;

use super::inventory::{Inventory, Relation, StoredLog};
use super::loss::changes_state;
use crate::lists::agreeing;

impl Inventory {
    /// Describes how the input logs differ, one sentence per difference. The result is empty if they differ only in records that every
    /// start writes again.
    pub fn differences(&self) -> Vec<String> {
        let Some(longest) = self
            .logs_in_use()
            .max_by_key(|log| (content_end(log), Reverse(log.node)))
        else {
            return Vec::new();
        };
        let mut differences = Vec::new();
        let mut up_to_date = vec![longest.node];
        let mut behind: BTreeMap<i64, Vec<NodeId>> = BTreeMap::new();
        for log in self.logs_in_use().filter(|log| log.node != longest.node) {
            let relation = Relation::of(log, longest);
            let common_end = relation.fork.unwrap_or(log.end);
            let snapshot_fork = relation.fork.filter(|_| relation.is_forked_in_snapshot());
            if let Some(offset) = snapshot_fork.or_else(|| self.first_state_change(log, common_end))
            {
                let both = nodes(&[longest.node, log.node]);
                let location = snapshot_fork.map_or("at", |_| "at or before");
                differences.push(format!(
                    "the logs of {both} diverge {location} offset {offset}"
                ));
            } else if self.first_state_change(longest, common_end).is_some() {
                // A broker cannot be elected, and fetches the records that it lacks.
                if log.is_controller {
                    behind.entry(common_end).or_default().push(log.node);
                }
            } else {
                up_to_date.push(log.node);
            }
        }
        let last = content_end(longest) - 1;
        for (end, ids) in &behind {
            let (behind_nodes, verb) = (nodes(ids), agreeing(ids.len(), "is", "are"));
            let mut unused_logs = self.sources().iter().filter(|log| !log.is_configured);
            let location = if behind.keys().any(|other| other > end)
                || unused_logs.any(|log| log.end > *end)
            {
                format!(
                    "are not in {}",
                    agreeing(ids.len(), "its log", "their logs")
                )
            } else {
                format!("are only in the log of {}", nodes(&up_to_date))
            };
            differences.push(format!(
                "{behind_nodes} {verb} behind: offsets {end} to {last} {location}"
            ));
        }
        differences
    }

    /// The nodes whose logs lack records of the most up-to-date log.
    pub fn behind(&self) -> Vec<NodeId> {
        let Some(newest) = self.logs_in_use().max_by_key(|log| log.position()) else {
            return Vec::new();
        };
        let is_behind = |log: &&StoredLog| {
            self.first_state_change(newest, Relation::of(log, newest).fork.unwrap_or(log.end))
                .is_some()
        };
        self.logs_in_use()
            .filter(is_behind)
            .map(|log| log.node)
            .collect()
    }

    /// The offset of the first possibly committed state change at or after `from`. Returns `from` if only a snapshot covers that offset.
    fn first_state_change(&self, log: &StoredLog, from: i64) -> Option<i64> {
        if from < log.start() {
            return Some(from);
        }
        let mut tail = log.batches.range(from..);
        let change = tail.find(|(_, batch)| changes_state(batch) && !self.uncommitted.has(batch));
        change.map(|(offset, _)| *offset)
    }
}

/// The offset after the last record that is not a no-op.
fn content_end(log: &StoredLog) -> i64 {
    log.batches
        .values()
        .next_back()
        .map_or(log.start(), Batch::next_offset)
}
