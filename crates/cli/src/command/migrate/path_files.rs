//! Gives path files the `version` line that they lack.

use std::path::{Path, PathBuf};

use engine::describe::counted;
use files::scenarios::{self, ScenarioText};
use output::{Block, Summary, Tone, whole};
use terminal::{CommandError, Console, Detail, Diagnosis};

use crate::command::rehearse::path_file::{PathFile, read_text};
use crate::printing::overwrite;

fn has_extension(name: &str) -> bool {
    let extension = Path::new(name).extension();
    extension.is_some_and(|extension| extension.eq_ignore_ascii_case("path"))
}

/// A path file can have any name, so the content decides unless the name does.
fn is_path_file(file: &Path) -> bool {
    let name = file.to_string_lossy();
    let is_path =
        |text: String| scenario::parse(&text).is_err() && PathFile::parse(&text, file).is_ok();
    has_extension(&name) || !scenarios::is_scenario(&name) && read_text(file).is_ok_and(is_path)
}

/// The arguments that are or contain scenarios, and the path files at or below all arguments.
pub(super) fn split(arguments: &[PathBuf]) -> Result<[Vec<PathBuf>; 2], Diagnosis> {
    let (mut others, mut files) = (Vec::new(), Vec::new());
    for argument in arguments {
        if argument.is_dir() {
            let own = scenarios::files_in(argument, has_extension)?;
            let has_scenarios = !scenarios::files_in(argument, scenarios::is_scenario)?.is_empty();
            others.extend((has_scenarios || own.is_empty()).then(|| argument.clone()));
            files.extend(own);
        } else if is_path_file(argument) {
            files.push(argument.clone());
        } else {
            others.push(argument.clone());
        }
    }
    Ok([others, files])
}

pub(super) fn migrate(files: &[PathBuf], console: &mut Console) -> Result<(), CommandError> {
    let mut written = Vec::new();
    let result = files.iter().try_for_each(|file| {
        written.extend(add_version(file)?);
        Ok::<_, Diagnosis>(())
    });
    if !written.is_empty() || result.is_ok() && !files.is_empty() {
        let total = counted(files.len() as u64, "path file");
        let title = format!("{} of {total} got a version line", written.len());
        let (tone, label) = match result {
            Ok(()) => (Tone::Good, "done"),
            Err(_) => (Tone::Bad, "incomplete"),
        };
        let summary = Summary::new(tone, label, title).with_all(written);
        console.print(&summary, Detail::Verbose)?;
    }
    Ok(result?)
}

/// `None` if the file has its version already.
fn add_version(file: &Path) -> Result<Option<Summary>, Diagnosis> {
    let text = read_text(file)?;
    let Some(missing) = PathFile::parse(&text, file)?.missing_version else {
        return Ok(None);
    };
    let lines = text.split_inclusive('\n');
    let comments = lines.take_while(|line| line.starts_with('#') && line.ends_with('\n'));
    let (head, rest) = text.split_at(comments.map(str::len).sum());
    let end = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let source = ScenarioText {
        path: file.to_owned(),
        name: file.display().to_string(),
        text: format!("{head}version {}{end}{rest}", missing.version),
    };
    overwrite(&source, &source.text, "migrate")?;
    let summary = Summary::new(Tone::Good, "migrated", whole(&source.name));
    Ok(Some(summary.with(Block::text(missing.describe()))))
}
