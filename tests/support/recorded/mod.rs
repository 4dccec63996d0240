//! Typed recordings of real Kafka: the `spec.json` and `result.json` of test cases, and the responses of the Java harness. Output
//! of kraftsim in the same format is read with the same types.
//!
//! Reading order: [`batches`] (batches and records, which are the same in all recordings), [`golden`]
//! (restarts, in `tests/kafka-recordings/restarts`), [`histories`] (sequences of operator actions, in `tests/kafka-recordings/histories`), [`driver`] (responses of
//! `kafka-oracle drive` and `kraftsim drive`), [`json_diff`] (compares two values).

pub mod batches;
pub mod driver;
pub mod golden;
pub mod histories;
pub mod json_diff;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

pub use batches::{Batch, Record};
use serde::de::DeserializeOwned;
use serde_json::Value;

#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// A file or a folder of recordings cannot be read or unpacked.
    #[error("{path}: {error}", path = path.display())]
    Io { path: PathBuf, error: io::Error },
    /// The JSON of a file does not have the recorder's format.
    #[error("{path}: {error}", path = path.display())]
    Json {
        path: PathBuf,
        error: serde_json::Error,
    },
}

/// The content of a JSON string, or the JSON text of any other value.
pub(crate) fn unquoted(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Copies a JSON value, replacing each string for which `lookup` returns a value.
pub(crate) fn replace_strings(value: &Value, lookup: &dyn Fn(&str) -> Option<Value>) -> Value {
    let replace = |value: &Value| replace_strings(value, lookup);
    match value {
        Value::String(text) => lookup(text).unwrap_or_else(|| value.clone()),
        Value::Array(items) => items.iter().map(replace).collect(),
        Value::Object(fields) => fields.iter().map(|(k, v)| (k, replace(v))).collect(),
        other => other.clone(),
    }
}

pub fn read<T: DeserializeOwned>(path: &Path) -> Result<T, ReadError> {
    let bytes = fs::read(path).map_err(|error| ReadError::Io {
        path: path.to_path_buf(),
        error,
    })?;
    serde_json::from_slice(&bytes).map_err(|error| ReadError::Json {
        path: path.to_path_buf(),
        error,
    })
}

/// The cases that are known to differ from real Kafka, with the reasons.
#[derive(Clone, Debug)]
pub struct KnownDifferences {
    reasons: BTreeMap<String, String>,
}

impl KnownDifferences {
    /// Reads tab-separated lines `case, reason`, after a header line.
    pub fn parse(text: &str) -> Self {
        let rows = text.lines().skip(1).filter_map(|row| row.split_once('\t'));
        let reasons = rows.map(|(id, why)| (id.into(), why.into())).collect();
        Self { reasons }
    }

    /// The reason why case `id` differs from Kafka, or `None` if the case is not listed.
    pub fn reason(&self, id: &str) -> Option<&str> {
        self.reasons.get(id).map(String::as_str)
    }
}
