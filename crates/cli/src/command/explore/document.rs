use serde_json::{Value, json};

use super::arguments::ExploreArgs;
use super::summary::{Summary, TriagedSeed};
use files::json;
use scenario::action::QuorumKind;

/// The whole exploration.
pub(super) fn document(args: &ExploreArgs, summary: &Summary) -> Value {
    let releases = args.kafka.iter().flat_map(|set| &set.0);
    let releases: Vec<&str> = releases.map(|one| one.name()).collect();
    let failures: Vec<Value> = summary
        .failures
        .iter()
        .map(|outcome| failure(args, outcome))
        .collect();
    json!({
        "profile": args.profile.name(),
        "kafka": releases,
        "situations": args.situations.iter().map(|one| one.name()).collect::<Vec<_>>(),
        "voters": args.voters,
        "quorum": args.quorum.map(QuorumKind::name),
        "with": args.quirks.planted,
        "without": args.quirks.mended,
        "seeds": { "from": args.seeds.from, "to": args.seeds.to },
        "ran": summary.ran,
        "interrupted": summary.is_interrupted(),
        "ended": summary.ended.name(),
        "held": summary.ran - summary.failed,
        "failed": summary.failed,
        "new": summary.new,
        "new_only": args.new_only,
        "violations": summary.by_invariant,
        "events": summary.events,
        "messages": summary.messages,
        "faults": summary.faults,
        "simulated_us": summary.simulated_us,
        "slowest_recovery": summary.slowest.map(|(took, seed)| json!({ "us": took.as_micros(), "seed": seed })),
        "hash": format!("{:016x}", summary.hash()),
        "failures": failures,
    })
}

fn failure(args: &ExploreArgs, seed: &TriagedSeed) -> Value {
    let outcome = &seed.outcome;
    json!({
        "seed": outcome.seed,
        "hash": format!("{:016x}", outcome.hash),
        "drawn": outcome.drawn,
        "violations": seed.violations().map(|(one, bugs)| json::attributed(one, bugs)).collect::<Vec<Value>>(),
        "faults": outcome.faults,
        "command": args.again(&args.releases(), &args.selection(), outcome.seed),
    })
}
