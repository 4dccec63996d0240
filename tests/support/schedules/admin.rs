//! Generates valid and invalid admin requests for topics, configs, ACLs, credentials and quotas.

use serde_json::{Value, json};

use super::Generator;
use super::brokers::BROKERS;

/// A config key with its common values and its edge-case values.
type ConfigKey = (
    &'static str,
    &'static [&'static str],
    &'static [&'static str],
);

#[rustfmt::skip]
const TOPIC_KEYS: [ConfigKey; 13] = [
    ("cleanup.policy", &["compact", "delete", "compact,delete"], &["", "keep", "delete,delete", "compact,", ",", " compact", ",delete"]),
    ("cleanup.policy", &["compact", "delete"], &["compact, delete"]),
    ("leader.replication.throttled.replicas", &["0:11", "0:11,1:12", "1:12"], &["*", "", "x", "0:11,,2:13"]),
    ("retention.ms", &["1000", "-1"], &["soon", "-2", " 5 ", ""]),
    ("min.insync.replicas", &["1", "2"], &["0"]),
    ("unclean.leader.election.enable", &["true", "false"], &["TRUE", "yes"]),
    ("segment.bytes", &["2000000"], &["1000", "13"]),
    ("min.compaction.lag.ms", &["10", "1000"], &["-1"]),
    ("max.compaction.lag.ms", &["100", "5000"], &["0"]),
    ("compression.type", &["zstd", "producer"], &["ZSTD"]),
    ("message.timestamp.difference.max.ms", &["1000"], &["-1"]),
    ("internal.segment.bytes", &["1000"], &["x"]),
    ("remote.storage.enable", &["false"], &["true"]),
];

#[rustfmt::skip]
const BROKER_KEYS: [ConfigKey; 10] = [
    ("log.cleanup.policy", &["compact", "delete"], &["", "a,,b", "x,"]),
    ("metric.reporters", &["a.B", "a.B,c.D"], &[","]),
    ("ssl.cipher.suites", &["A", "B,A"], &[" A"]),
    ("listeners", &["SSL://:9093"], &["PLAINTEXT://:9092"]),
    ("log.dirs", &["/a", "/b"], &[""]),
    ("cordoned.log.dirs", &[""], &["/a"]),
    ("min.insync.replicas", &["1", "2"], &["3"]),
    ("log.retention.ms", &["1000"], &["-1"]),
    ("log.cleaner.threads", &["2"], &["x"]),
    ("listener.name.a.ssl.key.password", &["example"], &[""]),
];

/// ACL hosts, mostly valid or malformed CIDR ranges. None of them triggers a DNS lookup.
const HOSTS: [&str; 14] = [
    "",
    "10.0.0.0/8",
    "10.0.0.1/32",
    "010.0.0.0/08",
    "10.0.0.0/33",
    "10.0.0/8",
    "256.0.0.0/8",
    "10.0.0.0/",
    "2001:db8::/32",
    "::1/129",
    "::ffff:10.0.0.1/120",
    "1::2::3/8",
    "a/b",
    "not a host",
];

impl Generator {
    /// Sends a few requests, usually to the active controller. Without an active controller, it usually just waits for one.
    pub(super) fn send_admin_requests(&mut self) {
        if self.view.active_controllers().is_empty() && !self.rng.chance(1, 5) {
            return self.execute(
                json!({ "cmd": "run", "ms": 4000, "step": 100, "until": { "active": true } }),
            );
        }
        let Some(node) = self.pick_controller() else {
            return self.start_stopped_node();
        };
        self.register_or_heartbeat_brokers(node);
        for _ in 0..=self.rng.below(6) {
            let (op, mut request) = match self.rng.below(100) {
                0..17 => (
                    "createTopics",
                    json!({ "topics": self.list_of(2, Self::configured_topic) }),
                ),
                17..30 => (
                    "createPartitions",
                    json!({ "topics": self.list_of(2, Self::new_partitions) }),
                ),
                30..52 => (
                    "incrementalAlterConfigs",
                    json!({ "resources": self.list_of(2, Self::config_resource) }),
                ),
                52..64 => (
                    "createAcls",
                    json!({ "creations": self.list_of(6, Self::acl) }),
                ),
                64..72 => (
                    "deleteAcls",
                    json!({ "filters": self.list_of(2, Self::acl_filter) }),
                ),
                72..84 => ("alterUserScramCredentials", self.scram_request()),
                84..96 => (
                    "alterClientQuotas",
                    json!({ "entries": self.list_of(3, Self::quota_entry) }),
                ),
                _ => {
                    // Reassign a partition, to produce topics whose partitions have different replication factors.
                    let command = self.reassignment_request();
                    self.send_to_controller(node, command);
                    continue;
                }
            };
            // Request types without these fields ignore them.
            request["timeoutMs"] = 1000.into();
            request["validateOnly"] = self.rng.chance(1, 10).into();
            self.send_to_controller(node, json!({ "op": op, "request": request }));
        }
    }

