//! Converts requests and responses to the JSON format of Kafka's generated converters, using the schemas of the wire encoding.

use files::json::{ByteStrings, Fields, Secrets};
use raft::message::{Errors, Request, Response};
use raft::wire::{self, Message};
use records::OffsetAndEpoch;
use releases::Rules;
use releases::raft::PreVote;
use serde_json::{Value, json};

use super::setup::Setup;

pub(super) const TOPIC: &str = "__cluster_metadata";
pub(super) const TOPIC_ID: &str = "AAAAAAAAAAAAAAAAAAAAAQ";
/// The JSON pointer to the only partition of a Raft message.
const PARTITION_POINTER: &str = "/topics/0/partitions/0";

pub(super) fn to_json(message: &Message, version: i16) -> Value {
    let mut fields = Fields::new(Secrets::Shown).with_bytes(ByteStrings::Counted);
    wire::visit_message(message, version, &mut fields);
    fields.finish()
}

pub(super) fn request_json(request: &Request, version: i16, rules: &Rules) -> Value {
    let mut body = to_json(&Message::Request(request.clone()), version);
    match (request, rules.raft.pre_vote) {
        (Request::Vote(_), PreVote::Absent) => {
            if let Some(Value::Object(fields)) = body.pointer_mut(PARTITION_POINTER) {
                let entries = std::mem::take(fields).into_iter();
                *fields = entries.map(pre_4_0_field_name).collect();
            }
        }
        (Request::ApiVersions, _) => {
            body["clientSoftwareVersion"] = rules.release.to_string().into();
        }
        _ => {}
    }
    body
}

/// Restores the old name of a vote request's field. Kafka 4.0 renamed the `candidate*` fields to `replica*`.
fn pre_4_0_field_name((name, value): (String, Value)) -> (String, Value) {
    match name.strip_prefix("replica") {
        Some(rest) => (format!("candidate{rest}"), value),
        None => (name, value),
    }
}

/// The JSON of a response, without its `errorMessage` fields.
pub(super) fn response_json(response: &Response, version: i16, setup: &Setup) -> Value {
    let mut message = response.clone();
    if let Response::FetchSnapshot(fetch) = &mut message
        && let Some(partition) = &mut fetch.partition
        && partition.error_code != Errors::NONE
    {
        // In an error response, Kafka leaves the snapshot id at its default.
        partition.snapshot_id = OffsetAndEpoch::new(0, 0);
    }
    let mut body = to_json(&Message::Response(message), version);
    remove_key(&mut body, "errorMessage");
    if let Some(partition) = body.pointer_mut(PARTITION_POINTER) {
        remove_key(partition, "errorMessage");
    }
    if let Response::ApiVersions(versions) = response {
        // A Kafka server lists all its supported features, whereas the replica reports only `kraft.version`.
        remove_key(&mut body, "supportedFeatures");
        if versions.kraft_version.is_some() {
            let features = setup.supported_features.iter().map(|(name, range)| {
json!({ "name": name, "minVersion": range.min, "maxVersion": range.max })
});
            body["supportedFeatures"] = features.collect();
        }
    }
    body
}

fn remove_key(body: &mut Value, name: &str) {
    if let Some(fields) = body.as_object_mut() {
        fields.shift_remove(name);
    }
}
