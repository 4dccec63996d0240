//! Generates feature updates: `kraft.version` upgrades, several features at once, and invalid upgrade types.

use serde_json::{Map, Value, json};

use super::Generator;

const FEATURE_NAMES: [&str; 8] = [
    "metadata.version",
    "kraft.version",
    "group.version",
    "transaction.version",
    "eligible.leader.replicas.version",
    "share.version",
    "streams.version",
    "no.such.feature",
];

impl Generator {
    /// Upgrades `kraft.version`, often after registering the controllers, which the upgrade requires. Sometimes the request goes to a
    /// controller whose Raft client has just resigned.
    pub(super) fn upgrade_kraft_version(&mut self) {
        let Some(node) = self.pick_controller() else {
            return;
        };
        if self.rng.chance(1, 2) {
            for id in self.profile.all_nodes() {
                if self.rng.chance(9, 10) {
                    self.send_to_controller(node, json!({ "op": "registerController", "id": id }));
                }
            }
            let ms = self.one_of(&[0, 100, 1000]);
            self.execute(json!({ "cmd": "run", "ms": ms, "step": 50 }));
        }
        match self.rng.below(6) {
            0 => self.send_to_leader("resign"),
            1 => {
                self.send_to_leader("resign");
                self.execute(json!({ "cmd": "poll", "node": node }));
            }
            _ => {}
        }
        let level = self.one_of(&[1, 1, 1, 1, 0, 2]);
        let mut command =
            json!({ "op": "updateFeatures", "levels": { "kraft.version": level }, "type": 1 });
        if self.rng.chance(1, 5) {
            command["type"] = self.upgrade_type().into();
        }
        if self.rng.chance(1, 6) {
            command["validate_only"] = true.into();
        }
        if self.rng.chance(1, 6) {
            command["levels"]["group.version"] = 1.into();
        }
        self.send_to_controller(node, command);
        if self.rng.chance(1, 3) {
            let ms = self.one_of(&[0, 50, 600]);
            self.execute(json!({ "cmd": "run", "ms": ms, "step": 50 }));
        }
    }

    /// Picks 1 (upgrade), 2 (safe downgrade), 3 (unsafe downgrade) or an invalid code.
    fn upgrade_type(&mut self) -> i32 {
        self.one_of(&[1, 1, 1, 2, 2, 3, 3, 0, 4, 127, -1, 300])
    }

    fn random_level(&mut self, name: &str) -> i64 {
        match name {
            "metadata.version" if self.rng.chance(4, 5) => 7 + self.rng.below(26) as i64,
            _ => self.one_of(&[0, 1, 1, 2, 3, -1]),
        }
    }

    /// Changes one or several features in any direction, with any type of update.
    pub(super) fn update_several_features(&mut self) {
        let Some(node) = self.pick_controller() else {
            return;
        };
        if self.rng.chance(1, 4) {
            let id = self.random_node();
            self.send_to_controller(node, json!({ "op": "registerController", "id": id }));
        }
        let mut levels = Map::new();
        for _ in 0..self.one_of(&[1, 1, 2, 3, 5]) {
            let name = self.one_of(&FEATURE_NAMES);
            levels.insert(name.to_owned(), self.random_level(name).into());
        }
        let mut command = json!({ "op": "updateFeatures", "levels": Value::Object(levels) });
        if self.rng.chance(2, 3) {
            command["type"] = self.upgrade_type().into();
        }
        if self.rng.chance(1, 4) {
            command["validate_only"] = true.into();
        }
        self.send_to_controller(node, command);
    }
}
