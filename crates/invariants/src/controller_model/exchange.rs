use std::ops::Range;

use determinism::Time;
use image::MetadataImage;
use protocol::controller::{ControllerRequest, ControllerResponse, RequestError};

/// An active controller at one moment.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ControllerState {
    pub at: Time,
    /// Its metadata, with the records that are not committed.
    pub image: MetadataImage,
    /// The offset of its next record.
    pub next_offset: i64,
}

impl ControllerState {
    /// The state at this time.
    pub fn new(at: Time, image: MetadataImage, next_offset: i64) -> Self {
        ControllerState {
            at,
            image,
            next_offset,
        }
    }
}

/// A request during which the controller did nothing else, and its response.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Exchange<'a> {
    pub config: &'a config::ServerConfig,
    pub request: &'a ControllerRequest,
    pub outcome: &'a Result<ControllerResponse, RequestError>,
    /// When the request was sent, and when the response arrived.
    pub states: [&'a ControllerState; 2],
}

impl<'a> Exchange<'a> {
    /// The exchange with a controller that has this configuration.
    pub fn new(
        config: &'a config::ServerConfig,
        request: &'a ControllerRequest,
        outcome: &'a Result<ControllerResponse, RequestError>,
        states: [&'a ControllerState; 2],
    ) -> Self {
        Exchange {
            config,
            request,
            outcome,
            states,
        }
    }

    pub(super) fn times(&self) -> Range<Time> {
        self.states[0].at..self.states[1].at
    }

    /// The offsets of the request's records are among these.
    pub(super) fn offsets(&self) -> Range<i64> {
        self.states[0].next_offset..self.states[1].next_offset
    }
}
