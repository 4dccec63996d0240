use determinism::Draws;
use determinism::java::{HashTable, hash_string};
use records::NodeId;

use crate::message::Node;

/// The requests in flight: at most one for each node, with its timeout and the backoff after a failure.
///
/// Source: `4.4:raft/…/RequestManager.java`. The connections are in the order of Kafka's hash table. The order
/// matters, because some queries stop at the first matching connection, and remove only the expired connections before it.
#[derive(Clone, Debug)]
pub(crate) struct RequestManager {
    connections: Vec<Connection>,
    bootstrap_servers: Vec<Node>,
    retry_backoff_ms: i64,
    request_timeout_ms: i64,
    /// Maximum number of connections so far. It decides the number of buckets in Kafka's table.
    peak_connections: usize,
}

#[derive(Clone, Copy, Debug)]
struct Connection {
    node_id: i32,
    id_hash: i32,
    state: State,
    /// When the request times out, or the backoff ends.
    deadline_ms: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    AwaitingResponse { correlation_id: i32 },
    BackingOff,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SendResult {
    pub(crate) request_sent: bool,
    pub(crate) time_to_wait_ms: i64,
}

impl Connection {
    fn is_expired(&self, now_ms: i64) -> bool {
        now_ms >= self.deadline_ms
    }

    fn is_in_flight(&self, now_ms: i64) -> bool {
        self.state != State::BackingOff && !self.is_expired(now_ms)
    }
}

impl RequestManager {
    pub(crate) fn new(
        bootstrap_servers: Vec<Node>,
        retry_backoff_ms: i32,
        request_timeout_ms: i32,
    ) -> Self {
        RequestManager {
            connections: Vec::new(),
            bootstrap_servers,
            retry_backoff_ms: i64::from(retry_backoff_ms),
            request_timeout_ms: i64::from(request_timeout_ms),
            peak_connections: 0,
        }
    }

    fn connection(&self, node_id: i32) -> Option<&Connection> {
        self.connections
            .iter()
            .find(|connection| connection.node_id == node_id)
    }

    fn connection_mut(&mut self, node_id: i32) -> Option<&mut Connection> {
        self.connections
            .iter_mut()
            .find(|connection| connection.node_id == node_id)
    }

    /// Removes the connections whose timeout or backoff has expired, up to the first connection with a request in flight.
    fn remove_expired(&mut self, now_ms: i64) {
        let mut keep_rest = false;
        self.connections.retain(|connection| {
            keep_rest |= connection.is_in_flight(now_ms);
            keep_rest || !connection.is_expired(now_ms)
        });
    }

    /// Whether a request is in flight. As in Kafka, this query also removes expired connections.
    pub(crate) fn has_any_inflight_request(&mut self, now_ms: i64) -> bool {
        self.remove_expired(now_ms);
        self.connections
            .iter()
            .any(|connection| connection.is_in_flight(now_ms))
    }

    /// A bootstrap server that is ready for a request. The search begins at a random server. `None` while any request
    /// is in flight.
    pub(crate) fn find_ready_bootstrap_server(
        &mut self,
        now_ms: i64,
        draws: &mut Draws,
    ) -> Option<Node> {
        if self.has_any_inflight_request(now_ms) {
            return None;
        }
        let count = self.bootstrap_servers.len();
        let start = draws.next_int(count as i32) as usize;
        let index = (0..count).map(|i| (start + i) % count).find(|index| {
            let id = self.bootstrap_servers[*index].id;
            self.is_ready(id, now_ms)
        })?;
        Some(self.bootstrap_servers[index].clone())
    }

    /// The time until a bootstrap server is ready for a request, in ms.
    pub(crate) fn backoff_before_available_bootstrap_server(&mut self, now_ms: i64) -> i64 {
        let mut min_backoff_ms = self.retry_backoff_ms;
        self.remove_expired(now_ms);
        for connection in &self.connections {
            let remaining_ms = connection.deadline_ms - now_ms;
            if connection.is_in_flight(now_ms) {
                return remaining_ms;
            }
            min_backoff_ms = min_backoff_ms.min(remaining_ms);
        }
        let ids: Vec<i32> = self.bootstrap_servers.iter().map(|node| node.id).collect();
        if ids.into_iter().any(|id| self.is_ready(id, now_ms)) {
            0
        } else {
            min_backoff_ms
        }
    }

    /// The voter that an observer fetches from in Kafka 3.7: the last ready one in a round-robin scan from a random index. `None` while
    /// a request to any voter is in flight (`findReadyVoter` in `3.7:raft/…/RequestManager.java`).
    pub(crate) fn find_last_ready_voter(&self, now_ms: i64, draws: &mut Draws) -> Option<Node> {
        let count = self.bootstrap_servers.len();
        let start = draws.next_int(count as i32) as usize;
        let voters = (0..count).map(|i| &self.bootstrap_servers[(start + i) % count]);
        let is_in_flight = |node: &Node| self.remaining_request_time_ms(node.id, now_ms) > 0;
        if voters.clone().any(is_in_flight) {
            return None;
        }
        voters
            .rev()
            .find(|node| !self.is_backing_off(node.id, now_ms))
            .cloned()
    }

