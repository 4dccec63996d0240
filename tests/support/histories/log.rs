//! Normalizes a committed log, recorded or simulated, for a record-by-record comparison, by removing values that vary between runs.

use std::collections::BTreeMap;

use files::json;
use files::json::Secrets;
use raft_log::batch::{Batch, read_batches};
use serde_json::{Value, json};
use world::SimDisk;

use super::id_placeholders::IdPlaceholders;
use super::recording::Recording;
use crate::recorded::histories::Placeholders;
use crate::recorded::json_diff::{RANDOM_FIELDS, is_empty, is_unordered};
use crate::recorded::{Batch as RecordedBatch, Record};

/// The directory of the metadata partition on every simulated node.
pub(crate) const PARTITION: &str = "/data/__cluster_metadata-0";

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    pub raw_offset: i64,
    /// `raw_offset` minus the number of retried controller registrations before it.
    pub offset: i64,
    /// The position of the record's epoch among the epochs of this log, counted from 1.
    pub epoch_rank: usize,
    /// Type, version and fields, with placeholders instead of ids.
    pub record: Value,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Log {
    /// All records except the registrations of controllers.
    pub entries: Vec<Entry>,
    /// The registrations by controller id, each with the number of `entries` that precede it.
    pub registrations: BTreeMap<String, Vec<(usize, Record)>>,
    /// The sizes of batches by offset, except batches with registrations and the first batches of epochs.
    pub sizes: BTreeMap<i64, u64>,
    /// The numbers of the epochs whose `LeaderChange` record is in this log.
    pub epochs: Vec<i64>,
    /// The incarnation ids of each controller, in the order of their first registration.
    incarnations: BTreeMap<String, Vec<Value>>,
    /// The offsets that normalized offsets skip: repeated registrations, and records without a match in the comparison.
    excluded_offsets: Vec<i64>,
}

impl Log {
    /// Adds a batch, in which placeholders have already replaced the ids.
    pub(crate) fn push(&mut self, batch: &RecordedBatch) {
        let records = &batch.records;
        let starts_epoch = records.first().is_some_and(Record::is_leader_change);
        if starts_epoch {
            self.epochs.push(batch.epoch);
        }
        if !starts_epoch && !records.iter().any(Record::is_controller_registration) {
            self.sizes
                .insert(self.normalized_offset(batch.offset), batch.size);
        }
        for (offset, record) in (batch.offset..).zip(records) {
            if record.is_controller_registration() {
                self.push_registration(offset, record);
                continue;
            }
            self.entries.push(Entry {
                raw_offset: offset,
                offset: self.normalized_offset(offset),
                epoch_rank: self.epochs.len(),
                record: normalize(&json!(record)),
            });
        }
    }

    /// Adds a controller registration, with a sequence number in place of its random incarnation id. A retried registration is
    /// skipped, because retries depend on timing.
    fn push_registration(&mut self, offset: i64, record: &Record) {
        let controller = record.field("controllerId").to_string();
        let incarnations = self.incarnations.entry(controller.clone()).or_default();
        let (incarnation, features) = (record.field("incarnationId"), record.field("features"));
        if incarnations.contains(incarnation) && self.has_same_features(&controller, features) {
            self.excluded_offsets.push(offset);
            return;
        }
        let incarnations = self.incarnations.entry(controller.clone()).or_default();
        let index = incarnations.iter().position(|id| id == incarnation);
        let index = index.unwrap_or_else(|| {
            incarnations.push(incarnation.clone());
            incarnations.len() - 1
        });
        let mut registration = record.clone();
        let process = json!(format!("process {}", index + 1));
        registration
            .data
            .insert("incarnationId".to_owned(), process);
        let registrations = self.registrations.entry(controller).or_default();
        registrations.push((self.entries.len(), normalize_record(&registration)));
    }

    fn has_same_features(&self, controller: &str, features: &Value) -> bool {
        let last = self
            .registrations
            .get(controller)
            .and_then(|all| all.last());
        last.is_some_and(|(_, registration)| *registration.field("features") == normalize(features))
    }

    pub(crate) fn normalized_offset(&self, offset: i64) -> i64 {
        let earlier_exclusions = self
            .excluded_offsets
            .iter()
            .filter(|excluded| **excluded < offset);
        offset - earlier_exclusions.count() as i64
    }

    /// Excludes the record at `offset`, which only one of the recorded and simulated logs has, from all normalized offsets.
    pub(crate) fn exclude_offset(&mut self, offset: i64) {
        self.excluded_offsets.push(offset);
    }

    /// The 1-based position of `epoch` among the epochs that begin in this log, or `None` if it is not one of them.
    pub(crate) fn epoch_rank(&self, epoch: i64) -> Option<usize> {
        let index = self.epochs.iter().position(|known| *known == epoch);
        index.map(|index| index + 1)
    }
}

/// Removes random values, timestamps, granting voters and defaults from a record, and sorts the lists that are sets.
pub(crate) fn normalize(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            let retained_fields = fields
                .iter()
                .filter(|(name, _)| {
                    !RANDOM_FIELDS.contains(&name.as_str()) && *name != "grantingVoters"
                })
                .map(|(name, value)| (name.clone(), normalize(value)))
                .filter(|(_, value)| !is_default(value));
            Value::from_iter(retained_fields.collect::<BTreeMap<_, _>>())
        }
        Value::Array(items) => {
            let mut items: Vec<Value> = items.iter().map(normalize).collect();
            if is_unordered(&items) {
                items.sort_by_key(Value::to_string);
            }
            items.into()
        }
        other => other.clone(),
    }
}

pub(crate) fn normalize_record(record: &Record) -> Record {
    let data = normalize(&Value::Object(record.data.clone()));
    Record {
        data: data.as_object().cloned().unwrap_or_default(),
        ..record.clone()
    }
}

fn is_default(value: &Value) -> bool {
    is_empty(value) || *value == 0 || *value == false
}

/// The ids and ports of the recording that the simulated cluster also uses: all except those that controllers generate.
pub(crate) fn shared_placeholders(recording: &Recording) -> Placeholders {
    let Placeholders { ids, ports } = &recording.outcome.placeholders;
    let is_controller_uuid = |name: &str| {
        let stem = name.split_once(['>', '.']).map_or("", |(stem, _)| stem);
        let mut controllers = recording.controllers().into_iter();
        controllers.any(|id| stem == format!("<dir-{id}") || stem == format!("<incarnation-{id}"))
    };
    let mut ids = ids.clone();
    ids.retain(|name, _| !is_controller_uuid(name));
    Placeholders {
        ids,
        ports: ports.clone(),
    }
}

/// The batches of the metadata log on a disk.
pub fn batches_on(disk: &SimDisk) -> Vec<Batch> {
    let mut batches = Vec::new();
    for file in disk.files_in(PARTITION) {
        if file.name.strip_suffix(".log").is_some() {
            batches.extend(read_batches("", &file.content(), 0).map_while(Result::ok));
        }
    }
    batches
}

/// A batch of a simulated log or checkpoint in the format of the recorder, with placeholders instead of ids.
pub(crate) fn simulated_batch(id_placeholders: &IdPlaceholders, batch: &Batch) -> RecordedBatch {
    let as_json = id_placeholders.replace_in_value(&json::batch(batch, Secrets::Shown));
    serde_json::from_value(as_json).expect("kraftsim writes batches in the recorder's form")
}
