//! Reads a `server.properties` from the local file system.

use std::path::Path;

use bytes::Bytes;
use config::properties::Properties;
use config::providers::{Sources, resolve};
use config::{ConfigError, ServerConfig};
use disk::regular;
use files::invisible::describe_invisible;
use files::limits::MAX_CONFIG_BYTES;
use files::misplaced_secret::check_joined_lines;
use files::{server_log, text_file};
use releases::Rules;
use terminal::Diagnosis;

/// Reads a configuration file of any format.
pub(crate) fn read_bytes(path: &Path) -> Result<Bytes, Diagnosis> {
    server_log::reject_if_server_log(path)?;
    regular::read(path, MAX_CONFIG_BYTES).map_err(|error| {
        Diagnosis::new(format!("cannot read the configuration: {error}")).at(path.display())
    })
}

/// Reads and parses a properties file.
pub(crate) fn read_properties(path: &Path) -> Result<Properties, Diagnosis> {
    let (bytes, file_name) = (read_bytes(path)?, path.display().to_string());
    if text_file::is_utf_16(&bytes) {
        return Err(
            Diagnosis::new("the configuration is UTF-16 text, which Kafka cannot read")
                .at(file_name)
                .advice("save it as UTF-8 without a byte order mark"),
        );
    }
    Properties::parse(&file_name, &bytes).map_err(|corrupt| {
        Diagnosis::new("the configuration is not a Java properties file")
            .at(file_name.clone())
            .expected(format!("{} at byte {}", corrupt.expected, corrupt.position))
    })
}

/// Returns a warning if a byte order mark hides the first property. Java reads the mark as part of the first key.
pub(crate) fn byte_order_mark_problem(properties: &Properties) -> Option<String> {
    let bytes = properties.to_bytes();
    let without_bom = bytes.slice_ref(bytes.strip_prefix(text_file::BYTE_ORDER_MARK.as_bytes())?);
    let intended = Properties::parse("", &without_bom).ok()?;
    let (key, _) = intended
        .iter()
        .next()
        .filter(|(key, _)| properties.get(key).is_none())?;
    Some(format!(
        "Kafka ignores {key} in line 1, because a byte order mark precedes it; save the file without the mark"
    ))
}

/// Reads the configuration in a properties file. The outer error means that the file is unreadable, malformed or over
/// kraftsim's size limits. The inner error means that the Kafka release described by `rules` rejects the configuration.
pub fn read_config(
    rules: &Rules,
    path: &Path,
) -> Result<Result<ServerConfig, ConfigError>, Diagnosis> {
    let (properties, file) = (read_properties(path)?, path.display().to_string());
    check_joined_lines(properties.iter()).map_err(|error| error.at(&file))?;
    let values = resolve(properties.iter(), &mut RealSources);
    let error = match values.and_then(|values| ServerConfig::parse(rules, values)) {
        Ok(config) => return Ok(Ok(config)),
        Err(error) => error,
    };
    let problem = error.to_string();
    if let ConfigError::TooMuch { .. } = error {
        return Err(Diagnosis::new(problem).at(file));
    }
    let text = text_file::decode_lossy(&properties.to_bytes());
    let remedy = byte_order_mark_problem(&properties).or_else(|| describe_invisible(&text, &file));
    Ok(Err(match remedy {
        Some(remedy) => ConfigError::Inconsistent { problem, remedy },
        None => error,
    }))
}

/// Reads a file that a configuration or an argument refers to. `None` if the file is unreadable, too large or not regular.
pub fn read_referenced_file(path: &str) -> Option<Vec<u8>> {
    let content = regular::read(Path::new(path), MAX_CONFIG_BYTES).ok()?;
    Some(content.into())
}

/// The sources of config providers: local files, and the environment of this process.
pub struct RealSources;

impl Sources for RealSources {
    fn file(&mut self, path: &str) -> Option<Vec<u8>> {
        read_referenced_file(path)
    }

    fn variable(&self, name: &str) -> Option<String> {
        std::env::var(name).ok()
    }
}
