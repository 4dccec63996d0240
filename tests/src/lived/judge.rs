use std::collections::BTreeSet;

use bytes::Bytes;
use engine::{expecting, migrated};
use kraftsim::recorded;
use simulator::scenario::run::{Files, Options, Session, run};
use simulator::scenario::{VERSION, parse};

use super::align::{Step, align, same};
use super::brokers::{BrokerVerdict, judge_brokers};
use super::header::header;
use super::log::{Entry, Log};
use super::player::Player;
use super::processes;
use super::recording::{Recording, is_injected, updates_features};
use crate::agree::Exits;
use crate::recorded::Record;
use crate::recorded::lived::Operation;

/// The result for one action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionVerdict {
    /// Number of the action, counted from 1.
    pub number: u64,
    /// The differences from the recording; empty if there are none.
    pub differences: Vec<String>,
}

/// The result for one cluster history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LivedVerdict {
    pub title: String,
    pub actions: Vec<ActionVerdict>,
    /// Differences that belong to no single action: checkpoints, directories, and the ends of processes.
    pub global_differences: Vec<String>,
    /// Number of records from the recording that were given to the simulated cluster.
    pub given: usize,
    /// Number of records that the simulated cluster made itself, including registrations.
    pub generated: usize,
    /// Number of recorded checkpoints that were also made here, with the same offset and content; and number of those
    /// at another offset.
    pub checkpoints: (usize, usize),
    pub exits: Exits,
    /// The second replay, with simulated brokers. Its difference is also in `whole`.
    pub brokers: Option<BrokerVerdict>,
    /// The scenario with its output.
    pub scenario: String,
}

impl LivedVerdict {
    /// Number of actions without differences.
    pub fn agreeing(&self) -> usize {
        let agree = self
            .actions
            .iter()
            .filter(|action| action.differences.is_empty());
        agree.count()
    }

    /// All differences.
    pub fn differences(&self) -> Vec<String> {
        let actions = self.actions.iter().flat_map(|action| {
            let differences = action.differences.iter();
            differences.map(|what| format!("action {}: {what}", action.number))
        });
        actions
            .chain(self.global_differences.iter().cloned())
            .collect()
    }

    /// Whether there are no differences.
    pub fn agrees(&self) -> bool {
        self.agreeing() == self.actions.len() && self.global_differences.is_empty()
    }
}

/// Repeats a recorded history, and compares the results.
pub fn judge(recording: &Recording) -> LivedVerdict {
    let mut verdict = judge_against(recording, recording);
    let mut load = |path: &str| given(recording, path);
    // The recorded releases have known bugs that only the strict properties show.
    let current = migrated(&verdict.scenario, VERSION, &mut load).and_then(|text| {
        let outcome = run(&parse(&text)?, &Options::default(), &mut load)?;
        let violated = outcome
            .unexpected_violations()
            .map(|violation| violation.id);
        Ok(expecting(&text, &violated.collect()))
    });
    match current {
        Ok(text) => verdict.scenario = text,
        Err(problem) => verdict
            .global_differences
            .push(format!("its scenario does not run: {problem}")),
    }
    verdict.brokers = judge_brokers(recording);
    let difference = verdict
        .brokers
        .as_ref()
        .and_then(|brokers| brokers.difference.as_ref());
    verdict
        .global_differences
        .extend(difference.map(|what| format!("with simulated brokers, {what}")));
    verdict
}

/// Repeats a recorded history, and compares the results with another recording of the same actions.
pub fn judge_against(recording: &Recording, other: &Recording) -> LivedVerdict {
    let mut load = |path: &str| given(recording, path);
    let begun = Session::begin(&header(recording), &mut load);
    let session = match begun {
        Ok(session) => session,
        Err(problem) => return failed(problem.to_string()),
    };
    let mut player = Player::new(recording, session);
    let mut verdicts = Vec::new();
    let mut global_differences = Vec::new();
    let mut ends = Vec::new();
    let mut saved = Vec::new();
    for (entry, recorded) in recording.actions().iter().zip(other.actions()) {
        let number = entry.n;
        let words = &entry.action.words;
        player.session.remark(&format!("{number}. {words}"));
        if let Err(problem) = player.act(entry) {
            player.differ(format!("cannot be said: {problem}"));
        }
        player.follow(&recorded.records);
        player.compare_voters();
        if let Operation::Save(save) = &entry.action.operation {
            saved.push(player.saved(&save.save));
        }
        ends.push(player.theirs.entries.len());
        verdicts.push(ActionVerdict {
            number,
            differences: std::mem::take(&mut player.differences),
        });
    }
    global_differences.extend(expect_violations(&mut player));
    compare_logs(
        &mut player.theirs,
        &mut player.ours,
        &ends,
        &mut verdicts,
        &mut global_differences,
    );
    saved.push(player.saved("final"));
    let checkpoints =
        player
            .checkpoints
            .compare(other, &player.names, &player.theirs, &player.ours);
    for saved in saved {
        global_differences.extend(player.compare_directories(other, saved, &checkpoints.matched));
    }
    global_differences.extend(checkpoints.differences);
    global_differences.extend(processes::differences(
        &processes::recorded(other),
        &processes::simulated(player.session.journal()),
    ));
    let given = recording.actions().iter().flat_map(|entry| {
        let updates = updates_features(entry);
        let batches = entry.records.iter();
        let given = batches.filter(move |batch| is_injected(batch, updates));
        given.flat_map(|batch| &batch.records)
    });
    let given = given.filter(|record| !record.is_registration()).count();
    let registrations: usize = player.ours.registrations.values().map(Vec::len).sum();
    LivedVerdict {
        title: recording.spec.title.clone(),
        actions: verdicts,
        exits: player.exceptions.compare(other, &mut global_differences),
        global_differences,
        given,
        generated: (player.ours.entries.len() + registrations).saturating_sub(given),
        checkpoints: (checkpoints.same, checkpoints.elsewhere),
        brokers: None,
        scenario: player.session.text().to_owned(),
    }
}

