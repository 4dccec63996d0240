use std::collections::BTreeMap;

use determinism::Time;
use engine::observer::Observer;
use listener::RaftClient as _;
use node::{Connection, Node};
use raft::Replica;
use raft_log::batch::Batch;
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch};
use releases::raft::EmptySnapshotAppend;
use serde_json::{Value, json};
use world::{SimDisk, World};

use super::driver_node::{DriverNode, ProcessStatus};
use super::exception::Exception;
use super::in_flight::InFlight;
use super::setup::Setup;
use super::state::NodeState;
use super::{call, directories};
use crate::printing::{joined, without_empty};

/// The process of a node; `None` if there is none. Unlike [`Drive::process`], this borrows only the world.
pub(super) fn process_of(world: &World, node: NodeId) -> Option<&Node> {
    world.machine(node)?.process()?.model()
}

/// Drives a cluster one command at a time, with explicit control over the clock and over message delivery.
///
/// The nodes run in a [`World`]. This type reproduces the conventions of the Java harness, which runs real Kafka classes.
#[derive(Clone, Debug)]
pub(super) struct Drive {
    pub(super) setup: Setup,
    pub(super) world: World,
    pub(super) observer: Observer,
    pub(super) now_ms: i64,
    pub(super) nodes: BTreeMap<NodeId, DriverNode>,
    pub(super) in_flight_messages: BTreeMap<u64, InFlight>,
    /// The message id and API version of each delivered request that awaits its response.
    pub(super) open_requests: BTreeMap<Connection, (u64, i16)>,
    pub(super) new_messages: Vec<Value>,
    pub(super) next_message_id: u64,
    operation_count: u64,
    /// The number of UUIDs that all controllers together have generated.
    pub(super) generated_id_count: u64,
    reported_states: BTreeMap<NodeId, NodeState>,
}

impl Drive {
    pub(super) fn new(setup: Setup) -> Self {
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
        drive
    }

