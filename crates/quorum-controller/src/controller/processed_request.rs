//! [`ProcessedRequest`]: a request with its result and the state before it, for checks against a reference model.

use std::fmt;

use determinism::Time;
use image::MetadataImage;

use super::Controller;
use super::event::ControllerEvent;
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
pub(super) struct LastRequest(Option<Box<ProcessedRequest>>);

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

impl Controller {
    /// The request that the last [`Self::poll_event`] processed; `None` for any other event, and on a standby.
    pub fn processed_request(&self) -> Option<&ProcessedRequest> {
        self.last_request.0.as_deref()
    }

    /// Takes the next event that is due, and notes the state before it if it is a request.
    pub(super) fn begin_event(&mut self, now: Time) -> Option<ControllerEvent> {
        self.last_request.0 = None;
        // Deferred events that are due come first, so for a request this is the time of its arrival.
        let queued_at = self.queue.next_at()?;
        let event = self.queue.pop(now)?;
        if let (ControllerEvent::Request(id, request), Some(epoch), Some(next_offset_before)) =
            (&event, self.claim_epoch, self.offsets.next_write_offset())
        {
            self.last_request.0 = Some(Box::new(ProcessedRequest {
                id: *id,
                request: request.clone(),
                outcome: Err(RequestError::TimedOut), // A fatal fault leaves the request unanswered.
                epoch,
                queued_at,
                at: now,
                image_before: self.image().clone(),
                next_offset_before,
            }));
        }
        Some(event)
    }
}
