//! Generates random schedules: lists of JSON commands for `kraftsim drive` and for the driver of real Kafka classes.

use cli::drive::schedule::ScheduleSession;
use determinism::Rng;
use releases::{Release, Rules};
use serde_json::{Value, json};

use super::late::LateMessages;
use super::profile::{EventKind, Profile, StepMode};
use super::view::{ClusterView, InFlight};

const DEFAULT_CLUSTER_ID: &str = "a3JhZnRzaW0tb3JhY2xlMQ";

/// Generates a schedule from a seed. Each command runs on kraftsim at once, so that the next one can suit the cluster's state.
pub struct Generator {
    pub(super) profile: Profile,
    pub(super) rng: Rng,
    pub(super) rules: Rules,
    pub(super) cluster_id: String,
    session: ScheduleSession,
    pub(super) view: ClusterView,
    pub(super) late: LateMessages,
    /// Nodes that are partitioned from all others until the next connectivity change.
    isolated: Vec<i32>,
    pub(super) has_low_fault_rate: bool,
    /// Whether controllers schedule deferred events: the periodic no-op records of `metadata.max.idle.interval.ms`.
    has_deferred_events: bool,
    schedule: Vec<Value>,
    responses: Vec<Value>,
}

impl Generator {
    /// Generates a schedule for the cluster that `profile` describes. Returns (commands, kraftsim's responses).
    pub fn schedule(
        release: Release,
        profile: Profile,
        seed: u64,
        steps: usize,
    ) -> (Vec<Value>, Vec<Value>) {
        let mut rng = Rng::from_seed(seed);
        let rules = release.rules();
        let init = profile.init_command(rules.features.line, seed, &mut rng);
        let cluster_id = init["cluster_id"].as_str().unwrap_or(DEFAULT_CLUSTER_ID);
        let mut generator = Generator {
            profile,
            rng,
            cluster_id: cluster_id.to_owned(),
            session: ScheduleSession::new(rules.clone()),
            view: ClusterView::default(),
            late: LateMessages::default(),
            isolated: Vec::new(),
            has_low_fault_rate: true,
            has_deferred_events: init["props"]["metadata.max.idle.interval.ms"] != "0",
            rules,
            schedule: Vec::new(),
            responses: Vec::new(),
        };
        generator.initialize(init);
        for step in 0..steps {
            if step % 40 == 39 {
                generator.change_connectivity();
            }
            generator.step();
        }
        for node in generator.profile.all_nodes() {
            generator.execute(json!({ "cmd": "log", "node": node, "hex": node % 2 == 1 }));
        }
        for node in generator.profile.all_nodes() {
            generator.execute(json!({ "cmd": "state", "node": node }));
        }
        (generator.schedule, generator.responses)
    }

    fn initialize(&mut self, init: Value) {
        let starts_nodes = init["start"] != false;
        self.execute(init);
        if !starts_nodes {
            for node in self.profile.all_nodes() {
                self.execute(json!({ "cmd": "restart", "node": node }));
            }
        }
        if self.profile.step_mode == StepMode::Runs {
            let until = if self.profile.has_controllers {
                json!({ "active": true })
            } else {
                json!({ "role": "Leader" })
            };
            self.execute(json!({ "cmd": "run", "ms": 5000, "step": 50, "until": until }));
            self.execute(json!({ "cmd": "run", "ms": 100, "step": 50 }));
        }
    }

    pub(super) fn execute(&mut self, command: Value) {
        self.execute_and_record(command);
        // After a fatal fault, a real controller runs its deferred events by the wall clock, which is not reproducible, so crash it.
        while let (true, Some(node)) = (self.has_deferred_events, self.view.failed_nodes().first())
        {
            self.execute_and_record(json!({ "cmd": "crash", "node": node }));
        }
    }

    fn execute_and_record(&mut self, command: Value) {
        let response = self.session.execute(&command);
        let parsed = self.view.observe(&command, &response);
        self.late.observe(&parsed);
        self.schedule.push(command);
        self.responses.push(response);
    }

    pub(super) fn pick<T: Copy>(&mut self, items: &[T]) -> Option<T> {
        self.rng.pick(items).copied()
    }

    /// Like `pick`, but panics if `items` is empty.
    pub(super) fn one_of<T: Clone>(&mut self, items: &[T]) -> T {
        let index = self.rng.below(items.len() as u64) as usize;
        items[index].clone()
    }

