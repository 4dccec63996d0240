//! Typed descriptions of violations.

use std::collections::BTreeSet;
use std::fmt;

use listener::ContractViolation;
use node::ExitReason;
use raft::message::{ApiKey, Errors};
use raft_log::SourceKind;
use records::NodeId;
use releases::Release;

use super::exit_justification::ExitJustification;
use super::observation::AdminChange;
use super::one_line::joined;

/// A lost topic can have thousands of partitions.
const MAX_LISTED_RECORDS: usize = 50;

macro_rules! breaches {
    ($($variant:ident $name:literal { $($field:ident: $kind:ty),* } => ($($text:tt)+);)*
     @metadata $($promise:ident $promise_name:literal $statement:literal;)*) => {
        /// The kind of an invariant violation, with the observed values.
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Breach {
            $(#[doc = $name] $variant { $($field: $kind),* },)*
            $(#[doc = $statement] $promise { subject: String, offset: i64 },)*
            /// Like [`Self::ImageDiffers`], with the differing record. Used in runs with real Kafka nodes.
            RecordDiffers { offset: i64, difference: String },
            /// Carries a [`difference`](crate::Violation::difference) from a checker to its violation, which never has this variant.
            #[doc(hidden)]
            Detailed { breach: Box<Breach>, difference: String },
            /// The same for the [`others`](crate::Violation::others).
            #[doc(hidden)]
            WithOthers { breach: Box<Breach>, others: String },
            /// An exit that EXIT-1 permits. It fails only a scenario that does not expect it.
            PermittedExit { reason: ExitReason, justification: ExitJustification, description: String },
        }

        /// A [`Breach`] without its data. Failing runs are grouped by it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum Symptom {
            $(#[doc = $name] $variant,)*
            $(#[doc = $promise_name] $promise,)*
        }

        impl Symptom {
            /// The name in JSON.
            pub fn name(self) -> &'static str {
                match self {
                    $(Symptom::$variant => $name,)*
                    $(Symptom::$promise => $promise_name,)*
                }
            }

            pub(crate) fn is_of_metadata_promise(self) -> bool {
                matches!(self, $(Symptom::$promise)|*)
            }
        }

        impl Breach {
            /// What a promise about metadata names as wrong, such as a replica; `None` for any other breach.
            pub(crate) fn subject(&self) -> Option<&str> {
                match self {
                    $(Breach::$promise { subject, .. } => Some(subject),)*
                    _ => None,
                }
            }

            pub fn symptom(&self) -> Symptom {
                match self {
                    $(Breach::$variant { .. } => Symptom::$variant,)*
                    $(Breach::$promise { .. } => Symptom::$promise,)*
                    Breach::RecordDiffers { .. } => Symptom::ImageDiffers,
                    Breach::Detailed { breach, .. } | Breach::WithOthers { breach, .. } => breach.symptom(),
                    Breach::PermittedExit { .. } => Symptom::ProcessExits,
                }
            }
        }

        impl fmt::Display for Breach {
            #[allow(unused_variables, reason = "a text need not show every field")]
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Breach::$variant { $($field),* } => write!(f, $($text)+),)*
                    $(Breach::$promise { subject, offset } => write!(f, "{subject} at offset {offset}: {}", $statement),)*
                    Breach::RecordDiffers { offset, difference } => write!(f, "{}: {difference}", Breach::ImageDiffers { offset: *offset }),
                    Breach::Detailed { breach, difference } => write!(f, "{breach}: {difference}"),
                    Breach::WithOthers { breach, others } => write!(f, "{breach}; {others}"),
                    Breach::PermittedExit { description, .. } => write!(f, "it exits: {description}"),
                }
            }
        }
    };
}

