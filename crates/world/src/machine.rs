use std::collections::BTreeMap;
use std::sync::Arc;

use determinism::Time;
use disk::path;
use node::{
    AddressMatch, AnyNode, Destination, ExitReason, Node, NodeConfig, NodeView, Payload,
    StartRefusal, Termination, Thread,
};
use raft::{Address, WallClock};
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;
use releases::Rules;

use crate::LastError;
use crate::SimDisk;
use crate::busy_loop::BusyLoop;
use crate::sent_requests::SentRequests;

/// The default wall-clock time at the start of a run, as a Unix timestamp in ms: 2025-01-01T00:00:00Z. Unrelated to leader epochs.
pub const EPOCH_MS: i64 = 1_735_689_600_000;

/// Why a machine has no running process.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DownReason {
    #[error("never started")]
    NeverStarted,
    #[error("{0}")]
    Refused(StartRefusal),
    /// The last process exited, either on its own or after a clean shutdown.
    #[error("{0}")]
    Ended(Termination),
    #[error("killed")]
    Killed,
}

impl DownReason {
    /// Whether the process failed to start or exited on a fatal fault. In Kafka, the exit status would be nonzero.
    pub fn is_error_exit(&self) -> bool {
        matches!(
            self,
            DownReason::Refused(_) | DownReason::Ended(Termination::Fault { .. })
        )
    }

    /// Whether the process was killed from outside.
    pub fn was_killed(&self) -> bool {
        matches!(
            self,
            DownReason::Killed | DownReason::Ended(Termination::CrashedAtDisk)
        )
    }

    /// Whether an injected fault crashed the process during a disk operation.
    pub fn crashed_at_disk(&self) -> bool {
        matches!(self, DownReason::Ended(Termination::CrashedAtDisk))
    }

    /// Whether the simulator ended the process at a point where real Kafka would loop forever.
    pub fn hangs(&self) -> bool {
        matches!(self, DownReason::Ended(Termination::Hangs { .. }))
    }
}

#[derive(Clone, Debug)]
pub(super) enum ProcessState {
    Down(DownReason),
    Up(AnyNode),
    Paused(AnyNode),
}

impl ProcessState {
    /// The process, if it is running and not paused.
    pub(super) fn running(&mut self) -> Option<&mut AnyNode> {
        match self {
            ProcessState::Up(node) => Some(node),
            ProcessState::Paused(_) | ProcessState::Down(_) => None,
        }
    }
}

