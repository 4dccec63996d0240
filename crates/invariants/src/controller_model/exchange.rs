//! One request to the controller with its response, and the controller's state before and after it.

use std::collections::BTreeSet;
use std::ops::Range;

use determinism::Time;
use image::MetadataImage;
use image::parts::configs::TOPIC;
use image::parts::topics::TopicImage;
use protocol::controller::{ControllerRequest, ControllerResponse, RequestError, ResourceKind};

use super::metadata::{Metadata, names_collide};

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
#[non_exhaustive]
pub struct Exchange<'a> {
    pub config: &'a config::ServerConfig,
    pub request: &'a ControllerRequest,
    pub outcome: &'a Result<ControllerResponse, RequestError>,
    /// The controller's state when the request was sent, and when the response arrived.
    pub states: [&'a ControllerState; 2],
}

impl<'a> Exchange<'a> {
    /// Creates an exchange with a controller that runs with `config`.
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

    /// Returns the metadata before and after the request. For speed, unrelated topics are omitted if the request is about one topic.
    pub(super) fn metadata(&self) -> [Metadata; 2] {
        let images = self.states.map(|state| &state.image);
        let Some(requested_topic) = self.single_topic() else {
            return images.map(|image| Metadata::from_image(image, None));
        };
        let [before, after] = images;
        let mut topics: BTreeSet<&str> = before
            .topics()
            .changed_names(after.topics())
            .chain([requested_topic])
            .collect();
        let changed_configs = before.configs().changed_resources(after.configs());
        topics.extend(
            changed_configs
                .filter(|(kind, _)| *kind == TOPIC)
                .map(|(_, name)| &**name),
        );
        if requested_topic.contains(['.', '_']) {
            let all = before.topics().iter().map(TopicImage::name);
            topics.extend(all.filter(|topic| names_collide(topic, requested_topic)));
        }
        images.map(|image| Metadata::from_image(image, Some(&topics)))
    }

    fn single_topic(&self) -> Option<&str> {
        match self.request {
            ControllerRequest::CreateConfiguredTopics(request) => {
                Some(&request.topics.first()?.topic.name)
            }
            ControllerRequest::DeleteTopics(names) => Some(names.first()?),
            ControllerRequest::AlterConfigs(request) => {
                let (resource, _) = request.resources.first()?;
                (resource.kind == ResourceKind::Topic).then_some(&resource.name)
            }
            _ => None,
        }
    }

    /// The interval from the request to the response.
    pub(super) fn times(&self) -> Range<Time> {
        self.states[0].at..self.states[1].at
    }

    /// A range that contains the offsets of the request's records.
    pub(super) fn offsets(&self) -> Range<i64> {
        self.states[0].next_offset..self.states[1].next_offset
    }
}