breaches! {
    ActiveWithoutVersion "active-without-version" { epoch: i32, end_offset: i64 } => (
        "it is active in epoch {epoch}, all its records are committed up to offset {end_offset}, and the committed log \
         has no metadata.version");
    RecordBeforeVersion "record-before-version" { record: &'static str, offset: i64 } => (
        "{record} at offset {offset} is committed before any metadata.version");
    // In a variant name, `Other` means a mismatch: the observed value is not the expected one.
    OtherBootstrapSource "other-bootstrap-source" { epoch: i32, used: SourceKind, expected: SourceKind } => (
        "the bootstrap records of epoch {epoch} have the source {used}, but on this disk the release uses {expected}");
    OtherBootstrapRecords "other-bootstrap-records" { epoch: i32, source: SourceKind, written: usize, expected: usize } => (
        "the {written} bootstrap records of epoch {epoch} are not the {expected} that the release writes for the source \
         {source}");
    BootstrapSplit "bootstrap-split" { written: usize, offset: i64, in_batch: usize } => (
        "{written} bootstrap records were written without a transaction, and the batch at offset {offset} has only \
         {in_batch} of them");
    BootstrapLeftOpen "bootstrap-left-open" { began: i64, began_in: i32, offset: i64, epoch: i32 } => (
        "the bootstrap transaction that began at offset {began} in epoch {began_in} was neither ended nor aborted before \
         offset {offset} in epoch {epoch}");
    BootstrapTwice "bootstrap-twice" { first: i64, second: i64 } => (
        "bootstrap records are committed twice, at offset {first} and at offset {second}");
    Contract "listener-contract" { broken: ContractViolation } => ("{}", broken.description());
    NotDurable "not-durable" { what: &'static str } => ("{what} was written, and is not durable when the process continues");
    EpochNotStored "epoch-not-stored" { epoch: i32, stored: i32 } => (
        "the process is in epoch {epoch}, and quorum-state says epoch {stored}");
    LeaderNotStored "leader-not-stored" { epoch: i32, leader: Option<NodeId>, stored: Option<NodeId> } => (
        "the leader of epoch {epoch} is {}, and quorum-state says {}", node_name(*leader), node_name(*stored));
    VoteNotStored "vote-not-stored" { epoch: i32, vote: Option<NodeId>, stored: Option<NodeId> } => (
        "the process voted for {} in epoch {epoch}, and quorum-state says {}", node_name(*vote), node_name(*stored));
    LogEndNotStored "log-end-not-stored" { end: i64, stored: i64 } => (
        "the log of the process ends at {end}, and its files end at {stored}");
    FeaturesGuessed "features-guessed" { name: String, level: i16 } => ("a node without metadata reports the feature level {name} {level}");
    FeaturesDiffer "features-differ" { offset: i64 } => (
        "the features for a client, up to offset {offset}, are not those of the committed log");
    RequestVersion "request-version" { api: ApiKey, version: i16, release: Release } => (
        "it received {api} in version {version}, which {release} does not support");
    VotersAtLevelZero "voters-at-level-zero" { offset: i64 } => (
        "a voter set is committed at offset {offset}, and kraft.version is 0");
    RecordVersion "record-version" { record: &'static str, version: i16, offset: i64, level: i16, max: Option<i16> } => (
        "a {record} of version {version} is committed at offset {offset}, and metadata.version {level} {}",
        max.map_or("has none".to_owned(), |max| format!("goes up to {max}")));
    TwoLeaders "two-leaders" { epoch: i32, first: NodeId, second: NodeId } => (
        "epoch {epoch} has two leaders, {first} and {second}");
    TwoVotes "two-votes" { node: NodeId, epoch: i32, first: NodeId, second: NodeId } => (
        "node {node} voted for {first} and then for {second} in epoch {epoch}");
    EpochDecreased "epoch-decreased" { place: &'static str, from: i32, to: i32 } => (
        "the epoch in {place} went from {from} down to {to}");
    RemovedLeaderStays "removed-leader-stays" { epoch: i32 } => (
        "it still leads epoch {epoch}, and it was removed from the voters");
    UnheardLeaderStays "unheard-leader-stays" { epoch: i32, millis: u64 } => (
        "it still leads epoch {epoch}, and no majority has fetched from it for {millis} ms");
    ConfirmedNotCommitted "confirmed-not-committed" { change: AdminChange } => ("{change}: confirmed, but not committed");
    RefusedButCommitted "refused-but-committed" { change: AdminChange } => ("{change}: refused or only validated, but committed");
    CommittedTruncated "committed-truncated" { end: i64, high_watermark: i64 } => (
        "the log was truncated to {end}, below the high watermark {high_watermark}");
    HighWatermarkDecreased "high-watermark-decreased" { from: i64, to: i64 } => (
        "the high watermark went from {from} down to {to}");
    HighWatermarkBeyondLog "high-watermark-beyond-log" { high_watermark: i64, end: i64 } => (
        "the high watermark is {high_watermark} and the log ends at {end}");
    CommittedMissing "committed-missing" { offset: i64, end: i64 } => (
        "offset {offset} was committed, and this log ends at {end}");
    CommittedNowhere "committed-nowhere" { offset: i64 } => ("offset {offset} was committed, and no controller has it any more");
    CommittedReplaced "committed-replaced" { offset: i64, epoch: i32, found: i32 } => (
        "offset {offset} was committed in epoch {epoch}, and this log holds another batch of epoch {found} there");
    LeaderIncomplete "leader-incomplete" { epoch: i32, offset: i64, committed_in: i32, end: i64 } => (
        "it leads epoch {epoch} without offset {offset}, which was committed in epoch {committed_in}; its log ends at {end}");
    LogsDiffer "logs-differ" { first: NodeId, second: NodeId, offset: i64, epoch: i32, earlier: bool } => (
        "{} both hold offset {offset} in epoch {epoch}, and differ {}",
        log_owners(*first, *second), if *earlier { "before it" } else { "there" });
    NoMajority "no-majority" { offset: i64, holding: usize, voters: usize } => (
        "the high watermark is {offset}, and {holding} of {voters} voters have everything before it");
    MajorityLost "majority-lost" { offset: i64, holding: usize, voters: usize } => (
        "offset {offset} is committed, and after a power loss only {holding} of {voters} voters still have it");
    SeveralVoterChanges "several-voter-changes" { offset: i64, before: i64, new: usize, gone: usize } => (
        "the voter set at offset {offset} has {new} new members and lacks {gone} of the one at offset {before}");
    VoterChangeTooEarly "voter-change-too-early" { offset: i64, before: i64 } => (
        "other voters were written at offset {offset}, and those at offset {before} are not committed");
    SnapshotUncommitted "snapshot-uncommitted" { end: i64, committed: i64 } => (
        "a snapshot ends at offset {end}, but only the log before offset {committed} is committed");
    SnapshotEpoch "snapshot-epoch" { end: i64, epoch: i32, expected: i32 } => (
        "a snapshot that ends at offset {end} says epoch {epoch}, but its last record is of epoch {expected}");
    SnapshotInsideBatch "snapshot-inside-batch" { end: i64, first: i64, last: i64 } => (
        "a snapshot ends at offset {end}, inside the batch from {first} to {last}");
    LogStartUncovered "log-start-uncovered" { start: i64, snapshot: Option<i64> } => (
        "the log starts at offset {start}, and {}",
        snapshot.map_or("there is no durable snapshot".to_owned(), |end| format!("the latest durable snapshot ends at {end}")));
    ImageDiffers "image-differs" { offset: i64 } => ("the metadata image at offset {offset} differs from a replay of the committed log");
    ReplayDiffers "replay-differs" { offset: i64, difference: String } => (
        "in the metadata image at offset {offset}, {difference}");
    SnapshotDiffers "snapshot-differs" { end: i64, difference: String } => (
        "in the snapshot that ends at {end}, {difference}");
    SnapshotVoters "snapshot-voters" { end: i64, found: Vec<i32>, offset: i64, expected: Vec<i32> } => (
        "the snapshot that ends at {end} has the voters [{}], and those of offset {offset} are [{}]", joined(found), joined(expected));
    SnapshotWithoutVoters "snapshot-without-voters" { end: i64, offset: i64 } => (
        "the snapshot that ends at {end} has no voters, and the log has some at offset {offset}");
    FormattedVoters "formatted-voters" { given: BTreeSet<i32>, found: BTreeSet<i32> } => (
        "the voters {{{}}} were given, and {{{}}} written", joined(given), joined(found));
    FormattedLevel "formatted-level" { name: String, level: i16 } => ("{name} {level} is not written");
    TransactionVisible "transaction-visible" { offset: i64 } => ("the metadata image at offset {offset} is from inside a transaction");
    BrokerAhead "broker-ahead" { offset: i64, committed: i64 } => (
        "the broker acts on offset {offset}, but only the log before offset {committed} is committed");
    BrokerImageDiffers "broker-image-differs" { offset: i64 } => (
        "the broker's metadata at offset {offset} differ from a replay of the committed log");
    BrokerLacksFeature "broker-lacks-feature" { broker: NodeId, release: Release, name: String, level: i16 } => (
        "broker {broker} is unfenced on {release}, which does not support the finalized {name} {level}");
    PartitionState "partition-state" { partition: String, offset: i64, what: &'static str } => (
        "partition {partition} at offset {offset}: {what}");

    UnexpectedError "unexpected-error" { epoch: i32, error: String } => (
        "the controller renounced epoch {epoch}: {error}");
    VotersNotStored "voters-not-stored" { known: Vec<i32>, stored: Vec<i32> } => (
        "the replica knows the voters [{}], and its files say [{}]", joined(known), joined(stored));
    EpochsIncomplete "epochs-incomplete" { offset: i64, epoch: i32 } => (
        "the batch at offset {offset} is of epoch {epoch}, and the replica's leader epochs do not say so");
    ListenerSkipsSnapshot "listener-skips-snapshot" { end: i64 } => (
        "a listener reads the log from its beginning, although a snapshot ends at {end}");
    ReplicaSkipsSnapshot "replica-skips-snapshot" { leader: NodeId } => (
        "it fetched the log from its beginning, although leader {leader} has a snapshot");
    SnapshotOverdue "snapshot-overdue" { bytes: u64, millis: u64 } => ("it has loaded {bytes} bytes {} without writing a snapshot",
        if *millis == 0 { "at once".to_owned() } else { format!("in {millis} ms") });
    CleaningOverdue "cleaning-overdue" { end: i64 } => (
        "the log is larger than the retention, and the old snapshot that ends at {end} is not deleted");
    WrongResponse "wrong-response" { request: String, found: Errors, expected: Vec<Errors> } => (
        "{request}: the response is {found}, and the model gives {}",
        expected.iter().map(ToString::to_string).collect::<Vec<_>>().join(" or "));
    WrongResult "wrong-result" { request: String } => ("{request}: confirmed, but the committed state differs from the model");
    UnrequestedChange "unrequested-change" { change: String } => ("{change}: committed, but never requested");
    ElrConfig "elr-config" { owner: String, key: String } => (
        "after the upgrade that enables eligible leader replicas, {key} of {} differs from the model", owner_name(owner));
    RequestNotRefused "request-not-refused" { api: ApiKey, found: Errors, reason: &'static str } => (
        "it responds to {api} with {found}, although {reason}");
    RequestRefused "request-refused" { api: ApiKey, found: Errors } => ("it refuses {api} with {found} without a reason");
    // `Other` means a mismatch: the response, or the effect of the request, differs from the reference model.
    OtherResponse "other-response" { request: String, found: String, expected: String } => (
        "`{request}`: the response is {found}, and the model gives {expected}");
    OtherEffect "other-effect" { request: String, difference: String } => ("after `{request}`, {difference}");
    BusyLoop "busy-loop" { events: u64, millis: u64 } => ("{events} events happen within {millis} ms, so the process is paused");
    ElectionStorm "election-storm" { count: usize, millis: u64 } => ("{count} leaders are elected within {millis} ms, without a fault or an operation");
    SettingDeposes "setting-deposes" { count: usize, millis: u64, setting: String } => (
        "{count} elections take place within {millis} ms, without a fault or an operation: {setting}"
    );
    FormatAccepted "format-accepted" { reason: &'static str } => ("the storage tool formats although {reason}");
    FormatRefused "format-refused" { error: String } => ("the storage tool refuses valid options: {error}");
    FormattedCredential "formatted-credential" { user: String } => ("the credential of {user} is not written");

    // Liveness violations. The variant names the diagnosed cause, and `unmet` describes the condition that did not hold.
    ProcessExits "process-exits" { reason: ExitReason, unmet: String } => ("{unmet}");
    ClockBehind "clock-behind" { unmet: String } => ("{unmet}");
    NoActiveController "no-active-controller" { unmet: String } => ("{unmet}");
    NoVersionCommitted "no-version-committed" { unmet: String } => ("{unmet}");
    VoterChangePending "voter-change-pending" { unmet: String } => ("{unmet}");
    FeatureChangePending "feature-change-pending" { unmet: String } => ("{unmet}");
    NodeBehind "node-behind" { unmet: String } => ("{unmet}");
    NodeStopped "node-stopped" { unmet: String } => ("{unmet}");
    NoProgress "no-progress" { unmet: String } => ("{unmet}");
    LeaderDeposed "leader-deposed" { unmet: String } => ("{unmet}");

    // `Own` is the violation of a custom (user-defined) invariant.
    Own "own-invariant" { what: String } => ("{what}");
    EarlierEpochCommitted "earlier-epoch-committed" { offset: i64, epoch: i32, found: i32 } => (
        "it leads epoch {epoch} with the high watermark {offset}, and the record before that is of epoch {found}");

    // These are checked only if the scenario has the `pedantic` directive.
    RaftSpins "raft-spins" { millis: u64 } => ("its raft thread has polled without waiting for more than {millis} ms");
    SlowHandover "slow-handover" { epoch: i32 } => ("it refuses a pre-vote, although it knows that the leader of epoch {epoch} has resigned");
    FetchWaits "fetch-waits" { epoch: i32 } => ("it does not lead epoch {epoch}, and leaves a fetch waiting until its timeout");
    ReplicationFactorMismatch "other-replication-factor" { topic: String, found: usize, expected: usize } => (
        "a new partition of {topic} has the replication factor {found}, and partition 0 has {expected}");

    DynamicFormatRefused "dynamic-format-refused" { error: String } => ("the storage tool refuses kraft.version 1 for a dynamic quorum: {error}");
    AddressNotReported "address-not-reported" { seconds: u64 } => (
        "the voter set has another address for it, and it has sent no UPDATE_RAFT_VOTER for {seconds} s");
    SlowRetry "slow-retry" { millis: u64 } => ("it sent no request for {millis} ms after the connection of its FETCH_SNAPSHOT had failed");
    FormatChangedFile "format-changed-file" { file: String } => ("the storage tool has changed {file}, in a directory that it must leave as it is");
    FormatWroteFile "format-wrote-file" { file: String } => ("the storage tool has changed {file}, which the node's roles do not call for");
    FormatOmittedFile "format-omitted-file" { directory: String, missing: &'static str } => (
        "the storage tool reports success, and has written no {missing} into {directory}");
    FormatIncomplete "format-incomplete" { directory: String, missing: String } => (
        "{directory} has a meta.properties, so it counts as formatted, but it has no {missing}");

    // The promises about metadata name what is wrong, such as a broker or a replica, and the offset of the record that shows it.
    @metadata
    FormattedRecordLost "formatted-record-lost" "it is in a bootstrap file, and not among the records that the controller writes";
    FormattedUserLost "formatted-user-lost" "it was formatted on another controller, but not on the one that bootstraps; format all \
        controllers with the same users";
    FormatNotCommitted "format-not-committed" "the controller was formatted with it, but its files and the committed bootstrap lack it";
    NeverFormatted "never-formatted" "it is in the committed bootstrap, but the controller was not formatted with it";
    RecordWithoutSubject "record-without-subject" "it refers to something that does not exist";
    CreatedTwice "created-twice" "it creates what exists already";
    InvalidRecord "invalid-record" "its content is not valid";
    NeedlessChange "needless-change" "a record changes only its epochs";
    VoteForgotten "vote-forgotten" "it was durable, and is gone after a restart in the same epoch";
    VersionWithoutVoters "version-without-voters" "it is committed without the voter set that it requires";
    LevelNotSupported "level-not-supported" "the level is finalized, and the node is registered without supporting it";
    DependencyUnmet "dependency-unmet" "the first level is finalized without the second, which it depends on";
    LossyDowngrade "lossy-downgrade" "it changed the format of the metadata, and is undone";
    RunningBrokerChanged "running-broker-changed" "the same process registers again, and gets another epoch or state";
    BrokerEpochReused "broker-epoch-reused" "a new process gets no higher epoch";
    NewBrokerNotFenced "new-broker-not-fenced" "a new process does not begin as a fenced broker";
    StaleEpochAccepted "stale-epoch-accepted" "a request with one of its earlier epochs is accepted";
    UnfencedTooEarly "unfenced-too-early" "it is unfenced, although no heartbeat has shown that it has caught up";
    LiveBrokerFenced "live-broker-fenced" "it is fenced, although its session has not expired";
    LiveBrokerReplaced "live-broker-replaced" "a new process replaces it, although its session has not expired";
    SilentBrokerNotFenced "silent-broker-not-fenced" "it has sent nothing for two session timeouts, and is not fenced";
    DeadSessionBlocks "dead-session-blocks" "a new process is refused as a duplicate, although the old one is fenced and silent";
    FencedLeaderElected "fenced-leader-elected" "it wins an unclean election while its broker is fenced";
    ReplacedBrokerStays "replaced-broker-stays" "its broker has restarted and is fenced, and it still leads or is in the ISR";
    InactiveReplicaJoins "inactive-replica-joins" "it joins the ISR, although its broker is fenced or shutting down";
    LeadsInShutdown "leads-in-shutdown" "it leads, although its broker is in a controlled shutdown";
    DirectoryShared "directory-shared" "both are registered with the same log directory";
    DirectoriesNotRegistered "directories-not-registered" "it knows that metadata.version supports log directories, and keeps a registration without them";
    DirectoryNotRequested "directory-not-requested" "it is assigned to a directory that its broker has not named for it";
    LeadsWhileOffline "leads-while-offline" "it leads, although its directory is offline";
    ElectedWhileGoingOffline "elected-while-going-offline" "it is elected by the request that puts it in an offline directory";
    PlacedOnCordonedBroker "placed-on-cordoned-broker" "it is new, although all directories of its broker are cordoned";
    ElrMemberDropped "elr-member-dropped" "it leaves the ELR, although it still has all committed records";
    ElrMemberNotAdded "elr-member-not-added" "it leaves an ISR that is below its minimum, and does not join the ELR";
    IneligibleReplicaInElr "ineligible-replica-in-elr" "it joins the ELR, although it may lack committed records";
    RemovedReplicaIsEligible "removed-replica-is-eligible" "it is added without messages, and the ELR still lists it from before its removal";
    UncleanReplicaStays "unclean-replica-stays" "it stays in the ISR or the ELR after an unclean restart of its broker";
    StaleElrWhileDisabled "stale-elr-while-disabled" "the feature is disabled, and it stays in the ELR after an unclean restart of its broker";
    CandidatesLostWhileDisabled "candidates-lost-while-disabled" "the feature is disabled, and it loses its ELR while its ISR is empty, so no clean election remains";
    MinIsrMisplaced "min-isr-misplaced" "with eligible leader replicas, the cluster must have a min.insync.replicas, and no node";
    ElrNotCleared "elr-not-cleared" "its min.insync.replicas changes, and the ELRs are not cleared";
    ElrClearedWithoutReason "elr-cleared-without-reason" "its ELRs are cleared, although its min.insync.replicas does not change";
    InSyncReplicaPassedOver "in-sync-replica-passed-over" "it is elected, although a safer replica could lead";
    UncleanElectionNotAllowed "unclean-election-not-allowed" "it is elected without being in sync, although unclean elections are neither enabled nor requested";
    CandidateNotElected "candidate-not-elected" "it could lead, and the partition has no leader";
    CancelledOutOfSync "cancelled-out-of-sync" "a cancelled reassignment makes it the only member of the ISR, although it is not in sync, and no unclean election is marked";
    ReplicaMisplaced "replica-misplaced" "its broker is not registered, or has two replicas";
    RemovedWithinLeaderEpoch "removed-within-leader-epoch" "it is removed without a new leader epoch";
    ReassignmentEndsEarly "reassignment-ends-early" "the reassignment ends before this replica is in sync";
    ReassignmentWaits "reassignment-waits" "the added replicas are in sync, and the reassignment goes on";
    ConfirmedWithoutEffect "confirmed-without-effect" "its change is confirmed, but the committed state is not as requested";
    RefusedWithEffect "refused-with-effect" "its change is refused or only validated, but the committed state has changed";
    RepeatedEntityWritten "repeated-entity-written" "its entity is refused because the request names it twice, and it has changed";
    UpgradedThoughRefused "upgraded-though-refused" "it is raised, although every request for that was refused or only validated";
    UpdateWithSideEffect "update-with-side-effect" "it changes with a feature update, which has no such effect";
    PartitionsPartlyCreated "partitions-partly-created" "a request for more partitions is refused, and has created some of them";
    PartitionsPartlyPlaced "partitions-partly-placed" "a request for more partitions is refused for lack of brokers, and has created some of them";
    KnownResourceRefused "known-resource-refused" "a change of its configs is refused as if it did not exist";
    RemovedConfigBlocks "removed-config-blocks" "a valid change is refused, because the topic has a config that Kafka has removed";
    PartitionLimitBypassed "partition-limit-bypassed" "they have more than 10,000 partitions in total, and the request is not refused as a whole";
    Unrequested "unrequested" "it is committed, although no request has asked for it, and it is neither a bootstrap record nor a duty of the controller";
    OfflineBeforeElr "offline-before-elr" "it was the last leader and is back, but the partition went offline before ELR was enabled, and stays without a leader";
    LevelNotOfVoter "level-not-of-voter" "the level is finalized, although this voter runs without supporting it, and has not registered";
    FencedWhileWaiting "fenced-while-waiting" "it is fenced, although its heartbeat waits at the controller";
}

impl Breach {
    /// Adds the first record, key or topic that differs, if that is known.
    pub(crate) fn with_difference(self, difference: impl Into<Option<String>>) -> Self {
        match difference.into() {
            Some(difference) => Breach::Detailed {
                breach: Box::new(self),
                difference,
            },
            None => self,
        }
    }

    /// Adds the names of further records that are in this `state`, such as "lost". Call it last.
    pub(crate) fn with_others(
        self,
        state: &str,
        names: impl Iterator<Item = impl fmt::Display>,
    ) -> Self {
        let mut names = names.fuse();
        let listed: Vec<String> = (names.by_ref().take(MAX_LISTED_RECORDS))
            .map(|name| name.to_string())
            .collect();
        let rest = match names.count() {
            _ if listed.is_empty() => return self,
            0 => String::new(),
            count => format!(", and {count} more"),
        };
        Breach::WithOthers {
            breach: Box::new(self),
            others: format!("also {state}: {}{rest}", listed.join(", ")),
        }
    }

    /// Whether an image or a snapshot differs from the committed log.
    pub(crate) fn is_of_wrong_metadata(&self) -> bool {
        matches!(
            self.symptom(),
            Symptom::ImageDiffers
                | Symptom::ReplayDiffers
                | Symptom::SnapshotDiffers
                | Symptom::BrokerImageDiffers
        )
    }

    /// Whether the committed log lacks a metadata.version.
    pub(crate) fn is_of_missing_version(&self) -> bool {
        matches!(
            self.symptom(),
            Symptom::ActiveWithoutVersion
                | Symptom::RecordBeforeVersion
                | Symptom::NoVersionCommitted
        )
    }

    /// The reason of a process exit; `None` for any other breach.
    pub fn exit_reason(&self) -> Option<ExitReason> {
        match self {
            Breach::ProcessExits { reason, .. } | Breach::PermittedExit { reason, .. } => {
                Some(*reason)
            }
            _ => None,
        }
    }

    /// Why Kafka is right to exit; `None` unless this is a [`Self::PermittedExit`].
    pub fn exit_justification(&self) -> Option<ExitJustification> {
        match self {
            Breach::PermittedExit { justification, .. } => Some(*justification),
            _ => None,
        }
    }
}

fn node_name(node: Option<NodeId>) -> String {
    node.map_or("nobody".to_owned(), |id| id.to_string())
}

/// A node differs from itself if it has lost its log, and has got another one.
fn log_owners(first: NodeId, second: NodeId) -> String {
    if first == second {
        format!("the former and the present log of node {first}")
    } else {
        format!("the logs of nodes {first} and {second}")
    }
}

fn owner_name(broker_id: &str) -> String {
    match broker_id {
        "" => "the cluster".to_owned(),
        id => format!("broker {id}"),
    }
}
