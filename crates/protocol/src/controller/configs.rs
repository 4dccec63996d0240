//! Admin requests for configurations.

use std::fmt;

use super::Execution;

/// A type of resource that can be configured. The discriminants are Kafka's resource type ids.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr, strum::FromRepr,
)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
#[repr(i8)]
pub enum ResourceKind {
    /// A type that Kafka does not know.
    Unknown = 0,
    Topic = 2,
    /// A broker or controller; an empty resource name selects the cluster-wide default.
    Broker = 4,
    BrokerLogger = 8,
}

impl ResourceKind {
    /// Kafka's name of the type.
    pub fn name(self) -> &'static str {
        self.into()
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
    /// Keys and values. The metadata records preserve this order.
    pub values: Vec<(String, String)>,
}

/// Changes of the configurations of several resources. Each resource succeeds or fails as a whole.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AlterConfigs {
    /// The changes for each resource. If a key appears several times, its last change applies.
    pub resources: Vec<(ConfigResource, Vec<ConfigChange>)>,
    pub execution: Execution,
    pub form: ConfigForm,
}

/// Which of Kafka's two requests carries the changes of configs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ConfigForm {
    /// `IncrementalAlterConfigs`: the other keys of a resource keep their values.
    Incremental,
    /// `AlterConfigs`: the other keys of a resource are deleted. Every change must be a [`ConfigOperation::Set`].
    Legacy,
}

impl AlterConfigs {
    /// A request that applies or only validates these changes.
    pub fn new(resources: Vec<(ConfigResource, Vec<ConfigChange>)>, execution: Execution) -> Self {
        Self {
            resources,
            execution,
            form: ConfigForm::Incremental,
        }
    }

    /// A request that replaces all configs of each resource.
    pub fn legacy(
        resources: Vec<(ConfigResource, Vec<ConfigChange>)>,
        execution: Execution,
    ) -> Self {
        Self {
            form: ConfigForm::Legacy,
            ..Self::new(resources, execution)
        }
    }
}

impl From<&SetConfigs> for AlterConfigs {
    fn from(set: &SetConfigs) -> Self {
        let changes = set.values.iter().map(|(name, value)| {
            ConfigChange::new(name, ConfigOperation::Set, Some(value.clone()))
        });
        Self::new(
            vec![(set.resource.clone(), changes.collect())],
            Execution::Apply,
        )
    }
}

/// One operation on one key. `Debug` omits the value, which may be a password.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ConfigChange {
    pub name: String,
    pub operation: ConfigOperation,
    /// The operand. A `Set` with `None` deletes the key.
    pub value: Option<String>,
}

impl ConfigChange {
    /// An operation on the key `name`.
    pub fn new(name: impl Into<String>, operation: ConfigOperation, value: Option<String>) -> Self {
        Self {
            name: name.into(),
            operation,
            value,
        }
    }
}

impl fmt::Debug for ConfigChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ConfigChange")
            .field("name", &self.name)
            .field("operation", &self.operation)
            .finish_non_exhaustive()
    }
}

/// Kafka's `AlterConfigOp.OpType`, with its ids as discriminants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::FromRepr)]
#[non_exhaustive]
#[repr(i8)]
pub enum ConfigOperation {
    Set = 0,
    Delete = 1,
    /// Adds items to a list-valued config, unless they are present. An unset config starts from its default value.
    Append = 2,
    /// Removes items from a list-valued config. An unset config starts from its default value.
    Subtract = 3,
}
