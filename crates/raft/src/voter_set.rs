use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use determinism::java::{HashTable, hash_all, hash_string, sort_as_immutable_set};
use records::{NodeId, ReplicaKey};
use releases::raft::SetOrder;

use crate::{Address, Endpoints, ListenerName, SupportedVersionRange};

/// One voter, with its addresses and its supported levels of kraft.version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterNode {
    /// Node id and, in a dynamic quorum, directory id.
    pub voter_key: ReplicaKey,
    /// The voter's controller listeners.
    pub listeners: Endpoints,
    pub supported_kraft_version: SupportedVersionRange,
}

impl VoterNode {
    /// Kafka's `VoterNode.hashCode()`, which determines the iteration order of its hash tables of voters.
    fn hash_code(&self) -> i32 {
        let range = self.supported_kraft_version;
        let range = [
            hash_string("min_version"),
            range.min.into(),
            hash_string("max_version"),
            range.max.into(),
        ];
        hash_all([
            self.voter_key.hash_code(),
            self.listeners.hash_code(),
            hash_all(range),
        ])
    }

    /// Whether a replica is this voter. A voter without a directory id matches every directory of its node.
    pub fn is_voter(&self, key: ReplicaKey) -> bool {
        matches_key(self.voter_key, key)
    }
}

/// Whether `known` stands for the replica `key`. Without a directory id, it stands for every replica of its node.
pub(crate) fn matches_key(known: ReplicaKey, key: ReplicaKey) -> bool {
    known.id == key.id && (known.directory_id.is_none() || known.directory_id == key.directory_id)
}

/// A set of voters. A clone is cheap, because it shares the data.
///
/// Source: `4.4:raft/…/VoterSet.java`.
#[derive(Clone, Debug, Default)]
pub struct VoterSet {
    voters: Arc<BTreeMap<NodeId, VoterNode>>,
    /// The ids in the iteration order of Kafka's hash table. Kafka serializes and contacts the voters in this order.
    order: Arc<[NodeId]>,
}

impl PartialEq for VoterSet {
    fn eq(&self, other: &Self) -> bool {
        self.voters == other.voters
    }
}

impl Eq for VoterSet {}

impl VoterSet {
    /// An empty set: a dynamic quorum whose voters are not known yet.
    pub fn empty() -> Self {
        VoterSet::default()
    }

