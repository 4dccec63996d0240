//! Finishes a scenario: resolves pending commands, compares the output with the transcript, and builds the outcome.

use determinism::Time;
use invariants::CheckSummary;
use scenario::document::{Scenario, Statement};
use scenario::secrets::output_without_secrets;
use scenario::{Problem, Span};
use world::Machine;

use super::options::Options;
use super::outcome::{FinalNodeState, Mismatch, ScenarioOutcome};
use super::pitfalls::{bootstrap_warning, coverage_warnings, storm_warning};
use super::real_output::{self, matches_line_by_line};
use super::requirements::IneffectiveCommand;
use super::scenario_agent::ScenarioAgent;
use super::sim::Sim;
use crate::judge::{Judgement, stop_warnings};
use crate::run::{Echo, Effect, Run};

/// For each played statement: the time and the length of the journal before it, and what it has printed.
#[derive(Clone, Debug, Default)]
pub(super) struct StatementOutput {
    pub(super) times: Vec<Time>,
    pub(super) journal_starts: Vec<usize>,
    pub(super) printed: Vec<Vec<String>>,
}

impl ScenarioAgent {
    /// Finishes all pending assertions and commands, and returns the commands that were refused or had no effect.
    pub(super) fn finish_pending_commands(&mut self, run: &mut Run) -> Vec<IneffectiveCommand> {
        for fault in run.world().wire_faults() {
            let why = format!("a message was not the same after encoding and decoding: {fault}");
            self.fail(run, &(0..0), &why);
        }
        self.finish_never(run);
        self.collect_effects(run);
        let closed_count = self.requirements.unacknowledged.len();
        run.finish_pending_effects();
        self.collect_effects(run);
        for request in &mut self.requirements.unacknowledged[closed_count..] {
            request.is_pending = true;
        }
        for deferred in std::mem::take(&mut self.deferred) {
            self.warn_if_unevaluated(&deferred.command, &deferred.span);
            let problem = deferred.never_triggered_error(run);
            let failure = self.requirements.record_effect(Effect::None, problem);
            self.failures.extend(failure);
        }
        self.requirements.take_unmet()
    }

    /// Judges the run so far. `ineffective` lists the commands that were refused or had no effect.
    pub(super) fn judge(&self, run: &Run, ineffective: &[IneffectiveCommand]) -> Judgement {
        self.judge_summary(run.check_summary(), ineffective)
    }

    /// Like [`Self::judge`], for a run that ends here. The starts that are under way end first.
    pub(super) fn judge_end(&self, run: &Run, ineffective: &[IneffectiveCommand]) -> Judgement {
        let summary = run.summary_after_starts();
        self.judge_summary(summary.unwrap_or_else(|| run.check_summary()), ineffective)
    }

    fn judge_summary(
        &self,
        summary: CheckSummary,
        ineffective: &[IneffectiveCommand],
    ) -> Judgement {
        let mut judgement =
            Judgement::with_expected_failures(summary, self.policy.clone(), self.expected.clone());
        judgement.failed_lines = self.requirements.failed_lines(&self.failures, ineffective);
        judgement
            .unacknowledged
            .clone_from(&self.requirements.unacknowledged);
        judgement.warnings.clone_from(&self.warnings);
        judgement.notes.clone_from(&self.notes);
        judgement
    }
}

impl Sim {
    /// The verdict if the scenario ended now, with no violation attributed to a known bug. The run can continue.
    pub fn judge(&self) -> Judgement {
        let (mut run, mut agent) = (self.run.clone(), self.agent.clone());
        let ineffective = agent.finish_pending_commands(&mut run);
        agent.judge_end(&run, &ineffective)
    }

