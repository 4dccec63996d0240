//! Replays a recorded cluster history, and compares the simulation ("here" in the messages) with real Kafka ("there").

use std::collections::BTreeSet;

use engine::playback::{Files, Options, Sim, run};
use engine::with_expected_violations;
use files::recorded;
use scenario::parse;

use super::align::{DiffOp, align, entries_match};
use super::brokers::{BrokerVerdict, compare_brokers};
use super::header::header;
use super::log::{Entry, Log};
use super::player::Player;
use super::processes;
use super::recording::{Recording, is_injected, is_of_recorded_bug, updates_features};
use crate::agree::ExitCounts;
use crate::recorded::Record;
use crate::recorded::histories::Operation;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionVerdict {
    /// Counted from 1.
    pub number: u64,
    pub differences: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryVerdict {
    pub title: String,
    pub actions: Vec<ActionVerdict>,
    /// Differences that belong to no single action: checkpoints, directories, and process exits.
    pub global_differences: Vec<String>,
    pub injected_count: usize,
    /// Number of records that the simulated cluster generated, including controller registrations.
    pub generated_count: usize,
    /// Counts of recorded checkpoints: (reproduced exactly, due by log size but not simulated at the same offset).
    pub checkpoints: (usize, usize),
    pub exits: ExitCounts,
    /// The second replay, with simulated brokers. Its difference is also in `global_differences`.
    pub brokers: Option<BrokerVerdict>,
    /// The text of the generated scenario: the replayed commands and their output.
    pub scenario: String,
}

impl HistoryVerdict {
    pub fn matching_action_count(&self) -> usize {
        let agrees = |action: &&ActionVerdict| action.differences.is_empty();
        self.actions.iter().filter(agrees).count()
    }

    pub fn differences(&self) -> Vec<String> {
        let actions = self.actions.iter().flat_map(|action| {
            let differences = action.differences.iter();
            differences.map(|difference| format!("action {}: {difference}", action.number))
        });
        actions
            .chain(self.global_differences.iter().cloned())
            .collect()
    }

    pub fn agrees(&self) -> bool {
        self.matching_action_count() == self.actions.len() && self.global_differences.is_empty()
    }
}

/// Puts `refused` before each command that is refused every time, and `try` before the others that have no effect.
fn with_prefixes(
    text: &str,
    load: &mut engine::playback::LoadFiles<'_>,
) -> Result<String, scenario::Problem> {
    use scenario::ExpectedOutcome::{Any, Refusal};
    let plain = parse(text)?;
    let outcome = run(&plain, &Options::default(), load)?;
    let with_refusals = plain.with_outcomes(|statement| {
        let mut commands = outcome.ineffective.iter();
        let command = commands.find(|command| command.problem.span == statement.command.span)?;
        Some(if command.is_refusal() { Refusal } else { Any })
    });
    let failures = run(&with_refusals, &Options::default(), load)?.failures;
    let scenario = with_refusals.with_outcomes(|statement| {
        let has_failed = failures
            .iter()
            .any(|failure| failure.span == statement.command.span);
        (statement.expected_outcome() == Refusal && has_failed).then_some(Any)
    });
    Ok(scenario.rewrite(text, &outcome.printed))
}

/// Replays a recorded history, and compares the simulation with the recording.
pub fn compare_history(recording: &Recording) -> HistoryVerdict {
    let mut verdict = compare_against(recording, recording);
    let mut load = |path: &str| load_batches(recording, path);
    // The checks expose known Kafka bugs, so the scenario expects those violations.
    let migrated = with_prefixes(&verdict.scenario, &mut load).and_then(|text| {
        let outcome = run(&parse(&text)?, &Options::default(), &mut load)?;
        let violated = outcome
            .unexpected_violations()
            .map(|violation| violation.id);
        Ok(with_expected_violations(&text, &violated.collect()))
    });
    match migrated {
        Ok(text) => verdict.scenario = text,
        Err(problem) => verdict
            .global_differences
            .push(format!("its scenario does not run: {problem}")),
    }
    verdict.brokers = compare_brokers(recording);
    if let Some(brokers) = &verdict.brokers
        && let Some(difference) = &brokers.difference
    {
        let message = format!("with simulated brokers, {difference}");
        verdict.global_differences.push(message);
    }
    verdict
}

/// Replays `recording`, and compares the simulation with `oracle`: the same recording, or another one of the same actions.
pub fn compare_against(recording: &Recording, oracle: &Recording) -> HistoryVerdict {
    let sim = match Sim::begin(&header(recording)) {
        Ok(sim) => sim,
        Err(problem) => {
            return HistoryVerdict {
                global_differences: vec![problem.to_string()],
                ..HistoryVerdict::default()
            };
        }
    };
    let mut player = Player::new(recording, sim);
    let mut verdicts = Vec::new();
    let mut action_ends = Vec::new();
    let mut saved_dirs = Vec::new();
    for (entry, expected_action) in recording.actions().iter().zip(oracle.actions()) {
        let number = entry.number;
        let description = &entry.action.description;
        player.sim.add_comment(&format!("{number}. {description}"));
        if let Err(problem) = player.replay_action(entry) {
            player.report_difference(format!("cannot be said: {problem}"));
        }
        player.collect_committed(&expected_action.records);
        player.compare_voters();
        if let Operation::Save(save) = &entry.action.operation {
            saved_dirs.push(player.capture_directories(&save.save));
        }
        action_ends.push(player.recorded.entries.len());
        verdicts.push(ActionVerdict {
            number,
            differences: std::mem::take(&mut player.differences),
        });
    }
    let mut global_differences = expect_violations(&mut player);
    compare_logs(
        &mut player,
        &action_ends,
        &mut verdicts,
        &mut global_differences,
    );
    saved_dirs.push(player.capture_directories("final"));
    let checkpoints = player.checkpoints.compare(
        oracle,
        &player.id_placeholders,
        &player.recorded,
        &player.simulated,
    );
    for saved in saved_dirs {
        global_differences.extend(player.compare_directories(oracle, saved, &checkpoints.matched));
    }
    global_differences.extend(checkpoints.differences);
    global_differences.extend(processes::differences(
        &processes::recorded_processes(oracle),
        &processes::simulated_processes(player.sim.run.observer().journal()),
    ));
    let injected = recording.actions().iter().flat_map(|entry| {
        let is_feature_update = updates_features(entry);
        let batches = entry.records.iter();
        let injected = batches.filter(move |batch| is_injected(batch, is_feature_update));
        injected.flat_map(|batch| &batch.records)
    });
    let injected = injected
        .filter(|record| !record.is_controller_registration())
        .count();
    let registrations: usize = player.simulated.registrations.values().map(Vec::len).sum();
    HistoryVerdict {
        title: recording.spec.title.clone(),
        actions: verdicts,
        exits: player.exceptions.compare(oracle, &mut global_differences),
        global_differences,
        injected_count: injected,
        generated_count: (player.simulated.entries.len() + registrations).saturating_sub(injected),
        checkpoints: (checkpoints.equal_count, checkpoints.shifted_count),
        brokers: None,
        scenario: player.sim.text().to_owned(),
    }
}

/// Adds an `expect violation` line for each violated invariant. Returns a difference for each violation, except BOOT-1 after an
/// interrupted activation: real Kafka has that bug too. The exits that follow it are compared with the recorded processes.
fn expect_violations(player: &mut Player<'_>) -> Vec<String> {
    let interrupts_activation = player
        .recording
        .actions()
        .iter()
        .any(|entry| matches!(entry.action.operation, Operation::InterruptActivation(_)));
    let violations = player.sim.run.observer().invariants().violations();
    let ids: BTreeSet<&'static str> = violations
        .iter()
        .filter(|violation| !is_of_recorded_bug(violation))
        .map(|violation| violation.id)
        .filter(|id| !interrupts_activation || *id != "EXIT-1")
        .collect();
    if ids.is_empty() {
        return Vec::new();
    }
    let mut differences = Vec::new();
    player.sim.add_comment("What this breaks, there as here.");
    for id in ids {
        if let Err(problem) = player.execute(&format!("expect violation {id}")) {
            differences.push(problem.to_string());
        }
        if !interrupts_activation || id != "BOOT-1" {
            differences.push(format!("the invariant {id} is violated"));
        }
    }
    differences
}

/// Loads the recorded batches that a scenario's `write` command refers to by `path`.
pub(super) fn load_batches(recording: &Recording, path: &str) -> Result<Files, String> {
    let (_, batch_path) = path
        .split_once("result.json/")
        .ok_or_else(|| format!("`{path}` is not within the recording"))?;
    recorded::batches(&recording.file, batch_path)
}

/// Compares the complete logs, and attributes each difference to an action. `action_ends` is the recorded entry count after each one.
fn compare_logs(
    player: &mut Player<'_>,
    action_ends: &[usize],
    verdicts: &mut [ActionVerdict],
    global_differences: &mut Vec<String>,
) {
    let (recorded, simulated) = (&mut player.recorded, &mut player.simulated);
    let mut report = |index: usize, difference: String| {
        let action = action_ends.iter().position(|end| index < *end);
        match action.and_then(|action| verdicts.get_mut(action)) {
            Some(verdict) => verdict.differences.push(difference),
            None => global_differences.push(difference),
        }
    };
    // Drift is the offset difference between matching records. Records that only one log has explain part of the drift.
    let (mut reported_drift, mut explained_drift) = (0, 0);
    let (mut only_recorded, mut only_simulated) = (Vec::new(), Vec::new());
    for step in align(&recorded.entries, &simulated.entries) {
        match step {
            DiffOp::Both(index, sim_index) => {
                let (expected, actual) = (&recorded.entries[index], &simulated.entries[sim_index]);
                if !entries_match(expected, actual) {
                    report(
                        index,
                        format!("{} there, {} here", describe(expected), describe(actual)),
                    );
                }
                let drift = actual.offset - expected.offset - explained_drift;
                if drift != reported_drift {
                    report(index, format!("offsets differ by {drift} from here on"));
                    reported_drift = drift;
                }
            }
            DiffOp::OnlyRecorded(index) => {
                explained_drift -= 1;
                let entry = &recorded.entries[index];
                only_recorded.push(entry.raw_offset);
                report(index, format!("only there: {}", describe(entry)));
            }
            DiffOp::OnlySimulated(index, sim_index) => {
                explained_drift += 1;
                let entry = &simulated.entries[sim_index];
                only_simulated.push(entry.raw_offset);
                report(index, format!("only here: {}", describe(entry)));
            }
        }
    }
    // Exclude the unmatched records, which are already reported, so that they do not shift later comparisons.
    for offset in only_recorded {
        recorded.exclude_offset(offset);
    }
    for offset in only_simulated {
        simulated.exclude_offset(offset);
    }
    compare_registrations(recorded, simulated, global_differences);
    if reported_drift == 0 && explained_drift == 0 {
        compare_batch_sizes(recorded, simulated, global_differences);
    }
}

fn describe(entry: &Entry) -> String {
    format!("{} in epoch no. {}", entry.record, entry.epoch_rank)
}

/// Checks that each controller registered equally often in both logs, with the same endpoints and features.
fn compare_registrations(recorded: &Log, simulated: &Log, global_differences: &mut Vec<String>) {
    let ids = recorded
        .registrations
        .keys()
        .chain(simulated.registrations.keys());
    let ids: BTreeSet<&String> = ids.collect();
    for id in ids {
        let records_of = |log: &Log| -> Vec<Record> {
            let registrations = log.registrations.get(id).into_iter().flatten();
            registrations.map(|(_, record)| record.clone()).collect()
        };
        let (expected, actual) = (records_of(recorded), records_of(simulated));
        if expected.len() != actual.len() {
            global_differences.push(format!(
                "controller {id} registers {} times there, {} here",
                expected.len(),
                actual.len()
            ));
        } else if expected != actual {
            let mut pairs = expected.iter().zip(&actual);
            let mismatch = pairs.find(|(expected, actual)| expected != actual);
            global_differences.push(format!("controller {id} registers otherwise: {mismatch:?}"));
        }
    }
}

fn compare_batch_sizes(recorded: &Log, simulated: &Log, global_differences: &mut Vec<String>) {
    for (offset, size) in &recorded.sizes {
        match simulated.sizes.get(offset) {
            Some(actual) if actual != size => {
                global_differences.push(format!(
                    "the batch of offset {offset} has {size} bytes there, {actual} here"
                ));
            }
            Some(_) => {}
            None => global_differences.push(format!("no batch begins at offset {offset} here")),
        }
    }
}
