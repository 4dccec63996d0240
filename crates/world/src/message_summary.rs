//! [`MessageSummary`]: the epoch, the offsets and the error code of a message, for traces.

use std::fmt;

use node::{Payload, error_code};
use protocol::controller::HeartbeatReply;
use quorum_controller::{ControllerRequest, ControllerResponse, RequestError};
use raft::message::{Errors, FetchPartitionResponse, Request, Response};
use records::OffsetAndEpoch;

/// The fields of a message that explain its effect. It displays as one short line, which is empty if there are none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageSummary {
    error: Option<Errors>,
    epoch: Option<i32>,
    content: Content,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Content {
    None,
    Vote {
        log_end: i64,
        last_epoch: i32,
        is_pre_vote: bool,
    },
    VoteResult {
        is_granted: bool,
    },
    Leader(i32),
    Voter(i32),
    Fetch {
        offset: i64,
        last_epoch: i32,
    },
    Records {
        offsets: Option<(i64, i64)>,
        high_watermark: i64,
    },
    Divergence {
        end_offset: i64,
        epoch: i32,
    },
    SnapshotNeeded(OffsetAndEpoch),
    SnapshotPart(OffsetAndEpoch, i64),
    Heartbeat {
        metadata_offset: i64,
    },
    HeartbeatResult(HeartbeatReply),
    Operation(&'static str),
}

impl MessageSummary {
    pub(super) fn of(payload: &Payload) -> Self {
        let (epoch, content) = match payload {
            Payload::RaftRequest { request, .. } => request_fields(request),
            Payload::RaftResponse { response, .. } => response_fields(response),
            Payload::Controller { request, .. } => match &**request {
                ControllerRequest::BrokerHeartbeat(heartbeat) => {
                    let metadata_offset = heartbeat.metadata_offset;
                    (None, Content::Heartbeat { metadata_offset })
                }
                other => (None, Content::Operation(other.name())),
            },
            Payload::ControllerReply {
                outcome: Ok(ControllerResponse::Heartbeat(reply)),
                ..
            } => (None, Content::HeartbeatResult(*reply)),
            _ => (None, Content::None),
        };
        let epoch = epoch.filter(|epoch| *epoch >= 0);
        MessageSummary {
            error: first_error(payload),
            epoch,
            content,
        }
    }

    /// Kafka's name of the first error code of a response.
    pub fn error(&self) -> Option<&'static str> {
        self.error.map(Errors::name)
    }

    /// The leader epoch that a raft message carries.
    pub fn epoch(&self) -> Option<i32> {
        self.epoch
    }

    /// Whether this is a fetch or a heartbeat that went well. A healthy cluster sends these all the time.
    pub fn is_routine(&self) -> bool {
        use Content::{Fetch, Heartbeat, HeartbeatResult, Records};
        self.error.is_none()
            && matches!(
                self.content,
                Fetch { .. } | Records { .. } | Heartbeat { .. } | HeartbeatResult(_)
            )
    }
}

/// The first error code of a response: its own, or else that of a partition or an item.
pub(super) fn first_error(payload: &Payload) -> Option<Errors> {
    let error = match payload {
        Payload::RaftResponse { response, .. } => match response.top_level_error() {
            Errors::NONE => response.partition_error()?,
            error => error,
        },
        Payload::RegistrationReply { outcome, .. }
        | Payload::UpdateFeaturesReply { outcome, .. }
        | Payload::ControllerReply { outcome, .. } => controller_error(outcome)?,
        _ => return None,
    };
    (error != Errors::NONE).then_some(error)
}

fn request_fields(request: &Request) -> (Option<i32>, Content) {
    match request {
        Request::Vote(vote) => {
            let content = Content::Vote {
                log_end: vote.last_offset,
                last_epoch: vote.last_offset_epoch,
                is_pre_vote: vote.pre_vote,
            };
            (Some(vote.replica_epoch), content)
        }
        Request::BeginQuorumEpoch(begin) => (Some(begin.leader_epoch), Content::None),
        Request::EndQuorumEpoch(end) => (Some(end.leader_epoch), Content::None),
        Request::Fetch(fetch) => {
            let (offset, last_epoch) = (fetch.fetch_offset, fetch.last_fetched_epoch);
            (
                Some(fetch.current_leader_epoch),
                Content::Fetch { offset, last_epoch },
            )
        }
        Request::FetchSnapshot(fetch) => (
            Some(fetch.current_leader_epoch),
            Content::SnapshotPart(fetch.snapshot_id, fetch.position),
        ),
        Request::AddRaftVoter(add) => (None, Content::Voter(add.voter_id)),
        Request::RemoveRaftVoter(remove) => (None, Content::Voter(remove.voter_id)),
        Request::UpdateRaftVoter(update) => (Some(update.current_leader_epoch), Content::None),
        Request::ApiVersions | Request::DescribeQuorum => (None, Content::None),
    }
}

