//! The commands of a scenario, and the transformations that make them smaller.

use std::collections::BTreeSet;
use std::ops::Range;

use determinism::Time;
use itertools::Itertools;
use records::NodeId;
use scenario::action::{
    Action, ClockChange, Declaration, DiskAction, EnvironmentKind, Format, MachineAction,
    MessageFault, NetworkAction, Nodes, ProcessAction,
};
use scenario::document::{ScenarioLine, Statement, statements};
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Command, Scenario, Spanned};

use super::fewer_nodes::without_node;

const DEFAULT_SEED: u64 = 1;

/// Shrinking tries to shorten a gap between two commands that is at least twice this long.
const SHORT_GAP: Time = Time::from_secs(1);

/// The commands of a scenario that can affect its run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Script {
    pub(super) commands: Vec<Command>,
}

impl Script {
    /// Drops titles and commands that only print or check, and unrolls each `repeat`.
    pub(super) fn of(scenario: &Scenario) -> Self {
        let mut commands = Vec::new();
        for_each_executed(&scenario.lines, &mut |statement| {
            if !only_prints_or_checks(&statement.command.value) {
                commands.push(statement.command.value.clone());
            }
        });
        Script { commands }
    }

    pub(super) fn len(&self) -> usize {
        self.commands.len()
    }

    /// A command that has no effect does not fail this scenario.
    pub(super) fn scenario(&self) -> Scenario {
        let mut lines = vec![Declaration::Version(scenario::VERSION).into()];
        lines.extend(self.commands.iter().cloned().map(ScenarioLine::from));
        Scenario { lines }.with_outcomes_unchecked()
    }

    pub(super) fn voters(&self) -> Vec<NodeId> {
        self.declared_nodes(|declaration| match declaration {
            Declaration::Controllers(ids) => Some(ids),
            _ => None,
        })
    }

    fn declared_nodes(
        &self,
        ids: fn(&Declaration) -> Option<&Vec<Spanned<NodeId>>>,
    ) -> Vec<NodeId> {
        let declarations = self.commands.iter().filter_map(Command::as_declaration);
        declarations
            .filter_map(ids)
            .flatten()
            .map(|id| id.value)
            .collect()
    }

    pub(super) fn all_nodes(&self) -> Vec<NodeId> {
        self.declared_nodes(|declaration| match declaration {
            Declaration::Controllers(ids)
            | Declaration::Observers(ids)
            | Declaration::Brokers(ids) => Some(ids),
            _ => None,
        })
    }

    // ── Fewer commands ──────────────────────────────────────────────────────────────────────────────────────────────

    pub(super) fn without(
        &self,
        range: Range<usize>,
        is_removable: impl Fn(&Command) -> bool,
    ) -> Self {
        let commands = self.commands.iter().enumerate();
        let remaining =
            commands.filter(|(at, command)| !range.contains(at) || !is_removable(command));
        let commands = remaining.map(|(_, command)| command.clone()).collect();
        Script { commands }
    }

    /// Schedules each action at its time in `start_times`, so that the waits before it become removable.
    pub(super) fn with_fixed_times(&self, start_times: &[Time]) -> Self {
        let fixed = |(command, at): (&Command, &Time)| match command {
            Command::Action(_) if *at > Time::ZERO => command.clone().at(*at),
            _ => command.clone(),
        };
        let commands = self.commands.iter().zip(start_times).map(fixed).collect();
        Script { commands }
    }

    /// Replaces all waits with one `run` up to `end`, and drops what is scheduled later. Returns `None` if there is no wait, or if a
    /// command that is neither a wait nor scheduled with `at` follows the first one.
    pub(super) fn with_one_run(&self, end: Time) -> Option<Self> {
        let first = self.commands.iter().position(Command::is_wait)?;
        let is_timed = |command: &Command| command.is_wait() || command.deferred().is_some();
        if !self.commands[first..].iter().all(is_timed) {
            return None;
        }
        let mut commands = self.commands.clone();
        commands.retain(|command| time_of(command).map_or(!command.is_wait(), |at| at <= end));
        commands.push(Timing::RunFor(end).into());
        Some(Script { commands })
    }

    /// Returns smaller candidate scripts, the most aggressive first.
    pub(super) fn candidates(&self, is_removable: impl Fn(&Command) -> bool) -> Vec<Self> {
        let nodes = self.all_nodes().into_iter().rev();
        let mut simpler: Vec<Self> = nodes.map(|id| self.without_node(id)).collect();
        simpler.push(self.with_simultaneous_start());
        simpler.extend(self.with_shorter_gaps());
        simpler.extend((0..self.len()).rev().find_map(|at| self.with_heal_at(at)));
        for size in [4, 2, 1] {
            let starts = (0..self.len()).step_by(size).rev();
            simpler.extend(starts.map(|at| self.without(at..at + size, &is_removable)));
        }
        simpler.retain(|script| script.size() < self.size());
        simpler.dedup();
        simpler
    }

