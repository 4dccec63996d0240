//! `FETCH_SNAPSHOT`: the requests of followers and the responses of the leader (KIP-630).

use bytes::Bytes;
use raft_log::checkpoint::RawSnapshotWriter;

use records::{NodeId, OffsetAndEpoch, ReplicaKey};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::raft::{FetchSnapshotError, VotersAfterTruncation};

use super::Replica;
use super::request_context::RequestContext;
use super::shared::{Cx, Shared, leader_endpoint, leader_id_or_sentinel};
use crate::RaftFault;
use crate::message::{
    Errors, FetchSnapshotPartitionResponse, FetchSnapshotRequest, FetchSnapshotResponse,
};
use crate::request_manager::ResponseOutcome;
use crate::role::{EpochState, Follower, Leader};

const NO_SNAPSHOT: OffsetAndEpoch = OffsetAndEpoch::new(-1, -1);

impl Replica {
    pub(super) fn handle_fetch_snapshot_request(
        &mut self,
        cx: &mut Cx<'_>,
        context: &RequestContext,
        request: &FetchSnapshotRequest,
    ) -> Result<FetchSnapshotResponse, RaftFault> {
        if !self.has_valid_cluster_id(request.cluster_id.as_deref()) {
            return Ok(FetchSnapshotResponse::failed(
                Errors::INCONSISTENT_CLUSTER_ID,
            ));
        }
        match self.leader_for_epoch(request.current_leader_epoch) {
            Ok((leader, shared)) => leader.handle_fetch_snapshot(shared, cx, context, request),
            Err(error) => Ok(empty_response(&*self.role, context, error)),
        }
    }

    pub(super) fn handle_fetch_snapshot_response(
        &mut self,
        cx: &mut Cx<'_>,
        response: FetchSnapshotResponse,
    ) -> Result<ResponseOutcome, RaftFault> {
        if response.error_code != Errors::NONE {
            return Self::handle_top_level_error(response.error_code);
        }
        let Some(partition) = response.partition else {
            return Ok(ResponseOutcome::Failed);
        };
        let endpoint = response.node_endpoint.as_ref();
        let hint = self
            .shared
            .leader_hint(partition.leader_id, partition.leader_epoch, endpoint);
        let error = partition.error_code;
        if let Some(outcome) = self.maybe_handle_common_response(cx, error, &hint)? {
            return Ok(outcome);
        }
        let (follower, shared) = self.follower_mut()?;
        follower.handle_fetch_snapshot_response(shared, cx, &partition)
    }
}

fn empty_response(
    state: &dyn EpochState,
    context: &RequestContext,
    error_code: Errors,
) -> FetchSnapshotResponse {
    let partition = FetchSnapshotPartitionResponse {
        error_code,
        snapshot_id: NO_SNAPSHOT,
        leader_id: leader_id_or_sentinel(state),
        leader_epoch: state.epoch(),
        size: 0,
        position: 0,
        unaligned_records: Bytes::new(),
    };
    FetchSnapshotResponse {
        error_code: Errors::NONE,
        partition: Some(partition),
        node_endpoint: leader_endpoint(state, context, 1),
    }
}

impl Leader {
    fn handle_fetch_snapshot(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        context: &RequestContext,
        request: &FetchSnapshotRequest,
    ) -> Result<FetchSnapshotResponse, RaftFault> {
        let is_snapshot_fetchable = shared.is_snapshot_fetchable(request.snapshot_id);
        let snapshot = shared.log.read_snapshot(cx.disk, request.snapshot_id)?;
        let Some(snapshot) = snapshot.filter(|_| is_snapshot_fetchable) else {
            return Ok(empty_response(self, context, Errors::SNAPSHOT_NOT_FOUND));
        };
        let size = snapshot.size() as i64;
        if !(0..size).contains(&request.position) {
            return Ok(empty_response(self, context, Errors::POSITION_OUT_OF_RANGE));
        }
        let max_bytes = u64::try_from(request.max_bytes).unwrap_or(0);
        let always_sends_first_chunk = mutant!(shared.rules, PieceFromTheStart);
        let position = if always_sends_first_chunk {
            0
        } else {
            request.position as u64
        };
        let chunk = snapshot.slice(position, max_bytes);
        let key = ReplicaKey::new(NodeId(request.replica_id), request.replica_directory_id);
        self.update_check_quorum(key, cx.now_ms)?;
        let mut response = empty_response(self, context, Errors::NONE);
        if let Some(partition) = &mut response.partition {
            partition.snapshot_id = request.snapshot_id;
            partition.size = size;
            partition.position = request.position;
            partition.unaligned_records = chunk;
        }
        Ok(response)
    }
}

