//! Maps the random directory ids of a simulated cluster to the placeholders in a recording.

use std::collections::BTreeMap;

use records::NodeId;
use serde_json::Value;
use world::{Machine, SimDisk};

use crate::recorded::replace_strings;

/// Replaces the ids of the simulated cluster by the placeholders that the recording uses. For example, `<dir-3.2>` is the
/// second directory id of node 3.
#[derive(Clone, Debug, Default)]
pub struct IdPlaceholders {
    placeholders_by_id: BTreeMap<String, String>,
    id_counts_by_node: BTreeMap<NodeId, usize>,
}

impl IdPlaceholders {
    /// Adds the current directory id on a node's disk.
    pub fn add_machine(&mut self, machine: &Machine) {
        self.add_disk(machine.id(), machine.disk());
    }

    pub fn add_disk(&mut self, node: NodeId, disk: &SimDisk) {
        let file = disk.peek("/data/meta.properties");
        let text = file.map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        let text = text.unwrap_or_default();
        let mut lines = text.lines();
        if let Some(directory) = lines.find_map(|line| line.strip_prefix("directory.id=")) {
            self.add_directory(node, directory.trim());
        }
    }

    /// Adds a directory id of a node. Each new id gets the node's next placeholder.
    pub fn add_directory(&mut self, node: NodeId, id: &str) {
        if id.is_empty() || self.placeholders_by_id.contains_key(id) {
            return;
        }
        let count = self.id_counts_by_node.entry(node).or_default();
        *count += 1;
        let placeholder = match *count {
            1 => format!("<dir-{node}>"),
            number => format!("<dir-{node}.{number}>"),
        };
        self.placeholders_by_id.insert(id.to_owned(), placeholder);
    }

    pub fn replace_in_text(&self, text: &str) -> String {
        let substitute =
            |text: String, (id, placeholder): (&String, &String)| text.replace(id, placeholder);
        self.placeholders_by_id
            .iter()
            .fold(text.to_owned(), substitute)
    }

    pub fn replace_in_value(&self, value: &Value) -> Value {
        let placeholder_of = |id: &str| self.placeholders_by_id.get(id).cloned().map(Value::String);
        replace_strings(value, &placeholder_of)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_new_id_gets_a_numbered_placeholder() {
        let mut placeholders = IdPlaceholders::default();
        for id in ["a1", "a1", "b2", ""] {
            placeholders.add_directory(NodeId(3), id);
        }
        placeholders.add_directory(NodeId(4), "c3");
        assert_eq!(
            placeholders.replace_in_text("x b2 c3"),
            "x <dir-3.2> <dir-4>"
        );
        let value = json!({"k": ["a1", "z"], "n": 1});
        assert_eq!(
            placeholders.replace_in_value(&value),
            json!({"k": ["<dir-3>", "z"], "n": 1})
        );
    }
}
