//! Continues a run after its fault until the cluster reaches the state of the fault-free run.

use std::collections::BTreeSet;

use config::ProcessRole;
use determinism::Time;
use engine::judge::Policy;
use engine::playback::Sim;
use engine::run::Run;
use node::ExitReason;
use records::NodeId;
use scenario::action::Nodes;
use scenario::condition::Fact;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Problem, Span, Statement};
use world::{Direction, LinkState, Machine};

use crate::explore::{have_caught_up, nodes_or_all};
use crate::inputs::ScenarioInputs;
use crate::shrink::file_loader;
use crate::timeouts::{ALL_TIMEOUTS, detection_time};
use crate::workload::LIVENESS_BOUND;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Writable,
    CaughtUp,
    Unfenced,
}

impl Stage {
    const ALL: [Stage; 3] = [Stage::Writable, Stage::CaughtUp, Stage::Unfenced];

    fn invariant(self) -> &'static str {
        match self {
            Stage::Writable => "LIVE-1",
            Stage::CaughtUp => "LIVE-3",
            Stage::Unfenced => "LIVE-2",
        }
    }

    /// The condition that completes this stage; `None` if no node takes part in it.
    fn condition(self, run: &Run) -> Option<Condition> {
        let mut ids = healthy_nodes(run);
        ids.retain(|id| self != Stage::Unfenced || run.has_role(*id, ProcessRole::Broker));
        Some(match self {
            Stage::Writable => Condition::all([Fact::Ready, Fact::Writable]),
            _ if ids.is_empty() => return None,
            Stage::Unfenced => Fact::Unfenced(nodes_or_all(ids, run)).into(),
            Stage::CaughtUp => Condition::all(have_caught_up(nodes_or_all(ids, run), run)),
        })
    }
}

/// The running nodes that are neither paused nor partitioned from the leader.
fn healthy_nodes(run: &Run) -> Vec<NodeId> {
    let is_cut_off = |id| run.leader().is_some_and(|leader| is_cut(run, id, leader));
    let machines = run.world().machines();
    let awake = machines
        .filter(|machine| !machine.is_paused())
        .map(Machine::id);
    awake
        .filter(|id| run.is_up(*id) && !is_cut_off(*id))
        .collect()
}

/// Whether the link between two nodes is cut in either direction.
pub(crate) fn is_cut(run: &Run, a: NodeId, b: NodeId) -> bool {
    let state = |from, to| run.world().network().state(Direction { from, to });
    state(a, b) == LinkState::Cut || state(b, a) == LinkState::Cut
}

/// The state that the cluster eventually reaches if the scenario runs without an injected fault.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recovery {
    stages: BTreeSet<Stage>,
    /// The exit reason of each node that exits and stays down.
    exits: Vec<ExitReason>,
    /// The source spans of the `never` assertions that would fail even without a fault if the scenario ran longer.
    expiring_assertions: Vec<Span>,
}

impl Recovery {
    /// Extends the fault-free run of `inputs`, and records which recovery stages it reaches.
    pub(super) fn of(inputs: ScenarioInputs<'_>, policy: &Policy) -> Result<Self, Problem> {
        let (scenario, options) = (inputs.scenario, inputs.options);
        let mut sim =
            Sim::new(scenario, options, &mut file_loader(inputs.files))?.under(policy.clone());
        scenario
            .statements()
            .try_for_each(|statement| sim.play(statement))?;
        let mut recovery = Recovery::observe(&mut sim)?;
        let extended_run = sim.finish(scenario, options);
        let failures = extended_run.failures.into_iter();
        recovery.expiring_assertions = failures.map(|failure| failure.span).collect();
        Ok(recovery)
    }

    /// Every stage, and no exit.
    pub(crate) fn complete() -> Self {
        Recovery {
            stages: Stage::ALL.into(),
            ..Recovery::default()
        }
    }

