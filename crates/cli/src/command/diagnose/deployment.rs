//! Maps settings and paths to the user's files, for the commands of a recovery procedure.

use files::given::Subject;
use records::NodeId;
use rehearse::recovery::{Deployment, Setting, Syntax};

pub(super) struct NodeFiles<'a>(pub(super) &'a [Subject]);

impl NodeFiles<'_> {
    fn subject(&self, node: NodeId) -> Option<&Subject> {
        self.0.iter().find(|subject| subject.node() == node)
    }
}

impl Deployment for NodeFiles<'_> {
    fn setting(&self, node: NodeId, key: &str) -> Option<Setting> {
        let setting = self.subject(node)?.setting(key);
        let syntax = if !setting.is_property() {
            Syntax::Other
        } else if self.subject(node)?.has_continuations(&setting) {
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
        self.subject(node)
            .map_or_else(|| path.to_owned(), |subject| subject.host_path(path))
    }
}
