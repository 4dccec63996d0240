//! [`ProcessedRequest`]: a request with its result and the state before it, for checks against a reference model.

use std::fmt;

use determinism::Time;
use image::MetadataImage;

use crate::request::{ControllerRequest, ControllerResponse, RequestError, RequestId};

/// A request that an active controller has processed in one event.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ProcessedRequest {
    pub id: RequestId,
    pub request: ControllerRequest,
    /// The response, which the controller sends once its records are committed.
    pub outcome: Result<ControllerResponse, RequestError>,
    /// The epoch in which the controller was active.
    pub epoch: i32,
    pub queued_at: Time,
    /// The time of the event.
    pub at: Time,
    pub image_before: MetadataImage,
    pub next_offset_before: i64,
}

/// The request of the last event, if it had one.
#[derive(Clone, Default)]
pub(super) struct LastRequest(pub(super) Option<Box<ProcessedRequest>>);

/// Omits the request: this output is hashed to compare simulation states, and the request has no effect on the rest of a run.
impl fmt::Debug for LastRequest {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        Ok(())
    }
}

impl LastRequest {
    pub(super) fn set_outcome(
        &mut self,
        outcome: impl FnOnce() -> Result<ControllerResponse, RequestError>,
    ) {
        if let Some(processed) = &mut self.0 {
            processed.outcome = outcome();
        }
    }
}
