//! The failure of a container's entry point or of a start script.

use super::container::image::Image;
use crate::diagnose::Cause;
use crate::verdict::EarlyExit;

/// Why a container or a start script exits before Kafka starts.
#[derive(Clone, Debug)]
pub(super) struct Exit {
    pub(super) cause: Cause,
    pub(super) problem: String,
    /// The change that lets the node start.
    pub(super) advice: String,
    /// Whether a container's entry point failed, rather than the start script that `--cluster-id` or `--new-cluster` simulates.
    pub(super) is_container: bool,
    /// Whether the storage tool has refused to format.
    pub(super) is_of_format: bool,
}

impl Exit {
    /// The exit of the entry point of `image`, or else of a start script.
    pub(super) fn new(image: Option<Image>, problem: &str, advice: impl Into<String>) -> Self {
        Exit {
            cause: Cause::Configuration,
            problem: format!("{} exits with status 1: {problem}", script_name(image)),
            advice: advice.into(),
            is_container: image.is_some(),
            is_of_format: false,
        }
    }
}

impl From<Exit> for EarlyExit {
    fn from(exit: Exit) -> Self {
        EarlyExit {
            cause: exit.cause,
            text: format!("{}; {}", exit.problem, exit.advice),
            is_container: exit.is_container,
            is_of_format: exit.is_of_format,
        }
    }
}

pub(super) fn script_name(image: Option<Image>) -> String {
    match image {
        Some(image) => format!("the entry point of {}", image.name()),
        None => "the start script".to_owned(),
    }
}
