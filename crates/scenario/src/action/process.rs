use determinism::Time;
use disk::Operation;
use releases::Release;
use strum::{IntoStaticStr, VariantArray};

use super::Nodes;

/// An action that starts, stops or injects a fault into processes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProcessAction {
    /// `start NODES [on RELEASE]`
    Start(Nodes, Option<Release>),
    /// `stop NODES [within TIME]`: requests a clean stop. The process is killed after `TIME`, by default 30 s.
    Stop(Nodes, Option<Time>),
    /// `crash NODES`: kills the process like `kill -9`. Written data stays, even if it was not synced.
    Crash(Nodes),
    /// `crash NODES at OPERATION [K] of FILE`, `crash NODES at operation K`: the process dies just before this disk operation.
    CrashAt(Nodes, DiskPoint),
    /// `fail NODES at OPERATION [K] of FILE`, …: this operation returns an I/O error, which the process handles as Kafka does.
    FailAt(Nodes, DiskPoint),
    /// `ignore NODES at sync|sync-directory [K] of FILE`: the fsync reports success, but persists nothing.
    Ignore(Nodes, DiskPoint),
    /// `flip NODES at read [K] of FILE [bit N]`: this read returns data with one bit flipped. The file is unchanged.
    Flip {
        nodes: Nodes,
        at: DiskPoint,
        /// The index of the bit, modulo the number of bits read.
        bit: u64,
    },
    /// `disarm NODES`: cancels every fault that is scheduled for a disk operation.
    Disarm(Nodes),
    /// `lose-unsynced NODES`: a power loss. The process dies, and the data that was written but not synced is lost.
    LoseUnsynced(Nodes, PowerLoss),
    /// `pause NODES [for TIME]`: suspends the process, like a long GC pause.
    Pause(Nodes, Option<Time>),
    /// `resume NODES`
    Resume(Nodes),
    /// `pause NODES controller|loader for TIME`: stalls one thread, while the others continue.
    PauseThread(Nodes, PausedThread, Time),
}

impl ProcessAction {
    pub fn nodes_mut(&mut self) -> &mut Nodes {
        match self {
            ProcessAction::Start(nodes, _)
            | ProcessAction::Stop(nodes, _)
            | ProcessAction::Crash(nodes)
            | ProcessAction::CrashAt(nodes, _)
            | ProcessAction::FailAt(nodes, _)
            | ProcessAction::Ignore(nodes, _)
            | ProcessAction::Flip { nodes, .. }
            | ProcessAction::Disarm(nodes)
            | ProcessAction::LoseUnsynced(nodes, _)
            | ProcessAction::Pause(nodes, _)
            | ProcessAction::PauseThread(nodes, ..)
            | ProcessAction::Resume(nodes) => nodes,
        }
    }
}

/// A thread that can stall alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum PausedThread {
    /// The event queue of the quorum controller.
    Controller,
    /// The event queue of the metadata loader.
    Loader,
}

impl PausedThread {
    /// The keyword in scenario files.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// When a power loss happens, and which unsynced data survives.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PowerLoss {
    /// `at …`: just before this operation; `None` means immediately.
    pub at: Option<DiskPoint>,
    /// `torn N`: a torn write. The seed `N` selects the unsynced data that survives; `None` loses all unsynced data.
    pub torn: Option<u64>,
}

/// The disk operation at which a fault fires. Operations are counted from the time of the command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskPoint {
    /// The target: an operation and a file name pattern. `None` matches any operation that changes the disk.
    pub what: Option<(Operation, String)>,
    /// The fault fires at the `nth` matching operation, counted from 1.
    pub nth: u32,
}
