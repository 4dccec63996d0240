//! Maps settings and paths to the user's files, for the commands of a recovery procedure.

use records::NodeId;
use rehearse::input::given::InputNode;
use rehearse::recovery::{Deployment, Setting, Syntax};

pub(super) struct NodeFiles<'a>(pub(super) &'a [InputNode]);

impl NodeFiles<'_> {
    fn input_node(&self, node: NodeId) -> Option<&InputNode> {
        self.0.iter().find(|input| input.node() == node)
    }
}

impl Deployment for NodeFiles<'_> {
    fn setting(&self, node: NodeId, key: &str) -> Option<Setting> {
        let input = self.input_node(node)?;
        let setting = input.setting(key);
        let syntax = if !setting.is_property() {
            Syntax::Other
        } else if input.has_continuations(&setting) {
            Syntax::PropertiesWithContinuations
        } else {
            Syntax::Properties
        };
        Some(Setting::new(
            &setting.name,
            &setting.file,
            setting.to_string(),
            syntax,
        ))
    }

    fn host_path(&self, node: NodeId, path: &str) -> String {
        self.input_node(node)
            .map_or_else(|| path.to_owned(), |input| input.host_path(path))
    }
}
