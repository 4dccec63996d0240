use std::borrow::Cow;

use determinism::java::HashTable;
use records::{NodeId, ReplicaKey};
use releases::raft::{RequestOrder, RequestTracking};

use super::shared::{Cx, Shared};
use crate::RaftFault;
use crate::message::{Node, Outbound, Request};
use crate::request_manager::SendResult;
use crate::role::EpochState;

impl Shared {
    /// Sends a request, unless another request to this node is in flight, or the node is in its retry backoff.
    ///
    /// Source: `maybeSendRequest` in `4.4:raft/…/KafkaRaftClient.java`.
    pub(super) fn maybe_send_request<E>(
        &mut self,
        now_ms: i64,
        to: &Node,
        build: impl FnOnce(&Shared) -> Result<Request, E>,
    ) -> Result<SendResult, E> {
        if self.requests.is_backing_off(to.id, now_ms) {
            let time_to_wait_ms = self.requests.remaining_backoff_ms(to.id, now_ms);
            return Ok(SendResult {
                request_sent: false,
                time_to_wait_ms,
            });
        }
        let request_sent = self.requests.is_ready(to.id, now_ms);
        if request_sent {
            let correlation_id = self.next_correlation_id;
            self.next_correlation_id += 1;
            let request = build(self)?;
            self.requests.on_request_sent(to.id, correlation_id, now_ms);
            self.outbox.push_back(Outbound::Request {
                to: to.clone(),
                correlation_id,
                request,
            });
        }
        let time_to_wait_ms = match self.rules.raft.request_tracking {
            RequestTracking::PerVoter if request_sent => i64::MAX,
            RequestTracking::PerVoter | RequestTracking::Shared => {
                self.requests.remaining_request_time_ms(to.id, now_ms)
            }
        };
        Ok(SendResult {
            request_sent,
            time_to_wait_ms,
        })
    }

    /// Sends a request to each of these voters. Returns the shortest time to wait before a retry, in ms.
    pub(super) fn maybe_send_to_voters(
        &mut self,
        cx: &Cx<'_>,
        voters: &[ReplicaKey],
        build: impl Fn(&Shared, ReplicaKey) -> Result<Request, RaftFault>,
    ) -> Result<i64, RaftFault> {
        let mut min_wait_ms = i64::MAX;
        for voter in self.in_request_order(voters)?.iter() {
            let to = self.voter_node(voter.id)?;
            let result = self.maybe_send_request(cx.now_ms, &to, |shared| build(shared, *voter))?;
            min_wait_ms = min_wait_ms.min(result.time_to_wait_ms);
        }
        Ok(min_wait_ms)
    }

    /// Returns `voters` in Kafka's send order: the iteration order of a Java hash table of keys, ids or nodes, depending on the release.
    fn in_request_order<'v>(
        &self,
        voters: &'v [ReplicaKey],
    ) -> Result<Cow<'v, [ReplicaKey]>, RaftFault> {
        let order = self.rules.raft.request_order;
        if order == RequestOrder::ByKey {
            return Ok(Cow::Borrowed(voters));
        }
        let key_hashes = voters.iter().map(|key| {
            let node = self.voter_node(key.id)?;
            Ok((*key, node.hash_code(self.rules.raft.node_hash)))
        });
        let mut key_hashes = key_hashes.collect::<Result<Vec<_>, RaftFault>>()?;
        key_hashes.sort_unstable();
        HashTable::new().sort(&mut key_hashes, |(key, _)| key.id.0);
        if order == RequestOrder::ByNode {
            HashTable::new().sort(&mut key_hashes, |(_, hash)| *hash);
        }
        Ok(key_hashes.into_iter().map(|(key, _)| key).collect())
    }

    pub(super) fn voter_node(&self, id: NodeId) -> Result<Node, RaftFault> {
        let listener = &self.config.listener_name;
        match self.voters().address(id, listener) {
            Some(address) => Ok(Node {
                id: id.0,
                address: address.clone(),
            }),
            None => Err(RaftFault::illegal(format!(
                "unknown endpoint of voter {id} at listener {listener}"
            ))),
        }
    }

    /// Fetches from a bootstrap server to discover the leader. Returns the time to wait before the next attempt, in ms.
    pub(super) fn maybe_send_fetch_to_any_bootstrap(
        &mut self,
        now_ms: i64,
        state: &dyn EpochState,
    ) -> Result<i64, RaftFault> {
        let tracks_per_voter = self.rules.raft.request_tracking == RequestTracking::PerVoter;
        let ready_node = if tracks_per_voter {
            self.requests.find_last_ready_voter(now_ms, &mut self.draws)
        } else {
            self.requests
                .find_ready_bootstrap_server(now_ms, &mut self.draws)
        };
        match ready_node {
            Some(node) => {
                let result = self.maybe_send_request(now_ms, &node, |shared| {
                    shared.build_fetch_request(state)
                })?;
                Ok(result.time_to_wait_ms)
            }
            None if tracks_per_voter => Ok(self.requests.until_any_voter_ready_ms(now_ms)),
            None => Ok(self
                .requests
                .backoff_before_available_bootstrap_server(now_ms)),
        }
    }
}
