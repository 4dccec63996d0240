//! Extracts error codes from admin responses, and formats the responses as text.

use invariants::one_line::joined;
use node::{FinalizedFeatures, error_code};
use quorum_controller::{ControllerResponse, RequestError};
use raft::message::{
    DescribeQuorumResponse, Errors, ReplicaStateInfo, Request, Response, VoterChangeResponse,
};
use releases::raft::VoterRecords;
use world::{AdminRequest, AdminResponse, Machine};

use crate::observer::{CommandKind, EventDetail, ResponseCode};

#[derive(Clone, Copy, Debug)]
pub(super) struct LastRequest {
    /// The number of the request; `None` if the admin tool refused it without sending it.
    pub(super) number: Option<u32>,
    pub(super) code: Option<ResponseCode>,
}

pub(super) fn command_kind(admin_request: &AdminRequest) -> CommandKind {
    match admin_request {
        AdminRequest::Raft(Request::AddRaftVoter(_)) => CommandKind::AddVoter,
        AdminRequest::Raft(Request::RemoveRaftVoter(_)) => CommandKind::RemoveVoter,
        _ => CommandKind::Other,
    }
}

pub(super) fn response_code(response: &AdminResponse) -> ResponseCode {
    match response {
        AdminResponse::Disconnected => ResponseCode::DISCONNECTED,
        _ => first_error_code(response).into(),
    }
}

/// The first error code in a response; `NONE` after a disconnect, and for a list of finalized features (`Told`).
pub(super) fn first_error_code(response: &AdminResponse) -> Errors {
    match response {
        AdminResponse::Disconnected | AdminResponse::Told(_) => Errors::NONE,
        AdminResponse::Raft(Response::DescribeQuorum(response)) => {
            let partition = response.partition.as_ref();
            partition.map_or(response.error_code, |quorum| quorum.error_code)
        }
        AdminResponse::Raft(response) => response.top_level_error(),
        AdminResponse::Features(outcome) | AdminResponse::Controller(outcome) => {
            world::controller_error(outcome).unwrap_or(Errors::NONE)
        }
    }
}

/// Kafka's name of the error code, with an explanation.
pub(super) fn describe(response: &AdminResponse) -> String {
    match response {
        AdminResponse::Disconnected => "no answer, the connection is gone".to_owned(),
        AdminResponse::Raft(
            Response::AddRaftVoter(response) | Response::RemoveRaftVoter(response),
        ) => describe_voter_change(response),
        AdminResponse::Raft(Response::DescribeQuorum(quorum)) => describe_quorum(quorum),
        AdminResponse::Raft(other) => other.top_level_error().to_string(),
        AdminResponse::Told(features) => describe_features(features),
        AdminResponse::Features(outcome) | AdminResponse::Controller(outcome) => {
            describe_controller_result(outcome)
        }
    }
}

/// One line of text with the same facts as `kafka-metadata-quorum describe`.
fn describe_quorum(response: &DescribeQuorumResponse) -> String {
    let Some(quorum) = &response.partition else {
        return response.error_code.to_string();
    };
    if quorum.error_code != Errors::NONE {
        return quorum.error_code.to_string();
    }
    let replicas = |states: &[ReplicaStateInfo]| {
        let descriptions = states.iter().map(|state| {
            let id = state.replica.id;
            let end = state.log_end_offset;
            match state.replica.directory_id {
                Some(directory) => format!("{id} {directory} at {end}"),
                None => format!("{id} at {end}"),
            }
        });
        format!("{{{}}}", joined(descriptions))
    };
    format!(
        "leader {}, epoch {}, committed {}, voters {}, observers {}",
        quorum.leader_id,
        quorum.leader_epoch,
        quorum.high_watermark,
        replicas(&quorum.current_voters),
        replicas(&quorum.observers)
    )
}

/// The `kraft.version` that Kafka reports with the finalized features.
pub(super) fn kraft_version_detail(
    machine: &Machine,
    request: u32,
    response: &AdminResponse,
) -> Option<EventDetail> {
    let has_features =
        matches!(response, AdminResponse::Told(features) if !features.levels.is_empty());
    let level = machine.reported_kraft_version(request)?;
    (has_features && machine.started_rules().raft.voter_records == VoterRecords::Followed)
        .then_some(EventDetail::KRaftVersion(level))
}

fn describe_features(features: &FinalizedFeatures) -> String {
    let levels = features.levels.iter();
    let levels = joined(levels.map(|(name, level)| format!("{name} {level}")));
    match features.epoch {
        Some(epoch) => format!("{levels}, since offset {epoch}"),
        None if levels.is_empty() => "the features are not known".to_owned(),
        None => format!("{levels}, since an unknown offset"),
    }
}

fn describe_voter_change(response: &VoterChangeResponse) -> String {
    let code = response.error_code;
    match &response.error_message {
        Some(why) => format!("{code}: {why}"),
        None => code.to_string(),
    }
}

fn describe_controller_result(outcome: &Result<ControllerResponse, RequestError>) -> String {
    let describe_error = |error: &RequestError| format!("{}: {error}", error_code(error));
    match outcome {
        Ok(ControllerResponse::Features(results)) => {
            let refusal = results.values().find_map(|result| result.as_ref().err());
            refusal.map_or_else(|| Errors::NONE.to_string(), describe_error)
        }
        Ok(response) => match response.first_error() {
            Some(error) => format!("{}: {error}", error.error.name()),
            None => Errors::NONE.to_string(),
        },
        Err(error) => describe_error(error),
    }
}
