//! One run of an upgrade path, and the reruns that find the causes of its failures.

use std::collections::BTreeSet;

use determinism::Time;
use engine::judge::{Judgement, Policy};
use engine::run::BugOverrides;
use invariants::known_failures::Precondition;
use invariants::{CheckSummary, CustomInvariant};
use releases::{KnownBug, Rules};

use crate::expected::ExpectedState;
use crate::fault::{InjectedFault, fault_effect_count};
use crate::format::EarlyUpgrade;
use crate::operator::Operator;
use crate::path::{PlannedStep, UpgradePath};
use crate::preamble;
use crate::step::{Fault, Step, UnsupportedStep};
use crate::unsupported_step::Aftermath;
use search::Failure;
use search::evidence;
use search::{Evidence, Rerun, Rerunnable};
use workload::Cluster;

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
    /// The same for the run without the injected bugs; `None` if there are none.
    released: Option<Aftermath>,
    summary: CheckSummary,
}

impl<'a> Execution<'a> {
    pub(crate) fn of(
        path: &'a UpgradePath,
        bugs: &'a BugOverrides,
        invariants: &[&dyn CustomInvariant],
    ) -> Self {
        let run = Self::run_steps(usize::MAX, path, bugs, invariants, None);
        let injected = run.injected_ids();
        if run.aftermath.is_none() || injected.is_empty() {
            return run;
        }
        let fixed = run.bugs_without(&injected);
        let released = Execution::run_steps(usize::MAX, path, &fixed, &[], None).aftermath;
        Self::run_steps(usize::MAX, path, bugs, invariants, released)
    }

    fn run_steps(
        max_steps: usize,
        path: &'a UpgradePath,
        bugs: &'a BugOverrides,
        invariants: &[&dyn CustomInvariant],
        released: Option<Aftermath>,
    ) -> Self {
        let states =
            ExpectedState::after_each_step(path).expect("only supported paths can be built");
        let mut cluster = preamble::cluster(path, &states[0], bugs);
        cluster.add_invariants(invariants);
        if path.has_jars() {
            cluster.run.stop_at_endless_loop();
        }
        let (mut executed, mut aftermath) = (Vec::new(), None);
        for (number, goal) in states.iter().enumerate().take(max_steps) {
            let rng = path.rng(path.steps[number]);
            let is_without_fault = path.steps[number].fault.is_none();
            let mut operator = Operator {
                cluster,
                goal,
                rng,
                is_without_fault,
                isolates_leaders: false,
                aftermath,
            };
            let mut fault = None;
            let effects_before = fault_effect_count(&operator.cluster);
            let is_complete = execute_step(&mut operator, path, number, &mut fault)
                .and_then(|()| match goal.unsupported {
                    Some(operation) => {
                        let before = states.iter().rfind(|state| state.unsupported.is_none());
                        operator.assess(operation, before.unwrap_or(goal), released.as_ref())
                    }
                    None => verify_step(&mut operator, path, &states, number),
                })
                .is_some();
            (cluster, aftermath) = (operator.cluster, operator.aftermath);
            if let Some(fault) = &mut fault {
                fault.has_fired = fault_effect_count(&cluster) > effects_before;
            }
            executed.push((cluster.run.now(), fault));
            if !is_complete {
                break;
            }
        }
        let mut summary = cluster.run.check_summary();
        summary.forget_first_exits(aftermath.as_ref().map_or(0, |it| it.exits.len()));
        Execution {
            path,
            bugs,
            states,
            executed,
            cluster,
            aftermath,
            released,
            summary,
        }
    }

    /// Evaluates the run, without attributing its violations to known bugs.
    pub(crate) fn judge(&self, policy: Policy) -> Judgement {
        Judgement::new(self.summary.clone(), policy)
    }

    fn bugs_without(&self, ids: &[&str]) -> BugOverrides {
        let mut bugs = self.bugs.clone();
        bugs.without.extend(ids.iter().map(|id| (*id).to_owned()));
        bugs
    }

    pub(crate) fn events(&self) -> u64 {
        self.cluster.run.world().events()
    }

    /// The causes of violations of a path on Kafka's jars: those that `kraftsim run` finds for its scenario.
    pub(crate) fn causes_on_jars(
        &self,
        violations: &[invariants::Violation],
    ) -> Vec<Vec<&'static str>> {
        let (script, _) = self.cluster.clone().into_script();
        let scenario = scenario::Scenario::from_commands("", &script);
        search::RunOnJars::causes_in(&scenario, &self.summary, violations)
    }

    /// How many steps a rerun needs: up to the one after the last sign of a failure, unless the failure could come later in it.
    fn steps_to_repeat(&self, without: &[&str]) -> usize {
        let is_disruptive = |id: &&str| KnownBug::named(id).is_ok_and(KnownBug::changes_most_runs);
        let exits = self.summary.process_exits.iter().map(|it| &it.violation);
        let times = exits.chain(self.summary.violations()).map(|it| it.at);
        let last = times
            .chain(self.summary.last_symptom.values().copied())
            .max();
        let last =
            last.filter(|_| self.injected_ids().is_empty() && !without.iter().any(is_disruptive));
        let before = self.executed.partition_point(|(end, _)| Some(*end) < last);
        last.map_or(usize::MAX, |_| before + 2)
            .min(self.executed.len())
    }

    /// Whether every process that ended was stopped cleanly.
    pub(crate) fn has_only_clean_stops(&self) -> bool {
        let mut faults = self.executed.iter().filter_map(|(_, fault)| *fault);
        !matches!(
            self.path.setup.early_upgrade,
            Some((_, EarlyUpgrade::DuringActivation))
        ) && self.summary.process_exits.is_empty()
            && !(self.path.steps()).contains(&Step::Unsupported(UnsupportedStep::ReformatLeader))
            && !faults.any(|fault| fault.kind == Fault::Crash && fault.has_fired)
    }

    pub(crate) fn evidence(&self) -> Evidence {
        let judgement = self.judge(Policy::default());
        let violations = judgement.violations().map(|entry| &entry.violation);
        evidence(violations, self.events())
    }

    /// The ids of the injected bugs, and of a custom release's behavior changes. A failure that one of them causes is never accepted.
    pub(crate) fn injected_ids(&self) -> Vec<&'static str> {
        let changes = self
            .path
            .releases()
            .into_iter()
            .flat_map(releases::Release::changes)
            .map(|change| change.id());
        self.bugs
            .with
            .iter()
            .filter_map(|id| Rules::known_bug(id).ok())
            .chain(changes)
            .collect()
    }
}

