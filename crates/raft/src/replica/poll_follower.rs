//! The work of a follower during a poll: it fetches, and sends its voter information to the leader.
//! The `maybe_send_*` and `send_*` methods return the time to wait before the next attempt, in ms.

use raft_log::checkpoint::RawSnapshotWriter;
use records::ReplicaKey;
use releases::Safeguard;
use releases::raft::{
    AutoJoin, FetchLimit, FetchSnapshotLimit, HighWatermarkPropagation, ObserverFetchTimeout,
    RequestTracking, UpdateVoter, UpdateVoterIdle, VoterUpdateWakeup,
};

use super::poll_outcome::{PollOutcome, RoleChange};
use super::shared::{Cx, Shared};
use crate::message::{
    AddRaftVoterRequest, FetchRequest, FetchSnapshotRequest, RemoveRaftVoterRequest, Request,
    UpdateRaftVoterRequest,
};
use crate::partition_state::is_reconfig_supported;
use crate::role::{EpochState, Follower};
use crate::{AutoJoinSetting, RaftFault, VoterAbility};

/// Maximum number of bytes in a fetch request, in releases where this is not configurable.
const FIXED_MAX_FETCH_BYTES: i32 = 8 * 1024 * 1024;

impl Follower {
    pub(super) fn poll(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<PollOutcome, RaftFault> {
        if shared.is_voter() {
            self.poll_as_voter(shared, cx)
        } else {
            self.poll_as_observer(shared, cx)
        }
    }

    fn poll_as_voter(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<PollOutcome, RaftFault> {
        let safeguards = &shared.rules.safeguards;
        let backoff_ms = if shared.shutdown.is_some() {
            0
        } else if self.fetch_timer.is_expired(cx.now_ms) {
            return Ok(PollOutcome::Change(RoleChange::StartElection));
        } else if self.update_voter_timer.is_expired(cx.now_ms) {
            self.on_update_voter_timeout(shared, cx)?
        } else if safeguards.unattached_voter_fetches.is_present() {
            self.maybe_send_fetch_to_best_node(shared, cx)?
        } else {
            // Before the fix of KAFKA-17030, a voter never fetches from the bootstrap servers.
            self.maybe_send_fetch_or_fetch_snapshot(shared, cx)?
        };
        let until_timeout_ms = self.fetch_timer.remaining_ms(cx.now_ms);
        // Only some releases count the `UPDATE_RAFT_VOTER` timer toward the poll timeout.
        let until_update_ms = match shared.rules.raft.voter_update_wakeup {
            VoterUpdateWakeup::CountedUntilDue if self.update_voter_timer.is_expired(cx.now_ms) => {
                i64::MAX
            }
            VoterUpdateWakeup::Counted | VoterUpdateWakeup::CountedUntilDue => {
                self.update_voter_timer.remaining_ms(cx.now_ms)
            }
            VoterUpdateWakeup::NotCounted => i64::MAX,
        };
        Ok(PollOutcome::Wait(
            backoff_ms.min(until_timeout_ms).min(until_update_ms),
        ))
    }

    /// Sends `UPDATE_RAFT_VOTER` if the leader needs this voter's information, or else fetches. Returns the time to wait in ms.
    fn on_update_voter_timeout(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<i64, RaftFault> {
        if self.should_send_update_voter(shared) {
            let leader = self.leader_node(&shared.config.listener_name)?;
            let result = shared.maybe_send_request(cx.now_ms, &leader, |shared| {
                match shared.rules.safeguards.update_voter_can_be_sent {
                    Safeguard::Present => Ok(self.build_update_voter(shared)),
                    Safeguard::Missing => Err(RaftFault::illegal(
                        "the network channel does not know the request UPDATE_RAFT_VOTER",
                    )),
                }
            })?;
            let restarts_period = match shared.rules.raft.update_voter {
                UpdateVoter::WhenOutOfDate => true,
                UpdateVoter::AlsoToEveryLeader => result.request_sent,
            };
            if restarts_period {
                self.restart_update_voter_period(cx.now_ms);
            }
            return Ok(result.time_to_wait_ms);
        }
        let wait_ms = match shared.rules.raft.update_voter_idle {
            UpdateVoterIdle::FetchesFromLeader => {
                self.maybe_send_fetch_or_fetch_snapshot(shared, cx)?
            }
            UpdateVoterIdle::FetchesFromBestNode => {
                self.maybe_send_fetch_to_best_node(shared, cx)?
            }
        };
        self.restart_update_voter_period(cx.now_ms);
        Ok(wait_ms)
    }

    fn should_send_update_voter(&self, shared: &Shared) -> bool {
        if is_reconfig_supported(shared.partition.last_kraft_version()) {
            let voters = shared.voters();
            return voters.voter_node_needs_update(&shared.local_voter_node());
        }
        match shared.rules.raft.update_voter {
            UpdateVoter::WhenOutOfDate => false,
            UpdateVoter::AlsoToEveryLeader => !self.has_updated_leader,
        }
    }

    fn poll_as_observer(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<PollOutcome, RaftFault> {
        let rule = shared.rules.raft.observer_fetch_timeout;
        if rule == ObserverFetchTimeout::AsksBootstrapServers {
            if self.fetch_timer.is_expired(cx.now_ms) {
                let wait_ms = shared.maybe_send_fetch_to_any_bootstrap(cx.now_ms, self)?;
                return Ok(PollOutcome::Wait(wait_ms));
            }
        } else if shared.shutdown.is_some() {
            return Ok(PollOutcome::Wait(0));
        }
        let safeguards = &shared.rules.safeguards;
        let has_lost_leader = safeguards.joins_only_a_live_leader.is_present()
            && self.fetch_timer.is_expired(cx.now_ms);
        let until_auto_join_ms = if shared.should_auto_join() && !has_lost_leader {
            self.update_voter_timer.remaining_ms(cx.now_ms)
        } else {
            i64::MAX
        };
        if until_auto_join_ms == 0 {
            return self.send_auto_join(shared, cx).map(PollOutcome::Wait);
        }
        let backoff_ms = self.maybe_send_fetch_to_best_node(shared, cx)?;
        Ok(match self.fetch_timer.remaining_ms(cx.now_ms) {
            0 => PollOutcome::Spin(backoff_ms.min(until_auto_join_ms)),
            until_timeout_ms => PollOutcome::Wait(backoff_ms.min(until_timeout_ms)),
        })
    }

    /// Sends `ADD_RAFT_VOTER` for this replica, or first `REMOVE_RAFT_VOTER` if the node is a voter with an old directory id.
    fn send_auto_join(&mut self, shared: &mut Shared, cx: &Cx<'_>) -> Result<i64, RaftFault> {
        let leader = self.leader_node(&shared.config.listener_name)?;
        let result = shared.maybe_send_request(cx.now_ms, &leader, |shared| {
            let local_entry = shared.voters().voter(shared.config.node_id);
            Ok::<_, RaftFault>(match local_entry {
                Some(old_voter) => shared.build_remove_voter(old_voter.voter_key),
                None => shared.build_add_voter(),
            })
        })?;
        if result.request_sent {
            self.restart_update_voter_period(cx.now_ms);
        }
        Ok(result.time_to_wait_ms)
    }

    /// Fetches from the leader or, if the leader does not respond, from a bootstrap server.
    fn maybe_send_fetch_to_best_node(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<i64, RaftFault> {
        let leader = self.leader_node(&shared.config.listener_name)?;
        let requests = &mut shared.requests;
        let tracks_per_voter = shared.rules.raft.request_tracking == RequestTracking::PerVoter;
        let has_timed_out = requests.has_request_timed_out(self.leader, cx.now_ms);
        if has_timed_out && tracks_per_voter {
            // The leader's connection is reset after the send, so if the new fetch goes to the leader, its response is ignored.
            let wait_ms = shared.maybe_send_fetch_to_any_bootstrap(cx.now_ms, self)?;
            shared.requests.reset(leader.id);
            Ok(wait_ms)
        } else if has_timed_out {
            requests.reset(leader.id);
            shared.maybe_send_fetch_to_any_bootstrap(cx.now_ms, self)
        } else if requests.is_backing_off(leader.id, cx.now_ms) {
            shared.maybe_send_fetch_to_any_bootstrap(cx.now_ms, self)
        } else if !tracks_per_voter && requests.has_any_inflight_request(cx.now_ms) {
            Ok(requests.backoff_before_available_bootstrap_server(cx.now_ms))
        } else {
            self.maybe_send_fetch_or_fetch_snapshot(shared, cx)
        }
    }

    fn maybe_send_fetch_or_fetch_snapshot(
        &self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<i64, RaftFault> {
        let leader = self.leader_node(&shared.config.listener_name)?;
        let result = shared.maybe_send_request(cx.now_ms, &leader, |shared| {
            match &self.fetching_snapshot {
                Some(download) => Ok(self.build_fetch_snapshot(shared, download)),
                None => shared.build_fetch_request(self),
            }
        })?;
        Ok(result.time_to_wait_ms)
    }

    fn build_fetch_snapshot(&self, shared: &Shared, download: &RawSnapshotWriter) -> Request {
        let local = shared.local_key();
        Request::FetchSnapshot(FetchSnapshotRequest {
            cluster_id: Some(shared.config.cluster_id.clone()),
            replica_id: local.id.0,
            replica_directory_id: local.directory_id_or_zero(),
            max_bytes: match shared.rules.raft.fetch_limit {
                _ if shared.rules.raft.fetch_snapshot_limit == FetchSnapshotLimit::Unlimited => {
                    i32::MAX
                }
                FetchLimit::EightMebibytes => FIXED_MAX_FETCH_BYTES,
                FetchLimit::Configured => shared.config.fetch_snapshot_max_bytes,
            },
            current_leader_epoch: self.epoch,
            snapshot_id: download.id(),
            position: download.size() as i64,
        })
    }

    fn build_update_voter(&self, shared: &Shared) -> Request {
        let local = shared.local_voter_node();
        Request::UpdateRaftVoter(UpdateRaftVoterRequest {
            cluster_id: Some(shared.config.cluster_id.clone()),
            current_leader_epoch: self.epoch,
            voter_id: local.voter_key.id.0,
            voter_directory_id: local.voter_key.directory_id_or_zero(),
            listeners: local.listeners,
            kraft_version_feature: local.supported_kraft_version,
        })
    }
}

impl Shared {
    fn should_auto_join(&self) -> bool {
        self.rules.raft.auto_join == AutoJoin::Configurable
            && self.config.auto_join == AutoJoinSetting::Enabled
            && self.config.voter_ability == VoterAbility::CanBecomeVoter
            && is_reconfig_supported(self.partition.last_kraft_version())
    }

    pub(super) fn build_fetch_request(&self, state: &dyn EpochState) -> Result<Request, RaftFault> {
        let end = self.end_of_log()?;
        // In newer releases, the request carries the high watermark, so that the leader can respond as soon as it advances.
        let high_watermark = match self.rules.raft.high_watermark_news {
            HighWatermarkPropagation::Pushed => state.high_watermark().unwrap_or(-1),
            HighWatermarkPropagation::WithNextData => i64::MAX,
        };
        let local = self.local_key();
        Ok(Request::Fetch(FetchRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            replica_id: local.id.0,
            replica_directory_id: local.directory_id_or_zero(),
            max_wait_ms: self.rules.max_fetch_wait_ms,
            max_bytes: match self.rules.raft.fetch_limit {
                FetchLimit::EightMebibytes => FIXED_MAX_FETCH_BYTES,
                FetchLimit::Configured => self.config.fetch_max_bytes,
            },
            current_leader_epoch: state.epoch(),
            fetch_offset: end.offset,
            last_fetched_epoch: end.epoch,
            high_watermark,
        }))
    }

    fn build_add_voter(&self) -> Request {
        let local = self.local_voter_node();
        Request::AddRaftVoter(AddRaftVoterRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            timeout_ms: self.config.request_timeout_ms,
            voter_id: local.voter_key.id.0,
            voter_directory_id: local.voter_key.directory_id_or_zero(),
            listeners: local.listeners,
            ack_when_committed: false,
        })
    }

    fn build_remove_voter(&self, old_voter: ReplicaKey) -> Request {
        Request::RemoveRaftVoter(RemoveRaftVoterRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            voter_id: old_voter.id.0,
            voter_directory_id: old_voter.directory_id_or_zero(),
        })
    }
}
