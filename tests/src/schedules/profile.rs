//! Chooses the cluster and the kinds of events for a random schedule (a list of `kraftsim drive` commands).

use determinism::Rng;
use records::feature::Line;
use serde_json::{Value, json};

use super::settings;

/// The kind of cluster for a schedule, and the kinds of events.
#[derive(Clone, Debug)]
pub struct Profile {
    pub nodes: Vec<i32>,
    /// The controllers that are not voters.
    pub observers: Vec<i32>,
    /// Whether the voters can change.
    pub is_dynamic: bool,
    /// Whether the nodes have controllers.
    pub has_controllers: bool,
    /// Whether observers add themselves to the voters.
    pub auto_join: bool,
    /// Whether the cluster has unusual settings.
    pub setting: Setting,
    /// The kinds of events, besides elections and the handling of messages.
    pub families: Vec<Family>,
    /// Whether the schedule consists of single steps or of runs.
    pub pace: Pace,
}

/// Whether a cluster has unusual settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Setting {
    /// Almost all settings are defaults.
    Plain,
    /// Random properties, features and ids; nodes may start one by one.
    Unusual,
}

/// How a schedule advances.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// With single steps: a message, a poll, the clock.
    Steps,
    /// With `run` commands, and single steps between them.
    Runs,
}

/// A kind of event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// Messages arrive late, and requests are repeated.
    LateMessages,
    /// Voters change quickly, with crashes in between.
    Voters,
    /// Checkpoints with any offset, deletion of old records, truncation below a checkpoint.
    Snapshots,
    /// `kraft.version` is upgraded, sometimes by leaders that have resigned.
    KraftVersion,
    /// Several features change at once, with unusual types of updates.
    Features,
    /// Brokers, topics and configurations.
    Brokers,
    /// The clock jumps.
    Clock,
    /// Batches with many records or many bytes.
    LargeBatches,
    /// Records that cannot be written.
    OversizedRecords,
    /// Handcrafted requests and invalid commands.
    RareCommands,
    /// Processes crash and lose their unflushed data.
    Crashes,
    /// Topics with configs and assignments, new partitions, config operations, ACLs, credentials and quotas.
    Admin,
}

impl Family {
    /// The kinds of events that a seed chooses from. An addition would change the schedule of every seed.
    pub const ALL: [Family; 11] = [
        Family::LateMessages,
        Family::Voters,
        Family::Snapshots,
        Family::KraftVersion,
        Family::Features,
        Family::Brokers,
        Family::Clock,
        Family::LargeBatches,
        Family::OversizedRecords,
        Family::RareCommands,
        Family::Crashes,
    ];

    /// The family with this name on the command line.
    pub fn named(name: &str) -> Option<Family> {
        let mut all = Family::ALL.into_iter().chain([Family::Admin]);
        all.find(|family| family.name() == name)
    }

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Family::LateMessages => "late",
            Family::Voters => "voters",
            Family::Snapshots => "snapshots",
            Family::KraftVersion => "kraft-version",
            Family::Features => "features",
            Family::Brokers => "brokers",
            Family::Clock => "clock",
            Family::LargeBatches => "large",
            Family::OversizedRecords => "refused",
            Family::RareCommands => "odd",
            Family::Crashes => "crashes",
            Family::Admin => "admin",
        }
    }

    fn wants_controllers(self) -> bool {
        matches!(
            self,
            Family::Brokers | Family::Admin | Family::KraftVersion | Family::Features
        )
    }
}

