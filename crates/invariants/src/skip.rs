//! [`Skip`]: why a check left something out, what that was, and when.

use std::fmt;

use determinism::Time;
use records::NodeId;

/// What a [`Skip`] means for a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum SkipKind {
    /// Kafka promises nothing here, or nothing can be known. Only JSON and verbose output list it.
    NotApplicable,
    /// The run had something to check, and kraftsim did not check it. Summaries list it.
    Omitted,
    /// A safety check stopped on the way, so it may have missed a violation. That is a warning.
    Stopped,
}

impl SkipKind {
    /// The name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            SkipKind::NotApplicable => "not-applicable",
            SkipKind::Omitted => "omitted",
            SkipKind::Stopped => "stopped",
        }
    }
}

/// What a check has left out.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Subject {
    Node(NodeId),
    /// A key of the metadata, or a type of record.
    Key(String),
    /// The number of an administrator's request.
    Request(u32),
    /// The committed records before this offset.
    RecordsBefore(i64),
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Subject::Node(node) => write!(f, "node {node}"),
            Subject::Key(key) => f.write_str(key),
            Subject::Request(number) => write!(f, "request {number}"),
            Subject::RecordsBefore(offset) => write!(f, "the records before offset {offset}"),
        }
    }
}

/// The first and the last time at which a check left out a [`Subject`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Period {
    pub from: Time,
    /// `None` if the skip lasts until the end of the run.
    pub until: Option<Time>,
}

impl Period {
    /// The shortest period that contains both.
    #[must_use]
    pub fn union(self, other: Period) -> Period {
        Period {
            from: self.from.min(other.from),
            until: self
                .until
                .zip(other.until)
                .map(|(own, other)| own.max(other)),
        }
    }
}

/// Declares [`Skip`]. Each row has the variant, its name, its kind, the affected invariants and the reason. The rows of the
/// exemptions have no kind, because that is always [`SkipKind::NotApplicable`].
macro_rules! skips {
    (
        $($variant:ident, $name:literal, $kind:ident, $invariants:expr, $reason:literal;)*
        @exemptions
        $($exemption:ident, $its_name:literal, $its_invariants:expr, $its_reason:literal;)*
    ) => {
        skips! {
            $($variant, $name, $kind, $invariants, $reason;)*
            $($exemption, $its_name, NotApplicable, $its_invariants, $its_reason;)*
        }

        impl Skip {
            /// Whether a check has looked at a single record or response, and has let it pass for this reason.
            pub fn is_exemption(self) -> bool {
                matches!(self, $(Skip::$exemption)|*)
            }
        }
    };
    ($($variant:ident, $name:literal, $kind:ident, $invariants:expr, $reason:literal;)*) => {
        /// A reason why a check did not apply to a part of a run.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum Skip {
            $(#[doc = $reason] $variant,)*
        }

        impl Skip {
            pub const ALL: &[Skip] = &[$(Skip::$variant,)*];

            pub fn reason(self) -> &'static str {
                match self {
                    $(Skip::$variant => $reason,)*
                }
            }

            pub fn kind(self) -> SkipKind {
                match self {
                    $(Skip::$variant => SkipKind::$kind,)*
                }
            }

            /// The ids of the invariants that are left partly unchecked.
            pub fn invariants(self) -> &'static [&'static str] {
                match self {
                    $(Skip::$variant => &$invariants,)*
                }
            }

            /// The name in summaries and in JSON. It begins with the id of the first affected invariant.
            pub fn name(self) -> &'static str {
                match self {
                    $(Skip::$variant => $name,)*
                }
            }
        }
    };
}

const METADATA_PROMISES: [&str; 22] = [
    "META-1", "BOOT-4", "BRK-3", "BRK-4", "BRK-5", "BRK-6", "BRK-7", "DIR-1", "DIR-2", "ELR-1",
    "ELR-2", "FEAT-3", "FEAT-4", "LIN-4", "LIN-5", "META-2", "META-3", "PART-1", "PART-2",
    "PART-3", "PART-4", "META-4",
];

/// The checks that judge what a controller has decided to write.
const RECORD_CHECKS: [&str; 19] = [
    "META-1", "BOOT-3", "LIN-2", "BRK-4", "BRK-5", "BRK-6", "DIR-1", "DIR-2", "ELR-1", "ELR-2",
    "FEAT-3", "FEAT-4", "META-2", "META-3", "PART-1", "PART-2", "PART-3", "PART-4", "META-4",
];

