//! The interface between the simulation and a driver, which runs real Kafka classes as an external process.

use std::collections::BTreeMap;
use std::panic::RefUnwindSafe;

use bytes::Bytes;
use determinism::Time;
use disk::Disk;
use listener::LeaderAndEpoch;
use quorum_controller::Endpoint;
use raft::message::Errors;
use raft::{Address, Role, VoterNode};
use records::{OffsetAndEpoch, ReplicaKey, Uuid};
use releases::Release;

use crate::{Callback, Listener, Thread};

/// Executes the storage tool and the processes of one build of Kafka. All their file changes are mirrored to `disk`.
pub trait Driver: std::any::Any + Send + Sync + RefUnwindSafe {
    /// Runs `kafka-storage format`. If the tool fails, the outputs contain an [`Output::Fault`].
    fn format(
        &'static self,
        format: &FormatCommand<'_>,
        disk: &mut dyn Disk,
    ) -> Result<Vec<Output>, DriverError>;
    /// Starts a process. If startup fails, the outputs contain an [`Output::Fault`] and no [`Output::State`].
    fn start(
        &'static self,
        start: &StartCommand<'_>,
        disk: &mut dyn Disk,
    ) -> Result<(Box<dyn Handle>, Vec<Output>), DriverError>;
    /// Records a failure of the driver itself, which invalidates all its later results.
    fn fail(&self, error: DriverError);
    /// The first error passed to [`Self::fail`], if any.
    fn failure(&self) -> Option<DriverError>;
}

/// A started process. Dropping it frees the process.
pub trait Handle: Send {
    /// Delivers `step.input`, if any, and runs the thread's next event if one is due.
    fn step(&mut self, step: &Step, disk: &mut dyn Disk) -> Result<Vec<Output>, DriverError>;
}

/// Wraps the driver that runs a release's jars, so that a [`Release`] can store it as `dyn Any`.
pub struct Runner(pub &'static dyn Driver);

impl Runner {
    /// The driver that runs this release's jars; `None` if the release has no driver.
    pub fn for_release(release: Release) -> Option<&'static dyn Driver> {
        Some(release.runner()?.downcast_ref::<Runner>()?.0)
    }
}

/// A failure of the driver, not of Kafka. It invalidates the run.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct DriverError(pub String);

/// The time and the random seed of one command.
#[derive(Clone, Copy, Debug)]
pub struct CommandContext {
    pub now: Time,
    pub wall_ms: i64,
    /// The seed for ids and jitter.
    pub seed: u64,
}

/// An invocation of `kafka-storage format`.
#[derive(Clone, Debug)]
pub struct FormatCommand<'a> {
    pub context: CommandContext,
    pub properties: &'a BTreeMap<String, String>,
    /// The log directories listed in `properties`.
    pub directories: Vec<String>,
    /// The options other than the configuration file.
    pub arguments: Vec<String>,
    /// The first directory id that the tool generates.
    pub first_directory: Uuid,
}

/// The command that starts a process.
#[derive(Clone, Debug)]
pub struct StartCommand<'a> {
    pub context: CommandContext,
    pub properties: &'a BTreeMap<String, String>,
    /// The log directories listed in `properties`.
    pub directories: Vec<String>,
    /// The RNG state for election timeouts, the same as a simulated node would use.
    pub raft_rng: [u64; 4],
    /// The newest version of each API that the process may send, by API key.
    pub versions: Vec<(i16, i16)>,
    /// The advertised controller listeners.
    pub endpoints: Vec<Endpoint>,
}

/// The command that runs one event of a thread.
#[derive(Clone, Debug)]
pub struct Step {
    pub context: CommandContext,
    pub thread: Thread,
    pub input: Option<Input>,
}

/// An input of a process. Frames exclude the size prefix.
#[derive(Clone, Debug)]
pub enum Input {
    /// An inbound request. Its [`Output::Response`] carries the same `token`.
    Request {
        token: u64,
        frame: Bytes,
    },
    /// The response to a raft request, or the error of its network client.
    Response {
        correlation_id: i32,
        frame: Result<Bytes, Errors>,
    },
    /// The response to the controller registration; `None` if the request timed out.
    RegistrationResponse(Option<Bytes>),
    Stop,
}

