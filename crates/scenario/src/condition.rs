//! [`Condition`]: a state of the simulated cluster that a run can wait for or check.

use determinism::Time;
use protocol::controller::{AclBinding, ConfigResource};
use raft_log::SourceKind;
use records::NodeId;
use strum::{IntoStaticStr, VariantArray};

use super::Spanned;
use super::action::{FileRef, NodeSelector, Nodes};

/// The default time limit of `run until stable`. It exceeds Kafka's default timeouts, of which the longest is one minute.
const STABLE_TIMEOUT: Time = Time::from_secs(120);

/// A conjunction of one or more clauses about the cluster state. After each event, it evaluates to true, false or unknown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    pub clauses: Vec<Clause>,
}

/// A predicate ([`Fact`]) or its negation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clause {
    /// Whether the fact is negated with `no`.
    pub polarity: Polarity,
    pub fact: Fact,
}

impl Condition {
    /// The condition that all these facts hold.
    pub fn all(facts: impl IntoIterator<Item = Fact>) -> Self {
        let clause = |fact| Clause {
            polarity: Polarity::Positive,
            fact,
        };
        Condition {
            clauses: facts.into_iter().map(clause).collect(),
        }
    }

    /// Whether `stable` is one of the clauses.
    #[doc(hidden)]
    pub fn requires_stable(&self) -> bool {
        let is_stable =
            |clause: &Clause| clause.fact == Fact::Stable && clause.polarity == Polarity::Positive;
        self.clauses.iter().any(is_stable)
    }

    /// The time limit of a wait that names none; `None` if the wait must name one.
    pub fn default_timeout(&self) -> Option<Time> {
        self.requires_stable().then_some(STABLE_TIMEOUT)
    }
}

impl From<Fact> for Condition {
    fn from(fact: Fact) -> Self {
        Condition::all([fact])
    }
}

/// Whether the fact of a clause must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Polarity {
    Positive,
    /// `no …`
    Negative,
}

/// A constraint on a count, an offset or an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub enum Count {
    #[strum(to_string = "{0}")]
    Exactly(i64),
    #[strum(to_string = "at-least {0}")]
    AtLeast(i64),
    #[strum(to_string = "at-most {0}")]
    AtMost(i64),
}

impl Count {
    /// Whether `actual` satisfies the constraint.
    pub const fn matches(self, actual: i64) -> bool {
        match self {
            Count::Exactly(bound) => actual == bound,
            Count::AtLeast(bound) => actual >= bound,
            Count::AtMost(bound) => actual <= bound,
        }
    }
}

/// The states in which `kafka-topics --describe` can list partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum PartitionState {
    /// The partition has no leader.
    Offline,
    /// The partition has a leader, and its ISR is smaller than `min.insync.replicas`.
    UnderMinIsr,
    /// The ISR lacks a replica.
    UnderReplicated,
}

