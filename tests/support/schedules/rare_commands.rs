//! Generates rarely used commands: synthetic requests, conditional runs, state queries and invalid commands.

use serde_json::{Value, json};

use super::request_builder::RequestBuilder;
use super::{Generator, random_records};

impl Generator {
    pub(super) fn send_rare_command(&mut self) {
        match self.rng.below(100) {
            0..35 => self.send_synthetic_request(),
            35..50 => self.send_run_command(),
            50..60 => self.preset_random_values(),
            60..75 if self.profile.has_controllers => self.update_several_features(),
            75..80 => self.query_state_or_log(),
            80..90 => self.send_invalid_command(),
            _ => self.snapshot_with_random_records(),
        }
    }

    fn send_synthetic_request(&mut self) {
        let leaders = self.view.leaders();
        let candidates = if self.rng.chance(1, 2) && !leaders.is_empty() {
            leaders
        } else {
            self.view.running_nodes()
        };
        let Some(node) = self.pick(&candidates) else {
            return;
        };
        let nodes = self.profile.all_nodes();
        let mut builder = RequestBuilder {
            rng: &mut self.rng,
            view: &self.view,
            rules: &self.rules,
            nodes: &nodes,
            cluster_id: &self.cluster_id,
        };
        let request = builder.request(node);
        self.execute(request);
    }

    fn send_run_command(&mut self) {
        let mut command = json!({ "cmd": "run", "ms": self.pick(&[0, 10, 50, 200]) });
        let all = self.profile.all_nodes();
        if self.rng.chance(1, 4) {
            command["step"] = json!(self.pick(&[1, 5, 50]));
        }
        if self.rng.chance(1, 2) {
            let node = self.pick(&all);
            let drop_rules = [
                json!({ "node": node }),
                json!({ "from": node }),
                json!({ "to": node, "kind": "request" }),
                json!({ "api": "FETCH", "data": true }),
                json!({ "api": "VOTE", "kind": "response" }),
                json!({ "kind": "response", "data": false, "node": node }),
            ];
            command["drop"] = json!([self.one_of(&drop_rules)]);
        }
        if self.rng.chance(1, 3) {
            let node = self.pick(&all);
            let conditions = [
                json!({ "role": "Leader" }),
                json!({ "node": node, "role": "Follower" }),
                json!({ "active": true }),
                json!({ "high_watermark": 5 }),
                json!({ "node": node, "min_epoch": 3 }),
                json!({}),
            ];
            command["until"] = self.one_of(&conditions);
        }
        self.execute(command);
    }

    fn preset_random_values(&mut self) {
        let all = self.profile.all_nodes();
        let count = 1 + self.rng.below(3);
        let values: Vec<i64> = (0..count)
            .map(|_| self.rng.below(2000) as i64 - 200)
            .collect();
        let node = self.pick(&all);
        self.execute(json!({ "cmd": "draws", "node": node, "values": values }));
    }

    fn query_state_or_log(&mut self) {
        let node = self.pick(&self.profile.all_nodes());
        let commands = [
            json!({ "cmd": "log", "node": node, "hex": true }),
            json!({ "cmd": "state", "node": node }),
            json!({ "cmd": "state" }),
        ];
        let command = self.one_of(&commands);
        self.execute(command);
    }

    /// Sends a command that is rejected or has no effect.
    fn send_invalid_command(&mut self) {
        let node = self.pick(&self.profile.all_nodes()).unwrap_or(1);
        let epoch = self.view.state(node).epoch;
        let in_flight: Vec<u64> = self.view.in_flight.keys().copied().collect();
        let message_id = self.pick(&in_flight).unwrap_or(0);
        let invalid_commands: [Value; 19] = [
            json!({ "cmd": "poll", "node": 77 }),
            json!({ "cmd": "poll" }),
            json!({ "cmd": "advance" }),
            json!({ "cmd": "deliver", "id": 100_000 }),
            json!({ "cmd": "drop", "id": 100_000 }),
            json!({ "cmd": "fail", "id": 100_000 }),
            json!({ "cmd": "fail", "id": message_id, "error": "NO_SUCH_ERROR" }),
            json!({ "cmd": "resign", "node": node, "epoch": epoch + 1 }),
            json!({ "cmd": "resign", "node": node, "epoch": epoch - 1 }),
            json!({ "cmd": "append", "node": node, "epoch": epoch + 1, "noops": 1 }),
            json!({ "cmd": "append", "node": node, "epoch": epoch - 1, "noops": 1 }),
            json!({ "cmd": "append", "node": node, "epoch": epoch }),
            json!({ "cmd": "append", "node": node, "epoch": epoch, "records": [{ "type": "NO_SUCH_RECORD", "data": {} }] }),
            json!({ "cmd": "snapshot", "node": node, "epoch": epoch, "offset": 100_000, "noops": 1 }),
            json!({ "cmd": "request", "node": node, "api": "NO_SUCH_API", "body": {} }),
            json!({ "cmd": "request", "node": node, "api": "VOTE", "body": {} }),
            json!({ "cmd": "release", "node": node }),
            json!({ "cmd": "init", "nodes": [1] }),
            json!({ "cmd": "no such command" }),
        ];
        let command = self.one_of(&invalid_commands);
        self.execute(command);
    }

    pub(super) fn random_record_list(&mut self) -> Vec<Value> {
        let line = self.rules.features.line;
        let count = 1 + self.rng.below(5);
        (0..count)
            .map(|_| random_records::random_record(line, &mut self.rng))
            .collect()
    }

    /// Appends records of random types. Use this only without controllers, which would fail to replay them.
    pub(super) fn append_random_records(&mut self, node: i32, epoch: i32) {
        let records = self.random_record_list();
        self.execute(json!({ "cmd": "append", "node": node, "epoch": epoch, "records": records }));
    }

    fn snapshot_with_random_records(&mut self) {
        if let Some(node) = self.pick(&self.view.nodes_with_high_watermark()) {
            let epoch = self.view.last_epoch(node);
            let mut command = json!({ "cmd": "snapshot", "node": node, "epoch": epoch });
            if !self.profile.has_controllers && self.rng.chance(2, 3) {
                command["records"] = self.random_record_list().into();
            }
            self.execute(command);
        }
    }
}
