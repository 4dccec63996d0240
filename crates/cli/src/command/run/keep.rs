//! `run --keep`: writes the nodes' final directories to the real file system.

use std::collections::BTreeMap;
use std::path::{Path, absolute};

use config::properties::Properties;
use disk::Disk as _;
use engine::playback::FinalNodeState;
use files::new_folder::{Access, NewFolder, WriteError};
use files::scenarios::{ScenarioText, access_for};
use itertools::Itertools as _;
use terminal::Diagnosis;

use super::report::RunReport;

const LOG_DIR_KEYS: [&str; 2] = ["log.dirs", "log.dir"];
/// Unlike [`LOG_DIR_KEYS`], this setting is not a comma-separated list.
const METADATA_DIR_KEY: &str = "metadata.log.dir";
const COMMA_PROBLEM: &str = "a comma in its name, which separates directories in log.dirs";
const CONFIG_FILE: &str = "server.properties";

/// Checks, before any scenario runs, that every scenario can have its own new folder below `dir`.
pub(crate) fn check(sources: &[ScenarioText], dir: &Path) -> Result<(), Diagnosis> {
    let dir = absolute_dir(dir)?;
    let mut taken: BTreeMap<&str, &str> = BTreeMap::new();
    for source in sources {
        let name = folder_name(source)?;
        if let Some(other) = taken.insert(name, &source.name) {
            return Err(Diagnosis::new("two scenarios would be kept in one folder")
                .at(format!("{other} and {}", source.name))
                .advice("keep them one after the other, in different folders"));
        }
        let folder = Path::new(&dir).join(name);
        if folder.symlink_metadata().is_ok() {
            return Err(already_exists(&folder));
        }
    }
    Ok(())
}

/// Writes `dir/SCENARIO/node-N` for every node of every scenario. Existing files are not changed.
pub(crate) fn save_directories(reports: &[RunReport], dir: &Path) -> Result<(), Diagnosis> {
    let dir = absolute_dir(dir)?;
    let write = |report| write_scenario(report, &dir);
    reports.iter().try_for_each(write)
}

/// The permissions for this run's directories: owner-only if they may hold secrets, from loaded files or from the scenario text.
pub(crate) fn access(report: &RunReport) -> Access {
    if report.loaded.is_empty() {
        access_for(&report.source.text)
    } else {
        Access::OwnerOnly
    }
}

fn already_exists(path: &Path) -> Diagnosis {
    Diagnosis::new("a file or folder with this name exists")
        .at(path.display().to_string())
        .advice("--keep writes new directories only; name another one")
}

/// Makes `dir` absolute, and checks that it is a valid entry of `log.dirs`.
fn absolute_dir(dir: &Path) -> Result<String, Diagnosis> {
    let invalid = |reason: String| {
        Diagnosis::new(format!("nothing can be kept here: {reason}")).at(dir.display().to_string())
    };
    let absolute = absolute(dir).map_err(|error| invalid(error.to_string()))?;
    match absolute.to_str() {
        None => Err(invalid("its name is not UTF-8".to_owned())),
        Some(path) if path.contains(',') => Err(invalid(format!("it has {COMMA_PROBLEM}"))),
        Some(path) => Ok(path.to_owned()),
    }
}

fn folder_name(source: &ScenarioText) -> Result<&str, Diagnosis> {
    let invalid = |reason: String| {
        Diagnosis::new(format!("nothing can be kept of this scenario: {reason}"))
            .at(source.name.as_str())
            .advice("give it another name")
    };
    let stem = source.path.file_stem().unwrap_or_default();
    let name = stem
        .to_str()
        .ok_or_else(|| invalid("its name is not UTF-8".to_owned()))?;
    disk::path::sanitize_relative(name)
        .map_err(|problem| invalid(format!("its folder would have {problem}")))?;
    if name.contains(',') {
        return Err(invalid(format!("its folder would have {COMMA_PROBLEM}")));
    }
    Ok(name)
}

fn write_scenario(report: &RunReport, dir: &str) -> Result<(), Diagnosis> {
    let write_error = |error: WriteError| match error {
        WriteError::Exists { path } => already_exists(&path),
        error => Diagnosis::new("what the nodes left cannot be kept")
            .at(report.source.name.as_str())
            .found(error.to_string()),
    };
    let folder =
        NewFolder::create_with(Path::new(dir), folder_name(&report.source)?, access(report))
            .map_err(write_error)?;
    let final_states = &report.outcome.final_states;
    for state in final_states {
        write_node(state, &folder, &format!("node-{}", state.node)).map_err(write_error)?;
    }
    for (name, text) in super::kafka_logs::KafkaLogs::capture(report)?.files() {
        folder.file(&name, text.as_bytes()).map_err(write_error)?;
    }
    Ok(())
}

/// Writes a node's directories into `node_dir` within `folder`, and a `server.properties` that points to them.
pub(crate) fn write_node(
    state: &FinalNodeState,
    folder: &NewFolder,
    node_dir: &str,
) -> Result<(), WriteError> {
    let names = folder_names(&state.directories);
    let mut disk = state.disk.clone();
    for (directory, name) in &names {
        let target = format!("{node_dir}/{name}");
        if disk.list(directory).is_ok() {
            folder.copy(&mut disk, directory, &target)?;
        } else {
            folder.folder(&target)?;
        }
    }
    let relocate = |dir: &str| match names.get(dir) {
        Some(name) => format!("{}/{node_dir}/{name}", folder.path().display()),
        None => dir.to_owned(),
    };
    let mut properties = Properties::default();
    for (key, value) in &state.properties {
        let value = if LOG_DIR_KEYS.contains(&key.as_str()) {
            value.split(',').map(|dir| relocate(dir.trim())).join(",")
        } else if key == METADATA_DIR_KEY {
            relocate(value.trim())
        } else {
            value.clone()
        };
        properties.set(key, &value);
    }
    folder.file(&format!("{node_dir}/{CONFIG_FILE}"), &properties.to_bytes())
}

/// Maps each directory to a folder name: its path with `-` for `/`, or `directory-N` if that name is taken or invalid.
fn folder_names(directories: &[String]) -> BTreeMap<String, String> {
    let mut names: BTreeMap<String, String> = BTreeMap::new();
    for directory in directories {
        let flat_name = disk::path::clean(directory)
            .trim_matches('/')
            .replace('/', "-");
        let is_usable = |name: &str| {
            disk::path::sanitize_relative(name).is_ok_and(|path| path == name)
                && name != CONFIG_FILE
                && !name.contains(',')
                && !names.values().any(|taken| taken == name)
        };
        let numbered = (1..).map(|number| format!("directory-{number}"));
        let name = std::iter::once(flat_name)
            .chain(numbered)
            .find(|name| is_usable(name));
        names.insert(directory.clone(), name.expect("some number is unused"));
    }
    names
}

#[cfg(test)]
mod tests {
    use super::folder_names;
    use crate::printing::strings;

    #[test]
    fn directory_names_are_unique_and_stay_inside_the_folder() {
        let names_for = |directories: &[&str]| {
            let names = folder_names(&strings(directories));
            strings(directories.iter().map(|directory| &names[*directory]))
        };
        assert_eq!(names_for(&["/data", "/a/b"]), ["data", "a-b"]);
        assert_eq!(names_for(&["/a/b", "/a-b"]), ["a-b", "directory-1"]);
        assert_eq!(
            names_for(&["..", "/", ".", "/server.properties"]),
            ["directory-1", "directory-2", "directory-3", "directory-4"]
        );
        assert_eq!(names_for(&["/a/../.."]), ["a-..-.."]);
    }
}
