//! Reads the configuration that `kraftsim collect` stores. Its errors often end up in tickets and in logs, so they quote only what an
//! archive would hold.

use std::collections::BTreeMap;
use std::path::Path;

use config::ServerConfig;
use config::properties::Properties;
use config::providers::resolve_available;
use files::misplaced_secret::check_joined_lines;
use releases::Release;
use terminal::Diagnosis;

use crate::input::config_file::read_properties;
use crate::input::given::collect_format::{Configuration, Property};
use crate::input::given::node_source::NodeSource;
use crate::input::given::redaction::{self, Checksums};
use crate::input::given::value_forms::{DIRECTORY_KEYS, continued_from, has_only_paths, is_read};
use crate::input::given::{formats, validation};

const LINE_ADVICE: &str =
    "give each property and comment a line of its own, without a backslash at its end";

/// Returns the configuration in `file`, and the part of it that is stored.
pub(super) fn read(
    file: &str,
    checksums: Checksums,
) -> Result<(ServerConfig, Configuration), Diagnosis> {
    let source = formats::read(file, None)?.pop();
    let Some(mut source) =
        source.filter(|source| source.container.is_none() && source.archive.is_none())
    else {
        return Err(Diagnosis::new("collect needs the properties file with which the server starts")
            .at(file)
            .advice("run it inside the container, on the file that the image has written: see docs/rehearsal.md#collecting-the-files"));
    };
    check_joined_lines(source.properties.iter()).map_err(|error| error.at(file))?;
    let written = without_continued_words(&source)?;
    check_directories(&source, &written)?;
    let refused = || {
        Diagnosis::new(
            "Kafka would refuse this configuration, for a reason that may quote a secret",
        )
        .at(file)
        .advice(
            "to see it, run `kraftsim diagnose` on this host; then give collect a corrected copy",
        )
    };
    let written = written
        .iter()
        .map(|(key, value)| (key.as_str(), value.as_str()));
    let (properties, _) = resolve_available(written, &mut &source).map_err(|_| refused())?;
    let properties = redaction::redact(properties, checksums);
    let mut stored = NodeSource {
        file: source.file.clone(),
        invisible: source.invisible.clone(),
        notes: source.properties.notes.clone(),
        ..NodeSource::default()
    };
    let withheld = properties
        .iter()
        .filter(|(key, value)| redaction::is_withheld(key, value));
    let withheld: Vec<_> = withheld
        .map(|(key, _)| source.setting(key).to_string())
        .collect();
    if !withheld.is_empty() {
        let note = "stands for a value of an unusual form, which may contain a secret";
        stored.notes.push(format!("{} {note}", redaction::UNKNOWN));
    }
    stored.properties.file = Some(source.file.clone());
    for (key, value) in &properties {
        stored.properties.set(key, value, Some(source.setting(key)));
    }
    let releases: Vec<_> = Release::ALL.into_iter().rev().map(Release::rules).collect();
    let config = validation::validate(&mut source, &releases).ok();
    let config = match (config, validation::validate(&mut stored, &releases)) {
        (Some(config), Ok(_)) => config,
        (None, Ok(_)) => return Err(refused()),
        (None, Err(error)) => return Err(error),
        // The error would describe the stored configuration, and be untrue of the file.
        (Some(_), Err(_)) => {
            let message =
                "collect needs a value that has an unusual form, and may contain a secret";
            let error = withheld
                .into_iter()
                .fold(Diagnosis::new(message).at(file), Diagnosis::found);
            return Err(error.advice(format!("in a copy of the file, {LINE_ADVICE}")));
        }
    };
    let property = |(key, value): (String, String)| Property {
        line: source.setting(&key).line,
        key,
        value,
    };
    let configuration = Configuration {
        file: std::path::absolute(file)
            .map_or_else(|_| file.to_owned(), |file| file.display().to_string()),
        has_continuations: source.has_continuations(file),
        properties: properties.into_iter().map(property).collect(),
    };
    Ok((config, configuration))
}

/// The properties of the file, without what a stray backslash may have added to a value that would be stored.
fn without_continued_words(source: &NodeSource) -> Result<BTreeMap<String, String>, Diagnosis> {
    let file = read_properties(Path::new(&source.file))?;
    let declarations = ["listeners", "listener.security.protocol.map"]
        .into_iter()
        .flat_map(|key| source.properties.get(key).unwrap_or_default().split(','));
    let listeners = declarations.filter_map(|item| Some(item.split_once(':')?.0.trim()));
    // A broker need not declare the listener of the controllers, which usually has this name.
    let listeners: Vec<_> = listeners.chain(["CONTROLLER"]).collect();
    let shortened = source.properties.iter().map(|(key, value)| {
        let mut value = value.to_owned();
        if (key == "super.users" || is_read(key, &value))
            && let Some(start) = continued_from(key, &value, &line_starts(&file, key), &listeners)
        {
            value.replace_range(start.., redaction::UNKNOWN);
        }
        (key.to_owned(), value)
    });
    Ok(shortened.collect())
}

/// The length that the value of `key` has at the end of each of its lines.
fn line_starts(file: &Properties, key: &str) -> Vec<usize> {
    let (Some(start), Some(value)) = (file.position(key), file.get(key)) else {
        return Vec::new();
    };
    let rest = file.to_bytes().slice(start as usize..);
    let ends = (0..rest.len()).filter(|at| matches!(rest[*at], b'\n' | b'\r'));
    let lengths = ends.map(|end| {
        let part = Properties::parse("", &rest.slice(..end)).unwrap_or_default();
        part.get(key).map_or(0, str::len)
    });
    lengths.take_while(|length| *length < value.len()).collect()
}

/// The archive needs these paths, so they cannot be left out like other values.
fn check_directories(
    source: &NodeSource,
    written: &BTreeMap<String, String>,
) -> Result<(), Diagnosis> {
    let is_suspect = |key: &&str| written.get(*key).is_some_and(|dirs| !has_only_paths(dirs));
    let Some(key) = DIRECTORY_KEYS.into_iter().find(is_suspect) else {
        return Ok(());
    };
    let message = format!(
        "{key} names a directory that does not exist, and may contain another line or a comment"
    );
    Err(Diagnosis::new(message)
        .at(source.setting(key).location())
        .advice(format!(
            "{LINE_ADVICE}; if the path is right, create it as an empty directory"
        )))
}
