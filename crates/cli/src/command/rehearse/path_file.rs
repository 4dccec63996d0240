//! Reads a path file (`--path FILE`): the options of a rehearsal, and scenario commands as its steps.

mod old;
mod reader;

pub(crate) use self::reader::PathFile;
use self::reader::{Reader, name_and_rest, without_comment};
use super::settings::SettingParser;
use super::steps::Steps;
use files::limits::MAX_CONFIG_BYTES;
use files::text_file;
use rehearse::input::rehearsal::of_problem;
use std::path::Path;
use terminal::Diagnosis;

const VERSION: u64 = 2;

pub(crate) fn read_text(file: &Path) -> Result<String, Diagnosis> {
    text_file::read(file, MAX_CONFIG_BYTES).map_err(|reason| {
        Diagnosis::new(format!("the path cannot be read: {reason}")).at(file.display())
    })
}

impl PathFile {
    /// Parses the text of `file`. That name is used only in errors, and to find the files that the text names.
    pub(crate) fn parse(text: &str, file: &Path) -> Result<Self, Diagnosis> {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let text = scenario::expand_parameters(&text).map_err(|problem| {
            let line = problem.position(&text).line;
            of_problem(problem).at(format!("{}:{line}", file.display()))
        })?;
        let is_old = version(&text).map_err(|error| error.at(file.display()))? < VERSION;
        let mut reader = Reader {
            folder: file.parent().unwrap_or(Path::new("")),
            parser: SettingParser::new(),
            file: PathFile::default(),
            steps: Steps::default(),
            repeats: Vec::new(),
        };
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let location = format!("{}:{number}", file.display());
            reader.steps.location = Some(location.clone());
            let result = if is_old {
                old::read_line(&mut reader, line)
            } else {
                reader.read_line(line)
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

fn version(text: &str) -> Result<u64, Diagnosis> {
    let lines = text.lines().map(|line| name_and_rest(line.trim()));
    let mut versions = lines.filter(|(name, _)| *name == "version");
    versions.try_fold(1, |_, (_, rest)| match without_comment(rest).parse() {
        Ok(version @ 1..=VERSION) => Ok(version),
        _ => Err(Diagnosis::new(format!(
            "this file has version {}, and this kraftsim reads path files up to version {VERSION}; use a newer kraftsim",
            without_comment(rest).escape_debug()
        ))),
    })
}