    pub(super) fn random_node(&mut self) -> i32 {
        self.one_of(&self.profile.all_nodes())
    }

    fn change_connectivity(&mut self) {
        self.has_low_fault_rate = self.rng.chance(7, 10);
        self.isolated = Vec::new();
        if self.rng.chance(4, 10) {
            let all = self.profile.all_nodes();
            let count = 1 + usize::from(all.len() > 4 && self.rng.chance(1, 2));
            for _ in 0..count {
                let node = self.one_of(&all);
                self.isolated.push(node);
            }
        }
    }

    fn step(&mut self) {
        let event_percent = if self.has_low_fault_rate { 20 } else { 30 };
        if self.rng.chance(event_percent, 100) {
            return self.inject_event();
        }
        if self.profile.step_mode == StepMode::Runs && self.rng.chance(1, 2) {
            self.run_briefly();
        } else {
            self.take_single_step();
        }
    }

    fn inject_event(&mut self) {
        let event_kinds = self.profile.event_kinds.clone();
        let Some(kind) = self.pick(&event_kinds) else {
            return self.inject_generic_event();
        };
        if self.rng.chance(1, 6) {
            return self.inject_generic_event();
        }
        match kind {
            EventKind::LateMessages => self.deliver_late_or_duplicate(),
            EventKind::Voters => self.change_voters_quickly(),
            EventKind::Snapshots => self.snapshot_or_truncate(),
            EventKind::KraftVersion => self.upgrade_kraft_version(),
            EventKind::Features => self.update_several_features(),
            EventKind::Brokers => {
                for _ in 0..=self.rng.below(3) {
                    self.send_broker_request();
                }
            }
            EventKind::Admin => self.send_admin_requests(),
            EventKind::Clock => self.jump_clock(),
            EventKind::LargeBatches => self.append_large_batch(),
            EventKind::OversizedRecords => self.append_oversized_record(),
            EventKind::RareCommands => self.send_rare_command(),
            EventKind::Crashes => self.crash_or_start_node(),
        }
    }

    fn take_single_step(&mut self) {
        let choice = self.rng.below(100);
        let busy_nodes = self.view.busy_nodes();
        if !self.view.in_flight.is_empty() && choice < 52 {
            self.handle_message();
        } else if !busy_nodes.is_empty() && choice < 88 {
            let node = self.one_of(&busy_nodes);
            self.execute(json!({ "cmd": "poll", "node": node }));
        } else if choice < 92 {
            if let Some(node) = self.pick(&self.view.running_nodes()) {
                self.execute(json!({ "cmd": "poll", "node": node }));
            }
        } else {
            self.advance_clock_randomly();
        }
    }

    fn run_briefly(&mut self) {
        let ms = self.one_of(&[0, 0, 50, 100, 200, 600, 1700]);
        let step = self.one_of(&[10, 50, 50, 100]);
        let mut command = json!({ "cmd": "run", "ms": ms, "step": step });
        if !self.isolated.is_empty() {
            command["drop"] = self
                .isolated
                .iter()
                .map(|node| json!({ "node": node }))
                .collect();
        }
        self.execute(command);
    }

    fn handle_message(&mut self) {
        // Usually pick one of the oldest messages; a wider window reorders more.
        let window = if self.rng.chance(1, 15) { 100 } else { 4 };
        let late = &self.late;
        let candidates = self.view.in_flight.keys().copied();
        let candidates: Vec<u64> = candidates
            .filter(|id| !late.is_delayed(*id))
            .take(window)
            .collect();
        let Some(id) = self.pick(&candidates) else {
            return;
        };
        let InFlight {
            from,
            to,
            request_version,
        } = self.view.in_flight[&id];
        let is_partitioned =
            from != to && (self.isolated.contains(&from) || self.isolated.contains(&to));
        let delivery_percent = if self.has_low_fault_rate { 97 } else { 80 };
        let verb = if is_partitioned {
            self.one_of(&["fail", "drop", "drop"])
        } else if self.rng.chance(delivery_percent, 100) {
            "deliver"
        } else {
            self.one_of(&["fail", "drop"])
        };
        if self.profile.has(EventKind::LateMessages) && self.rng.chance(1, 8) {
            return self.late.delay(id);
        }
        let mut command = json!({ "cmd": verb, "id": id });
        match (verb, request_version) {
            ("deliver", Some(latest)) if self.rng.chance(4, 100) => {
                command["version"] = (latest - self.rng.below(3) as i16).max(0).into();
            }
            ("fail", _) if self.rng.chance(1, 4) => {
                let errors = [
                    "REQUEST_TIMED_OUT",
                    "NETWORK_EXCEPTION",
                    "UNSUPPORTED_VERSION",
                ];
                command["error"] = self.one_of(&errors).into();
            }
            _ => {}
        }
        self.execute(command);
    }

