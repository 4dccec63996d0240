use records::{NodeId, Uuid};

/// The minimum length in bytes of a cluster id that gets a placeholder. Kafka generates ids of 22 bytes.
const MIN_CLUSTER_ID_BYTES: usize = 8;

/// Random ids and their placeholders, such as `<dir 1>`.
///
/// Output shows the placeholders instead of the ids, so that it does not depend on the random values.
#[derive(Clone, Debug, Default)]
pub struct IdPlaceholders {
    entries: Vec<(String, String)>,
}

impl IdPlaceholders {
    /// Adds the id of a node's metadata directory. Further ids of the same node get numbered placeholders.
    pub fn add_directory_id(&mut self, node: NodeId, id: Uuid) {
        if !id.is_reserved() {
            self.add(&format!("dir {node}"), id.to_string());
        }
    }

    /// Adds the cluster id. A short id is not replaced, because other words can contain it.
    pub fn add_cluster_id(&mut self, id: &str) {
        if id.len() >= MIN_CLUSTER_ID_BYTES {
            self.add("cluster", id.to_owned());
        }
    }

    fn add(&mut self, label: &str, id: String) {
        if self.entries.iter().any(|(other, _)| *other == id) {
            return;
        }
        let (first, numbered_prefix) = (format!("<{label}>"), format!("<{label}, "));
        let has_label = |name: &String| *name == first || name.starts_with(&numbered_prefix);
        let same_label = self.entries.iter().filter(|(_, name)| has_label(name));
        let name = match same_label.count() {
            0 => first,
            n => format!("<{label}, {}>", n + 1),
        };
        self.entries.push((id, name));
    }

    /// The id for a placeholder such as `<dir 1>`.
    pub fn id_of(&self, placeholder: &str) -> Option<&str> {
        let (id, _) = self.entries.iter().find(|(_, name)| name == placeholder)?;
        Some(id)
    }

    /// Replaces every added id in `text` by its placeholder.
    pub fn replace(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for (id, name) in &self.entries {
            if text.contains(id.as_str()) {
                text = text.replace(id.as_str(), name);
            }
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::{IdPlaceholders, NodeId, Uuid};

    #[test]
    fn ids_are_replaced_by_placeholders() {
        let id = |n| Uuid::from_bytes([n; 16]);
        let mut placeholders = IdPlaceholders::default();
        placeholders.add_directory_id(NodeId(1), id(7));
        placeholders.add_directory_id(NodeId(1), id(7));
        placeholders.add_directory_id(NodeId(11), id(6));
        placeholders.add_directory_id(NodeId(1), id(8));
        placeholders.add_cluster_id("some-cluster");
        placeholders.add_directory_id(NodeId(2), Uuid::ZERO);
        let text = format!("{} {} {} {} some-cluster", id(7), id(8), id(6), Uuid::ZERO);
        let zero = Uuid::ZERO;
        assert_eq!(
            placeholders.replace(&text),
            format!("<dir 1> <dir 1, 2> <dir 11> {zero} <cluster>")
        );
    }
}
