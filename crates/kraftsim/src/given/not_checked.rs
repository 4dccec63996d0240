//! Parts of the input that a rehearsal could not use.

use std::fmt;

/// Something in the given files that the result does not cover. It holds names, never values, which may be secrets.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum NotChecked {
    /// Properties whose values come from a config provider that is not available here.
    ProviderValues { keys: Vec<String> },
    /// Variables that a file refers to and that have no value here.
    UnsetVariables { names: Vec<String> },
    /// Kafka services of a Compose file that are not controllers.
    BrokerServices { services: Vec<String> },
    /// A service replaces the command or the entry point of its image.
    CustomCommand { service: String },
    /// An image whose entry point is unknown.
    UnknownImage { image: String },
    /// Variables that the image or the JVM interprets, and kraftsim does not.
    ImageVariables { names: Vec<String> },
}

impl NotChecked {
    /// A stable name for JSON.
    pub fn name(&self) -> &'static str {
        match self {
            NotChecked::ProviderValues { .. } => "provider-values",
            NotChecked::UnsetVariables { .. } => "unset-variables",
            NotChecked::BrokerServices { .. } => "broker-services",
            NotChecked::CustomCommand { .. } => "custom-command",
            NotChecked::UnknownImage { .. } => "unknown-image",
            NotChecked::ImageVariables { .. } => "image-variables",
        }
    }
}

impl fmt::Display for NotChecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (what, names) = match self {
            NotChecked::ProviderValues { keys } => ("unresolved values of config providers", keys),
            NotChecked::UnsetVariables { names } => ("variables that are not set here", names),
            NotChecked::BrokerServices { services } => ("broker-only services", services),
            NotChecked::ImageVariables { names } => ("variables that set no property", names),
            NotChecked::CustomCommand { service } => {
                return write!(f, "the custom command of service {service}");
            }
            NotChecked::UnknownImage { image } => {
                return write!(f, "the entry point of the image {image}");
            }
        };
        write!(f, "{what} ({})", names.join(", "))
    }
}
