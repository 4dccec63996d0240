//! A committed log in a comparable form: record by record, without random values.

use std::collections::BTreeMap;

use kraftsim::json::{self, Secrets};
use raft_log::batch::{Batch, read_batches};
use serde_json::{Map, Value, json};
use simulator::SimDisk;

use super::names::Names;
use super::recording::Recording;
use crate::recorded::lived::Volatile;
use crate::recorded::same::{RANDOM_FIELDS, is_empty, is_set};
use crate::recorded::{Batch as RecordedBatch, Record};

/// The directory of the metadata partition on every simulated node.
pub(crate) const PARTITION: &str = "/data/__cluster_metadata-0";

/// One record that must agree.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    /// The actual offset.
    pub at: i64,
    /// The offset without repeated registrations.
    pub offset: i64,
    /// The number of the epoch among the epochs that begin in this log.
    pub epoch: usize,
    /// Type, version and fields, with names instead of ids.
    pub record: Value,
}

/// A committed log.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Log {
    /// All records except the registrations of controllers.
    pub entries: Vec<Entry>,
    /// The registrations of each controller in order, with the index of the next entry.
    pub registrations: BTreeMap<String, Vec<(usize, Record)>>,
    /// The sizes of batches by offset, except batches with registrations and the first batches of epochs.
    pub sizes: BTreeMap<i64, u64>,
    /// The epochs that begin in this log.
    pub epochs: Vec<i64>,
    incarnations: BTreeMap<String, Vec<Value>>,
    /// The offsets of repeated registrations.
    repeated: Vec<i64>,
}

impl Log {
    /// Adds a batch, in which names have already replaced the ids.
    pub(crate) fn push(&mut self, batch: &RecordedBatch) {
        let records = &batch.records;
        let leads = records.first().is_some_and(Record::is_leader_change);
        if leads {
            self.epochs.push(batch.epoch);
        }
        if !leads && !records.iter().any(Record::is_registration) {
            self.sizes
                .insert(self.normalized_offset(batch.offset), batch.size);
        }
        for (offset, record) in (batch.offset..).zip(records) {
            if record.is_registration() {
                self.register(offset, record);
                continue;
            }
            self.entries.push(Entry {
                at: offset,
                offset: self.normalized_offset(offset),
                epoch: self.epochs.len(),
                record: normalize(&json!(record)),
            });
        }
    }

    /// Adds a registration. Each process of a controller draws its own id, so only the change of the id counts. If
    /// the leader ends before it responds, a process registers again. This is random, so such a record does not
    /// count.
    fn register(&mut self, offset: i64, record: &Record) {
        let controller = record.field("controllerId").to_string();
        let known = self.incarnations.entry(controller.clone()).or_default();
        let (incarnation, features) = (record.field("incarnationId"), record.field("features"));
        if known.contains(incarnation) && self.has_same_features(&controller, features) {
            self.repeated.push(offset);
            return;
        }
        let known = self.incarnations.entry(controller.clone()).or_default();
        let index = known.iter().position(|id| id == incarnation);
        let index = index.unwrap_or_else(|| {
            known.push(incarnation.clone());
            known.len() - 1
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

    /// The offset without repeated registrations.
    pub(crate) fn normalized_offset(&self, offset: i64) -> i64 {
        let before = self.repeated.iter().filter(|at| **at < offset);
        offset - before.count() as i64
    }

    /// Excludes a record that only this log has from all calculated offsets.
    pub(crate) fn leave_out(&mut self, offset: i64) {
        self.repeated.push(offset);
    }

    /// The number of an epoch among the epochs that begin in this log, counted from 1.
    pub(crate) fn rank(&self, epoch: i64) -> Option<usize> {
        let index = self.epochs.iter().position(|known| *known == epoch);
        index.map(|index| index + 1)
    }
}

/// A record without random values and without empty defaults. Granting voters and times are removed, and sets are
/// sorted.
pub(crate) fn normalize(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            let kept = fields
                .iter()
                .filter(|(name, _)| {
                    !RANDOM_FIELDS.contains(&name.as_str()) && *name != "grantingVoters"
                })
                .map(|(name, value)| (name.clone(), normalize(value)))
                .filter(|(_, value)| !is_default(value));
            let mut kept: Vec<(String, Value)> = kept.collect();
            kept.sort_by(|field, other| field.0.cmp(&other.0));
            kept.into_iter().collect::<Map<_, _>>().into()
        }
        Value::Array(items) => {
            let mut items: Vec<Value> = items.iter().map(normalize).collect();
            if is_set(&items) {
                items.sort_by_key(Value::to_string);
            }
            items.into()
        }
        other => other.clone(),
    }
}

/// [`normalize`] for the fields of a record.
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

/// The ids and ports of the recording that the simulated cluster also uses: all except those that controllers draw.
pub(crate) fn shared(recording: &Recording) -> Volatile {
    let Volatile { ids, ports } = &recording.outcome.volatile;
    let own: Vec<String> = recording
        .controllers()
        .into_iter()
        .flat_map(|id| ["dir", "incarnation"].map(|kind| format!("<{kind}-{id}")))
        .collect();
    let is_own = |name: &str| {
        own.iter().any(|own| {
            let rest = name.strip_prefix(own.as_str());
            rest.is_some_and(|rest| rest.starts_with(['>', '.']))
        })
    };
    let mut ids = ids.clone();
    ids.retain(|name, _| !is_own(name));
    Volatile {
        ids,
        ports: ports.clone(),
    }
}

/// The batches of the metadata log on a disk.
pub fn batches_on(disk: &SimDisk) -> Vec<Batch> {
    let segments = disk
        .files_in(PARTITION)
        .filter(|file| file.name.strip_suffix(".log").is_some());
    segments
        .flat_map(|file| {
            let batches = read_batches("", &file.content(), 0);
            let batches: Vec<Batch> = batches.map_while(Result::ok).collect();
            batches
        })
        .collect()
}

/// A batch of a simulated log or checkpoint in the format of the recorder, with names instead of ids.
pub(crate) fn simulated_batch(names: &Names, batch: &Batch) -> RecordedBatch {
    let as_json = names.in_value(&json::batch(batch, Secrets::Shown));
    serde_json::from_value(as_json).expect("kraftsim writes batches in the recorder's form")
}
