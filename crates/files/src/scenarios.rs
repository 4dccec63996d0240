//! Finds the scenario files for the given paths.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use disk::tree::{Budget, Candidate, ReadPolicy};
use disk::{EntryKind, Via};
use itertools::Itertools as _;
use scenario::{parse, without_secrets};
use terminal::Diagnosis;

use crate::limits::MAX_SCENARIO_BYTES;
use crate::new_folder::{Access, discard_partial_file};
use crate::replace::folder_of;

const EXTENSION: &str = "scenario";

/// The text of a scenario with its path.
pub struct ScenarioText {
    pub path: PathBuf,
    /// The path for messages.
    pub name: String,
    pub text: String,
}

impl ScenarioText {
    /// The text with its secrets masked. All positions stay the same.
    pub fn masked_text(&self) -> String {
        without_secrets(&self.text)
    }
}

/// Reads the scenarios at or below `paths`, without duplicates: in argument order, and alphabetically within a directory.
pub fn find(paths: &[PathBuf]) -> Result<Vec<ScenarioText>, Diagnosis> {
    let mut scenario_paths = Vec::new();
    for path in paths {
        if path.is_dir() {
            scenario_paths.extend(find_in_directory(path)?);
        } else {
            scenario_paths.push(path.clone());
        }
    }
    let mut sources = Vec::new();
    for path in scenario_paths.into_iter().unique() {
        let text = crate::text_file::read(&path, MAX_SCENARIO_BYTES)
            .map_err(|error| cannot_read(&path).found(error))?;
        let text = crate::rule_files::inline_rule_files(text, &path)?;
        let mut loader = crate::loader::Loader::for_scenario(&path);
        let text =
            engine::playback::old::with_inferred_version(text, &mut |path| loader.load(path));
        sources.push(ScenarioText {
            name: path.display().to_string(),
            path,
            text,
        });
    }
    Ok(sources)
}

/// Reads the scenario at `path`. Fails if there is more than one.
pub fn find_one(path: &Path) -> Result<ScenarioText, Diagnosis> {
    let mut sources = find(&[path.to_owned()])?;
    match (sources.pop(), sources.len()) {
        (Some(source), 0) => Ok(source),
        (_, others) => Err(Diagnosis::new("this command takes one scenario at a time")
            .at(path.display())
            .found(format!("{} scenarios", others + 1))),
    }
}

/// The permissions for a scenario file: owner-only if the scenario contains secrets.
pub fn access_for(text: &str) -> Access {
    let mut commands = text
        .lines()
        .filter(|line| !line.trim_start().starts_with(['#', '|']) && !line.starts_with("title "));
    if commands.any(|line| without_secrets(line) != line) {
        Access::OwnerOnly
    } else {
        Access::Umask
    }
}

/// Writes a scenario to a new file, and fails if it exists. `option`, such as `--write`, is used in error messages.
pub fn write_new(path: &Path, text: &str, option: &str) -> Result<(), Diagnosis> {
    let result = access_for(text)
        .new_file(path, option)?
        .write_all(text.as_bytes());
    result.map_err(|error| discard_partial_file(path, &error))
}

/// Rewrites a scenario that moves from `from` to `to`, so that its `load` paths stay valid. Panics if `text` is invalid.
pub fn rebase_paths(text: &str, from: &Path, to: &Path) -> Result<String, Diagnosis> {
    let scenario = parse(text).expect("this text has just been run");
    let prefix = relative_prefix(folder_of(from), folder_of(to))?;
    Ok(scenario.with_paths(text, |path| {
        if Path::new(path).is_absolute() {
            path.to_owned()
        } else {
            format!("{prefix}{path}")
        }
    }))
}

