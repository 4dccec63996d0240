use records::NodeId;

/// One direction of the link between two machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Direction {
    pub from: NodeId,
    pub to: NodeId,
}

impl Direction {
    /// The opposite direction of the same link.
    #[must_use]
    pub fn reversed(self) -> Self {
        let Direction { from, to } = self;
        Direction { from: to, to: from }
    }
}
