//! One request to the controller with its response, and the controller's state before and after it.

use std::ops::Range;

use determinism::Time;
use image::MetadataImage;
use protocol::controller::{ControllerRequest, ControllerResponse, RequestError};
use releases::Rules;

/// The state of the active controller at one point in time.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ControllerState {
    pub at: Time,
    /// The controller's metadata, including uncommitted records.
    pub image: MetadataImage,
    /// The offset of the controller's next record.
    pub next_offset: i64,
}

impl ControllerState {
    /// Captures the controller's state at time `at`.
    pub fn new(at: Time, image: MetadataImage, next_offset: i64) -> Self {
        ControllerState {
            at,
            image,
            next_offset,
        }
    }
}

/// A request and its response. The controller did no other work between the two.
#[derive(Clone, Copy, Debug)]
pub struct Exchange<'a> {
    pub config: &'a config::ServerConfig,
    pub request: &'a ControllerRequest,
    pub outcome: &'a Result<ControllerResponse, RequestError>,
    /// The controller's state when the request was sent, and when the response arrived.
    pub states: [&'a ControllerState; 2],
}

/// What decides the result of a request besides the [`Exchange`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Circumstances<'a> {
    pub(crate) rules: &'a Rules,
    /// The controller's committed metadata; `None` if it has no uncommitted changes.
    pub(crate) committed: Option<&'a MetadataImage>,
    /// Whether other events wait in the controller's queue.
    pub(crate) has_backlog: bool,
}

impl<'a> Circumstances<'a> {
    pub(crate) fn of_idle(rules: &'a Rules) -> Self {
        Circumstances {
            rules,
            committed: None,
            has_backlog: false,
        }
    }
}

impl Exchange<'_> {
    /// The interval from the request to the response.
    pub(super) fn times(&self) -> Range<Time> {
        self.states[0].at..self.states[1].at
    }

    /// A range that contains the offsets of the request's records.
    pub(super) fn offsets(&self) -> Range<i64> {
        self.states[0].next_offset..self.states[1].next_offset
    }
}
