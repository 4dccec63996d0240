//! Generates the scenario header, which declares the cluster of a recording.

use std::fmt::Write as _;

use records::NodeId;
use serde_json::Value;

use super::recording::Recording;
use crate::recorded::unquoted;

/// The property through which a node discovers the voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Quorum {
    /// `controller.quorum.voters`
    Static,
    /// `controller.quorum.bootstrap.servers`
    Dynamic,
}

impl Quorum {
    /// Parses the `quorum` field of a recording.
    pub(crate) fn from_name(name: &str) -> Self {
        if name == "static" {
            Quorum::Static
        } else {
            Quorum::Dynamic
        }
    }
}

pub(crate) fn header(recording: &Recording) -> String {
    let mut text = header_comment(recording);
    let _ = writeln!(
        text,
        "version 5\nenvironment ideal\ntitle \"{}\"\nshows recorded cluster {}\n",
        recording.spec.title,
        recording.id()
    );
    let _ = writeln!(text, "controllers {}", join_ids(&recording.voters()));
    let observers = recording.extra_controllers();
    if !observers.is_empty() {
        let _ = writeln!(text, "observers {}", join_ids(&observers));
    }
    let quorum = Quorum::from_name(&recording.spec.quorum);
    let name = match quorum {
        Quorum::Static => "static",
        Quorum::Dynamic => "dynamic",
    };
    let _ = writeln!(text, "quorum {name}\nrelease {}", recording.version());
    let _ = writeln!(text, "set metadata.max.idle.interval.ms 0");
    for settings in [&recording.spec.config, &recording.spec.controller_config] {
        for (key, value) in settings {
            let _ = writeln!(text, "set {key} {}", quoted(value));
        }
    }
    let controllers = recording.controllers();
    for (node, settings) in &recording.spec.node_config {
        let is_controller = node
            .parse()
            .is_ok_and(|id| controllers.contains(&NodeId(id)));
        if !is_controller {
            continue;
        }
        for (key, value) in settings {
            let _ = writeln!(text, "set {node} {key} {}", quoted(value));
        }
    }
    for id in recording.controllers() {
        // Listen on the port at which peers reached the recorded controller: its proxy's port, if it had a proxy.
        if let Some(port) = port_of(recording, id) {
            let _ = writeln!(text, "set {id} listeners CONTROLLER://127.0.0.1:{port}");
        }
    }
    for (nodes, quorum) in [(recording.voters(), quorum), (observers, Quorum::Dynamic)] {
        for id in nodes {
            let _ = writeln!(text, "{}", quorum_setting(recording, id, quorum));
        }
    }
    text
}

fn header_comment(recording: &Recording) -> String {
    let id = recording.id();
    format!(
        "# Replays the recorded history of a real Kafka cluster, action by action, and forces the same leaders.\n\
         # `write` injects the records of brokers and admin tools. The simulated controllers produce the rest: elections, voters,\n\
         # checkpoints, bootstrap records, registrations and features. The file is generated from the recording.\n\
         # Source: tests/kafka-recordings/histories/{id}, recorded from published releases; `agree --lived` compares.\n"
    )
}

/// The port at which other controllers reach a node.
fn port_of(recording: &Recording, id: NodeId) -> Option<u16> {
    let proxy = recording.port(&format!("<proxy-port-{id}>"));
    proxy.or_else(|| recording.port(&format!("<port-{id}>")))
}

pub(crate) fn quorum_setting(recording: &Recording, id: NodeId, quorum: Quorum) -> String {
    let address = |id: &NodeId| format!("127.0.0.1:{}", port_of(recording, *id).unwrap_or(0));
    let voters = recording.voters();
    match quorum {
        Quorum::Static => {
            let addresses = voters.iter().map(|id| format!("{id}@{}", address(id)));
            let addresses = addresses.collect::<Vec<_>>().join(",");
            format!("set {id} controller.quorum.voters {addresses}")
        }
        Quorum::Dynamic => {
            let addresses = voters.iter().map(address).collect::<Vec<_>>().join(",");
            format!("set {id} controller.quorum.bootstrap.servers {addresses}")
        }
    }
}

pub(crate) fn join_ids(nodes: &[NodeId]) -> String {
    let ids = nodes.iter().map(ToString::to_string);
    ids.collect::<Vec<_>>().join(" ")
}

/// Formats a value as one scenario token, quoted if necessary.
pub(crate) fn quoted(value: &Value) -> String {
    let text = unquoted(value);
    let is_unquoted_char = |c: char| c.is_ascii_alphanumeric() || "._:/@,-".contains(c);
    if !text.is_empty() && text.chars().all(is_unquoted_char) {
        text
    } else {
        format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
    }
}
