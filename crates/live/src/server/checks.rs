//! The requests that Kafka refuses before Raft or the controller acts on them.

use bytes::Bytes;
use node::Node;
use protocol::message::{ApiKey, Errors, RegisteredListener, Request, Response};
use protocol::transit;
use protocol::wire::controller_rpc::ControllerMessage;
use protocol::wire::frame::{Frame, RequestHeader, RequestPrefix};
use protocol::wire::{Api, DecodeError, Message};
use records::Uuid;
use records::wire::{Layout, message};

use crate::server::io::Rejection;
use crate::server::lenient::NormalizedRequest;

/// The last version of `Fetch` without topic ids. Raft identifies the metadata topic by id, so it refuses this version and older ones.
const LAST_TOPIC_NAME_VERSION: i16 = 12;
/// The valid security protocol ids, from `PLAINTEXT` to `SASL_SSL`.
const SECURITY_PROTOCOLS: std::ops::RangeInclusive<i16> = 0..=3;

message! {
    /// The request of `DESCRIBE_QUORUM`, for any partitions.
    pub struct DescribeQuorumRequest {
        topics: Vec<RequestedTopic> = "topics", since 0;
    }

    /// A topic in a [`DescribeQuorumRequest`].
    pub struct RequestedTopic {
        name: String = "topicName", since 0;
        partitions: Vec<RequestedPartition> = "partitions", since 0;
    }

    /// A partition in a [`DescribeQuorumRequest`].
    pub struct RequestedPartition {
        index: i32 = "partitionIndex", since 0;
    }

    /// An error response to `DESCRIBE_QUORUM`. Its lists of replicas and nodes are always empty.
    pub struct DescribeQuorumErrorResponse {
        error_code: Errors = "errorCode", since 0;
        error_message: Option<String> = ignorable "errorMessage", since 2, default Some(String::new());
        topics: Vec<UnknownTopic> = "topics", since 0;
        nodes: Vec<i32> = "nodes", since 2;
    }

    /// A topic in a [`DescribeQuorumErrorResponse`].
    pub struct UnknownTopic {
        name: String = "topicName", since 0;
        partitions: Vec<UnknownPartition> = "partitions", since 0;
    }

    /// A partition in a [`DescribeQuorumErrorResponse`].
    pub struct UnknownPartition {
        index: i32 = "partitionIndex", since 0;
        error_code: Errors = "errorCode", since 0;
        error_message: Option<String> = ignorable "errorMessage", since 2;
        leader_id: i32 = "leaderId", since 0;
        leader_epoch: i32 = "leaderEpoch", since 0;
        high_watermark: i64 = "highWatermark", since 0;
        current_voters: Vec<i32> = "currentVoters", since 0;
        observers: Vec<i32> = "observers", since 0;
    }
}

/// The error response to a Raft request that does not address exactly the metadata partition (`4.4:raft/…/KafkaRaftClient.java`); `None`
/// for any other request.
pub(crate) fn wrong_partition_response(
    node: &Node,
    prefix: RequestPrefix,
    NormalizedRequest { frame, cluster_id }: &NormalizedRequest,
    decoded: &Result<Frame<RequestHeader>, DecodeError>,
) -> Result<Option<Bytes>, Rejection> {
    let Some(Api::Raft(api)) = Api::from_code(prefix.api_key) else {
        return Ok(None);
    };
    let invalid_field = match decoded.as_ref().map(|frame| &frame.message) {
        Err(DecodeError::Content { field, .. }) if field.contains(".topics") => field.as_str(),
        Ok(Message::Request(Request::Fetch(_))) if prefix.version <= LAST_TOPIC_NAME_VERSION => "",
        _ => return Ok(None),
    };
    let has_wrong_count =
        invalid_field.ends_with(".topics") || invalid_field.ends_with(".partitions");
    let error = match api {
        ApiKey::DescribeQuorum => return unknown_partitions_response(prefix, frame).map(Some),
        _ if cluster_id
            .as_deref()
            .is_some_and(|id| id != &*node.replica().config().cluster_id) =>
        {
            Errors::INCONSISTENT_CLUSTER_ID
        }
        // Kafka fails to serialize a partition-level error in this API, and sends a server error instead.
        ApiKey::FetchSnapshot if !has_wrong_count => Errors::UNKNOWN_SERVER_ERROR,
        _ => Errors::INVALID_REQUEST,
    };
    let response = Message::Response(Response::failed(api, error));
    let frame = transit::response_frame(prefix.version, prefix.correlation_id, response)?;
    Ok(Some(frame))
}

