use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use determinism::{Digest, Fingerprint, Time};
use invariants::{CheckSummary, CustomInvariant};
use records::NodeId;
use releases::{Release, Rules};
use scenario::action::{Action, Declaration, ProcessAction};
use scenario::{Problem, Span};
use world::{AdminRequest, AdminResponse, Machine, TraceOptions, World};

use super::admin_requests::AdminRequests;
use super::effects::Effects;
use super::event_stats::EventStats;
use super::measurements::Availability;
use super::output_log::OutputLog;
use super::placeholders::IdPlaceholders;
use super::registered_brokers::RegisteredBrokers;
use super::responses::{describe, kraft_version_detail, response_code};
use super::role_state::Roles;
use super::setting::ClusterSpec;
use super::snapshot_readers::SnapshotReaders;
use crate::observer::{EventDetail, JournalEntry, JournalEvent, Observer, ResponseCode};

/// The files of a directory, with their relative paths.
pub type Files = Vec<(String, Bytes)>;

/// A simulated cluster ([`World`]), and the [`Observer`] that journals its events and checks invariants (not a KRaft observer).
///
/// A run is a plain value, like its world. A clone behaves exactly like the original.
///
/// There are three groups of methods: *actions* ([`Self::perform`], [`Self::declare`], [`Self::send_request`]), *time*
/// ([`Self::advance`]) and *inspection* ([`Self::holds`], [`Self::select`], [`Self::world`], [`Self::observer`], …).
#[derive(Clone, Debug)]
pub struct Run {
    pub(super) world: World,
    pub(super) observer: Observer,
    pub(crate) spec: ClusterSpec,
    pub(super) readers: SnapshotReaders,
    /// The nodes whose declared properties are not valid yet. Their machines keep the last valid configuration.
    pub(super) unconfigured: BTreeSet<NodeId>,
    pub(super) placeholders: IdPlaceholders,
    pub(super) stored: StoredFiles,
    /// One pool of shared files for all disks, because files can move between nodes.
    pub(crate) shared_files: disk::SharedFiles,
    /// How often the storage tool has been invoked. Each invocation generates ids from its own random stream.
    pub(super) format_count: u32,
    pub(crate) effects: Effects,
    pub(super) roles: Roles,
    pub(crate) requests: AdminRequests,
    /// When the last fault of the network, a disk or a clock was injected, or the last pause began.
    pub(super) last_fault_at: Time,
    pub(super) output_log: OutputLog,
    pub(super) output: Vec<String>,
    /// The number of messages and disk operations in the journal.
    pub(crate) trace_events: u64,
    pub(crate) iterations: u64,
    pub(super) interruption: Interruption,
    pub(super) machineless_brokers: RegisteredBrokers,
    pub(super) event_stats: EventStats,
    pub(super) availability: Availability,
    /// The releases whose real Kafka jars have run a tool or a node.
    pub(super) used_jars: Vec<Release>,
}

/// Why and when [`Run::advance`] was interrupted.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Interruption {
    /// The time that an interrupted run reports, although its world no longer advances.
    pub(super) reported_time: Option<Time>,
    /// See [`Run::stop_at_endless_loop`].
    pub(super) stops_at_endless_loop: bool,
    pub(super) has_met_endless_loop: bool,
}

/// The files and disks outside the cluster, which commands can copy into it.
#[derive(Clone, Debug, Default)]
pub(super) struct StoredFiles {
    /// The file contents saved by `copy`, by name.
    pub(super) copies: BTreeMap<String, bytes::Bytes>,
    /// The disks saved by `back-up`, by name.
    pub(super) backups: BTreeMap<String, world::SimDisk>,
    /// The files that `load` and `write` read, by path.
    pub(super) inputs: BTreeMap<String, Files>,
}

impl Run {
    /// Creates a run from a cluster specification. All machines are configured, and no process is started. The run checks every
    /// invariant.
    ///
    /// # Errors
    ///
    /// Fails if the configuration of a node is not valid.
    pub fn new(mut spec: ClusterSpec) -> Result<Self, Problem> {
        spec.is_strict = true;
        let mut run = Run::with_world(World::new(spec.seed), spec);
        run.configure_all()?;
        Ok(run)
    }

