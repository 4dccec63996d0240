//! Converts a wire response to a [`ControllerResponse`] or a [`RequestError`] (`4.4:core/…/server/ControllerApis.scala`).

use super::partition_results::{
    altered_partitions, assigned_replicas, elected_leaders, reassigned_partitions,
};
use super::resource_results::{
    altered_configs, altered_credentials, altered_quotas, created_acls, created_partitions,
    created_topics, deleted_acls, deleted_topics, deleted_topics_by_id, set_configs_result,
};
use super::status::{Failure, ResponseResult, Status, status};
use super::validation::{DecodeResult, require_default, require_same_keys, unexpected};
use crate::controller::{
    BrokerHeartbeat, ControllerRequest, ControllerResponse, HeartbeatReply, RequestError,
    UpdateFeatures,
};
use crate::message::Errors;
use crate::wire::controller_rpc::{
    BrokerHeartbeatResponse, ControllerMessage, UpdateFeaturesResponse,
};
use crate::wire::{DecodeError, Message};

const LAST_VERSION_WITH_PER_FEATURE_RESULTS: i16 = 1;

/// The outer error means that the response cannot be converted; the inner error is the controller's rejection of the request.
pub(super) fn to_outcome(
    request: &ControllerRequest,
    response: &Message,
    version: i16,
) -> DecodeResult<Result<ControllerResponse, RequestError>> {
    let result = match (request, response) {
        (
            ControllerRequest::RegisterController(_),
            Message::ControllerRegistrationResponse(data),
        ) => {
            require_default("throttleTimeMs", data.throttle_time_ms)?;
            status_only_response(status!(data))
        }
        (_, Message::Controller(data)) => {
            require_default("throttleTimeMs", data.throttle_time_ms())?;
            convert_response(request, data, version)
        }
        _ => return Err(api_mismatch(request.name())),
    };
    match result {
        Ok(response) => Ok(Ok(response)),
        Err(Failure::Request(status)) => request_error(request, status).map(Err),
        Err(Failure::Content(error)) => Err(error),
    }
}

pub(super) fn api_mismatch(request: &str) -> DecodeError {
    unexpected("apiKey", "a request of this API", request)
}

fn request_error(request: &ControllerRequest, status: Status) -> DecodeResult<RequestError> {
    match (request, status.code) {
        (ControllerRequest::UnregisterController(id), Errors::CONTROLLER_ID_NOT_REGISTERED) => {
            Ok(RequestError::ControllerIdNotRegistered { controller: *id })
        }
        (ControllerRequest::UnregisterController(_), Errors::INVALID_REQUEST) => {
            let reason = status.reason();
            Ok(RequestError::InvalidRequest { reason })
        }
        _ => status.request_error(),
    }
}