impl Profile {
    /// The profile of a seed. If `only` is not empty, the cluster suits these kinds of events, and there are no
    /// others.
    pub fn from_seed(seed: u64, only: &[Family]) -> Self {
        let mut rng = Rng::from_seed(seed).fork("profile");
        let families = if only.is_empty() {
            random_families(&mut rng)
        } else {
            only.to_vec()
        };
        let includes = |family: Family| families.contains(&family);
        let has_brokers = includes(Family::Brokers) || includes(Family::Admin);
        let upgrades = includes(Family::KraftVersion);
        let is_dynamic =
            !upgrades && (includes(Family::Voters) || rng.chance(1, 2)) || rng.chance(1, 20);
        let counts: &[i32] = match (has_brokers, rng.chance(1, 4)) {
            // Brokers need a controller that stays active.
            (true, false) => &[1, 1, 2, 3, 3],
            (true, true) => &[3, 4, 5],
            (false, false) => &[1, 1, 2, 3, 3, 3, 3, 4, 5, 5],
            (false, true) => &[6, 7, 7, 8, 9, 9],
        };
        let count = *rng.pick(counts).unwrap_or(&3);
        let observers: &[i32] = if is_dynamic {
            &[0, 1, 1, 2, 2, 3]
        } else {
            &[0, 0, 0, 1]
        };
        let observers = *rng.pick(observers).unwrap_or(&0);
        let wants_controllers = families.iter().any(|family| family.wants_controllers());
        Profile {
            nodes: (1..=count).collect(),
            observers: (count + 1..=count + observers).collect(),
            is_dynamic,
            has_controllers: wants_controllers || rng.chance(1, 2),
            auto_join: is_dynamic && rng.chance(1, 4),
            setting: if rng.chance(1, 3) {
                Setting::Unusual
            } else {
                Setting::Plain
            },
            pace: if count > 5 || has_brokers || rng.chance(1, 3) {
                Pace::Runs
            } else {
                Pace::Steps
            },
            families,
        }
    }

    /// The same cluster with another number of voters.
    #[must_use]
    pub fn with_voters(mut self, count: i32) -> Self {
        let observers = self.observers.len() as i32;
        self.nodes = (1..=count).collect();
        self.observers = (count + 1..=count + observers).collect();
        self
    }

    /// Voters and observers.
    pub fn all(&self) -> Vec<i32> {
        [self.nodes.as_slice(), &self.observers].concat()
    }

    /// Whether this kind of event happens.
    pub fn has(&self, family: Family) -> bool {
        self.families.contains(&family)
    }

    /// The first command.
    pub fn init(&self, line: Line, seed: u64, rng: &mut Rng) -> Value {
        let mut init = json!({
            "cmd": "init",
            "nodes": self.nodes,
            "quorum": if self.is_dynamic { "dynamic" } else { "static" },
            "seed": seed,
            "trace": true,
            "props": settings::base_properties(self, rng),
        });
        if !self.has_controllers {
            init["controller"] = false.into();
        }
        if !self.observers.is_empty() {
            init["observers"] = self.observers.clone().into();
        }
        if self.auto_join {
            let props = json!({ "controller.quorum.auto.join.enable": "true" });
            let node_props = |id: &i32| (id.to_string(), props.clone());
            init["node_props"] = self.observers.iter().map(node_props).collect();
        }
        if rng.chance(1, 3) {
            let preset_random = |id: &i32| (id.to_string(), json!([i64::from(*id - 1) * 300]));
            init["draws"] = self.nodes.iter().map(preset_random).collect();
        }
        let has_brokers = self.has(Family::Brokers) || self.has(Family::Admin);
        if has_brokers && line >= Line::V4_0 && rng.chance(1, 2) {
            init["features"] = json!({ "eligible.leader.replicas.version": 1 });
        }
        if self.setting == Setting::Unusual {
            settings::add_unusual(self, line, &mut init, rng);
        }
        init
    }
}

/// One to five kinds of events; sometimes all of them.
fn random_families(rng: &mut Rng) -> Vec<Family> {
    let mut all = Family::ALL.to_vec();
    if rng.chance(1, 20) {
        return all;
    }
    rng.shuffle(&mut all);
    all.truncate(1 + rng.below(4) as usize);
    // In most clusters, some processes must crash.
    if rng.chance(1, 2) && !all.contains(&Family::Crashes) {
        all.push(Family::Crashes);
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_cover_every_family_and_quorum_size() {
        let profiles: Vec<Profile> = (0..300).map(|seed| Profile::from_seed(seed, &[])).collect();
        for family in Family::ALL {
            let count = profiles
                .iter()
                .filter(|profile| profile.has(family))
                .count();
            assert!(count > 30, "{} in {count} of 300", family.name());
        }
        for size in 1..=9 {
            assert!(profiles.iter().any(|profile| profile.nodes.len() == size));
        }
    }
}
