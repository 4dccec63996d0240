//! Gives each command of an earlier version the form that has the same effect in the current one.

use determinism::Time;
use releases::Release;

use crate::action::{
    Action, Declaration, DiskAction, EnvironmentKind, NetworkAction, ProcessAction,
};
use crate::condition::{Fact, Quantifier};
use crate::quantifier::{is_ambiguous, with_quantifier};
use crate::verbs::assertion::Assertion;
use crate::verbs::time::Timing;
use crate::{Command, ExpectedOutcome, Scenario, ScenarioLine, Statement};

/// The release with which version 1 formats, even if `--kafka` selects another one.
const TOOL_OF_VERSION_1: Release = Release::V4_4_0;

/// What the conversion of one command must know about the whole file.
struct File {
    version: u32,
    has_brokers: bool,
    may_have_combined_node: bool,
}

pub(super) fn convert(scenario: &mut Scenario, version: u32) {
    let declarations = || scenario.all_commands().filter_map(Command::as_declaration);
    let is_controller = |id| {
        declarations().any(|declaration| {
            matches!(declaration, Declaration::Controllers(ids) | Declaration::Observers(ids) if ids.contains(id))
        })
    };
    let file = File {
        version,
        has_brokers: declarations().any(|line| matches!(line, Declaration::Brokers(_))),
        may_have_combined_node: declarations().any(|line| match line {
            Declaration::Brokers(ids) => ids.iter().any(is_controller),
            Declaration::Set { key, .. } => key.value == "process.roles",
            _ => false,
        }),
    };
    let mut defaults = Vec::new();
    let has_environment = declarations().any(|line| matches!(line, Declaration::Environment(_)));
    let is_lan =
        |line: &Declaration| matches!(line, Declaration::Environment(EnvironmentKind::Lan { .. }));
    if version < 4 && !has_environment {
        defaults.push(Declaration::Environment(EnvironmentKind::Ideal));
    } else if version < 5 && may_start(scenario) && (!has_environment || declarations().any(is_lan))
    {
        defaults.push(Declaration::StartTime(Time::ZERO, Time::ZERO));
    }
    if version < 2 && formats_with_default_tool(scenario) {
        defaults.push(Declaration::Release(TOOL_OF_VERSION_1));
    }
    file.convert_lines(&mut scenario.lines);
    declare(scenario, defaults);
}

pub(super) fn version_of(statement: &Statement) -> Option<u32> {
    match statement.command.value {
        Command::Declaration(Declaration::Version(version)) => Some(version),
        _ => None,
    }
}

/// Whether a process can start, in the file or in a session whose header it is. Otherwise `start-time` would have no effect.
fn may_start(scenario: &Scenario) -> bool {
    let starts = |command: &Command| {
        matches!(
            command.action(),
            Some(Action::Process(ProcessAction::Start(..)))
        ) || matches!(command, Command::Timing(Timing::Upgrade(..)))
    };
    scenario.all_commands().any(starts)
        || scenario
            .all_commands()
            .all(|command| command.as_declaration().is_some())
}

fn formats_with_default_tool(scenario: &Scenario) -> bool {
    scenario.all_commands().take_while(|command| !matches!(command, Command::Declaration(Declaration::Release(_))))
        .any(|command| {
            matches!(command.action(), Some(Action::Disk(DiskAction::Format(format))) if format.release.is_none())
        })
}

/// Adds lines below the `version` line.
fn declare(scenario: &mut Scenario, declarations: Vec<Declaration>) {
    let mut lines = scenario.lines.iter().enumerate();
    let version = lines.find_map(|(index, line)| {
        let statement = line.as_statement()?;
        version_of(statement).map(|_| (index, statement.expected.span.end))
    });
    let Some((index, position)) = version else {
        return;
    };
    let line = |declaration| Statement::at(position, Command::Declaration(declaration));
    let added = declarations.into_iter().map(line);
    let below = index + 1;
    scenario
        .lines
        .splice(below..below, added.map(ScenarioLine::Statement));
}

impl File {
    fn convert_lines(&self, lines: &mut [ScenarioLine]) {
        for line in lines {
            let ScenarioLine::Statement(statement) = line else {
                continue;
            };
            if statement.expected_outcome() == ExpectedOutcome::Effect
                && self.may_lack_effect(&statement.command.value)
            {
                statement.demand.value = ExpectedOutcome::Any;
            }
            self.convert_command(&mut statement.command.value);
        }
    }

    fn may_lack_effect(&self, command: &Command) -> bool {
        use Declaration::{Set, Unset, With, Without};
        match command {
            Command::Declaration(Set { .. } | Unset { .. } | With(_) | Without(_)) => {
                self.version < 3
            }
            // Its error has failed the run in every version.
            Command::Timing(Timing::Admin(_)) => false,
            other => self.version < 2 && other.allows_try(),
        }
    }

    fn convert_command(&self, command: &mut Command) {
        if self.version < 3 {
            add_quantifiers(command);
        }
        match command {
            Command::Timing(Timing::Repeat(_, body)) => self.convert_lines(body),
            Command::Timing(
                Timing::At(_, inner) | Timing::After(_, inner) | Timing::When(_, inner),
            ) => self.convert_command(inner),
            Command::Timing(Timing::Roll(roll)) => {
                // The nodes of a single role have this order anyway.
                roll.is_leader_last |= self.version < 4 && roll.nodes.0.len() > 1;
                if self.version < 3 && self.has_brokers {
                    roll.until.get_or_insert_with(|| Fact::Ready.into());
                }
            }
            Command::Action(Action::Disk(DiskAction::BackUp { is_synced_only, .. })) => {
                *is_synced_only |= self.version < 3;
            }
            // The quotes were a part of the user's name.
            Command::Action(Action::Disk(DiskAction::Format(format)))
                if self.version < 4 && format.has_doubtful_scram_user() =>
            {
                format.scram = format.scram_arguments().collect();
            }
            Command::Action(Action::Network(NetworkAction::Resolve { spares_itself, .. })) => {
                *spares_itself |= self.version < 4 && self.may_have_combined_node;
            }
            _ => {}
        }
    }
}

/// A negated group of nodes meant all of them.
fn add_quantifiers(command: &mut Command) {
    let in_never = matches!(command.as_assertion(), Some(Assertion::Never(_)));
    let conditions = command.condition_mut().into_iter();
    for clause in conditions.flat_map(|condition| &mut condition.clauses) {
        if is_ambiguous(clause, in_never) {
            clause.fact = with_quantifier(Quantifier::All, &clause.fact);
        }
    }
}
