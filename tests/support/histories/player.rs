//! Drives a simulated cluster ("here" in the messages) so that its elections and registrations follow a recording of Kafka ("there").

use std::collections::BTreeSet;

use determinism::Time;
use engine::playback::Sim;
use node::RegistrationState;
use records::NodeId;
use scenario::Problem;
use world::{Machine, World};

use super::checkpoints::Checkpoints;
use super::header::join_ids;
use super::id_placeholders::IdPlaceholders;
use super::log::{Log, batches_on, shared_placeholders, simulated_batch};
use super::processes::Exceptions;
use super::recording::Recording;
use crate::recorded::Batch;

/// Replays a recording on a simulated cluster, and collects the committed records of both.
pub(super) struct Player<'r> {
    pub recording: &'r Recording,
    pub(super) sim: Sim,
    pub id_placeholders: IdPlaceholders,
    /// The records that real Kafka has committed so far.
    pub recorded: Log,
    /// The records that the simulated cluster has committed so far.
    pub simulated: Log,
    pub(super) end_offsets: EndOffsets,
    pub checkpoints: Checkpoints,
    /// Controllers whose registrations are delayed, because they came later in the recording.
    delayed_nodes: BTreeSet<NodeId>,
    pub(super) last_stopped: Vec<NodeId>,
    pub(super) exceptions: Exceptions,
    /// The differences in the current action.
    pub(super) differences: Vec<String>,
}

/// The offsets up to which the two committed logs have been collected.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct EndOffsets {
    pub recorded: i64,
    pub simulated: i64,
}

/// The result of a replay step. An error means that the replay generated an invalid scenario command.
pub(super) type StepResult<T> = Result<T, Problem>;

impl<'r> Player<'r> {
    pub(super) fn new(recording: &'r Recording, sim: Sim) -> Self {
        Player {
            recording,
            sim,
            id_placeholders: IdPlaceholders::default(),
            recorded: Log::default(),
            simulated: Log::default(),
            end_offsets: EndOffsets::default(),
            checkpoints: Checkpoints::default(),
            delayed_nodes: BTreeSet::new(),
            last_stopped: Vec::new(),
            exceptions: Exceptions::default(),
            differences: Vec::new(),
        }
    }

    pub(super) fn execute(&mut self, command: &str) -> StepResult<Vec<String>> {
        let mut load = |path: &str| super::judge::load_batches(self.recording, path);
        let output = self.sim.enter(command, &mut load)?;
        self.checkpoints
            .observe(self.sim.run.world(), &self.recording.controllers());
        self.exceptions
            .observe(self.sim.run.world(), self.sim.run.observer().journal());
        Ok(output)
    }

    pub(super) fn report_difference(&mut self, difference: impl Into<String>) {
        self.differences.push(difference.into());
    }

    /// Runs until `predicate` holds; `condition` says the same in scenario syntax. The wait is first tried on a clone of the
    /// simulation. If it times out there, the simulation advances by only two seconds, and the result is `false`.
    pub(super) fn run_until(
        &mut self,
        condition: &str,
        timeout_secs: u64,
        predicate: impl Fn(&World) -> bool,
    ) -> StepResult<bool> {
        let mut lookahead = self.sim.run.clone();
        if lookahead.run_until(Time::from_secs(timeout_secs), |run| predicate(run.world())) {
            self.execute(&format!("run until {condition} within {timeout_secs}s"))?;
            return Ok(true);
        }
        self.execute("run 2s")?;
        Ok(false)
    }

    pub(super) fn running(&self) -> Vec<NodeId> {
        let all = self.recording.controllers();
        all.into_iter()
            .filter(|id| self.sim.node(*id).is_some())
            .collect()
    }

    /// Drops the vote requests of all other nodes, so that only `candidate` can win an election.
    pub(super) fn favour_candidate(&mut self, candidate: NodeId) -> StepResult<()> {
        let running = self.running();
        for from in running.iter().filter(|id| **id != candidate) {
            for to in running.iter().filter(|id| *id != from) {
                self.execute(&format!("drop vote-request {from} to {to}"))?;
            }
        }
        Ok(())
    }

