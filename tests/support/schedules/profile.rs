//! Chooses the cluster and the kinds of events for a random schedule (a list of `kraftsim drive` commands).

use determinism::Rng;
use records::feature::ReleaseLine;
use serde_json::{Value, json};

use super::settings;

#[derive(Clone, Debug)]
pub struct Profile {
    /// The initial voters.
    pub nodes: Vec<i32>,
    pub observers: Vec<i32>,
    /// Whether the voters can change.
    pub is_dynamic: bool,
    /// Whether each node runs a `QuorumController` on top of its Raft client.
    pub has_controllers: bool,
    /// Whether observers add themselves to the voters.
    pub auto_join: bool,
    pub config_kind: ConfigKind,
    /// The kinds of events, besides elections and the handling of messages.
    pub event_kinds: Vec<EventKind>,
    pub step_mode: StepMode,
}

/// Whether a cluster has default or randomized settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigKind {
    /// Almost all settings are defaults.
    Plain,
    /// Random properties, features and ids; nodes may start one by one.
    Unusual,
}

/// How a schedule advances.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepMode {
    /// With single steps: each handles one message, polls one node or advances the clock.
    Steps,
    /// With `run` commands, which deliver messages and poll nodes for a period of time, and single steps between them.
    Runs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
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
    /// The clock jumps far ahead, or back.
    Clock,
    /// Batches with many records or many bytes.
    LargeBatches,
    /// Records with a string that is too long to serialize.
    OversizedRecords,
    /// Handcrafted requests and invalid commands.
    RareCommands,
    /// Processes crash and lose their unflushed data.
    Crashes,
    /// Topics with configs and assignments, new partitions, config operations, ACLs, credentials and quotas.
    Admin,
}

impl EventKind {
    /// The kinds of events that a seed chooses from: all except `Admin`. An addition would change the schedule of every seed.
    pub const DEFAULTS: [EventKind; 11] = [
        EventKind::LateMessages,
        EventKind::Voters,
        EventKind::Snapshots,
        EventKind::KraftVersion,
        EventKind::Features,
        EventKind::Brokers,
        EventKind::Clock,
        EventKind::LargeBatches,
        EventKind::OversizedRecords,
        EventKind::RareCommands,
        EventKind::Crashes,
    ];

    /// Parses the name that the command line uses for an event kind.
    pub fn from_name(name: &str) -> Option<EventKind> {
        let mut all = EventKind::DEFAULTS.into_iter().chain([EventKind::Admin]);
        all.find(|kind| kind.name() == name)
    }

    pub fn name(self) -> &'static str {
        match self {
            EventKind::LateMessages => "late",
            EventKind::Voters => "voters",
            EventKind::Snapshots => "snapshots",
            EventKind::KraftVersion => "kraft-version",
            EventKind::Features => "features",
            EventKind::Brokers => "brokers",
            EventKind::Clock => "clock",
            EventKind::LargeBatches => "large",
            EventKind::OversizedRecords => "refused",
            EventKind::RareCommands => "odd",
            EventKind::Crashes => "crashes",
            EventKind::Admin => "admin",
        }
    }

    fn needs_controllers(self) -> bool {
        matches!(
            self,
            EventKind::Brokers | EventKind::Admin | EventKind::KraftVersion | EventKind::Features
        )
    }
}

