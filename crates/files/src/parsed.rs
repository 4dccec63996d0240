//! Parses a scenario and preloads its files, for commands that run the scenario many times.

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
    let mut loader = Loader::for_scenario(&source.path);
    for statement in scenario.all_statements() {
        if let Command::Action(Action::Disk(DiskAction::Load { path, .. })) =
            &statement.command.value
        {
            loader.load(&path.value).map_err(|error| {
                locate(Problem::new(
                    path.span.clone(),
                    format!("cannot load: {error}"),
                ))
            })?;
        }
    }
    Ok((scenario, loader.loaded))
}
