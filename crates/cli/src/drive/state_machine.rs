use std::collections::BTreeMap;

use determinism::Time;
use engine::observer::Observer;
use listener::RaftClient as _;
use node::{Connection, Node};
use raft::Replica;
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch};
use releases::raft::EmptySnapshotAppend;
use world::{SimDisk, World};

use super::driver_node::{DriverNode, ProcessStatus};
use super::in_flight::InFlight;
use super::{
    CommandRefusal, CommandResponse, CommandResult, DriveCommand, LogBytes, NodeState, SentMessage,
    Setup, StartKind, Trace, directories,
};

/// The process of a node; `None` if there is none. Unlike [`Drive::process`], this borrows only the world.
pub(super) fn process_of(world: &World, node: NodeId) -> Option<&Node> {
    world.machine(node)?.process()?.model()
}

/// Drives a cluster one command at a time, with explicit control over the clock and over message delivery.
///
/// The nodes run in a [`World`]. This type reproduces the conventions of the Java harness, which runs real Kafka classes.
#[derive(Clone, Debug)]
pub struct Drive {
    pub(super) setup: Setup,
    pub(super) world: World,
    pub(super) observer: Observer,
    pub(super) now_ms: i64,
    pub(super) nodes: BTreeMap<NodeId, DriverNode>,
    pub(super) in_flight_messages: BTreeMap<u64, InFlight>,
    /// The message id and API version of each delivered request that awaits its response.
    pub(super) open_requests: BTreeMap<Connection, (u64, i16)>,
    pub(super) new_messages: Vec<SentMessage>,
    pub(super) next_message_id: u64,
    operation_count: u64,
    /// The number of UUIDs that all controllers together have generated.
    pub(super) generated_id_count: u64,
    reported_states: BTreeMap<NodeId, NodeState>,
}

impl Drive {
    /// Formats and starts all nodes, and returns the driver with the response to the setup.
    pub fn new(setup: Setup) -> (Drive, CommandResponse) {
        let mut drive = Drive {
            world: World::manual(setup.seed.cast_unsigned()),
            observer: Observer::new(),
            now_ms: setup.clock_ms,
            nodes: BTreeMap::new(),
            in_flight_messages: BTreeMap::new(),
            open_requests: BTreeMap::new(),
            new_messages: Vec::new(),
            next_message_id: 1,
            operation_count: 0,
            generated_id_count: 0,
            reported_states: BTreeMap::new(),
            setup,
        };
        drive.world.set_clock(drive.now());
        let outcome = drive.create_nodes();
        let response = drive.respond(outcome, Trace::Changes);
        (drive, response)
    }

    fn create_nodes(&mut self) -> Result<CommandResult, CommandRefusal> {
        for node in self.setup.all_nodes() {
            // An invalid configuration is reported only when the node starts, because the Java harness formats without parsing it.
            if let Ok(config) = directories::node_config(&self.setup, node) {
                let disk = directories::format_disk(&self.setup, &config, 0)?;
                self.world.add(config, self.setup.rules.clone());
                self.world.set_wall_clock(node, 0);
                if let Some(node_disk) = self.world.disk_mut(node) {
                    *node_disk = disk;
                }
            }
            let random_values = self.setup.draws.get(&node).cloned().unwrap_or_default();
            self.nodes.insert(node, DriverNode::new(random_values));
        }
        if self.setup.start == StartKind::AtOnce {
            for node in self.node_ids() {
                self.start(node)?;
            }
        }
        let nodes = self.nodes.keys();
        Ok(CommandResult::SetUp {
            directory_ids: nodes
                .map(|node| (*node, directories::directory_id(*node)))
                .collect(),
        })
    }

    /// The observer, which records events and checks the invariants.
    pub fn observer(&self) -> &Observer {
        &self.observer
    }

    /// Executes a command, and returns its response.
    pub fn execute(&mut self, command: DriveCommand) -> CommandResponse {
        let trace = match command {
            DriveCommand::State(_) => Trace::Off,
            _ => Trace::Changes,
        };
        let outcome = self.dispatch(command);
        self.respond(outcome, trace)
    }

    /// Returns the messages sent and the state changes since the last response, without executing a command.
    pub fn take_pending(&mut self) -> CommandResponse {
        self.respond(Ok(CommandResult::Done), Trace::Changes)
    }

    /// Returns the reason why a node cannot receive commands; `None` if the node is running.
    pub fn refusal_of(&mut self, node: NodeId) -> Option<CommandRefusal> {
        self.running_node(node).err()
    }