    /// Waits until `candidate` is the leader, in a new epoch if it leads already. Returns `false` on a timeout.
    pub(super) fn await_leader(&mut self, candidate: NodeId) -> StepResult<bool> {
        if self.sim.run.leader() == Some(candidate) {
            self.await_resignation(candidate)?;
        }
        let is_elected = self.run_until(&format!("leader {candidate}"), 120, |world| {
            leader(world) == Some(candidate)
        })?;
        if !is_elected {
            self.report_difference(format!("node {candidate} does not come to lead"));
        }
        Ok(is_elected)
    }

    /// Waits until `candidate` leads and has committed `batch`, the first batch of its epoch.
    pub(super) fn await_new_epoch(&mut self, candidate: NodeId, batch: &Batch) -> StepResult<()> {
        if self.await_leader(candidate)? {
            self.await_commit(batch.end())?;
        }
        Ok(())
    }

    /// Waits until the node is no longer the leader. Returns `false` on a timeout.
    pub(super) fn await_resignation(&mut self, id: NodeId) -> StepResult<bool> {
        let has_resigned = |world: &World| leader(world) != Some(id);
        self.run_until(&format!("no leader {id}"), 60, has_resigned)
    }

    /// Causes another election, which `candidate` wins.
    pub(super) fn elect(&mut self, candidate: NodeId) -> StepResult<()> {
        self.favour_candidate(candidate)?;
        if let Some(current_leader) = self.sim.run.leader() {
            self.execute(&format!("isolate {current_leader}"))?;
            if current_leader == candidate {
                // No other node can win, so the isolated leader resigns and is then re-elected.
                self.await_resignation(current_leader)?;
                self.heal()?;
                self.favour_candidate(candidate)?;
            }
        }
        self.await_leader(candidate)?;
        self.heal()
    }

    pub(super) fn delay_registration(&mut self, id: NodeId) -> StepResult<()> {
        self.delayed_nodes.insert(id);
        self.drop_registrations(id)
    }

    fn drop_registrations(&mut self, id: NodeId) -> StepResult<()> {
        for to in self.running() {
            self.execute(&format!(
                "drop controller-registration-request {id} to {to}"
            ))?;
        }
        Ok(())
    }

    /// Stops delaying the registrations of `nodes`, and waits until those that are running have registered.
    pub(super) fn allow_registration(&mut self, nodes: &[NodeId]) -> StepResult<()> {
        if nodes.iter().any(|id| self.delayed_nodes.contains(id)) {
            self.delayed_nodes.retain(|id| !nodes.contains(id));
            self.heal()?;
        }
        let mut running = nodes.to_vec();
        running.retain(|id| self.sim.node(*id).is_some());
        if running.is_empty() {
            return Ok(());
        }
        let all_registered =
            self.run_until(&format!("registered {}", join_ids(&running)), 30, |world| {
                running.iter().all(|id| is_registered(world, *id))
            })?;
        if !all_registered {
            self.report_difference(format!("controllers {} do not register", join_ids(nodes)));
        }
        Ok(())
    }

    pub(super) fn cancel_registration_delay(&mut self, id: NodeId) {
        self.delayed_nodes.remove(&id);
    }

    /// Heals the network, but continues to delay registrations.
    pub(super) fn heal(&mut self) -> StepResult<()> {
        self.execute("heal")?;
        let running = self.running();
        for id in self.delayed_nodes.clone() {
            if running.contains(&id) {
                self.drop_registrations(id)?;
            }
        }
        Ok(())
    }

