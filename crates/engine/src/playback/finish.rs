//! The end of a scenario: its pending commands, its transcript and its outcome.

use std::collections::BTreeSet;

use scenario::document::{Scenario, Statement};
use scenario::secrets::{is_same_output, output_without_secrets};
use world::Machine;

use super::demands::Ineffective;
use super::executor::{Executor, Options, unchecked, unreached_format};
use super::outcome::{Left, Mismatch, ScenarioOutcome};
use super::real_output::comparable;
use crate::run::{Echo, Effect, Run};

impl Executor<'_, '_> {
    /// The commands that were refused or had no effect, which become failures or warnings.
    pub(super) fn finish_demands(&mut self) -> Vec<Ineffective> {
        let (run, agent) = (&mut self.run, &mut self.agent);
        run.settle_all();
        agent.take_effects(run);
        for waiting in std::mem::take(&mut agent.waiting) {
            agent.skip(&waiting.command, &waiting.span);
            agent
                .failures
                .extend(agent.demands.take(Effect::None, waiting.never_reached(run)));
        }
        let unmet = std::mem::take(&mut agent.demands).into_unmet();
        if agent.is_strict {
            agent
                .failures
                .extend(unmet.iter().map(Ineffective::failure));
        } else {
            let warned: BTreeSet<usize> = agent.warnings.iter().map(|one| one.span.start).collect();
            let new = unmet
                .iter()
                .filter(|one| !warned.contains(&one.problem.span.start));
            agent.warnings.extend(new.map(|one| one.problem.clone()));
        }
        unmet
    }

    pub(super) fn finish(
        mut self,
        scenario: &Scenario,
        options: &Options,
        began: Vec<usize>,
        printed: Vec<Vec<String>>,
    ) -> ScenarioOutcome {
        let faults = self.run.world().wire_faults().iter();
        let faults = faults.map(|fault| {
            format!("a message was not the same after encoding and decoding: {fault}")
        });
        let faults: Vec<String> = faults.collect();
        for fault in faults {
            self.agent.fail(&self.run, &(0..0), &fault);
        }
        self.agent.finish_never(&self.run);
        let ineffective = self.finish_demands();
        let is_compared =
            options.is_plain() && (scenario.has_transcript() || !self.agent.is_strict);
        // Only a transcript can expect such a loop.
        let endless = self.run.observer().unchecked_endless_loops();
        if !(endless.is_empty() || is_compared && scenario.has_transcript()) {
            let why = format!(
                "Kafka's code is in an endless loop on {}",
                crate::describe::nodes(&endless)
            );
            self.agent.fail(&self.run, &(0..0), &why);
        }
        let mismatches = if is_compared {
            mismatches(scenario, &printed, &self.run)
        } else {
            Vec::new()
        };
        let (run, agent) = (self.run, self.agent);
        let mut warnings = agent.warnings;
        warnings.extend(unreached_format(scenario, options));
        warnings.extend(unchecked(scenario, &run));
        warnings.extend(super::pitfalls::not_as_formatted(scenario, &run));
        let recorded = agent.recorder.map(|recorder| recorder.finish());
        let (changes, steps) = recorded.unwrap_or_default();
        let observer = run.observer();
        ScenarioOutcome {
            title: agent.title,
            mismatches,
            printed,
            began,
            failures: agent.failures,
            warnings,
            ineffective,
            violations: observer.reported_violations().cloned().collect(),
            expected_violations: agent.expected_violations,
            activations: observer.activations().to_vec(),
            hash: run.hash(),
            hash_with_files: run.hash_with_files(),
            bootstrap: observer.bootstrap_outcome().clone(),
            events: run.world().events(),
            simulated: run.now(),
            left: left(&run),
            changes,
            steps,
            // The journal can be long, so it is moved and comes last.
            journal: run.into_journal(),
        }
    }
}

fn left(run: &Run) -> Vec<Left> {
    let of = |machine: &Machine| {
        let mut disk = machine.disk().clone();
        disk.disarm();
        disk.recover();
        Left {
            node: machine.id(),
            properties: run.setting().properties_of(machine.id()),
            directories: machine.config().server().all_directories(),
            disk,
        }
    };
    run.world().machines().map(of).collect()
}

/// Whether a command has printed the lines of its transcript.
pub(super) fn is_expected(expected: &[String], printed: &[String]) -> bool {
    let mut pairs = expected.iter().zip(printed);
    expected.len() == printed.len()
        && pairs.all(|(one, other)| is_same_output(one.trim_end(), other.trim_end()))
}

/// The statements whose printed output differs from the expected output.
fn mismatches(scenario: &Scenario, printed: &[Vec<String>], run: &Run) -> Vec<Mismatch> {
    let echo = run.setting().echo;
    let is_real = run.has_real_node();
    let shown = |line: &String| {
        if echo == Echo::Verbatim {
            line.clone()
        } else {
            output_without_secrets(line)
        }
    };
    let differs = |(statement, printed): (&Statement, &Vec<String>)| {
        let expected = &statement.expected.value;
        let is_same = is_expected(expected, printed)
            || is_real && is_expected(&comparable(expected), &comparable(printed));
        (!is_same).then(|| Mismatch {
            span: statement.command.span.clone(),
            expected: expected.iter().map(shown).collect(),
            printed: printed.clone(),
        })
    };
    let statements = scenario.statements().zip(printed);
    statements.filter_map(differs).collect()
}
