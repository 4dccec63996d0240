//! Starting, crashing and restarting processes.

use determinism::{Draws, Rng};
use disk::{DiskError, Operation};
use image::FaultPolicy;
use node::{Components, Node, NodeRng, StartRefusal, Termination};
use quorum_controller::{BackgroundWork, Controller, ControllerRng, IdSource};
use raft::RaftFault;
use records::NodeId;
use serde_json::Value;
use world::{DownReason, Machine};

use super::driver_node::ProcessStatus;
use super::exception::Exception;
use super::state_machine::{Drive, process_of};
use super::{after_crash, directories};

/// The log directory with which a process restarts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RestartDirectory {
    Kept,
    /// A newly formatted directory with the same directory id.
    Wiped,
    /// A newly formatted directory with a new directory id.
    Replaced,
}

impl Drive {
    /// Queues the next random numbers of the node's replica, or of its next process if the node is down. Each is reduced modulo its bound.
    pub(super) fn preset_random_values(
        &mut self,
        node: NodeId,
        values: Vec<i32>,
    ) -> Result<Value, Exception> {
        if values.is_empty() {
            return Ok(Value::Null);
        }
        self.driver_node_mut(node)?;
        let applied = self.world.with_node(node, |process, _, _| {
            process
                .as_listener(|replica| replica.draws_mut().override_next(values.iter().copied()));
        });
        if applied.is_none() {
            self.driver_node_mut(node)?
                .preset_random_values
                .extend(values);
        }
        Ok(Value::Null)
    }

    /// Whether the node has a process that can be crashed. A process that failed at startup counts as one.
    fn has_process(&mut self, node: NodeId) -> Result<bool, Exception> {
        let has_failed_at_startup =
            self.driver_node_mut(node)?.status == ProcessStatus::FailedAtStartup;
        Ok(has_failed_at_startup || self.process(node).is_some())
    }

    /// Starts a process on the node's existing log directory.
    pub(super) fn start(&mut self, node: NodeId) -> Result<(), Exception> {
        self.driver_node_mut(node)?.start_process();
        directories::node_config(&self.setup, node)?;
        let (components, rng) = (self.components(), self.node_rng(node)?);
        self.world.start_manually(node, components, rng);
        self.check_invariants(node);
        let refusal = match self.world.machine(node).and_then(Machine::down_reason) {
            Some(DownReason::Refused(StartRefusal::Raft(
                fault @ (RaftFault::Open(_) | RaftFault::Corrupt(_)),
            ))) => return Err(Exception::from_start_fault(fault)),
            Some(DownReason::Refused(StartRefusal::Raft(fault))) => {
                Exception::from_start_fault(fault)
            }
            // A snapshot file is missing. If renaming it failed, the node stays down; otherwise its status becomes `FailedAtStartup`.
            Some(DownReason::Refused(StartRefusal::Disk(
                error @ DiskError::NotFound { operation, .. },
            ))) => {
                let refusal = Exception::new("java.io.UncheckedIOException", error);
                if *operation == Operation::Rename {
                    return Err(refusal);
                }
                refusal
            }
            Some(DownReason::Refused(refusal)) => return Err(Exception::illegal_argument(refusal)),
            Some(DownReason::Ended(Termination::Hangs { reason, .. })) => {
                Exception::non_terminating(reason)
            }
            _ => {
                self.record_random_values(node);
                self.drain_controller_events(node)?;
                return self.collect_messages(node);
            }
        };
        self.driver_node_mut(node)?.fail_at_startup();
        Err(refusal)
    }

    fn components(&self) -> Components {
        if !self.setup.has_controller {
            return Components::Recorder;
        }
        Components::Controller {
            background_work: BackgroundWork::Everything,
            fatal_faults: FaultPolicy::Logged,
        }
    }

    fn node_rng(&mut self, node: NodeId) -> Result<NodeRng, Exception> {
        let setup_seed = self.setup.seed;
        let driver_node = self.driver_node_mut(node)?;
        // The seed must equal that of the Java harness, whose arithmetic wraps around.
        let seed_offset = i64::from(node.0) * 10 + (driver_node.start_count - 1) * 100_000;
        let seed = setup_seed.wrapping_mul(1000).wrapping_add(seed_offset);
        let logging_rng = |seed| {
            let mut rng = Draws::from_java_seed(seed);
            rng.enable_log();
            rng
        };
        let mut raft = logging_rng(seed);
        raft.override_next(std::mem::take(&mut driver_node.preset_random_values));
        Ok(NodeRng {
            raft,
            controller: ControllerRng {
                placer: logging_rng(seed.wrapping_add(1)),
                ids: IdSource::Counted(0), // Sequential UUIDs.
            },
            process: Rng::from_seed(seed.cast_unsigned()),
        })
    }

    /// Kills the process. Its files are unchanged, except that the log is truncated to the offset `keep_below`, if given.
    pub(super) fn crash(
        &mut self,
        node: NodeId,
        keep_below: Option<i64>,
    ) -> Result<Value, Exception> {
        let now = self.now();
        if !self.has_process(node)? {
            return Err(Exception::down(node));
        }
        let driver_node = self
            .nodes
            .get_mut(&node)
            .ok_or_else(|| Exception::no_such_node(node))?;
        let process = process_of(&self.world, node);
        let controller = process.and_then(Node::controller);
        if let Some(controller) = controller.filter(|_| driver_node.is_controller_paused()) {
            let faults = after_crash::collect_faults(&mut Controller::clone(controller), now);
            driver_node.unreported.calls.extend(faults);
        }
        driver_node.stop_process();
        self.world.with_node(node, |process, _, _| {
            driver_node.preset_random_values =
                process.as_listener(|replica| replica.draws_mut().take_unused_overrides());
        });
        self.world.crash(node);
        self.check_invariants(node);
        if let Some(offset) = keep_below
            && let Some(disk) = self.world.disk_mut(node)
        {
            directories::truncate_log_from(disk, offset)?;
            self.observer.disk_replaced(self.world.now(), node);
        }
        Ok(Value::Null)
    }

    /// Starts the process. A running one is crashed first, with `keep_below`.
    pub(super) fn restart(
        &mut self,
        node: NodeId,
        keep_below: Option<i64>,
        directory: RestartDirectory,
    ) -> Result<Value, Exception> {
        if self.has_process(node)? {
            self.crash(node, keep_below)?;
        }
        if directory != RestartDirectory::Kept
            && let Ok(config) = directories::node_config(&self.setup, node)
        {
            let driver_node = self.driver_node_mut(node)?;
            driver_node.replaced_directories += u64::from(directory == RestartDirectory::Replaced);
            let replacements = driver_node.replaced_directories;
            let new_disk = directories::format_disk(&self.setup, &config, replacements)?;
            if let Some(disk) = self.world.disk_mut(node) {
                *disk = new_disk;
            }
            self.observer.disk_replaced(self.world.now(), node);
        }
        self.start(node)?;
        Ok(Value::Null)
    }
}