    /// Ends the run, and compares the output of the [played](Self::play) statements with the transcript of `scenario`.
    pub fn finish(self, scenario: &Scenario, options: &Options) -> ScenarioOutcome {
        let (mut run, mut agent, output) = (self.run, self.agent, self.played);
        let measurements = crate::Measurements {
            waits: agent.waits.take().unwrap_or_default(),
            ..run.measurements()
        };
        let ineffective = agent.finish_pending_commands(&mut run);
        let mut mismatches = Vec::new();
        if options.has_no_overrides() && scenario.has_transcript() {
            mismatches = find_mismatches(scenario, &output.printed, &run);
        }
        // The hashes are those of the run up to its last line, as for the generated run of which the scenario can be a copy.
        let (mut summary, events_hash) = (run.check_summary(), run.world().hash());
        let (hash, hash_with_files) = (run.hash_with(&summary), run.hash_with_files(&summary));
        if run.has_real_node() && run.has_start_under_way() {
            run.end_starts();
            summary = run.check_summary();
        }
        let summary = run.summary_after_starts().unwrap_or(summary);
        let mut judgement = agent.judge_summary(summary, &ineffective);
        for mismatch in &mismatches {
            let problem = output_mismatch(&mismatch.span, &mismatch.printed);
            judgement.mismatches.push(problem);
        }
        let mut warnings = agent.warnings;
        warnings.extend(coverage_warnings(scenario, &run));
        warnings.extend(bootstrap_warning(scenario, &run));
        warnings.extend(storm_warning(judgement.check_summary()));
        warnings
            .extend(stop_warnings(&judgement.checks()).map(|message| Problem::new(0..0, message)));
        judgement.warnings.clone_from(&warnings);
        warnings.extend(logged_faults(&judgement));
        let recorded = agent.recorder.map(|recorder| recorder.finish());
        let (changes, mut steps) = recorded.unwrap_or_default();
        run.observer_mut()
            .record_final_violations(judgement.check_summary());
        if let Some(&last) = steps.last() {
            steps.resize(run.observer().journal().len(), last);
        }
        let observer = run.observer();
        ScenarioOutcome {
            title: agent.title,
            omitted_events: observer.omitted_events,
            mismatches,
            printed: output.printed,
            began: output.journal_starts,
            failures: judgement.failed_lines().cloned().collect(),
            stalled_nodes: agent.stalled_nodes,
            warnings,
            ineffective,
            violations: judgement
                .violations()
                .map(|entry| entry.violation.clone())
                .collect(),
            expected_violations: agent.expected.invariants().map(str::to_owned).collect(),
            judgement,
            activations: observer.activations().to_vec(),
            hash,
            hash_with_files,
            events_hash,
            bootstrap: observer.bootstrap_outcome().clone(),
            is_uniformly_formatted: observer.is_uniformly_formatted(),
            events: run.world().events(),
            simulated: run.now(),
            final_states: final_states(&run),
            measurements,
            answers: run.answers(&options.questions),
            changes,
            steps,
            // This field comes last because it consumes `run`, to avoid copying a long journal.
            journal: run.into_journal(),
        }
    }
}

/// A warning for each fault that a real node has logged.
pub(super) fn logged_faults(judgement: &Judgement) -> impl Iterator<Item = Problem> {
    let faults = judgement.logged_faults().iter();
    faults.map(|fault| Problem::new(0..0, fault.to_string()))
}

fn final_states(run: &Run) -> Vec<FinalNodeState> {
    let final_state = |machine: &Machine| {
        let mut disk = machine.disk().clone();
        disk.disarm();
        disk.recover();
        FinalNodeState {
            node: machine.id(),
            properties: run.spec().properties_of(machine.id()),
            directories: machine.config().server().all_directories(),
            disk,
        }
    };
    run.machines().map(final_state).collect()
}

pub(super) fn output_mismatch(span: &Span, printed: &[String]) -> Problem {
    let message = format!("the output differs; printed: {}", printed.join(" / "));
    Problem::new(span.clone(), message)
}

fn find_mismatches(scenario: &Scenario, printed: &[Vec<String>], run: &Run) -> Vec<Mismatch> {
    let mask = |line: &String| match run.spec.echo {
        Echo::Verbatim => line.clone(),
        Echo::Masked => output_without_secrets(line),
    };
    let differs = |(statement, [expected, printed]): (&Statement, [Vec<String>; 2])| {
        let is_same = matches_line_by_line(&expected, &printed)
            || run.has_used_jars() && real_output::matches_normalized(&expected, &printed);
        (!is_same).then(|| Mismatch {
            span: statement.command.span.clone(),
            expected: expected.iter().map(mask).collect(),
            printed,
        })
    };
    let outputs = scenario::old::comparable_output(scenario, printed);
    let statements = scenario.statements().zip(outputs);
    statements.filter_map(differs).collect()
}
