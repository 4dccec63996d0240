//! A request that awaits its response, with the responses that the model has allowed since it was sent.

use raft::message::Errors;

use crate::admin_model::{Request, Server};
use crate::controller_model::State;

#[derive(Clone, Debug)]
pub(super) struct PendingRequest {
    pub(super) request: Request,
    pub(super) server: Server,
    /// The error codes that the model allows; `None` if the model did not cover the request in one of the states.
    pub(super) allowed_codes: Option<Vec<Errors>>,
    pub(super) was_fulfilled: bool,
    pub(super) depends_on_unknown_state: bool,
    /// Whether no metadata.version was committed at the time of the request.
    pub(super) precedes_bootstrap: bool,
    /// The committed end offset and the offset of the last voter set at the time of the request.
    pub(super) offsets_at_request: (i64, Option<i64>),
    /// The last epoch that the receiver had led at the time of the request.
    pub(super) leader_epoch: Option<i32>,
}

impl PendingRequest {
    /// Adds the error codes that `state` allows, and records whether `state` shows the request's effect.
    pub(super) fn add_candidate_state(&mut self, state: &State) {
        match (
            &mut self.allowed_codes,
            state.allowed_codes(&self.request, &self.server),
        ) {
            (Some(codes), Some(mut new_codes)) => {
                new_codes.retain(|code| !codes.contains(code));
                codes.extend(new_codes);
            }
            _ => self.allowed_codes = None,
        }
        self.was_fulfilled |= state.reflects(&self.request);
    }
}
