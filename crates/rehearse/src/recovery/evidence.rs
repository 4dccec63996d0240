//! Filters out the recovery procedures that depend on partition log end offsets which could not be read from the input.
//!
//! Without segments, a replica's log end is estimated from its checkpoint files. The simulation uses the same estimate, and so could accept
//! a procedure that makes a real cluster truncate acknowledged messages.

use std::collections::{BTreeMap, BTreeSet};

use config::meta_properties;
use disk::path;
use raft_log::offset_checkpoint;
use records::NodeId;

use super::rejection::Rejection;
use super::schedule::Schedule;
use super::search::VerifiedProcedure;
use super::step::ProcedureStep;
use crate::diagnose::{ProcedureKind, Trial};
use crate::lists::grouped;
use crate::messages::{Placement, UnknownReason};
use crate::plan::{Edit, PlannedNode};
use crate::verdict::{Inputs, named_brokers};

type PartitionsByNode = BTreeMap<NodeId, BTreeSet<String>>;

/// The replicas because of which procedures are withheld.
pub(super) struct Obstacles {
    /// Their log end offsets are not in the input.
    pub(super) unread: PartitionsByNode,
    /// Their files are in the input, and are damaged or unreadable.
    pub(super) damaged: PartitionsByNode,
}

/// Removes each procedure that affects a partition with an unknown log end offset, or lets a damaged replica stand for election. This
/// runs after the search has chosen the least destructive procedures, so that a withheld procedure is not replaced by a worse one.
pub(super) fn remove_unverifiable(
    inputs: &Inputs,
    baseline: &Trial,
    procedures: &mut Vec<VerifiedProcedure>,
) -> (Obstacles, Vec<(VerifiedProcedure, Rejection)>) {
    let (partitions, mut unread) = (&inputs.inventory.partitions, Vec::new());
    let mut removed = Vec::new();
    if procedures.is_empty() {
        // A wrong estimate may also be the reason why no procedure prevented the loss.
        let losses = baseline.messages.losses.iter();
        let lossy: BTreeSet<&str> = losses.map(|loss| &*loss.partition).collect();
        unread = partitions.unread_replicas(&Placement::of(&inputs.plans[0]), |name, _| {
            lossy.contains(name)
        });
    }
    if partitions.is_voter_missing {
        // A voter is not in the input. Newly formatted voters could outvote it, although it may have the only copy of a committed record.
        let is_broker_only =
            |id: &NodeId| inputs.has_node(*id) && !inputs.plans[0].has_controller(*id);
        let is_unsafe = |edit: &Edit| {
            matches!(edit, Edit::Format(_))
                && (inputs.inventory.is_new_cluster() || !edit.nodes().iter().all(is_broker_only))
        };
        let formatting = procedures.extract_if(.., |verified| {
            verified.procedure.edits.iter().any(is_unsafe)
        });
        removed.extend(formatting.map(|verified| (verified, Rejection::SecondQuorum)));
    }
    let mut damaged = Vec::new();
    let unverifiable = procedures.extract_if(.., |verified| {
        let schedule = &verified.schedule;
        let affected = AffectedPartitions::new(schedule);
        let mut missing = partitions.unread_replicas(&schedule.placement, |name, node| {
            affected.includes(name, node)
        });
        // An unclean election picks the first live replica, and the log of a replica that is not in the input is unknown.
        missing.extend(partitions.absent_replicas(&schedule.placement, &affected.elected));
        // After a reformat of the cluster, there is no ISR.
        let mut starts = partitions.unsafe_starts(&schedule.placement, &schedule.stages);
        starts.retain(|_| verified.kind() != ProcedureKind::Reformat);
        let is_verifiable = missing.is_empty() && starts.is_empty();
        unread.extend(missing);
        for start in starts {
            let replica = (start.node, start.partition);
            if start.is_damaged {
                damaged.push(replica);
            } else {
                unread.push(replica);
            }
        }
        !is_verifiable
    });
    removed.extend(unverifiable.map(|verified| (verified, Rejection::Unverifiable)));
    // Another collection of a stopped node would show no more than this one.
    let unreadable = partitions.unreadable_replicas();
    let is_final = |replica: &&(NodeId, String)| {
        unreadable.contains(replica) || inputs.inventory.stopped.contains(&replica.0)
    };
    damaged.extend(unread.iter().filter(is_final).cloned());
    let obstacles = Obstacles {
        unread: grouped(unread),
        damaged: grouped(damaged),
    };
    (obstacles, removed)
}