    /// Creates a run from a world with existing machines. Their past is unknown, so the run is not [strict](invariants::Invariants::strict).
    pub fn with_world(mut world: World, spec: ClusterSpec) -> Self {
        world.set_wire(spec.wire);
        if spec.connection_errors {
            world.fail_all_lost_requests();
        }
        if !spec.brokers.is_empty() {
            world.enable_brokers();
        }
        spec.configure_times(&mut world);
        if spec.is_strict {
            world.record_controller_messages();
        }
        let mut placeholders = IdPlaceholders::default();
        placeholders.add_cluster_id(super::setting::CLUSTER_ID);
        Run {
            shared_files: super::sharing::pool(&mut world),
            world,
            observer: match (spec.is_strict, spec.is_pedantic) {
                (true, true) => Observer::strict(invariants::Invariants::pedantic()),
                (true, false) => Observer::strict(invariants::Invariants::strict()),
                (false, _) => Observer::new(),
            },
            spec,
            readers: SnapshotReaders::default(),
            unconfigured: BTreeSet::new(),
            placeholders,
            stored: StoredFiles::default(),
            format_count: 0,
            effects: Effects::default(),
            roles: Roles::default(),
            requests: AdminRequests::default(),
            last_fault_at: Time::ZERO,
            output_log: OutputLog::default(),
            output: Vec::new(),
            trace_events: 0,
            iterations: 0,
            interruption: Interruption::default(),
            machineless_brokers: RegisteredBrokers::default(),
            event_stats: EventStats::default(),
            availability: Availability::default(),
            used_jars: Vec::new(),
        }
    }

    /// Copies a run that has only formatted its nodes, and reseeds it. With `format-seed`, the copy equals a fresh run with `seed`.
    ///
    /// # Panics
    ///
    /// Panics if a process has started.
    #[must_use]
    pub fn fork(&self, seed: u64) -> Run {
        let mut fork = self.clone();
        fork.spec.seed = seed;
        fork.world.reseed(seed);
        fork.spec.configure_times(&mut fork.world);
        fork
    }

    // ── Actions ─────────────────────────────────────────────────────────────────────────────────────────────────────

    /// Performs an action now. `span` is its position in the text; it is 0..0 for an action without text.
    ///
    /// # Errors
    ///
    /// Fails if the action is impossible in the current state, such as a change of the disk of a running process.
    pub fn perform(&mut self, action: &Action, span: &Span) -> Result<(), Problem> {
        self.check_real_nodes(action, span)?;
        self.configure_readers(action)?;
        self.check_pending_effects();
        self.effects.begin(span);
        self.record_outages();
        if let Action::Network(_)
        | Action::Machine(_)
        | Action::Process(ProcessAction::Pause(..) | ProcessAction::PauseThread(..)) = action
        {
            self.last_fault_at = self.now();
        }
        let result = self.record_edits(action, |run| run.dispatch(action, span));
        self.check_pending_effects();
        self.track_action(action);
        result
    }

    fn dispatch(&mut self, action: &Action, span: &Span) -> Result<(), Problem> {
        match action {
            Action::Disk(disk) => self.change_disks(disk)?,
            Action::Process(process) => {
                self.perform_process(process);
                for machine in self.machines().filter(|machine| machine.starts() > 0) {
                    self.spec.check_rules(machine.rules().release, span)?;
                }
            }
            Action::Network(network) => self.perform_network(network),
            Action::Machine(machine) => self.perform_machine(machine),
            Action::Client(client) => self.perform_client(client)?,
            Action::Let(name, node) => self.give_name(name.value, node.value),
        }
        Ok(())
    }

