use serde_json::{Value, json};

use super::arguments::ExploreArgs;
use campaign::{Ended, SeedResult, Summary};
use scenario::action::QuorumKind;
use std::collections::BTreeMap;

/// The result of a campaign as JSON.
pub(super) fn document(args: &ExploreArgs, summary: &Summary, ended: Ended) -> Value {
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
        "ran": summary.ran(),
        "interrupted": ended == Ended::Interrupted,
        "ended": ended,
        "held": summary.ran() - summary.failed,
        "passed_count": summary.ran() - summary.failed,
        "failed": summary.failed,
        "new": summary.new,
        "new_only": args.new_only,
        "hidden": summary.hidden,
        "violations": by_invariant(summary),
        "events": summary.events,
        "messages": summary.messages,
        "faults": summary.faults,
        "simulated_us": summary.simulated_us,
        "slowest_recovery": summary.slowest.map(|(took, seed)| json!({ "us": took, "seed": seed })),
        "hash": format!("{:016x}", summary.hash()),
        "failures": failures,
    })
}

fn failure(args: &ExploreArgs, outcome: &SeedResult) -> Value {
    json!({
        "seed": outcome.seed,
        "hash": format!("{:016x}", outcome.hash),
        "drawn": outcome.drawn,
        "violations": outcome.violations,
        "faults": outcome.faults,
        "command": args.repeat_command(outcome.seed),
    })
}

/// The number of seeds in which each invariant was violated.
pub(super) fn by_invariant(summary: &Summary) -> BTreeMap<&str, u64> {
    summary
        .by_invariant
        .each()
        .map(|(id, count)| (id.as_str(), count.times))
        .collect()
}
