//! Builds a scenario of metadata changes, restarts and restores, and tracks which acknowledged changes are on each node's disk.

use std::collections::BTreeMap;

/// A change that the controller has acknowledged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Change {
    /// The index of the request in `History::lines`, which identifies the change.
    line: usize,
    pub(super) kind: Kind,
    /// The entity's new value; `None` if the entity was deleted or reset to its initial value.
    pub(super) value: Option<usize>,
}

/// The kind of a metadata entity. A history has only one entity of each kind, so that changes often conflict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    User,
    Acl,
    Quota,
    Config,
    Feature,
    Topic,
    TopicConfig,
    Broker,
    Assignment,
    Partitions,
    ProducerIds,
}

pub(super) const KINDS: [Kind; 11] = [
    Kind::User,
    Kind::Acl,
    Kind::Quota,
    Kind::Config,
    Kind::Feature,
    Kind::Topic,
    Kind::TopicConfig,
    Kind::Broker,
    Kind::Assignment,
    Kind::Partitions,
    Kind::ProducerIds,
];

pub(super) const FREQUENT_SNAPSHOTS: &str =
    "set metadata.log.max.record.bytes.between.snapshots 1000";
pub(super) const SHORT_RETENTION: &str =
    "set metadata.max.retention.bytes 1000\nset metadata.log.segment.ms 10000";

fn last_change(changes: &[Change], kind: Kind) -> Option<&Change> {
    changes.iter().rfind(|change| change.kind == kind)
}

#[derive(Debug, Default)]
pub(super) struct History {
    pub(super) lines: Vec<String>,
    /// The changes on the disk of each node.
    pub(super) disks: BTreeMap<i32, Vec<Change>>,
    backups: Vec<Vec<Change>>,
    /// A node that was stopped early, and misses later changes. It is never node 1, whose disk is the reference for current values.
    stopped: Option<i32>,
}

impl History {
    /// Formats and starts three controllers, and brokers 11 and 12 if `settings` declares brokers.
    pub(super) fn new(seed: u64, settings: &str, format_commands: &str) -> Self {
        let node_count = if settings.contains("brokers") { 5 } else { 3 };
        let nodes = [1, 2, 3, 11, 12].into_iter().take(node_count);
        let mut history = History {
            disks: nodes.map(|id| (id, Vec::new())).collect(),
            ..History::default()
        };
        // Avoid the seeds that `kraftsim rehearse` uses later, which would generate the same incarnation ids again.
        let seed = 1_000 + seed;
        history.add(format!(
            "version 5\nenvironment ideal\nseed {seed}\ncontrollers 1 2 3\n{settings}\n{format_commands}"
        ));
        history.start();
        history
    }

    pub(super) fn add(&mut self, line: impl Into<String>) {
        self.lines.push(line.into());
    }

    pub(super) fn start(&mut self) {
        self.add("start all\nrun 5s\nrun until quiet within 60s\nexpect running 1 2 3");
    }

    pub(super) fn restart(&mut self) {
        self.add("kill all");
        self.start();
    }

    /// Reformats `node`. The other voters elect a leader first, because a wiped node exits if they still report it as the leader.
    pub(super) fn replace_disk(&mut self, node: usize) {
        let others = ["2 3", "1 3", "1 2"][node - 1];
        self.add(format!("kill all\nformat {node} again\nstart {others}"));
        self.add("run until writable within 30s");
        self.start();
    }

    pub(super) fn stop_early(&mut self, node: i32) {
        self.add(format!(
            "kill {node}\nrun 5s\nrun until writable within 30s"
        ));
        self.stopped = Some(node);
    }

    pub(super) fn value(&self, kind: Kind) -> Option<usize> {
        last_change(&self.disks[&1], kind)?.value
    }