/// A machine with a disk, a clock, and at most one process.
#[derive(Clone, Debug)]
pub struct Machine {
    pub(super) id: NodeId,
    pub(super) config: Arc<NodeConfig>,
    /// `config`, parsed again for the release in `rules`.
    pub(super) reparsed_config: Option<Arc<NodeConfig>>,
    /// The configuration and release rules of the last start. A scenario can change `config` and `rules` while the process runs.
    pub(super) startup_settings: (Arc<NodeConfig>, Arc<Rules>),
    /// Its host in the `controller.quorum.voters` of an earlier configuration. That name still leads to the machine.
    pub(super) former_host: Option<Arc<str>>,
    pub(super) partition_dir: Arc<str>,
    pub(super) rules: Arc<Rules>,
    pub(super) disk: SimDisk,
    pub(super) process: ProcessState,
    /// The last process, if it has ended. Its final state can still be inspected.
    pub(super) exited_process: Option<AnyNode>,
    /// The reason and the exception with which a real Kafka process has refused to start.
    pub(super) refusal: Option<(ExitReason, Option<&'static str>)>,
    /// The fatal fault or the shutdown that is about to end the process.
    pub(super) halt_reason: Option<Termination>,
    /// For each thread, whether a fatal fault has stopped it.
    pub(super) stopped_threads: [bool; Thread::ALL.len()],
    /// Incremented by every pause and resume, to invalidate scheduled resumes.
    pub(super) pause_generation: u32,
    pub(super) starts: u32,
    /// When the start of the last process ends; zero if it took no time.
    pub(super) listens_at: Time,
    /// How often the kernel has forgotten its sockets.
    pub(super) power_losses: u32,
    /// Whether a power loss has interrupted a sync of the last process, and so has taken back what that sync was to keep.
    pub has_undone_syncs: bool,
    /// The number of events that threads of this machine have run. [`NodeView::callbacks`] are those of the last one.
    pub thread_events: u64,
    /// Whether the last process continues one that was leading when its files were copied.
    pub(super) resumed_as_leader: bool,
    /// Whether the last process has started on a log that was not durable.
    pub started_with_unsynced_log: bool,
    /// The keys in `World::messages` of the messages that arrived during a pause.
    pub(super) buffered_messages: Vec<u32>,
    /// The messages that wait for a sync, each with the time at which that ends.
    pub(super) held_messages: Vec<(Time, Destination, Payload)>,
    pub(super) busy_loop: BusyLoop,
    /// For each thread, when its last pause ends.
    pub(super) threads_paused_until: [Time; Thread::ALL.len()],
    pub(super) wall_clock: WallClock,
    /// The wall-clock time at the start of the run, without clock skew.
    pub(super) unskewed_start_ms: i64,
    /// The time at which the wall clock catches up after a backward jump.
    pub(super) clock_behind_until: Time,
    /// The time until which a thread is blocked on disk I/O.
    pub(super) busy_until: Time,
    pub(super) resumed_at: Time,
    /// When each replica last fetched from this machine.
    pub(super) fetches: Vec<(NodeId, Time)>,
    /// The arrival time of each replica's last `BeginQuorumEpoch` response.
    pub epoch_responses: BTreeMap<NodeId, Time>,
    /// The last epoch whose leader has accepted an `UpdateRaftVoter` request of the current process.
    pub(super) voter_update_epoch: Option<i32>,
    pub sent_requests: SentRequests,
    /// The last error that the latest process has received, unless a later success has made it obsolete.
    pub last_error: Option<LastError>,
    /// The number of the last request for the finalized features, and the `kraft.version` when the node responded.
    pub(super) reported_kraft_version: Option<(u32, i16)>,
}

impl Machine {
    pub fn started_config(&self) -> &NodeConfig {
        &self.startup_settings.0
    }

    pub fn started_rules(&self) -> &Rules {
        &self.startup_settings.1
    }

    /// Why the process failed, hung or refused to start; `None` if it is running, was never started, or was stopped or killed.
    pub fn exit_reason(&self) -> Option<ExitReason> {
        match self.down_reason()? {
            DownReason::Refused(refusal) => Some(
                self.refusal
                    .map_or_else(|| refusal.into(), |(reason, _)| reason),
            ),
            DownReason::Ended(Termination::Hangs { .. }) => Some(ExitReason::EndlessLoop),
            DownReason::Ended(Termination::Fault { .. }) => self.last_process()?.exit_reason(),
            _ => None,
        }
    }

    /// The simple class name of the Java exception that Kafka logs as the root cause when it exits by itself or does not
    /// start. `None` also if Kafka throws nothing, or if it could throw one of several exceptions.
    pub fn exit_exception(&self) -> Option<&'static str> {
        match self.down_reason()? {
            DownReason::Refused(refusal) => self
                .refusal
                .map_or_else(|| refusal.exception(), |(_, exception)| exception),
            DownReason::Ended(Termination::Fault { .. }) => self.last_process()?.exit_exception(),
            _ => None,
        }
    }

    /// The configuration for the next process, reparsed and cached if the release has changed. If reparsing fails, returns the
    /// original configuration, so that startup reports the error.
    pub(super) fn config_for_start(&mut self) -> Arc<NodeConfig> {
        let matches_release =
            |config: &&Arc<NodeConfig>| config.server().release == self.rules.release;
        if let Some(config) = [&self.config]
            .into_iter()
            .chain(&self.reparsed_config)
            .find(matches_release)
        {
            return config.clone();
        }
        self.reparsed_config = self.config.reparse_with(&self.rules).ok().map(Arc::new);
        self.reparsed_config
            .as_ref()
            .unwrap_or(&self.config)
            .clone()
    }

