/// The constants of a checker that describe a strict property.
macro_rules! property_constants {
    ($property:ident) => {
        const ID: &str = $crate::StrictProperty::$property.definition().0;
        const STATEMENT: &str = $crate::StrictProperty::$property.definition().1;
        const SOURCE: &str = $crate::StrictProperty::$property.definition().2;
        const EXERCISED_BY: &str = $crate::StrictProperty::$property.input();
    };
}

/// An invariant that is checked only in a [strict](crate::Invariants::strict) run, which has seen every fault and every request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StrictProperty {
    MemoryMatchesLog,
    NoExit,
    NoUnexpectedError,
    ResponsesMatch,
    SnapshotsAreUsed,
    SnapshotsContinue,
    FormatMatches,
    EffectsMatch,
    NoBusyLoop,
    LeaderLasts,
    RequestsAreValidated,
    FormatChangesNoMore,
    FormatIsComplete,
    BootstrapMatchesFormat,
}

impl StrictProperty {
    pub const ALL: [Self; 14] = [
        Self::MemoryMatchesLog,
        Self::NoExit,
        Self::NoUnexpectedError,
        Self::ResponsesMatch,
        Self::SnapshotsAreUsed,
        Self::SnapshotsContinue,
        Self::FormatMatches,
        Self::EffectsMatch,
        Self::NoBusyLoop,
        Self::LeaderLasts,
        Self::RequestsAreValidated,
        Self::FormatChangesNoMore,
        Self::FormatIsComplete,
        Self::BootstrapMatchesFormat,
    ];

    /// Describes what a run must contain for this property to be exercised.
    pub(crate) const fn input(self) -> &'static str {
        match self {
            Self::MemoryMatchesLog => "a running replica",
            Self::NoExit => "a started process",
            Self::NoUnexpectedError => "an active controller",
            Self::ResponsesMatch => {
                "a conclusive response to a modelled request, and the committed log from offset 0"
            }
            Self::SnapshotsAreUsed => "a snapshot",
            Self::SnapshotsContinue => "a process that has loaded metadata",
            Self::FormatMatches => "a controller that 3.9 or later formats",
            Self::EffectsMatch => "a modelled request to an idle controller",
            Self::NoBusyLoop => "a running process",
            Self::LeaderLasts => "an election without a fault in force",
            Self::RequestsAreValidated => "a raft request",
            Self::FormatChangesNoMore => "a run of the storage tool",
            Self::FormatIsComplete => "a controller that the storage tool formats",
            Self::BootstrapMatchesFormat => {
                "a committed bootstrap by a controller that has the files of its `format`, or none"
            }
        }
    }

    /// The id, the rule in one sentence, and the KIPs or Kafka sources that state it.
    pub const fn definition(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::MemoryMatchesLog => (
                "DUR-3",
                "The voter set and the leader epochs that a replica knows are those of its log and its snapshot.",
                "KIP-101; KIP-853",
            ),
            Self::NoExit => (
                "EXIT-1",
                "A process exits or refuses to start only because of a disk error, a change of its files from outside, a feature \
                 level in the log that is too new for its release, or an outage that keeps a broker from registering.",
                "4.4:server-common/src/main/java/org/apache/kafka/server/fault/ProcessTerminatingFaultHandler.java",
            ),
            Self::NoUnexpectedError => (
                "EXIT-2",
                "An active controller renounces only if raft no longer leads, or after an injected error.",
                "4.4:metadata/src/main/java/org/apache/kafka/controller/errors/EventHandlerExceptionInfo.java",
            ),
            Self::ResponsesMatch => (
                "LIN-2",
                "Every response to an administrator is one that a sequential model gives at some moment of the request, and \
                 every committed change was requested.",
                "KIP-584; KIP-778; KIP-853; KIP-1022",
            ),
            Self::SnapshotsAreUsed => (
                "SNAP-5",
                "If there is a snapshot, a new listener and a replica with an empty log begin with it.",
                "KIP-630",
            ),
            Self::SnapshotsContinue => (
                "SNAP-6",
                "A process writes a snapshot within twice the configured bytes or time, and deletes old ones if its log is \
                 larger than the retention.",
                "KIP-630; KIP-876",
            ),
            Self::EffectsMatch => (
                "LIN-3",
                "A request about brokers, partitions, configs, ACLs, credentials or quotas that reaches the active controller has exactly \
                 the response and the effect that a sequential model gives, and a new partition has as many replicas as partition 0.",
                "KIP-339; KIP-455; KIP-546; KIP-554; KIP-631; KIP-858; KIP-966",
            ),
            Self::RequestsAreValidated => (
                "RPC-1",
                "Raft refuses a request if and only if its cluster, its epoch or its receiver is wrong. It grants no vote as a \
                 leader, or to a candidate whose log is behind.",
                "KIP-595; KIP-853; KIP-996",
            ),
            Self::NoBusyLoop => NO_BUSY_LOOP,
            Self::LeaderLasts => LEADER_LASTS,
            Self::FormatChangesNoMore => (
                "TOOL-3",
                "The storage tool changes only the log directories without a meta.properties. Each gets that file, a controller's \
                 metadata log directory gets bootstrap records, and no other directory gets a zero checkpoint. A modelled tool that \
                 uses the zero checkpoint writes no bootstrap.checkpoint.",
                "KIP-631; KIP-785; KIP-858; KIP-1170",
            ),
            Self::FormatIsComplete => (
                "TOOL-4",
                "However a run of the storage tool ends, a controller's new metadata log directory that has a meta.properties also \
                 has all bootstrap records and initial voters of the format command.",
                "KIP-785; KIP-853; KIP-1170; 4.4:metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java",
            ),
            Self::BootstrapMatchesFormat => (
                "BOOT-5",
                "The committed bootstrap has exactly the feature levels and SCRAM users of the command that formatted its \
                 controller, even if the bootstrap files were lost or never written.",
                "KIP-778; KIP-900; KIP-1022; KIP-1170",
            ),
            Self::FormatMatches => (
                "TOOL-2",
                "The storage tool accepts exactly the documented combinations of options, and writes the given feature levels \
                 and credentials.",
                "KIP-853; KIP-900; KIP-1022; 4.4:docs/operations/kraft.md",
            ),
        }
    }
}

const LEADER_LASTS: (&str, &str, &str) = (
    "LIVE-6",
    "Without a fault or an operation, fewer than five elections take place within a minute.",
    "KIP-595, and kraftsim's own limit",
);
const NO_BUSY_LOOP: (&str, &str, &str) = (
    "LIVE-5",
    "No thread runs in a busy loop, and a raft thread does not poll without waiting.",
    "4.4:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClientDriver.java",
);
