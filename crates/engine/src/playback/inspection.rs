//! Executes the inspection commands `files`, `log`, `quorum`, `image`, `diff`, `callbacks`, `timeline` and `versions`.

use invariants::one_line::joined;
use node::{BrokerState, NodeView};
use records::NodeId;
use records::feature::UnstableFeatureVersions;
use scenario::action::Nodes;
use scenario::verbs::inspection::Inspection;
use world::Machine;

use super::show;
use super::table::Table;
use crate::describe::escape_unprintable;
use crate::observer::{EventDetail, JournalEntry, JournalEvent};
use crate::run::{Run, is_active};

/// Returns the output of an inspection command, with random ids replaced by placeholders.
pub fn inspect(run: &Run, inspection: &Inspection) -> Vec<String> {
    let lines = lines(run, inspection).into_iter();
    lines
        .map(|line| run.placeholders().replace(&escape_unprintable(&line)))
        .collect()
}

/// The output of an inspection command.
pub(super) fn lines(run: &Run, inspection: &Inspection) -> Vec<String> {
    match inspection {
        Inspection::Files(nodes) => per_machine(run, nodes, show::files),
        Inspection::Log(nodes, from) => {
            per_machine(run, nodes, |machine| show::log(machine, from.unwrap_or(0)))
        }
        Inspection::Quorum => quorum(run),
        Inspection::Image(nodes) => per_process(run, nodes, show::image),
        Inspection::Registrations(nodes) => per_process(run, nodes, show::registrations),
        Inspection::Diff(a, b) => {
            let machine = |selector| run.machine(*run.select(selector).first()?);
            match (machine(a.value), machine(b.value)) {
                (Some(a), Some(b)) => show::diff(a, b),
                _ => vec!["there are no two nodes to compare".to_owned()],
            }
        }
        Inspection::Callbacks(nodes) => {
            let ids = run.select_all(nodes);
            let lines = ids.iter().flat_map(|id| callbacks(run, *id, ids.len()));
            lines.collect()
        }
        Inspection::Timeline => timeline(run),
        Inspection::Versions(nodes) => per_process(run, nodes, versions),
    }
}

/// The output for each machine, with a heading if there are several.
fn per_machine(run: &Run, nodes: &Nodes, show: impl Fn(&Machine) -> Vec<String>) -> Vec<String> {
    let nodes = run.select_all(nodes);
    let mut lines = Vec::new();
    for machine in nodes.iter().filter_map(|id| run.machine(*id)) {
        if nodes.len() > 1 {
            lines.push(format!("node {}", machine.id()));
        }
        lines.extend(show(machine));
    }
    lines
}

fn per_process(
    run: &Run,
    nodes: &Nodes,
    show: impl Fn(NodeView<'_>) -> Vec<String>,
) -> Vec<String> {
    per_machine(run, nodes, |machine| match machine.process() {
        Some(node) => show(node),
        None => vec!["it is down".to_owned()],
    })
}

/// The quorum's state as a table. A trailing `>` in a heading right-aligns the column.
fn quorum(run: &Run) -> Vec<String> {
    let mut table = Table::new(&[
        "node",
        "release",
        "role",
        "epoch>",
        "leader>",
        "log end>",
        "committed>",
        "controller",
    ]);
    for machine in run.machines() {
        let id = machine.id().to_string();
        let Some(node) = machine.process() else {
            let why = machine.down_reason().map_or_default(ToString::to_string);
            let release = machine.rules().release.to_string();
            table.row([id.as_str(), &release, "down", "", "", "", "", &why]);
            continue;
        };
        let controller = if is_active(node) { "active" } else { "standby" };
        let paused = if machine.is_paused() { ", paused" } else { "" };
        table.row([
            id,
            node.rules().release.to_string(),
            node.role().name().to_owned(),
            node.epoch().to_string(),
            or_dash(node.leader_and_epoch().leader),
            node.log_end_offset().to_string(),
            or_dash(node.high_watermark()),
            format!("{controller}{paused}"),
        ]);
    }
    let mut lines = table.lines();
    lines.extend(voters(run));
    lines
}

fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or("-".to_owned(), |value| value.to_string())
}

