use determinism::Time;

use super::Nodes;
use disk::DiskState;

/// A change of a machine itself. Its process goes on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MachineAction {
    /// `clock NODES …`: the wall clock is wrong from now on. The monotonic clock never is.
    Clock(Nodes, ClockChange),
    /// `disk NODES …`: from now on, the whole disk is in this state.
    Disk(Nodes, DiskState),
}

/// What happens to a wall clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockChange {
    /// `forward 3s`: the clock jumps.
    Forward(Time),
    /// `back 3s`: the clock shows the last seconds again.
    Back(Time),
    /// `gains 20ms`: so much in every second.
    Gains(Time),
    /// `loses 20ms`: so much in every second.
    Loses(Time),
    /// `steady`: the clock has the pace of the monotonic clock again. It does not jump.
    Steady,
}

impl MachineAction {
    /// The nodes that it changes.
    pub fn nodes_mut(&mut self) -> &mut Nodes {
        match self {
            MachineAction::Clock(nodes, _) | MachineAction::Disk(nodes, _) => nodes,
        }
    }
}
