//! Converts the lines of a path file of version 1, and finds out what a file without a version means.
//!
//! There, a step can be written as its option, which wins over a command of the same spelling. `crash`, `wipe` and `format` also start
//! their node, and `start` formats an empty disk.

use std::path::Path;

use itertools::Itertools as _;
use rehearse::planning::{PathStep, Setup};
use scenario::action::{DiskAction, Format, Nodes, ProcessAction, ReformatPolicy};
use scenario::{Action, Command};
use terminal::Diagnosis;

use super::super::settings::{FILE_OPTIONS, resolve_files};
use super::super::steps::is_step;
use super::reader::{PathFile, Reader, name_and_rest, without_comment};
use super::version::{MissingVersion, VERSION};

/// The options that are scenario commands too.
const SHARED_NAMES: &str = "roll stop start kill upgrade-feature downgrade-feature add-voter remove-voter \
    unregister-controller unregister-broker";

/// Reads a file in each version. Version 1 needed no `version` line, but had no parameters.
pub(super) fn read_without_version(
    read: impl Fn(u64) -> Result<PathFile, Diagnosis>,
    has_parameters: bool,
) -> Result<PathFile, Diagnosis> {
    let (version, file, other) = match (read(1), read(VERSION)) {
        (Ok(old), Ok(new)) if old.lines == new.lines && files(&old).eq(files(&new)) => {
            (VERSION, new, None)
        }
        (Ok(old), Ok(new)) if has_parameters => (VERSION, new, Some(old.lines)),
        (Ok(old), new) => (1, old, new.ok().map(|new| new.lines)),
        (Err(_), Ok(new)) => (VERSION, new, None),
        (Err(old), Err(new)) => return Err(if has_parameters { new } else { old }),
    };
    let (own, others) = (&file.lines, other.as_ref().unwrap_or(&file.lines));
    let differing = own.iter().chain(others);
    let differing = differing.filter(|line| own.contains(line) != others.contains(line));
    let locations = differing.filter_map(|line| line.location.clone()).unique();
    let locations = locations.collect();
    let missing = MissingVersion {
        version,
        locations,
        other_lines: other,
    };
    Ok(PathFile {
        missing_version: Some(missing),
        ..file
    })
}

/// The files of the nodes. Only in version 1 can their names have what looks like a comment.
fn files(file: &PathFile) -> impl Iterator<Item = &String> {
    let nodes = file.settings.iter().map(|args| &args.copies.nodes);
    nodes.flat_map(|nodes| {
        nodes
            .config
            .iter()
            .chain(nodes.data.iter().map(|data| &data.path))
    })
}

pub(super) fn read_line(reader: &mut Reader<'_>, line: &str) -> Result<(), Diagnosis> {
    let (name, value) = name_and_value(line, reader.folder);
    if reader.read_other_than_step(name, value)? {
        return Ok(());
    }
    let (first, rest) = name_and_rest(value);
    // In the option `roll`, the ids follow the release.
    let begins_with_ids = first.split(',').all(|id| id.parse::<i32>().is_ok());
    let is_command = !is_step(name) || name == "roll" && begins_with_ids && !rest.is_empty();
    if !is_command {
        let Err(reason) = read_option(reader, name, value) else {
            return Ok(());
        };
        let is_only_option = !SHARED_NAMES.split_whitespace().any(|shared| shared == name)
            || name == "roll" && begins_with_ids;
        let resembles_option =
            rest.is_empty() || first.contains('=') || name == "roll" && first.contains('.');
        if is_only_option || resembles_option && reader.parse_step(line).is_err() {
            let advice = format!("`kraftsim help rehearse` describes --{name}");
            return Err(Diagnosis::new(reason).advice(advice));
        }
    }
    let step = reader.parse_step(&scenario::old::with_quoted_names(line))?;
    for step in converted(step, reader) {
        reader.steps.push(step);
    }
    Ok(())
}

fn name_and_value<'a>(line: &'a str, folder: &Path) -> (&'a str, &'a str) {
    let (name, rest) = name_and_rest(line);
    let value = without_comment(rest);
    // A file name can have what looks like a comment.
    if FILE_OPTIONS.contains(&name) && value != rest {
        let resolved = resolve_files(name, rest, folder);
        let file = resolved.split_once('=').filter(|_| name != "config");
        if Path::new(file.map_or(resolved.as_str(), |(_, file)| file)).exists() {
            return (name, rest);
        }
    }
    match (name, value) {
        ("upgrade", _) if let Some(version) = value.strip_prefix("--release-version") => {
            ("release-version", version.trim_start_matches('=').trim())
        }
        ("kafka", _) => ("on", value),
        ("require", "way-back") => (name, "rollback"),
        _ => (name, value),
    }
}

fn read_option(reader: &mut Reader<'_>, name: &str, value: &str) -> Result<(), String> {
    let values = match name_and_rest(value) {
        (releases, order) if name == "roll" && !order.is_empty() => vec![releases, order],
        _ => vec![value],
    };
    let mut steps = reader.steps.clone();
    for value in values {
        steps.push_option(name, &resolve_files(name, value, reader.folder))?;
    }
    reader.steps = steps;
    Ok(())
}

fn format(nodes: &Nodes, policy: ReformatPolicy) -> PathStep {
    let format = Format {
        nodes: nodes.clone(),
        formatted: Some(policy),
        ..Format::new([], None, None)
    };
    Command::Action(DiskAction::Format(format).into()).into()
}

/// The commands that mean what this one does in version 1.
fn converted(step: PathStep, reader: &Reader<'_>) -> Vec<PathStep> {
    let start = |nodes: &Nodes, release| {
        PathStep::from(Command::Action(
            ProcessAction::Start(nodes.clone(), release).into(),
        ))
    };
    let Command::Action(action) = step.command.clone() else {
        return vec![step];
    };
    match action {
        Action::Process(ProcessAction::Crash(nodes)) => vec![step, start(&nodes, None)],
        Action::Process(ProcessAction::Start(nodes, _)) => {
            vec![format(&nodes, ReformatPolicy::IgnoreFormatted), step]
        }
        Action::Disk(DiskAction::Wipe(nodes)) => {
            vec![format(&nodes, ReformatPolicy::Again), start(&nodes, None)]
        }
        Action::Disk(DiskAction::Format(own)) => {
            let is_again = own.formatted == Some(ReformatPolicy::Again);
            let before_last = reader.steps.lines.iter().rev().nth(1);
            let wipe = format(&own.nodes, ReformatPolicy::Again);
            if !is_again && before_last.and_then(|line| line.step()) == Some(&wipe) {
                // The `wipe` before it has formatted the disk.
                vec![start(&own.nodes, own.release)]
            } else if is_again || own.nodes.0.len() == 1 && !Setup::is_of_cluster(&own) {
                vec![step, start(&own.nodes, own.release)]
            } else {
                vec![step]
            }
        }
        _ => vec![step],
    }
}
