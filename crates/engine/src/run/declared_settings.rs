//! Finds the `set`, `unset`, `with` and `without` lines that nodes have read, and that made no difference to any of them.

use records::NodeId;
use releases::{Release, Rules};
use scenario::action::Declaration;
use scenario::{Problem, Span};
use world::{DownReason, World};

use super::modelled_keys::is_modelled;
use super::setting::{ClusterSpec, properties};

/// The lines of a scenario that set a property (`set`, `unset`) or add or remove a known bug (`with`, `without`), in order.
#[derive(Clone, Debug, Default)]
pub(super) struct DeclaredSettings {
    lines: Vec<Line>,
    /// The nodes that the current action has started or formatted.
    readers: Vec<(NodeId, Release)>,
}

#[derive(Clone, Debug)]
struct Line {
    declaration: Declaration,
    span: Span,
    /// The last release that read the setting; `None` if none has.
    last_read_by: Option<Release>,
    had_effect: bool,
}

impl Line {
    /// The key and the value (`None` for `unset`), if the line configures this node.
    fn property(&self, id: NodeId) -> Option<(&str, Option<&str>)> {
        let (node, key, value) = match &self.declaration {
            Declaration::Set { node, key, value } => (node, key, Some(value.as_str())),
            Declaration::Unset { node, key } => (node, key, None),
            _ => return None,
        };
        node.as_ref()
            .is_none_or(|node| node.value.id() == Some(id))
            .then_some((&key.value, value))
    }

    fn is_bug_override(&self) -> bool {
        matches!(
            self.declaration,
            Declaration::With(_) | Declaration::Without(_)
        )
    }
}

impl DeclaredSettings {
    pub(super) fn record(&mut self, declaration: &Declaration, span: &Span) {
        use Declaration::{Set, Unset, With, Without};
        if matches!(
            declaration,
            Set { .. } | Unset { .. } | With(_) | Without(_)
        ) {
            // A line that a `repeat` executes several times keeps a single entry.
            let is_same = |line: &Line| line.span == *span && line.declaration == *declaration;
            let repeated = self.lines.iter().position(is_same);
            let line = repeated.map(|at| self.lines.remove(at));
            self.lines.push(line.unwrap_or_else(|| Line {
                declaration: declaration.clone(),
                span: span.clone(),
                last_read_by: None,
                had_effect: false,
            }));
        }
    }

    pub(super) fn add_reader(&mut self, id: NodeId, release: Release) {
        if self.lines.iter().any(|line| !line.had_effect) {
            self.readers.push((id, release));
        }
    }

    /// Marks the settings that affect the nodes that the last action started or formatted.
    pub(super) fn mark_effective(&mut self, spec: &ClusterSpec, world: &World) {
        for (id, release) in std::mem::take(&mut self.readers) {
            self.mark_effective_properties(spec, id, release);
            let down = world.machine(id).and_then(world::Machine::down_reason);
            let differs = match down {
                None | Some(DownReason::Refused(_)) => differs_for_process,
                _ => differs_for_storage_tool,
            };
            self.mark_effective_bug_overrides(release, differs);
        }
    }

    fn mark_effective_properties(&mut self, spec: &ClusterSpec, id: NodeId, release: Release) {
        let mut values = properties(id, &spec.controllers, spec.quorum);
        for line in &mut self.lines {
            let Some((key, value)) = line.property(id) else {
                continue;
            };
            let earlier = match value {
                Some(value) => values.insert(key.to_owned(), value.to_owned()),
                None => values.remove(key),
            };
            line.had_effect =
                line.had_effect || is_modelled(spec, (id, release), key, earlier.as_deref());
            line.last_read_by = Some(release);
        }
    }

    /// Marks the `with` and `without` lines that change this release's rules. Overrides such as `--without` are not considered.
    fn mark_effective_bug_overrides(
        &mut self,
        release: Release,
        differs: fn(&Rules, &Rules) -> bool,
    ) {
        let mut rules = None;
        for line in self.lines.iter_mut().filter(|line| line.is_bug_override()) {
            let before = rules.get_or_insert_with(|| release.rules());
            let changed = match &line.declaration {
                Declaration::With(bug) => before.with(&bug.value).ok(),
                Declaration::Without(bug) => before.without(&bug.value).ok(),
                _ => None,
            };
            if let Some(after) = changed {
                line.had_effect = line.had_effect || differs(before, &after);
                line.last_read_by = Some(release);
                *before = after;
            }
        }
    }

    /// The lines that were read and made no difference, each with its reason.
    pub(super) fn ignored(&self) -> impl Iterator<Item = (&Declaration, Problem)> {
        let ignored = self.lines.iter().filter(|line| !line.had_effect);
        ignored.filter_map(|line| {
            let release = line.last_read_by?;
            let why = match &line.declaration {
                Declaration::With(bug) => format!("{release} has {bug} already"),
                Declaration::Without(bug) => format!("{release} does not have {bug}"),
                Declaration::Set { key, .. } | Declaration::Unset { key, .. } => {
                    format!("{key} is not modelled on these nodes, so the run is the same without this line")
                }
                _ => return None,
            };
            Some((&line.declaration, Problem::new(line.span.clone(), why)))
        })
    }
}

/// Whether the injected test bugs (`mutants`) or the value of any rule (`rows`) differ.
fn differs_for_process(before: &Rules, after: &Rules) -> bool {
    before.mutants != after.mutants || before.rows() != after.rows()
}

fn differs_for_storage_tool(before: &Rules, after: &Rules) -> bool {
    let mut rows = before.rows().into_iter().zip(after.rows());
    before.mutants != after.mutants
        || rows.any(|(old, new)| old != new && ["config", "storage"].contains(&old.component))
}
