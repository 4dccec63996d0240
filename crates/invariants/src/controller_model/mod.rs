//! A reference model of the controller, against which responses and metadata are checked. It shares no code with the controller.
//!
//! It determines which responses the committed metadata allow, and computes the exact response and the metadata after
//! a request. Where Kafka chooses at random, as for ids and placements, it takes the controller's choice and checks that it is allowed.
//!
//! Reading order: `state` and `allowed` (the possible error codes), [`Exchange`] and `plain_image` (the metadata around a request),
//! `response` (the exact responses), `handler` (one request), and then one file for each kind of request.

mod allowed;
mod brokers;
mod configs;
mod exchange;
mod handler;
mod objection;
mod partition;
mod plain_image;
mod replicas;
mod response;
mod security;
mod state;
#[cfg(test)]
mod tests;
mod topic_configs;
mod topics;

use std::cell::Cell;
use std::collections::BTreeMap;

pub(crate) use self::allowed::supports;
pub(crate) use exchange::Circumstances;
pub use exchange::{ControllerState, Exchange};
use handler::{RequestHandler, Session};
use image::MetadataImage;
pub(crate) use objection::Objection;
use plain_image::PlainImage;
use protocol::controller::{ControllerRequest, ControllerResponse, RequestError};
use response::Response;
pub(crate) use response::acl_fields;
pub(crate) use state::{Difference, State};

use super::Skip;
use super::coverage::Coverage;

/// The broker state that a controller keeps only in memory. Each activation resets it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sessions {
    by_broker: Option<BTreeMap<i32, Session>>,
    /// The controller's image at the last request, and its conversion. The next request converts only what has changed since.
    converted: (MetadataImage, PlainImage),
}

/// Compares the response that a client received with the one that the controller had prepared.
pub(crate) fn compare_responses(
    [received, prepared]: [&Result<ControllerResponse, RequestError>; 2],
) -> Result<(), Objection> {
    response::compare(
        &Response::from_result(received),
        &Response::from_result(prepared),
    )
}

/// The broker whose session `request` can change.
fn session_owner(request: &ControllerRequest) -> Option<i32> {
    match request {
        ControllerRequest::BrokerHeartbeat(heartbeat) => Some(heartbeat.broker_id.0),
        ControllerRequest::RegisterBroker(broker) => Some(broker.broker_id.0),
        ControllerRequest::UnregisterBroker(id) => Some(id.0),
        _ => None,
    }
}

impl Sessions {
    /// Begins with the sessions that an activation gives, unless they have begun. `state` is that before the epoch's first request.
    pub(crate) fn begin(&mut self, state: &ControllerState, rules: &releases::Rules) {
        self.by_broker
            .get_or_insert_with(|| brokers::sessions_at_activation(state, rules));
    }

    /// Forgets the sessions that a request may have changed unnoticed. They are known again after the broker's next checked request.
    pub(crate) fn forget(&mut self, request: &ControllerRequest) {
        let Some(sessions) = &mut self.by_broker else {
            return;
        };
        if let Some(id) = session_owner(request) {
            let session = sessions.entry(id).or_default();
            session.is_unknown = true;
            if !matches!(request, ControllerRequest::BrokerHeartbeat(_)) {
                session.registered_before = None;
            }
        } else if matches!(request, ControllerRequest::WriteRecords(_)) {
            // Injected records can register any broker, so those without a session are unknown too.
            sessions.clear();
        }
    }

    fn convert(&mut self, image: &MetadataImage) -> PlainImage {
        let (last, plain) = &mut self.converted;
        if last.hash() != image.hash() {
            plain.update(last, image);
            last.clone_from(image);
        }
        plain.clone()
    }

    /// Compares an exchange with the model.
    pub(crate) fn compare(
        &mut self,
        exchange: Exchange<'_>,
        circumstances: Circumstances<'_>,
        coverage: &mut Coverage,
    ) -> Result<(), Objection> {
        self.begin(exchange.states[0], circumstances.rules);
        let [before, actual] = &exchange.states.map(|state| self.convert(&state.image));
        let sessions = self.by_broker.get_or_insert_default();
        let actual_response = Response::from_result(exchange.outcome);
        brokers::update_sessions(sessions, before, &exchange);
        let mut handler = RequestHandler {
            exchange,
            circumstances,
            before,
            actual,
            actual_response: &actual_response,
            after: before.clone(),
            sessions,
            assumption: None,
            has_adopted: Cell::new(false),
        };
        let mut expected = handler.run();
        if let (Ok(Response::Heartbeat(heartbeat)), Ok(Response::Heartbeat(actual))) =
            (&mut expected, &actual_response)
            && exchange.config.release.runs_on_jars()
        {
            // Real Kafka's heartbeat response has no `in_controlled_shutdown` field, so it is not compared.
            heartbeat.in_controlled_shutdown = actual.in_controlled_shutdown;
        }
        let result = response::compare(&actual_response, &expected).and_then(|()| {
            let difference = handler.after.difference(actual);
            difference.map_or(Ok(()), |difference| Err(Objection::OtherEffect(difference)))
        });
        let assumption = handler.assumption;
        coverage.excuse_if(
            handler.has_adopted.get() && result.is_ok(),
            Skip::AdoptedDecision,
        );
        if result.is_err() {
            self.forget(exchange.request);
        }
        result?;
        assumption.map_or(Ok(()), |reason| Err(Objection::Unchecked(reason)))
    }
}
