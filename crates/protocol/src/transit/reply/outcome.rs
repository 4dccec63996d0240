//! From the form of a response to the outcome of its request (`4.4:core/…/server/ControllerApis.scala`).

use super::content::{Read, same_parts, unexpected, unused};
use super::content_results::{
    altered_configs, altered_credentials, altered_quotas, created_acls, created_partitions,
    created_topics, deleted_acls, deleted_topics, set_configs,
};
use super::partition_results::{altered, assigned, elected, reassigned};
use super::status::{Answer, Failure, Status, status};
use crate::controller::{
    BrokerHeartbeat, BrokerWish, ControllerRequest, ControllerResponse, HeartbeatReply,
    RequestError, UpdateFeatures,
};
use crate::message::Errors;
use crate::wire::controller_rpc::{
    BrokerHeartbeatResponse, ControllerMessage, UpdateFeaturesResponse, with_controller_apis,
};
use crate::wire::{DecodeError, Message};

/// The last version of `UPDATE_FEATURES` with a result for each feature.
const LAST_WITH_RESULTS: i16 = 1;

pub(super) fn outcome(
    request: &ControllerRequest,
    response: &Message,
    version: i16,
) -> Read<Result<ControllerResponse, RequestError>> {
    let answer = match (request, response) {
        (
            ControllerRequest::RegisterController(_),
            Message::ControllerRegistrationResponse(form),
        ) => {
            unused("throttleTimeMs", form.throttle_time_ms)?;
            done(status!(form))
        }
        (_, Message::Controller(form)) => {
            unused("throttleTimeMs", throttle_time_ms(form))?;
            answer(request, form, version)
        }
        _ => return Err(other_api(request.name())),
    };
    match answer {
        Ok(response) => Ok(Ok(response)),
        Err(Failure::Request(status)) => request_error(request, status).map(Err),
        Err(Failure::Content(error)) => Err(error),
    }
}

pub(super) fn other_api(request: &str) -> DecodeError {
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

fn request_error(request: &ControllerRequest, status: Status) -> Read<RequestError> {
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

fn answer(request: &ControllerRequest, response: &ControllerMessage, version: i16) -> Answer {
    use ControllerMessage as Form;
    use ControllerRequest as Req;
    match (request, response) {
        (Req::CreateTopics(it), Form::CreateTopicsResponse(form)) => {
            created_topics(&it.as_slice().into(), form, version)
        }
        (Req::CreateConfiguredTopics(it), Form::CreateTopicsResponse(form)) => {
            created_topics(it, form, version)
        }
        (Req::DeleteTopics(it), Form::DeleteTopicsResponse(form)) => deleted_topics(it, form),
        (Req::CreatePartitions(it), Form::CreatePartitionsResponse(form)) => {
            created_partitions(it, form)
        }
        (Req::SetConfigs(it), Form::IncrementalAlterConfigsResponse(form)) => set_configs(it, form),
        (Req::AlterConfigs(it), Form::IncrementalAlterConfigsResponse(form)) => {
            altered_configs(it, form)
        }
        (Req::CreateAcls(it), Form::CreateAclsResponse(form)) => created_acls(it, form),
        (Req::DeleteAcls(it), Form::DeleteAclsResponse(form)) => deleted_acls(it, form),
        (Req::AlterClientQuotas(it), Form::AlterClientQuotasResponse(form)) => {
            altered_quotas(it, form)
        }
        (Req::AlterScramCredentials(it), Form::AlterUserScramCredentialsResponse(form)) => {
            altered_credentials(it, form)
        }
        (Req::ElectLeaders(it), Form::ElectLeadersResponse(form)) => elected(it, form, version),
        (Req::Reassign(it), Form::AlterPartitionReassignmentsResponse(form)) => {
            reassigned(it, form)
        }
        (Req::AlterPartition(it), Form::AlterPartitionResponse(form)) => altered(it, form),
        (Req::AssignReplicas(it), Form::AssignReplicasToDirsResponse(form)) => assigned(it, form),
        (Req::UpdateFeatures(it), Form::UpdateFeaturesResponse(form)) => {
            updated_features(it, form, version)
        }
        (Req::BrokerHeartbeat(it), Form::BrokerHeartbeatResponse(form)) => heartbeat(it, form),
        (Req::RegisterBroker(_), Form::BrokerRegistrationResponse(form)) => {
            Status::new(form.error_code, None).of_request()?;
            let epoch = form.broker_epoch;
            Ok(ControllerResponse::BrokerRegistered { epoch })
        }
        (Req::AllocateProducerIds { .. }, Form::AllocateProducerIdsResponse(form)) => {
            Status::new(form.error_code, None).of_request()?;
            let (first, count) = (form.producer_id_start, form.producer_id_len);
            Ok(ControllerResponse::ProducerIds { first, count })
        }
        (Req::UnregisterBroker(_), Form::UnregisterBrokerResponse(form)) => done(status!(form)),
        (Req::UnregisterController(_), Form::UnregisterControllerResponse(form)) => {
            done(status!(form))
        }
        _ => Err(other_api(request.name()).into()),
    }
}

fn done(status: Status) -> Answer {
    status.of_request().map(|()| ControllerResponse::Done)
}

fn updated_features(asked: &UpdateFeatures, form: &UpdateFeaturesResponse, version: i16) -> Answer {
    status!(form).of_request()?;
    if version > LAST_WITH_RESULTS {
        return Ok(ControllerResponse::FeaturesUpdated);
    }
    let names = asked.updates.iter().map(|it| &it.feature);
    same_parts(names, form.results.iter().map(|it| &it.feature))?;
    let results = form.results.iter().map(|it| {
        let result = match it.error_code {
            Errors::NONE => Ok(()),
            _ => Err(status!(it).request_error()?),
        };
        Ok((it.feature.clone(), result))
    });
    Ok(ControllerResponse::Features(results.collect::<Read<_>>()?))
}

fn heartbeat(asked: &BrokerHeartbeat, form: &BrokerHeartbeatResponse) -> Answer {
    Status::new(form.error_code, None).of_request()?;
    let wants_to_stop = matches!(
        asked.wish,
        BrokerWish::ShutDown | BrokerWish::FenceAndShutDown
    );
    Ok(ControllerResponse::Heartbeat(HeartbeatReply {
        is_caught_up: form.is_caught_up,
        is_fenced: form.is_fenced,
        // This flag is not on the wire. A broker that wants to stop and must still wait is in a controlled shutdown.
        in_controlled_shutdown: wants_to_stop && !form.is_fenced && !form.should_shut_down,
        should_shut_down: form.should_shut_down,
    }))
}
