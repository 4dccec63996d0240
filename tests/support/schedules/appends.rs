//! Generates commands that append or delete data: records, large batches, oversized records, and snapshots.

use serde_json::{Value, json};

use super::Generator;

/// One more than the maximum string length that Kafka can serialize.
const OVERSIZED_LEN: usize = 32_768;

impl Generator {
    pub(super) fn append(&mut self) {
        if let Some(node) = self.pick(&self.view.leaders()) {
            // If the nodes run a `QuorumController`, usually write through it instead of appending to the Raft log directly.
            if self.profile.has_controllers && !self.rng.chance(1, 6) {
                return self.send_controller_request();
            }
            let (epoch, noops) = (self.view.state(node).epoch, 1 + self.rng.below(4));
            if !self.profile.has_controllers && self.rng.chance(1, 3) {
                return self.append_random_records(node, epoch);
            }
            self.execute(json!({ "cmd": "append", "node": node, "epoch": epoch, "noops": noops }));
        }
    }

    pub(super) fn append_large_batch(&mut self) {
        if self.profile.has_controllers && self.rng.chance(2, 3) {
            return self.send_large_controller_request();
        }
        let Some(node) = self.pick(&self.view.leaders()) else {
            return;
        };
        let epoch = self.view.state(node).epoch;
        if self.rng.chance(1, 2) {
            let noops = self.one_of(&[100, 700, 3_000, 20_000]);
            return self
                .execute(json!({ "cmd": "append", "node": node, "epoch": epoch, "noops": noops }));
        }
        if self.profile.has_controllers {
            return;
        }
        let (count, length) = self.one_of(&[(1, 30_000), (3, 32_000), (40, 30_000), (300, 30_000)]);
        let records: Vec<Value> = (0..count)
            .map(|index| config_record("topic", &"v".repeat(length), index))
            .collect();
        self.execute(json!({ "cmd": "append", "node": node, "epoch": epoch, "records": records }));
    }

    fn send_large_controller_request(&mut self) {
        let Some(node) = self.pick_controller() else {
            return;
        };
        let name = self.one_of(&["a", "b", "c.d", "e"]);
        let command = if self.rng.chance(1, 2) {
            let partitions = self.one_of(&[50, 200, 900, 9_999, 10_000, 10_001]);
            json!({ "op": "createTopic", "name": name, "partitions": partitions, "replicas": self.one_of(&[1, 2]) })
        } else {
            let length = self.one_of(&[1_000, 20_000, 32_767]);
            let key = self.one_of(&["follower.replication.throttled.replicas", "retention.ms"]);
            let value = self.one_of(&["1", "0:11,", "x"]).repeat(length);
            let value: String = value.chars().take(length).collect();
            json!({ "op": "setConfig", "name": name, "set": { key: value } })
        };
        self.send_to_controller(node, command);
    }

    pub(super) fn send_to_controller(&mut self, node: i32, mut command: Value) {
        command["cmd"] = "controller".into();
        command["node"] = node.into();
        self.execute(command);
    }

    /// Tries to append a record with an oversized string. A valid append follows, to expose any state that the failure left behind.
    pub(super) fn append_oversized_record(&mut self) {
        if self.profile.has_controllers && self.rng.chance(4, 5) {
            let Some(node) = self.pick_controller() else {
                return;
            };
            let value = "z".repeat(OVERSIZED_LEN + self.rng.below(2) as usize - 1);
            let set_config = |name: &str, key: &str| json!({ "op": "setConfig", "resource": "BROKER", "name": name, "set": { key: value } });
            let command = match self.rng.below(4) {
                0 => set_config("", "log.cleaner.io.buffer.size"),
                1 => set_config("11", "ssl.keystore.location"),
                2 => set_config("", "ssl.cipher.suites"),
                _ => json!({ "op": "createTopic", "name": value, "partitions": 1, "replicas": 1 }),
            };
            self.send_to_controller(node, command);
        } else {
            let Some(node) = self.pick(&self.view.leaders()) else {
                return;
            };
            let epoch = self.view.state(node).epoch;
            let valid_count = self.rng.below(4) as usize;
            let mut records: Vec<Value> = (0..valid_count)
                .map(|index| config_record("n", "v", index))
                .collect();
            let index = self.rng.below(records.len() as u64 + 1) as usize;
            records.insert(index, config_record("n", &"z".repeat(OVERSIZED_LEN), 9));
            if self.profile.has_controllers {
                records.retain(|record| record["data"]["value"] != "v");
            }
            self.execute(
                json!({ "cmd": "append", "node": node, "epoch": epoch, "records": records }),
            );
        }
        if self.rng.chance(1, 2) {
            let ms = self.one_of(&[1, 7, 30]);
            self.advance_clock(ms);
        }
        self.append();
    }

    /// Creates a snapshot at the default offset, or sometimes at a random offset.
    pub(super) fn create_snapshot(&mut self) {
        if let Some(node) = self.pick(&self.view.nodes_with_high_watermark()) {
            let epoch = self.view.last_epoch(node);
            let mut command =
                json!({ "cmd": "snapshot", "node": node, "epoch": epoch, "noops": 2 });
            if self.rng.chance(1, 4) {
                let high_watermark = self.view.state(node).high_watermark;
                command["offset"] = self.rng.below(high_watermark as u64 + 2).into();
            }
            self.execute(command);
        }
    }

    /// Creates a snapshot, advances the clock to trigger log cleanup, or restarts a node with a truncated or wiped log.
    pub(super) fn snapshot_or_truncate(&mut self) {
        match self.rng.below(10) {
            0..5 => self.snapshot_at_random_offset(),
            5..7 => self.advance_clock(60_000),
            7..9 => {
                if let Some(node) = self.pick(&self.view.running_nodes()) {
                    let end = self.view.state(node).log_end.max(0) as u64;
                    let offset = self.rng.below(end + 2);
                    // `keep_below` truncates the log to this offset.
                    self.execute(json!({ "cmd": "restart", "node": node, "keep_below": offset }));
                }
            }
            _ => {
                if let Some(node) = self.pick(&self.view.running_nodes()) {
                    self.execute(json!({ "cmd": "restart", "node": node, "wipe": true }));
                }
            }
        }
    }

    fn snapshot_at_random_offset(&mut self) {
        let Some(node) = self.pick(&self.view.running_nodes()) else {
            return;
        };
        let state = self.view.state(node);
        let epoch = match self.rng.below(8) {
            0 => i64::from(state.epoch),
            1 => self.rng.below(4) as i64,
            2 => self.view.last_epoch(node) - 1,
            _ => self.view.last_epoch(node),
        };
        let mut command = json!({ "cmd": "snapshot", "node": node, "epoch": epoch });
        if self.rng.chance(2, 3) {
            command["offset"] = match self.rng.below(6) {
                0 => self.rng.below(3) as i64,
                1 => state.log_start,
                2 => state.log_end,
                3 => state.high_watermark + 1,
                _ => self.rng.below(state.high_watermark.max(0) as u64 + 1) as i64,
            }
            .into();
        }
        match self.rng.below(4) {
            0 => {}
            1 => command["noops"] = self.one_of(&[1, 3, 400]).into(),
            2 if !self.profile.has_controllers => {
                command["records"] = self.random_record_list().into();
            }
            _ => command["noops"] = 2.into(),
        }
        self.execute(command);
    }
}

fn config_record(name: &str, value: &str, index: usize) -> Value {
    json!({
        "type": "CONFIG_RECORD", "version": 0,
        "data": { "resourceType": 2, "resourceName": format!("{name}-{index}"), "name": "k", "value": value },
    })
}
