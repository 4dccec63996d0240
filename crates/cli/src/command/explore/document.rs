//! The parts of a campaign's JSON that runs with faults, upgrade paths, tables and stored shards share.

use campaign::{Count, StopReason, Summary};
use invariants::Skip;
use scenario::action::QuorumKind;
use serde_json::{Value, json};

use super::arguments::ExploreArgs;
use crate::command::checks;
use crate::printing::{joined, release_names};

/// The result of a fault campaign, which has one simulation with random faults per seed.
pub(super) fn of_faults(args: &ExploreArgs, summary: &Summary, stop_reason: StopReason) -> Value {
    let failures = summary.failures.iter().map(|result| {
        json!({
            "seed": result.seed,
            "hash": format!("{:016x}", result.hash),
            "drawn": result.description,
            "result": result.result(),
            "violations": result.violations,
            "faults": result.faults,
            "command": args.repeat_command(result.seed),
        })
    });
    let selection = json!({
        "profile": args.profile.name(),
        "kafka": release_names(&args.kafka_releases()),
        "situations": args.situation_names(),
        "voters": args.voters,
        "quorum": args.quorum.map(QuorumKind::name),
    });
    let slowest = summary
        .slowest
        .map(|(us, seed)| json!({ "us": us, "seed": seed }));
    let results = json!({
        "passed_count": summary.seed_count() - summary.failed,
        "failed": summary.failed,
        "new": summary.new,
        "new_only": args.new_only,
        "hidden": summary.hidden,
        "violations": seeds_by_invariant(summary),
        "events": summary.events,
        "messages": summary.messages,
        "faults": summary.faults,
        "simulated_us": summary.simulated_us,
        "slowest_recovery": slowest,
        "hash": format!("{:016x}", summary.hash()),
        "failures": failures.collect::<Value>(),
    });
    joined([selection, extent(args, summary, stop_reason), results])
}

/// The injected and fixed bugs, and the seeds that ran.
pub(super) fn extent(args: &ExploreArgs, summary: &Summary, stop_reason: StopReason) -> Value {
    json!({
        "with": args.overrides.injected_bugs,
        "without": args.overrides.fixed_bugs,
        "seeds": args.seeds,
        "ran": summary.seed_count(),
        "interrupted": stop_reason == StopReason::Interrupted,
        "ended": stop_reason,
    })
}

pub(super) fn seeds_by_invariant(summary: &Summary) -> Value {
    summary
        .by_invariant
        .iter()
        .map(|(id, count)| (id, count.times))
        .collect()
}

/// What was checked, and what was not.
pub(super) fn checks(summary: &Summary) -> Value {
    let is_exemption = |name: &str| {
        Skip::ALL
            .iter()
            .any(|skip| skip.name() == name && skip.is_exemption())
    };
    let (exemptions, skipped): (Vec<_>, Vec<_>) = summary
        .skipped
        .iter()
        .partition(|(name, _)| is_exemption(name));
    json!({
        "skipped": seed_counts(skipped),
        "exemptions": seed_counts(exemptions),
        "checks": checks::document(&summary.checks()),
    })
}

pub(super) fn seed_counts<'a>(counts: impl IntoIterator<Item = (&'a String, Count)>) -> Value {
    let entry = |count: Count| json!({ "seeds": count.times, "first_seed": count.first_seed });
    counts
        .into_iter()
        .map(|(name, count)| (name, entry(count)))
        .collect()
}
