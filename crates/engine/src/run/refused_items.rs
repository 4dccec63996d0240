//! The items of a request that a response refuses one by one.

use quorum_controller::{ApiError, ControllerResponse};
use raft::message::Errors;
use records::Uuid;
use world::AdminResponse;

use crate::observer::ResponseCode;

/// What a response calls an item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ItemKey {
    Topic(String),
    TopicId(Uuid),
    Partition(String, i32),
    User(String),
}

#[derive(Clone, Debug)]
pub(crate) struct RefusedItem {
    pub(crate) key: ItemKey,
    pub(super) error: ApiError,
}

impl RefusedItem {
    /// The refused items, in the order of the response. Empty for the APIs whose requests can be repeated without an error.
    pub(super) fn all_of(response: &AdminResponse) -> Vec<Self> {
        use ControllerResponse as Response;
        let AdminResponse::Controller(Ok(response)) = response else {
            return Vec::new();
        };
        let mut items = Vec::new();
        let mut add = |key, error: Option<&ApiError>| {
            items.extend(error.cloned().map(|error| RefusedItem { key, error }));
        };
        match response {
            Response::TopicsCreated(topics) => {
                for topic in topics {
                    let key = ItemKey::Topic(topic.name.clone());
                    add(key, topic.outcome.as_ref().err());
                }
            }
            Response::TopicsDeleted(topics) | Response::PartitionsCreated(topics) => {
                for (name, outcome) in topics {
                    add(ItemKey::Topic(name.clone()), outcome.as_ref().err());
                }
            }
            Response::TopicsDeletedById(topics) => {
                for (id, outcome) in topics {
                    add(ItemKey::TopicId(*id), outcome.as_ref().err());
                }
            }
            Response::LeadersElected(topics) | Response::Reassigned { topics, .. } => {
                for (name, results) in topics {
                    for result in results {
                        let key = ItemKey::Partition(name.clone(), result.partition);
                        add(key, result.outcome.as_ref().err());
                    }
                }
            }
            Response::ScramCredentialsAltered(users) => {
                for (name, outcome) in users {
                    add(ItemKey::User(name.clone()), outcome.as_ref().err());
                }
            }
            _ => {}
        }
        items
    }

    pub(crate) fn code(&self) -> ResponseCode {
        Errors(self.error.error.code()).into()
    }
}
