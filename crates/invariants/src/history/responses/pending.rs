//! A request that awaits its response, with the responses that the model has allowed since it was sent.

use raft::message::Errors;

use crate::Breach;
use crate::admin_model::{Request, Server};
use crate::controller_model::State;

#[derive(Clone, Debug)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is an independent fact about the states that the request has met"
)]
pub(super) struct PendingRequest {
    pub(super) request: Request,
    pub(super) server: Server,
    /// The error codes that the model allows; `None` if the model did not cover the request in one of the states.
    pub(super) allowed_codes: Option<Vec<Errors>>,
    /// The error codes that the controller's own metadata allowed, if they are known and it has refused the request at once.
    pub(super) uncommitted_codes: Option<Vec<Errors>>,
    pub(super) was_fulfilled: bool,
    /// Whether one of the states has ruled out a success.
    pub(super) had_to_fail: bool,
    /// Whether only the last state of the receiver's past epoch allowed a success without a write, at the time of the request.
    pub(super) needs_old_state: bool,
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
        let new_codes = state.allowed_codes(&self.request, &self.server);
        self.had_to_fail |= new_codes
            .as_ref()
            .is_some_and(|codes| !codes.contains(&Errors::NONE));
        match (&mut self.allowed_codes, new_codes) {
            (Some(codes), Some(mut new_codes)) => {
                new_codes.retain(|code| !codes.contains(code));
                codes.extend(new_codes);
            }
            _ => self.allowed_codes = None,
        }
        self.was_fulfilled |= state.reflects(&self.request);
    }

    /// Checks the error code of the response, and that a confirmed request has had its effect.
    pub(super) fn check_code(&self, code: Errors) -> Result<(), Breach> {
        let request = || self.request.to_string();
        match &self.allowed_codes {
            Some(codes) if !codes.contains(&code) => Err(Breach::WrongResponse {
                request: request(),
                found: code,
                expected: codes.clone(),
            }),
            _ if code == Errors::NONE && !self.was_fulfilled => {
                Err(Breach::WrongResult { request: request() })
            }
            _ => Ok(()),
        }
    }
}