    fn respond(
        &mut self,
        outcome: Result<CommandResult, CommandRefusal>,
        trace: Trace,
    ) -> CommandResponse {
        let changed = (self.setup.trace == Trace::Changes && trace == Trace::Changes)
            .then(|| self.take_changed_states());
        CommandResponse {
            outcome,
            changed,
            now_ms: self.now_ms,
            sent: std::mem::take(&mut self.new_messages),
        }
    }

    fn take_changed_states(&mut self) -> Vec<NodeState> {
        let mut changed = Vec::new();
        for (node, driver_node) in &mut self.nodes {
            if driver_node.status == ProcessStatus::FailedAtStartup {
                continue;
            }
            let state = driver_node.take_state(*node, self.world.machine(*node));
            let current = state.without_events();
            if state.has_events() || self.reported_states.get(node) != Some(&current) {
                self.reported_states.insert(*node, current);
                changed.push(state);
            }
        }
        changed
    }

    /// The simulated time since 1970. It is clamped to zero, because a negative `advance` can move the clock before 1970.
    pub(super) fn now(&self) -> Time {
        Time::from_millis(u64::try_from(self.now_ms).unwrap_or(0))
    }

    pub(super) fn node_ids(&self) -> Vec<NodeId> {
        self.nodes.keys().copied().collect()
    }

    pub(super) fn next_operation_id(&mut self) -> u64 {
        self.operation_count += 1;
        self.operation_count
    }

    pub(super) fn driver_node_mut(
        &mut self,
        node: NodeId,
    ) -> Result<&mut DriverNode, CommandRefusal> {
        self.nodes
            .get_mut(&node)
            .ok_or(CommandRefusal::NoSuchNode(node))
    }

    /// The process of a node, even after a fatal fault; `None` if it has crashed or has not started.
    pub(super) fn process(&self, node: NodeId) -> Option<&Node> {
        process_of(&self.world, node)
    }

    /// Returns the driver's bookkeeping for a node. Fails if the node is not running.
    pub(super) fn running_node(&mut self, node: NodeId) -> Result<&mut DriverNode, CommandRefusal> {
        let is_up = self.process(node).is_some();
        let driver_node = self.driver_node_mut(node)?;
        if is_up && driver_node.status != ProcessStatus::Failed {
            Ok(driver_node)
        } else {
            Err(CommandRefusal::Down(node))
        }
    }

    /// Runs `call` on a running replica, as if the replica's listener had made the call.
    pub(super) fn as_listener<T>(
        &mut self,
        node: NodeId,
        call: impl FnOnce(&mut Replica, Time, &mut SimDisk) -> T,
    ) -> Result<T, CommandRefusal> {
        self.running_node(node)?;
        let result = self.world.with_node(node, |process, now, disk| {
            process.as_listener(|replica| call(replica, now, disk))
        });
        result.ok_or(CommandRefusal::Down(node))
    }

    fn dispatch(&mut self, command: DriveCommand) -> Result<CommandResult, CommandRefusal> {
        match command {
            DriveCommand::Advance { ms } => self.advance(ms).map(|()| CommandResult::Done),
            DriveCommand::Poll(node) => self.poll(node),
            DriveCommand::Deliver { id, version } => self.deliver(id, version),
            DriveCommand::Drop(id) => self.take_in_flight(id).map(|_| CommandResult::Done),
            DriveCommand::Fail { id, error } => self.fail(id, error),
            DriveCommand::Run(plan) => self.run(&plan),
            DriveCommand::State(node) => self.state(node),
            DriveCommand::Log { node, bytes } => self.log(node, bytes),
            DriveCommand::Controller { node, operation } => {
                self.send_to_controller(node, operation)
            }
            DriveCommand::Request {
                node,
                version,
                request,
            } => self.request(node, version, request),
            DriveCommand::Append {
                node,
                epoch,
                records,
            } => self.append(node, epoch, &records),
            DriveCommand::Snapshot {
                node,
                offset,
                epoch,
                records,
            } => self.snapshot(node, offset, epoch, &records),
            DriveCommand::Resign { node, epoch } => {
                let result = self.as_listener(node, |replica, _, _| replica.resign(epoch))?;
                result.map_err(CommandRefusal::refused)?;
                Ok(CommandResult::Done)
            }
            DriveCommand::Shutdown { node, timeout_ms } => {
                self.as_listener(node, |replica, now, _| replica.shutdown(now, timeout_ms))?;
                Ok(CommandResult::Done)
            }
            DriveCommand::Hold(node) => {
                self.running_node(node)?;
                if self.process(node).and_then(Node::controller).is_none() {
                    // There is no controller thread that could be paused.
                    return Err(CommandRefusal::Incomplete);
                }
                self.running_node(node)?.paused_by_command = true;
                Ok(CommandResult::Done)
            }
            DriveCommand::Release(node) => {
                if std::mem::take(&mut self.running_node(node)?.paused_by_command) {
                    self.drain_controller_events(node)?;
                }
                self.collect_messages(node)?;
                Ok(CommandResult::Done)
            }
            DriveCommand::Draws { node, values } => self.preset_random_values(node, values),
            DriveCommand::Crash { node, keep_below } => self.crash(node, keep_below),
            DriveCommand::Restart {
                node,
                keep_below,
                remainder: directory,
            } => self.restart(node, keep_below, directory),
        }
    }