    /// Static voters, as in `controller.quorum.voters`. They have no directory ids, and support only kraft.version 0.
    pub fn from_addresses<'a>(
        listener: &ListenerName,
        voters: impl IntoIterator<Item = &'a (NodeId, Address)>,
    ) -> Self {
        let nodes = voters.into_iter().map(|(id, address)| VoterNode {
            voter_key: ReplicaKey::of_node(*id),
            listeners: Endpoints::new([(listener.clone(), address.clone())]),
            supported_kraft_version: SupportedVersionRange::default(),
        });
        VoterSet::in_table_order(HashTable::new(), nodes)
    }

    /// Creates the set from the entries of a VOTERS record.
    pub fn from_record(nodes: impl IntoIterator<Item = VoterNode>) -> Self {
        let nodes: Vec<VoterNode> = nodes.into_iter().collect();
        VoterSet::in_table_order(HashTable::with_capacity(nodes.len()), nodes)
    }

    /// Creates a set with the iteration order that results from inserting `nodes` into `table`.
    fn in_table_order(table: HashTable, nodes: impl IntoIterator<Item = VoterNode>) -> Self {
        let (mut voters, mut order) = (BTreeMap::new(), Vec::new());
        for node in nodes {
            let id = node.voter_key.id;
            if voters.insert(id, node).is_none() {
                order.push(id);
            }
        }
        table.sort(&mut order, |id| id.0);
        VoterSet {
            voters: Arc::new(voters),
            order: order.into(),
        }
    }

    /// A copy in which `node` is inserted or replaced.
    fn with_voter(&self, node: VoterNode) -> Self {
        let nodes = self.in_map_order().cloned().chain([node]);
        VoterSet::in_table_order(HashTable::copy_of_map(self.len()), nodes)
    }

    fn without_voter(&self, id: NodeId) -> Self {
        let mut copy = VoterSet::in_table_order(
            HashTable::copy_of_map(self.len()),
            self.in_map_order().cloned(),
        );
        Arc::make_mut(&mut copy.voters).remove(&id);
        copy.order = copy
            .order
            .iter()
            .copied()
            .filter(|other| *other != id)
            .collect();
        copy
    }

    /// The voter with this id.
    pub fn voter(&self, id: NodeId) -> Option<&VoterNode> {
        self.voters.get(&id)
    }

    /// A voter's address for `listener`; `None` if the node is not a voter or lacks this listener.
    pub fn address(&self, id: NodeId, listener: &ListenerName) -> Option<&Address> {
        self.voter(id)?.listeners.address(listener)
    }

    /// All endpoints of a voter; empty if the node is not a voter.
    pub fn listeners(&self, id: NodeId) -> Endpoints {
        self.voter(id)
            .map_or_default(|voter| voter.listeners.clone())
    }

    /// Whether this replica is a voter.
    pub fn is_voter(&self, key: ReplicaKey) -> bool {
        self.voter(key.id).is_some_and(|voter| voter.is_voter(key))
    }

    /// Whether this replica is the only voter.
    pub fn is_only_voter(&self, key: ReplicaKey) -> bool {
        self.voters.len() == 1 && self.is_voter(key)
    }

    /// Whether `node` is a voter and differs from its entry in the set.
    pub fn voter_node_needs_update(&self, node: &VoterNode) -> bool {
        self.voter(node.voter_key.id)
            .is_some_and(|entry| entry.is_voter(node.voter_key) && entry != node)
    }

    pub fn len(&self) -> usize {
        self.voters.len()
    }

    pub fn is_empty(&self) -> bool {
        self.voters.is_empty()
    }

    /// Iterates over the voters in ascending order of their ids.
    pub fn iter(&self) -> impl Iterator<Item = &VoterNode> {
        self.voters.values()
    }

    /// The ids of the voters in ascending order.
    pub fn voter_ids(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.voters.keys().copied()
    }

    /// The replica keys, in ascending order of their ids.
    pub fn voter_keys(&self) -> impl Iterator<Item = ReplicaKey> + '_ {
        self.iter().map(|voter| voter.voter_key)
    }

    /// Iterates over the voters in the order of Kafka's `HashMap`, which is also the order in a VOTERS record.
    pub fn in_map_order(&self) -> impl Iterator<Item = &VoterNode> {
        self.order.iter().filter_map(|id| self.voters.get(id))
    }

    /// The replica keys in the iteration order of Kafka's set.
    pub(crate) fn keys_in_set_order(&self, order: SetOrder) -> Vec<ReplicaKey> {
        let mut keys: Vec<ReplicaKey> = self.in_map_order().map(|node| node.voter_key).collect();
        HashTable::new().sort(&mut keys, ReplicaKey::hash_code);
        if order == SetOrder::OfImmutableSet {
            sort_as_immutable_set(&mut keys, ReplicaKey::hash_code);
        }
        keys
    }

    /// The voters in the iteration order of a Java `HashSet` of them.
    pub(crate) fn nodes_in_set_order(&self) -> Vec<&VoterNode> {
        // The leader asks at every append, and a hash reads all endpoints.
        let hashed = self.in_map_order().map(|node| (node.hash_code(), node));
        let mut nodes: Vec<(i32, &VoterNode)> = hashed.collect();
        HashTable::copy_of_collection(nodes.len()).sort(&mut nodes, |(hash, _)| *hash);
        nodes.into_iter().map(|(_, node)| node).collect()
    }

    /// Whether at most one voter of each set is missing in the other. Every majority of one set then has a voter in
    /// common with every majority of the other.
    ///
    /// Source: `hasOverlappingMajority` in `4.4:raft/…/VoterSet.java`.
    pub(crate) fn has_overlapping_majority(&self, other: &VoterSet) -> bool {
        let missing_count = |from: &VoterSet, set: &VoterSet| {
            let keys = set.iter().filter(|node| !from.is_voter(node.voter_key));
            keys.count()
        };
        missing_count(self, other) <= 1 && missing_count(other, self) <= 1
    }

    /// A copy with one more voter; `None` if its id is already in the set.
    pub fn add_voter(&self, voter: VoterNode) -> Option<VoterSet> {
        let is_new = self.voter(voter.voter_key.id).is_none();
        is_new.then(|| self.with_voter(voter))
    }

    /// A copy without this voter; `None` if it is not in the set, or is the last voter.
    pub fn remove_voter(&self, key: ReplicaKey) -> Option<VoterSet> {
        let entry = self.voter(key.id)?;
        (entry.voter_key == key && self.len() > 1).then(|| self.without_voter(key.id))
    }

    /// A copy with a new entry for this voter; `None` if it is not in the set.
    pub fn update_voter(&self, voter: VoterNode) -> Option<VoterSet> {
        self.is_voter(voter.voter_key)
            .then(|| self.with_voter(voter))
    }

    /// Like [`VoterSet::update_voter`], but the directory id may differ.
    pub fn update_voter_ignoring_directory_id(&self, voter: VoterNode) -> Option<VoterSet> {
        let is_known = self.voter(voter.voter_key.id).is_some();
        is_known.then(|| self.with_voter(voter))
    }

    /// Whether every voter supports this level of kraft.version.
    pub fn supports_version(&self, kraft_version: i16) -> bool {
        self.iter()
            .all(|voter| voter.supported_kraft_version.contains(kraft_version))
    }
}

