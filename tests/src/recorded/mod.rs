//! Typed recordings of real Kafka: `result.json` and `spec.json` of cells and of cluster histories, and answers of the driver. Output
//! of kraftsim in the same format is read with the same types.
//!
//! Reading order: [`batches`] (batches and records, which are the same in all recordings), [`golden`]
//! (`tests/golden`), [`lived`] (`tests/lived`), [`driven`] (answers of `kafka-oracle drive` and `kraftsim drive`),
//! [`same`] (compares two values).

pub mod batches;
pub mod driven;
pub mod golden;
pub mod lived;
pub mod same;

use std::path::{Path, PathBuf};
use std::{fs, io};

pub use batches::{Batch, Record};
use serde::de::DeserializeOwned;

/// Why a recording cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// A file or a folder of recordings cannot be read or unpacked.
    #[error("{path}: {error}", path = path.display())]
    Io {
        path: PathBuf,
        /// The error of the system.
        error: io::Error,
    },
    /// The JSON of a file does not have the recorder's format.
    #[error("{path}: {error}", path = path.display())]
    Json {
        path: PathBuf,
        /// The position and the reason.
        error: serde_json::Error,
    },
}

/// Reads a JSON file.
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
