use super::request_context::RequestContext;
use crate::message::{
    DescribeQuorumPartitionResponse, DescribeQuorumResponse, Errors, ReplicaStateInfo,
    VoterListeners,
};
use crate::role::{EpochState, Leader, ReplicaState};

impl Leader {
    /// Returns the progress of the voters and observers, according to their fetches.
    pub(super) fn handle_describe_quorum(
        &mut self,
        context: &RequestContext,
        now_ms: i64,
    ) -> DescribeQuorumResponse {
        let local_id = self.local_id();
        let to_info = |state: &ReplicaState| {
            let timestamp = |ms| if state.key.id == local_id { now_ms } else { ms };
            let mut replica = state.key;
            if context.api_version < 2 {
                replica.directory_id = None;
            }
            ReplicaStateInfo {
                replica,
                log_end_offset: state.end_offset.unwrap_or(-1),
                last_fetch_timestamp: timestamp(state.last_fetch_ms),
                last_caught_up_timestamp: timestamp(state.last_caught_up_ms),
            }
        };
        let current_voters = self.voter_states().iter().map(to_info).collect();
        let observers = self.observer_states(now_ms).iter().map(to_info).collect();
        let partition = DescribeQuorumPartitionResponse {
            error_code: Errors::NONE,
            leader_id: local_id.0,
            leader_epoch: self.epoch(),
            high_watermark: self.high_watermark().unwrap_or(-1),
            current_voters,
            observers,
        };
        let nodes = self.voter_states().iter().map(|state| VoterListeners {
            node_id: state.key.id,
            listeners: state.listeners.clone(),
        });
        let nodes = if context.api_version >= 2 {
            nodes.collect()
        } else {
            Vec::new()
        };
        DescribeQuorumResponse {
            error_code: Errors::NONE,
            partition: Some(partition),
            nodes,
        }
    }
}
