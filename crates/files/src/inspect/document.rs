//! Serializes the report of `inspect` as JSON.

use config::meta_properties::MetaProperties;
use config::properties::Properties;
use raft_log::quorum_state::{QuorumStateFile, QuorumStateVersion};
use raft_log::{Corrupt, Damage};
use releases::may_print_key;
use scenario::is_secret;
use serde::Serialize;
use serde::ser::{SerializeMap as _, Serializer};
use serde_json::Value;

use super::InspectReport;
use super::file_report::{Content, FileReport, PositionedBatch};
use super::source::SourceKind;
use crate::archive::Compression;
use crate::json::{self, MappedSeq, Secrets};
use crate::misplaced_secret::{has_joined_line, has_secret_key};
use crate::to_json::to_json;

#[derive(Serialize)]
struct SkippedEntryJson<'a> {
    path: &'a str,
    why: &'a str,
}

#[derive(Serialize)]
struct DamageJson<'a> {
    position: u64,
    expected: &'a str,
    found: &'a str,
    kind: &'a str,
}

#[derive(Serialize)]
struct BatchJson {
    position: u64,
    #[serde(flatten)]
    header: json::BatchHeader,
    timestamp_ms: i64,
    crc: u32,
    checksum_valid: bool,
    records: Vec<Value>,
}

/// The content of a small metadata file such as `quorum-state`. `Epoch` is one entry of `leader-epoch-checkpoint`.
#[derive(Serialize)]
#[serde(untagged)]
enum ContentJson<'a> {
    Epoch {
        epoch: i32,
        start_offset: i64,
    },
    PartitionMetadata {
        version: i32,
        topic_id: String,
    },
    QuorumState {
        data_version: i16,
        leader_epoch: i32,
        leader_id: Option<i32>,
        voted_id: Option<i32>,
        #[serde(flatten)]
        versioned: QuorumStateField,
    },
    MetaProperties {
        version: i16,
        cluster_id: Option<&'a str>,
        node_id: Option<i32>,
        directory_id: Option<String>,
    },
}

/// The field in which the two versions of `quorum-state` differ.
#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum QuorumStateField {
    CurrentVoters(Vec<i32>),
    VotedDirectoryId(Option<String>),
}

/// A serializable report. Batches are converted one at a time to limit memory use.
pub struct Document<'a> {
    pub report: &'a InspectReport,
    pub secrets: Secrets,
}

impl Serialize for Document<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let source = &self.report.source;
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("path", &source.path)?;
        let kind = match source.kind {
            SourceKind::Directory => "directory",
            SourceKind::File => "file",
            SourceKind::Archive(Compression::Plain) => "tar",
            SourceKind::Archive(Compression::Gzip) => "tar.gz",
            SourceKind::Archive(Compression::Xz) => "tar.xz",
        };
        map.serialize_entry("kind", kind)?;
        map.serialize_entry("whole", &self.report.is_complete())?;
        map.serialize_entry("not_read", &skipped_entries_json(self.report))?;
        map.serialize_entry("in_use", &source.in_use)?;
        if source.topic_folders > 0 {
            map.serialize_entry("topic_folders", &source.topic_folders)?;
        }
        let secrets = self.secrets;
        let files = MappedSeq(self.report.files.as_slice(), |file| FileDocument {
            file,
            secrets,
        });
        map.serialize_entry("files", &files)?;
        map.end()
    }
}

/// The skipped entries with their reasons. An empty path refers to the whole source, such as a truncated archive.
pub fn skipped_entries_json(report: &InspectReport) -> Value {
    let entries = report.source.not_read.iter();
    let entries = entries.map(|entry| SkippedEntryJson {
        path: &entry.path,
        why: &entry.why,
    });
    entries.map(to_json).collect()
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
        match &file.content {
            Content::Batches(batches) => {
                let batches = MappedSeq(batches.as_slice(), |entry| batch_json(entry, *secrets));
                map.serialize_entry("batches", &batches)?;
            }
            other => {
                if let Some((name, value)) = content(other, *secrets) {
                    map.serialize_entry(name, &value)?;
                }
            }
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
    to_json(DamageJson {
        position: damage.position,
        expected: &damage.expected,
        found: &damage.found,
        kind: match damage.damage {
            Damage::Torn => "torn",
            Damage::Invalid => "invalid",
        },
    })
}

/// The JSON key and value for a file's content. `None` if there is no content, or if it is batches, which [`batch_json`] converts.
pub fn content(content: &Content, secrets: Secrets) -> Option<(&'static str, Value)> {
    Some(match content {
        Content::None | Content::Batches(_) => return None,
        Content::QuorumState(state) => ("quorum_state", quorum_state_json(state)),
        Content::Epochs(entries) => (
            "epochs",
            entries
                .iter()
                .map(|entry| ContentJson::Epoch {
                    epoch: entry.epoch,
                    start_offset: entry.start_offset,
                })
                .map(to_json)
                .collect(),
        ),
        Content::PartitionMetadata(metadata) => (
            "partition_metadata",
            to_json(ContentJson::PartitionMetadata {
                version: metadata.version,
                topic_id: metadata.topic_id.to_string(),
            }),
        ),
        Content::MetaProperties(meta) => ("meta_properties", meta_properties_json(meta)),
        Content::Properties(file) => ("properties", properties_json(file, secrets)),
        Content::Text(text) => ("text", text.as_str().into()),
    })
}

/// A batch as JSON, with its position, its records and whether its checksum is valid (`checksum_valid`).
pub fn batch_json(entry: &PositionedBatch, secrets: Secrets) -> Value {
    to_json(BatchJson {
        position: entry.position,
        header: json::header(&entry.batch),
        timestamp_ms: entry.batch.base_timestamp(),
        crc: entry.batch.stored_checksum(),
        checksum_valid: entry.checksum_holds,
        records: json::records(&entry.batch, secrets),
    })
}

fn quorum_state_json(state: &QuorumStateFile) -> Value {
    let versioned = match &state.version {
        QuorumStateVersion::V0 { current_voters, .. } => {
            QuorumStateField::CurrentVoters(current_voters.iter().map(|id| id.0).collect())
        }
        QuorumStateVersion::V1 { .. } => {
            let directory = state.voted_key().and_then(|key| key.directory_id);
            QuorumStateField::VotedDirectoryId(directory.map(|id| id.to_string()))
        }
    };
    to_json(ContentJson::QuorumState {
        data_version: state.data_version(),
        leader_epoch: state.leader_epoch,
        leader_id: state.leader_id.map(|id| id.0),
        voted_id: state.voted_id.map(|id| id.0),
        versioned,
    })
}

fn meta_properties_json(meta: &MetaProperties) -> Value {
    to_json(ContentJson::MetaProperties {
        version: meta.version.number(),
        cluster_id: meta.cluster_id.as_deref(),
        node_id: meta.node_id.map(|id| id.0),
        directory_id: meta.directory_id.map(|id| id.to_string()),
    })
}

fn properties_json(file: &Properties, secrets: Secrets) -> Value {
    let mut redacted_keys = 0;
    let has_secret = has_secret_key(file.iter().map(|(key, _)| key));
    let entries = file.iter().map(|(key, value)| {
        if secrets == Secrets::Shown || !(is_secret(key, value) || has_joined_line(key, value)) {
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
