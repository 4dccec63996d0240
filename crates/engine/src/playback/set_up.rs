//! Finds out whether Kafka can set up the cluster of a scenario at all.

use scenario::action::{Action, ProcessAction};
use scenario::{Command, Problem, Scenario};

use super::commands::as_format;
use super::options::{LoadFiles, Options};
use super::sim::Sim;

/// What Kafka refuses before any process starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SetUpRefusal {
    Configuration(Problem),
    Format(Problem),
}

/// Runs a valid scenario up to its first `start`. A refusal that violates an invariant is none, because it is a failure.
pub fn set_up_refusal(
    scenario: &Scenario,
    options: &Options,
    load: &mut LoadFiles<'_>,
) -> Option<SetUpRefusal> {
    let mut sim = match Sim::unchecked(scenario, options, load) {
        Ok(sim) => sim,
        Err(problem) => return Some(SetUpRefusal::Configuration(problem)),
    };
    for statement in scenario.statements() {
        let command = &statement.command.value;
        if let Command::Timing(_) | Command::Action(Action::Process(ProcessAction::Start(..))) =
            command
        {
            break;
        }
        // The storage tool reads the configuration by the rules of its own release.
        if let Err(problem) = sim.execute(statement) {
            return as_format(command).map(|_| SetUpRefusal::Configuration(problem));
        }
    }
    let mut refused = sim.agent.finish_pending_commands(&mut sim.run);
    refused.retain(super::IneffectiveCommand::is_refused_format);
    let judgement = sim.agent.judge(&sim.run, &[]);
    let is_sound = judgement.violations().next().is_none();
    let first = refused.into_iter().next().filter(|_| is_sound)?;
    Some(SetUpRefusal::Format(first.problem))
}
