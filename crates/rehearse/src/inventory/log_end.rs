//! Detects that all metadata logs have lost their newest records. Such logs still agree with each other, so only other files show it.

use std::collections::BTreeSet;

use records::NodeId;

use super::stored_log::StoredLog;
use crate::messages::Partitions;

/// The node and the path of a folder that refers to newer records than any log contains; `None` if there is no such folder.
///
/// The result is valid only for stopped nodes, because the files of a running node are copied at different times.
pub(super) fn evidence_of_later_records(
    logs: &[StoredLog],
    voters: &BTreeSet<NodeId>,
    partitions: &Partitions,
) -> Option<(NodeId, String)> {
    let voter_logs = logs
        .iter()
        .filter(|log| log.is_configured && voters.contains(&log.node));
    // A voter that is not in the input may have the records.
    if voter_logs.clone().count() < voters.len() {
        return None;
    }
    let (last_epoch, end) = logs.iter().map(StoredLog::position).max()?;
    let intact = voter_logs.filter(|log| log.end > 0 && !log.may_lack_last_segment);
    let has_intact_majority = intact.count() > voters.len() / 2;
    // A leader flushes the first record of its epoch before any other node can follow it in that epoch.
    let log = logs.iter().find(|log| {
        log.followed_epoch > Some(last_epoch)
            || log.end == end && log.may_lack_last_segment && !has_intact_majority
    });
    log.map(|log| (log.node, log.folder()))
        .or_else(|| partitions.newer_than_metadata())
}
