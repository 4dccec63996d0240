//! The stored results of a campaign as JSON. A key that `explore` has too means the same here.

use std::collections::{BTreeMap, BTreeSet};

use campaign::{
    Counts, DistinctFailure, PathEvent, PathFailure, PathOutcome, SeedResult, Seeds, Transition,
    ViolationRecord,
};
use serde::Serialize;
use serde_json::Value;

use super::stored::Stored;
use crate::command::checks;
use crate::command::explore::meaning::NO_INVARIANT;
use crate::command::explore::{coverage, document, verdict};
use crate::verdict::BatchDocument;

#[derive(Serialize)]
pub(super) struct Document<'a> {
    /// The releases of kraftsim that wrote the shards.
    stored_by: &'a BTreeSet<String>,
    revision: Option<u64>,
    profile: &'a Value,
    options: &'a Value,
    seeds: Seeds,
    ran: u64,
    /// Why the results are no verdict on the whole campaign.
    incomplete: Vec<String>,
    /// The verdict on a foreign campaign. That on all files is among the keys of every command.
    #[serde(flatten)]
    own_verdict: Option<BatchDocument>,
    passed_count: u64,
    failed: u64,
    new: u64,
    violations: BTreeMap<&'a str, u64>,
    distinct: Vec<Distinct<'a>>,
    failures: &'a [SeedResult],
    pending: &'a [SeedResult],
    logged_faults: Vec<&'a DistinctFailure>,
    excused: BTreeMap<String, verdict::SeedCount>,
    skipped: BTreeMap<String, verdict::SeedCount>,
    exemptions: BTreeMap<String, verdict::SeedCount>,
    checks: checks::Document,
    rules_not_consulted: &'a [String],
    path_results: PathResults<'a>,
    coverage: coverage::Document<'a>,
    events: u64,
    messages: u64,
    faults: u64,
    simulated_us: u64,
    hash: String,
    /// The campaigns of the files that do not belong to this one.
    foreign: Vec<Document<'a>>,
}

#[derive(Serialize)]
struct Distinct<'a> {
    id: &'a str,
    symptom: Option<&'a str>,
    seeds: u64,
    first_seeds: Vec<u64>,
    known_bugs: &'a [String],
    violation: Option<&'a ViolationRecord>,
    command: String,
}

#[derive(Serialize)]
struct PathResults<'a> {
    ends: &'a Counts<PathOutcome>,
    causes: &'a Counts<String>,
    new: &'a Counts<PathFailure>,
    outcomes: &'a Counts<(Option<String>, String)>,
    events: &'a Counts<PathEvent>,
    transitions: &'a Counts<Transition>,
}

pub(super) fn of<'a>(stored: &'a Stored, others: &'a [Stored]) -> Document<'a> {
    let (file, summary) = (&stored.merged.file, &stored.merged.file.summary);
    let judged = summary
        .seed_count()
        .saturating_sub(file.pending().len() as u64);
    Document {
        stored_by: &stored.merged.writers,
        revision: (file.revision.map(u64::from)).or(stored.option("revision").as_u64()),
        profile: stored.option("profile"),
        options: &file.options,
        seeds: file.seeds,
        ran: summary.seed_count(),
        incomplete: stored.gaps(),
        own_verdict: None,
        passed_count: judged.saturating_sub(summary.failed),
        failed: summary.failed,
        new: summary.new,
        violations: document::seeds_by_invariant(summary),
        distinct: distinct(stored),
        failures: &summary.failures,
        pending: file.pending(),
        logged_faults: summary.logged_faults.values().collect(),
        excused: verdict::document(&summary.excused),
        skipped: verdict::skips(&summary.skipped, false),
        exemptions: verdict::skips(&summary.skipped, true),
        checks: checks::document(&summary.checks()),
        rules_not_consulted: &summary.without_effect,
        path_results: PathResults {
            ends: &summary.ends,
            causes: &summary.causes,
            new: &summary.new_paths,
            outcomes: &summary.classifications,
            events: &summary.path_events,
            transitions: &summary.transitions,
        },
        coverage: coverage::document(summary, &BTreeSet::new()),
        events: summary.events,
        messages: summary.messages,
        faults: summary.faults,
        simulated_us: summary.simulated_us,
        hash: format!("{:016x}", summary.hash()),
        foreign: others
            .iter()
            .map(|other| Document {
                own_verdict: Some(BatchDocument::of(&other.batch())),
                ..of(other, &[])
            })
            .collect(),
    }
}

fn distinct(stored: &Stored) -> Vec<Distinct<'_>> {
    let of_seeds = stored
        .merged
        .file
        .summary
        .distinct
        .iter()
        .map(|failure| Distinct {
            id: &failure.violation.id,
            symptom: Some(&failure.violation.symptom),
            seeds: failure.count,
            first_seeds: failure.seeds.clone(),
            known_bugs: &failure.violation.known_bugs,
            violation: Some(&failure.violation),
            command: stored.repeat_command(failure.earliest),
        });
    let of_paths = stored.failed_paths().into_iter().map(|group| Distinct {
        id: (group
            .failure
            .and_then(|failure| failure.invariant.as_deref()))
        .unwrap_or(NO_INVARIANT),
        symptom: group.failure.and_then(|failure| failure.symptom.as_deref()),
        seeds: group.seeds,
        first_seeds: vec![group.first_seed],
        known_bugs: group.causes,
        violation: None,
        command: stored.repeat_command(group.first_seed),
    });
    of_seeds.chain(of_paths).collect()
}
