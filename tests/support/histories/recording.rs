//! Reads a recorded cluster history, and classifies the batches that each action wrote.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use invariants::{Symptom, Violation};
use records::NodeId;
use serde::Deserialize as _;
use serde_json::Value;

use crate::recorded::histories::{Operation, Outcome, RecordedAction, SavedFile, Spec};
use crate::recorded::{self, Batch, ReadError};

/// A cluster history: the actions, and the results of real Kafka.
#[derive(Clone, Debug)]
pub struct Recording {
    pub folder: PathBuf,
    /// The requested cluster and actions.
    pub spec: Spec,
    /// The results. Each batch belongs to the action that wrote it.
    pub outcome: Outcome,
    /// The raw `result.json`, from which the `write` commands of scenarios take their batches.
    pub file: Value,
}

/// An effect of an action on the metadata log.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum LogEffect<'a> {
    /// A leader begins its epoch.
    NewLeader(NodeId, &'a Batch),
    /// Any other batch that the Raft layer or a controller writes on its own.
    Generated(&'a Batch),
    /// Batches that the replay copies from the recording: (action number, first offset, last offset).
    Injected(u64, i64, i64),
}

impl LogEffect<'_> {
    pub(super) fn is_election(&self) -> bool {
        matches!(self, LogEffect::NewLeader(..))
    }
}

impl Recording {
    pub fn read(folder: &Path) -> Result<Self, ReadError> {
        let path = folder.join("result.json");
        let file: Value = recorded::read(&path)?;
        let outcome = Outcome::deserialize(&file);
        let mut outcome = outcome.map_err(|error| ReadError::Json { path, error })?;
        reassign_late_batches(&mut outcome);
        Ok(Recording {
            folder: folder.to_path_buf(),
            spec: recorded::read(&folder.join("spec.json"))?,
            outcome,
            file,
        })
    }

    pub fn id(&self) -> &str {
        &self.spec.id
    }

    pub fn actions(&self) -> &[RecordedAction] {
        &self.outcome.actions
    }

    /// The initial voters.
    pub fn voters(&self) -> Vec<NodeId> {
        (1..=self.spec.controllers).map(NodeId).collect()
    }

    /// The controllers that are not initial voters.
    pub fn extra_controllers(&self) -> Vec<NodeId> {
        let ids = self.spec.extra_controllers.iter();
        ids.copied().map(NodeId).collect()
    }

    pub fn controllers(&self) -> Vec<NodeId> {
        [self.voters(), self.extra_controllers()].concat()
    }

    pub fn brokers(&self) -> Vec<NodeId> {
        (11..).take(self.spec.brokers).map(NodeId).collect()
    }

    /// The Kafka release of actions that specify none.
    pub fn version(&self) -> &str {
        &self.spec.version
    }

    /// The value of a port placeholder, such as `<port-1>`.
    pub fn port(&self, name: &str) -> Option<u16> {
        self.outcome.placeholders.ports.get(name).copied()
    }
}

/// Moves the batches that a leader wrote just before it stopped to the action in which it was lost. The recorder reads only the
/// current leader's log, so it lists these batches under the later action that elects a new leader.
fn reassign_late_batches(outcome: &mut Outcome) {
    let actions = &mut outcome.actions;
    for index in 1..actions.len() {
        let is_start = matches!(actions[index].action.operation, Operation::Start(_));
        if !is_start || actions[index - 1].leader.is_some() {
            continue;
        }
        let has_leader = |entry: &RecordedAction| entry.leader.is_some();
        let Some(last_with_leader) = actions[..index].iter().rposition(has_leader) else {
            continue;
        };
        let leader_loss_index = last_with_leader + 1;
        let saved_epoch = newest_epoch(&outcome.directories, &actions[leader_loss_index..index]);
        let records = &actions[index].records;
        let late_count = records
            .iter()
            .take_while(|batch| !batch.control || batch.epoch <= saved_epoch)
            .count();
        if late_count == records.len() {
            continue;
        }
        let number = actions[index].number;
        let late: Vec<Batch> = actions[index].records.drain(..late_count).collect();
        actions[leader_loss_index]
            .records
            .extend(late.into_iter().map(|batch| Batch {
                found_in_action: Some(number),
                ..batch
            }));
    }
}

/// The newest epoch in the directories that `actions` saved; -1 if there is none.
fn newest_epoch(
    directories: &BTreeMap<String, BTreeMap<String, Vec<SavedFile>>>,
    actions: &[RecordedAction],
) -> i64 {
    let saves = actions
        .iter()
        .filter_map(|entry| match &entry.action.operation {
            Operation::Save(save) => directories.get(&save.save),
            _ => None,
        });
    let files = saves.flat_map(|nodes| nodes.values().flatten());
    let epochs = files.filter(|file| file.name.ends_with("leader-epoch-checkpoint"));
    let lines = epochs.flat_map(|file| file.text.iter().skip(2));
    let epochs = lines.filter_map(|line| line.split(' ').next()?.parse().ok());
    epochs.max().unwrap_or(-1)
}