skips! {
    Replay, "SNAP-3/incomplete-log", NotApplicable, ["SNAP-3", "BOOT-2", "BRK-1", "FEAT-1", "TXN-1"],
        "The log's beginning is unknown, so a node is compared only once it has reached the snapshot at which the replay starts.";
    DiskFault, "EXIT-1/disk-fault", NotApplicable, ["EXIT-1"],
        "EXIT-1 permits an exit that a failed or changed disk of that node explains.";
    StrandedNode, "LIVE-3/stranded-node", NotApplicable, ["LIVE-3"],
        "LIVE-3 does not wait for a node that knows the address of no voter.";
    VoterChange, "LIVE-1/voter-change", NotApplicable, ["LIVE-1"],
        "LIVE-1 skips the final voter change if a node may be unable to find the leader.";
    Promptness, "LIVE-4/not-promised", NotApplicable, ["LIVE-4"],
        "LIVE-4 checks commits only if the fetch requests of every node carry the high watermark.";
    StableLeader, "LDR-3/no-pre-vote", NotApplicable, ["LDR-3"],
        "A node without pre-vote may depose the leader, so LDR-3 does not apply while it is in the cluster.";
    Liveness, "LIVE-1/outside-fault-model", NotApplicable, ["LIVE-1", "LDR-3", "LIVE-2", "LIVE-3", "LIVE-4"],
        "No liveness property holds outside the fault model.";
    Audit, "SNAP-3/no-audit", Omitted, ["SNAP-3"],
        "An upgrade path is audited only if it is supported and finishes as requested.";
    RealNode, "CB-2/real-node", Omitted, ["CB-2", "CB-1", "CB-3"],
        "A real node does not show what CB-2 and CB-3 need. On it, CB-1 checks only repetitions and the moment of a leader change. \
         Small files other than quorum-state count as synced.";
    RealFault, "EXIT-1/real-node-faults", Omitted, ["EXIT-1"],
        "Read errors, flipped bits, injected controller errors and records, small appends, combined nodes and starts on a full disk need the model.";
    Outage, "EXIT-1/outage", NotApplicable, ["EXIT-1"],
        "EXIT-1 accepts that a broker gives up its registration during an outage.";
    NewCluster, "LOG-1/new-cluster", Omitted, ["LOG-1", "BOOT-3", "LDR-1", "LDR-2", "LIN-1", "LOG-2"],
        "The files of every node were changed, which begins a new cluster. What the old one committed can be lost unnoticed.";
    UnknownRecord, "SNAP-3/unknown-record", Omitted, ["SNAP-3", "BOOT-2", "BOOT-3", "FEAT-2", "LIN-3"],
        "A record of a type that only the jars know is carried as bytes. Its effect, its presence in snapshots and the \
         feature level that it needs are not checked.";
    UnknownRecordVersion, "SNAP-3/unknown-fields", Omitted, ["SNAP-3", "BOOT-2", "LIN-3"],
        "The new fields of a record version that only the jars know are not checked.";
    Spin, "LIVE-5/not-pedantic", NotApplicable, ["LIVE-5"],
        "A raft thread polls without waiting, as observers without a leader do (KAFKA-21657). Only `pedantic` fails for that.";
    UnknownEffect, "SNAP-3/unknown-effect", Stopped, ["SNAP-3", "BOOT-2", "BRK-1"],
        "A key that a record of an unknown type has changed is not compared, and no audit runs, until a known record sets it again.";
    DroppedConfig, "SNAP-3/dropped-config", Omitted, ["SNAP-3", "BOOT-2", "BRK-1"],
        "Some releases leave this config out of their snapshots, so a node that has loaded one may lack it until it is set again.";
    IncompleteImage, "SNAP-3/incomplete-image", Omitted, ["SNAP-3"],
        "A node's loader has skipped a record that its release cannot apply, or a real node could not report all of its image.";
    ForeignSnapshot, "SNAP-3/foreign-snapshot", NotApplicable, ["SNAP-3"],
        "A snapshot that was imported or damaged from outside differs from the log. That counts only for a node that loads it, or in an `audit`.";
    ReportedDifference, "SNAP-3/reported-difference", NotApplicable, ["SNAP-3"],
        "A node's image differs from the log, which is reported. That its snapshots and the reference model differ too is not.";
    ForgottenVote, "DUR-2/forgotten-vote", NotApplicable, ["DUR-2"],
        "Before Kafka 4.0, quorum-state has no vote once the leader of the epoch is known, even if the process remembers one.";
    RealTokens, "BOOT-2/delegation-tokens", Omitted, ["BOOT-2"],
        "Kafka's controller keeps delegation tokens in a cache that a publisher fills, and not in its own state.";
    CorrectedImage, "SNAP-3/corrected-image", NotApplicable, ["SNAP-3", "BOOT-2", "BRK-1"],
        "A rehearsal does not compare an image from before the records with which the input's log corrects it.";
    LargeInput, "SNAP-3/large-input", Omitted, ["SNAP-3"],
        "A long imported log is not audited. After a large imported snapshot, new snapshots are compared only when a node loads them.";
    DamagedDisk, "DUR-3/damaged-disk", Omitted, ["DUR-3", "SNAP-6"],
        "The disk of a running process has failed or was changed, so its memory may differ from its files, and its snapshots may be late.";
    Renunciation, "EXIT-2/disk-fault", NotApplicable, ["EXIT-2"],
        "EXIT-2 permits a controller to renounce after its own disk has failed or was changed.";
    OtherCluster, "EXIT-1/other-cluster", NotApplicable, ["EXIT-1"],
        "EXIT-1 accepts that a broker with the id of another cluster gives up its registration.";
    UnsupportedLevel, "LIVE-3/unsupported-level", NotApplicable, ["LIVE-3"],
        "LIVE-3 does not wait for a node whose release lacks a committed feature level.";
    AddressUpdate, "LIVE-1/address-update", NotApplicable, ["LIVE-1"],
        "Up to Kafka 4.0, a voter of an idle quorum may never report its new address.";
    UnknownState, "LIN-2/unknown-state", Omitted, ["LIN-2"],
        "LIN-2 skips a response that depends on a part of the log that was not observed, until the leader's image or a new voter set shows it.";
    UnknownConfig, "LIN-3/unknown-config", Omitted, ["LIN-3"],
        "The model does not know whether the value of a config is valid.";
    RequestForm, "LIN-3/form-not-modelled", Omitted, ["LIN-3"],
        "The model does not cover this form of the request, such as some with several items, or a placement with racks.";
    UnknownSession, "LIN-3/unknown-session", Omitted, ["LIN-3"],
        "The result depends on the session of a broker whose last request was not checked, or still waits.";
    ControllerFailure, "LIN-3/controller-failure", Omitted, ["LIN-3"],
        "The controller met an unexpected error, or a real one lost its leadership, before it responded.";
    RequestOverlap, "LIN-3/overlap", Omitted, ["LIN-3"],
        "A real controller had another request at the same time.";
    ControllerBusy, "LIN-3/controller-busy", Omitted, ["LIN-3"],
        "A real controller had not published all its changes when the request or the response arrived.";
    WrongImage, "LIN-3/wrong-image", Omitted, ["LIN-3"],
        "The image of a real node, from which LIN-3 predicts a response, differed from the committed log. SNAP-3 reports that.";
    PeriodicChange, "LIN-3/periodic-change", Omitted, ["LIN-3"],
        "A periodic task of a real controller changed the metadata during the request.";
    LostResponse, "LIN-3/lost-response", NotApplicable, ["LIN-3"],
        "The response did not arrive before the connection or the run ended.";
    BrokerRequest, "LIN-3/broker-request", Omitted, ["LIN-3"],
        "The response of a real controller to a simulated broker is not observed.";
    ChangedFiles, "LOG-1/changed-files", Stopped, ["LOG-1"],
        "Every node's files were changed, or were erased after a confirmed change. Whether the earlier commits survive is not checked; use a condition.";
    DivergedNode, "META-1/diverged-node", Omitted, METADATA_PROMISES,
        "An active controller's metadata differ from the committed log, which is reported. Until it restarts, the wrong decisions that follow are not.";
    SlowElections, "LIVE-6/slow-environment", Omitted, ["LIVE-6"],
        "Five leaders were elected within a minute. A link or a sync above 100 ms, or a packet loss above 1 %, may be the reason.";
    UnfinishedStart, "EXIT-1/unfinished-start", Stopped, ["EXIT-1"],
        "A process is still starting at the end, and cannot go on, as when it is paused. Nothing shows that it can run.";
    Handover, "LIVE-4/no-successor", NotApplicable, ["LIVE-4"],
        "LIVE-4 checks a handover only if the leader is one of at least three voters.";

    @exemptions
    UnknownMetadata, "META-1/unknown-metadata", RECORD_CHECKS,
        "A record is not judged while the metadata before it are unknown, as after a gap in the log or a record of an unknown type.";
    InjectedRecord, "META-1/injected-record", RECORD_CHECKS,
        "A record that a scenario has injected is not the controller's decision.";
    RecordedLog, "META-1/recorded-log", RECORD_CHECKS,
        "A record that was written before the run is not judged.";
    UnknownRequest, "PART-1/unknown-request", ["PART-1", "BRK-3", "BRK-5", "DIR-1", "ELR-1", "FEAT-3", "META-4"],
        "A record was written before the run, so the request for it and the settings of its writer are unknown.";
    UnknownBeginning, "BOOT-1/unknown-beginning", ["BOOT-1", "BRK-3", "FEAT-2", "LOG-1", "SNAP-1"],
        "The check needs records from before the first one that the run has seen.";
    RemovedBootstrapFiles, "BOOT-5/removed-files", ["BOOT-5"],
        "A command has removed the bootstrap records, and Kafka then takes its default feature levels by design. Only the users are compared.";
    UnknownVoters, "Q-1/unknown-voters", ["Q-1", "LIN-1", "SNAP-4"],
        "The voter set to compare with is in a snapshot or in the configuration, and not in the log.";
    SplitOperation, "PART-1/split-operation", ["PART-1", "BRK-6", "ELR-1", "ELR-2", "META-2", "META-3", "META-4"],
        "A record is in or after a full batch, so the record that justifies it may be in another batch.";
    UnfinishedOperation, "PART-2/unfinished-operation", ["PART-2", "BRK-6", "DIR-1", "ELR-2", "FEAT-4"],
        "The epoch or the run has ended after a full batch, so the controller may not have written all records of its operation.";
    EarlierState, "ELR-1/earlier-state", ["ELR-1", "DIR-1", "META-3", "PART-1", "META-4"],
        "Kafka computes all records of a request from the state before it, so a record may ignore an earlier one of its batch.";
    AmbiguousMinimum, "ELR-1/ambiguous-minimum", ["ELR-1"],
        "The minimum of the ISR is capped by the replication factor, which is ambiguous during a reassignment.";
    LeaderHandover, "PART-1/handover", ["PART-1", "BRK-3"],
        "A leader may add its successor to the ISR and hand over in the same record.";
    FailedLeader, "PART-1/failed-leader", ["PART-1", "PART-2"],
        "A partition's old leader seems able to lead, but the metadata cannot say that its last directory has failed.";
    ReplicaCameOnline, "PART-2/came-online", ["PART-2"],
        "The assignment of an offline replica to a working directory starts no election.";
    ForgottenLeader, "PART-2/forgotten-leader", ["PART-2"],
        "A record has erased the last leader of an offline partition, or has disabled ELR. ELR-1, ELR-2 and LIVE-2 judge that.";
    EligibleAfterCancellation, "PART-3/eligible-replica", ["PART-3"],
        "A cancellation leaves only a member of the ELR, which has all committed records.";
    OverwrittenIsr, "PART-3/unclean-election", ["PART-3"],
        "An unclean election has overwritten the ISR with which a reassignment ended.";
    ElectionInReassignment, "PART-4/election", ["PART-4"],
        "An election changes the ISR only after the controller has tested whether the reassignment is complete.";
    Cancellation, "BRK-3/cancellation", ["BRK-3", "BRK-6"],
        "A cancelled reassignment can put any original replica into the ISR. Only PART-3 judges that.";
    SeveralChanges, "BRK-3/several-changes", ["BRK-3"],
        "A partition has changed several times between two images, so only PART-1 judges the election.";
    UnknownRelease, "BRK-2/unknown-release", ["BRK-2"],
        "An unfenced broker is not a process of this run, so its release is unknown.";
    ServesAgain, "BRK-6/serves-again", ["BRK-6"],
        "The mark of a controlled shutdown stays until the next registration, also on a broker that asks to serve again.";
    ReplacedDirectories, "DIR-1/registration", ["DIR-1"],
        "A registration replaces the directories of a leader's broker without a report that any has failed.";
    OwnRegistration, "FEAT-3/active-controller", ["FEAT-3"],
        "The active controller knows its own levels, and its registration may be that of an earlier process.";
    KRaftVersion, "FEAT-3/kraft-version", ["FEAT-3", "BRK-2", "FEAT-4"],
        "Raft keeps kraft.version, so a level of it in a metadata record has no effect.";
    RetiredRecord, "FEAT-2/retired-record", ["FEAT-2"],
        "Only the first levels of metadata.version define a version of this record.";
    NotANumber, "META-2/not-a-number", ["META-2"],
        "Kafka accepts NaN as the value of a quota.";
    ConcurrentRequest, "LIN-4/overlap", ["LIN-4", "LIN-5"],
        "Another request, the bootstrap or a change of the leader may explain why the committed metadata do not match a response.";
    ConfigNotDeleted, "LIN-4/dropped-config", ["LIN-4"],
        "A controller that has dropped a config writes no record to delete it.";
    RepeatedItem, "LIN-4/subtraction", ["LIN-4"],
        "A subtraction from a list removes only one of several equal items.";
    DeposedController, "LIN-2/deposed-controller", ["LIN-2", "BRK-4", "BRK-7", "LIN-1"],
        "A deposed controller responds from its own metadata, which may be old, or have records that were truncated.";
    UncommittedState, "LIN-2/uncommitted-state", ["LIN-2"],
        "Kafka refuses a registration, a heartbeat or the unregistration of a controller at once, even because of an uncommitted \
         record.";
    Inconclusive, "LIN-2/inconclusive", ["LIN-2"],
        "A timeout, an unexpected error or the response of a node that does not lead says nothing about the metadata.";
    Undetermined, "LIN-2/undetermined", ["LIN-2"],
        "The log does not determine whether a request is refused, as when that depends on a broker's session.";
    UnmodelledResponse, "LIN-2/form-not-modelled", ["LIN-2"],
        "LIN-2 does not predict the response to this form of a request. Only LIN-3 judges it.";
    ConcurrentConfig, "LIN-2/concurrent-config", ["LIN-2"],
        "Another request may have changed a broker's config in the batch that enables eligible leader replicas.";
    RepeatedChange, "LIN-1/repeated-change", ["LIN-1"],
        "A refused change was committed, but another request has asked for it too.";
    AdoptedDecision, "LIN-3/adopted-decision", ["LIN-3"],
        "The model knows a time or an offset only as a range, or Kafka chooses at random, so it adopts the controller's decision.";
    FixedBug, "LIN-3/fixed-bug", ["LIN-3"],
        "A real node differs from its release, and behaves exactly as that release would with one of its known bugs fixed.";
    LateLeader, "LOG-1/late-leader", ["LOG-1"],
        "A late vote has made a node the leader of an epoch that has ended. It lacks committed records, and can commit nothing.";
    DeletedRecords, "LOG-2/deleted-records", ["LOG-2"],
        "A log does not begin at offset 0, so its batches are compared without the earlier ones, and old no-op records not at all.";
    DroppedVote, "LDR-1/dropped-vote", ["LDR-1"],
        "A replica may drop its vote once it knows the leader, and then restarts without it.";
    ReplacedDisk, "LDR-2/replaced-disk", ["LDR-2", "LDR-1"],
        "A node has lost its epoch or its vote, because its files were changed from outside.";
    InterruptedSync, "LDR-2/interrupted-sync", ["LDR-2", "LDR-1", "LOG-1"],
        "The power failed while a node was syncing an epoch, a vote or records, which it has then lost.";
    UnconfirmedRemoval, "LDR-4/unconfirmed-removal", ["LDR-4"],
        "A leader that is no longer a voter must resign only once it has confirmed its removal.";
    FailedLoader, "SNAP-6/failed-loader", ["SNAP-6"],
        "A broker writes no snapshot after its loader has failed.";
    EarlierError, "RPC-1/earlier-error", ["RPC-1"],
        "Kafka refuses a malformed request before it checks the epoch and the receiver.";
    RepeatedVote, "RPC-1/repeated-vote", ["RPC-1"],
        "A voter repeats its vote without comparing the logs again, although its own has grown.";
    EmptyLog, "RPC-1/empty-log", ["RPC-1"],
        "The voter has only a snapshot, so its log is not compared with the candidate's.";
}