    /// Applies a declaration to the cluster specification. Running processes keep their configuration until they restart.
    ///
    /// # Errors
    ///
    /// Fails if the configuration of a node is not valid.
    pub fn declare(&mut self, declaration: &Declaration, span: &Span) -> Result<(), Problem> {
        self.spec.apply(declaration, span);
        self.spec.configure_starts(&mut self.world);
        self.readers = SnapshotReaders::default();
        match declaration {
            Declaration::Set { .. } | Declaration::Unset { .. } => self.configure_all(),
            _ => Ok(()),
        }
    }

    /// Changes the rules of every release for processes that start from now on. No scenario can express this, so the
    /// resulting run cannot be saved as one.
    pub fn change_rules(&mut self, change: fn(&mut Rules)) {
        self.spec.change_rules(change);
        self.readers = SnapshotReaders::default();
    }

    /// Adds a custom invariant, which is checked from now on.
    pub fn add_invariant(&mut self, invariant: Box<dyn CustomInvariant>) {
        self.observer.add_invariant(invariant);
    }

    /// Sends a request to a node without a journal entry for the response: see [`Self::take_unrecorded_responses`].
    pub fn send_unrecorded(&mut self, node: NodeId, admin_request: AdminRequest) {
        self.send(node, admin_request);
        self.observe(node);
    }

    /// The new responses to requests from [`Self::send_unrecorded`].
    pub fn take_unrecorded_responses(&mut self) -> Vec<AdminResponse> {
        std::mem::take(&mut self.requests.unrecorded_responses)
    }

    /// Provides the files that a `load` or `write` command with this `path` reads.
    pub fn add_input_files(&mut self, path: &str, files: Files) {
        self.stored.inputs.insert(path.to_owned(), files);
    }

    // ── Observation ─────────────────────────────────────────────────────────────────────────────────────────────────

    /// Updates the observer after an action has changed a machine.
    pub fn observe(&mut self, id: NodeId) {
        self.flush_trace();
        if let Some(machine) = self.world.machine(id) {
            self.effects.overlaps.on_event(machine, self.world.now());
            self.observer.observe(self.world.now(), machine);
            self.audit_new_snapshots();
        }
    }

    /// Records messages and disk operations in the journal from now on. Disk operations are recorded from the next start of a process.
    pub fn record_trace(&mut self, detail: TraceOptions) {
        if detail.progress {
            self.observer.keep_progress();
        }
        self.world.record_trace(detail);
    }

    pub(super) fn flush_trace(&mut self) {
        if !self.world.has_trace() {
            return;
        }
        for (at, node, traced, summary) in self.world.take_trace() {
            if self.observer.record_trace_event(at, node, traced) {
                self.trace_events += 1;
                self.observer
                    .add_detail(|| summary.map(EventDetail::Message));
            }
        }
    }

    /// Updates the observer after an event. Returns the node on which the event occurred, if any.
    pub(super) fn observe_touched(&mut self) -> Option<NodeId> {
        let touched = self.world.touched_machine();
        let event_node = touched.map(Machine::id);
        if touched.and_then(Machine::down_reason).is_some() {
            self.record_outages();
        }
        if let Some(machine) = self.world.touched_machine() {
            self.observer
                .observe_after(self.world.now(), machine, self.world.touched_thread());
            self.effects.overlaps.on_event(machine, self.world.now());
            self.machineless_brokers.publish(self.world.now(), machine);
            self.audit_new_snapshots();
            if self.spec.is_strict {
                self.report_controller_request();
            }
        } else {
            self.record_responses();
        }
        self.report_controller_messages();
        event_node
    }

    pub(super) fn record_responses(&mut self) {
        let now = self.world.now();
        for (number, response) in self.world.take_admin_responses() {
            if let Some((node, command, kind)) = self.requests.open.remove(&number) {
                self.report_completion(number, Some((node, &command)), &response);
                self.report_response(number, node, &response);
                self.record_response_code(number, response_code(&response));
                self.requests.record_refused_items(number, &response);
                let outcome = (describe(&response), response_code(&response));
                self.observer
                    .record_response(now, node, (command.clone(), kind), outcome);
                self.observer.add_detail(|| {
                    kraft_version_detail(self.world.machine(node)?, number, &response)
                });
                if let Some((_, answer)) = self.output_log.requests.get_mut(&number) {
                    *answer = Some((now, self.requests.responses.len()));
                }
                self.requests.responses.push((command, response));
            } else if !self
                .machineless_brokers
                .deliver_response(now, number, &response)
            {
                self.report_completion(number, None, &response);
                self.requests.unrecorded_responses.push(response);
            }
        }
    }

