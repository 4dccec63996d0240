//! One run of an upgrade path.

use std::collections::BTreeSet;

use determinism::Time;
use engine::judge::{Judgement, Policy};
use engine::run::BugOverrides;
use invariants::{CheckSummary, CustomInvariant};
use releases::Rules;
use scenario::Command;

use crate::expected::ExpectedState;
use crate::fault::{InjectedFault, is_within_model};
use crate::operator::{Operator, PathEnded, Progress};
use crate::path::{PlannedStep, UpgradePath};
use crate::preamble;
use crate::unsupported_step::Aftermath;
use search::Failure;
use search::workload::{Cluster, Fault};

/// A finished run. It ends with the first step that cannot be completed.
pub(crate) struct Execution<'a> {
    pub(crate) path: &'a UpgradePath,
    pub(crate) bugs: &'a BugOverrides,
    /// The expected cluster state after each step.
    pub(crate) states: Vec<ExpectedState>,
    /// The end time and the fault of each step that was begun.
    pub(crate) executed: Vec<(Time, Option<InjectedFault>)>,
    pub(crate) cluster: Cluster,
    /// What an unsupported step has done; `None` if the run has reached none.
    pub(crate) aftermath: Option<Aftermath>,
    summary: CheckSummary,
}

impl<'a> Execution<'a> {
    pub(crate) fn of(
        path: &'a UpgradePath,
        bugs: &'a BugOverrides,
        invariants: &[&dyn CustomInvariant],
    ) -> Self {
        let run = Self::run_steps(path, bugs, invariants, None);
        let injected = run.injected_ids();
        if run.aftermath.is_none() || injected.is_empty() {
            return run;
        }
        let mut fixed = bugs.clone();
        fixed
            .without
            .extend(injected.into_iter().map(str::to_owned));
        let released = Execution::run_steps(path, &fixed, &[], None).aftermath;
        Self::run_steps(path, bugs, invariants, released.as_ref())
    }

    /// `released` is the aftermath of the run without the injected bugs.
    fn run_steps(
        path: &'a UpgradePath,
        bugs: &'a BugOverrides,
        invariants: &[&dyn CustomInvariant],
        released: Option<&Aftermath>,
    ) -> Self {
        let states =
            ExpectedState::after_each_step(path).expect("only supported paths can be built");
        let mut cluster = preamble::cluster(path, &states[0], bugs);
        cluster.add_invariants(invariants);
        if path.has_jars() {
            cluster.run.stop_at_endless_loop();
        }
        let (mut executed, mut aftermath) = (Vec::new(), None);
        for (number, goal) in states.iter().enumerate() {
            let rng = path.rng(path.steps[number]);
            let is_without_fault = path.steps[number].fault.is_none();
            let mut operator = Operator {
                cluster,
                path,
                goal,
                rng,
                is_without_fault,
                fault: None,
                isolates_leaders: false,
                aftermath,
            };
            let earlier: Vec<_> = executed.iter().filter_map(|(_, fault)| *fault).collect();
            let is_complete = execute_step(&mut operator, number, &earlier)
                .and_then(|()| match goal.unsupported {
                    Some(operation) => {
                        let before = states.iter().rfind(|state| state.unsupported.is_none());
                        operator.assess(operation, before.unwrap_or(goal), released)
                    }
                    None => verify_step(&mut operator, &states, number),
                })
                .is_ok();
            (cluster, aftermath) = (operator.cluster, operator.aftermath);
            let fault = operator.fault.map(|fault| fault.concluded(&cluster));
            executed.push((cluster.run.now(), fault));
            if !is_complete {
                break;
            }
        }
        let mut summary = cluster.run.check_summary();
        let excused = aftermath.as_ref().map(|aftermath| aftermath.exits.len());
        summary.forget_first_exits(excused.unwrap_or(0));
        Execution {
            path,
            bugs,
            states,
            executed,
            cluster,
            aftermath,
            summary,
        }
    }