    fn advance_clock_randomly(&mut self) {
        let mut choices = vec![1, 5, 10, 25, 50, 100, 250, 500];
        if self.profile.has(EventKind::Brokers) {
            // These durations make broker sessions expire and periodic tasks run.
            choices.extend([190, 700, 1130, 1510]);
        }
        let poll_delays = self.view.poll_delays();
        if let Some(min_delay) = poll_delays.iter().min() {
            choices.extend([*min_delay; 5]);
            choices.extend(self.pick(&poll_delays));
        }
        let ms = self.one_of(&choices);
        self.advance_clock(ms);
    }

    /// Advances the clock. Usually all nodes are then polled.
    pub(super) fn advance_clock(&mut self, ms: i64) {
        self.execute(json!({ "cmd": "advance", "ms": ms }));
        if self.rng.chance(9, 10) {
            for node in self.view.running_nodes() {
                self.execute(json!({ "cmd": "poll", "node": node }));
            }
        }
    }

    /// Injects a random fault or client request, regardless of the profile's event kinds.
    fn inject_generic_event(&mut self) {
        match self.rng.below(100) {
            0..30 => self.append(),
            30..36 => self.send_to_leader("resign"),
            36..46 => self.create_snapshot(),
            46..60 => self.crash_or_start_node(),
            60..70 => self.start_stopped_node(),
            70..80 => self.change_voters(),
            80..90 => self.send_controller_request(),
            90..94 => self.pause_or_resume_controller(),
            94..95 => self.maybe_shut_down_node(),
            _ => self.send_rare_command(),
        }
    }

    pub(super) fn send_to_leader(&mut self, command: &str) {
        if let Some(node) = self.pick(&self.view.leaders()) {
            let epoch = self.view.state(node).epoch;
            self.execute(json!({ "cmd": command, "node": node, "epoch": epoch }));
        }
    }

    pub(super) fn send_controller_request(&mut self) {
        if !self.profile.has_controllers {
            return self.append();
        }
        let Some(node) = self.pick_controller() else {
            return;
        };
        let broker = self.one_of(&[11, 12, 13]);
        let mut command = json!({ "cmd": "controller", "node": node, "id": broker });
        match self.rng.below(10) {
            0..4 => {
                command["op"] = "registerController".into();
                command["id"] = self.random_node().into();
            }
            4..7 => command["op"] = "registerBroker".into(),
            7 => command["op"] = "unregisterBroker".into(),
            _ => {
                command["op"] = "setConfig".into();
                command["resource"] = "BROKER".into();
                command["name"] = broker.to_string().into();
                command["set"] = json!({ "log.cleaner.threads": self.rng.below(5).to_string() });
            }
        }
        self.execute(command);
    }

    /// Picks an active controller. Occasionally, or if none is active, picks any running node.
    pub(super) fn pick_controller(&mut self) -> Option<i32> {
        let active = self.view.active_controllers();
        let candidates = if active.is_empty() || self.rng.chance(1, 20) {
            self.view.running_nodes()
        } else {
            active
        };
        self.pick(&candidates)
    }

    fn pause_or_resume_controller(&mut self) {
        let paused_nodes = self.view.running_where(|state| {
            state
                .controller
                .as_ref()
                .is_some_and(|controller| controller.is_paused)
        });
        if let Some(node) = self.pick(&paused_nodes) {
            self.execute(json!({ "cmd": "release", "node": node }));
            return;
        }
        if let (true, Some(node)) = (
            self.profile.has_controllers,
            self.pick(&self.view.running_nodes()),
        ) {
            self.execute(json!({ "cmd": "hold", "node": node }));
        }
    }
}