/// Groups the batches of an action into effects, in log order.
pub(super) fn log_effects(entry: &RecordedAction) -> Vec<LogEffect<'_>> {
    let mut effects: Vec<LogEffect<'_>> = Vec::new();
    let is_feature_update = updates_features(entry);
    for batch in &entry.records {
        if let Some(leader) = batch.leader() {
            effects.push(LogEffect::NewLeader(leader, batch));
        } else if is_injected(batch, is_feature_update) {
            let last = batch.end() - 1;
            if let Some(LogEffect::Injected(_, _, to)) = effects.last_mut() {
                *to = last;
            } else {
                let number = batch.found_in_action.unwrap_or(entry.number);
                effects.push(LogEffect::Injected(number, batch.offset, last));
            }
            if !batch.registered_controllers().is_empty() {
                effects.push(LogEffect::Generated(batch));
            }
        } else {
            effects.push(LogEffect::Generated(batch));
        }
    }
    effects
}

/// Whether an action runs `kafka-features`, with any subcommand.
pub(super) fn updates_features(entry: &RecordedAction) -> bool {
    matches!(&entry.action.operation, Operation::Tool(tool) if tool.tool == "features")
}

/// Whether a batch contains records that the simulated cluster would not write by itself.
pub(super) fn is_injected(batch: &Batch, updates_features: bool) -> bool {
    if batch.control {
        return false;
    }
    let other_records = batch
        .records
        .iter()
        .filter(|record| !record.is_controller_registration());
    let record_kinds: Vec<&str> = other_records.map(|record| record.kind.as_str()).collect();
    let is_generated = match record_kinds.first() {
        None => return false,
        // A feature update can write other records too: enabling ELR sets the cluster-wide `min.insync.replicas`.
        Some(_) if updates_features && record_kinds.contains(&"FEATURE_LEVEL_RECORD") => true,
        Some(&"FEATURE_LEVEL_RECORD") => record_kinds
            .iter()
            .all(|kind| ["FEATURE_LEVEL_RECORD", "ZK_MIGRATION_STATE_RECORD"].contains(kind)),
        Some(
            &"NO_OP_RECORD"
            | &"UNREGISTER_CONTROLLER_RECORD"
            | &"BEGIN_TRANSACTION_RECORD"
            | &"ABORT_TRANSACTION_RECORD",
        ) => true,
        Some(_) => false,
    };
    !is_generated
}

/// Whether a violation is the symptom of a bug that the recorded clusters have too: MISSING-EPOCHS or KAFKA-19522.
pub(super) fn is_of_recorded_bug(violation: &Violation) -> bool {
    matches!(
        violation.breach.symptom(),
        Symptom::EpochsIncomplete | Symptom::FencedLeaderElected
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_action_is_split_into_effects() {
        let record = |kind: &str| json!({"type": kind, "data": {"controllerId": 2, "leaderId": 3}});
        let batch = |offset: i64, control: bool, kinds: &[&str]| {
            let records: Vec<Value> = kinds.iter().map(|kind| record(kind)).collect();
            json!({"offset": offset, "epoch": 1, "size": 9, "control": control, "records": records})
        };
        let registration = "REGISTER_CONTROLLER_RECORD";
        let action = json!({"n": 4, "action": {"wait": 1}, "ok": true, "leader": 3, "records": [
            batch(0, true, &["LeaderChange", "KRaftVersion"]),
            batch(2, false, &["BEGIN_TRANSACTION_RECORD"]),
            batch(3, false, &[registration]),
            batch(4, false, &["CONFIG_RECORD"]),
            batch(5, false, &["TOPIC_RECORD", registration]),
            batch(7, false, &["CONFIG_RECORD"]),
        ]});
        let action: RecordedAction = serde_json::from_value(action).unwrap();
        let batches = &action.records;
        let expected = [
            LogEffect::NewLeader(NodeId(3), &batches[0]),
            LogEffect::Generated(&batches[1]),
            LogEffect::Generated(&batches[2]),
            LogEffect::Injected(4, 4, 6),
            LogEffect::Generated(&batches[4]),
            LogEffect::Injected(4, 7, 7),
        ];
        assert_eq!(log_effects(&action), expected);
        assert_eq!(batches[4].registered_controllers(), [NodeId(2)]);
    }
}
