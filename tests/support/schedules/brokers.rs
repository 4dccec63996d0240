//! Generates random broker and admin requests to a controller.

use serde_json::{Value, json};

use super::Generator;

pub(super) const BROKERS: [i32; 4] = [11, 12, 13, 14];
const TOPICS: [&str; 5] = ["a", "b", "c.d", "c_d", "e"];

impl Generator {
    /// Sends one request, usually to the active controller.
    pub(super) fn send_broker_request(&mut self) {
        if self.view.active_controllers().is_empty() && !self.rng.chance(1, 20) {
            return;
        }
        let Some(node) = self.pick_controller() else {
            return;
        };
        let command = match self.rng.below(100) {
            0..12 => self.registration_request(),
            12..53 => self.heartbeat_request(),
            53..63 => self.new_topic(),
            63..71 => self.config_change(),
            71..74 => json!({ "op": "unregisterBroker", "id": self.random_broker() }),
            74..76 => self.feature_update(),
            76..78 => self.producer_id_allocation(),
            78..83 => self.election_request(),
            83..89 => self.alter_partition_request(),
            89..95 => self.reassignment_request(),
            95..98 => self.directory_assignment(),
            _ => {
                let all = self.profile.all_nodes();
                json!({ "op": "registerController", "id": self.pick(&all) })
            }
        };
        self.send_to_controller(node, command);
    }

    fn random_broker(&mut self) -> i32 {
        self.one_of(&BROKERS)
    }

    fn registration_request(&mut self) -> Value {
        let broker = self.random_broker();
        let mut command = json!({ "op": "registerBroker", "id": broker });
        if self.rng.chance(1, 3) {
            command["incarnation"] = (100 + self.rng.below(3)).into();
        }
        command
    }

    fn pick_broker_epoch(&mut self, broker: i32) -> i64 {
        let last_epoch = self.view.broker_epochs.get(&broker).copied();
        match last_epoch {
            Some(epoch) if !self.rng.chance(1, 20) => epoch,
            _ => self.rng.below(40) as i64,
        }
    }

    fn heartbeat_request(&mut self) -> Value {
        let broker_ids: Vec<i32> = self.view.broker_epochs.keys().copied().collect();
        let broker = self
            .pick(&broker_ids)
            .unwrap_or_else(|| self.random_broker());
        let metadata_offset = if self.rng.chance(9, 10) {
            100_000
        } else {
            self.rng.below(30)
        };
        let epoch = self.pick_broker_epoch(broker);
        let mut command =
            json!({ "op": "heartbeat", "id": broker, "epoch": epoch, "offset": metadata_offset });
        match self.rng.below(20) {
            0 => command["fence"] = true.into(),
            1 | 2 => command["shutdown"] = true.into(),
            3 => {
                command["fence"] = true.into();
                command["shutdown"] = true.into();
            }
            _ => {}
        }
        command
    }

