//! Injected bugs (mutants) that are too long to write inline. Without the feature `mutants`, nothing here has an effect.

use raft_log::batch::BatchBuilder;
use raft_log::log::MetadataLog;
use releases::mutant;
use releases::raft::RaftApiVersions;

use super::{Cx, Replica};
use crate::role::{LogComparison, VoteKind};
use crate::{RaftFault, Role};

/// Whether an injected bug grants this vote, even if the current role would reject it.
pub(super) fn grants_vote(replica: &Replica, log: LogComparison, kind: VoteKind) -> bool {
    let (role, rules) = (&replica.role, &replica.shared.rules);
    match (kind, role.role(), log) {
        (VoteKind::PreVote, Role::Follower, LogComparison::UpToDate) => {
            mutant!(rules, FollowerGrantsPreVote)
        }
        (VoteKind::PreVote, Role::Leader, LogComparison::UpToDate) => {
            mutant!(rules, LeaderGrantsPreVote)
        }
        (VoteKind::Vote, Role::Unattached | Role::Prospective, LogComparison::UpToDate) => {
            mutant!(rules, VoterVotesTwice)
        }
        (VoteKind::Vote, Role::Unattached | Role::Prospective, LogComparison::Behind) => {
            mutant!(rules, ShortLogGetsVotes)
                && role.voted_key().is_none()
                && role.leader().is_none()
        }
        _ => false,
    }
}

/// Whether the replica supports directory ids in Fetch requests, but this version of the request has none.
pub(super) fn fetch_lacks_directory_id(replica: &Replica, api_version: i16) -> bool {
    const FIRST_VERSION_WITH_DIRECTORY_ID: i16 = 17;
    replica.shared.rules.raft.api_versions != RaftApiVersions::StaticVoters
        && api_version < FIRST_VERSION_WITH_DIRECTORY_ID
}

/// Rewrites the last batch with the current timestamp, unless it is a control batch.
pub(super) fn rewrite_last_batch(log: &mut MetadataLog, cx: &mut Cx<'_>) -> Result<(), RaftFault> {
    let Some(last) = log.batches().next_back().filter(|last| !last.is_control()) else {
        return Ok(());
    };
    let (offset, epoch) = (last.base_offset(), last.leader_epoch());
    let mut builder = BatchBuilder::data(offset, epoch, cx.now_ms);
    for record in last.records() {
        builder.append(None, record?.value.as_deref());
    }
    log.truncate_to(cx.disk, offset, cx.now_ms)?;
    log.append_as_leader(cx.disk, &[builder.finish()], epoch, cx.now_ms)?;
    Ok(log.flush(cx.disk)?)
}