    fn register_or_heartbeat_brokers(&mut self, node: i32) {
        for id in BROKERS {
            let command = match self.view.broker_epochs.get(&id).copied() {
                None if self.rng.chance(3, 4) => json!({ "op": "registerBroker", "id": id }),
                Some(epoch) if self.rng.chance(1, 2) => json!({
                    "op": "heartbeat", "id": id, "epoch": epoch, "offset": 100_000,
                    "fence": self.rng.chance(1, 10), "shutdown": self.rng.chance(1, 40),
                }),
                _ => continue,
            };
            self.send_to_controller(node, command);
        }
    }

    /// Generates a JSON array of up to `max_len` items, which is rarely empty.
    fn list_of(&mut self, max_len: u64, item: impl Fn(&mut Self) -> Value) -> Value {
        let count = if self.rng.chance(1, 25) {
            0
        } else {
            1 + self.rng.below(max_len)
        };
        (0..count).map(|_| item(self)).collect()
    }

    /// Picks from `usual`, or from `unusual` one time in eight.
    fn pick_biased<T: Copy>(&mut self, usual: &[T], unusual: &[T]) -> T {
        let items = if self.rng.chance(1, 8) {
            unusual
        } else {
            usual
        };
        self.one_of(items)
    }

    /// Picks a topic name, usually of an existing topic.
    fn pick_topic_name(&mut self) -> String {
        let topic_names: Vec<String> = self.view.topics.keys().cloned().collect();
        match self.rng.pick(&topic_names).cloned() {
            Some(name) if self.rng.chance(7, 8) => name,
            _ => self.one_of(&["a", "", "no such name"]).to_owned(),
        }
    }

    /// Picks a replica assignment, usually of `replication_factor` distinct brokers.
    fn replica_assignment(&mut self, replication_factor: usize) -> Vec<i32> {
        match self.rng.below(30) {
            0 => self.random_replicas(),
            1 => self.one_of(&[&[][..], &[99], &[11, 11]]).to_vec(),
            _ => {
                let mut brokers = BROKERS.to_vec();
                self.rng.shuffle(&mut brokers);
                brokers[..replication_factor].to_vec()
            }
        }
    }

    fn random_config(&mut self, keys: &[ConfigKey]) -> Value {
        let (name, usual, unusual) = self.one_of(keys);
        let value = self.pick_biased(usual, unusual);
        match self.rng.below(60) {
            0 => json!({ "name": name, "value": null }),
            1 => json!({ "name": "no.such.config", "value": value }),
            _ => json!({ "name": name, "value": value }),
        }
    }

    fn configured_topic(&mut self) -> Value {
        let name = match self.rng.below(20) {
            0 => self.pick_topic_name(),
            1..8 => self.random_topic_name().to_owned(),
            _ => format!("t{}", self.rng.below(100)),
        };
        let configs: Value = (0..self.rng.below(4))
            .map(|_| self.random_config(&TOPIC_KEYS))
            .collect();
        let (mut partitions, mut replication_factor) = (
            self.pick_biased(&[1, 2, 3, 5, -1], &[0, -2, 10_001]),
            self.pick_biased(&[1, 2, 2, -1], &[0, 3, 5]),
        );
        let mut assignments = Vec::new();
        if self.rng.chance(1, 2) {
            let replica_count = self.one_of(&[1, 2, 2, 3]);
            for index in 0..=self.rng.below(3) as i32 {
                let index = self.pick_biased(&[index], &[index, 0, -1, 7]);
                assignments
                    .push(json!({ "partitionIndex": index, "brokerIds": self.replica_assignment(replica_count) }));
            }
            self.rng.shuffle(&mut assignments);
            (partitions, replication_factor) =
                self.pick_biased(&[(-1, -1)], &[(partitions, -1), (-1, replication_factor)]);
        }
        json!({
            "name": name, "numPartitions": partitions, "replicationFactor": replication_factor,
            "assignments": assignments, "configs": configs,
        })
    }

    fn new_partitions(&mut self) -> Value {
        let count = self.pick_biased(&[2, 3, 4, 4, 5, 6, 9], &[0, -1, 1, 20]);
        let assignments = if self.rng.chance(1, 2) {
            let replica_count = self.one_of(&[1, 2, 2]);
            self.list_of(
                2,
                |generator| json!({ "brokerIds": generator.replica_assignment(replica_count) }),
            )
        } else {
            Value::Null
        };
        json!({ "name": self.pick_topic_name(), "count": count, "assignments": assignments })
    }

    fn config_resource(&mut self) -> Value {
        // The resource types are 0 (unknown), 2 (topic), 4 (broker) and 8 (broker logger).
        let (resource_type, name, keys) = match self.rng.below(30) {
            0 => (self.one_of(&[0, 8]), "11".to_owned(), &BROKER_KEYS[..]),
            1..12 => (
                4,
                self.pick_biased(&["", "", "11", "1"], &["99", "-1", "x"])
                    .to_owned(),
                &BROKER_KEYS[..],
            ),
            _ => (2, self.pick_topic_name(), &TOPIC_KEYS[..]),
        };
        let configs = self.list_of(3, |generator| {
            let operation = generator.one_of(&[0, 0, 0, 1, 1, 2, 2, 3]);
            // APPEND (2) and SUBTRACT (3) need list-valued keys, which come first in both tables.
            let list_key_count = if resource_type == 2 { 3 } else { 6 };
            let keys = if operation >= 2 {
                generator.pick_biased(&[&keys[..list_key_count]], &[keys])
            } else {
                keys
            };
            let mut config = generator.random_config(keys);
            config["configOperation"] = operation.into();
            config
        });
        json!({ "resourceType": resource_type, "resourceName": name, "configs": configs })
    }