    /// Toggles the entity of this kind: creates or modifies it, or undoes that. Partition counts and producer ids only increase.
    pub(super) fn change(&mut self, kind: Kind) {
        let (line, old) = (self.lines.len(), self.value(kind));
        let count = old.unwrap_or(1) + 1;
        let (request, value): (&str, _) = match (kind, old) {
            (Kind::User, None) => ("set-credential alice SCRAM-SHA-256", Some(1)),
            (Kind::User, _) => ("delete-credential alice SCRAM-SHA-256", None),
            (Kind::Acl, None) => ("create-acl allow User:a read topic t", Some(line)),
            (Kind::Acl, _) => ("delete-acls principal User:a", None),
            (Kind::Quota, None) => (
                &format!("set-quota producer_byte_rate {line} for user a"),
                Some(line),
            ),
            (Kind::Quota, _) => ("delete-quota producer_byte_rate for user a", None),
            (Kind::Config, None) => (
                &format!("alter-config cluster set log.retention.ms {line}000000"),
                Some(line),
            ),
            (Kind::Config, _) => ("alter-config cluster delete log.retention.ms", None),
            (Kind::Feature, None) => ("downgrade-feature group.version 0", Some(1)),
            (Kind::Feature, _) => ("upgrade-feature group.version 1", None),
            (Kind::Topic, None) => ("create-topic events on 11 12", Some(line)),
            (Kind::Topic, _) => ("delete-topic events", None),
            (Kind::TopicConfig, None) => (
                &format!("set-topic-config orders flush.ms {line}"),
                Some(line),
            ),
            (Kind::TopicConfig, _) => ("alter-config topic orders delete flush.ms", None),
            (Kind::Broker, None) => ("register-broker 20", Some(1)),
            (Kind::Broker, _) => ("unregister-broker 20", None),
            (Kind::Assignment, None) => ("reassign orders 0 to 12 11", Some(1)),
            (Kind::Assignment, _) => ("reassign orders 0 to 11 12", None),
            (Kind::Partitions, _) => (
                &format!("create-partitions orders {count} on 11 12"),
                Some(count),
            ),
            (Kind::ProducerIds, _) => ("allocate-producer-ids 11", Some(count)),
        };
        self.add(format!("{request}\nrun 1s\nexpect response NONE"));
        for (node, changes) in &mut self.disks {
            if Some(*node) != self.stopped {
                changes.push(Change { line, kind, value });
            }
        }
    }

    /// Kills all nodes, saves their disks, and returns the number of the backup.
    pub(super) fn back_up(&mut self) -> usize {
        self.add("kill all");
        let number = self.backups.len();
        let saves = self
            .disks
            .keys()
            .map(|node| format!("back-up {node} as b{number}n{node}"));
        self.lines.extend(saves);
        self.backups.push(self.disks[&1].clone());
        number
    }

    pub(super) fn restore(&mut self, backup: usize, node: i32) {
        self.add(format!("restore b{backup}n{node} to {node}"));
        self.disks.insert(node, self.backups[backup].clone());
    }

    pub(super) fn restore_all(&mut self, backup: usize) {
        for node in self.nodes() {
            self.restore(backup, node);
        }
    }

    pub(super) fn nodes(&self) -> Vec<i32> {
        self.disks.keys().copied().collect()
    }

    /// The changes on the disk of `node` that are lost if the cluster continues with the disk of `leader`.
    pub(super) fn lost_changes(&self, node: i32, leader: i32) -> Vec<&Change> {
        let leader_changes = &self.disks[&leader];
        let last_changes = KINDS
            .iter()
            .filter_map(|kind| last_change(&self.disks[&node], *kind));
        let is_lost = |change: &&Change| {
            let value = last_change(leader_changes, change.kind).and_then(|change| change.value);
            match change.kind {
                Kind::Partitions | Kind::ProducerIds => value < change.value,
                _ => !leader_changes.contains(change) && value != change.value,
            }
        };
        last_changes.filter(is_lost).collect()
    }
}
