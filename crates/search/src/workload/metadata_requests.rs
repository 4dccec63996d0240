//! Generates requests about brokers, partitions, configs and security. Most are valid for the leader's current metadata image.

use determinism::Rng;
use image::MetadataImage;
use quorum_controller::request::{
    Acl, ConfigChange, ConfigOperation, ConfigResource, ElectionKind, RequestedBrokerState,
    ResourceKind,
};
use records::NodeId;
use records::metadata::PartitionRecord;
use scenario::Spanned;
use scenario::action::{ClientAction, MetadataRequest, WrongEpoch};
use strum::VariantArray;

use crate::workload::{Draw, random_execution};

/// A small set of topic names, so that requests interact. Two of the names collide in metrics, and two are illegal.
pub(crate) const TOPICS: [&str; 8] = ["a", "a", "b", "b", "c.d", "c_d", "..", "e!"];
pub const BROKERS: [NodeId; 4] = [NodeId(101), NodeId(102), NodeId(103), NodeId(104)];
const UNKNOWN_BROKER: NodeId = NodeId(109);
/// Config keys with candidate values. The last value in each list is invalid, and the last key does not exist.
const TOPIC_CONFIGS: [(&str, &[&str]); 10] = [
    ("min.insync.replicas", &["1", "2", "2", "3", "0"]),
    ("min.insync.replicas", &["1", "2", "3", "x"]),
    (
        "unclean.leader.election.enable",
        &["true", "TRUE", "false", "yes"],
    ),
    ("retention.ms", &["-1", "0", "1000", "-2"]),
    ("compression.type", &["lz4", "producer", "zip"]),
    ("compression.gzip.level", &["-1", "1", "9", "0"]),
    ("min.cleanable.dirty.ratio", &["0", "1", "1.5"]),
    (
        "cleanup.policy",
        &["compact", "delete", "compact,delete", "keep"],
    ),
    (
        "leader.replication.throttled.replicas",
        &["0:101", "0:101,1:102", "*", "0:", "0:x"],
    ),
    ("no.such.config", &["1"]),
];
/// Broker config keys with candidate values, which a controller does not validate.
const BROKER_CONFIGS: [(&str, &[&str]); 3] = [
    ("min.insync.replicas", &["1", "2", "3"]),
    ("unclean.leader.election.enable", &["true", "false"]),
    ("log.retention.ms", &["1000"]),
];
const HOSTS: [&str; 12] = [
    "*",
    "*",
    "*",
    "10.0.0.1",
    "10.0.0.0/32",
    "10.0.0.0/33",
    "10.0.0/8",
    "10.0.0.256/8",
    "2001:db8::/128",
    "2001:db8::/129",
    "x/8",
    "",
];
const QUOTAS: [&str; 5] = [
    "producer_byte_rate",
    "consumer_byte_rate",
    "request_percentage",
    "connection_creation_rate",
    "no_such_rate",
];

const MAX_INT: f64 = i32::MAX as f64;
const ABOVE_INT: f64 = 2_147_483_648.0;
const QUOTA_VALUES: [f64; 9] = [1.0, 1.0, 1024.0, 0.5, 0.0, -1.0, MAX_INT, ABOVE_INT, 1e19];

/// Generates random requests that fit the metadata in `image`.
pub struct MetadataRequests<'a> {
    pub rng: &'a mut Rng,
    pub image: &'a MetadataImage,
}

impl<'a> MetadataRequests<'a> {
    /// The number of request kinds. A kind is a number below this, which selects an arm of the `match` in [`Self::generate`].
    pub const KINDS: u64 = 16;
    /// The request kind that creates or deletes a topic.
    pub const TOPIC: u64 = 3;
    /// The kinds for a cluster that has broker processes: topics, new partitions, configs, ACLs, quotas, credentials and producer ids.
    pub const KINDS_WITH_BROKER_PROCESSES: [u64; 7] = [3, 4, 10, 11, 12, 13, 14];
    pub const PLAIN_HEARTBEAT: u64 = Self::KINDS - 1;

