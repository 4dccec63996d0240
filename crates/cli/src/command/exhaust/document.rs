//! The result of an exhaustive search as JSON.

use files::scenarios::ScenarioText;
use search::exhaust::{Bounds, ExhaustiveSearch};
use serde_json::{Value, json};

use super::results::{SearchSummary, line_numbers};
use crate::command::checks;
use crate::printing::{node_numbers, strings, without_empty};

pub(super) fn document(
    source: &ScenarioText,
    search: Option<&ExhaustiveSearch>,
    summary: &SearchSummary,
    bounds: Bounds,
) -> Value {
    let results = &summary.results;
    let ending = match (&results.counterexample, summary.limit) {
        (Some(_), _) => "violation",
        (None, _) if summary.failed_path_count() > 0 => "expectation-failed",
        (None, Some(_)) => "incomplete",
        (None, None) => "no-violation",
    };
    let counterexample = results.counterexample.as_ref().map(|example| {
        json!({
            "violation": files::json::violation(&example.violation),
            "known_bugs": example.causes,
            "faults": strings(&example.path.deviations),
            "commands": strings(&example.path.commands),
        })
    });
    let document = json!({
        "file": source.name,
        "ending": ending,
        "bounds": {
            "crashes": bounds.crashes,
            "power_losses": bounds.power_losses,
            "drops": bounds.drops,
            "reorderings": bounds.reorderings,
            "timeouts": bounds.timeouts,
            "restart_after_us": bounds.restart_after.as_micros(),
            "window_us": bounds.window.as_micros(),
        },
        "started_nodes": search.map_or_default(|search| node_numbers(&search.started)),
        "moved_lines": summary.moved_lines,
        "partitioned": search.is_some_and(ExhaustiveSearch::is_partitioned),
        "from_line": summary.from_line,
        "unreached_without_fault": search.and_then(ExhaustiveSearch::unmet_liveness_property),
        "states": results.states,
        "paths": results.paths,
        "pruned": results.pruned,
        "outcomes": summary.rows,
        "observed": summary.observed,
        "rules_not_consulted": summary.unused_rules,
        "checks": checks::document(&results.checks),
        "limit": summary.limit,
        "complete_up_to_faults": summary.complete_depth,
        "counterexample": counterexample,
        // The worst result of the paths that ran.
        "verdict": results.batch.as_one_run().result,
        "paths_with_added_wait": results.waiting_paths,
        "unacknowledged_paths": results.unacknowledged.paths,
        "unacknowledged_lines": line_numbers(&source.text, &results.unacknowledged.requests),
        "unjudged_lines": line_numbers(&source.text, &results.unacknowledged.unjudged),
    });
    without_empty(document, &["observed"])
}
