//! The name of each problem, and whether the user has accepted it.

use super::accepted::{Accepted, LEFTOVER_TICKET, STATIC_QUORUM_TICKET, warning_name};
use super::{ProblemKind as Kind, Status};
use crate::{Plan, config_override};

impl Kind {
    /// The name with which `--accept` takes this problem. `None` for what is no problem, for a violation, whose known bugs have the
    /// names, and for what cannot be accepted.
    ///
    /// Where one kind can be a warning or a failure, the names differ, so that accepting the former does not hide the latter.
    pub fn accept_name(&self) -> Option<String> {
        let is_warning = self.status() == Status::Warning;
        let name = match self {
            _ if self.status() == Status::Passed || self.prevents_verdict() => return None,
            Self::Violation(_) | Self::Unmet(..) | Self::Interrupted | Self::FailedLine(_) => {
                return None;
            }
            _ if let Some(bug) = self.known_bug() => bug,
            Self::Fault(finding) => finding.cause.name(),
            Self::Irregularity(finding) => match finding.harm() {
                Some(harm) => harm,
                None => return Some(warning_name(finding.cause)),
            },
            Self::OverriddenConfigs { .. } if is_warning => "min-isr-raised",
            Self::OverriddenConfigs { .. } => config_override::KIND,
            Self::NoVolume { .. } if !is_warning => "replaced-container",
            Self::Partitions(_) if !is_warning => "partitions-stay-unavailable",
            Self::FencedBrokers { .. } if !is_warning => "broker-outage",
            Self::Leftover(it) if !is_warning && !it.is_absent_voter() => "blocking-registration",
            _ => self.name(),
        };
        Some(name.to_owned())
    }

    /// The known bug that this problem predicts. Those of a violation are found by [`super::Causes`].
    pub(crate) fn known_bug(&self) -> Option<&'static str> {
        match self {
            Self::Fault(finding) | Self::Irregularity(finding) => finding.known_bug(),
            Self::Stranded(partitions) => partitions.known_bug(),
            _ => None,
        }
    }

    /// The ticket of Kafka that describes a warning, which `--accept` takes in place of its name.
    fn ticket(&self) -> Option<&'static str> {
        match self {
            _ if self.status() != Status::Warning => None,
            Self::DynamicQuorum { .. } => Some(STATIC_QUORUM_TICKET),
            Self::Leftover(_) => Some(LEFTOVER_TICKET),
            _ => None,
        }
    }
}

impl Accepted {
    pub(super) fn has_problem(&self, plan: &Plan, kind: &Kind) -> bool {
        match kind.known_bug() {
            Some(bug) => self.acceptance(plan, bug).is_accepted(),
            None if matches!(kind, Kind::KnownBug(..)) => true,
            None => Self::names_of(kind).any(|name| self.has_name(&name)),
        }
    }

    /// Every name that accepts a problem.
    pub(super) fn names_of(kind: &Kind) -> impl Iterator<Item = String> {
        let ticket = kind.ticket().map(str::to_owned);
        kind.accept_name().into_iter().chain(ticket)
    }
}