    /// A random request of this kind.
    pub fn generate(&mut self, kind: u64) -> ClientAction {
        ClientAction::Metadata(match kind {
            0 | 1 => return self.heartbeat(),
            2 => self.registration(),
            Self::TOPIC if self.rng.chance(1, 5) => {
                return ClientAction::DeleteTopic(Spanned::unspanned(self.topic()));
            }
            Self::TOPIC => self.create_topic(),
            4 => self.create_partitions(),
            5 | 6 => self.alter_partition(),
            7 => self.reassignment(),
            8 => {
                let (topic, partition, _) = self.partition();
                MetadataRequest::ElectLeader {
                    topic,
                    partition,
                    kind: self.pick(&[ElectionKind::Preferred, ElectionKind::Unclean]),
                }
            }
            9 => {
                let (topic, partition, record) = self.partition();
                let broker = self.replica(record);
                MetadataRequest::AssignDirectory {
                    topic,
                    partition,
                    broker,
                    directory: self.pick(&[1, 1, 2, 2, 3]),
                }
            }
            10 | 11 => self.alter_configs(),
            12 => self.acl(),
            13 => self.quota(),
            14 if self.rng.chance(1, 4) => MetadataRequest::AllocateProducerIds(self.broker()),
            14 => MetadataRequest::AlterCredential {
                user: self.one_of(&["alice", "alice", "bob", ""]),
                mechanism: self.pick(&[1, 2]),
                iterations: self.pick(&[
                    None,
                    None,
                    Some(4095),
                    Some(4096),
                    Some(16_384),
                    Some(16_385),
                ]),
            },
            _ => return ClientAction::BrokerHeartbeat(self.pick(&BROKERS)),
        })
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        self.rng.choose(choices)
    }

    fn one_of(&mut self, choices: &[&str]) -> String {
        self.pick(choices).to_owned()
    }

    fn broker(&mut self) -> NodeId {
        if self.rng.chance(1, 20) {
            UNKNOWN_BROKER
        } else {
            self.pick(&BROKERS)
        }
    }

    fn brokers(&mut self, count: usize) -> Vec<NodeId> {
        let mut choices = BROKERS.to_vec();
        let mut chosen: Vec<NodeId> = (0..count.clamp(1, choices.len()))
            .map(|_| choices.remove(self.rng.below(choices.len() as u64) as usize))
            .collect();
        if self.rng.chance(1, 10) {
            chosen.push(self.broker());
        }
        chosen
    }

    fn replica(&mut self, record: Option<&PartitionRecord>) -> NodeId {
        let replica = record
            .and_then(|partition| self.rng.pick(&partition.replicas))
            .filter(|_| self.rng.chance(9, 10));
        replica.map_or_else(|| self.broker(), |id| NodeId(*id))
    }

    fn topic(&mut self) -> String {
        self.partition().0
    }

    /// Picks a random `(topic, partition index, record)`. The record is `None` if the partition was not taken from the image.
    fn partition(&mut self) -> (String, i32, Option<&'a PartitionRecord>) {
        let mut choices = Vec::new();
        for topic in self.image.topics().iter() {
            choices.extend(topic.partitions().map(|record| (topic.name(), record)));
        }
        match self.rng.pick(&choices).filter(|_| self.rng.chance(14, 15)) {
            Some((name, partition)) => {
                ((*name).to_owned(), partition.partition_id, Some(partition))
            }
            None => (self.one_of(&TOPICS), self.pick(&[0, 9]), None),
        }
    }

    fn heartbeat(&mut self) -> ClientAction {
        let (broker, choice) = (self.broker(), self.rng.below(16));
        let requested_state = match choice {
            0..3 => RequestedBrokerState::Fence,
            3..8 => RequestedBrokerState::ShutDown,
            8 => RequestedBrokerState::FenceAndShutDown,
            _ => RequestedBrokerState::Serve,
        };
        let registration = self.image.cluster().broker(broker);
        let is_fenced = registration.is_some_and(|broker| broker.fenced);
        ClientAction::Metadata(MetadataRequest::Heartbeat {
            broker,
            requested_state,
            is_behind: choice == 9 || choice == 10 || (choice == 11 && is_fenced),
            is_stale: choice == 12,
            offline: (choice == 11 && !is_fenced).then(|| self.pick(&[1, 2])),
            cordoned: (choice > 12).then(|| (1..=self.pick(&[0, 0, 1, 2])).collect()),
        })
    }

