//! Reads the recordings of earlier releases.

use super::RunTrace;

/// Derives what 0.1.0 did not record: the kinds that [`RunTrace::trace_options`] needs, and the releases.
pub(super) fn complete(run: &mut RunTrace) {
    for event in run.trace.iter_mut().filter(|event| event.kind.is_empty()) {
        let Some(node) = event.node else { continue };
        let rest = event.message.strip_prefix(&format!("node {node}"));
        let rest = rest.unwrap_or_default();
        let kinds = [(" sends ", "message"), ("'s disk: ", "disk")];
        let kind = kinds.iter().find(|(verb, _)| rest.starts_with(verb));
        event.release = rest.strip_prefix(" starts on ").map(str::to_owned);
        event.kind = kind.map_or("", |(_, kind)| kind).to_owned();
    }
}
