//! A path as the user wrote it: in a file, as options, or through the library.

use records::NodeId;
use releases::Release;
use scenario::action::{DiskAction, ProcessAction};
use scenario::verbs::time::Timing;
use scenario::{Action, Command, ExpectedOutcome, Problem};

use super::assignment::Assignment;
use super::refusal;
use crate::StartEvent;

/// One entry of a path, and where it was written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PathLine {
    pub entry: Entry,
    /// The place to name in an error, such as a file and a line.
    pub location: Option<String>,
}

/// A step, or something about a step that a scenario has no words for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Entry {
    Step(Box<PathStep>),
    /// A node's next `server.properties`, which it reads at its next start.
    Config {
        node: NodeId,
        file: String,
        /// Whether all nodes are restarted for it, unless a restart or a roll follows.
        implies_restart: bool,
    },
    /// The order of the first start, or of the preceding restart of all nodes.
    StartOrder(Vec<StartEvent>),
    /// The preceding roll of the controllers is tried in every order, each in a plan of its own.
    EveryOrder,
}

/// A scenario command as a step of a path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PathStep {
    pub command: Command,
    pub outcome: ExpectedOutcome,
    /// The releases of a roll or a restart that gives its nodes different ones.
    pub releases: Vec<Assignment>,
    /// Whether a roll of the brokers leaves out the combined nodes.
    pub skips_controllers: bool,
}

impl PathStep {
    /// Parses the line of a scenario that follows the `earlier` ones. It fails for a command that makes no sense in a path.
    pub fn parse(text: &str, earlier: &[PathLine]) -> Result<Self, Problem> {
        let names = earlier
            .iter()
            .filter_map(|line| match &line.step()?.command {
                Command::Action(Action::Let(name, _)) => Some(name.value),
                _ => None,
            });
        let scenario = scenario::parse_with_names(text, &names.collect::<Vec<_>>())?;
        let mut statements = scenario.statements();
        let (Some(statement), None) = (statements.next(), statements.next()) else {
            return Err(Problem::new(0..text.len(), "a step is one command"));
        };
        let step = PathStep {
            outcome: statement.expected_outcome(),
            ..statement.command.value.clone().into()
        };
        match refusal::advice(&step.command, step.outcome) {
            None => Ok(step),
            Some(advice) => {
                let span = statement.command.span.clone();
                let problem = Problem::new(span, "a path does not take this command");
                Err(problem.with_suggestion(advice))
            }
        }
    }

    /// Gives the release to a command that starts nodes.
    pub fn set_release(&mut self, release: Option<Release>) {
        match &mut self.command {
            Command::Timing(Timing::Roll(roll)) => roll.release = release,
            Command::Timing(Timing::Restart(_, own))
            | Command::Action(Action::Process(ProcessAction::Start(_, own))) => *own = release,
            _ => {}
        }
    }

    fn releases_mut(&mut self) -> impl Iterator<Item = &mut Release> {
        let own = match &mut self.command {
            Command::Timing(Timing::Roll(roll)) => roll.release.as_mut(),
            Command::Timing(Timing::Upgrade(_, release)) => Some(release),
            Command::Timing(Timing::Restart(_, release))
            | Command::Action(Action::Process(ProcessAction::Start(_, release))) => {
                release.as_mut()
            }
            Command::Action(Action::Disk(DiskAction::Format(format))) => format.release.as_mut(),
            _ => None,
        };
        let others = self.releases.iter_mut().map(|entry| &mut entry.release);
        own.into_iter().chain(others)
    }
}

impl From<Command> for PathStep {
    fn from(command: Command) -> Self {
        PathStep {
            command,
            outcome: ExpectedOutcome::Effect,
            releases: Vec::new(),
            skips_controllers: false,
        }
    }
}

impl From<PathStep> for Entry {
    fn from(step: PathStep) -> Self {
        Entry::Step(Box::new(step))
    }
}

impl PathLine {
    /// The step; `None` for the other entries.
    pub fn step(&self) -> Option<&PathStep> {
        match &self.entry {
            Entry::Step(step) => Some(step),
            _ => None,
        }
    }

    /// Every release that the line names.
    pub fn releases(&self) -> Vec<Release> {
        self.clone()
            .releases_mut()
            .map(|release| *release)
            .collect()
    }

    pub fn releases_mut(&mut self) -> impl Iterator<Item = &mut Release> {
        let step = match &mut self.entry {
            Entry::Step(step) => Some(&mut **step),
            _ => None,
        };
        step.into_iter().flat_map(PathStep::releases_mut)
    }
}