fn unknown_partitions_response(prefix: RequestPrefix, frame: &Bytes) -> Result<Bytes, Rejection> {
    let layout = Layout::flexible(prefix.version);
    let requested: DescribeQuorumRequest = RequestPrefix::request(frame, layout)?;
    let unknown = |requested: &RequestedPartition| UnknownPartition {
        index: requested.index,
        error_code: Errors::UNKNOWN_TOPIC_OR_PARTITION,
        error_message: Some("only the metadata partition has a quorum".to_owned()),
        ..UnknownPartition::default()
    };
    let topics = requested.topics.into_iter().map(|topic| UnknownTopic {
        partitions: topic.partitions.iter().map(unknown).collect(),
        name: topic.name,
        ..UnknownTopic::default()
    });
    let response = DescribeQuorumErrorResponse {
        topics: topics.collect(),
        ..DescribeQuorumErrorResponse::default()
    };
    Ok(prefix.response(&response, layout)?)
}

/// The top-level error and its message if Kafka rejects a controller request outright; otherwise `None`.
pub(crate) fn validation_error(
    node: &Node,
    request: &Message,
) -> Result<Option<(Errors, &'static str)>, Rejection> {
    match request {
        Message::Controller(ControllerMessage::CreateAclsRequest(body)) => {
            acl_error(body.creations.iter().flat_map(|acl| {
                [
                    acl.resource_type,
                    acl.resource_pattern_type,
                    acl.operation,
                    acl.permission_type,
                ]
            }))
        }
        Message::Controller(ControllerMessage::DeleteAclsRequest(body)) => {
            acl_error(body.filters.iter().flat_map(|filter| {
                [
                    filter.resource_type_filter,
                    filter.pattern_type_filter,
                    filter.operation,
                    filter.permission_type,
                ]
            }))
        }
        Message::Controller(ControllerMessage::BrokerRegistrationRequest(body)) => {
            Ok(listener_error(node, &body.listeners))
        }
        // A topic must not have both a name and an id. Kafka rejects only that topic; this server rejects the whole request.
        Message::Controller(ControllerMessage::DeleteTopicsRequest(body)) => Ok(body
            .topics
            .iter()
            .any(|topic| topic.name.is_some() && topic.topic_id != Uuid::ZERO)
            .then_some((Errors::INVALID_REQUEST, "a topic has both a name and an id"))),
        Message::ControllerRegistrationRequest(body) => Ok(listener_error(node, &body.listeners)),
        _ => Ok(None),
    }
}

/// Refuses an ACL request, because this server has no authorizer. An `UNKNOWN` enum code makes the request malformed, as in
/// `4.4:clients/…/CreateAclsRequest.java` and `DeleteAclsRequest.java`.
fn acl_error(
    mut codes: impl Iterator<Item = i8>,
) -> Result<Option<(Errors, &'static str)>, Rejection> {
    if codes.any(|code| code == 0) {
        return Err(Rejection::Malformed(DecodeError::Content {
            field: "a code of an ACL".to_owned(),
            expected: "a known one",
            found: "UNKNOWN".to_owned(),
        }));
    }
    let message = "this controller has no authorizer";
    Ok(Some((Errors::SECURITY_DISABLED, message)))
}

/// The error for an invalid listener, if any. An unknown security protocol would crash every node that replays the registration.
fn listener_error(node: &Node, listeners: &[RegisteredListener]) -> Option<(Errors, &'static str)> {
    let is_bad = |listener: &RegisteredListener| {
        listener.host.trim().is_empty()
            || listener.port == 0
            || !SECURITY_PROTOCOLS.contains(&listener.security_protocol)
    };
    let error = if node.is_active() {
        Errors::UNKNOWN_SERVER_ERROR
    } else {
        Errors::NOT_CONTROLLER
    };
    let message = "a listener lacks its host, its port or a known security protocol";
    listeners.iter().any(is_bad).then_some((error, message))
}