    fn pick_enum_code(&mut self, valid: &[i8]) -> i8 {
        if self.rng.chance(1, 50) {
            self.one_of(&[0, 0, 1, 2, 99, -1])
        } else {
            self.one_of(valid)
        }
    }

    fn acl(&mut self) -> Value {
        let host = if self.rng.chance(1, 4) {
            self.one_of(&HOSTS)
        } else {
            self.one_of(&["*", "10.0.0.1"])
        };
        json!({
            "resourceType": self.pick_enum_code(&[2, 2, 2, 3, 4, 7]),
            "resourceName": self.pick_biased(&["a", "ab", "b", "*"], &["", "kafka-cluster"]),
            "resourcePatternType": self.pick_enum_code(&[3, 3, 4]),
            "principal": self.pick_biased(&["User:alice", "User:bob"], &["alice", "", ":", "User:*"]),
            "host": host,
            "operation": self.pick_enum_code(&[2, 3, 3, 3, 4, 14, 15]),
            "permissionType": self.pick_enum_code(&[3, 3, 3, 2]),
        })
    }

    fn acl_filter(&mut self) -> Value {
        json!({
            "resourceTypeFilter": self.pick_enum_code(&[1, 1, 2]),
            "resourceNameFilter": self.one_of(&[None, None, Some("a"), Some("abc"), Some("*")]),
            "patternTypeFilter": self.pick_enum_code(&[1, 1, 2, 2, 3, 4]),
            "principalFilter": self.one_of(&[None, None, Some("User:alice")]),
            "hostFilter": self.pick_biased(&[None], &[Some("*"), Some("10.0.0.1")]),
            "operation": self.pick_enum_code(&[1, 1, 1, 1, 3, 2, 15]),
            "permissionType": self.pick_enum_code(&[1, 1, 1, 3, 2]),
        })
    }

    fn credential(&mut self) -> Value {
        json!({
            "name": self.pick_biased(&["alice", "bob", "carol", "dave", "erin"], &["", "zoë", "Aa", "BB"]),
            "mechanism": self.pick_biased(&[1, 2], &[0, 3, 1]),
        })
    }

    fn scram_request(&mut self) -> Value {
        let deletions: Value = (0..self.rng.below(3)).map(|_| self.credential()).collect();
        let upsertions = self.list_of(3, |generator| {
            let mut upsertion = generator.credential();
            upsertion["iterations"] = generator
                .pick_biased(&[4096, 8192, 16_384], &[4095, 16_385, -1])
                .into();
            upsertion["salt"] = generator
                .pick_biased(&["c2FsdA==", "cGVwcGVy"], &[""])
                .into();
            upsertion["saltedPassword"] = generator
                .pick_biased(&["ZXhhbXBsZQ==", "b3RoZXI="], &[""])
                .into();
            upsertion
        });
        json!({ "deletions": deletions, "upsertions": upsertions })
    }

    fn quota_entry(&mut self) -> Value {
        let entity_types = self.pick_biased::<&[&str]>(
            &[
                &["user"],
                &["client-id"],
                &["user", "client-id"],
                &["client-id", "user"],
                &["ip"],
            ],
            &[&[], &["ip", "user"], &["group"], &["user", "user"]],
        );
        let entity = entity_types.iter().map(|entity_type| {
            let name = match *entity_type {
                // Java rejects `1::2::3` without a DNS lookup.
                "ip" => self.pick_biased(
                    &[None, Some("10.0.0.1"), Some("::1")],
                    &[Some("1::2::3"), Some("")],
                ),
                _ => self.pick_biased(
                    &[None, Some("alice"), Some("alice")],
                    &[Some(""), Some("bob")],
                ),
            };
            json!({ "entityType": entity_type, "entityName": name })
        });
        let entity: Value = entity.collect();
        let client_quotas = [
            "producer_byte_rate",
            "consumer_byte_rate",
            "request_percentage",
            "controller_mutation_rate",
        ];
        let ip_quotas = ["connection_creation_rate"];
        let (max_len, usual, unusual) = if entity_types == ["ip"] {
            (1, &ip_quotas[..], &client_quotas[..])
        } else {
            (3, &client_quotas[..], &ip_quotas[..])
        };
        let ops = self.list_of(max_len, |generator| {
            json!({
                "key": generator.pick_biased(usual, &[usual[0], unusual[0], "no_such_quota"]),
                "value": generator.pick_biased(&[10.0, 1024.0], &[0.0, -1.0, 0.5, 1.000_000_1, 3e9, 1e19]),
                "remove": generator.rng.chance(1, 3),
            })
        });
        json!({ "entity": entity, "ops": ops })
    }
}