    pub(super) fn new(id: NodeId, config: Arc<NodeConfig>, rules: Arc<Rules>) -> Self {
        Machine {
            reparsed_config: None,
            former_host: None,
            startup_settings: (config.clone(), rules.clone()),
            id,
            partition_dir: partition_dir(&config),
            config,
            rules,
            disk: SimDisk::new(),
            process: ProcessState::Down(DownReason::NeverStarted),
            exited_process: None,
            refusal: None,
            resumed_as_leader: false,
            started_with_unsynced_log: false,
            halt_reason: None,
            stopped_threads: [false; Thread::ALL.len()],
            pause_generation: 0,
            starts: 0,
            listens_at: Time::ZERO,
            power_losses: 0,
            has_undone_syncs: false,
            thread_events: 0,
            buffered_messages: Vec::new(),
            held_messages: Vec::new(),
            busy_loop: BusyLoop::default(),
            threads_paused_until: [Time::ZERO; Thread::ALL.len()],
            wall_clock: WallClock::starting_at(EPOCH_MS),
            unskewed_start_ms: EPOCH_MS,
            clock_behind_until: Time::ZERO,
            busy_until: Time::ZERO,
            resumed_at: Time::ZERO,
            fetches: Vec::new(),
            epoch_responses: BTreeMap::new(),
            voter_update_epoch: None,
            sent_requests: SentRequests::default(),
            last_error: None,
            reported_kraft_version: None,
        }
    }

    pub fn id(&self) -> NodeId {
        self.id
    }

    /// The configuration for the next process.
    pub fn config(&self) -> &NodeConfig {
        &self.config
    }

    pub(super) fn set_config(&mut self, config: Arc<NodeConfig>) {
        if let Some(voter) = self.config.server().quorum_voter(self.id) {
            self.former_host = Some(voter.host.as_str().into());
        }
        self.partition_dir = partition_dir(&config);
        self.config = config;
        self.reparsed_config = None;
    }

    /// The metadata log directory, which contains `bootstrap.checkpoint` and `meta.properties`.
    pub fn metadata_dir(&self) -> &str {
        &self.config.server().metadata_log_dir
    }

    /// The directory of the metadata partition, which contains the log, its checkpoints and `quorum-state`.
    pub fn partition_dir(&self) -> &str {
        &self.partition_dir
    }

    /// How `address` matches the listeners of the running process, or of the next one if none is running.
    pub(super) fn match_address(&self, address: &Address) -> AddressMatch {
        self.process()
            .map_or(&*self.config, NodeView::config)
            .match_address(address)
    }

    /// Whether the configuration for the next process has this role.
    pub fn has_role(&self, role: config::ProcessRole) -> bool {
        self.config.server().has_role(role)
    }

    /// The release rules for the next start. For those of the running process, see [`Self::started_rules`].
    pub fn rules(&self) -> &Rules {
        &self.rules
    }

    pub fn disk(&self) -> &SimDisk {
        &self.disk
    }