    /// Formats and starts all nodes.
    pub(super) fn create_nodes(&mut self) -> Result<Value, Exception> {
        let mut nodes = [&self.setup.nodes[..], &self.setup.observers].concat();
        nodes.sort_unstable();
        for node in nodes {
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
        if self.setup.starts_nodes {
            for node in self.node_ids() {
                self.start(node)?;
            }
        }
        let id = |node: &NodeId| {
            (
                node.to_string(),
                directories::directory_id(*node).to_string(),
            )
        };
        let ids: Value = self.nodes.keys().map(id).collect();
        Ok(json!({ "directory_ids": ids, "kafka": self.setup.rules.release.to_string() }))
    }

    /// The key `changed` of a response: the nodes whose state has changed since it was last taken. `null` without tracing.
    pub(super) fn take_changes(&mut self) -> Value {
        if !self.setup.traces_changes {
            return Value::Null;
        }
        let mut changed = Vec::new();
        for (node, driver_node) in &mut self.nodes {
            if driver_node.status == ProcessStatus::FailedAtStartup {
                continue;
            }
            let (state, events) = driver_node.take_state(*node, process_of(&self.world, *node));
            if !events.is_empty() || self.reported_states.get(node) != Some(&state) {
                changed.push(joined([json!(state), json!(events)]));
                self.reported_states.insert(*node, state);
            }
        }
        Value::from_iter([("changed", changed)])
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

    pub(super) fn driver_node_mut(&mut self, node: NodeId) -> Result<&mut DriverNode, Exception> {
        self.nodes
            .get_mut(&node)
            .ok_or_else(|| Exception::no_such_node(node))
    }

    /// The process of a node, even after a fatal fault; `None` if it has crashed or has not started.
    pub(super) fn process(&self, node: NodeId) -> Option<&Node> {
        process_of(&self.world, node)
    }

    /// Returns the driver's bookkeeping for a node. Fails if the node is not running.
    pub(super) fn running_node(&mut self, node: NodeId) -> Result<&mut DriverNode, Exception> {
        let is_up = self.process(node).is_some();
        let driver_node = self.driver_node_mut(node)?;
        if is_up && driver_node.status != ProcessStatus::Failed {
            Ok(driver_node)
        } else {
            Err(Exception::down(node))
        }
    }

    /// Runs `call` on a running replica, as if the replica's listener had made the call.
    pub(super) fn as_listener<T>(
        &mut self,
        node: NodeId,
        call: impl FnOnce(&mut Replica, Time, &mut SimDisk) -> T,
    ) -> Result<T, Exception> {
        self.running_node(node)?;
        let result = self.world.with_node(node, |process, now, disk| {
            process.as_listener(|replica| call(replica, now, disk))
        });
        result.ok_or_else(|| Exception::down(node))
    }

    pub(super) fn resign(&mut self, node: NodeId, epoch: i32) -> Result<Value, Exception> {
        let result = self.as_listener(node, |replica, _, _| replica.resign(epoch))?;
        result.map_err(Exception::illegal_argument)?;
        Ok(Value::Null)
    }

    /// Starts a graceful shutdown of the replica, which later polls complete.
    pub(super) fn shutdown(&mut self, node: NodeId, timeout_ms: i64) -> Result<Value, Exception> {
        self.as_listener(node, |replica, now, _| replica.shutdown(now, timeout_ms))?;
        Ok(Value::Null)
    }

    /// Pauses the controller's thread.
    pub(super) fn hold(&mut self, node: NodeId) -> Result<Value, Exception> {
        self.running_node(node)?;
        if self.process(node).and_then(Node::controller).is_none() {
            // There is no controller thread that could be paused.
            return Err(Exception::incomplete());
        }
        self.running_node(node)?.paused_by_command = true;
        Ok(Value::Null)
    }

    /// Resumes the controller's thread.
    pub(super) fn release(&mut self, node: NodeId) -> Result<Value, Exception> {
        if std::mem::take(&mut self.running_node(node)?.paused_by_command) {
            self.drain_controller_events(node)?;
        }
        self.collect_messages(node)?;
        Ok(Value::Null)
    }

    /// Advances the clock in one step, then runs background tasks and due controller events. It polls no replica.
    pub(super) fn advance(&mut self, ms: i64) -> Result<Value, Exception> {
        // Cap the clock, so that adding a timeout to the current time cannot overflow.
        const MAX_CLOCK_MS: u64 = 1 << 62;
        let message = || format!("the clock shows {} and cannot move by {ms} ms", self.now_ms);
        let now_ms = self.now_ms.checked_add(ms);
        self.now_ms = now_ms
            .filter(|now_ms| now_ms.unsigned_abs() <= MAX_CLOCK_MS)
            .ok_or_else(|| Exception::illegal_argument(message()))?;
        self.world.set_clock(self.now());
        for node in self.node_ids() {
            self.driver_node_mut(node)?.on_clock_advanced();
            if self.running_node(node).is_ok() {
                let result =
                    self.as_listener(node, |replica, now, disk| replica.run_background(now, disk))?;
                result.map_err(Exception::illegal_argument)?;
                self.drain_node(node)?;
            }
        }
        Ok(Value::Null)
    }

    /// The state of one node or of all nodes, and the messages in flight.
    pub(super) fn state(&mut self, node: Option<NodeId>) -> Result<Value, Exception> {
        let nodes = node.map_or_else(|| self.node_ids(), |node| vec![node]);
        let mut states = Vec::new();
        for node in nodes {
            let driver_node = self
                .nodes
                .get_mut(&node)
                .ok_or_else(|| Exception::no_such_node(node))?;
            if driver_node.status == ProcessStatus::FailedAtStartup {
                return Err(Exception::no_role(node));
            }
            let (state, events) = driver_node.take_state(node, process_of(&self.world, node));
            states.push(joined([json!(state), json!(events)]));
        }
        let in_flight = self.in_flight_messages.iter();
        let in_flight = in_flight.map(|(id, message)| message.summary(*id));
        Ok(Value::from_iter([
            ("nodes", states),
            ("in_flight", in_flight.collect()),
        ]))
    }

    /// The batches in a node's log. `hex` is the field of the command that asks for their raw bytes.
    pub(super) fn log(&mut self, node: NodeId, hex: Option<bool>) -> Result<Value, Exception> {
        self.driver_node_mut(node)?;
        let disk = self.world.disk_mut(node);
        let batches = disk.map_or(Ok(Vec::new()), directories::read_log_batches)?;
        let describe = |batch: &Batch| {
            let entry = json!({
                "base": batch.base_offset(),
                "last": batch.last_offset(),
                "epoch": batch.leader_epoch(),
                "control": batch.is_control(),
                "max_timestamp": batch.max_timestamp(),
                "size": batch.size(),
                "crc": batch.stored_checksum(),
                "records": call::records_json(batch),
                "hex": (hex == Some(true)).then(|| format!("{:x}", batch.bytes())),
            });
            without_empty(entry, &["hex"])
        };
        Ok(json!({ "batches": Value::from_iter(batches.iter().map(describe)) }))
    }

    /// Appends records directly through the replica.
    pub(super) fn append(
        &mut self,
        node: NodeId,
        epoch: i32,
        records: &[VersionedRecord],
    ) -> Result<Value, Exception> {
        let result = self.as_listener(node, |replica, now, _| {
            let last_offset = replica.prepare_append(now, epoch, records)?;
            replica.schedule_prepared_append(now).map(|()| last_offset)
        })?;
        let last_offset = result.map_err(|error| Exception::from_append_error(&error))?;
        Ok(json!({ "last_offset": last_offset }))
    }

    /// Writes a snapshot that contains `records`, and ends at `offset` or else at the high watermark.
    pub(super) fn snapshot(
        &mut self,
        node: NodeId,
        offset: Option<i64>,
        epoch: i32,
        records: &[VersionedRecord],
    ) -> Result<Value, Exception> {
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
                .map_err(|error| Exception::from_snapshot_error(&error))?;
            let Some(mut writer) = writer else {
                return Ok(json!({ "created": false }));
            };
            if !skips_append {
                writer
                    .append(disk, records, now_ms)
                    .map_err(|error| Exception::from_writer_error(&error))?;
            }
            replica
                .freeze_snapshot(now, disk, writer)
                .map_err(Exception::illegal_argument)?;
            Ok(json!({ "created": true }))
        })?
    }
}