    fn registration(&mut self) -> MetadataRequest {
        use scenario::action::Incarnation::{AfterCrash, AfterShutdown, Same};
        let broker = self.pick(&BROKERS);
        if self.rng.chance(1, 6) {
            return MetadataRequest::UnregisterBroker(broker);
        }
        let incarnation = self.pick(&[AfterCrash, AfterCrash, AfterShutdown, Same]);
        MetadataRequest::RegisterBroker {
            broker,
            directories: self.pick(&[0, 1, 1, 2, 2, 2]),
            incarnation,
        }
    }

    fn config(&mut self, choices: &[(&str, &[&str])]) -> (String, String) {
        let (key, values) = self.pick(choices);
        (key.to_owned(), self.one_of(values))
    }

    fn create_topic(&mut self) -> MetadataRequest {
        let (is_auto_assigned, factor) = (self.rng.chance(2, 3), self.pick(&[1, 2, 2, 3, 3, 3, 4]));
        let variant = self.rng.below(24);
        MetadataRequest::CreateTopic {
            name: self.one_of(&TOPICS),
            partitions: (is_auto_assigned || variant == 0).then(|| {
                if variant == 1 {
                    self.pick(&[0, 10_001])
                } else {
                    self.pick(&[1, 2, 3, 6])
                }
            }),
            replication_factor: is_auto_assigned.then(|| match variant {
                2 => self.pick(&[-2, 0, 5]),
                0..6 => -1,
                _ => factor as i32,
            }),
            assignments: if is_auto_assigned {
                Vec::new()
            } else {
                vec![self.brokers(factor)]
            },
            configs: (0..self.pick(&[0, 0, 1, 2]))
                .map(|_| self.config(&TOPIC_CONFIGS))
                .collect(),
            execution: random_execution(self.rng, 8),
        }
    }

    fn create_partitions(&mut self) -> MetadataRequest {
        let (topic, _, record) = self.partition();
        let image = self.image.topics().by_name(&topic);
        let current = image.map_or(0, |topic| topic.partitions().count() as i32);
        let increase = if current > 8 {
            0
        } else {
            self.pick(&[-1, 0, 1, 1, 2])
        };
        let assignment_count = self.pick(&[0, 0, 0, increase, increase, 1]);
        let assignments = (0..assignment_count)
            .map(|_| self.brokers(record.map_or(1, |partition| partition.replicas.len())))
            .collect();
        MetadataRequest::CreatePartitions {
            topic,
            count: current + increase,
            assignments,
            execution: random_execution(self.rng, 8),
        }
    }

    fn alter_partition(&mut self) -> MetadataRequest {
        let (topic, partition, record) = self.partition();
        let is_in_service = |id: &i32| {
            let broker = self.image.cluster().broker(NodeId(*id));
            broker.is_some_and(|broker| !broker.fenced && !broker.in_controlled_shutdown)
        };
        let chance_in_4 = self.rng.range(1, 4);
        let mut isr = Vec::new();
        if let Some(record) = record {
            for id in &record.replicas {
                if *id == record.leader || (is_in_service(id) && self.rng.chance(chance_in_4, 4)) {
                    isr.push(NodeId(*id));
                }
            }
        }
        let variant = self.rng.below(16);
        if variant == 0 {
            isr.clear();
        }
        if isr.is_empty() || variant == 1 {
            isr.push(self.replica(record));
        }
        MetadataRequest::AlterPartition {
            topic,
            partition,
            isr,
            is_recovering: variant == 2
                || (variant > 10
                    && record.is_some_and(|partition| partition.leader_recovery_state != 0)),
            sender: (variant == 3).then(|| self.replica(record)),
            wrong_epoch: (variant == 4 || variant == 5).then(|| self.pick(WrongEpoch::VARIANTS)),
        }
    }

