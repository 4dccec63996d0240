//! Reads recordings of format 1, which kraftsim 0.1.0 to 0.1.5 wrote. Their hash and their digest of the commands depend on the wording
//! of those releases, so only their events are compared.

use std::collections::{BTreeMap, BTreeSet};

use super::trace::{RunTrace, TraceEvent};

/// Marks the run as old, and derives what 0.1.0 did not record: the kinds that tell the detail of the trace, and the releases.
pub(super) fn complete(run: &mut RunTrace) {
    run.is_old = true;
    for event in run.trace.iter_mut().filter(|event| event.kind.is_empty()) {
        let Some(node) = event.node else { continue };
        let rest = event
            .message
            .strip_prefix(&format!("node {node}"))
            .unwrap_or_default();
        let kinds = [(" sends ", "message"), ("'s disk: ", "disk")];
        let kind = kinds.iter().find(|(verb, _)| rest.starts_with(verb));
        event.release = rest.strip_prefix(" starts on ").map(str::to_owned);
        event.kind = kind.map_or("", |(_, kind)| kind).to_owned();
    }
}

/// Removes from both runs what only kraftsim has changed, and not the simulated cluster.
pub(super) fn make_comparable(recorded: &mut RunTrace, replayed: &mut RunTrace) {
    for run in [&mut *recorded, &mut *replayed] {
        remove_repeated_callbacks(&mut run.trace);
        // The events had the wording of version 1, whatever the version of their scenario.
        run.trace.retain_mut(|event| {
            let comparable = scenario::old::comparable_line(1, &event.message);
            comparable.map(|text| event.message = text).is_some()
        });
    }
    // There are more checks today, and some report earlier. Each invariant that was violated must still be violated.
    let violations = replayed.trace.iter().filter(|event| is_violation(event));
    let reported: BTreeSet<String> = violations.map(|event| event.message.clone()).collect();
    for run in [&mut *recorded, &mut *replayed] {
        run.trace.retain(|event| !reported.contains(&event.message));
    }
    // The wording of these messages has changed, so only their lines count.
    let (warnings, failures) = (&recorded.warnings, &recorded.failures);
    let is_new = |line| warnings.iter().chain(failures).all(|old| old.line != line);
    replayed.warnings.retain(|new| is_new(new.line));
    replayed.failures.retain(|new| is_new(new.line));
}

fn is_violation(event: &TraceEvent) -> bool {
    event.message.starts_with("VIOLATION of ")
}

/// Those releases listed a node's last callbacks again whenever they observed it. A process never receives the same one twice.
fn remove_repeated_callbacks(trace: &mut Vec<TraceEvent>) {
    let mut seen: BTreeMap<Option<i32>, BTreeSet<String>> = BTreeMap::new();
    trace.retain(|event| {
        if event.release.is_some() {
            seen.remove(&event.node);
        }
        !event.message.contains(": handle")
            || seen
                .entry(event.node)
                .or_default()
                .insert(event.message.clone())
    });
}