fn response_fields(response: &Response) -> (Option<i32>, Content) {
    // After an error, only the leader that the responder knows has a meaning.
    let unless_failed = |error, leader, content| match error {
        Errors::NONE => content,
        _ => Content::Leader(leader),
    };
    let fields = match response {
        Response::Vote(vote) => vote.partition.as_ref().map(|vote| {
            let result = Content::VoteResult {
                is_granted: vote.vote_granted,
            };
            (
                vote.leader_epoch,
                unless_failed(vote.error_code, vote.leader_id, result),
            )
        }),
        Response::BeginQuorumEpoch(epoch) | Response::EndQuorumEpoch(epoch) => epoch
            .partition
            .as_ref()
            .map(|epoch| (epoch.leader_epoch, Content::Leader(epoch.leader_id))),
        Response::Fetch(fetch) => fetch.partition.as_ref().map(|fetch| {
            (
                fetch.leader_epoch,
                unless_failed(fetch.error_code, fetch.leader_id, fetched(fetch)),
            )
        }),
        Response::FetchSnapshot(fetch) => fetch.partition.as_ref().map(|fetch| {
            let part = Content::SnapshotPart(fetch.snapshot_id, fetch.position);
            (
                fetch.leader_epoch,
                unless_failed(fetch.error_code, fetch.leader_id, part),
            )
        }),
        Response::UpdateRaftVoter(update) => Some((update.leader_epoch, Content::None)),
        _ => None,
    };
    fields.map_or((None, Content::None), |(epoch, content)| {
        (Some(epoch), content)
    })
}

fn fetched(fetch: &FetchPartitionResponse) -> Content {
    if let Some(diverging) = &fetch.diverging_epoch {
        return Content::Divergence {
            end_offset: diverging.end_offset,
            epoch: diverging.epoch,
        };
    }
    if let Some(id) = fetch.snapshot_id {
        return Content::SnapshotNeeded(id);
    }
    let batches = fetch.records.first().zip(fetch.records.last());
    Content::Records {
        offsets: batches.map(|(first, last)| (first.base_offset(), last.last_offset())),
        high_watermark: fetch.high_watermark,
    }
}

impl fmt::Display for MessageSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = [
            self.error().map(str::to_owned),
            self.epoch.map(|epoch| format!("epoch {epoch}")),
            self.content.text(),
        ];
        f.write_str(&parts.into_iter().flatten().collect::<Vec<_>>().join(", "))
    }
}

impl Content {
    fn text(self) -> Option<String> {
        Some(match self {
            Content::None => return None,
            Content::Vote {
                log_end,
                last_epoch,
                is_pre_vote,
            } => {
                let phase = if is_pre_vote { "pre-vote, " } else { "" };
                format!("{phase}log end offset {log_end}, last epoch {last_epoch}")
            }
            Content::VoteResult { is_granted: true } => "granted".to_owned(),
            Content::VoteResult { is_granted: false } => "rejected".to_owned(),
            Content::Leader(..0) => "no leader".to_owned(),
            Content::Leader(id) => format!("leader {id}"),
            Content::Voter(id) => format!("voter {id}"),
            Content::Fetch { offset, last_epoch } => {
                format!("offset {offset}, last epoch {last_epoch}")
            }
            Content::Records {
                offsets,
                high_watermark,
            } => {
                let records = offsets.map_or_else(
                    || "no records".to_owned(),
                    |(first, last)| format!("offsets {first} to {last}"),
                );
                match high_watermark {
                    ..0 => format!("{records}, no high watermark"),
                    _ => format!("{records}, high watermark {high_watermark}"),
                }
            }
            Content::Divergence { end_offset, epoch } => {
                format!("diverging epoch {epoch}, which ends at offset {end_offset}")
            }
            Content::SnapshotNeeded(id) => format!("fetch snapshot {}-{}", id.offset, id.epoch),
            Content::SnapshotPart(id, position) => {
                format!("snapshot {}-{}, position {position}", id.offset, id.epoch)
            }
            Content::Heartbeat { metadata_offset } => {
                format!("heartbeat, metadata offset {metadata_offset}")
            }
            Content::HeartbeatResult(reply) if reply.should_shut_down => {
                "heartbeat, may shut down".to_owned()
            }
            Content::HeartbeatResult(reply) if reply.is_fenced => "heartbeat, fenced".to_owned(),
            Content::HeartbeatResult(_) => "heartbeat, unfenced".to_owned(),
            Content::Operation(name) => name.to_owned(),
        })
    }
}

/// The error of a controller's response, or else that of its first refused item.
pub fn controller_error(outcome: &Result<ControllerResponse, RequestError>) -> Option<Errors> {
    match outcome {
        Ok(ControllerResponse::Features(results)) => results
            .values()
            .find_map(|result| result.as_ref().err())
            .map(error_code),
        Ok(response) => Some(response.first_error()?.error.into()),
        Err(error) => Some(error_code(error)),
    }
}
