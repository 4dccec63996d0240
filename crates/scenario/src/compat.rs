//! Deprecated aliases, kept for compatibility with earlier releases.

use determinism::Time;
use records::NodeId;
use releases::Release;

use crate::action::{FormatVoters, Nodes};
use crate::check::Checker;
use crate::condition::Count;
use crate::{Command, LineColumn, Problem, Scenario, Spanned, Statement, limits};

#[deprecated = "use `MAX_NODES`"]
pub const MOST_NODES: usize = limits::MAX_NODES;
#[deprecated = "use `MAX_LINE_BYTES`"]
pub const MOST_LINE_BYTES: usize = limits::MAX_LINE_BYTES;
#[deprecated = "use `MAX_DEPTH`"]
pub const MOST_DEPTH: usize = limits::MAX_DEPTH;
#[deprecated = "use `MAX_COMMANDS`"]
pub const MOST_COMMANDS: u64 = limits::MAX_COMMANDS;
#[deprecated = "use `MAX_WAITING`"]
pub const MOST_WAITING: usize = limits::MAX_WAITING;
#[deprecated = "use `MAX_TIME`"]
pub const MOST_TIME: Time = limits::MAX_TIME;
#[deprecated = "use `MAX_EVENTS`"]
pub const MOST_EVENTS: u64 = limits::MAX_EVENTS;
#[deprecated = "use `MAX_TRACE_EVENTS`"]
pub const MOST_SIGHTS: u64 = limits::MAX_TRACE_EVENTS;
#[deprecated = "use `MAX_PRINTED_BYTES`"]
pub const MOST_PRINTED_BYTES: usize = limits::MAX_PRINTED_BYTES;

#[doc(hidden)]
impl crate::action::Format {
    #[deprecated = "use `new`"]
    pub fn plain(
        nodes: impl IntoIterator<Item = NodeId>,
        release: Option<Release>,
        voters: Option<FormatVoters>,
    ) -> Self {
        Self::new(nodes, release, voters)
    }
}

#[doc(hidden)]
impl Nodes {
    #[deprecated = "use `single`"]
    pub fn one(id: NodeId) -> Self {
        Self::single(id)
    }

    #[deprecated = "use `from_ids`"]
    pub fn some(ids: impl IntoIterator<Item = NodeId>) -> Self {
        Self::from_ids(ids)
    }
}

#[doc(hidden)]
impl Checker {
    #[deprecated = "use `check_part`"]
    pub fn part(&mut self, scenario: &Scenario) -> Result<(), Problem> {
        self.check_part(scenario)
    }
}

#[doc(hidden)]
impl Count {
    #[deprecated = "use `matches`"]
    pub const fn admits(self, actual: i64) -> bool {
        self.matches(actual)
    }
}

#[doc(hidden)]
impl Statement {
    #[deprecated = "use `new`"]
    pub fn made(command: Command) -> Self {
        Self::new(command)
    }
}

#[doc(hidden)]
impl Scenario {
    #[deprecated = "use `from_commands`"]
    pub fn made(comment: &str, script: &[Command]) -> Self {
        Self::from_commands(comment, script)
    }

    #[deprecated = "use `with_outcomes_unchecked`"]
    #[must_use]
    pub fn without_demands(&self) -> Self {
        self.with_outcomes_unchecked()
    }

    #[deprecated = "use `with_only_requests_checked`"]
    #[must_use]
    pub fn with_demands_on_requests(&self) -> Self {
        self.with_only_requests_checked()
    }

    #[deprecated = "use `requires_effects`"]
    pub fn demands_effects(&self) -> bool {
        self.requires_effects()
    }
}

#[doc(hidden)]
impl Problem {
    #[deprecated = "use `with_suggestion`"]
    #[must_use]
    pub fn suggesting(self, suggestion: impl Into<String>) -> Self {
        self.with_suggestion(suggestion)
    }

    #[deprecated = "use `with_line`"]
    #[must_use]
    pub fn located(self, text: &str) -> Self {
        self.with_line(text)
    }

    #[deprecated = "use `position`"]
    pub fn place(&self, text: &str) -> LineColumn {
        self.position(text)
    }
}

#[doc(hidden)]
impl<T> Spanned<T> {
    #[deprecated = "use `unspanned`"]
    pub const fn made(value: T) -> Self {
        Self::unspanned(value)
    }
}

#[doc(hidden)]
impl LineColumn {
    #[deprecated = "use `from_offset`"]
    pub fn of(text: &str, offset: usize) -> LineColumn {
        Self::from_offset(text, offset)
    }
}

#[doc(hidden)]
impl Command {
    #[deprecated = "use `allows_try`"]
    pub fn can_lack_effect(&self) -> bool {
        self.allows_try()
    }
}