    /// Evaluates the run, without attributing its violations to known bugs.
    pub(crate) fn judge(&self, policy: Policy) -> Judgement {
        Judgement::new(self.summary.clone(), policy)
    }

    /// The run as commands, which `kraftsim run` judges as `policy` does.
    pub(crate) fn script(&self, policy: &Policy) -> Vec<Command> {
        let accept = policy.accept_line(&self.summary).into_iter();
        accept.chain(self.cluster.director.script.clone()).collect()
    }

    pub(crate) fn events(&self) -> u64 {
        self.cluster.run.world().events()
    }

    /// The ids of the injected bugs, and of a custom release's behavior changes. A failure that one of them causes is never accepted.
    pub(crate) fn injected_ids(&self) -> Vec<&'static str> {
        let releases = self.path.releases().into_iter();
        let changes = releases.flat_map(releases::Release::changes);
        let injected = self.bugs.with.iter();
        let ids = injected.filter_map(|id| Rules::known_bug(id).ok());
        ids.chain(changes.map(|change| change.id())).collect()
    }
}

/// Carries out one step, after the `earlier` faults of the path.
fn execute_step(operator: &mut Operator<'_>, number: usize, earlier: &[InjectedFault]) -> Progress {
    let path = operator.path;
    let PlannedStep { step, fault, .. } = path.steps[number];
    operator.prepare(step)?;
    let Some(kind) = fault else {
        return operator.execute(step);
    };
    // Run the step without the fault first, because the fault could mask a failure of the step itself. Real nodes cannot be cloned.
    let mut trial = (!path.has_jars()).then(|| operator.clone());
    if let Some(failed) = trial.take_if(|trial| trial.execute(step).is_err()) {
        *operator = failed;
        return Err(PathEnded);
    }
    let (mut fault, mut rng) = (InjectedFault::new(kind), operator.rng.fork("fault"));
    match kind {
        Fault::LeaderIsolation => {
            operator.isolates_leaders = true;
            fault.isolate_leaders(&mut operator.cluster, rng);
        }
        // The operator takes it between two restarts, or else after the step.
        Fault::LongPause => {}
        _ => {
            let (run, goal) = (&operator.cluster.run, operator.goal);
            let trial = trial.as_ref().map(|trial| &trial.cluster.run);
            let mut nodes = trial.map_or_else(|| goal.nodes(), |_| operator.cluster.ids());
            nodes.retain(|id| is_within_model(kind, *id, earlier, (run, goal)));
            match trial {
                Some(trial) => fault.aim(&nodes, run, trial, &mut rng),
                None => fault.estimate(&nodes, step, run, &mut rng),
            }
            let peer = fault.peer(&goal.nodes(), trial.unwrap_or(run), &mut rng);
            fault.begin(&mut operator.cluster, peer, &mut rng);
        }
    }
    operator.fault = Some(fault);
    operator.execute(step)?;
    operator.take_long_pause(None)?;
    fault.end(&mut operator.cluster);
    operator.end_leader_isolation();
    // The run without the fault counts too. If only it has shown something, the path goes on from there.
    let seen = failures(operator);
    let shows_more =
        |found: BTreeSet<Failure>| found.is_superset(&seen) && found.len() > seen.len();
    if let Some(trial) = trial.filter(|trial| shows_more(failures(trial))) {
        *operator = trial;
    }
    Ok(())
}

fn failures(operator: &Operator<'_>) -> BTreeSet<Failure> {
    operator
        .cluster
        .violations()
        .iter()
        .map(Failure::of)
        .collect()
}

/// Lets the clients work after a supported step, and checks the cluster.
fn verify_step(operator: &mut Operator<'_>, states: &[ExpectedState], number: usize) -> Progress {
    // The first step prepares for every later change, and each other step follows its own.
    let others = if number == 0 {
        operator.build_history()?;
        operator.change_bootstrap_records()?;
        states
    } else {
        operator.touch_configs()?;
        &states[number - 1..number]
    };
    if operator.path.setup.touches_records {
        operator.touch_records(others)?;
    }
    operator.verify()
}