    /// The time until some voter has neither a backoff nor a request in flight. In Kafka 3.7, the bootstrap servers are the voters.
    pub(crate) fn until_any_voter_ready_ms(&self, now_ms: i64) -> i64 {
        let busy_ms = |node: &Node| {
            self.remaining_backoff_ms(node.id, now_ms)
                + self.remaining_request_time_ms(node.id, now_ms)
        };
        self.bootstrap_servers
            .iter()
            .map(busy_ms)
            .min()
            .unwrap_or(i64::MAX)
    }

    pub(crate) fn has_request_timed_out(&self, node: NodeId, now_ms: i64) -> bool {
        self.connection(node.0).is_some_and(|connection| {
            connection.state != State::BackingOff && connection.is_expired(now_ms)
        })
    }

    /// Whether a request can be sent to this node now. A connection whose backoff or request timeout has expired is removed.
    pub(crate) fn is_ready(&mut self, node_id: i32, now_ms: i64) -> bool {
        let ready = self
            .connection(node_id)
            .is_none_or(|connection| connection.is_expired(now_ms));
        if ready {
            self.reset(node_id);
        }
        ready
    }

    pub(crate) fn is_backing_off(&self, node_id: i32, now_ms: i64) -> bool {
        self.remaining_backoff_ms(node_id, now_ms) > 0
    }

    pub(crate) fn remaining_request_time_ms(&self, node_id: i32, now_ms: i64) -> i64 {
        match self.connection(node_id) {
            Some(connection) if connection.is_in_flight(now_ms) => connection.deadline_ms - now_ms,
            _ => 0,
        }
    }

    pub(crate) fn remaining_backoff_ms(&self, node_id: i32, now_ms: i64) -> i64 {
        match self.connection(node_id) {
            Some(connection) if connection.state == State::BackingOff => {
                (connection.deadline_ms - now_ms).max(0)
            }
            _ => 0,
        }
    }

    pub(crate) fn is_response_expected(&self, node_id: i32, correlation_id: i32) -> bool {
        self.connection(node_id).is_some_and(|connection| {
            connection.state == State::AwaitingResponse { correlation_id }
        })
    }

    pub(crate) fn on_response(
        &mut self,
        node_id: i32,
        correlation_id: i32,
        outcome: ResponseOutcome,
        now_ms: i64,
    ) {
        if !self.is_response_expected(node_id, correlation_id) {
            return;
        }
        match outcome {
            ResponseOutcome::Handled => self.reset(node_id),
            ResponseOutcome::Failed => {
                let deadline_ms = now_ms + self.retry_backoff_ms;
                if let Some(connection) = self.connection_mut(node_id) {
                    connection.deadline_ms = deadline_ms;
                    connection.state = State::BackingOff;
                }
            }
        }
    }

    pub(crate) fn on_request_sent(&mut self, node_id: i32, correlation_id: i32, now_ms: i64) {
        let connection = Connection {
            node_id,
            id_hash: hash_string(&node_id.to_string()),
            state: State::AwaitingResponse { correlation_id },
            deadline_ms: now_ms + self.request_timeout_ms,
        };
        if let Some(existing) = self.connection_mut(node_id) {
            *existing = connection;
            return;
        }
        self.connections.push(connection);
        self.peak_connections = self.peak_connections.max(self.connections.len());
        let table = HashTable::new().grown_to_fit(self.peak_connections);
        table.sort(&mut self.connections, |connection| connection.id_hash);
    }

    pub(crate) fn reset(&mut self, node_id: i32) {
        self.connections
            .retain(|connection| connection.node_id != node_id);
    }

    pub(crate) fn reset_all(&mut self) {
        self.connections.clear();
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResponseOutcome {
    /// The next request to the node can be sent immediately.
    Handled,
    /// The next request to the node must wait for the retry backoff.
    Failed,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Address;

    fn manager() -> RequestManager {
        let node = |id| Node {
            id,
            address: Address::new("h", 1),
        };
        RequestManager::new(vec![node(-2), node(-3)], 20, 2000)
    }

    #[test]
    fn one_request_per_node_until_response_timeout_or_backoff() {
        let mut manager = manager();
        manager.on_request_sent(1, 7, 100);
        assert!(!manager.is_ready(1, 2099));
        assert!(manager.is_response_expected(1, 7) && !manager.is_response_expected(1, 8));
        manager.on_response(1, 7, ResponseOutcome::Failed, 150);
        assert!(manager.is_backing_off(1, 169));
        assert_eq!(manager.remaining_backoff_ms(1, 160), 10);
        assert!(manager.is_ready(1, 170));
        manager.on_request_sent(1, 8, 200);
        assert_eq!(manager.remaining_request_time_ms(1, 300), 1900);
        assert!(manager.has_request_timed_out(NodeId(1), 2200));
        assert!(!manager.has_any_inflight_request(2200));
        assert!(manager.connection(1).is_none());
    }

    #[test]
    fn the_search_for_a_bootstrap_server_starts_at_random() {
        let mut manager = manager();
        let mut draws = Draws::from_java_seed(1);
        draws.override_next([1, 1]);
        let server = manager.find_ready_bootstrap_server(0, &mut draws);
        assert_eq!(server.map(|node| node.id), Some(-3));
        manager.on_request_sent(-3, 1, 0);
        assert_eq!(manager.find_ready_bootstrap_server(0, &mut draws), None);
        assert_eq!(manager.backoff_before_available_bootstrap_server(5), 1995);
        manager.on_response(-3, 1, ResponseOutcome::Failed, 10);
        let server = manager.find_ready_bootstrap_server(12, &mut draws);
        assert_eq!(server.map(|node| node.id), Some(-2));
    }
}
