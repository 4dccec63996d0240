//! Records a run of `kraftsim live` for replay, as JSON lines: first a [`Start`], then one line for each handled input (a step).

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, Read as _, Write as _};
use std::sync::Arc;

use crate::server::Input;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use config::ServerConfig;
use determinism::{Rng, Time};
use disk::{Disk, EntryKind, path};
use node::{Components, NodeConfig, NodeRng, NodeStart};
use raft_log::FileKind;
use raft_log::log::METADATA_LOG_DIR_NAME;
use releases::Rules;
use serde::{Deserialize, Serialize};

use crate::directory::LOCK_FILE;
use crate::error::LiveError;
use crate::limits::MAX_RECORDED_FILE_BYTES;

const VERSION: u64 = 1;
/// Rises with each release that changes the hash of a step. A recording stores only hashes, so it cannot be converted.
pub const MODEL_REVISION: u32 = 2;
/// The line length limit. It must fit the first line, which holds the configuration and all files in base64.
const MAX_LINE_BYTES: u64 = 2 * MAX_RECORDED_FILE_BYTES;

/// Everything that determines how a node starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Start {
    #[serde(rename = "kraftsim-live")]
    version: u64,
    /// The [`MODEL_REVISION`] of the node; 0 if the recording does not name it.
    #[serde(default)]
    pub model_revision: u32,
    /// The name of the Kafka release.
    pub kafka: String,
    /// The known Kafka bugs that were enabled with `--with`.
    pub with: Vec<String>,
    /// The known Kafka bugs that were disabled with `--without`.
    pub without: Vec<String>,
    /// The content of `server.properties`.
    pub properties: BTreeMap<String, String>,
    pub seed: u64,
    /// The wall clock at time zero, in ms since 1970.
    pub wall_clock_ms: i64,
    /// The files of the log directories at startup: the content in base64, by path.
    files: BTreeMap<String, String>,
}

impl Start {
    /// The arguments for starting a node with this configuration and these rules.
    pub fn node(&self, config: ServerConfig, rules: Rules) -> NodeStart {
        NodeStart {
            config: Arc::new(NodeConfig::on_localhost(config)),
            rules: Arc::new(rules),
            // Run all components, because broker sessions would otherwise never expire.
            components: Components::AllRoles,
            rng: NodeRng::from_rng(Rng::from_seed(self.seed)),
            wall_clock: raft::WallClock::starting_at(self.wall_clock_ms),
        }
    }

    /// The path and content of each file that existed at startup.
    pub fn files(&self) -> Result<Vec<(String, Bytes)>, RecordingError> {
        let files = self
            .files
            .iter()
            .map(|(path, content)| Ok((path.clone(), decode_base64(content, 1)?)));
        files.collect()
    }

    fn read_files(&mut self, config: &ServerConfig, disk: &mut impl Disk) -> Result<(), LiveError> {
        let dir = &config.metadata_log_dir;
        let mut total_bytes = 0;
        let mut directories = config.all_directories();
        directories.push(path::join(dir, METADATA_LOG_DIR_NAME));
        for directory in directories {
            for entry in disk.list(&directory)? {
                let EntryKind::File { size } = entry.kind else {
                    continue;
                };
                let file = path::join(&directory, &entry.name);
                // Record these as empty: indexes are large, and opening and closing the lock file would release the `fcntl` lock.
                let content = if entry.name == LOCK_FILE
                    || FileKind::from_name(&entry.name) == FileKind::Index
                {
                    Bytes::new()
                } else if total_bytes + size > MAX_RECORDED_FILE_BYTES {
                    return Err(LiveError::TooLargeToRecord { dir: dir.clone() });
                } else {
                    disk.read(&file)?
                };
                total_bytes += content.len() as u64;
                self.files.insert(file, BASE64_STANDARD.encode(content));
            }
        }
        Ok(())
    }
}

/// An input with its time, and the hash of its result ([`crate::server::Step::hash`]).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecordedStep {
    pub at: Time,
    pub input: Input,
    pub hash: u64,
}

pub(crate) struct Writer(File);

