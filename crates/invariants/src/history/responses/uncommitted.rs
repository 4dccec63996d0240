//! The part of LIN-2 about refusals that are based on uncommitted records.

use node::{NodeView, ProcessedRequest};
use raft::message::Errors;

use super::{PendingRequest, Responses};
use crate::admin_model::Request;
use crate::controller_model::{State, supports};
use crate::metadata::Metadata;

/// Whether Kafka refuses this request with an exception. That response does not wait until the earlier records are committed
/// (`ControllerWriteEvent` in `4.4:metadata/…/controller/QuorumController.java`).
fn is_refused_at_once(request: &Request) -> bool {
    matches!(
        request,
        Request::RegisterBroker { .. }
            | Request::Heartbeat { .. }
            | Request::UnregisterController(_)
    )
}

impl PendingRequest {
    /// Records what the metadata of a modelled controller allowed when it refused the request.
    pub(super) fn on_processed(&mut self, node: NodeView<'_>, processed: &ProcessedRequest) {
        if processed.outcome.is_err()
            && is_refused_at_once(&self.request)
            && let Some(node) = node.model()
        {
            let uncommitted = State {
                metadata: Metadata::of_nodes(&processed.image_before).into(),
                kraft_version: node.replica().log_kraft_version(),
                voters: None,
            };
            self.uncommitted_codes = uncommitted.allowed_codes(&self.request, &self.server);
        }
    }
}

impl Responses {
    /// Whether the controller's uncommitted records explain a refusal with `code`.
    pub(super) fn reflects_uncommitted_state(
        &self,
        pending: &PendingRequest,
        code: Errors,
    ) -> bool {
        match &pending.uncommitted_codes {
            Some(codes) => codes.contains(&code),
            None => self.may_overlap(pending, code),
        }
    }

    /// A real controller does not show its uncommitted records, so this looks for a request or a bootstrap that may have written one.
    fn may_overlap(&self, pending: &PendingRequest, code: Errors) -> bool {
        let is_repeated = |id| {
            self.registration_counts
                .get(id)
                .is_some_and(|count| *count > 1)
        };
        let mut others = self.pending.values().map(|other| &other.request);
        match (&pending.request, code) {
            (Request::RegisterBroker { features, .. }, Errors::UNSUPPORTED_VERSION) => {
                let sets_unsupported_level = |other: &Request| {
                    matches!(other, Request::UpdateFeatures { levels, is_dry_run: false, .. }
                        if levels.iter().any(|(name, level)| !supports(features, name, *level)))
                };
                pending.precedes_bootstrap || others.any(sets_unsupported_level)
            }
            (Request::RegisterBroker { id, .. }, Errors::DUPLICATE_BROKER_REGISTRATION) => others
                .any(|other| match other {
                    Request::RegisterBroker { id: other, .. } => other == id,
                    _ => false,
                }),
            (Request::UnregisterController(id), Errors::CONTROLLER_ID_NOT_REGISTERED) => {
                is_repeated(id)
                    || others.any(|other| matches!(other, Request::UpdateFeatures { .. }))
            }
            (Request::Heartbeat { id, .. }, Errors::STALE_BROKER_EPOCH) => {
                is_repeated(id)
                    || self
                        .pending_registrations
                        .values()
                        .any(|broker| broker == id)
            }
            _ => false,
        }
    }
}