impl Profile {
    /// Derives a profile from a seed. If `required_kinds` is not empty, the profile has exactly these event kinds, and a cluster that
    /// supports them.
    pub fn from_seed(seed: u64, required_kinds: &[EventKind]) -> Self {
        let mut rng = Rng::from_seed(seed).fork("profile");
        let event_kinds = if required_kinds.is_empty() {
            random_event_kinds(&mut rng)
        } else {
            required_kinds.to_vec()
        };
        let includes = |kind: EventKind| event_kinds.contains(&kind);
        let has_brokers = includes(EventKind::Brokers) || includes(EventKind::Admin);
        let upgrades_kraft_version = includes(EventKind::KraftVersion);
        let is_dynamic = !upgrades_kraft_version
            && (includes(EventKind::Voters) || rng.chance(1, 2))
            || rng.chance(1, 20);
        let voter_counts: &[i32] = match (has_brokers, rng.chance(1, 4)) {
            // Brokers need a controller that stays active.
            (true, false) => &[1, 1, 2, 3, 3],
            (true, true) => &[3, 4, 5],
            (false, false) => &[1, 1, 2, 3, 3, 3, 3, 4, 5, 5],
            (false, true) => &[6, 7, 7, 8, 9, 9],
        };
        let count = *rng.pick(voter_counts).unwrap_or(&3);
        let observer_counts: &[i32] = if is_dynamic {
            &[0, 1, 1, 2, 2, 3]
        } else {
            &[0, 0, 0, 1]
        };
        let observer_count = *rng.pick(observer_counts).unwrap_or(&0);
        let needs_controllers = event_kinds.iter().any(|kind| kind.needs_controllers());
        Profile {
            nodes: (1..=count).collect(),
            observers: (count + 1..=count + observer_count).collect(),
            is_dynamic,
            has_controllers: needs_controllers || rng.chance(1, 2),
            auto_join: is_dynamic && rng.chance(1, 4),
            config_kind: if rng.chance(1, 3) {
                ConfigKind::Unusual
            } else {
                ConfigKind::Plain
            },
            step_mode: if count > 5 || has_brokers || rng.chance(1, 3) {
                StepMode::Runs
            } else {
                StepMode::Steps
            },
            event_kinds,
        }
    }

    /// Sets the number of voters, and renumbers the observers.
    #[must_use]
    pub fn with_voters(mut self, count: i32) -> Self {
        let observer_count = self.observers.len() as i32;
        self.nodes = (1..=count).collect();
        self.observers = (count + 1..=count + observer_count).collect();
        self
    }

    pub fn all_nodes(&self) -> Vec<i32> {
        [self.nodes.as_slice(), &self.observers].concat()
    }

    pub fn has(&self, kind: EventKind) -> bool {
        self.event_kinds.contains(&kind)
    }

    pub fn init_command(&self, line: ReleaseLine, seed: u64, rng: &mut Rng) -> Value {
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
            // `draws` presets the next random numbers of each node, which staggers the first election timeouts.
            let preset_random = |id: &i32| (id.to_string(), json!([i64::from(*id - 1) * 300]));
            init["draws"] = self.nodes.iter().map(preset_random).collect();
        }
        let has_brokers = self.has(EventKind::Brokers) || self.has(EventKind::Admin);
        if has_brokers && line >= ReleaseLine::V4_0 && rng.chance(1, 2) {
            init["features"] = json!({ "eligible.leader.replicas.version": 1 });
        }
        if self.config_kind == ConfigKind::Unusual {
            settings::randomize(self, line, &mut init, rng);
        }
        init
    }
}

/// One to five kinds of events; sometimes all of `EventKind::DEFAULTS`.
fn random_event_kinds(rng: &mut Rng) -> Vec<EventKind> {
    let mut kinds = EventKind::DEFAULTS.to_vec();
    if rng.chance(1, 20) {
        return kinds;
    }
    rng.shuffle(&mut kinds);
    kinds.truncate(1 + rng.below(4) as usize);
    // Make crashes more frequent than the other kinds.
    if rng.chance(1, 2) && !kinds.contains(&EventKind::Crashes) {
        kinds.push(EventKind::Crashes);
    }
    kinds
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_cover_every_event_kind_and_quorum_size() {
        let profiles: Vec<Profile> = (0..300).map(|seed| Profile::from_seed(seed, &[])).collect();
        for kind in EventKind::DEFAULTS {
            let count = profiles.iter().filter(|profile| profile.has(kind)).count();
            assert!(count > 30, "{} in {count} of 300", kind.name());
        }
        for size in 1..=9 {
            assert!(profiles.iter().any(|profile| profile.nodes.len() == size));
        }
    }
}