impl Writer {
    pub(crate) fn begin(
        file: File,
        mut start: Start,
        config: &ServerConfig,
        disk: &mut impl Disk,
    ) -> Result<Self, LiveError> {
        (start.version, start.model_revision) = (VERSION, MODEL_REVISION);
        start.read_files(config, disk)?;
        let mut writer = Writer(file);
        writer.write_line(&start)?;
        Ok(writer)
    }

    pub(crate) fn write_step(
        &mut self,
        at: Time,
        input: &Input,
        hash: u64,
    ) -> Result<(), LiveError> {
        let (name, id, frame) = input.parts();
        let frame = BASE64_STANDARD.encode(frame);
        self.write_line(&(at.as_micros(), name, id, frame, hash))
    }

    /// Writes one JSON line without buffering, so that `kill -9` loses no step whose outputs were sent.
    fn write_line(&mut self, value: &impl Serialize) -> Result<(), LiveError> {
        let mut line = serde_json::to_vec(value).expect("all keys are strings");
        line.push(b'\n');
        self.0.write_all(&line).map_err(LiveError::Record)
    }
}

/// Why a recording cannot be read.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RecordingError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("line {line}: {problem}")]
    Malformed { line: u64, problem: &'static str },
    #[error("version {0}, which a newer kraftsim wrote")]
    Version(u64),
}

fn decode_base64(text: &str, line: u64) -> Result<Bytes, RecordingError> {
    let problem = "content that is not base64";
    BASE64_STANDARD
        .decode(text)
        .map(Bytes::from)
        .map_err(|_| RecordingError::Malformed { line, problem })
}

/// Reads a recording step by step. An incomplete last line, as after `kill -9`, is ignored.
#[derive(Debug)]
pub struct Reader<R> {
    input: R,
    line: u64,
    last_step_at: Time,
}

impl<R: BufRead> Reader<R> {
    /// Reads the [`Start`] line, and returns it with a reader for the steps.
    pub fn open(input: R) -> Result<(Start, Self), RecordingError> {
        let mut reader = Reader {
            input,
            line: 0,
            last_step_at: Time::ZERO,
        };
        let first = reader.read_line()?.unwrap_or_default();
        let invalid_start = |_| reader.malformed("not the start of a node");
        let fields: serde_json::Value = serde_json::from_slice(&first).map_err(invalid_start)?;
        let version = fields["kraftsim-live"].as_u64().unwrap_or(0);
        if version > VERSION {
            return Err(RecordingError::Version(version));
        }
        let start = serde_json::from_value(fields).map_err(invalid_start)?;
        Ok((start, reader))
    }

    /// The number of the line that was read last.
    pub fn line(&self) -> u64 {
        self.line
    }

    pub fn next_step(&mut self) -> Result<Option<RecordedStep>, RecordingError> {
        let Some(line) = self.read_line()? else {
            return Ok(None);
        };
        let (micros, name, id, frame, hash): (u64, String, u64, String, u64) =
            serde_json::from_slice(&line).map_err(|_| self.malformed("not a step"))?;
        let input = Input::from_parts(&name, id, decode_base64(&frame, self.line)?)
            .ok_or_else(|| self.malformed("an unknown input"))?;
        let at = Time::from_micros(micros);
        if at < std::mem::replace(&mut self.last_step_at, at) {
            return Err(self.malformed("a time before that of the last step"));
        }
        Ok(Some(RecordedStep { at, input, hash }))
    }

    fn read_line(&mut self) -> Result<Option<Vec<u8>>, RecordingError> {
        let mut line = Vec::new();
        self.line += 1;
        let mut input = (&mut self.input).take(MAX_LINE_BYTES);
        if input.read_until(b'\n', &mut line)? as u64 == MAX_LINE_BYTES {
            return Err(self.malformed("a line that is too long"));
        }
        Ok(line.ends_with(b"\n").then_some(line))
    }

    fn malformed(&self, problem: &'static str) -> RecordingError {
        RecordingError::Malformed {
            line: self.line,
            problem,
        }
    }
}
