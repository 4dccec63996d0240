//! Reads a path file (`--path FILE`): the options of a rehearsal, and scenario commands as its steps.

mod old;
mod reader;
mod version;

pub(crate) use self::reader::PathFile;
use self::reader::{Reader, name_and_rest, without_comment};
use self::version::VERSION;
use super::settings::SettingParser;
use super::steps::Steps;
use files::limits::MAX_CONFIG_BYTES;
use files::text_file;
use rehearse::input::rehearsal::of_problem;
use std::path::Path;
use terminal::Diagnosis;

pub(crate) fn read_text(file: &Path) -> Result<String, Diagnosis> {
    text_file::read(file, MAX_CONFIG_BYTES).map_err(|reason| {
        Diagnosis::new(format!("the path cannot be read: {reason}")).at(file.display())
    })
}

/// The lines of a file as if each were an option, even if the file has errors. Empty for a pipe, which can be read only once.
pub(crate) fn lines_as_options(file: &Path) -> Vec<std::ffi::OsString> {
    let text = file.is_file().then(|| read_text(file).ok());
    let text = text.flatten().unwrap_or_default().replace('\r', "\n");
    let text = scenario::expand_parameters(&text).unwrap_or(text);
    let option = |line: &str| match name_and_rest(without_comment(line.trim())) {
        ("", _) => None,
        (name, "") => Some(format!("--{name}").into()),
        (name, value) => {
            let unquoted = scenario::unquoted(value);
            Some(format!("--{name}={}", unquoted.as_deref().unwrap_or(value)).into())
        }
    };
    text.lines().filter_map(option).collect()
}

impl PathFile {
    /// Parses the text of `file`. That name is used only in errors, and to find the files that the text names.
    pub(crate) fn parse(text: &str, file: &Path) -> Result<Self, Diagnosis> {
        let written = text.replace("\r\n", "\n").replace('\r', "\n");
        let text = scenario::expand_parameters(&written).map_err(|problem| {
            let line = problem.position(&written).line;
            of_problem(problem).at(format!("{}:{line}", file.display()))
        })?;
        let read = |version| Self::read(&written, &text, file, version);
        match version(&text).map_err(|error| error.at(file.display()))? {
            Some(version) => read(version),
            None => old::read_without_version(read, written != text),
        }
    }

    /// Reads `text`, which is `written` with the values of its parameters.
    fn read(written: &str, text: &str, file: &Path, version: u64) -> Result<Self, Diagnosis> {
        let mut reader = Reader {
            folder: file.parent().unwrap_or(Path::new("")),
            parser: SettingParser::new(),
            file: PathFile::default(),
            steps: Steps::default(),
            repeats: Vec::new(),
        };
        for (number, (expanded, written)) in (1..).zip(text.lines().zip(written.lines())) {
            let line = expanded.trim();
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let location = format!("{}:{number}", file.display());
            reader.steps.location = Some(location.clone());
            let (_, rest) = name_and_rest(line);
            // The quotes around the value of a parameter are no part of a file name.
            let unquoted = (expanded != written).then(|| scenario::unquoted(rest));
            let result = if version < VERSION {
                old::read_line(&mut reader, line)
            } else {
                let value = unquoted.flatten();
                reader.read_line(line, value.as_deref().unwrap_or(without_comment(rest)))
            };
            result.map_err(|error| error.at(location))?;
        }
        if let Some((_, _, location)) = reader.repeats.pop() {
            let error = Diagnosis::new("this `repeat` has no `end`");
            return Err(error.at(location.unwrap_or_default()));
        }
        Ok(PathFile {
            lines: reader.steps.lines,
            ..reader.file
        })
    }
}

/// `None` if the file has no `version` line.
fn version(text: &str) -> Result<Option<u64>, Diagnosis> {
    let lines = text.lines().map(|line| name_and_rest(line.trim()));
    let mut versions = lines.filter(|(name, _)| *name == "version");
    versions.try_fold(None, |_, (_, rest)| {
        let written = without_comment(rest);
        let advice = match written.parse::<u64>() {
            Ok(version @ 1..=VERSION) => return Ok(Some(version)),
            Ok(version) if version > u64::from(scenario::VERSION) => {
                "use a newer kraftsim".to_owned()
            }
            _ => format!("write `version {VERSION}`; scenarios have versions of their own"),
        };
        let message = format!(
            "this file has version {}, and path files have `version {VERSION}`",
            written.escape_debug()
        );
        Err(Diagnosis::new(message).advice(advice))
    })
}
