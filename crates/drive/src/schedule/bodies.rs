//! Converts requests and responses to the JSON format of Kafka's generated converters, using the schemas of the wire encoding.

use files::json::{ByteStrings, Fields, Secrets};
use raft::message::{Errors, FetchResponse, Request, Response};
use raft::wire::{self, Message};
use raft_log::batch::Batch;
use releases::Rules;
use releases::raft::PreVote;
use serde_json::{Map, Value, json};

use super::context::ScheduleContext;

pub(super) const TOPIC: &str = "__cluster_metadata";
pub(super) const TOPIC_ID: &str = "AAAAAAAAAAAAAAAAAAAAAQ";

pub(super) fn to_json(message: &Message, version: i16) -> Value {
    let mut fields = Fields::new(Secrets::Shown).with_bytes(ByteStrings::Counted);
    wire::visit_message(message, version, &mut fields);
    fields.finish()
}

pub(super) fn request(request: &Request, version: i16, rules: &Rules) -> Value {
    let mut body = to_json(&Message::Request(request.clone()), version);
    match (request, rules.raft.pre_vote) {
        (Request::Vote(_), PreVote::Absent) => {
            if let Some(partition) = body.pointer_mut("/topics/0/partitions/0") {
                use_candidate_names(partition);
            }
        }
        (Request::ApiVersions, _) => {
            body["clientSoftwareVersion"] = rules.release.to_string().into();
        }
        _ => {}
    }
    body
}

/// Kafka 4.0 renamed the `candidate*` fields of a vote request to `replica*`. This restores the old names.
fn use_candidate_names(partition: &mut Value) {
    let Some(fields) = partition.as_object_mut() else {
        return;
    };
    let renamed: Map<String, Value> = std::mem::take(fields)
        .into_iter()
        .map(|(name, value)| match name.strip_prefix("replica") {
            Some(rest) => (format!("candidate{rest}"), value),
            None => (name, value),
        })
        .collect();
    *fields = renamed;
}

/// The JSON of a response, without Kafka's error texts.
pub(super) fn response(response: &Response, version: i16, context: &ScheduleContext) -> Value {
    let mut body = to_json(&Message::Response(response.clone()), version);
    remove_key(&mut body, "errorMessage");
    if let Some(partition) = body.pointer_mut("/topics/0/partitions/0") {
        remove_key(partition, "errorMessage");
    }
    match response {
        Response::FetchSnapshot(fetch) => {
            let partition = fetch.partition.as_ref();
            if partition.is_some_and(|partition| partition.error_code != Errors::NONE) {
                // Kafka leaves the snapshot id at its default.
                body["topics"][0]["partitions"][0]["snapshotId"] =
                    json!({ "endOffset": 0, "epoch": 0 });
            }
        }
        Response::ApiVersions(versions) => {
            // A Kafka server lists all its supported features, whereas the replica reports only `kraft.version`.
            remove_key(&mut body, "supportedFeatures");
            if versions.kraft_version.is_some() {
                let features = context.supported_features().into_iter();
                let features: Vec<Value> = features
                    .map(|(name, range)| {
                        json!({ "name": name, "minVersion": range.min, "maxVersion": range.max })
                    })
                    .collect();
                body["supportedFeatures"] = features.into();
            }
        }
        _ => {}
    }
    body
}

fn remove_key(body: &mut Value, name: &str) {
    if let Some(fields) = body.as_object_mut() {
        fields.shift_remove(name);
    }
}

/// Summarizes each batch of a fetch response as `BASE-LAST@EPOCH`. Other responses have no batches.
pub(super) fn batches(response: &Response) -> Vec<Value> {
    let Response::Fetch(FetchResponse {
        partition: Some(partition),
        ..
    }) = response
    else {
        return Vec::new();
    };
    let name = |batch: &Batch| {
        let control = if batch.is_control() { " control" } else { "" };
        let (base, last) = (batch.base_offset(), batch.last_offset());
        format!("{base}-{last}@{}{control}", batch.leader_epoch()).into()
    };
    partition.records.iter().map(name).collect()
}