/// What the operator must check first. This includes the brokers outside the input, whose damaged replicas could be elected.
pub(super) fn precondition(
    verified: &VerifiedProcedure,
    baseline: &Trial,
    has_expiring_messages: bool,
) -> Option<String> {
    let unknown = verified.trial.messages.unknown.iter();
    let absent = unknown.filter(|replica| {
        replica.reason == UnknownReason::BrokerNotGiven && !baseline.always_has_leader()
    });
    let brokers: BTreeSet<NodeId> = absent.map(|replica| replica.node).collect();
    let mut conditions = Vec::from_iter(verified.procedure.only_if.clone());
    if !brokers.is_empty() {
        let brokers = named_brokers(&Vec::from_iter(brokers));
        conditions.push(format!(
            "the partitions of {brokers} (not given) are undamaged, or stay offline"
        ));
    }
    let mut losses = verified.trial.messages.losses.iter();
    if losses.any(crate::MessageLoss::may_be_in_unloaded_copy) {
        let text = "the files that Kafka does not load cannot restore the lost messages";
        conditions.push(text.to_owned());
    }
    if has_expiring_messages {
        conditions.push("retention may delete messages, or you raise it first".to_owned());
    }
    (!conditions.is_empty()).then(|| conditions.join(", and "))
}

/// The partitions whose leaders or files a procedure changes. A repair of the metadata log alone affects none, but it still starts
/// brokers, which `Partitions::unsafe_starts` checks.
#[derive(Default)]
struct AffectedPartitions {
    /// All partitions of these nodes: they start late, or their log directories change as a whole.
    nodes: BTreeSet<NodeId>,
    elected: BTreeSet<String>,
    /// The names of the changed files and folders directly in a log directory. `orders-0.bak` counts as a change to `orders-0`.
    entries: BTreeSet<String>,
}

impl AffectedPartitions {
    fn new(schedule: &Schedule) -> Self {
        let (plan, mut affected) = (&schedule.plan, AffectedPartitions::default());
        affected.nodes.extend(schedule.delayed_brokers(0));
        for step in &schedule.steps {
            if let ProcedureStep::Elect(partitions) = step {
                let names = partitions
                    .iter()
                    .map(|(topic, index)| format!("{topic}-{index}"));
                affected.elected.extend(names);
            }
        }
        for node in &plan.nodes {
            let id = node.id();
            let edited = plan.edited_config(node);
            if edited.is_none_or(|config| config.server().log_dirs != node.server().log_dirs) {
                affected.nodes.insert(id);
            }
            for edit in plan.edits.iter().filter(|edit| edit.nodes().contains(&id)) {
                affected.add_edit(node, edit);
            }
        }
        affected
    }

    fn add_edit(&mut self, node: &PlannedNode, edit: &Edit) {
        match edit {
            Edit::StartLast(id) | Edit::KeepStopped(id) => {
                self.nodes.insert(*id);
            }
            Edit::Put { file, .. } | Edit::Remove { file, .. } => self.add_path(node, file),
            Edit::Move { from, to, .. } => {
                self.add_path(node, from);
                self.add_path(node, to);
            }
            Edit::Format(_) => {
                let is_formatted = |dir: &String| {
                    node.disk
                        .has_entry(&path::join(dir, meta_properties::FILE_NAME))
                };
                if !node.server().log_dirs.iter().all(is_formatted) {
                    self.nodes.insert(node.id());
                }
            }
            Edit::Set { .. } | Edit::CopyLog { .. } => {}
        }
    }

    fn add_path(&mut self, node: &PlannedNode, changed: &str) {
        let (dirs, changed) = (&node.server().log_dirs, path::clean(changed));
        let is_entry = |entry: &&str| {
            dirs.iter()
                .any(|dir| path::clean(dir) == path::parent(entry))
        };
        for entry in [&changed, path::parent(&changed)]
            .into_iter()
            .filter(is_entry)
        {
            let name = path::file_name(entry);
            if name == meta_properties::FILE_NAME || offset_checkpoint::FILE_NAMES.contains(&name) {
                self.nodes.insert(node.id());
            } else if !world::is_metadata_log(name) {
                self.entries.insert(name.to_owned());
            }
        }
    }

    fn includes(&self, partition: &str, node: NodeId) -> bool {
        self.nodes.contains(&node)
            || self.elected.contains(partition)
            || self.entries.iter().any(|entry| entry.contains(partition))
    }
}
