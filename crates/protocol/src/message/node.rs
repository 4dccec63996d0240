use determinism::java::{hash_all, hash_bool, hash_string};
use releases::raft::NodeHash;

use crate::Address;

/// The receiver of a request. A bootstrap server with an unknown id has a negative id, counting down from −2.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Node {
    pub id: i32,
    pub address: Address,
}

impl Node {
    /// Java's `Node.hashCode()`, which decides the iteration order of Kafka's hash tables of nodes. `rule` selects the hashed
    /// fields, which depend on the Kafka release. The rack is always null (hashed as 0), and `isFenced` is always false.
    pub fn hash_code(&self, rule: NodeHash) -> i32 {
        let (host, port) = (hash_string(&self.address.host), self.address.port);
        let fields = [host, self.id, i32::from(port), 0];
        match rule {
            NodeHash::AddressAndId => hash_all(fields),
            NodeHash::WithFencing => hash_all(fields.into_iter().chain([hash_bool(false)])),
        }
    }
}

/// The endpoint of a leader in a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeEndpoint {
    pub node_id: i32,
    /// Address of the leader for the listener that received the request.
    pub address: Address,
}