    /// The size to minimize: the number of commands and the duration. A `seed` declaration does not count.
    pub(super) fn size(&self) -> (usize, Time) {
        let is_seed =
            |command: &&Command| matches!(command, Command::Declaration(Declaration::Seed(_)));
        let seed_count = self.commands.iter().filter(is_seed).count();
        (self.len() - seed_count, self.last_command_time())
    }

    pub(super) fn last_command_time(&self) -> Time {
        let times = self.commands.iter().filter_map(time_of);
        times.max().unwrap_or(Time::ZERO)
    }

    /// For each long gap between commands, candidates in which all later commands happen earlier.
    fn with_shorter_gaps(&self) -> Vec<Self> {
        let mut times: Vec<Time> = self.commands.iter().filter_map(time_of).collect();
        times.push(Time::ZERO);
        times.sort_unstable();
        let gaps = times
            .array_windows()
            .map(|[earlier, at]| (*at, at.since(*earlier)));
        let long = gaps.filter(|(_, gap)| *gap >= SHORT_GAP + SHORT_GAP);
        let shorter = long.flat_map(|(from, gap)| {
            let half = Time::from_secs(gap.as_micros() / 2_000_000);
            [gap.since(SHORT_GAP), half].map(|shift| self.shifted_earlier(from, shift))
        });
        shorter.collect()
    }

    /// Moves every command at or after `from` earlier by `shift`.
    fn shifted_earlier(&self, from: Time, shift: Time) -> Self {
        let mut commands = self.commands.clone();
        for command in &mut commands {
            if let Command::Timing(Timing::At(at, _)) = command
                && *at >= from
            {
                *at = at.since(shift);
            }
        }
        Script { commands }
    }

    fn without_node(&self, removed: NodeId) -> Self {
        let remaining = |command| without_node(command, removed);
        let commands = self.commands.iter().filter_map(remaining).collect();
        Script { commands }
    }

    /// Moves the first start of every node to the beginning.
    pub(super) fn with_simultaneous_start(&self) -> Self {
        let mut started = BTreeSet::new();
        let mut first_start = None;
        let mut commands = Vec::new();
        for command in &self.commands {
            if let Some(Action::Process(ProcessAction::Start(nodes, release))) = command.action()
                && let [node] = nodes.0.as_slice()
                && started.insert(node.to_string())
            {
                first_start.get_or_insert((commands.len(), *release));
            } else {
                commands.push(command.clone());
            }
        }
        if let Some((at, release)) = first_start {
            let start = ProcessAction::Start(Nodes::all(), release);
            commands.insert(at, start.into());
        }
        Script { commands }
    }

    /// If the command at `index` is a `repair` (restores one link), replaces it with `heal` (restores all) and drops every other `repair`.
    fn with_heal_at(&self, index: usize) -> Option<Self> {
        use NetworkAction::{HealLink, HealOneWay};
        let is_repair = |command: &Command| {
            matches!(
                command.action(),
                Some(Action::Network(HealLink(..) | HealOneWay(_)))
            )
        };
        let mut commands = self.commands.clone();
        let command = commands
            .get_mut(index)
            .filter(|command| is_repair(command))?;
        *action_mut(command)? = NetworkAction::Heal.into();
        commands.retain(|command| !is_repair(command));
        Some(Script { commands })
    }

    pub(super) fn without_jitter(&self) -> Self {
        let is_jitter =
            |command: &Command| matches!(command, Command::Declaration(Declaration::RandomDelays));
        self.without(0..self.len(), is_jitter)
    }

    /// If the script declares `lan`, the same script in `ideal` and in `lan` with its default times.
    pub(super) fn in_simpler_environments(&self) -> Vec<Self> {
        let is_lan = |command: &Command| {
            matches!(
                command,
                Command::Declaration(Declaration::Environment(EnvironmentKind::Lan { .. }))
            )
        };
        let Some(at) = self.commands.iter().position(is_lan) else {
            return Vec::new();
        };
        let replaced = |declarations: &[Declaration]| {
            let mut commands = self.commands.clone();
            commands.splice(at..=at, declarations.iter().cloned().map(Command::from));
            Script { commands }
        };
        // `lan` implies connection errors, without which a node can wait for a response for ever.
        let ideal = [
            Declaration::Environment(EnvironmentKind::Ideal),
            Declaration::ConnectionErrors,
        ];
        let mut scripts = vec![
            replaced(&ideal),
            replaced(&[Declaration::Environment(EnvironmentKind::LAN)]),
        ];
        scripts.retain(|script| script != self);
        scripts
    }