/// The relative path from `base` to `target` with a trailing slash; empty if both are the same folder.
fn relative_prefix(target: &Path, base: &Path) -> Result<String, Diagnosis> {
    let canonicalize = |folder: &Path| {
        fs::canonicalize(folder).map_err(|error| {
            Diagnosis::new(format!("the folder cannot be used: {error}")).at(folder.display())
        })
    };
    let prefix =
        pathdiff::diff_paths(canonicalize(target)?, canonicalize(base)?).unwrap_or_default();
    match prefix.to_str() {
        Some("") => Ok(String::new()),
        Some(prefix) => Ok(format!("{prefix}/")),
        None => Err(Diagnosis::new("a scenario cannot name this folder")
            .at(prefix.display())
            .found("a name that is not UTF-8")),
    }
}

/// The files below a directory whose paths are selected, in alphabetical order.
pub fn files_in(dir: &Path, is_selected: fn(&str) -> bool) -> Result<Vec<PathBuf>, Diagnosis> {
    let mut policy = |entry: &Candidate| read_policy(entry, is_selected);
    let root = dir
        .to_str()
        .ok_or_else(|| cannot_read(dir).found("its name is not UTF-8"))?;
    let tree = crate::read_local_tree(root, &mut Budget::default(), &mut policy)
        .map_err(|error| cannot_read(dir).found(error))?;
    let files = tree
        .into_complete_files()
        .map_err(|not_read| cannot_read(dir).with_unreadable(&not_read))?;
    Ok(files.into_iter().map(|file| dir.join(file.path)).collect())
}

fn find_in_directory(dir: &Path) -> Result<Vec<PathBuf>, Diagnosis> {
    let files = files_in(dir, is_scenario)?;
    if files.is_empty() {
        return Err(Diagnosis::new("there is no scenario in this directory")
            .at(dir.display())
            .advice(format!(
                "scenarios are files whose names end in .{EXTENSION}"
            )));
    }
    Ok(files)
}

/// Whether a file has the name of a scenario, as an editor, a browser or a file manager may have changed it: a skipped file would count
/// as passed. Backups, and files with another extension, have not.
pub fn is_scenario(path: &str) -> bool {
    let name = disk::path::file_name(path).to_lowercase();
    let Some((_, rest)) = name.rsplit_once(&format!(".{EXTENSION}")) else {
        return false;
    };
    let mut extensions = rest.trim_end().split('.').skip(1);
    !rest.ends_with(['~', '#']) && extensions.all(|extension| ["txt", "rtf"].contains(&extension))
}

fn read_policy(entry: &Candidate, is_selected: fn(&str) -> bool) -> ReadPolicy {
    match (entry.kind, entry.via) {
        (EntryKind::Directory, Via::Direct) => ReadPolicy::Whole,
        (EntryKind::Directory, Via::Link) => {
            ReadPolicy::Refused("a symbolic link to a directory, which is not followed")
        }
        _ if is_selected(entry.path) => ReadPolicy::NameOnly,
        _ => ReadPolicy::Ignore,
    }
}

fn cannot_read(path: &Path) -> Diagnosis {
    Diagnosis::new("scenarios cannot be read").at(path.display())
}

#[cfg(test)]
mod tests {
    use super::find;

    #[test]
    fn a_folder_yields_scenarios_in_any_letter_case_and_with_txt() {
        let scenarios = [
            "a.scenario",
            "b.SCENARIO",
            "c.scenario.txt",
            "d.Scenario.TXT",
            "e.scenario (1)",
            "f.scenario - Copy.txt.txt",
            "g.scenario ",
        ];
        let others = ["scenario.txt", "e.txt", "f.scenario.bak", "g.scenario~"];
        let folder = tempfile::tempdir().unwrap();
        for name in scenarios.iter().chain(&others) {
            std::fs::write(folder.path().join(name), "controllers 1\n").unwrap();
        }
        let found = find(&[folder.path().to_owned()]).ok().unwrap();
        let paths: Vec<_> = found.into_iter().map(|source| source.path).collect();
        assert_eq!(paths, scenarios.map(|name| folder.path().join(name)));
    }
}
