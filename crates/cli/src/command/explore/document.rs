//! The result of a fault campaign (one simulation with random faults per seed) as JSON.

use std::collections::BTreeMap;

use campaign::{SeedResult, Seeds, StopReason, Summary, ViolationRecord};
use scenario::action::QuorumKind;
use serde::Serialize;

use super::arguments::ExploreArgs;

#[derive(Serialize)]
struct Recovery {
    #[serde(rename = "us")]
    duration_us: u64,
    seed: u64,
}

#[derive(Serialize)]
pub(super) struct Document<'a> {
    profile: &'a str,
    kafka: Vec<&'static str>,
    situations: Vec<&'static str>,
    voters: Option<u64>,
    quorum: Option<&'static str>,
    with: &'a [&'static str],
    without: &'a [&'static str],
    seeds: Seeds,
    #[serde(rename = "ran")]
    seed_count: u64,
    interrupted: bool,
    #[serde(rename = "ended")]
    stop_reason: StopReason,
    passed_count: u64,
    failed: u64,
    #[serde(rename = "new")]
    unexplained_count: u64,
    new_only: bool,
    #[serde(rename = "hidden")]
    accepted_count: u64,
    violations: BTreeMap<&'a str, u64>,
    events: u64,
    messages: u64,
    faults: u64,
    simulated_us: u64,
    slowest_recovery: Option<Recovery>,
    hash: String,
    failures: Vec<FailedSeed<'a>>,
}

pub(super) fn document<'a>(
    args: &'a ExploreArgs,
    summary: &'a Summary,
    stop_reason: StopReason,
) -> Document<'a> {
    let releases = args.kafka_releases();
    let failures = summary.failures.iter().map(|result| failure(args, result));
    Document {
        profile: args.profile.name(),
        kafka: releases.iter().map(|release| release.name()).collect(),
        situations: args.situation_names(),
        voters: args.voters,
        quorum: args.quorum.map(QuorumKind::name),
        with: args.override_args().injected_bugs(),
        without: args.override_args().fixed_bugs(),
        seeds: args.seeds,
        seed_count: summary.seed_count(),
        interrupted: stop_reason == StopReason::Interrupted,
        stop_reason,
        passed_count: summary.seed_count() - summary.failed,
        failed: summary.failed,
        unexplained_count: summary.new,
        new_only: args.new_only,
        accepted_count: summary.hidden,
        violations: seeds_by_invariant(summary),
        events: summary.events,
        messages: summary.messages,
        faults: summary.faults,
        simulated_us: summary.simulated_us,
        slowest_recovery: summary
            .slowest
            .map(|(duration_us, seed)| Recovery { duration_us, seed }),
        hash: format!("{:016x}", summary.hash()),
        failures: failures.collect(),
    }
}

#[derive(Serialize)]
struct FailedSeed<'a> {
    seed: u64,
    hash: String,
    #[serde(rename = "drawn")]
    cluster_description: &'a str,
    result: &'static str,
    violations: &'a [ViolationRecord],
    faults: u64,
    command: String,
}

fn failure<'a>(args: &ExploreArgs, result: &'a SeedResult) -> FailedSeed<'a> {
    FailedSeed {
        seed: result.seed,
        hash: format!("{:016x}", result.hash),
        cluster_description: &result.description,
        result: result.result().name(),
        violations: &result.violations,
        faults: result.faults,
        command: args.repeat_command(result.seed),
    }
}

pub(super) fn seeds_by_invariant(summary: &Summary) -> BTreeMap<&str, u64> {
    summary
        .by_invariant
        .iter()
        .map(|(id, count)| (id.as_str(), count.times))
        .collect()
}
