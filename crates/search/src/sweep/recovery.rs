//! Continues a run after its fault until the cluster reaches the state of the fault-free run.

use std::collections::BTreeSet;

use config::ProcessRole;
use determinism::Time;
use engine::playback::{InputFiles, Options, ScenarioOutcome};
use engine::run::{CrashOverlaps, Run};
use engine::{Continuation, run_continued};
use node::ExitReason;
use records::NodeId;
use scenario::action::Nodes;
use scenario::condition::{Count, Fact};
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Problem, Scenario, Span, Spanned};
use world::{Direction, LinkState, Machine};

use crate::explore::LIVENESS_BOUND;
use crate::shrink::file_loader;
use crate::timeouts::{ALL_TIMEOUTS, detection_time};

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

    fn spanned_id(self) -> Spanned<String> {
        Spanned::unspanned(self.invariant().to_owned())
    }

    /// The condition that completes this stage; `None` if no node takes part in it.
    fn condition(self, run: &Run) -> Option<Condition> {
        let mut ids = healthy_nodes(run);
        ids.retain(|id| self != Stage::Unfenced || run.has_role(*id, ProcessRole::Broker));
        let nodes = match ids.len() {
            0 if self != Stage::Writable => return None,
            count if count == run.world().machines().count() => Nodes::all(),
            _ => Nodes::from_ids(ids),
        };
        Some(match self {
            Stage::Writable => Condition::all([Fact::Ready, Fact::Writable]),
            Stage::Unfenced => Fact::Unfenced(nodes).into(),
            Stage::CaughtUp => {
                // `Fact::CaughtUp` also holds for a node with a stale high watermark, so require the current one too.
                let offset = Count::AtLeast(run.high_watermark());
                let committed = nodes
                    .0
                    .iter()
                    .map(|node| Fact::Committed(offset, Some(node.clone())));
                Condition::all([Fact::CaughtUp(nodes.clone())].into_iter().chain(committed))
            }
        })
    }
}

/// The running nodes that are neither paused nor partitioned from the leader.
fn healthy_nodes(run: &Run) -> Vec<NodeId> {
    let is_cut = |from, to| run.world().network().state(Direction { from, to }) == LinkState::Cut;
    let is_cut_off = |id| {
        run.leader()
            .is_some_and(|leader| is_cut(id, leader) || is_cut(leader, id))
    };
    let machines = run
        .world()
        .machines()
        .filter(|machine| !machine.is_paused());
    machines
        .map(Machine::id)
        .filter(|id| run.is_up(*id) && !is_cut_off(*id))
        .collect()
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
    /// Extends the fault-free run of `scenario`, and records which recovery stages it reaches.
    pub(super) fn of(
        scenario: &Scenario,
        options: &Options,
        files: &InputFiles,
        fault_free: &ScenarioOutcome,
    ) -> Result<Self, Problem> {
        let mut recovery = Recovery::default();
        let observe = |cluster: &mut Continuation<'_, '_, '_>| {
            recovery = Recovery::observe(cluster)?;
            Ok(())
        };
        let statement_count = scenario.statements().count();
        let (extended_run, _) = run_continued(
            scenario,
            (options, &fault_free.judgement.policy),
            &mut file_loader(files),
            statement_count,
            &mut CrashOverlaps::default(),
            observe,
        )?;
        recovery.expiring_assertions = extended_run
            .failures
            .into_iter()
            .map(|failure| failure.span)
            .collect();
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
        let mut missing_stages = Stage::ALL
            .into_iter()
            .filter(|stage| !self.stages.contains(stage));
        missing_stages.next().map(Stage::invariant)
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
        cluster.execute(Command::from(Assertion::Expect(
            running,
            Some(Stage::CaughtUp.spanned_id()),
        )))?;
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
    let wait = Timing::RunUntil(condition.clone(), limit, Some(stage.spanned_id()));
    cluster.execute(wait.into())?;
    Ok(cluster.run().holds(&condition))
}
