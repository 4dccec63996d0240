//! What the entry point of an image does before it starts Kafka.

use std::fmt;

use super::Setting;

/// Why a container exits before Kafka starts.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EntryPointExit {
    /// The image refuses advertised listeners on a node that is only a controller.
    ControllerAdvertises {
        image: &'static str,
        setting: Setting,
    },
}

impl EntryPointExit {
    /// A stable name for JSON.
    pub fn name(&self) -> &'static str {
        "image-refuses-advertised-listeners"
    }

    /// The change that lets the container start.
    pub fn advice(&self) -> String {
        let EntryPointExit::ControllerAdvertises { setting, .. } = self;
        format!("remove {setting}")
    }
}

impl fmt::Display for EntryPointExit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let EntryPointExit::ControllerAdvertises { image, setting } = self;
        write!(
            f,
            "the entry point of {image} exits: it refuses {} on a controller",
            setting.name
        )
    }
}
