//! The faults of the profiles that inject them through [`Faults::random`](crate::workload::Faults::random). A kind of weight 4 occurs in half
//! of the seeds, and one of weight 1 in an eighth.

/// The columns of [`WEIGHTS`].
#[derive(Clone, Copy)]
pub(super) enum FaultMix {
    /// For `bootstrap` and `directories`. A first start does little but write files and elect a leader, so disk faults are more frequent.
    FirstStart,
    /// For `quorum` and `membership`, whose bugs need messages that are lost, late or misdirected.
    Quorum,
    /// For `brokers` and `combined`, in which broken connections and stalled threads let sessions expire.
    Brokers,
}

const WEIGHTS: [(&str, [u32; 3]); 22] = [
    ("crash", [4, 4, 4]),
    ("crash-at-a-disk-operation", [4, 4, 4]),
    ("power-loss", [4, 4, 4]),
    ("stop", [4, 4, 4]),
    ("cut", [4, 4, 4]),
    ("isolation", [4, 4, 4]),
    ("pause", [4, 4, 4]),
    ("lost-messages", [4, 4, 4]),
    ("slow-links", [4, 4, 4]),
    ("packet-loss", [2, 2, 2]),
    ("disk-errors", [2, 1, 1]),
    ("broken-connections", [1, 1, 2]),
    ("read-errors", [1, 1, 1]),
    ("clock-skew", [1, 1, 1]),
    ("narrow-links", [1, 1, 1]),
    ("messages-of-one-kind", [1, 2, 1]),
    ("overtaken-requests", [1, 2, 1]),
    ("dns-errors", [1, 1, 1]),
    ("early-stops", [1, 1, 1]),
    ("full-disks", [1, 1, 1]),
    ("slow-disks", [2, 1, 1]),
    ("thread-pauses", [3, 3, 4]),
];

impl FaultMix {
    pub(super) fn weights(self) -> [(&'static str, u32); WEIGHTS.len()] {
        WEIGHTS.map(|(name, weights)| (name, weights[self as usize]))
    }
}
