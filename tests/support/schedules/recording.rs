//! Reads and writes schedules (lists of JSON commands) together with real Kafka's responses.

use std::fs;
use std::io::{self, BufWriter, Read as _, Write as _};
use std::path::Path;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use releases::Release;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::recorded::driver::DriverResponse;

/// A schedule with the responses of one release of real Kafka. The file consists of lines
/// `{"c": command, "a": response}`. If its name ends in `.gz`, it is compressed with gzip. A file can contain several
/// recordings, separated by empty lines. The first response contains the release. If this response is an error, the file
/// name contains the release: `NAME@RELEASE.jsonl`.
#[derive(Clone, Debug)]
pub struct Recording {
    pub release: Release,
    pub schedule: Vec<Value>,
    /// One response for each command.
    pub responses: Vec<Value>,
}

#[derive(Debug, thiserror::Error)]
pub enum RecordingError {
    #[error("{0}")]
    Read(#[from] io::Error),
    #[error("{0}")]
    Json(#[from] serde_json::Error),
    /// Neither the first response nor the file name contains a known release.
    #[error("it does not say which release answered: {0}")]
    Release(String),
    #[error("{0} recordings in one file")]
    NotExactlyOne(usize),
    #[error("{commands} commands, {responses} answers")]
    Count { commands: usize, responses: usize },
}

impl Recording {
    /// Reads a file with exactly one recording.
    pub fn read(path: &Path) -> Result<Self, RecordingError> {
        let [recording] = <[Self; 1]>::try_from(Self::read_all(path)?)
            .map_err(|all| RecordingError::NotExactlyOne(all.len()))?;
        Ok(recording)
    }

    pub fn read_all(path: &Path) -> Result<Vec<Self>, RecordingError> {
        let bytes = fs::read(path)?;
        let mut text = String::new();
        if path.extension().is_some_and(|extension| extension == "gz") {
            GzDecoder::new(bytes.as_slice()).read_to_string(&mut text)?;
        } else {
            bytes.as_slice().read_to_string(&mut text)?;
        }
        let parts = text.split("\n\n").filter(|part| !part.trim().is_empty());
        parts.map(|part| Self::parse(part, path)).collect()
    }

    fn parse(text: &str, path: &Path) -> Result<Self, RecordingError> {
        let (mut schedule, mut responses) = (Vec::new(), Vec::new());
        for line in text.lines() {
            let line: Line = serde_json::from_str(line)?;
            schedule.push(line.command);
            responses.push(line.response);
        }
        Self::new(schedule, responses, path)
    }

    /// Reads the commands and the responses from two separate files.
    pub fn from_files(schedule: &Path, responses: &Path) -> Result<Self, RecordingError> {
        Self::new(
            read_json_lines(schedule)?,
            read_json_lines(responses)?,
            responses,
        )
    }

    fn new(
        schedule: Vec<Value>,
        responses: Vec<Value>,
        path: &Path,
    ) -> Result<Self, RecordingError> {
        if schedule.len() != responses.len() || responses.is_empty() {
            return Err(RecordingError::Count {
                commands: schedule.len(),
                responses: responses.len(),
            });
        }
        let reported_release = DriverResponse::deserialize(&responses[0])?.kafka;
        let release_name = reported_release
            .or_else(|| release_in_name(path))
            .unwrap_or_default();
        Ok(Recording {
            release: release_name
                .parse()
                .map_err(|_| RecordingError::Release(release_name))?,
            schedule,
            responses,
        })
    }

    /// Writes the recording, compressed with gzip.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        let file = BufWriter::new(fs::File::create(path)?);
        let mut file = GzEncoder::new(file, Compression::best());
        for (command, response) in self.schedule.iter().zip(&self.responses) {
            writeln!(file, "{}", json!({ "c": command, "a": response }))?;
        }
        file.finish()?.flush()
    }
}

/// The release in `NAME@RELEASE.jsonl`, with or without `.gz`.
fn release_in_name(path: &Path) -> Option<String> {
    let (_, release) = path.file_name()?.to_str()?.rsplit_once('@')?;
    let release = release.strip_suffix(".gz").unwrap_or(release);
    Some(release.strip_suffix(".jsonl")?.to_owned())
}

#[derive(Deserialize)]
struct Line {
    #[serde(rename = "c")]
    command: Value,
    #[serde(rename = "a")]
    response: Value,
}

/// The commands or responses of a file, without comments.
pub(crate) fn read_json_lines(path: &Path) -> Result<Vec<Value>, RecordingError> {
    let text = fs::read_to_string(path)?;
    let lines = text
        .lines()
        .filter(|line| !line.trim().is_empty() && !line.starts_with('#'));
    lines
        .map(|line| serde_json::from_str(line).map_err(RecordingError::from))
        .collect()
}
