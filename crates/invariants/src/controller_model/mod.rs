//! A reference model of the controller, against which responses and metadata are checked. It shares no code with the controller.
//!
//! It replays the committed records, determines which responses a state allows, and computes the exact response and the metadata after
//! a request. Where Kafka chooses at random, as for ids and placements, it takes the controller's choice and checks that it is allowed.
//!
//! Reading order: `metadata` and `state` (the content, and how records change it), `allowed` (the possible error codes), [`Exchange`],
//! `response` (the exact responses), `handler` (one request), and then one file for each kind of request.

mod allowed;
mod brokers;
mod configs;
mod exchange;
mod handler;
mod metadata;
mod partition;
mod replicas;
mod response;
mod security;
mod state;
#[cfg(test)]
mod tests;
mod topics;

use std::collections::BTreeMap;

pub use exchange::{ControllerState, Exchange};
use handler::RequestHandler;
use protocol::controller::ControllerRequest;
use releases::Release;
use response::{ModelError, Response};
pub(crate) use state::{Replay, State};

use super::Breach;

/// Older releases handle broker sessions and eligible leader replicas differently.
const OLDEST_MODELLED_RELEASE: Release = Release::V4_1_1;

/// The broker state that a controller keeps only in memory. Each activation resets it.
#[derive(Clone, Debug, Default)]
pub struct Sessions(Option<BTreeMap<i32, handler::Session>>);

/// The result of comparing an [`Exchange`] with the model.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verdict {
    /// The response and the effect match the model.
    Right,
    /// The response or the effect differs from the model.
    Wrong(Breach),
    /// The model does not cover this request in this state.
    NotModelled,
}

impl Sessions {
    /// Whether `request` can change a broker session. If such a request skips [`Self::check`], the modelled sessions become stale.
    pub fn are_affected_by(request: &ControllerRequest) -> bool {
        matches!(
            request,
            ControllerRequest::BrokerHeartbeat(_)
                | ControllerRequest::RegisterBroker(_)
                | ControllerRequest::UnregisterBroker(_)
        )
    }

    /// Compares an exchange with the model. `command` identifies the request in the text of a violation.
    pub fn check(&mut self, exchange: Exchange<'_>, command: &str) -> Verdict {
        if exchange.config.release < OLDEST_MODELLED_RELEASE {
            return Verdict::NotModelled;
        }
        let normalized_request = exchange.request.to_general_variant();
        let exchange = Exchange {
            request: normalized_request.as_ref().unwrap_or(exchange.request),
            ..exchange
        };
        let [before, actual] = exchange.metadata();
        let actual_response = Response::from_result(exchange.outcome);
        let sessions = self.0.get_or_insert_with(|| {
            brokers::sessions_at_activation(&before, exchange.times().start)
        });
        // An expired session fences its broker between two requests, which ends a controlled shutdown.
        for (id, session) in &mut *sessions {
            if before
                .brokers
                .get(id)
                .is_some_and(|broker| broker.is_fenced)
            {
                session.shutdown = None;
            }
        }
        let mut handler = RequestHandler {
            exchange,
            before: &before,
            actual: &actual,
            actual_response: &actual_response,
            after: before.clone(),
            sessions,
        };
        let (mut expected, request) = (handler.run(), command.to_owned());
        if let (Ok(Response::Heartbeat(heartbeat)), Ok(Response::Heartbeat(actual))) =
            (&mut expected, &actual_response)
            && exchange.config.release.runs_on_jars()
        {
            // Real Kafka's heartbeat response has no `in_controlled_shutdown` field, so it is not compared.
            heartbeat.in_controlled_shutdown = actual.in_controlled_shutdown;
        }
        let difference = match expected {
            Err(ModelError::NotModelled) => return Verdict::NotModelled,
            Err(ModelError::InvalidChoice(reason)) => Some(reason.to_owned()),
            _ if expected != actual_response => {
                let [found, expected] = [&actual_response, &expected].map(response::describe);
                return Verdict::Wrong(Breach::OtherResponse {
                    request,
                    found,
                    expected,
                });
            }
            _ => handler.after.difference(&actual),
        };
        difference.map_or(Verdict::Right, |difference| {
            Verdict::Wrong(Breach::OtherEffect {
                request,
                difference,
            })
        })
    }
}
