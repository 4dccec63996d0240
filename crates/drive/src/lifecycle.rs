//! Starting, crashing and restarting processes.

use determinism::{Draws, Rng};
use disk::{DiskError, Operation};
use image::FaultPolicy;
use node::{Ended, Node, NodeRng, Parts, StartRefusal};
use quorum_controller::{BackgroundWork, Controller, ControllerRng, Ids};
use raft::RaftFault;
use records::NodeId;
use world::{Down, Machine};

use super::drive::model_node;
use super::driver_node::ProcessStatus;
use super::{
    CommandRefusal, CommandResult, Drive, ListenerKind, RestartDirectory, after_crash, directories,
};

impl Drive {
    pub(super) fn prescribe(
        &mut self,
        node: NodeId,
        values: Vec<i32>,
    ) -> Result<CommandResult, CommandRefusal> {
        if values.is_empty() {
            return Ok(CommandResult::Done);
        }
        self.driver_node_mut(node)?;
        let applied = self.world.with_node(node, |process, _, _| {
            process.as_listener(|replica| replica.draws_mut().prescribe(values.iter().copied()));
        });
        if applied.is_none() {
            self.driver_node_mut(node)?.prescribed.extend(values);
        }
        Ok(CommandResult::Done)
    }

    /// Whether the node has a process that can be crashed.
    fn is_up(&mut self, node: NodeId) -> Result<bool, CommandRefusal> {
        let has_failed_at_startup =
            self.driver_node_mut(node)?.status == ProcessStatus::FailedAtStartup;
        Ok(has_failed_at_startup || self.process(node).is_some())
    }

    /// Starts a process. It uses the log of the previous process.
    pub(super) fn start(&mut self, node: NodeId) -> Result<(), CommandRefusal> {
        self.driver_node_mut(node)?.start_process();
        directories::configuration(&self.setup, node)?;
        let (parts, rng) = (self.parts(), self.node_rng(node)?);
        self.world.start_manually(node, parts, rng);
        self.observe(node);
        let refusal = match self.world.machine(node).and_then(Machine::down) {
            Some(Down::Refused(StartRefusal::Raft(
                fault @ (RaftFault::Open(_) | RaftFault::Corrupt(_)),
            ))) => return Err(CommandRefusal::from_start_fault(fault)),
            Some(Down::Refused(StartRefusal::Raft(fault))) => {
                CommandRefusal::from_start_fault(fault)
            }
            // The log knows a snapshot whose file does not exist. This error can occur while the log is being
            // opened, or later.
            Some(Down::Refused(StartRefusal::Disk(
                error @ DiskError::NotFound { operation, .. },
            ))) => {
                let refusal = CommandRefusal::with_exception("java.io.UncheckedIOException", error);
                if *operation == Operation::Rename {
                    return Err(refusal);
                }
                refusal
            }
            Some(Down::Refused(refusal)) => return Err(CommandRefusal::refused(refusal)),
            Some(Down::Ended(Ended::Hangs { reason, .. })) => CommandRefusal::endless(reason),
            _ => {
                self.record_draws(node);
                self.quiesce(node)?;
                return self.collect_messages(node);
            }
        };
        self.driver_node_mut(node)?.fail_at_startup();
        Err(refusal)
    }

    fn parts(&self) -> Parts {
        match self.setup.listener {
            ListenerKind::Recorder => Parts::Recorder,
            ListenerKind::Controller => Parts::Controller {
                background_work: BackgroundWork::Everything,
                fatal_faults: FaultPolicy::Logged,
            },
        }
    }

    fn node_rng(&mut self, node: NodeId) -> Result<NodeRng, CommandRefusal> {
        let setup_seed = self.setup.seed;
        let driver_node = self.driver_node_mut(node)?;
        // Java's integers wrap around.
        let seed_offset = i64::from(node.0) * 10 + (driver_node.starts - 1) * 100_000;
        let seed = setup_seed.wrapping_mul(1000).wrapping_add(seed_offset);
        let logged_draws = |seed| {
            let mut draws = Draws::like_java(seed);
            draws.keep_log();
            draws
        };
        let mut raft = logged_draws(seed);
        raft.prescribe(std::mem::take(&mut driver_node.prescribed));
        Ok(NodeRng {
            raft,
            controller: ControllerRng {
                placer: logged_draws(seed.wrapping_add(1)),
                ids: Ids::Counted(0),
            },
            process: Rng::from_seed(seed.cast_unsigned()),
        })
    }

    /// Kills the process. Its files are unchanged, unless `keep_below` truncates the log.
    pub(super) fn crash(
        &mut self,
        node: NodeId,
        keep_below: Option<i64>,
    ) -> Result<CommandResult, CommandRefusal> {
        let now = self.now();
        if !self.is_up(node)? {
            return Err(CommandRefusal::Down(node));
        }
        let driver_node = self
            .nodes
            .get_mut(&node)
            .ok_or(CommandRefusal::NoSuchNode(node))?;
        let process = model_node(&self.world, node);
        let controller = process.and_then(Node::controller);
        if let Some(controller) = controller.filter(|_| driver_node.is_controller_paused()) {
            for fault in after_crash::faults_of(&mut Controller::clone(controller), now) {
                driver_node.record_call(fault);
            }
        }
        driver_node.stop_process();
        self.world.with_node(node, |process, _, _| {
            driver_node.prescribed =
                process.as_listener(|replica| replica.draws_mut().take_prescribed());
        });
        self.world.crash(node);
        self.observe(node);
        if let Some(offset) = keep_below
            && let Some(disk) = self.world.disk_mut(node)
        {
            directories::truncate_log_from(disk, offset)?;
            self.observer.disk_replaced(self.world.now(), node);
        }
        Ok(CommandResult::Done)
    }

    pub(super) fn restart(
        &mut self,
        node: NodeId,
        keep_below: Option<i64>,
        remainder: RestartDirectory,
    ) -> Result<CommandResult, CommandRefusal> {
        if self.is_up(node)? {
            self.crash(node, keep_below)?;
        }
        if remainder != RestartDirectory::Kept
            && let Ok(config) = directories::configuration(&self.setup, node)
        {
            let driver_node = self.driver_node_mut(node)?;
            driver_node.replaced_directories += u64::from(remainder == RestartDirectory::Replaced);
            let replaced = driver_node.replaced_directories;
            let formatted = directories::formatted(&self.setup, &config, replaced)?;
            if let Some(disk) = self.world.disk_mut(node) {
                *disk = formatted;
            }
            self.observer.disk_replaced(self.world.now(), node);
        }
        self.start(node)?;
        Ok(CommandResult::Done)
    }
}
