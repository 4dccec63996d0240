//! Lists the metadata logs after a rehearsal phase: one node's log in detail, and how the other logs differ from it.

use engine::describe;
use engine::observer::LogBatches;
use rehearse::PhaseOutcome;
use rehearse::input::given::node_files::{indexed_log, shown_batches};
use rehearse::input::given::subject::InputNode;

/// A node's log before and after a phase (the first start, or one upgrade step).
struct Log<'a> {
    source: &'a InputNode,
    after: LogBatches,
    before: LogBatches,
}

fn logs<'a>(
    sources: &'a [InputNode],
    before: Option<&PhaseOutcome>,
    phase: &PhaseOutcome,
) -> Vec<Log<'a>> {
    let log_of = |source: &'a InputNode| {
        let id = source.node();
        let earlier = before.and_then(|before| before.nodes.get(&id));
        let old_disk = earlier.map_or(&source.loaded.disk, |node| &node.disk);
        Some(Log {
            source,
            after: indexed_log(&phase.nodes.get(&id)?.disk, source.server()),
            before: indexed_log(old_disk, source.server()),
        })
    };
    sources.iter().filter_map(log_of).collect()
}

/// The leader's log (without a leader, the longest) from the first batch that changed in this phase, and how the others differ.
pub(super) fn lines(
    sources: &[InputNode],
    before: Option<&PhaseOutcome>,
    phase: &PhaseOutcome,
) -> Vec<String> {
    let logs = logs(sources, before, phase);
    let leader_log = logs
        .iter()
        .find(|log| phase.leader == Some(log.source.node()));
    let Some(shown) = leader_log.or(logs.iter().max_by_key(|log| log.after.len())) else {
        return Vec::new();
    };
    let mut lines = changes(shown);
    for other in logs.iter().filter(|log| !std::ptr::eq(*log, shown)) {
        let common_len = other.after.common_len(0, &shown.after, 0);
        if common_len < other.after.len() {
            lines.extend(changes(other));
            continue;
        }
        let description = match other.after.last() {
            _ if common_len == shown.after.len() => "the same".to_owned(),
            Some(last) => format!("the same, up to offset {}", last.last_offset()),
            None => "empty".to_owned(),
        };
        lines.push(format!(
            "log of node {}: {description}",
            other.source.node()
        ));
    }
    lines
}

fn changes(log: &Log) -> Vec<String> {
    let (batches, before) = (&log.after, &log.before);
    let unchanged = batches.common_len(0, before, 0);
    let last_common = unchanged
        .checked_sub(1)
        .and_then(|last| Some(batches.get(last)?.last_offset()));
    let suffix = match last_common {
        None if batches.is_empty() => ": empty".to_owned(),
        None => String::new(),
        Some(offset) if unchanged == batches.len() => format!(": as before, up to offset {offset}"),
        Some(offset) => format!(": as before up to offset {offset}, then"),
    };
    let mut lines = vec![format!("log of node {}{suffix}", log.source.node())];
    if let (Some(first), Some(last)) = (before.get(unchanged), before.last()) {
        let (from, to, epoch) = (first.base_offset(), last.last_offset(), last.leader_epoch());
        lines.push(format!(
            "  offsets {from} to {to} of epoch {epoch} are gone"
        ));
    }
    let shown = shown_batches(batches, unchanged);
    let omitted = batches.len() - unchanged - shown.len();
    lines.extend((omitted > 0).then(|| format!("  earlier batches not shown: {omitted}")));
    for batch in shown {
        let mut epoch = format!("epoch {}", batch.leader_epoch());
        for line in describe::batch_lines(batch) {
            lines.push(format!("  {:>6}  {epoch:<9}  {}", line.offset, line.text));
            epoch.clear();
        }
    }
    lines
}
