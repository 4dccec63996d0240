//! Output helpers that several commands share.

use std::path::Path;

use files::new_folder::{check_new_file, replace_file};
use files::problems::LocatedProblem;
use files::scenarios::ScenarioText;
use records::NodeId;
use releases::Release;
use serde_json::Value;
use terminal::{CommandError, Console, Diagnosis, Exit};

/// Prints why a scenario cannot run, and returns [`Exit::BadInput`].
pub(crate) fn reject(
    console: &mut Console,
    problem: &LocatedProblem,
) -> Result<Exit, CommandError> {
    console.print_error(problem.to_summary())?;
    Ok(Exit::BadInput)
}

/// Prints the error of a step that must not cost the user the results, such as writing a file. The verdict that follows includes it.
pub(crate) fn print_if_error<T>(
    result: Result<T, impl Into<CommandError>>,
    console: &mut Console,
) -> std::io::Result<Option<T>> {
    match result.map_err(Into::into) {
        Ok(value) => Ok(Some(value)),
        Err(CommandError::Diagnosis(error)) => {
            console.print_error(error.to_summary()).map(|()| None)
        }
        Err(CommandError::Output(error)) => Err(error),
    }
}

/// The number of the line that has the byte at `offset`.
pub(crate) fn line_at(text: &str, offset: usize) -> usize {
    scenario::LineColumn::from_offset(text, offset).line
}

/// The line before which a command is inserted at this byte offset, or without one at the end.
pub(crate) fn insertion_line(text: &str, offset: Option<usize>) -> usize {
    offset.map_or(text.lines().count() + 1, |offset| line_at(text, offset))
}

pub(crate) fn strings(items: impl IntoIterator<Item: ToString>) -> Vec<String> {
    items.into_iter().map(|item| item.to_string()).collect()
}

pub(crate) fn release_names(releases: &[Release]) -> Vec<&'static str> {
    releases.iter().map(|release| release.name()).collect()
}

/// Each count that is not zero, followed by its label.
pub(crate) fn nonzero<const N: usize>(counts: [(usize, &str); N]) -> impl Iterator<Item = String> {
    counts
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, label)| format!("{count} {label}"))
}

pub(crate) fn node_numbers(ids: &[NodeId]) -> Vec<i32> {
    ids.iter().map(|id| id.0).collect()
}

/// Checks that the output file of `option`, if there is one, can be created.
pub(crate) fn check_output_file(path: Option<&Path>, option: &str) -> Result<(), Diagnosis> {
    path.map_or(Ok(()), |path| check_new_file(path, option))
}

/// Replaces the content of a scenario file. `command` is the subcommand or option to mention in the error message.
pub(crate) fn overwrite(source: &ScenarioText, text: &str, command: &str) -> Result<(), Diagnosis> {
    let text = files::rule_files::with_file_names(text, &source.path);
    replace_file(&source.path, &text).map_err(|error| {
        let advice = match error.kind() {
            std::io::ErrorKind::PermissionDenied => {
                format!("{command} needs the right to write to this file and to its folder")
            }
            _ => files::new_folder::write_advice(&error).to_owned(),
        };
        Diagnosis::new(format!("the scenario cannot be written: {error}"))
            .at(&source.name)
            .advice(advice)
    })
}

/// Joins JSON objects into one, with their keys in order. A `null` adds no key.
pub(crate) fn joined(objects: impl IntoIterator<Item = Value>) -> Value {
    objects
        .into_iter()
        .filter_map(|object| match object {
            Value::Object(entries) => Some(entries),
            _ => None,
        })
        .flatten()
        .collect()
}

/// Leaves out those of `keys` whose value is `null` or an empty list.
pub(crate) fn without_empty(mut object: Value, keys: &[&str]) -> Value {
    let is_empty = |value: &Value| value.is_null() || value.as_array().is_some_and(Vec::is_empty);
    if let Some(entries) = object.as_object_mut() {
        entries.retain(|key, value| !(keys.contains(&key.as_str()) && is_empty(value)));
    }
    object
}