    // ── Inspection ──────────────────────────────────────────────────────────────────────────────────────────────────

    pub fn world(&self) -> &World {
        &self.world
    }

    /// The world, for changes that no action can make. The observer notices them at the next event of that machine.
    pub fn world_mut(&mut self) -> &mut World {
        &mut self.world
    }

    pub fn observer(&self) -> &Observer {
        &self.observer
    }

    pub fn into_journal(self) -> Vec<JournalEntry> {
        self.observer.into_journal()
    }

    pub fn spec(&self) -> &ClusterSpec {
        &self.spec
    }

    /// Simulated time since the run began.
    pub fn now(&self) -> Time {
        self.interruption.reported_time.unwrap_or(self.world.now())
    }

    pub fn placeholders(&self) -> &IdPlaceholders {
        &self.placeholders
    }

    /// The responses with their commands, in the order of arrival.
    pub fn responses(&self) -> &[(String, AdminResponse)] {
        &self.requests.responses
    }

    /// A clone with an empty journal. Its cost does not depend on the length of the run.
    pub(crate) fn clone_without_journal(&mut self) -> Run {
        let journal = std::mem::take(&mut self.observer.journal);
        let clone = self.clone();
        self.observer.journal = journal;
        clone
    }

    /// Whether the latest response to an admin request reports success.
    pub fn last_request_succeeded(&self) -> bool {
        let last = self.requests.responses.last();
        last.is_some_and(|(_, response)| response_code(response) == ResponseCode::NONE)
    }

    /// The hash of the run if it ended now. It covers every event, the resulting states, and the id and time of each violation.
    pub fn hash(&self) -> u64 {
        self.hash_with(&self.check_summary())
    }

    /// [`Self::hash`], for a caller that has the current [`Self::check_summary`] already.
    pub fn hash_with(&self, summary: &CheckSummary) -> u64 {
        let mut digest = Digest::new();
        digest.write_u64(self.world.hash());
        for violation in summary.violations() {
            digest.write_bytes(violation.id.as_bytes());
            digest.write_u64(violation.at.as_micros());
        }
        digest.value()
    }

    /// Like [`Self::hash_with`], but it also covers the number of the journal's other entries, and the names and sizes of all files.
    pub fn hash_with_files(&self, summary: &CheckSummary) -> u64 {
        let mut digest = Digest::new();
        digest.write_u64(self.hash_with(summary));
        let journal = self.observer.journal().iter();
        let others = journal.filter(|entry| !matches!(entry.what, JournalEvent::Violation(_)));
        digest.write_u64(others.count() as u64);
        let disks = self.machines().map(Machine::disk);
        for file in disks.flat_map(|disk| disk.files_in("")) {
            digest.write_bytes(file.name.as_bytes());
            digest.write_u64(file.size());
        }
        digest.value()
    }

    /// Adds all state that determines the rest of the run and its violations.
    pub fn fingerprint(&self, into: &mut Fingerprint) {
        self.world.fingerprint(into);
        self.observer.fingerprint(into);
        into.add(&(&self.requests.open, &self.machineless_brokers));
        into.add(&self.roles.names);
        self.availability.fingerprint(into);
    }

    /// The output of the actions since the last call.
    pub fn take_output(&mut self) -> Vec<String> {
        std::mem::take(&mut self.output)
    }

    /// Adds a declaration to the specification without reconfiguring any machine.
    pub fn record_declaration(&mut self, declaration: &Declaration) {
        self.spec.apply(declaration, &(0..0));
        self.readers = SnapshotReaders::default();
    }

    pub fn observer_mut(&mut self) -> &mut Observer {
        &mut self.observer
    }
}