    pub(super) fn random_topic_name(&mut self) -> &'static str {
        self.one_of(&TOPICS)
    }

    fn new_topic(&mut self) -> Value {
        let name = match self.rng.below(30) {
            0 => "",
            1 => "no such name",
            _ => self.random_topic_name(),
        };
        let partitions = self.pick(&[1, 1, 2, 3, 3, 5, 8, -1, 0]);
        let replicas = self.pick(&[1, 2, 2, 3, 3, 4, -1, 0]);
        json!({ "op": "createTopic", "name": name, "partitions": partitions, "replicas": replicas })
    }

    fn config_change(&mut self) -> Value {
        if self.rng.chance(1, 2) {
            let (key, value) = self.one_of(&[
                ("retention.ms", "1000"),
                ("retention.ms", "1000"),
                ("retention.ms", "soon"),
                ("min.insync.replicas", "1"),
                ("min.insync.replicas", "2"),
                ("min.insync.replicas", "0"),
                ("unclean.leader.election.enable", "true"),
                ("unclean.leader.election.enable", "false"),
                ("cleanup.policy", "compact,delete"),
                ("cleanup.policy", "keep"),
                ("segment.bytes", "1000"),
                ("no.such.thing", "1"),
            ]);
            return json!({ "op": "setConfig", "name": self.random_topic_name(), "set": { key: value } });
        }
        let name = self.pick(&["", "", "11", "12", "1", "2", "99", "-1", "x"]);
        let (key, value) = self.one_of(&[
            ("log.cleaner.threads", "2"),
            ("min.insync.replicas", "2"),
            ("min.insync.replicas", "1"),
            ("unclean.leader.election.enable", "true"),
            ("unclean.leader.election.enable", "false"),
            ("log.retention.hours", "3"),
        ]);
        json!({ "op": "setConfig", "resource": "BROKER", "name": name, "set": { key: value } })
    }

    fn feature_update(&mut self) -> Value {
        let (feature, level) = self.one_of(&[
            ("eligible.leader.replicas.version", 1),
            ("eligible.leader.replicas.version", 0),
            ("group.version", 0),
            ("transaction.version", 1),
            ("metadata.version", 21),
            ("metadata.version", 25),
        ]);
        let upgrade_type = self.pick(&[1, 1, 2, 3]);
        json!({ "op": "updateFeatures", "levels": { feature: level }, "type": upgrade_type })
    }

    fn random_partitions(&mut self) -> Vec<i32> {
        let indexes = [0, 1, 2, 0, 1, 7];
        (0..=self.rng.below(2))
            .filter_map(|_| self.pick(&indexes))
            .collect()
    }

    fn election_request(&mut self) -> Value {
        let election_type = self.pick(&[0, 0, 1]);
        let topic = self.random_topic_name();
        let partitions = self.random_partitions();
        json!({
            "op": "electLeaders", "version": 2,
            "request": {
                "electionType": election_type, "timeoutMs": 1000,
                "topicPartitions": [{ "topic": topic, "partitions": partitions }],
            },
        })
    }

    fn pick_topic_id(&mut self) -> String {
        let known_ids: Vec<String> = self.view.topics.values().cloned().collect();
        let unknown_id = "MDEyMzQ1RjeAAAAAAAAAYw".to_owned();
        self.rng.pick(&known_ids).cloned().unwrap_or(unknown_id)
    }

    pub(super) fn random_replicas(&mut self) -> Vec<i32> {
        let mut replicas = Vec::new();
        for _ in 0..=self.rng.below(3) {
            let broker = self.random_broker();
            if !replicas.contains(&broker) || self.rng.chance(1, 30) {
                replicas.push(broker);
            }
        }
        replicas
    }

    fn alter_partition_request(&mut self) -> Value {
        let broker = self.random_broker();
        let epoch = self.pick_broker_epoch(broker);
        let mut isr = self.random_replicas();
        if !isr.contains(&broker) && self.rng.chance(4, 5) {
            isr.insert(0, broker);
        }
        let topic = json!({
            "topicId": self.pick_topic_id(),
            "partitions": [{
                "partitionIndex": self.rng.below(3), "leaderEpoch": self.rng.below(4), "newIsr": isr,
                "leaderRecoveryState": i32::from(self.rng.chance(1, 10)),
                "partitionEpoch": self.rng.below(5),
            }],
        });
        json!({
            "op": "alterPartition", "version": 2,
            "request": { "brokerId": broker, "brokerEpoch": epoch, "topics": [topic] },
        })
    }

    pub(super) fn reassignment_request(&mut self) -> Value {
        let replicas = if self.rng.chance(1, 4) {
            Value::Null
        } else {
            self.random_replicas().into()
        };
        let partition = json!({ "partitionIndex": self.rng.below(3), "replicas": replicas });
        let topic = json!({ "name": self.random_topic_name(), "partitions": [partition] });
        json!({
            "op": "alterPartitionReassignments", "version": 0,
            "request": { "timeoutMs": 1000, "topics": [topic] },
        })
    }

    fn directory_assignment(&mut self) -> Value {
        let broker = self.random_broker();
        let epoch = self.pick_broker_epoch(broker);
        // In order: broker 12's log directory, broker 11's, the reserved zero id, and an unknown id.
        let directory = match self.rng.below(4) {
            0 => "AAAAAAAAAAgAAAAAAAAADA",
            1 => "AAAAAAAAAAgAAAAAAAAACw",
            2 => "AAAAAAAAAAAAAAAAAAAAAA",
            _ => "BBBBBBBBBBgAAAAAAAAADA",
        };
        let partitions = self.random_partitions().into_iter();
        let partitions: Vec<Value> = partitions
            .map(|index| json!({ "partitionIndex": index }))
            .collect();
        let topics = json!([{ "topicId": self.pick_topic_id(), "partitions": partitions }]);
        json!({
            "op": "assignReplicasToDirs", "version": 0,
            "request": {
                "brokerId": broker, "brokerEpoch": epoch,
                "directories": [{ "id": directory, "topics": topics }],
            },
        })
    }

    fn producer_id_allocation(&mut self) -> Value {
        let broker = self.random_broker();
        let epoch = self.pick_broker_epoch(broker);
        json!({
            "op": "allocateProducerIds", "version": 0,
            "request": { "brokerId": broker, "brokerEpoch": epoch },
        })
    }
}