    fn reassignment(&mut self) -> MetadataRequest {
        use quorum_controller::request::ReplicationFactorChange::{Allowed, Refused};
        let (topic, partition, record) = self.partition();
        let is_reassigning = record.is_some_and(|partition| {
            !partition.adding_replicas.is_empty() || !partition.removing_replicas.is_empty()
        });
        let count = self.pick(&[1, 2, 3, 3, 4]);
        let factor_change = self.pick(&[Allowed, Allowed, Refused]);
        let target = (!self.rng.chance(if is_reassigning { 6 } else { 1 }, 10))
            .then(|| (self.brokers(count), factor_change));
        MetadataRequest::Reassign {
            topic,
            partition,
            target,
        }
    }

    fn alter_configs(&mut self) -> MetadataRequest {
        use ConfigOperation::{Append, Delete, Set, Subtract};
        let (kind, name) = match self.rng.below(8) {
            0 => (ResourceKind::Broker, String::new()),
            1 => (ResourceKind::Broker, self.one_of(&["1", "2", "101", "109"])),
            _ => (ResourceKind::Topic, self.topic()),
        };
        let count = self.pick(&[1, 1, 2]);
        let change = |_| {
            let (key, value) = match kind {
                ResourceKind::Topic => self.config(&TOPIC_CONFIGS),
                _ => self.config(&BROKER_CONFIGS),
            };
            let is_list = key == "cleanup.policy" || key.ends_with("throttled.replicas");
            let operation = if is_list || self.rng.chance(1, 20) {
                self.pick(&[Set, Delete, Append, Append, Subtract])
            } else {
                self.pick(&[Set, Set, Set, Delete])
            };
            ConfigChange::new(key, operation, (operation != Delete).then_some(value))
        };
        let changes = (0..count).map(change).collect();
        MetadataRequest::AlterConfig {
            resource: ConfigResource { kind, name },
            changes,
            execution: random_execution(self.rng, 8),
        }
    }

    /// Creates or deletes ACLs. The numbers are Kafka's wire codes, in which 1 means `ANY`.
    fn acl(&mut self) -> MetadataRequest {
        let name = self.one_of(&["a", "a", "ab", "ab", "b", "*", ""]);
        let principal = self.one_of(&["User:alice", "User:alice", "User:alice", "User:bob", "bob"]);
        let resource = self.pick(&[2, 2, 2, 7]);
        let operation = self.pick(&[2, 3, 3, 15]);
        let permission = self.pick(&[2, 3, 3]);
        if self.rng.chance(2, 3) {
            return MetadataRequest::CreateAcl(Acl::new(
                (resource, name, self.pick(&[3, 4])),
                (principal, self.one_of(&HOSTS), operation, permission),
            ));
        }
        let [resource, operation, permission] =
            [resource, operation, permission].map(|code| self.pick(&[1, 1, code]));
        let [name, principal, host] = [(name, 3), (principal, 1), ("*".to_owned(), 1)]
            .map(|(text, chance_in_4)| self.rng.chance(chance_in_4, 4).then_some(text));
        MetadataRequest::DeleteAcls(Acl::new(
            (resource, name, self.pick(&[1, 2, 2, 3, 4])),
            (principal, host, operation, permission),
        ))
    }

    fn quota(&mut self) -> MetadataRequest {
        let key = self.one_of(&QUOTAS);
        let is_ip_quota = (key == "connection_creation_rate") == self.rng.chance(7, 8);
        let kinds: &[&str] = if is_ip_quota {
            self.pick(&[&["ip"][..], &["ip"], &["ip"], &["ip", "user"]])
        } else {
            self.pick(&[&["user"][..], &["user", "client-id"], &["client-id"]])
        };
        let entity_component = |kind: &&str| {
            let names: &[&str] = if *kind == "ip" {
                &["10.0.0.1", "10.0.0.1", "localhost", "nowhere"]
            } else {
                &["app", "app", "app", "app", ""]
            };
            let name = self.rng.chance(2, 3).then(|| self.one_of(names));
            ((*kind).to_owned(), name)
        };
        let entity = kinds.iter().map(entity_component).collect();
        let has_value = self.rng.chance(3, 4);
        let value = has_value.then(|| self.pick(&QUOTA_VALUES).into());
        MetadataRequest::AlterQuota {
            key,
            value,
            entity,
            execution: random_execution(self.rng, 8),
        }
    }
}