/// An output of a process. Frames exclude the size prefix.
#[derive(Clone, Debug)]
pub enum Output {
    /// An outbound raft request. `id` is the node id of the destination, negative for a bootstrap server.
    Request {
        id: i32,
        address: Address,
        frame: Bytes,
    },
    /// The response to the request with this token. An empty frame closes the connection.
    Response {
        token: u64,
        frame: Bytes,
    },
    /// The frame of a `ControllerRegistration` request.
    Registration(Bytes),
    Callback(Listener, Callback),
    /// Raft has dequeued the request with this token.
    RequestDequeued(u64),
    Voters(Vec<VoterNode>),
    /// The leader epoch cache: each epoch with its start offset.
    Epochs(Vec<(i32, i64)>),
    /// The metadata loader's current image.
    Image(Metadata),
    /// The controller's last stable offset, and the metadata at that offset (`None` if unchanged since the previous report).
    Stable(i64, Option<Metadata>),
    Activated(ActivationReport),
    Fault(Fault),
    State(State),
    /// The simulated disk has injected a crash.
    Crashed,
    /// A clean shutdown is complete.
    Stopped,
}

/// Metadata as the encoded records of a snapshot.
#[derive(Clone, Debug)]
pub struct Metadata {
    pub records: Vec<Bytes>,
    /// If false, the records contain a placeholder metadata.version, because a snapshot needs one.
    pub has_version: bool,
    /// Whether a snapshot can express all of the metadata.
    pub is_complete: bool,
}

/// The records that a controller appended when it became active.
#[derive(Clone, Debug)]
pub struct ActivationReport {
    pub epoch: i32,
    /// Whether the bootstrap records came from the snapshot at offset 0 (the zero checkpoint).
    pub uses_zero_checkpoint: bool,
    pub bootstrap_records: usize,
    /// The start offset of the metadata transaction that was still open, if any.
    pub open_transaction: Option<i64>,
    pub records: Vec<Bytes>,
}

/// A fault handler invocation, an uncaught exception, or an infinite loop.
#[derive(Clone, Debug)]
pub struct Fault {
    pub severity: Severity,
    /// The simple class name of the root cause.
    pub exception: Option<&'static str>,
    /// The class and the method of Kafka that threw the exception.
    pub method: &'static str,
    pub message: String,
    /// The handler's message and the stack trace. Empty unless the fault is only logged.
    pub stack_trace: String,
}

/// The effect of a fault on its process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    Logged,
    Fatal,
    /// The thread is in an infinite loop.
    Endless,
}

/// The state, other than collections and metadata, that a process reports after each step.
#[derive(Clone, Debug)]
pub struct State {
    /// The time of each thread's next event, in the order of [`Thread::ALL`].
    pub next_at: [Time; Thread::ALL.len()],
    pub directory_id: Uuid,
    pub role: Role,
    pub leader: LeaderAndEpoch,
    pub voted: Option<ReplicaKey>,
    pub high_watermark: Option<i64>,
    pub log_start: i64,
    pub log_end: i64,
    pub snapshot: Option<OffsetAndEpoch>,
    pub voters_offset: Option<i64>,
    /// The kraft.version, including an upgrade that the leader has accepted but not yet written.
    pub kraft_version: i16,
    pub log_kraft_version: i16,
    /// The number of consecutive polls of raft that neither blocked nor dequeued a message.
    pub idle_polls: i64,
    pub waiting_fetches: i64,
    /// The last offset in the metadata loader's image.
    pub loaded_offset: i64,
    pub is_catching_up: bool,
    pub loader_leader: LeaderAndEpoch,
    pub is_registered: bool,
    /// The epoch in which the controller is active; `None` on a standby.
    pub claim_epoch: Option<i32>,
    pub next_write_offset: Option<i64>,
    /// The last offset at which the active controller's metadata may have changed.
    pub last_change: i64,
    /// The last offset of a change by a periodic task, such as the fencing of a broker whose session has expired.
    pub last_periodic_change: Option<i64>,
}
