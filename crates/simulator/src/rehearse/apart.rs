//! How the logs of found directories stand to each other.

use raft_log::batch::Batch;
use records::NodeId;

use super::journey::Journey;
use super::loss::matters;
use super::plan::Plan;
use crate::describe::nodes;
use crate::invariants::is_no_op;
use crate::invariants::logs::identity;

/// What some of the logs hold and others do not, a sentence each, as the directories were found; nothing where all hold the
/// same but for what every start writes again.
pub fn differences(plan: &Plan) -> Vec<String> {
    let logs = Journey::new(plan).logs();
    let longest = logs
        .iter()
        .max_by_key(|(id, log)| (content_end(log), std::cmp::Reverse(**id)));
    let Some((ahead, longest)) = longest else {
        return Vec::new();
    };
    let mut sentences = Vec::new();
    let (mut holders, mut behind): (Vec<NodeId>, Vec<(i64, NodeId)>) = (vec![*ahead], Vec::new());
    for (id, log) in logs.iter().filter(|(id, _)| *id != ahead) {
        let common = common(log, longest);
        if let Some(own) = log[common..].iter().find(|batch| matters(batch)) {
            sentences.push(format!(
                "the logs of {} are apart from offset {} on",
                nodes(&[*ahead, *id]),
                own.base_offset()
            ));
        } else if after(longest, &log[..common]).iter().any(matters) {
            behind.push((content_end(log), *id));
        } else {
            holders.push(*id);
        }
    }
    for group in grouped(behind) {
        let (end, ids) = group;
        let last = content_end(longest) - 1;
        sentences.push(format!(
            "{} {} behind: offsets {end} to {last} stand only in the log of {}",
            nodes(&ids),
            if ids.len() == 1 { "is" } else { "are" },
            nodes(&holders),
        ));
    }
    sentences
}

/// One after the last offset that holds more than a no-op record.
fn content_end(log: &[Batch]) -> i64 {
    let last = log.iter().rfind(|batch| !is_no_op(batch));
    last.map_or(0, Batch::next_offset)
}

/// How many batches of `log` stand in `other` too, from the beginning that both have.
fn common(log: &[Batch], other: &[Batch]) -> usize {
    let start = other.first().map_or(0, Batch::base_offset);
    log.iter()
        .take_while(|batch| {
            let at = other.partition_point(|one| one.base_offset() < batch.base_offset());
            let same = other
                .get(at)
                .is_some_and(|one| identity(one) == identity(batch));
            same || batch.base_offset() < start
        })
        .count()
}

/// What `log` holds after the end of another one, which may begin elsewhere.
fn after<'a>(log: &'a [Batch], other: &[Batch]) -> &'a [Batch] {
    let end = other.last().map_or(0, Batch::next_offset);
    &log[log.partition_point(|batch| batch.base_offset() < end)..]
}

/// Nodes with the same end together, the shortest logs first.
fn grouped(mut ends: Vec<(i64, NodeId)>) -> Vec<(i64, Vec<NodeId>)> {
    ends.sort_unstable();
    let groups = ends.chunk_by(|a, b| a.0 == b.0);
    groups
        .map(|group| (group[0].0, group.iter().map(|(_, id)| *id).collect()))
        .collect()
}
