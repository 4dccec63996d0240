//! The output of the commands that print the state.

use std::collections::BTreeSet;

use disk::path;
use invariants::is_no_op;
use itertools::Itertools as _;
use node::NodeView;
use raft_log::batch::Batch;
use world::Machine;

use super::table::Table;
use crate::describe;
use crate::observer::log_reader::batches;

const INDEX_SUFFIXES: [&str; 3] = [".index", ".timeindex", ".txnindex"];

fn has_suffix(name: &str, suffixes: &[&str]) -> bool {
    suffixes.iter().any(|suffix| name.ends_with(suffix))
}

/// The files in the metadata log directory, except the indexes, with a description of their content.
pub(super) fn files(machine: &Machine) -> Vec<String> {
    let mut table = Table::default();
    for file in machine.disk().files_in(machine.metadata_dir()) {
        if !has_suffix(file.name, &INDEX_SUFFIXES) {
            table.row([file.name, &describe::file(file.name, &file.content())]);
        }
    }
    let lines = table.lines();
    if lines.is_empty() {
        vec!["nothing".to_owned()]
    } else {
        lines
    }
}

/// The batches of a metadata log from an offset on, record by record, and the high watermark.
///
/// Consecutive no-op batches are collapsed into one line, because their number depends on the duration of the run.
pub(super) fn log(machine: &Machine, from: i64) -> Vec<String> {
    let all = batches(machine);
    let is_shown = |batch: &&Batch| batch.last_offset() >= from;
    let batches: Vec<&Batch> = all.iter().filter(is_shown).collect();
    let mut table = Table::new(&["offset>", "epoch>", "batch", "record"]);
    let are_no_ops = |first: &&&Batch, second: &&&Batch| is_no_op(first) && is_no_op(second);
    for batch in batches.iter().dedup_by(are_no_ops) {
        if is_no_op(batch) {
            table.row(["…", "", "", "no-op records"]);
            continue;
        }
        let kind = if batch.is_control() {
            "control"
        } else {
            "data"
        };
        for (i, line) in describe::batch_lines(batch).into_iter().enumerate() {
            let (epoch, kind) = match i {
                0 => (batch.leader_epoch().to_string(), kind),
                _ => (String::new(), ""),
            };
            table.row([line.offset.to_string(), epoch, kind.to_owned(), line.text]);
        }
    }
    let mut lines = match (all.is_empty(), batches.is_empty()) {
        (true, _) => vec!["empty".to_owned()],
        (false, true) => vec![format!("it ends before offset {from}")],
        (false, false) => table.lines(),
    };
    lines.extend(commit_status(machine, &all));
    lines
}

/// Describes how much of the log is committed; `None` if the node is down.
fn commit_status(machine: &Machine, batches: &[Batch]) -> Option<String> {
    let high_watermark = machine.process()?.high_watermark();
    let Some(committed) = high_watermark else {
        return Some("high watermark unknown".to_owned());
    };
    let mut uncommitted = batches
        .iter()
        .filter(|batch| batch.last_offset() >= committed)
        .peekable();
    Some(if uncommitted.peek().is_none() {
        "all committed".to_owned()
    } else if uncommitted.all(is_no_op) {
        "all but no-op records committed".to_owned()
    } else if committed == 0 {
        "nothing committed".to_owned()
    } else {
        format!("committed up to offset {}", committed - 1)
    })
}

/// The committed metadata according to the node's loader.
pub(super) fn image(node: NodeView<'_>) -> Vec<String> {
    abridged_image(node, usize::MAX)
}

/// Like [`image()`], with at most `max` configs and `max` SCRAM users.
pub(super) fn abridged_image(node: NodeView<'_>, max: usize) -> Vec<String> {
    let image = node.image();
    let features = image.features();
    let mut table = Table::default();
    let version = features.metadata_version();
    let version = version.map_or("unknown".to_owned(), |v| {
        format!("{} ({})", v.0, describe::version_name(v))
    });
    table.row(["metadata.version".to_owned(), version]);
    table.row(["kraft.version".to_owned(), node.kraft_version().to_string()]);
    let levels = features.levels();
    for (name, level) in levels.filter(|(name, _)| *name != "metadata.version") {
        table.row([name.to_owned(), level.to_string()]);
    }
    let cluster = image.cluster();
    let voters = node.voters().voter_ids().map(|id| id.0).sorted();
    table.row(["voters", &format_ids(voters)]);
    let controllers = cluster.controllers().map(|record| record.controller_id);
    table.row(["controllers", &format_ids(controllers)]);
    let brokers = cluster.brokers().map(|record| record.broker_id);
    table.row(["brokers", &format_ids(brokers)]);
    let (mut configs, mut users) = (image.configs().iter(), image.scram().iter());
    for (kind, resource, key, value) in configs.by_ref().take(max) {
        let value = describe::config_value(key, value);
        let label = describe::config_resource_label(kind, resource);
        table.row([label, format!("{key} = {value}")]);
    }
    for user in users.by_ref().take(max) {
        table.row(["SCRAM user".to_owned(), user.name.clone()]);
    }
    if configs.next().is_some() || users.next().is_some() {
        table.row(["…", "more configs or users are left out"]);
    }
    table.lines()
}

/// The listeners of each registered controller, according to the node's loader.
pub(super) fn registrations(node: NodeView<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    for controller in node.image().cluster().controllers() {
        for listener in &controller.end_points {
            let (name, host, port) = (&listener.name, &listener.host, listener.port);
            let id = controller.controller_id;
            lines.push(format!("controller {id}: {name}://{host}:{port}"));
        }
    }
    if lines.is_empty() {
        lines.push("no controller is registered".to_owned());
    }
    lines
}

fn format_ids(mut ids: impl Iterator<Item = i32>) -> String {
    match ids.join(", ") {
        text if text.is_empty() => "none".to_owned(),
        text => text,
    }
}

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
pub(super) fn diff(a: &Machine, b: &Machine) -> Vec<String> {
    let (first, second) = (batches(a), batches(b));
    let pairs = first.iter().zip(&second);
    let common_prefix = pairs.take_while(|(first, second)| first.bytes() == second.bytes());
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
            .filter(|file| !has_suffix(file.name, &IGNORED_SUFFIXES))
            .map(|file| file.name.to_owned())
            .collect()
    };
    let mut lines = Vec::new();
    for name in names(a).union(&names(b)) {
        let description = |machine: &Machine| {
            let path = path::join(machine.metadata_dir(), name);
            Some(describe::file(name, &machine.disk().peek(&path)?))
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
