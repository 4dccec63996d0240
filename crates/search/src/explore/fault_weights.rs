//! The faults of the profiles that inject them through [`Faults::random`]. A kind of weight 4 occurs in half
//! of the seeds, and one of weight 1 in an eighth.

use records::NodeId;

use crate::workload::{Cluster, Fault, FaultTiming, Faults};

/// The faults of a profile. Each mix adds 1 to the [`WEIGHTS`] of the kinds that it favours.
#[derive(Clone, Copy)]
pub(super) enum FaultMix {
    /// For `bootstrap` and `directories`. A first start does little but write files and elect a leader, so disk faults are more frequent.
    FirstStart,
    /// For `quorum` and `membership`, whose bugs need messages that are lost, late or misdirected.
    Quorum,
    /// For `brokers` and `combined`, in which broken connections and stalled threads let sessions expire.
    Brokers,
}

const WEIGHTS: [(Fault, u32); 22] = [
    (Fault::Kill, 4),
    (Fault::Crash, 4),
    (Fault::PowerLoss, 4),
    (Fault::Stop, 4),
    (Fault::Cut, 4),
    (Fault::Partition, 4),
    (Fault::Pause, 4),
    (Fault::Drop, 4),
    (Fault::SlowLink, 4),
    (Fault::PacketLoss, 2),
    (Fault::DiskError, 1),
    (Fault::BrokenConnections, 1),
    (Fault::ReadError, 1),
    (Fault::ClockSkew, 1),
    (Fault::LowBandwidth, 1),
    (Fault::TargetedMessages, 1),
    (Fault::OvertakenRequests, 1),
    (Fault::DnsError, 1),
    (Fault::EarlyStop, 1),
    (Fault::FullDisk, 1),
    (Fault::SlowDisk, 1),
    (Fault::ThreadPause, 3),
];

impl FaultMix {
    fn favours(self, kind: Fault) -> bool {
        match self {
            Self::FirstStart => matches!(kind, Fault::DiskError | Fault::SlowDisk),
            Self::Quorum => matches!(kind, Fault::TargetedMessages | Fault::OvertakenRequests),
            Self::Brokers => matches!(kind, Fault::BrokenConnections | Fault::ThreadPause),
        }
    }

    /// The faults of one run, on the nodes `ids`.
    pub(super) fn draw(self, cluster: &Cluster, ids: Vec<NodeId>, timing: FaultTiming) -> Faults {
        let weights = WEIGHTS.map(|(kind, weight)| (kind, weight + u32::from(self.favours(kind))));
        Faults::random(cluster.rng("faults"), ids, &weights, timing)
    }
}
