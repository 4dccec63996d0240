//! Generates commands that stop and start processes, change voters, and make the clock jump.

use raft::message::ApiKey;
use serde_json::{Value, json};

use super::Generator;
use super::request_builder::directory_id;

impl Generator {
    pub(super) fn crash_or_start_node(&mut self) {
        let running = self.view.running_nodes();
        let all = self.profile.all_nodes();
        if running.len() < all.len() && self.rng.chance(1, 2) {
            return self.start_stopped_node();
        }
        let leaders = self.view.leaders();
        let only_leaders = self.rng.chance(1, 2);
        let candidates = if only_leaders { leaders } else { running };
        self.kill_one_of(&candidates);
    }

    /// Kills a random candidate. Half of the time it restarts immediately. It may lose the end of its log, or all its data.
    fn kill_one_of(&mut self, candidates: &[i32]) {
        let Some(node) = self.pick(candidates) else {
            return;
        };
        let restarts = self.rng.chance(1, 2);
        let mut command =
            json!({ "cmd": if restarts { "restart" } else { "crash" }, "node": node });
        match self.rng.below(12) {
            0 if restarts => command["wipe"] = true.into(),
            1..4 => {
                let end = self.view.state(node).log_end;
                // `keep_below` truncates the log to this offset.
                command["keep_below"] = (end - self.rng.below(5) as i64).max(0).into();
            }
            4 => {
                let end = self.view.state(node).log_end.max(0);
                command["keep_below"] = self.rng.below(end as u64 + 1).into();
            }
            _ => {}
        }
        self.execute(command);
    }

    pub(super) fn start_stopped_node(&mut self) {
        let mut stopped_nodes = self.profile.all_nodes();
        stopped_nodes.retain(|node| !self.view.is_up(*node));
        if let Some(node) = self.pick(&stopped_nodes) {
            let mut command = json!({ "cmd": "restart", "node": node });
            if self.rng.chance(1, 20) {
                command["wipe"] = true.into();
            }
            self.execute(command);
        }
    }

    pub(super) fn maybe_shut_down_node(&mut self) {
        if let (false, Some(node)) = (
            self.has_low_fault_rate,
            self.pick(&self.view.running_nodes()),
        ) {
            let mut command = json!({ "cmd": "shutdown", "node": node });
            if self.rng.chance(1, 3) {
                command["timeout"] = self.one_of(&[0, 100, 60_000]).into();
            }
            self.execute(command);
        }
    }

    /// Sends an `AddRaftVoter`, `RemoveRaftVoter` or `DescribeQuorum` request.
    pub(super) fn change_voters(&mut self) {
        let recipients = match (self.rng.chance(1, 10), self.view.leaders()) {
            (true, _) => self.view.running_nodes(),
            (false, leaders) => leaders,
        };
        let Some(node) = self.pick(&recipients) else {
            return;
        };
        let choice = self.rng.below(100);
        let (api, body) = if choice < 40 && self.profile.is_dynamic {
            ("ADD_RAFT_VOTER", self.add_voter_body())
        } else if choice < 75 && self.profile.is_dynamic {
            ("REMOVE_RAFT_VOTER", self.remove_voter_body())
        } else {
            let partitions = json!([{ "partitionIndex": 0 }]);
            let body = json!({ "topics": [{ "topicName": "__cluster_metadata", "partitions": partitions }] });
            ("DESCRIBE_QUORUM", body)
        };
        self.execute(json!({ "cmd": "request", "node": node, "api": api, "body": body }));
    }

    fn add_voter_body(&mut self) -> Value {
        let voter = self.pick_by_membership(false);
        let timeout = self.one_of(&[1000, 1000, 100, 30_000]);
        let mut body = json!({
            "clusterId": self.cluster_id, "timeoutMs": timeout, "voterId": voter,
            "voterDirectoryId": directory_id(voter),
            "listeners": [{ "name": "CONTROLLER", "host": "localhost", "port": 9000 + voter }],
        });
        if ApiKey::AddRaftVoter.latest_version(&self.rules.raft) >= 1 {
            body["ackWhenCommitted"] = self.rng.chance(1, 2).into();
        }
        body
    }

    fn remove_voter_body(&mut self) -> Value {
        let voter = self.pick_by_membership(true);
        json!({ "clusterId": self.cluster_id, "voterId": voter, "voterDirectoryId": directory_id(voter) })
    }

    /// Picks a voter if `is_voter` is set, and a non-voter otherwise. One time in ten, picks among all nodes.
    fn pick_by_membership(&mut self, is_voter: bool) -> i32 {
        let leaders = self.view.leaders();
        let voters = leaders.first().map(|node| self.view.state(*node).voters);
        let voters = voters.unwrap_or_default();
        let voter_ids: Vec<i32> = voters.split(' ').filter_map(|id| id.parse().ok()).collect();
        let mut candidates = self.profile.all_nodes();
        if self.rng.chance(9, 10) {
            candidates.retain(|node| voter_ids.contains(node) == is_voter);
        }
        self.pick(&candidates).unwrap_or_else(|| self.random_node())
    }

    /// Sends several voter changes in quick succession. A process may crash between them.
    pub(super) fn change_voters_quickly(&mut self) {
        for _ in 0..=self.rng.below(3) {
            self.change_voters();
            match self.rng.below(8) {
                0 => self.kill_one_of(&self.view.leaders()),
                1 => self.kill_one_of(&self.view.running_nodes()),
                2 => self.send_to_leader("resign"),
                3..6 => {
                    let ms = self.one_of(&[0, 0, 10, 60, 500]);
                    let mut command = json!({ "cmd": "run", "ms": ms, "step": 10 });
                    if self.rng.chance(1, 3) {
                        let api = self.one_of(&[
                            "FETCH",
                            "BEGIN_QUORUM_EPOCH",
                            "VOTE",
                            "UPDATE_RAFT_VOTER",
                        ]);
                        let kind = self.one_of(&["request", "response"]);
                        command["drop"] = json!([{ "api": api, "kind": kind }]);
                    }
                    self.execute(command);
                }
                _ => {}
            }
        }
        if self.rng.chance(1, 3) {
            self.start_stopped_node();
        }
    }

    pub(super) fn jump_clock(&mut self) {
        let ms = self.one_of(&[
            3_000,
            10_000,
            30_000,
            60_000,
            60_001,
            300_000,
            3_600_000,
            86_400_000,
            604_800_000,
            -1,
            -50,
            -3_000,
        ]);
        self.advance_clock(ms);
    }
}