impl fmt::Display for VoterSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let keys: Vec<String> = self.voter_keys().map(|key| key.to_string()).collect();
        write!(f, "{{{}}}", keys.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use records::Uuid;

    use super::*;

    fn node(id: i32, directory: u8) -> VoterNode {
        VoterNode {
            voter_key: ReplicaKey::new(NodeId(id), Uuid::from_bytes([directory; 16])),
            listeners: Endpoints::new([(
                ListenerName::normalised("controller"),
                Address::new("localhost", 9000 + id as u16),
            )]),
            supported_kraft_version: SupportedVersionRange { min: 0, max: 1 },
        }
    }

    #[test]
    fn add_remove_and_update_check_their_preconditions() {
        let voters = VoterSet::from_record([node(1, 1), node(2, 2), node(3, 3)]);
        assert!(voters.add_voter(node(3, 9)).is_none());
        let expanded_set = voters.add_voter(node(4, 4)).expect("4 is new");
        assert!(expanded_set.remove_voter(node(2, 9).voter_key).is_none());
        let restored = expanded_set
            .remove_voter(node(4, 4).voter_key)
            .expect("4 is a voter");
        assert_eq!(restored, voters);
        assert!(
            VoterSet::from_record([node(1, 1)])
                .remove_voter(node(1, 1).voter_key)
                .is_none()
        );
        assert!(voters.update_voter(node(2, 8)).is_none());
        assert!(
            voters
                .update_voter_ignoring_directory_id(node(2, 8))
                .is_some()
        );
    }

    #[test]
    fn a_static_voter_matches_any_directory_id() {
        let listener = ListenerName::normalised("CONTROLLER");
        let voters = VoterSet::from_addresses(&listener, &[(NodeId(1), Address::new("a", 1))]);
        assert!(voters.is_only_voter(node(1, 5).voter_key));
        assert!(!voters.is_voter(node(2, 5).voter_key));
        assert!(!voters.supports_version(1));
    }
}
