//! Serializes the report of `inspect` as JSON.

use config::meta_properties::MetaProperties;
use config::properties::Properties;
use output::MappedSlice;
use raft_log::leader_epochs::EpochEntry;
use raft_log::quorum_state::{QuorumStateFile, QuorumStateVersion};
use raft_log::{Corrupt, Damage};
use releases::may_print_key;
use releases::secrets::is_secret;
use serde::Serialize;
use serde::ser::{SerializeMap as _, Serializer};
use serde_json::{Value, json};

use super::InspectReport;
use super::file_report::{Content, FileReport, PositionedBatch};
use super::source::SourceKind;
use crate::json::{self, Secrets};
use crate::misplaced_secret::has_secret_key;

/// A serializable report. Batches are converted one at a time to limit memory use.
pub struct Document<'a> {
    pub report: &'a InspectReport,
    pub secrets: Secrets,
}

impl Serialize for Document<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let report = self.report;
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("path", &report.path)?;
        let kind = match report.kind {
            SourceKind::Directory => "directory",
            SourceKind::File => "file",
            SourceKind::Archive(compression) => compression.into(),
        };
        map.serialize_entry("kind", kind)?;
        map.serialize_entry("whole", &report.is_complete())?;
        map.serialize_entry("not_read", &skipped_entries_json(report))?;
        map.serialize_entry("in_use", &report.in_use)?;
        if report.topic_folders > 0 {
            map.serialize_entry("topic_folders", &report.topic_folders)?;
        }
        let secrets = self.secrets;
        let files = MappedSlice(report.files.as_slice(), |file| FileDocument {
            file,
            secrets,
        });
        map.serialize_entry("files", &files)?;
        map.end()
    }
}

/// The skipped entries with their reasons. An empty path refers to the whole source, such as a truncated archive.
pub fn skipped_entries_json(report: &InspectReport) -> Value {
    let entries = report.not_read.iter();
    entries
        .map(|entry| json!({ "path": entry.path, "why": entry.why }))
        .collect()
}

struct FileDocument<'a> {
    file: &'a FileReport,
    secrets: Secrets,
}

impl Serialize for FileDocument<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let FileDocument { file, secrets } = self;
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("path", &file.path)?;
        map.serialize_entry("kind", file.kind.name())?;
        map.serialize_entry("size", &file.size)?;
        if let Content::Batches(batches) = &file.content {
            let batches = MappedSlice(batches.as_slice(), |entry| batch_json(entry, *secrets));
            map.serialize_entry("batches", &batches)?;
        } else if let Some((name, value)) = content(&file.content, *secrets) {
            map.serialize_entry(name, &value)?;
        }
        map.serialize_entry("damage", &damage_json(file))?;
        map.serialize_entry("notes", &file.notes)?;
        map.end()
    }
}

/// The corruption found in a file, as a JSON array.
pub fn damage_json(file: &FileReport) -> Value {
    file.damage.iter().map(corruption_json).collect()
}

fn corruption_json(damage: &Corrupt) -> Value {
    json!({
        "position": damage.position,
        "expected": damage.expected,
        "found": damage.found,
        "kind": if damage.damage == Damage::Torn { "torn" } else { "invalid" },
    })
}

/// The JSON key and value for a file's content. `None` if there is no content, or if it is batches, which [`batch_json`] converts.
pub fn content(content: &Content, secrets: Secrets) -> Option<(&'static str, Value)> {
    Some(match content {
        Content::None | Content::Batches(_) => return None,
        Content::QuorumState(state) => ("quorum_state", quorum_state_json(state)),
        Content::Epochs(entries) => ("epochs", entries.iter().map(epoch_json).collect()),
        Content::PartitionMetadata(metadata) => (
            "partition_metadata",
            json!({ "version": metadata.version, "topic_id": metadata.topic_id.to_string() }),
        ),
        Content::MetaProperties(meta) => ("meta_properties", meta_properties_json(meta)),
        Content::Properties(file) => ("properties", properties_json(file, secrets)),
        Content::Text(text) => ("text", text.as_str().into()),
    })
}

/// A batch as JSON, with its position, its records and whether its checksum is valid (`checksum_valid`).
pub fn batch_json(entry: &PositionedBatch, secrets: Secrets) -> Value {
    let batch = &entry.batch;
    json!({
        "position": entry.position,
        "offset": batch.base_offset(),
        "epoch": batch.leader_epoch(),
        "control": batch.is_control(),
        "size": batch.size(),
        "timestamp_ms": batch.base_timestamp(),
        "crc": batch.stored_checksum(),
        "checksum_valid": entry.checksum_holds,
        "records": json::records(batch, secrets),
    })
}

fn epoch_json(entry: &EpochEntry) -> Value {
    json!({ "epoch": entry.epoch, "start_offset": entry.start_offset })
}

fn quorum_state_json(state: &QuorumStateFile) -> Value {
    let mut fields = json!({
        "data_version": state.data_version(),
        "leader_epoch": state.leader_epoch,
        "leader_id": state.leader_id.map(|id| id.0),
        "voted_id": state.voted_id.map(|id| id.0),
    });
    match &state.version {
        QuorumStateVersion::V0 { current_voters, .. } => {
            fields["current_voters"] = current_voters.iter().map(|id| id.0).collect();
        }
        QuorumStateVersion::V1 { .. } => {
            let directory = state.voted_key().and_then(|key| key.directory_id);
            fields["voted_directory_id"] = directory.map(|id| id.to_string()).into();
        }
    }
    fields
}

fn meta_properties_json(meta: &MetaProperties) -> Value {
    json!({
        "version": meta.version.number(),
        "cluster_id": meta.cluster_id,
        "node_id": meta.node_id.map(|id| id.0),
        "directory_id": meta.directory_id.map(|id| id.to_string()),
    })
}

fn properties_json(file: &Properties, secrets: Secrets) -> Value {
    let mut redacted_keys = 0;
    let has_secret = has_secret_key(file.iter().map(|(key, _)| key));
    let entries = file.iter().map(|(key, value)| {
        if secrets == Secrets::Shown || !is_secret(key, value) {
            return (key.to_owned(), value.into());
        }
        let key = if may_print_key(key, has_secret) {
            key.to_owned()
        } else {
            redacted_keys += 1;
            format!("(redacted {redacted_keys})")
        };
        (key, "(redacted)".into())
    });
    Value::Object(entries.collect())
}

#[cfg(test)]
mod tests {
    use raft_log::batch::BatchBuilder;

    use super::*;

    #[test]
    fn the_checksum_result_is_written_with_the_batch() {
        for checksum_holds in [true, false] {
            let mut builder = BatchBuilder::data(0, 1, 0);
            builder.append_value(b"value");
            let entry = PositionedBatch {
                position: 0,
                batch: builder.finish(),
                checksum_holds,
            };
            let value = batch_json(&entry, Secrets::Shown);
            assert_eq!(value["checksum_valid"], checksum_holds);
        }
    }
}
