//! The changes that remedies make to the commands of a run.

use determinism::Time;
use scenario::Action;
use scenario::action::ProcessAction;
use scenario::verbs::time::Timing;
use scenario::{Command, Scenario};

use crate::script::Script;
use crate::workload::set_config;

/// Commands, each with the time at which it began in the original run.
#[derive(Clone)]
pub(super) struct TimedScript(Vec<(Command, Time)>);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Moment {
    Before,
    After,
}

/// The time at which a command that began at `began` has its effect.
fn time_of_effect(command: &Command, began: Time) -> Time {
    match command {
        Command::Timing(Timing::At(at, _)) => *at,
        _ => began,
    }
}

impl TimedScript {
    /// The commands that have begun, and are due, at `end`.
    pub(super) fn until(commands: &[Command], began: &[Time], end: Time) -> Self {
        let all = commands.iter().cloned().zip(began.iter().copied());
        let due = all.filter(|(command, began)| time_of_effect(command, *began) <= end);
        TimedScript(due.collect())
    }

    /// Shortens the wait that is going on at `end`, and drops what follows at that instant.
    pub(super) fn ending_at(&self, end: Time) -> Self {
        let mut commands = self.0.clone();
        if let Some((command, began)) = commands.last_mut().filter(|(command, _)| command.is_wait())
        {
            *command = Timing::RunFor(end.since(*began)).into();
        }
        TimedScript(commands)
    }

    pub(super) fn with_setting(mut self, key: &str, value: &str) -> Self {
        let is_declaration = |(command, _): &&(Command, Time)| command.as_declaration().is_some();
        let position = self.0.iter().take_while(is_declaration).count();
        let setting = set_config(None, key, value).into();
        self.0.insert(position, (setting, Time::ZERO));
        self
    }

    /// Lets `length` pass at each command with this word, and puts off all that is scheduled after it. `None` if there is no such command.
    pub(super) fn paused(&self, moment: Moment, word: &str, length: Time) -> Option<Self> {
        let has_word =
            |command: &Command| command.to_string().split(' ').any(|other| other == word);
        let place = |index: usize| (time_of_effect(&self.0[index].0, self.0[index].1), index);
        let pauses: Vec<(Time, usize)> = (0..self.0.len())
            .filter(|index| has_word(&self.0[*index].0))
            .map(place)
            // A wait before the first start changes nothing.
            .filter(|(at, _)| moment == Moment::After || *at > self.first_start())
            .collect();
        // A scheduled command takes effect during another one, so that one takes longer.
        let position = |&(at, index): &(Time, usize)| match (self.0[index].0.deferred(), moment) {
            (Some(_), _) => self.0.partition_point(|(_, began)| *began <= at) - 1,
            (None, Moment::Before) => index,
            (None, Moment::After) => index + 1,
        };
        let mut commands = self.0.clone();
        for (index, (command, _)) in commands.iter_mut().enumerate() {
            if let Command::Timing(Timing::At(at, _)) = command {
                let own = (*at, index);
                let earlier = pauses
                    .iter()
                    .filter(|pause| **pause < own || **pause == own && moment == Moment::Before);
                *at = earlier.fold(*at, |at, _| at + length);
            }
        }
        let mut positions: Vec<usize> = pauses.iter().map(position).collect();
        positions.sort_unstable();
        for position in positions.into_iter().rev() {
            commands.insert(position, (Timing::RunFor(length).into(), Time::ZERO));
        }
        (!pauses.is_empty()).then_some(TimedScript(commands))
    }

    fn first_start(&self) -> Time {
        let is_start = |command: &Command| {
            matches!(
                command,
                Command::Action(Action::Process(ProcessAction::Start(..)))
            )
        };
        let first = self.0.iter().find(|(command, _)| is_start(command));
        first.map_or(Time::ZERO, |(_, began)| *began)
    }

    pub(super) fn followed_by(&self, more: &[Command]) -> Scenario {
        let commands = self.0.iter().map(|(command, _)| command).chain(more);
        let commands = commands.cloned().collect();
        Script { commands }.scenario()
    }
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;

    #[test]
    fn a_pause_puts_off_what_is_scheduled_after_it() {
        let lines = [
            "at 1s crash 1",
            "at 2s start 1",
            "at 3s heal",
            "at 9s crash 2",
            "run 5s",
        ];
        let commands = lines.map(|line| scenario::parse_command(line).unwrap());
        let script = TimedScript::until(&commands, &[Time::ZERO; 5], Time::from_secs(4));
        let paused = |moment| {
            let paused = script.paused(moment, "start", Time::from_secs(10)).unwrap();
            paused.0.iter().map(|(command, _)| command).join("; ")
        };
        assert_eq!(
            paused(Moment::Before),
            "at 1s crash 1; at 12s start 1; at 13s heal; run 10s; run 5s"
        );
        assert_eq!(
            paused(Moment::After),
            "at 1s crash 1; at 2s start 1; at 13s heal; run 10s; run 5s"
        );
        assert!(script.paused(Moment::After, "format", Time::ZERO).is_none());
    }
}
