//! [`ConfigError`]: why a `server.properties` is refused.

/// Why a configuration is invalid. Most messages also suggest a fix.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    #[error("{key} is missing: it is required")]
    Missing { key: &'static str },
    #[error("{key}={found}: expected {expected}")]
    Value {
        key: String,
        found: String,
        expected: String,
    },
    #[error("process.roles contains `{found}` twice: name each role once")]
    DuplicateRole { found: String },
    /// `node.id` and `broker.id` are both set, and differ.
    #[error("node.id={node} but broker.id={broker}: set node.id alone, or both to the same value")]
    TwoNodeIds { node: i32, broker: i32 },
    #[error("log.dirs is empty: name at least one directory in log.dirs or log.dir")]
    NoLogDirectory,
    #[error("{key} contains `{found}`: {expected}")]
    Listener {
        key: &'static str,
        found: String,
        expected: String,
    },
    #[error(
        "process.roles is set, but neither controller.quorum.bootstrap.servers nor controller.quorum.voters names a \
         controller: set one of them"
    )]
    NoQuorum,
    /// A config provider cannot return a value.
    #[error("config provider: {problem}")]
    Provider { problem: String },
    /// Limit exceeded: the input is too large for kraftsim. Kafka might accept it.
    #[error("{what}, and at most {most} are read")]
    TooMuch {
        /// Description of the input that is too large.
        what: String,
        /// The maximum that was exceeded.
        most: usize,
    },
    /// Several properties contradict each other.
    #[error("{problem}: {remedy}")]
    Inconsistent { problem: String, remedy: String },
}

const MAX_VALUE_CHARS: usize = 200;

pub(super) fn abbreviate(value: &str) -> String {
    match value.char_indices().nth(MAX_VALUE_CHARS) {
        Some((end, _)) => format!("{}… ({} bytes)", &value[..end], value.len()),
        None => value.to_owned(),
    }
}

impl ConfigError {
    /// Whether the error mentions the property `name`. This may be a substring match, so callers should prefer the longest matching name.
    pub fn involves(&self, name: &str) -> bool {
        match self {
            Self::Missing { key } => name == *key,
            Self::Value { key, .. } => name == key,
            Self::DuplicateRole { .. } => name == "process.roles",
            Self::TwoNodeIds { .. } => matches!(name, "node.id" | "broker.id"),
            Self::NoLogDirectory => matches!(name, "log.dirs" | "log.dir"),
            Self::NoQuorum => matches!(
                name,
                "process.roles"
                    | "controller.quorum.voters"
                    | "controller.quorum.bootstrap.servers"
            ),
            // These variants name some or all of their properties only in text, and new fields would break callers' patterns.
            Self::Listener { key, expected, .. } => name == *key || expected.contains(name),
            Self::Provider { problem: text } | Self::TooMuch { what: text, .. } => {
                text.contains(name)
            }
            Self::Inconsistent { problem, remedy } => {
                problem.contains(name) || remedy.contains(name)
            }
        }
    }

    /// `node.id` and `broker.id` are synonyms. Makes the error report the key that the file actually sets.
    pub(super) fn with_configured_id_key(
        mut self,
        lines: &std::collections::BTreeMap<String, String>,
    ) -> Self {
        if let ConfigError::Value { key, .. } = &mut self
            && !lines.contains_key(key.as_str())
        {
            match key.as_str() {
                "broker.id" => "node.id".clone_into(key),
                "node.id" => "broker.id".clone_into(key),
                _ => {}
            }
        }
        self
    }
}

pub(super) fn reject<T>(problem: impl Into<String>, remedy: &str) -> Result<T, ConfigError> {
    Err(ConfigError::Inconsistent {
        problem: problem.into(),
        remedy: remedy.to_owned(),
    })
}

pub(super) fn invalid_value(key: &str, value: &str, expected: &str) -> ConfigError {
    ConfigError::Value {
        key: key.to_owned(),
        found: value.to_owned(),
        expected: expected.to_owned(),
    }
}

pub(super) fn reject_entry(list: &str, entry: &str, remedy: &str) -> Result<(), ConfigError> {
    reject(format!("{list} contains {entry}"), remedy)
}
