//! Reports a node's durability, snapshots, leadership, commits and metadata images to the invariants.

use determinism::Time;
use disk::Disk as _;
use invariants::check_quorum::CHECK_INTERVAL_MS;
use invariants::inspection::Fact;
use invariants::observation::{ElectionState, Leadership, LogStartState, Voters};
use invariants::{Comparison, Observed, Skip};
use listener::ContractViolation;
use node::{Callback, Listener, NodeView};
use records::{NodeId, OffsetAndEpoch};
use releases::raft::VoteMemory;

use super::activation;
use super::journal::JournalEvent;
use super::machine_observer::MachineObserver;
use super::machine_state::{LeaderState, MachineState};
use super::process_views::{is_stable_at_snapshot_end, observed_image};

/// Every run replays the initial snapshot once for each release, so a larger one would slow down rehearsals.
const MAX_REPLAYED_SNAPSHOT_BYTES: usize = 1 << 20;

impl MachineObserver<'_> {
    /// Reports the election state in memory and on disk (`Observed::Beliefs`) for comparison, if either changed.
    pub(super) fn check_election_state(
        &mut self,
        state: &mut MachineState,
        node: NodeView<'_>,
        disk_changed: bool,
    ) {
        let Some(stored) = &state.quorum_state else {
            return;
        };
        // A process with a fatal fault may have stopped in the middle of a change.
        if !self.is_healthy() {
            return;
        }
        let mut voted = node.voted_key();
        if voted.is_some()
            && node.leader().is_some()
            && self.machine.started_rules().raft.vote_memory == VoteMemory::ForgottenWithLeader
        {
            voted = None;
            self.rechecks(node).skip(Skip::ForgottenVote);
        }
        let memory = ElectionState {
            epoch: node.epoch(),
            leader: node.leader(),
            voted,
            log_end: node.log_end_offset(),
        };
        let last_states = state.checked.election_states.as_ref();
        if !disk_changed && last_states.is_some_and(|(previous, _)| *previous == memory) {
            return;
        }
        let files = ElectionState {
            epoch: stored.leader_epoch,
            leader: stored.leader_id,
            voted: stored.voted_key(),
            log_end: state.log.end_offset(),
        };
        if state.checked.election_states.replace((memory, files)) != Some((memory, files)) {
            self.check(Observed::Beliefs { memory, files });
        }
    }

    /// Periodically reports how long a leader has gone without fetches from a majority.
    pub(super) fn check_leadership(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        let machine = self.machine;
        let is_responsive =
            !machine.is_paused() && !machine.is_halting() && !machine.is_busy(self.now);
        if node.role() != raft::Role::Leader || !is_responsive || self.machine.process().is_none() {
            return;
        }
        let (now, epoch, voters_offset) = (self.now, node.epoch(), state.voters.offset());
        let is_same = |old: &LeaderState| (old.epoch, old.voters) == (epoch, voters_offset);
        let previous = state.checked.leading.filter(is_same);
        if previous.is_some_and(|leading| now < leading.next_check) {
            return;
        }
        // Kafka's check-quorum can combine fetches from before and after a process pause, so measure from the end of the pause.
        let since = previous.map_or(now, |leading| leading.since.max(machine.resumed_at()));
        state.checked.leading = Some(LeaderState {
            epoch,
            voters: voters_offset,
            since,
            next_check: now + Time::from_millis(CHECK_INTERVAL_MS),
        });
        let keys = state.voters.current(machine);
        let is_voter = keys.iter().any(|key| key.id == node.id());
        let others = keys.iter().filter(|key| key.id != node.id());
        let mut fetch_times: Vec<Time> = others
            .map(|key| machine.last_fetch_of(key.id).unwrap_or(Time::ZERO))
            .collect();
        fetch_times.sort_unstable_by(|a, b| b.cmp(a));
        // With a single voter, Kafka's leader never resigns for lack of fetches, even if that voter is another node.
        let others_needed = if keys.len() > 1 {
            keys.len() / 2 + 1 - usize::from(is_voter)
        } else {
            0
        };
        let last_fetch = match others_needed.checked_sub(1) {
            Some(at) => fetch_times.get(at).copied().unwrap_or(since),
            None => now,
        };
        let fetch_timeout_ms = machine.started_config().server().quorum.fetch_timeout_ms;
        self.check(Observed::Leading(Leadership {
            epoch,
            unheard_for: now.since(last_fetch.max(since).max(self.machine.clock_behind_until())),
            limit: Time::from_millis(3 * u64::from(fetch_timeout_ms.unsigned_abs())),
            is_voter,
        }));
    }

    /// Checks after a disk change whether the written data is durable, and detects new snapshots.
    pub(super) fn check_files(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        // A process that halts after a disk error acknowledges nothing any more.
        let is_healthy = self.is_healthy();
        let log_is_durable = state.listing.is_log_durable();
        let state_file_is_durable = state.listing.is_quorum_state_durable();
        let initial_end = *state
            .checked
            .initial_end
            .get_or_insert(state.log.end_offset());
        if is_healthy {
            self.record_comparison(Comparison::Durability);
        }
        if is_healthy && !state_file_is_durable {
            self.check(Observed::NotDurable("quorum-state"));
        }
        if is_healthy && !log_is_durable && state.log.end_offset() > initial_end {
            self.check(Observed::NotDurable("a batch"));
        }
        state.compared.replica.forget();
        state.checked.is_durable = log_is_durable && state_file_is_durable;
        state.checked.durable_snapshot = state.listing.latest_durable_snapshot();
        if state.checked.log_start.is_none() {
            self.report_initial_snapshot(state.checked.durable_snapshot);
        }
        state.checked.first_segment = state.listing.first_segment_offset();
        let alignment = self.machine.started_rules().raft.snapshot_alignment;
        for id in state.listing.take_new_snapshots() {
            self.check(Observed::Checkpoint { id, alignment });
            self.check_snapshot(id);
        }
        self.check_log_start(state, node);
    }

    /// Passes on the voters in the snapshot of a new process, and its records if they were committed before the run.
    fn report_initial_snapshot(&mut self, latest: Option<OffsetAndEpoch>) {
        let invariants = &mut self.observer.invariants;
        if let Some(id) = latest {
            let voters = activation::snapshot_voters(self.machine, id);
            invariants.set_initial_voters(self.id, id.offset, voters.as_ref());
        }
        if let Some(id) = latest.filter(|id| id.offset > invariants.logs().committed_end()) {
            let file = activation::snapshot_file(self.machine, id);
            let decode = || activation::data_records(&file).collect();
            let records = (file.len() <= MAX_REPLAYED_SNAPSHOT_BYTES)
                .then(|| self.machine.disk().shared_files().cached(&file, (), decode));
            invariants.set_initial_snapshot(self.id, id.offset, records);
        }
    }

    /// Reports the log start offset and the latest durable snapshot, if either changed.
    pub(super) fn check_log_start(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        let log_start = LogStartState {
            start: node.log_start_offset().max(state.checked.first_segment),
            latest: state.checked.durable_snapshot,
        };
        if self.machine.process().is_some() && state.checked.log_start != Some(log_start) {
            self.check(Observed::LogBegins(log_start));
            state.checked.log_start = Some(log_start);
        }
    }

    /// Tracks the position of a listener. Returns a violation if it is notified of leadership before it has reached that epoch.
    pub(super) fn check_listener(
        &mut self,
        state: &mut MachineState,
        listener: Listener,
        callback: Callback,
    ) -> Option<ContractViolation> {
        let (position, snapshot_epoch) = &mut state.checked.listeners[listener as usize];
        match callback {
            Callback::Commit(_, last) => *position = last.saturating_add(1),
            Callback::LoadSnapshot(id) => (*position, *snapshot_epoch) = (id.offset, id.epoch),
            Callback::LeaderChange(change) if change.is_leader(self.machine.id()) => {
                let log = self.observer.invariants.logs().replica(self.machine.id())?;
                let reached_epoch = log
                    .batch_at(*position - 1)
                    .map_or(*snapshot_epoch, |stored| stored.batch.leader_epoch());
                self.record_comparison(Comparison::ListenerPosition);
                return (reached_epoch < change.epoch).then_some(
                    ContractViolation::LedBeforeCaughtUp {
                        epoch: change.epoch,
                        epoch_start_offset: None,
                        position: *position,
                    },
                );
            }
            _ => {}
        }
        None
    }

    /// Reports each request version the first time that it is received.
    pub(super) fn check_request_versions(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        while let Some(&(api, version)) =
            node.request_versions().get(state.checked.request_versions)
        {
            state.checked.request_versions += 1;
            let receiver = self.machine.started_rules();
            self.check(Observed::Request {
                api,
                version,
                receiver,
            });
        }
    }

    fn check_snapshot(&mut self, id: OffsetAndEpoch) {
        let file = activation::snapshot_file(self.machine, id);
        let values: Vec<_> = activation::data_values(&file).collect();
        let (voters, records) = if self
            .observer
            .invariants
            .needs_records_of_checkpoint(id.offset, values.iter())
        {
            activation::checkpoint_content(self.machine, id)
        } else {
            (activation::snapshot_voters(self.machine, id), Vec::new())
        };
        self.check(Observed::CheckpointContent {
            id,
            voters: voters.as_ref(),
            records: &records,
        });
        if id.offset > 0 && !file.is_empty() {
            self.observer
                .new_snapshots
                .push((self.id, id.offset, values));
            self.observer
                .seen_snapshots
                .insert(super::rechecks::digest(&file));
        }
    }

    /// If a leader's high watermark moved, reports it with the voters that count toward the majority.
    pub(super) fn check_commit(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        let Some(offset) = node
            .high_watermark()
            .filter(|_| node.role() == raft::Role::Leader)
        else {
            return;
        };
        // A leader uses a new voter set before syncing it, so a power loss can remove the set that formed the majority.
        let has_lost_tail =
            self.machine.process().is_none() && state.log.end_offset() < node.log_end_offset();
        if state.checked.committed_offset == Some(offset) || has_lost_tail {
            return;
        }
        state.checked.committed_offset = Some(offset);
        let voters = state.voters.current(self.machine);
        // The voters whose disks still have the directory id that the voter set records.
        let intact_voters: Vec<NodeId> = voters
            .iter()
            .filter(|key| {
                let on_disk = self.observer.directories.get(&key.id).copied();
                key.directory_id.is_none() || on_disk.is_none() || key.directory_id == on_disk
            })
            .map(|key| key.id)
            .collect();
        self.check(Observed::Commits {
            offset,
            voters: Voters::new(voters.len(), &intact_voters),
        });
        if self.observer.is_strict {
            let epoch = node.epoch();
            self.report_fact(Fact::LeaderCommittedIn { offset, epoch });
        }
    }

    /// Reports changes to the loader's image, and to the controller's image at its last stable offset.
    pub(super) fn check_metadata(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        // A broker's loader skips a record that its release cannot apply, so only complete images are checked.
        if let Some(loader) = node.loader().filter(|loader| loader.is_complete) {
            let offset = loader.offset;
            if offset != state.checked.image_offset {
                state.checked.image_offset = offset;
                state.compared.image.update((offset, loader.image.hash()));
                self.check(Observed::Image(observed_image(node, offset, loader.image)));
            }
        }
        let stable = self.check_stable_state(state, node);
        state.compared.reverts.observe(node.is_active(), stable);
        if self.is_healthy() {
            self.rechecks(node).check_changed_metadata(state);
        }
    }

    /// Reports the controller's state if its stable offset has moved, and returns that offset.
    fn check_stable_state(&mut self, state: &mut MachineState, node: NodeView<'_>) -> Option<i64> {
        let (stable, image) =
            if let Some(controller) = node.model().and_then(node::Node::controller) {
                let offsets = controller.offsets();
                let stable = offsets.last_stable_offset();
                if stable == state.checked.stable_offset
                    || is_stable_at_snapshot_end(state, node, stable)
                {
                    return Some(stable);
                }
                (
                    stable,
                    offsets
                        .timeline()
                        .state_at(stable)
                        .map(quorum_controller::ControlState::image),
                )
            } else if let Some((stable, image)) = node.reported_stable_state() {
                (stable, Some(image))
            } else {
                return node.reported_state_at_snapshot_end().map(|(end, _)| end);
            };
        if std::mem::replace(&mut state.checked.stable_offset, stable) != stable
            && let Some(image) = image
        {
            state.compared.stable.update((stable, image.hash()));
            self.check(Observed::Stable(observed_image(node, stable, image)));
        }
        Some(stable)
    }

    /// Reports a broker's start, state changes, warnings and metadata image.
    pub(super) fn observe_broker(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        let Some(broker) = node.broker() else { return };
        if state.broker_state.is_none() {
            self.check(Observed::BrokerStarted {
                incarnation: broker.incarnation(),
                rules: node.rules(),
            });
        }
        if state.broker_state.replace(broker.state()) != Some(broker.state()) {
            self.record(JournalEvent::Broker(node.id(), broker.state()));
        }
        for warning in &broker.warnings()
            [std::mem::replace(&mut state.broker_warnings, broker.warnings().len())..]
        {
            self.record(JournalEvent::Warned(warning.clone()));
        }
        if let Some((image, offset)) = broker.metadata()
            && node.loader().is_some_and(|loader| loader.is_complete)
            && state.broker_offset.replace(offset) != Some(offset)
        {
            self.check(Observed::BrokerImage(observed_image(node, offset, image)));
        }
    }
}