fn failed(why: String) -> LivedVerdict {
    LivedVerdict {
        title: String::new(),
        actions: Vec::new(),
        global_differences: vec![why],
        given: 0,
        generated: 0,
        checkpoints: (0, 0),
        exits: Exits::default(),
        brokers: None,
        scenario: String::new(),
    }
}

/// A violated invariant is accepted only if the recording also shows the violation because of a known bug. The
/// scenario lists the expected violations.
fn expect_violations(player: &mut Player<'_, '_, '_>) -> Vec<String> {
    let violated = player.session.violations().iter();
    let ids: BTreeSet<&'static str> = violated.map(|violation| violation.id).collect();
    if ids.is_empty() {
        return Vec::new();
    }
    let interrupted = player.recording.actions().iter();
    let shows_bug = interrupted
        .into_iter()
        .any(|entry| matches!(entry.action.operation, Operation::InterruptActivation(_)));
    let mut differences = Vec::new();
    player.session.remark("What this breaks, there as here.");
    for id in ids {
        if let Err(problem) = player.execute(&format!("expect violation {id}")) {
            differences.push(problem.to_string());
        }
        if !shows_bug || id != "BOOT-1" {
            differences.push(format!("the invariant {id} is violated"));
        }
    }
    differences
}

/// The batches for a path of the scenario, taken from the recording.
fn given(recording: &Recording, path: &str) -> Result<Files, String> {
    let (_, within) = path
        .split_once("result.json/")
        .ok_or_else(|| format!("`{path}` is not within the recording"))?;
    let files: Vec<(String, Bytes)> = recorded::batches(&recording.file, within)?;
    Ok(files)
}

/// Compares the whole logs. Each difference counts for the action that wrote the recorded record.
fn compare_logs(
    theirs: &mut Log,
    ours: &mut Log,
    ends: &[usize],
    verdicts: &mut [ActionVerdict],
    global_differences: &mut Vec<String>,
) {
    let mut report = |index: usize, what: String| {
        let action = ends.iter().position(|end| index < *end);
        match action.and_then(|action| verdicts.get_mut(action)) {
            Some(verdict) => verdict.differences.push(what),
            None => global_differences.push(what),
        }
    };
    // The difference of the offsets, and the part of it that additional records of one side explain.
    let (mut reported_drift, mut explained) = (0, 0);
    let (mut only_theirs, mut only_ours) = (Vec::new(), Vec::new());
    for step in align(&theirs.entries, &ours.entries) {
        match step {
            Step::Both(index, found) => {
                let (expected, found) = (&theirs.entries[index], &ours.entries[found]);
                if !same(expected, found) {
                    report(
                        index,
                        format!("{} there, {} here", describe(expected), describe(found)),
                    );
                }
                let drift = found.offset - expected.offset - explained;
                if drift != reported_drift {
                    report(index, format!("offsets differ by {drift} from here on"));
                    reported_drift = drift;
                }
            }
            Step::OnlyRecorded(index) => {
                explained -= 1;
                only_theirs.push(theirs.entries[index].at);
                report(
                    index,
                    format!("only there: {}", describe(&theirs.entries[index])),
                );
            }
            Step::OnlySimulated(index, found) => {
                explained += 1;
                only_ours.push(ours.entries[found].at);
                report(
                    index,
                    format!("only here: {}", describe(&ours.entries[found])),
                );
            }
        }
    }
    // A record that only one side has is reported once. It must cause no other difference.
    for at in only_theirs {
        theirs.leave_out(at);
    }
    for at in only_ours {
        ours.leave_out(at);
    }
    compare_registrations(theirs, ours, global_differences);
    if reported_drift == 0 && explained == 0 {
        compare_sizes(theirs, ours, global_differences);
    }
}

fn describe(entry: &Entry) -> String {
    format!("{} in epoch no. {}", entry.record, entry.epoch)
}

/// Checks that the processes of each controller registered equally often, with the same endpoints and features.
fn compare_registrations(theirs: &Log, ours: &Log, global_differences: &mut Vec<String>) {
    let empty = Vec::new();
    let names = theirs.registrations.keys().chain(ours.registrations.keys());
    let names: std::collections::BTreeSet<&String> = names.collect();
    for name in names {
        let records_of = |log: &Log| -> Vec<Record> {
            let registrations = log.registrations.get(name).unwrap_or(&empty);
            registrations
                .iter()
                .map(|(_, registration)| registration.clone())
                .collect()
        };
        let (expected, found) = (records_of(theirs), records_of(ours));
        if expected.len() != found.len() {
            global_differences.push(format!(
                "controller {name} registers {} times there, {} here",
                expected.len(),
                found.len()
            ));
        } else if expected != found {
            let mut pairs = expected.iter().zip(&found);
            let mismatch = pairs.find(|(recorded, other)| recorded != other);
            global_differences.push(format!(
                "controller {name} registers otherwise: {mismatch:?}"
            ));
        }
    }
}

/// Compares the sizes of the batches that contain no random values.
fn compare_sizes(theirs: &Log, ours: &Log, global_differences: &mut Vec<String>) {
    for (offset, size) in &theirs.sizes {
        match ours.sizes.get(offset) {
            Some(found) if found != size => {
                global_differences.push(format!(
                    "the batch of offset {offset} has {size} bytes there, {found} here"
                ));
            }
            Some(_) => {}
            None => global_differences.push(format!("no batch begins at offset {offset} here")),
        }
    }
}
