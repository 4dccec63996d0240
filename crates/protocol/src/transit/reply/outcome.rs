//! Converts a wire response to the typed outcome of its request (`4.4:core/…/server/ControllerApis.scala`).

use super::content::{DecodeResult, require_default, require_same_keys, unexpected};
use super::content_results::{
    altered_configs, altered_credentials, altered_quotas, created_acls, created_partitions,
    created_topics, deleted_acls, deleted_topics, set_configs,
};
use super::partition_results::{
    altered_partitions, assigned_replicas, elected_leaders, reassigned_partitions,
};
use super::status::{Failure, ResponseResult, Status, status};
use crate::controller::{
    BrokerHeartbeat, ControllerRequest, ControllerResponse, HeartbeatReply, RequestError,
    RequestedBrokerState, UpdateFeatures,
};
use crate::message::Errors;
use crate::wire::controller_rpc::{
    BrokerHeartbeatResponse, ControllerMessage, UpdateFeaturesResponse, with_controller_apis,
};
use crate::wire::{DecodeError, Message};

/// The last version of `UPDATE_FEATURES` with a result for each feature.
const LAST_VERSION_WITH_RESULTS: i16 = 1;

pub(super) fn outcome(
    request: &ControllerRequest,
    response: &Message,
    version: i16,
) -> DecodeResult<Result<ControllerResponse, RequestError>> {
    let result = match (request, response) {
        (
            ControllerRequest::RegisterController(_),
            Message::ControllerRegistrationResponse(form),
        ) => {
            require_default("throttleTimeMs", form.throttle_time_ms)?;
            empty_response(status!(form))
        }
        (_, Message::Controller(form)) => {
            require_default("throttleTimeMs", throttle_time_ms(form))?;
            convert_response(request, form, version)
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

macro_rules! throttle_times {
    ($($api:ident = $code:literal, flexible since $flexible:literal: $request:ident, $response:ident;)*) => {
        fn throttle_time_ms(message: &ControllerMessage) -> i32 {
            match message {
                $(ControllerMessage::$response(form) => form.throttle_time_ms,)*
                _ => 0,
            }
        }
    };
}

with_controller_apis!(throttle_times);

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
    use ControllerMessage as Form;
    use ControllerRequest as Req;
    match (request, response) {
        (Req::CreateTopics(body), Form::CreateTopicsResponse(form)) => {
            created_topics(&body.as_slice().into(), form, version)
        }
        (Req::CreateConfiguredTopics(body), Form::CreateTopicsResponse(form)) => {
            created_topics(body, form, version)
        }
        (Req::DeleteTopics(body), Form::DeleteTopicsResponse(form)) => deleted_topics(body, form),
        (Req::CreatePartitions(body), Form::CreatePartitionsResponse(form)) => {
            created_partitions(body, form)
        }
        (Req::SetConfigs(body), Form::IncrementalAlterConfigsResponse(form)) => {
            set_configs(body, form)
        }
        (Req::AlterConfigs(body), Form::IncrementalAlterConfigsResponse(form)) => {
            altered_configs(body, form)
        }
        (Req::CreateAcls(body), Form::CreateAclsResponse(form)) => created_acls(body, form),
        (Req::DeleteAcls(body), Form::DeleteAclsResponse(form)) => deleted_acls(body, form),
        (Req::AlterClientQuotas(body), Form::AlterClientQuotasResponse(form)) => {
            altered_quotas(body, form)
        }
        (Req::AlterScramCredentials(body), Form::AlterUserScramCredentialsResponse(form)) => {
            altered_credentials(body, form)
        }
        (Req::ElectLeaders(body), Form::ElectLeadersResponse(form)) => {
            elected_leaders(body, form, version)
        }
        (Req::Reassign(body), Form::AlterPartitionReassignmentsResponse(form)) => {
            reassigned_partitions(body, form)
        }
        (Req::AlterPartition(body), Form::AlterPartitionResponse(form)) => {
            altered_partitions(body, form)
        }
        (Req::AssignReplicas(body), Form::AssignReplicasToDirsResponse(form)) => {
            assigned_replicas(body, form)
        }
        (Req::UpdateFeatures(body), Form::UpdateFeaturesResponse(form)) => {
            updated_features(body, form, version)
        }
        (Req::BrokerHeartbeat(body), Form::BrokerHeartbeatResponse(form)) => heartbeat(body, form),
        (Req::RegisterBroker(_), Form::BrokerRegistrationResponse(form)) => {
            Status::new(form.error_code, None).check_top_level()?;
            let epoch = form.broker_epoch;
            Ok(ControllerResponse::BrokerRegistered { epoch })
        }
        (Req::AllocateProducerIds { .. }, Form::AllocateProducerIdsResponse(form)) => {
            Status::new(form.error_code, None).check_top_level()?;
            let (first, count) = (form.producer_id_start, form.producer_id_len);
            Ok(ControllerResponse::ProducerIds { first, count })
        }
        (Req::UnregisterBroker(_), Form::UnregisterBrokerResponse(form)) => {
            empty_response(status!(form))
        }
        (Req::UnregisterController(_), Form::UnregisterControllerResponse(form)) => {
            empty_response(status!(form))
        }
        _ => Err(api_mismatch(request.name()).into()),
    }
}

fn empty_response(status: Status) -> ResponseResult {
    status.check_top_level().map(|()| ControllerResponse::Done)
}

fn updated_features(
    request: &UpdateFeatures,
    form: &UpdateFeaturesResponse,
    version: i16,
) -> ResponseResult {
    status!(form).check_top_level()?;
    if version > LAST_VERSION_WITH_RESULTS {
        return Ok(ControllerResponse::FeaturesUpdated);
    }
    let names = request.updates.iter().map(|update| &update.feature);
    require_same_keys(names, form.results.iter().map(|entry| &entry.feature))?;
    let results = form.results.iter().map(|entry| {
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

fn heartbeat(request: &BrokerHeartbeat, form: &BrokerHeartbeatResponse) -> ResponseResult {
    Status::new(form.error_code, None).check_top_level()?;
    let wants_to_stop = matches!(
        request.wish,
        RequestedBrokerState::ShutDown | RequestedBrokerState::FenceAndShutDown
    );
    Ok(ControllerResponse::Heartbeat(HeartbeatReply {
        is_caught_up: form.is_caught_up,
        is_fenced: form.is_fenced,
        // This flag is not on the wire. A broker that wants to stop and must still wait is in a controlled shutdown.
        in_controlled_shutdown: wants_to_stop && !form.is_fenced && !form.should_shut_down,
        should_shut_down: form.should_shut_down,
    }))
}