    /// The running process, which may be paused.
    #[inline]
    pub fn process(&self) -> Option<NodeView<'_>> {
        match &self.process {
            ProcessState::Up(node) | ProcessState::Paused(node) => Some(node.view()),
            ProcessState::Down(_) => None,
        }
    }

    /// The running process, or else the last one.
    #[inline]
    pub fn last_process(&self) -> Option<NodeView<'_>> {
        self.process()
            .or_else(|| self.exited_process.as_ref().map(AnyNode::view))
    }

    /// The running simulated node; `None` if the node is down or runs real Kafka. Prefer [`Self::process`].
    pub fn node(&self) -> Option<&Node> {
        self.process()?.model()
    }

    /// Whether the process has been started, and does nothing yet.
    pub fn is_starting(&self, now: Time) -> bool {
        now < self.listens_at && self.process().is_some()
    }

    /// Whether the port accepts connections.
    pub(super) fn is_listening(&self, now: Time) -> bool {
        now >= self.listens_at && self.process().is_some() && !self.has_shut_down()
    }

    /// Whether the process has shut raft down, and only waits for its threads.
    pub(super) fn has_shut_down(&self) -> bool {
        matches!(self.halt_reason, Some(Termination::Stopped))
    }

    pub fn is_paused(&self) -> bool {
        matches!(self.process, ProcessState::Paused(_))
    }

    /// Whether the process, or one of its threads, is paused at `now`.
    pub fn has_pause(&self, now: Time) -> bool {
        self.is_paused() || now < self.threads_paused_until()
    }

    /// When the last pause of this thread alone ends; zero if it had none in the latest process.
    pub fn thread_paused_until(&self, thread: Thread) -> Time {
        self.threads_paused_until[thread as usize]
    }

    /// When the last pause of a single thread ends; zero if the latest process had none.
    pub fn threads_paused_until(&self) -> Time {
        self.threads_paused_until
            .into_iter()
            .fold(Time::ZERO, Time::max)
    }

    /// A paused controller cannot become active, so the time for that counts from the end of its pause.
    #[inline]
    pub(super) fn excuse_paused_controller(&mut self, now: Time) {
        if now < self.thread_paused_until(Thread::Controller)
            && let ProcessState::Up(node) = &mut self.process
            && let Some(model) = node.model_mut()
        {
            model.resume(now);
        }
    }

    /// Takes the next message that the running process can send now.
    #[inline]
    pub(super) fn next_message(&mut self, now: Time) -> Option<(Destination, Payload)> {
        let process = self.process.running().filter(|_| now >= self.listens_at)?;
        let mut held = self.held_messages.iter();
        let Some(index) = held.position(|(until, ..)| *until <= now) else {
            return process.poll_send();
        };
        let (_, destination, payload) = self.held_messages.remove(index);
        Some((destination, payload))
    }

    /// Whether a thread is blocked on disk I/O at this time.
    pub fn is_busy(&self, now: Time) -> bool {
        now < self.busy_until
    }

    /// When the last pause, or the last start that took time, has ended or will end; zero if there was none.
    pub fn resumed_at(&self) -> Time {
        self.resumed_at.max(self.listens_at)
    }

    /// Whether the process has a fatal fault or has shut down, and will end soon.
    pub fn is_halting(&self) -> bool {
        self.halt_reason.is_some()
    }

    /// Why there is no running process; `None` if there is one.
    pub fn down_reason(&self) -> Option<&DownReason> {
        match &self.process {
            ProcessState::Down(reason) => Some(reason),
            ProcessState::Up(_) | ProcessState::Paused(_) => None,
        }
    }

    /// The wall clock of the machine, on which a process measures its timeouts.
    pub fn wall_clock(&self) -> WallClock {
        self.wall_clock
    }

    /// The time at which the wall clock catches up after a backward jump. No raft timeout expires before then.
    pub fn clock_behind_until(&self) -> Time {
        self.clock_behind_until
    }

    /// When `replica` last fetched from this machine, successfully or not.
    pub fn last_fetch_of(&self, replica: NodeId) -> Option<Time> {
        let mut fetches = self.fetches.iter();
        let entry = fetches.find(|(id, _)| *id == replica);
        entry.map(|(_, at)| *at)
    }

    pub(super) fn record_fetch(&mut self, replica: NodeId, now: Time) {
        let mut fetches = self.fetches.iter_mut();
        match fetches.find(|(id, _)| *id == replica) {
            Some((_, at)) => *at = now,
            None => self.fetches.push((replica, now)),
        }
    }

    /// The number of process starts on this machine, including failed ones.
    pub fn starts(&self) -> u32 {
        self.starts
    }

    /// The `kraft.version` that Kafka adds to its response to this request for the finalized features, if it is the latest one.
    #[doc(hidden)]
    pub fn reported_kraft_version(&self, request: u32) -> Option<i16> {
        let (number, level) = self.reported_kraft_version?;
        (number == request).then_some(level)
    }

    pub(super) fn clear_faults(&mut self) {
        self.halt_reason = None;
        self.stopped_threads = [false; Thread::ALL.len()];
        self.threads_paused_until = [Time::ZERO; Thread::ALL.len()];
    }
}

fn partition_dir(config: &NodeConfig) -> Arc<str> {
    path::join(&config.server().metadata_log_dir, METADATA_LOG_DIR_NAME).into()
}
