//! The faults of the profiles that inject them through [`Faults::random`]. A kind of weight 4 occurs in half
//! of the seeds, and one of weight 1 in an eighth.

use records::NodeId;

use crate::workload::{Cluster, Fault, FaultTiming, Faults};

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

const WEIGHTS: [(Fault, [u32; 3]); 22] = [
    (Fault::Kill, [4, 4, 4]),
    (Fault::Crash, [4, 4, 4]),
    (Fault::PowerLoss, [4, 4, 4]),
    (Fault::Stop, [4, 4, 4]),
    (Fault::Cut, [4, 4, 4]),
    (Fault::Partition, [4, 4, 4]),
    (Fault::Pause, [4, 4, 4]),
    (Fault::Drop, [4, 4, 4]),
    (Fault::SlowLink, [4, 4, 4]),
    (Fault::PacketLoss, [2, 2, 2]),
    (Fault::DiskError, [2, 1, 1]),
    (Fault::BrokenConnections, [1, 1, 2]),
    (Fault::ReadError, [1, 1, 1]),
    (Fault::ClockSkew, [1, 1, 1]),
    (Fault::LowBandwidth, [1, 1, 1]),
    (Fault::TargetedMessages, [1, 2, 1]),
    (Fault::OvertakenRequests, [1, 2, 1]),
    (Fault::DnsError, [1, 1, 1]),
    (Fault::EarlyStop, [1, 1, 1]),
    (Fault::FullDisk, [1, 1, 1]),
    (Fault::SlowDisk, [2, 1, 1]),
    (Fault::ThreadPause, [3, 3, 4]),
];

impl FaultMix {
    /// The faults of one run, on the nodes `ids`.
    pub(super) fn draw(self, cluster: &Cluster, ids: Vec<NodeId>, timing: FaultTiming) -> Faults {
        let weights = WEIGHTS.map(|(kind, weights)| (kind, weights[self as usize]));
        Faults::random(cluster.rng("faults"), ids, &weights, timing)
    }
}
