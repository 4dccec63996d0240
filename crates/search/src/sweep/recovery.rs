//! Continues a run after its fault until the cluster reaches the state of the fault-free run.

use std::collections::BTreeSet;

use config::ProcessRole;
use determinism::Time;
use engine::judge::Policy;
use engine::run::{CrashOverlaps, Run};
use engine::{Continuation, run_continued};
use node::ExitReason;
use records::NodeId;
use scenario::action::Nodes;
use scenario::condition::Fact;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Condition, Problem, Span};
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
        let mut recovery = Recovery::default();
        let observe = |cluster: &mut Continuation<'_, '_, '_>| {
            recovery = Recovery::observe(cluster)?;
            Ok(())
        };
        let statement_count = inputs.scenario.statements().count();
        let (extended_run, _) = run_continued(
            inputs.scenario,
            (inputs.options, policy),
            &mut file_loader(inputs.files),
            statement_count,
            &mut CrashOverlaps::default(),
            observe,
        )?;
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
    pub(crate) fn observe(cluster: &mut Continuation<'_, '_, '_>) -> Result<Self, Problem> {
        let mut recovery = Recovery::default();
        // A fault that the scenario injected may still be active, and may not have caused a timeout yet.
        cluster.execute(Timing::RunFor(ALL_TIMEOUTS + detection_time(cluster.run())).into())?;
        for stage in Stage::ALL {
            if !wait_for(stage, cluster)? {
                break;
            }
            recovery.stages.insert(stage);
        }
        let machines = cluster.run().world().machines();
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
    pub(super) fn await_recovery(
        &self,
        cluster: &mut Continuation<'_, '_, '_>,
        restart_at: Time,
    ) -> Result<(), Problem> {
        cluster.stop_watching(|span| self.expiring_assertions.contains(span));
        let start_time = cluster.run().world().environment().start().1;
        let earliest = restart_at + start_time + detection_time(cluster.run());
        if cluster.run().now() <= earliest {
            cluster.execute(Timing::RunFor(earliest.since(cluster.run().now())).into())?;
        }
        self.await_stages(cluster).map(drop)
    }

    /// Waits for each stage that the fault-free run reached, and returns whether the cluster has recovered.
    pub(crate) fn await_stages(
        &self,
        cluster: &mut Continuation<'_, '_, '_>,
    ) -> Result<bool, Problem> {
        for stage in &self.stages {
            // Allow time for the exits that the fault-free run also has, so that those nodes are not awaited.
            if *stage == Stage::CaughtUp && self.compare_exits(cluster.run()).1 > 0 {
                cluster.execute(Timing::RunFor(ALL_TIMEOUTS).into())?;
            }
            if !wait_for(*stage, cluster)? {
                return Ok(false);
            }
        }
        let (exited, _) = self.compare_exits(cluster.run());
        if exited.is_empty() {
            return Ok(true);
        }
        let running = Fact::Running(Nodes::from_ids(exited)).into();
        let invariant = Some(Stage::CaughtUp.invariant().into());
        cluster.execute(Assertion::Expect(running, invariant).into())?;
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

/// Returns whether the stage completes in time.
fn wait_for(stage: Stage, cluster: &mut Continuation<'_, '_, '_>) -> Result<bool, Problem> {
    let Some(condition) = stage.condition(cluster.run()) else {
        return Ok(true);
    };
    let limit = LIVENESS_BOUND + cluster.run().long_start();
    let wait = Timing::RunUntil(condition.clone(), limit, Some(stage.invariant().into()));
    cluster.execute(wait.into())?;
    Ok(cluster.run().holds(&condition))
}