    /// Waits until the simulation has committed as many records as the recording had at `recorded_end`. Returns `false` on a timeout.
    pub(super) fn await_commit(&mut self, recorded_end: i64) -> StepResult<bool> {
        let end = recorded_end - self.end_offsets.recorded + self.end_offsets.simulated;
        self.run_until(&format!("committed at-least {end}"), 40, move |world| {
            leader(world).and_then(|id| world.machine(id)?.node()?.replica().high_watermark())
                >= Some(end)
        })
    }

    /// Appends the recorded `batches` to `self.recorded`, and the newly committed simulated batches to `self.simulated`.
    pub(super) fn collect_committed(&mut self, batches: &[Batch]) {
        let placeholders = shared_placeholders(self.recording);
        for batch in batches {
            if batch.offset < self.end_offsets.recorded {
                continue;
            }
            self.end_offsets.recorded = batch.end();
            self.recorded.push(&placeholders.resolve_batch(batch));
        }
        let Some((machine, end)) = self.committed_log() else {
            return;
        };
        let mut new_batches = batches_on(machine.disk());
        new_batches.retain(|batch| {
            batch.base_offset() >= self.end_offsets.simulated && batch.next_offset() <= end
        });
        for batch in new_batches {
            self.end_offsets.simulated = batch.next_offset();
            self.simulated
                .push(&simulated_batch(&self.id_placeholders, &batch));
        }
    }

    pub(super) fn compare_voters(&mut self) {
        let Some(node) = self.sim.run.leader().and_then(|id| self.sim.node(id)) else {
            return;
        };
        let mut entries = self.recorded.entries.iter();
        let Some(entry) = entries.rfind(|entry| entry.record["type"] == "KRaftVoters") else {
            return;
        };
        let mut recorded: Vec<String> = entry.record["data"]["voters"]
            .as_array()
            .into_iter()
            .flatten()
            .map(|voter| {
                let directory = voter["voterDirectoryId"].as_str().unwrap_or_default();
                format!("{}@{directory}", voter["voterId"])
            })
            .collect();
        let mut simulated: Vec<String> = node
            .replica()
            .voters()
            .voter_keys()
            .map(|key| {
                let directory = key.directory_id_or_zero().to_string();
                format!(
                    "{}@{}",
                    key.id,
                    self.id_placeholders.replace_in_text(&directory)
                )
            })
            .collect();
        recorded.sort();
        simulated.sort();
        if recorded != simulated {
            self.report_difference(format!("voters {recorded:?} there, {simulated:?} here"));
        }
    }

    /// The leader and its high watermark. Without a leader: the machine with the most up-to-date log, and its log end offset.
    fn committed_log(&self) -> Option<(&Machine, i64)> {
        let world = self.sim.run.world();
        if let Some(id) = self.sim.run.leader() {
            let machine = world.machine(id)?;
            let end = machine.node()?.replica().high_watermark()?;
            return Some((machine, end));
        }
        let ends = world.machines().filter_map(|machine| {
            let last = batches_on(machine.disk()).pop()?;
            Some((last.leader_epoch(), last.next_offset(), machine))
        });
        let (_, end, machine) = ends.max_by_key(|(epoch, end, _)| (*epoch, *end))?;
        Some((machine, end))
    }
}

/// The leader with the highest epoch, or `None` if no node is a leader.
pub(super) fn leader(world: &World) -> Option<NodeId> {
    let nodes = world.machines().filter_map(Machine::node);
    let leading = nodes.filter(|node| node.leader_and_epoch().leader == Some(node.id()));
    leading.max_by_key(|node| node.epoch()).map(node::Node::id)
}

pub(super) fn has_active_controller(world: &World) -> bool {
    let node = leader(world).and_then(|id| world.machine(id)?.node());
    node.is_some_and(node::Node::is_active)
}

/// Whether the controller has no registration request to send (`Settled`), and its own metadata image lists it.
fn is_registered(world: &World, id: NodeId) -> bool {
    let node = world.machine(id).and_then(Machine::node);
    node.is_some_and(|node| {
        node.registration_state() == RegistrationState::Settled
            && node.image().cluster().controller(id).is_some()
    })
}
