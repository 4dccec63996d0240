//! Deprecated aliases, kept for compatibility with earlier releases.

use determinism::{Time, deprecated_aliases};
use records::NodeId;
use releases::Release;

pub use crate::action::MessageFault as MessageFate;
use crate::action::{FormatVoters, Nodes};
pub use crate::action::{
    MessageRange as Which, ReformatPolicy as Formatted, TruncateTo as Keep, UpgradeType as Change,
};
use crate::check::Checker;
use crate::condition::Count;
pub use crate::condition::{OnNode as On, Polarity as Sense};
pub use crate::document::ExpectedOutcome as Demand;
pub use crate::moment::{FORMAT_HINT as FORM, format as shown};
pub use crate::rule_file::parse_rule_set as rule_set;
pub use crate::verbs::assertion::{Assertion as Judging, ElseInvariant as Else};
pub use crate::verbs::inspection::Inspection as Looking;
pub use crate::verbs::{assertion as judging, inspection as looking};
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
    deprecated_aliases! {
        plain => new(nodes: impl IntoIterator<Item = NodeId>, release: Option<Release>, voters: Option<FormatVoters>) -> Self;
    }
}

#[doc(hidden)]
impl Nodes {
    deprecated_aliases! {
        one => single(id: NodeId) -> Self;
        some => from_ids(ids: impl IntoIterator<Item = NodeId>) -> Self;
    }
}

#[doc(hidden)]
impl Checker {
    deprecated_aliases! {
        part => check_part(&mut self, scenario: &Scenario) -> Result<(), Problem>;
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
    deprecated_aliases! {
        made => new(command: Command) -> Self;
    }
}

#[doc(hidden)]
impl Scenario {
    deprecated_aliases! {
        made => from_commands(comment: &str, script: &[Command]) -> Self;
        without_demands => with_outcomes_unchecked(&self) -> Self;
        with_demands_on_requests => with_only_requests_checked(&self) -> Self;
        demands_effects => is_version_2_or_later(&self) -> bool;
    }
}

#[doc(hidden)]
impl Problem {
    deprecated_aliases! {
        suggesting => with_suggestion(self, suggestion: impl Into<String>) -> Self;
        located => with_line(self, text: &str) -> Self;
        place => position(&self, text: &str) -> LineColumn;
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
    deprecated_aliases! {
        of => from_offset(text: &str, offset: usize) -> LineColumn;
    }
}

#[doc(hidden)]
impl Command {
    deprecated_aliases! {
        can_lack_effect => allows_try(&self) -> bool;
    }
}
