//! Inspections: internal events that only the built-in invariants receive. Unlike an [`Observation`](crate::Observation), they are not
//! a stable API.

use std::collections::BTreeSet;
use std::sync::Arc;

use config::ServerConfig;
use determinism::Time;
use node::{ExitReason, NodeView, ProcessedRequest};
use protocol::controller::{ControllerRequest, ControllerResponse, RequestError};
use records::OffsetAndEpoch;
use records::feature::FeatureTable;
use records::metadata::VersionedRecord;
use releases::Rules;

use crate::controller_model::ControllerState;
pub use crate::fact::{Fact, Process};
use crate::format_model::FormatOptions;
use crate::known_failures::Precondition;
use crate::observation::ObservedImage;

/// An inspection of one node. Except for [`Fact::PowerLoss`] and the `Audited*` variants, inspections occur only in strict runs.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Inspection<'a> {
    /// An inspection that does not depend on a release's rules.
    Fact(Fact<'a>),
    /// The storage tool has run on an empty disk.
    Formatted {
        options: &'a FormatOptions<'a>,
        table: &'a FeatureTable,
        /// The bootstrap records, or the refusal.
        outcome: Result<&'a [VersionedRecord], &'a str>,
    },
    /// An administrator has sent a request.
    Sent {
        number: u32,
        /// The full controller request; `None` if the request is not for the quorum controller.
        request: Option<&'a ControllerRequest>,
    },
    /// The active controller of a modelled node has processed a request of an administrator or a broker.
    Processed {
        /// The number of [`Self::Sent`]; `None` for a request of a node.
        number: Option<u32>,
        node: NodeView<'a>,
        processed: &'a ProcessedRequest,
        /// The rules that the node must follow.
        rules: &'a Rules,
    },
    /// A request waits at the active controller of a real node. This can be reported several times for one `token`.
    Arrived {
        number: Option<u32>,
        node: NodeView<'a>,
        request: &'a ControllerRequest,
        /// Increases with each request to the process.
        token: u64,
        /// Whether the controller has yet to answer another request.
        has_rival: bool,
        now: Time,
    },
    /// The request `number` has completed or failed.
    Received {
        number: u32,
        response: Option<ObservedResponse<'a>>,
        /// Whether the client gave up on a request that may still reach the controller.
        is_lost: bool,
        /// The highest raft epoch among the nodes.
        highest_epoch: i32,
    },
    /// A controller has completed its activation.
    Activated {
        epoch: i32,
        settings: LeaderSettings,
        /// `None` if it has written no bootstrap records.
        bootstrap: Option<Bootstrap<'a>>,
    },
    /// A request for the quorum controller has arrived, from any client.
    RequestArrived {
        key: RequestKey,
        request: &'a Arc<ControllerRequest>,
    },
    /// The node has sent its response to that request.
    ResponseSent {
        key: RequestKey,
        outcome: &'a Result<ControllerResponse, RequestError>,
    },
    /// An audit of all metadata of a process.
    AuditedImage(ObservedImage<'a>),
    AuditedSnapshot {
        end: i64,
        /// The encoded metadata records.
        values: &'a [Vec<u8>],
        /// The releases that must be able to load the snapshot if they support its feature levels.
        readers: &'a [Rules],
    },
}

/// Pairs a request with its response: the connection, and the client's number for the request.
pub type RequestKey = (u64, u32);

/// The static configuration of an active controller, as far as the promises depend on it.
#[derive(Clone, Copy, Debug)]
pub struct LeaderSettings {
    pub(crate) session_timeout: Time,
    pub(crate) allows_unclean_elections: bool,
    /// The number of records after which the controller splits an operation, if a scenario has lowered it.
    pub(crate) small_appends: Option<usize>,
}

impl LeaderSettings {
    /// Reads the settings from a node's configuration.
    pub fn of(config: &node::NodeConfig) -> Self {
        let server = config.server();
        let unclean = server.lines.get("unclean.leader.election.enable");
        LeaderSettings {
            session_timeout: Time::from_millis(
                server
                    .quorum
                    .broker_session_timeout_ms
                    .max(0)
                    .unsigned_abs()
                    .into(),
            ),
            allows_unclean_elections: unclean
                .is_some_and(|value| value.trim().eq_ignore_ascii_case("true")),
            small_appends: config.small_appends().map(|count| count as usize),
        }
    }
}

/// The records of an activation that bootstraps, and those that the controller was given.
#[derive(Clone, Copy, Debug)]
pub struct Bootstrap<'a> {
    pub written: &'a [VersionedRecord],
    /// The metadata records of the zero checkpoint and of `bootstrap.checkpoint`, even if the server has deleted a file since.
    pub files: [&'a [VersionedRecord]; 2],
    /// The records that the storage tool has written for the other controllers, on disks that no command has changed since.
    pub of_other_controllers: &'a [VersionedRecord],
    /// The command that has formatted this controller; `None` if its directory comes from elsewhere.
    pub format: Option<&'a FormatCommand>,
}

/// The bootstrap files of a metadata log directory.
#[derive(Clone, Debug, Default)]
pub struct BootstrapFiles {
    pub records: Vec<VersionedRecord>,
    /// Whether the zero checkpoint has a voter set.
    pub has_voters: bool,
}

/// A `format` command that has given a controller's metadata log directory its `meta.properties`.
#[derive(Clone, Debug)]
pub struct FormatCommand {
    /// What the command writes if nothing interrupts it. TOOL-1 and TOOL-2 compare that with its options.
    pub files: BootstrapFiles,
    /// Whether a later command has changed `bootstrap.checkpoint`, a snapshot or a segment.
    pub is_edited: bool,
}

/// The metadata log directory of a controller after a run of the storage tool. It has a `meta.properties`, no process has used it
/// yet, and no other command has changed it.
#[derive(Clone, Copy, Debug)]
pub struct UnusedDirectory<'a> {
    pub path: &'a str,
    pub found: &'a BootstrapFiles,
    pub expected: &'a BootstrapFiles,
}