/// Carries out one step, and stores its fault in `injected`. Returns `None` if the step cannot be completed.
fn execute_step(
    operator: &mut Operator<'_>,
    path: &UpgradePath,
    number: usize,
    injected: &mut Option<InjectedFault>,
) -> Option<()> {
    let PlannedStep { step, fault, .. } = path.steps[number];
    operator.prepare(step)?;
    let Some(kind) = fault else {
        return operator.execute(step);
    };
    // Run the step without the fault first, because the fault could mask a failure of the step itself. Real nodes cannot be cloned.
    let mut trial = (!path.has_jars()).then(|| operator.clone());
    if let Some(failed) = trial.take_if(|trial| trial.execute(step).is_none()) {
        *operator = failed;
        return None;
    }
    let (run, mut rng) = (&operator.cluster.run, operator.rng.fork("fault"));
    let fault = injected.insert(match trial {
        _ if kind == Fault::LeaderIsolation => {
            operator.isolates_leaders = true;
            InjectedFault::isolate_leaders(&mut operator.cluster, rng)
        }
        Some(trial) => InjectedFault::random(kind, run, &trial.cluster.run, &mut rng),
        None => InjectedFault::estimate(kind, step, &operator.goal.nodes(), run, &mut rng),
    });
    fault.begin(&mut operator.cluster);
    operator.execute(step)?;
    fault.end(&mut operator.cluster);
    operator.end_leader_isolation();
    Some(())
}

/// Lets the clients work after a supported step, and checks the cluster.
fn verify_step(
    operator: &mut Operator<'_>,
    path: &UpgradePath,
    states: &[ExpectedState],
    number: usize,
) -> Option<()> {
    if number == 0 {
        operator.build_history(path.has_jars(), &path.configs)?;
        operator.change_bootstrap_records()?;
    } else {
        operator.touch_configs(&path.configs)?;
    }
    if path.setup.touches_records {
        // The first step prepares for every later change, and each other step follows its own.
        operator.touch_records(
            number
                .checked_sub(1)
                .map_or(states, |last| &states[last..number]),
        )?;
    }
    operator.verify()
}

impl Rerunnable for Execution<'_> {
    fn has_jars(&self) -> bool {
        self.path.has_jars()
    }

    fn may_reach(&self, bug: &KnownBug) -> bool {
        self.bugs.has_bug(bug, self.path.releases())
    }

    fn loses_unsynced_tail(&self) -> bool {
        self.cluster.run.world().has_lost_unsynced_tail()
    }

    fn mutants(&self) -> Vec<&'static str> {
        let mut injected = self.injected_ids();
        injected.retain(|id| KnownBug::named(id).is_err());
        injected
    }

    fn rerun(&self, without: &[&str], seed_offset: Option<u64>) -> Option<Evidence> {
        Some(self.observed_rerun(without, seed_offset)?.evidence)
    }

    fn observed_rerun(&self, without: &[&str], seed_offset: Option<u64>) -> Option<Rerun> {
        let (mut path, bugs) = (self.path.clone(), self.bugs_without(without));
        path.seed = path.seed.wrapping_add(seed_offset.unwrap_or(0));
        let steps = seed_offset.map_or(self.steps_to_repeat(without), |_| self.executed.len());
        let rerun = Execution::run_steps(steps, &path, &bugs, &[], self.released.clone());
        Some(Rerun::new(rerun.evidence(), &rerun.summary))
    }

    fn observations(&self) -> Option<&CheckSummary> {
        Some(&self.summary)
    }

    fn preconditions_of(&self, failure: &Failure, at: Time) -> BTreeSet<Precondition> {
        self.summary.preconditions_at(at, failure.exit)
    }

    fn additions(&self) -> Vec<&'static str> {
        self.injected_ids()
    }

    /// The original failures that recur when every injected bug and behavior change is disabled.
    fn as_released(&self) -> Option<Evidence> {
        let injected = Some(self.injected_ids()).filter(|ids| !ids.is_empty())?;
        let (mut released, original) = (self.rerun(&injected, None)?, self.evidence());
        // An injected bug can cause an exit with the same reason as a known Kafka problem, so the messages must match too.
        released.failures.retain(|(failure, _)| {
            original
                .failures
                .iter()
                .any(|(other, _)| other == failure && other.label() == failure.label())
        });
        Some(released)
    }
}
