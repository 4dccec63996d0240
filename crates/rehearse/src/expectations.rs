//! The lines of a path that have failed, and the `never` lines that still can.

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::counted;
use engine::run::{Run, Truth};
use itertools::Itertools as _;
use scenario::{Command, Condition, duration, without_secrets};

use crate::lists::grouped;

const MAX_LISTED_REASONS: usize = 4;

/// A line that has not done or found what it says. Two failures of a line are equal, whatever each has measured.
#[derive(Clone, Debug, Eq)]
#[non_exhaustive]
pub struct FailedLine {
    /// The command, without secrets.
    pub line: String,
    pub why: String,
}

impl PartialEq for FailedLine {
    fn eq(&self, other: &Self) -> bool {
        self.line == other.line
    }
}

impl FailedLine {
    pub(crate) fn new(command: &Command, why: String) -> Self {
        let line = without_secrets(&command.to_string());
        FailedLine { line, why }
    }
}

/// The reasons for which a line has failed in several runs, as one text. Reasons that differ only in a time become one with its range.
pub(crate) fn joined_reasons(reasons: &BTreeSet<String>) -> String {
    let by_wording: BTreeMap<_, BTreeSet<_>> = grouped(reasons.iter().map(|reason| {
        let mut words = reason.split([' ', ',', ';']).rev();
        let time = words.find_map(|word| Some((duration::parse(word).ok()?, word)));
        let wording = time.and_then(|(_, word)| reason.rsplit_once(word));
        (wording.unwrap_or((reason.as_str(), "")), time)
    }));
    let mut texts = by_wording.iter().map(|((before, after), times)| {
        let ends = [times.first(), times.last()]
            .into_iter()
            .flatten()
            .flatten();
        let range = ends.map(|(_, word)| word).dedup().join(" to ");
        format!("{before}{range}{after}")
    });
    let listed = texts.by_ref().take(MAX_LISTED_REASONS).join("; or ");
    match texts.count() {
        0 => listed,
        rest => format!("{listed}; or {}", counted(rest as u64, "other reason")),
    }
}

#[derive(Clone, Debug)]
struct Never {
    command: Command,
    condition: Condition,
    /// Whether the condition could be evaluated at any time.
    was_known: bool,
    /// Whether the line follows a fault on `follower`, so that it means that node by this role.
    follows_fault: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Expectations {
    nevers: Vec<Never>,
    /// The lines that have failed in this phase.
    pub(crate) failed: Vec<FailedLine>,
}

impl Expectations {
    pub(crate) fn forbid(&mut self, command: &Command, condition: &Condition, follows_fault: bool) {
        self.nevers.push(Never {
            command: command.clone(),
            condition: condition.clone(),
            was_known: false,
            follows_fault,
        });
    }

    pub(crate) fn observe(&mut self, run: &Run) {
        self.nevers.retain_mut(|never| {
            if never.follows_fault
                && let Some(moved) =
                    run.moved_role(&never.condition.selectors(), &(0..0), usize::MAX)
                && let Err(why) = moved.into_note()
            {
                self.failed
                    .push(FailedLine::new(&never.command, why.to_string()));
                return false;
            }
            let truth = run.evaluate(&never.condition);
            never.was_known |= !matches!(truth, Truth::Unknown(_));
            if truth == Truth::True {
                let why = run.explain(&never.condition);
                self.failed.push(FailedLine::new(&never.command, why));
            }
            truth != Truth::True
        });
    }

    /// Fails the `never` lines that have checked nothing. Call it after the last step.
    pub(crate) fn finish(&mut self) {
        for never in self.nevers.drain(..).filter(|never| !never.was_known) {
            let why = "its condition could never be evaluated".to_owned();
            self.failed.push(FailedLine::new(&never.command, why));
        }
    }
}
