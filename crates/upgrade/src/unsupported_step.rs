//! The operations that Kafka's documentation rules out, and the states in which each may leave a cluster
//! (`4.4:docs/getting-started/upgrade.md`, `4.4:docs/operations/kraft.md`). `docs/upgrade-properties.md` has the table.

use invariants::{ExitJustification, ProcessExit};
use node::ExitReason;
use strum::VariantArray;

/// What is wrong with an [`UnsupportedStep`](crate::UnsupportedStep). It decides which outcomes are expected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
#[non_exhaustive]
pub enum UnsupportedOperation {
    OlderThanTool,
    UnknownLevel,
    KRaftVersionTooEarly,
    LastVoterRemoved,
    MajorityReformatted,
    LeaderReformatted,
}

/// The state of a cluster after an unsupported step, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, VariantArray)]
#[non_exhaustive]
pub enum ClusterState {
    /// A write can commit, every node has caught up, and the features and voters are as requested.
    AsRequested,
    /// The same, but the request was refused and has changed nothing.
    Refused,
    /// A write can commit and every process runs, but a node lags, or features or voters are wrong.
    NotAsRequested,
    /// A write can commit, but some processes have exited.
    NodesDown,
    AllDown,
    /// Processes run, but no write can commit.
    NoLeader,
}

impl UnsupportedOperation {
    pub const ALL: &[Self] = Self::VARIANTS;

    /// What the operator does, in summaries and in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::OlderThanTool => "starts a server older than its storage tool, 4.4 or later",
            Self::UnknownLevel => "starts a server that lacks a finalized or formatted level",
            Self::KRaftVersionTooEarly => "raises kraft.version before 4.1",
            Self::LastVoterRemoved => "removes the last voter",
            Self::MajorityReformatted => "reformats a majority of the voters",
            Self::LeaderReformatted => "reformats the leader without waiting for an election",
        }
    }

    /// Whether the cluster may be in this state afterwards. No operation excuses the violation of an invariant.
    pub fn allows(self, state: ClusterState) -> bool {
        use ClusterState::{AsRequested, NoLeader, NotAsRequested, Refused};
        match self {
            Self::OlderThanTool | Self::UnknownLevel => state != Refused,
            Self::KRaftVersionTooEarly => matches!(state, AsRequested | Refused | NotAsRequested),
            Self::LastVoterRemoved => matches!(state, AsRequested | Refused | NoLeader),
            Self::MajorityReformatted => matches!(state, AsRequested | NotAsRequested | NoLeader),
            Self::LeaderReformatted => state == AsRequested,
        }
    }

    /// Whether a process may exit in this way afterwards: over a level, or as a broker that cannot register.
    pub(crate) fn allows_exit(self, exit: &ProcessExit) -> bool {
        let reason = exit.violation.breach.exit_reason();
        let is_due_to_level = matches!(
            reason,
            Some(ExitReason::LevelTooOld | ExitReason::LevelTooNew)
        ) || matches!(
            exit.justification,
            Some(ExitJustification::UnsupportedLevel | ExitJustification::Outage)
        );
        match self {
            Self::OlderThanTool => is_due_to_level || reason == Some(ExitReason::NoMetadataVersion),
            // A broker goes on after a level that is too old for it, and the controller then refuses its registration.
            Self::UnknownLevel => is_due_to_level || reason == Some(ExitReason::BrokerRegistration),
            _ => false,
        }
    }

    /// Whether the operator may go on with rolls and restarts.
    pub(crate) fn can_be_followed(self) -> bool {
        matches!(
            self,
            Self::OlderThanTool | Self::UnknownLevel | Self::KRaftVersionTooEarly
        )
    }
}

impl ClusterState {
    pub const ALL: &[Self] = Self::VARIANTS;

    /// The name in summaries and in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::AsRequested => "as requested",
            Self::Refused => "refused",
            Self::NotAsRequested => "not as requested",
            Self::NodesDown => "nodes down",
            Self::AllDown => "all down",
            Self::NoLeader => "no leader",
        }
    }
}

/// What an unsupported step and the steps after it have done to the cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct Aftermath {
    /// The worst state after any of these steps; `None` until one has ended in an allowed state.
    pub(crate) state: Option<ClusterState>,
    /// The reasons of the exits that the step excuses. They are the first of the run, because any other exit ends it.
    pub(crate) exits: Vec<ExitReason>,
    pub(crate) was_refused: bool,
}

impl Aftermath {
    /// Whether `state` is no worse than this one. Which kind of outage occurs depends on the timing.
    pub(crate) fn covers(&self, state: ClusterState) -> bool {
        (self.state).is_none_or(|own| state <= own || own >= ClusterState::NodesDown)
    }
}
