use std::collections::BTreeSet;

use disk::path;
use raft_log::batch::Batch;
use world::Machine;

use crate::describe;
use crate::observer::log_reader::batches;

/// Name suffixes of the files that are not compared: their content is specific to a node, or follows from the log.
const IGNORED_SUFFIXES: [&str; 7] = [
    "meta.properties",
    "quorum-state",
    "leader-epoch-checkpoint",
    ".log",
    ".index",
    ".timeindex",
    ".txnindex",
];

/// The differences between the logs and the files of two nodes.
pub(crate) fn diff(a: &Machine, b: &Machine) -> Vec<String> {
    let (first, second) = (batches(a), batches(b));
    let common_prefix = first
        .iter()
        .zip(&second)
        .take_while(|(first, second)| first.bytes() == second.bytes());
    let common_count = common_prefix.count();
    let mut lines = vec![match common_count {
        _ if common_count == first.len() && common_count == second.len() => {
            "the same log".to_owned()
        }
        0 => "nothing of the logs is the same".to_owned(),
        _ => format!(
            "the same log up to offset {}",
            first[common_count - 1].last_offset()
        ),
    }];
    lines.extend(divergent_records(a, &first[common_count..]));
    lines.extend(divergent_records(b, &second[common_count..]));
    lines.extend(diff_files(a, b));
    lines
}

fn divergent_records(machine: &Machine, batches: &[Batch]) -> Vec<String> {
    let id = machine.id();
    let mut lines = Vec::new();
    for batch in batches {
        let epoch = batch.leader_epoch();
        for describe::RecordLine { offset, text } in describe::batch_lines(batch) {
            lines.push(format!(
                "only node {id}: offset {offset}, epoch {epoch}: {text}"
            ));
        }
    }
    lines
}

fn diff_files(a: &Machine, b: &Machine) -> Vec<String> {
    let names = |machine: &Machine| -> BTreeSet<String> {
        let files = machine.disk().files_in(machine.metadata_dir());
        files
            .filter(|file| {
                !IGNORED_SUFFIXES
                    .iter()
                    .any(|suffix| file.name.ends_with(suffix))
            })
            .map(|file| file.name.to_owned())
            .collect()
    };
    let mut lines = Vec::new();
    for name in names(a).union(&names(b)) {
        let description = |machine: &Machine| {
            let content = machine
                .disk()
                .peek(&path::join(machine.metadata_dir(), name))?;
            Some(describe::file(name, &content))
        };
        let (id_a, id_b) = (a.id(), b.id());
        match (description(a), description(b)) {
            (Some(_), None) => lines.push(format!("{name}: only node {id_a} has it")),
            (None, Some(_)) => lines.push(format!("{name}: only node {id_b} has it")),
            (Some(first), Some(second)) if first != second => {
                lines.push(format!("{name} of node {id_a}: {first}"));
                lines.push(format!("{name} of node {id_b}: {second}"));
            }
            _ => {}
        }
    }
    lines
}
