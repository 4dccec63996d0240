//! Requests of administrators about configurations.

use std::fmt;

/// A type of resource that can be configured. The numbers are the same as in records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResourceKind {
    /// A type that Kafka does not know.
    Unknown = 0,
    Topic = 2,
    /// A broker or controller; the empty name means all of them.
    Broker = 4,
    BrokerLogger = 8,
}

impl ResourceKind {
    /// Kafka's name of the type.
    pub fn name(self) -> &'static str {
        match self {
            ResourceKind::Unknown => "UNKNOWN",
            ResourceKind::Topic => "TOPIC",
            ResourceKind::Broker => "BROKER",
            ResourceKind::BrokerLogger => "BROKER_LOGGER",
        }
    }
}

/// A resource that can be configured.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConfigResource {
    pub kind: ResourceKind,
    pub name: String,
}

impl fmt::Display for ConfigResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind.name(), self.name)
    }
}

/// New configuration values for a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetConfigs {
    pub resource: ConfigResource,
    /// Keys and values. Their order is significant.
    pub values: Vec<(String, String)>,
}