/// The voters and Raft observers according to the running nodes; a single line if all nodes agree.
fn voters(run: &Run) -> Vec<String> {
    let running: Vec<NodeView<'_>> = run.processes().collect();
    let mut groups: Vec<(String, Vec<String>)> = Vec::new();
    for node in &running {
        let voters: Vec<NodeId> = node.voters().voter_ids().collect();
        let observers = running.iter().map(|node| node.id());
        let observers: Vec<NodeId> = observers.filter(|id| !voters.contains(id)).collect();
        let description = format!(
            "kraft.version {}, voters {{{}}}, observers {{{}}}",
            node.kraft_version(),
            joined(&voters),
            joined(&observers)
        );
        match groups.iter_mut().find(|(other, _)| *other == description) {
            Some((_, nodes)) => nodes.push(node.id().to_string()),
            None => groups.push((description, vec![node.id().to_string()])),
        }
    }
    match groups.as_slice() {
        [(description, _)] => vec![description.clone()],
        several => several
            .iter()
            .map(|(description, nodes)| match nodes.as_slice() {
                [node] => format!("node {node}: {description}"),
                many => format!("nodes {}: {description}", many.join(", ")),
            })
            .collect(),
    }
}

fn callbacks(run: &Run, id: NodeId, node_count: usize) -> Vec<String> {
    let mut lines = Vec::new();
    if node_count > 1 {
        lines.push(format!("node {id}"));
    }
    let mut table = Table::default();
    let journal = run.observer().journal();
    for entry in journal.iter().filter(|entry| entry.node == Some(id)) {
        match &entry.what {
            JournalEvent::Callback(listener, callback) => {
                table.row([listener.name().to_owned(), callback.to_string()]);
            }
            JournalEvent::Started(release) => {
                table.row(["process".to_owned(), format!("starts on {release}")]);
            }
            _ => {}
        }
    }
    lines.extend(table.lines());
    lines
}

/// The line of an entry whose detail a transcript shows.
pub(super) fn detailed_line(run: &Run, entry: &JournalEntry) -> Option<String> {
    match entry.detail.as_deref()? {
        EventDetail::Fencing(changes) => {
            let mut changes = changes.clone();
            // A broker that is starting gets a line of its own once it learns that it is unfenced.
            changes.retain(|(id, is_fenced)| *is_fenced || !is_starting(run, *id, entry));
            (!changes.is_empty()).then(|| EventDetail::Fencing(changes).to_string())
        }
        EventDetail::Restart(_) | EventDetail::KRaftVersion(_) => Some(entry.description()),
        EventDetail::Message(_) => None,
    }
}

fn is_starting(run: &Run, broker: NodeId, at: &JournalEntry) -> bool {
    let journal = run.observer().journal();
    let earlier = &journal[..journal.partition_point(|entry| entry.at <= at.at)];
    let state = earlier.iter().rev().find_map(|entry| match entry.what {
        JournalEvent::Broker(id, state) if id == broker => Some(state),
        _ => None,
    });
    state.is_some_and(|state| state < BrokerState::Running)
}

fn timeline(run: &Run) -> Vec<String> {
    let mut table = Table::with_first_column_right_aligned();
    // A run for an HTML report also records commands and trace events, but must print the same output.
    let is_report_only = |entry: &&JournalEntry| {
        entry.what.as_command().is_some() || entry.what.as_trace().is_some()
    };
    let journal = run.observer().journal();
    for entry in journal.iter().filter(|entry| !is_report_only(entry)) {
        let detailed = detailed_line(run, entry).map(|_| entry.description());
        let text = detailed.unwrap_or_else(|| entry.to_string());
        table.row([entry.at.to_string(), text]);
    }
    table.lines()
}

/// The supported and finalized features in the response of this node to an `ApiVersions` request.
fn versions(node: NodeView<'_>) -> Vec<String> {
    let features = node.rules().features;
    let mut table = Table::new(&["feature", "supported>", "finalized>"]);
    let finalized = node.image().features();
    for (name, range) in features.supported_features(UnstableFeatureVersions::Disabled) {
        let level = match name {
            "kraft.version" => Some(node.kraft_version()),
            "metadata.version" => finalized.metadata_version().map(|version| version.0),
            // Without a metadata.version, the other features are not known either.
            other => finalized.metadata_version().map(|_| finalized.level(other)),
        };
        let level = level.map_or_else(|| "unknown".to_owned(), |level| level.to_string());
        table.row([name, &format!("{} to {}", range.min, range.max), &level]);
    }
    table.lines()
}