    /// Extends a run without faults, and records which stages it reaches.
    pub(crate) fn observe(sim: &mut Sim) -> Result<Self, Problem> {
        let (mut recovery, added) = (Recovery::default(), &mut Vec::new());
        // A fault that the scenario injected may still be active, and may not have caused a timeout yet.
        let wait = Timing::RunFor(ALL_TIMEOUTS + detection_time(&sim.run));
        add(sim, added, wait)?;
        for stage in Stage::ALL {
            if !wait_for(stage, sim, added)? {
                break;
            }
            recovery.stages.insert(stage);
        }
        let machines = sim.run.world().machines();
        recovery.exits = machines.filter_map(Machine::exit_reason).collect();
        Ok(recovery)
    }

    /// The liveness property of the first stage that is not reached; `None` if the cluster recovers.
    pub(crate) fn unmet_property(&self) -> Option<&'static str> {
        let mut stages = Stage::ALL.into_iter();
        Some(
            stages
                .find(|stage| !self.stages.contains(stage))?
                .invariant(),
        )
    }

    /// Waits past `restart_at`, and then for each stage that the fault-free run reached. A timeout violates a liveness property.
    /// Returns the commands that it has executed.
    pub(super) fn await_recovery(
        &self,
        sim: &mut Sim,
        restart_at: Time,
    ) -> Result<Vec<Command>, Problem> {
        let mut added = Vec::new();
        sim.stop_watching(|span| self.expiring_assertions.contains(span));
        let start_time = sim.run.world().environment().start().1;
        let earliest = restart_at + start_time + detection_time(&sim.run);
        if sim.run.now() <= earliest {
            let wait = Timing::RunFor(earliest.since(sim.run.now()));
            add(sim, &mut added, wait)?;
        }
        self.await_stages(sim, &mut added)?;
        Ok(added)
    }

    /// Waits for each stage that the fault-free run reached, and returns whether the cluster has recovered. The waits go to `added`.
    pub(crate) fn await_stages(
        &self,
        sim: &mut Sim,
        added: &mut Vec<Command>,
    ) -> Result<bool, Problem> {
        for stage in &self.stages {
            // Allow time for the exits that the fault-free run also has, so that those nodes are not awaited.
            if *stage == Stage::CaughtUp && self.compare_exits(&sim.run).1 > 0 {
                add(sim, added, Timing::RunFor(ALL_TIMEOUTS))?;
            }
            if !wait_for(*stage, sim, added)? {
                return Ok(false);
            }
        }
        let (exited, _) = self.compare_exits(&sim.run);
        if exited.is_empty() {
            return Ok(true);
        }
        let running = Fact::Running(Nodes::from_ids(exited)).into();
        let invariant = Some(Stage::CaughtUp.invariant().into());
        add(sim, added, Assertion::Expect(running, invariant))?;
        Ok(false)
    }

    /// The nodes that exited only in this run, and the number of exits that only the fault-free run has.
    fn compare_exits(&self, run: &Run) -> (Vec<NodeId>, usize) {
        let (mut expected, mut unexpected) = (self.exits.clone(), Vec::new());
        for machine in run.world().machines() {
            let Some(reason) = machine.exit_reason() else {
                continue;
            };
            match expected.iter().position(|other| *other == reason) {
                Some(index) => _ = expected.swap_remove(index),
                None => unexpected.push(machine.id()),
            }
        }
        (unexpected, expected.len())
    }
}

fn add(
    sim: &mut Sim,
    added: &mut Vec<Command>,
    command: impl Into<Command>,
) -> Result<(), Problem> {
    let command = command.into();
    added.push(command.clone());
    sim.execute(&Statement::new(command)).map(drop)
}

/// Returns whether the stage completes in time.
fn wait_for(stage: Stage, sim: &mut Sim, added: &mut Vec<Command>) -> Result<bool, Problem> {
    let Some(condition) = stage.condition(&sim.run) else {
        return Ok(true);
    };
    let limit = LIVENESS_BOUND + sim.run.long_start();
    let wait = Timing::RunUntil(condition.clone(), limit, Some(stage.invariant().into()));
    add(sim, added, wait)?;
    Ok(sim.run.holds(&condition))
}