/// What one run of the storage tool has done to a disk.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct FormattedFiles {
    /// The configured log directories.
    pub directories: Vec<FormattedDirectory>,
    /// The path of each file that was written, changed or removed, and whether it exists now.
    pub changed: Vec<(String, bool)>,
    pub has_succeeded: bool,
    /// Whether the tool's release is known to write no `bootstrap.checkpoint`.
    pub forbids_legacy_file: bool,
}

/// A log directory of [`FormattedFiles`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct FormattedDirectory {
    pub path: String,
    /// Whether it had a `meta.properties` before.
    pub was_formatted: bool,
    /// Whether it is the metadata log directory of a controller.
    pub is_of_controller_log: bool,
    /// Whether it has a zero checkpoint or a `bootstrap.checkpoint` now.
    pub has_bootstrap_file: bool,
}

/// An unrequested process exit or a failed start, with the facts that decide whether it is expected.
#[derive(Clone, Debug)]
pub struct Exit {
    pub reason: ExitReason,
    pub description: String,
    pub is_refused_start: bool,
    pub damage: BTreeSet<Damage>,
    /// Whether the committed log or the node's files have a feature level that is too new for the node's release.
    pub has_too_new_level: bool,
    /// Whether the quorum was unavailable so recently that the process had no time to retry.
    pub had_recent_outage: bool,
    pub preconditions: BTreeSet<Precondition>,
}

/// A fault or an external change that has affected the disk of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Damage {
    /// A disk operation of the current process has failed, or has returned a wrong result.
    IoError,
    /// `meta.properties` was changed or removed, or the storage tool has refused to write it.
    Identity,
    /// `quorum-state`, the election state, was changed or removed.
    Election,
    /// Another file was changed, added or removed.
    Content,
    /// The files were imported from outside the simulation, and may be unreadable or belong to another node.
    Imported,
    /// Imported files have replaced those of a node that had already run, so it may have lost state.
    Rewound,
    /// The disk's cluster id differs from the cluster id of most nodes.
    OtherCluster,
}

/// The time between two [`Fact::Periodic`]. Time limits are measured in periods, so time spent paused is excluded.
pub const PERIOD: Time = Time::from_secs(1);

/// The segments and the complete snapshots of a metadata log.
#[derive(Clone, Copy, Debug)]
pub struct LogFiles {
    /// The total size of the segments.
    pub bytes: u64,
    pub earliest_snapshot: Option<OffsetAndEpoch>,
    pub latest_snapshot: Option<OffsetAndEpoch>,
}

/// The state of the active controller at one moment.
#[derive(Clone, Debug)]
pub struct ActiveController<'a> {
    pub epoch: i32,
    pub state: ControllerState,
    pub config: &'a ServerConfig,
    /// The offset of the last change made by a periodic task and not by a request; `None` if there was none.
    pub last_periodic_change: Option<i64>,
}

/// The response of a controller that is still active.
#[derive(Clone, Copy, Debug)]
pub struct ObservedResponse<'a> {
    /// The request, written as a scenario command.
    pub command: &'a str,
    pub outcome: &'a Result<ControllerResponse, RequestError>,
    pub controller: &'a ActiveController<'a>,
}

impl ObservedResponse<'_> {
    /// Whether the request can have no effect after this response.
    pub(crate) fn is_conclusive(&self) -> bool {
        !matches!(
            self.outcome,
            Err(RequestError::NotController { .. } | RequestError::TimedOut)
        )
    }
}

/// The latest elections.
#[derive(Clone, Copy, Debug)]
pub struct Elections<'a> {
    /// When each leader since the last fault or operation was elected.
    pub undisturbed: &'a [Time],
    /// The last election at which a link or a disk was so slow, or lost so many packets, that this may be its reason.
    pub last_slow: Option<Time>,
    /// What is wrong with a setting that keeps followers from hearing from any leader in time.
    pub setting: Option<&'a str>,
}

/// A sample of the simulation's event rate: `events` were handled in `elapsed` simulated time.
#[derive(Clone, Copy, Debug)]
pub struct EventRate {
    pub events: u64,
    pub elapsed: Time,
    /// Whether the events were message exchanges in which each side waits for the other.
    pub is_request_response: bool,
}

impl EventRate {
    /// Whether the rate indicates a busy loop. A sample always has 16,384 `events`, which take about 330 ms if a thread never waits, and
    /// several seconds in a busy cluster.
    pub fn is_busy_loop(self) -> bool {
        self.elapsed < Time::from_millis(500) && !self.is_request_response
    }
}
