//! What the violation of each invariant means for an operator. A known bug has a harm of its own, which is more specific.

use invariants::{Breach, ExitJustification};
use node::ExitReason;
use releases::Severity::{self, Critical, High, Low, Medium};

/// The invariants, how bad their violation is at worst, and what it means in Kafka's terms. The severities are model-labelled.
#[rustfmt::skip]
const IMPACTS: &[(&[&str], Severity, &str)] = &[
    (&["LOG-1"], Critical, "committed metadata is lost or changed"),
    (&["LOG-2"], Critical, "the metadata logs diverge"),
    (&["LOG-3"], Critical, "committed metadata is not on a majority of the voters"),
    (&["LDR-1"], Critical, "an epoch can have two leaders"),
    (&["LDR-2", "DUR-1", "DUR-2"], High, "a node can forget its epoch, its vote or its records"),
    (&["DUR-3"], High, "a node has a wrong voter set or wrong leader epochs"),
    (&["Q-1"], High, "the voters change unsafely"),
    (&["RPC-1"], High, "raft answers a request wrongly"),
    (&["SNAP-1", "SNAP-4"], High, "a snapshot does not match the log"),
    (&["SNAP-2"], High, "deleted records are in no snapshot"),
    (&["SNAP-3", "BOOT-2", "BRK-1"], High, "a node's metadata differs from the committed log"),
    (&["TXN-1"], High, "uncommitted metadata is visible"),
    (&["CB-1", "CB-2", "SNAP-5"], High, "a node loads the metadata log wrongly"),
    (&["BOOT-1"], High, "the log does not begin with a metadata.version"),
    (&["BOOT-3"], High, "the wrong bootstrap records are committed"),
    (&["BOOT-4"], High, "bootstrap records are lost"),
    (&["BOOT-5"], High, "the cluster does not start as it was formatted"),
    (&["TOOL-1", "TOOL-2"], Medium, "the storage tool does not format as requested"),
    (&["TOOL-3"], High, "the storage tool writes the wrong files"),
    (&["TOOL-4"], High, "a directory looks formatted, but is incomplete"),
    (&["LIN-1", "LIN-4"], High, "a request's effect contradicts its response"),
    (&["LIN-2", "LIN-3", "LIN-5"], Medium, "a request has a wrong response or effect"),
    (&["META-1", "META-2"], Medium, "an invalid record is committed"),
    (&["META-3"], Low, "a needless record is committed"),
    (&["META-4"], High, "metadata changes although nobody has asked for it"),
    (&["FEAT-1"], Low, "clients see wrong feature levels"),
    (&["FEAT-2", "FEAT-3", "FEAT-4", "BRK-2"], Medium, "a feature level or a version is in use where it is not supported"),
    (&["BRK-3", "PART-1"], High, "a partition has a leader or an ISR that can lose messages"),
    (&["ELR-1", "ELR-2"], High, "the eligible leader replicas are wrong"),
    (&["BRK-4", "BRK-5", "BRK-6", "BRK-7"], Medium, "a broker is registered, fenced or shut down wrongly"),
    (&["PART-2"], Medium, "a partition stays without a leader"),
    (&["PART-3", "PART-4", "DIR-1", "DIR-2"], Medium, "replicas are placed or reassigned wrongly"),
    (&["EXIT-1"], Medium, "a node exits or does not start"),
    (&["EXIT-2", "LDR-3"], Low, "the active controller steps down needlessly"),
    (&["LDR-4"], Medium, "a leader without a quorum does not resign"),
    (&["CB-3"], Medium, "the leader does not become the active controller"),
    (&["LIVE-1"], Medium, "the quorum does not recover"),
    (&["LIVE-2"], Medium, "brokers or partitions do not recover"),
    (&["LIVE-3"], Medium, "a node or a request is stuck"),
    (&["LIVE-4"], Low, "a node waits for a timeout needlessly"),
    (&["LIVE-5"], Low, "a thread runs in a busy loop"),
    (&["LIVE-6"], Medium, "the leader does not last"),
    (&["SNAP-6"], Low, "the metadata log is not compacted in time"),
];

/// The severity and the meaning of a violation of the invariant `id`, which can also be a user's own.
pub(crate) fn impact(id: &str) -> (Severity, &'static str) {
    let row = IMPACTS.iter().find(|(ids, ..)| ids.contains(&id));
    row.map_or((Medium, "a check fails"), |(_, severity, meaning)| {
        (*severity, *meaning)
    })
}

/// What an operator does about an exit that Kafka intends.
pub(super) fn exit_remedy(breach: &Breach) -> Option<&'static str> {
    use ExitJustification::{
        DiskFault, FinalizedWhileRunning, OtherCluster, Outage, UnsupportedLevel,
    };
    Some(match (breach.exit_justification(), breach.exit_reason()?) {
        (Some(UnsupportedLevel), _) | (None, ExitReason::LevelTooNew) => {
            "Start the node on a newer release. A rollback works only before finalizing."
        }
        (Some(FinalizedWhileRunning), _) => "Start the node on a release that supports the level.",
        (Some(DiskFault), _) => "Repair or replace the disk, and start the node again.",
        (Some(Outage), _) => "Start the broker again once the quorum has a leader.",
        (Some(OtherCluster), _) | (None, ExitReason::Directories) => {
            "Give the node a directory that is formatted with its node id and the cluster's id."
        }
        (None, ExitReason::DynamicQuorum) => "Start the node on 3.9 or later.",
        (None, ExitReason::LevelTooOld) => {
            "Raise the level on the old release, wait until every node has written a snapshot, and then upgrade."
        }
        (None, ExitReason::Configuration | ExitReason::TopicConfig) => {
            "Correct the config that the message names, and start the node again."
        }
        (None, ExitReason::PartitionFolders) => "Move the folder that the message names away.",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn each_invariant_has_one_impact() {
        let listed = itertools::sorted(super::IMPACTS.iter().flat_map(|row| row.0));
        let catalogue = invariants::Invariants::catalogue();
        itertools::assert_equal(listed, catalogue.iter().map(|row| &row.0));
    }
}
