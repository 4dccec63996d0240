//! [`ExternalRun`]: the journal and the recorded states of a process whose inputs come from outside the simulation.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use itertools::Itertools as _;
use node::{Node, NodeStart, Termination};
use records::NodeId;
use world::{Machine, SimDisk, TraceEvent, World};

use super::outcome::{FinalNodeState, ScenarioOutcome};
use super::recorder::Recorder;
use super::saver::SavePoint;
use crate::observer::{JournalEntry, JournalEvent};
use crate::run::{ClusterSpec, Files, Run};

/// Records one process that the caller drives on a simulated disk. The invariants need a whole cluster, so violations are discarded.
#[derive(Debug)]
pub struct ExternalRun {
    run: Run,
    id: NodeId,
    recorder: Recorder,
    peers: BTreeSet<NodeId>,
}

impl ExternalRun {
    /// Starts the process at time zero, on a disk with these paths and contents.
    pub fn start(start: NodeStart, files: &Files) -> Self {
        let id = start.config.node_id();
        let mut world = World::manual(0);
        world.add((*start.config).clone(), (*start.rules).clone());
        world.set_wall_clock(id, start.wall_clock.millis(Time::ZERO));
        let disk = world.disk_mut(id).expect("the machine was added");
        for (path, content) in files {
            disk.put(path, content.clone());
        }
        world.start_manually(id, start.components, start.rng);
        let mut run = Run::with_world(world, ClusterSpec::default());
        run.observer_mut().keep_progress();
        ExternalRun {
            run,
            id,
            recorder: Recorder::default(),
            peers: BTreeSet::new(),
        }
    }

    /// Calls a function with the process and its disk at this time; `None` if the process did not start.
    pub fn with_node<T>(
        &mut self,
        now: Time,
        f: impl FnOnce(&mut Node, &mut SimDisk) -> T,
    ) -> Option<T> {
        let world = self.run.world_mut();
        world.set_clock(now);
        world.with_node(self.id, |node, _, disk| f(node, disk))
    }

    pub fn machine(&self) -> &Machine {
        self.run.machine(self.id).expect("the machine was added")
    }

    /// Records what has changed. Call it after the start, and once after each event of a thread.
    pub fn observe(&mut self) {
        self.run.observe(self.id);
        self.recorder.observe(&self.run, SavePoint::Iteration);
    }

    /// Records a message that was received from `peer`, or sent to `peer` if `is_received` is false.
    pub fn note_message(&mut self, peer: NodeId, kind: &'static str, is_received: bool) {
        let arrives = self.run.now();
        self.peers.insert(peer);
        self.record(JournalEvent::Saw(if is_received {
            TraceEvent::Arrived { from: peer, kind }
        } else {
            TraceEvent::Sent {
                to: peer,
                kind,
                arrives,
            }
        }));
    }

    fn record(&mut self, event: JournalEvent) {
        let now = self.run.now();
        self.run.observer_mut().record(now, Some(self.id), event);
    }

    /// Builds the outcome, listing each peer as a node with no configuration or files. The caller supplies the run hash and event count.
    pub fn finish(
        mut self,
        termination: Option<&Termination>,
        hash: u64,
        events: u64,
    ) -> ScenarioOutcome {
        if let Some(termination) = termination {
            let reason = world::DownReason::Ended(termination.clone());
            self.record(JournalEvent::Ended(reason));
        }
        self.peers.insert(self.id);
        self.peers.remove(&world::ADMINISTRATOR);
        let properties = self.machine().config().server().lines.clone();
        let final_states = self.peers.iter().map(|node| FinalNodeState {
            node: *node,
            properties: if *node == self.id {
                properties.clone()
            } else {
                BTreeMap::new()
            },
            directories: Vec::new(),
            disk: SimDisk::new(),
        });
        let (activations, simulated) = (self.run.observer().activations().to_vec(), self.run.now());
        let bootstrap = self.run.observer().bootstrap_outcome().clone();
        let (mut journal, (mut changes, _)) = (self.run.into_journal(), self.recorder.finish());
        let is_violation = |entry: &JournalEntry| matches!(entry.what, JournalEvent::Violation(_));
        let violation_indexes: Vec<usize> = journal.iter().positions(is_violation).collect();
        journal.retain(|entry| !is_violation(entry));
        for change in &mut changes {
            change.entries -= violation_indexes.partition_point(|at| *at < change.entries);
        }
        ScenarioOutcome {
            activations,
            journal,
            hash,
            hash_with_files: hash,
            events_hash: hash,
            bootstrap,
            events,
            simulated,
            final_states: final_states.collect(),
            changes,
            ..ScenarioOutcome::default()
        }
    }
}