    // ── Simpler values ──────────────────────────────────────────────────────────────────────────────────────────────

    pub(super) fn with_seed(&self, seed: u64) -> Self {
        let mut commands = self.commands.clone();
        commands.retain(|command| !matches!(command, Command::Declaration(Declaration::Seed(_))));
        if seed != DEFAULT_SEED {
            commands.insert(0, Command::Declaration(Declaration::Seed(seed)));
        }
        Script { commands }
    }

    /// Rounds every time to a multiple of `step`, and every duration to at least one step.
    pub(super) fn rounded_to(&self, step: Time) -> Self {
        let step = step.as_micros();
        let nearest = |time: Time| (time.as_micros() + step / 2) / step;
        let mut commands = self.commands.clone();
        for command in &mut commands {
            if let Command::Timing(Timing::At(at, _)) = command {
                *at = Time::from_micros(nearest(*at) * step);
            }
            if let Some(length) = action_mut(command).and_then(duration_mut) {
                *length = Time::from_micros(nearest(*length).max(1) * step);
            }
        }
        Script { commands }
    }

    /// Declares the release once if only one is used, and writes `format all` instead of listing every node.
    pub(super) fn abbreviated(&self) -> Self {
        let mut commands = self.commands.clone();
        let mut declared = self.commands.iter().filter_map(Command::release);
        if let Ok(release) = declared.all_equal_value() {
            commands.retain(|command| {
                !matches!(command, Command::Declaration(Declaration::Release(_)))
            });
            commands.iter_mut().for_each(clear_release);
            let declared = Command::Declaration(Declaration::Release(release));
            let is_controllers = |command: &Command| {
                matches!(command, Command::Declaration(Declaration::Controllers(_)))
            };
            let at = commands.iter().position(is_controllers);
            commands.insert(at.map_or(0, |at| at + 1), declared);
        }
        let node_count = self.all_nodes().len();
        for command in &mut commands {
            if let Some(Action::Disk(DiskAction::Format(Format { nodes, .. }))) =
                action_mut(command)
                && nodes.0.len() == node_count
            {
                *nodes = Nodes::all();
            }
        }
        Script { commands }
    }
}

fn action_mut(command: &mut Command) -> Option<&mut Action> {
    match command.inner_mut() {
        Command::Action(action) => Some(action),
        _ => None,
    }
}

/// How long an action lasts, or how much it changes a time.
fn duration_mut(action: &mut Action) -> Option<&mut Time> {
    match action {
        Action::Process(
            ProcessAction::Pause(_, Some(length)) | ProcessAction::PauseThread(_, _, length),
        )
        | Action::Network(
            NetworkAction::Delay(_, length)
            | NetworkAction::Single {
                fate: MessageFault::Delayed(length) | MessageFault::Stranded(length),
                ..
            },
        )
        | Action::Machine(MachineAction::Clock(
            _,
            ClockChange::Forward(length) | ClockChange::Back(length),
        )) => Some(length),
        _ => None,
    }
}

fn time_of(command: &Command) -> Option<Time> {
    match command {
        Command::Timing(Timing::At(at, _)) => Some(*at),
        _ => None,
    }
}

fn clear_release(command: &mut Command) {
    match action_mut(command) {
        Some(Action::Process(ProcessAction::Start(_, release))) => *release = None,
        Some(Action::Disk(DiskAction::Format(format))) => format.release = None,
        _ => {}
    }
}

/// Visits the statements in the order of their execution: the body of a `repeat` once per round.
pub(super) fn for_each_executed(lines: &[ScenarioLine], visit: &mut impl FnMut(&Statement)) {
    for statement in statements(lines) {
        match &statement.command.value {
            Command::Timing(Timing::Repeat(times, body)) => {
                (0..*times).for_each(|_| for_each_executed(body, visit));
            }
            _ => visit(statement),
        }
    }
}

pub(super) fn only_prints_or_checks(command: &Command) -> bool {
    matches!(
        command,
        Command::Declaration(
            Declaration::Title(_) | Declaration::Shows(_) | Declaration::Version(_)
        ) | Command::Inspection(_)
            | Command::Assertion(
                Assertion::Expect(_, None) | Assertion::Never(_) | Assertion::Violation(_),
            )
    )
}

/// Counts the commands of a scenario without unrolling `repeat`. Commands that only print or check are excluded.
pub fn command_count(scenario: &Scenario) -> usize {
    let all = scenario.all_commands();
    all.filter(|command| !only_prints_or_checks(command))
        .count()
}