impl Follower {
    fn handle_fetch_snapshot_response(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        partition: &FetchSnapshotPartitionResponse,
    ) -> Result<ResponseOutcome, RaftFault> {
        let error = partition.error_code;
        let id = partition.snapshot_id;
        if error == Errors::SNAPSHOT_NOT_FOUND || id.offset < 0 || id.epoch < 0 {
            // The leader cannot serve the snapshot, usually because it was deleted. Abandon the download and return to `FETCH`.
            let download = self.fetching_snapshot.take();
            self.on_leader_response(cx.now_ms);
            if let Some(download) = download {
                download.abandon(cx.disk)?;
            }
            return Ok(ResponseOutcome::Handled);
        }
        let checks_error_code =
            shared.rules.raft.fetch_snapshot_error == FetchSnapshotError::Checked;
        if checks_error_code && error != Errors::NONE {
            return Ok(ResponseOutcome::Failed);
        }
        self.append_snapshot_chunk(shared, cx, partition)?;
        self.on_leader_response(cx.now_ms);
        Ok(ResponseOutcome::Handled)
    }

    fn append_snapshot_chunk(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        chunk: &FetchSnapshotPartitionResponse,
    ) -> Result<(), RaftFault> {
        let Some(download) = &mut self.fetching_snapshot else {
            return Err(RaftFault::illegal(
                "a piece of a checkpoint that was not asked for",
            ));
        };
        if download.id() != chunk.snapshot_id {
            return Err(RaftFault::illegal(format!(
                "a piece of checkpoint {}, expected was {}",
                chunk.snapshot_id,
                download.id()
            )));
        }
        if download.size() as i64 != chunk.position {
            return Err(RaftFault::illegal(format!(
                "a piece of checkpoint {} at byte {}, expected was byte {}",
                chunk.snapshot_id,
                chunk.position,
                download.size()
            )));
        }
        download.append(cx.disk, &chunk.unaligned_records)?;
        let completes_early = mutant!(shared.rules, DownloadEndsEarly);
        let is_complete = download.size() as i64 == chunk.size || completes_early;
        if let Some(download) = self.fetching_snapshot.take_if(|_| is_complete) {
            self.replace_log_by_snapshot(shared, cx, download)?;
        }
        Ok(())
    }

    fn replace_log_by_snapshot(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        download: RawSnapshotWriter,
    ) -> Result<(), RaftFault> {
        let id = download.id();
        let unfrozen = if mutant!(shared.rules, LogDroppedBeforeDownloadIsSafe) {
            Some(download)
        } else {
            download.freeze(cx.disk)?;
            None
        };
        shared.log.on_snapshot_frozen(id);
        let truncated = shared
            .log
            .truncate_fully_to_latest_snapshot(cx.disk, cx.now_ms)?;
        if let Some(download) = unfrozen {
            download.freeze(cx.disk)?;
        }
        if truncated.is_none() {
            return Err(RaftFault::illegal(format!(
                "checkpoint {id} does not replace the log, which ends at {}",
                shared.end_of_log()?
            )));
        }
        shared.fetched_snapshot = Some(id);
        let rule = shared.rules.raft.voters_after_truncation;
        // Discard the voter history of the replaced log, in releases that reread the voters from the truncation offset.
        if rule == VotersAfterTruncation::ReadFromTheCut {
            shared.partition.truncate_new_entries(0, rule);
        }
        shared.partition.update_state(&mut shared.log, cx.disk)?;
        self.on_high_watermark(shared, cx, shared.log.high_watermark())
    }
}