impl PartitionState {
    /// The keyword in scenario files.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A predicate on the state of the simulated cluster.
#[derive(Clone, Debug, PartialEq, Eq, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Fact {
    /// This controller, or any controller, is active and has completed its activation.
    Active(Option<Spanned<NodeSelector>>),
    /// This controller, or any controller, has been notified that it is the leader, but has not completed its activation.
    Claimed(Option<Spanned<NodeSelector>>),
    /// This replica, or any replica, is the Raft leader.
    Leader(Option<Spanned<NodeSelector>>),
    /// This node leads this epoch, and no node leads a higher one.
    Leads(Spanned<NodeSelector>, i32),
    /// `ready`: a controller is active and has committed a metadata.version.
    Ready,
    /// `advanced`: one of these nodes is active, and its high watermark is above this offset.
    MovedOn(Nodes, i64),
    /// `converged`: all nodes run, follow the same leader in the same epoch, and have the same log end offset. All records are
    /// committed.
    Converged,
    /// The voter set of the leader is committed and contains this node.
    Voter(Spanned<NodeId>),
    /// Like `Voter`, and the voter has an endpoint at this port.
    VoterAt(Spanned<NodeSelector>, u16),
    /// The voter set of the leader is committed and does not contain this node.
    NonVoter(Spanned<NodeId>),
    /// Like `Voter`, for every node that has a role.
    Voters(Spanned<NodeSelector>),
    /// Like `NonVoter`, for every node that has a role.
    NonVoters(Spanned<NodeSelector>),
    Running(Nodes),
    /// None of these nodes has a running process.
    Down(Nodes),
    /// The processes exited on their own. If a text is given, the reason must contain it.
    Exited(Nodes, Option<String>),
    /// The committed metadata contains the registrations of these nodes.
    Registered(Nodes),
    /// The nodes know the leader, have applied the log up to their high watermarks, and are registered at their addresses.
    CaughtUp(Nodes),
    /// These brokers are running, and their current incarnations are unfenced in the active controller's committed metadata.
    Unfenced(Nodes),
    /// These brokers are fenced in the active controller's committed metadata.
    Fenced(Nodes),
    /// The number of partitions in this state matches, in the committed metadata of the active controller.
    Partitions(PartitionState, Count),
    /// `quiescent`: there is no activity except timers and no-op records.
    Quiescent,
    /// `requests-completed`: every admin request has a response.
    RequestsCompleted,
    /// The highest epoch of any running node matches.
    Epoch(Count),
    /// `elections at-most 2`: the elections so far, with or without a winner.
    Elections(Count),
    /// `outage at-most 5s`: the longest time so far for which the quorum was not `writable`, in microseconds.
    Outage(Count),
    /// The log end offset matches.
    LogEnd(Count, OnNode),
    /// The high watermark matches.
    Committed(Count, OnNode),
    /// The committed metadata.version has this name; `None` matches any.
    MetadataVersion(Option<String>, OnNode),
    /// The named feature has this committed level.
    Feature(String, i16, OnNode),
    /// The most recently activated controller read its bootstrap records from this source.
    Source(SourceKind, OnNode),
    /// The most recently activated controller wrote this many bootstrap records.
    BootstrapRecords(Count, OnNode),
    /// The log has this many committed records of the named type.
    Records(String, Count, OnNode),
    File(Spanned<FileRef>),
    /// The logs contain the same batches.
    SameLog(Nodes),
    /// The committed metadata images are equal.
    SameImage(Nodes),
    /// The response to the last request has this error code, such as `NONE`.
    Response(String),
    /// The log ends inside a metadata transaction.
    OpenTransaction(OnNode),
    /// The processes of these nodes, or any process, have fetched a snapshot from a leader.
    FetchedSnapshot(Option<Nodes>),
    /// The active controller can commit a write now, because it replicates to a majority of the voters.
    Writable,
    /// The leader and epoch have not changed since the last `mark-leader` command or, without one, since the first activation.
    LeaderUnchanged,
    /// These brokers are unfenced, and in the ISR of each of their partitions that has a leader.
    InIsr(Nodes),
    /// The committed metadata, by default that of the active controller, contains this entity.
    Exists(Box<Entity>, OnNode),
    /// A fact about a group of nodes, with `any of` or `all of` before them.
    Quantified(Quantifier, Box<Fact>),
    /// The cluster has finished reacting: writes can commit, and every running node that can reach the leader follows it, has caught
    /// up, and has nothing left to register or report.
    Stable,
}

/// For how many nodes of a group a fact must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Quantifier {
    Any,
    All,
}

/// An entity of the metadata. A field that is `None` matches every value.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Entity {
    Topic {
        name: String,
        partitions: Option<Count>,
    },
    Partition {
        topic: String,
        index: i32,
        /// As in Kafka's records, -1 means no leader.
        leader: Option<NodeId>,
        /// The whole ISR, in any order.
        isr: Option<Vec<NodeId>>,
    },
    /// A dynamic config of the resource itself, not an inherited one.
    Config {
        resource: ConfigResource,
        key: String,
        value: Option<String>,
    },
    Acl(AclBinding),
    ScramUser {
        name: String,
        mechanism: Option<i8>,
        iterations: Option<i32>,
    },
}

/// The optional `on NODE` argument. With `None`, each fact uses its own default node.
pub type OnNode = Option<Spanned<NodeSelector>>;
