use determinism::Time;
use disk::DiskState;

use super::Nodes;

/// A change to a machine's clock or disk while its process keeps running.
#[derive(Clone, Debug, PartialEq, Eq, strum::Display)]
pub enum MachineAction {
    /// `clock NODES …`: skews the wall clock. The monotonic clock is not affected.
    #[strum(to_string = "clock {0} {1}")]
    Clock(Nodes, ClockChange),
    /// `disk NODES …`: from now on, the whole disk is in this state.
    #[strum(to_string = "disk {0} {1}")]
    Disk(Nodes, DiskState),
}

/// What happens to a wall clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockChange {
    /// `forward 3s`: the clock jumps forward.
    Forward(Time),
    /// `back 3s`: the clock jumps back.
    Back(Time),
    /// `gains 20ms`: the clock runs fast by this much per second.
    Gains(Time),
    /// `loses 20ms`: the clock runs slow by this much per second.
    Loses(Time),
    /// `steady`: the clock stops drifting, and keeps its current offset.
    Steady,
}

impl MachineAction {
    pub fn nodes_mut(&mut self) -> &mut Nodes {
        match self {
            MachineAction::Clock(nodes, _) | MachineAction::Disk(nodes, _) => nodes,
        }
    }
}
