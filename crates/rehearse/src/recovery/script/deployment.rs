//! Locates the configuration files and directories of the nodes on their hosts.

use std::collections::BTreeMap;

use records::NodeId;

/// How the nodes are deployed, as far as the commands of a procedure depend on it.
pub trait Deployment {
    /// Where a property of a node is set, or would have to be set; `None` for an unknown node.
    fn setting(&self, node: NodeId, key: &str) -> Option<Setting>;

    /// Translates a path in a node's configuration to the path on its host.
    fn host_path(&self, _node: NodeId, path: &str) -> String {
        path.to_owned()
    }
}

/// The path of each node's `server.properties`.
impl Deployment for BTreeMap<NodeId, String> {
    fn setting(&self, node: NodeId, key: &str) -> Option<Setting> {
        let file = self.get(&node)?;
        Some(Setting::new(
            key,
            file,
            format!("{key} in {file}"),
            Syntax::PropertiesWithContinuations,
        ))
    }
}

/// The location of a property in a user's file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    pub(super) name: String,
    pub(super) file: String,
    pub(super) location: String,
    pub(super) syntax: Syntax,
}

impl Setting {
    /// `name` is the name of the property, or of the variable that sets it. `location` describes where it is set, for output.
    pub fn new(name: &str, file: &str, location: String, syntax: Syntax) -> Self {
        Setting {
            name: name.to_owned(),
            file: file.to_owned(),
            location,
            syntax,
        }
    }
}

/// How a configuration file is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Syntax {
    Properties,
    /// A line may end in a backslash.
    PropertiesWithContinuations,
    /// No generated command can edit the file, so a change is only described.
    Other,
}
