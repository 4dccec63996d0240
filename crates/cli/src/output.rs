//! Output helpers that several commands share.

use std::path::Path;

use files::new_folder::{check_new_file, replace_file};
use files::problems::LocatedProblem;
use files::scenarios::ScenarioText;
use records::NodeId;
use terminal::{CommandError, Console, Diagnosis, Exit};

/// Prints why a scenario cannot run, and returns [`Exit::BadInput`].
pub(crate) fn reject(
    console: &mut Console,
    problem: &LocatedProblem,
) -> Result<Exit, CommandError> {
    write!(console.err, "{}", problem.render(console.style))?;
    Ok(Exit::BadInput)
}

pub(crate) fn strings(items: impl IntoIterator<Item: ToString>) -> Vec<String> {
    items.into_iter().map(|item| item.to_string()).collect()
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