fn convert_response(
    request: &ControllerRequest,
    response: &ControllerMessage,
    version: i16,
) -> ResponseResult {
    use ControllerMessage as Wire;
    use ControllerRequest as Req;
    match (request, response) {
        (Req::CreateTopics(body), Wire::CreateTopicsResponse(data)) => {
            created_topics(&body.as_slice().into(), data, version)
        }
        (Req::CreateConfiguredTopics(body), Wire::CreateTopicsResponse(data)) => {
            created_topics(body, data, version)
        }
        (Req::DeleteTopics(body), Wire::DeleteTopicsResponse(data)) => deleted_topics(body, data),
        (Req::CreatePartitions(body), Wire::CreatePartitionsResponse(data)) => {
            created_partitions(body, data)
        }
        (Req::SetConfigs(body), Wire::IncrementalAlterConfigsResponse(data)) => {
            set_configs_result(body, &data.responses)
        }
        (Req::AlterConfigs(body), Wire::IncrementalAlterConfigsResponse(data)) => {
            altered_configs(body, &data.responses)
        }
        (Req::AlterConfigs(body), Wire::AlterConfigsResponse(data)) => {
            altered_configs(body, &data.responses)
        }
        (Req::DeleteTopicsById(ids), Wire::DeleteTopicsResponse(data)) => {
            deleted_topics_by_id(ids, data)
        }
        (Req::ElectAllLeaders(_), Wire::ElectLeadersResponse(data)) => {
            elected_leaders(None, data, version)
        }
        (Req::CreateAcls(body), Wire::CreateAclsResponse(data)) => created_acls(body, data),
        (Req::DeleteAcls(body), Wire::DeleteAclsResponse(data)) => deleted_acls(body, data),
        (Req::AlterClientQuotas(body), Wire::AlterClientQuotasResponse(data)) => {
            altered_quotas(body, data)
        }
        (Req::AlterScramCredentials(body), Wire::AlterUserScramCredentialsResponse(data)) => {
            altered_credentials(body, data)
        }
        (Req::ElectLeaders(body), Wire::ElectLeadersResponse(data)) => {
            elected_leaders(Some(body), data, version)
        }
        (Req::Reassign(body), Wire::AlterPartitionReassignmentsResponse(data)) => {
            reassigned_partitions(body, data)
        }
        (Req::AlterPartition(body), Wire::AlterPartitionResponse(data)) => {
            altered_partitions(body, data)
        }
        (Req::AssignReplicas(body), Wire::AssignReplicasToDirsResponse(data)) => {
            assigned_replicas(body, data)
        }
        (Req::UpdateFeatures(body), Wire::UpdateFeaturesResponse(data)) => {
            updated_features(body, data, version)
        }
        (Req::BrokerHeartbeat(body), Wire::BrokerHeartbeatResponse(data)) => {
            heartbeat_reply(body, data)
        }
        (
            Req::RegisterBroker(_) | Req::RegisterForeignBroker(..),
            Wire::BrokerRegistrationResponse(data),
        ) => registered_broker(data.error_code, data.broker_epoch),
        (Req::AllocateProducerIds { .. }, Wire::AllocateProducerIdsResponse(data)) => {
            Status::new(data.error_code, None).check_top_level()?;
            let (first, count) = (data.producer_id_start, data.producer_id_len);
            Ok(ControllerResponse::ProducerIds { first, count })
        }
        (Req::UnregisterBroker(_), Wire::UnregisterBrokerResponse(data)) => {
            status_only_response(status!(data))
        }
        (Req::UnregisterController(_), Wire::UnregisterControllerResponse(data)) => {
            status_only_response(status!(data))
        }
        _ => Err(api_mismatch(request.name()).into()),
    }
}

fn registered_broker(code: Errors, epoch: i64) -> ResponseResult {
    Status::new(code, None).check_top_level()?;
    Ok(ControllerResponse::BrokerRegistered { epoch })
}

fn status_only_response(status: Status) -> ResponseResult {
    status.check_top_level().map(|()| ControllerResponse::Done)
}

fn updated_features(
    request: &UpdateFeatures,
    data: &UpdateFeaturesResponse,
    version: i16,
) -> ResponseResult {
    status!(data).check_top_level()?;
    if version > LAST_VERSION_WITH_PER_FEATURE_RESULTS {
        return Ok(ControllerResponse::FeaturesUpdated);
    }
    let names = request.updates.iter().map(|update| &update.feature);
    require_same_keys(names, data.results.iter().map(|entry| &entry.feature))?;
    let results = data.results.iter().map(|entry| {
        let result = match entry.error_code {
            Errors::NONE => Ok(()),
            _ => Err(status!(entry).request_error()?),
        };
        Ok((entry.feature.clone(), result))
    });
    Ok(ControllerResponse::Features(
        results.collect::<DecodeResult<_>>()?,
    ))
}

fn heartbeat_reply(request: &BrokerHeartbeat, data: &BrokerHeartbeatResponse) -> ResponseResult {
    Status::new(data.error_code, None).check_top_level()?;
    let wants_shutdown = request.want_shut_down();
    Ok(ControllerResponse::Heartbeat(HeartbeatReply {
        is_caught_up: data.is_caught_up,
        is_fenced: data.is_fenced,
        // This flag is not on the wire. It is true for an unfenced broker that requested a shutdown and must still wait.
        in_controlled_shutdown: wants_shutdown && !data.is_fenced && !data.should_shut_down,
        should_shut_down: data.should_shut_down,
    }))
}
