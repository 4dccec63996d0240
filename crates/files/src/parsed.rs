//! Parses a scenario and preloads its files, for commands that run the scenario many times.

use std::path::Path;

use engine::playback::InputFiles;
use scenario::action::{Action, DiskAction};
use scenario::command::Command;
use scenario::{Problem, Scenario, parse};

use super::loader::Loader;
use super::problems::LocatedProblem;
use super::scenarios::ScenarioText;

/// Parses a scenario, and returns it with the files that its `load` commands refer to.
pub fn parse_with_files(source: &ScenarioText) -> Result<(Scenario, InputFiles), LocatedProblem> {
    let locate = |problem| LocatedProblem::new(source, problem);
    let scenario = parse(&source.text).map_err(locate)?;
    let files_by_path = load_inputs(&scenario, &source.path).map_err(locate)?;
    Ok((scenario, files_by_path))
}

fn load_inputs(scenario: &Scenario, path: &Path) -> Result<InputFiles, Problem> {
    let mut loader = Loader::for_scenario(path);
    let mut files_by_path = InputFiles::new();
    for statement in scenario.all_statements() {
        if let Command::Action(Action::Disk(DiskAction::Load { path, .. })) =
            &statement.command.value
        {
            let files = loader.load(&path.value).map_err(|error| {
                Problem::new(path.span.clone(), format!("cannot load: {error}"))
            })?;
            files_by_path.insert(path.value.clone(), files);
        }
    }
    Ok(files_by_path)
}