    pub(super) fn advance(&mut self, ms: i64) -> Result<(), CommandRefusal> {
        // Cap the clock, so that adding a timeout to the current time cannot overflow.
        const MAX_CLOCK_MS: u64 = 1 << 62;
        let message = || format!("the clock shows {} and cannot move by {ms} ms", self.now_ms);
        let now_ms = self.now_ms.checked_add(ms);
        self.now_ms = now_ms
            .filter(|now_ms| now_ms.unsigned_abs() <= MAX_CLOCK_MS)
            .ok_or_else(|| CommandRefusal::refused(message()))?;
        self.world.set_clock(self.now());
        for node in self.node_ids() {
            self.driver_node_mut(node)?.on_clock_advanced();
            if self.running_node(node).is_ok() {
                let result =
                    self.as_listener(node, |replica, now, disk| replica.run_background(now, disk))?;
                result.map_err(CommandRefusal::refused)?;
                self.drain_node(node)?;
            }
        }
        Ok(())
    }

    fn state(&mut self, node: Option<NodeId>) -> Result<CommandResult, CommandRefusal> {
        let nodes = node.map_or_else(|| self.node_ids(), |node| vec![node]);
        let mut states = Vec::new();
        for node in nodes {
            let driver_node = self
                .nodes
                .get_mut(&node)
                .ok_or(CommandRefusal::NoSuchNode(node))?;
            if driver_node.status == ProcessStatus::FailedAtStartup {
                return Err(CommandRefusal::NoRole(node));
            }
            states.push(driver_node.take_state(node, self.world.machine(node)));
        }
        let in_flight = self.in_flight_messages.iter();
        Ok(CommandResult::State {
            nodes: states,
            in_flight: in_flight
                .map(|(id, message)| message.summary(*id))
                .collect(),
        })
    }

    fn log(&mut self, node: NodeId, bytes: LogBytes) -> Result<CommandResult, CommandRefusal> {
        self.driver_node_mut(node)?;
        let disk = self.world.disk_mut(node);
        let batches = disk.map_or(Ok(Vec::new()), directories::read_log_batches)?;
        Ok(CommandResult::Log { batches, bytes })
    }

    fn append(
        &mut self,
        node: NodeId,
        epoch: i32,
        records: &[VersionedRecord],
    ) -> Result<CommandResult, CommandRefusal> {
        let result = self.as_listener(node, |replica, now, _| {
            let last_offset = replica.prepare_append(now, epoch, records)?;
            replica.schedule_prepared_append(now).map(|()| last_offset)
        })?;
        let last_offset = result.map_err(|error| CommandRefusal::from_append_error(&error))?;
        Ok(CommandResult::Appended { last_offset })
    }

    fn snapshot(
        &mut self,
        node: NodeId,
        offset: Option<i64>,
        epoch: i32,
        records: &[VersionedRecord],
    ) -> Result<CommandResult, CommandRefusal> {
        let now_ms = self.now_ms;
        let empty_append = self
            .world
            .machine(node)
            .map(|machine| machine.rules().raft.empty_snapshot_append);
        // Only a `snapshot` command can append an empty record list; a node never does.
        let skips_append = records.is_empty() && empty_append == Some(EmptySnapshotAppend::Ignored);
        self.as_listener(node, |replica, now, disk| {
            let offset = offset.unwrap_or(replica.high_watermark().unwrap_or(0));
            let id = OffsetAndEpoch::new(offset, epoch);
            let writer = replica
                .create_snapshot(now, disk, id, now_ms)
                .map_err(|error| CommandRefusal::from_snapshot_error(&error))?;
            let Some(mut writer) = writer else {
                return Ok(CommandResult::Snapshot { created: false });
            };
            if !skips_append {
                writer
                    .append(disk, records, now_ms)
                    .map_err(|error| CommandRefusal::from_writer_error(&error))?;
            }
            replica
                .freeze_snapshot(now, disk, writer)
                .map_err(CommandRefusal::refused)?;
            Ok(CommandResult::Snapshot { created: true })
        })?
    }
}
