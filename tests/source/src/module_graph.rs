//! Finds out which modules of a crate use each other, from the paths in their source, and finds cycles.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use syn::visit::{self, Visit};
use syn::{Attribute, File, Item, ItemMod, ItemUse, UseTree, Visibility};

use crate::workspace::{files, read};

/// A module, by its path in the crate: `["controller", "replay"]`. The root of the crate is empty.
type Module = Vec<String>;

/// The modules of a crate with their dependencies. There is one module for each file.
#[derive(Debug, Default)]
pub(crate) struct ModuleGraph {
    uses: BTreeMap<Module, BTreeSet<Module>>,
}

/// The parsed source of a module.
struct Source {
    /// The paths that the module uses, from the root of the crate. Paths in tests are left out.
    used: Vec<Module>,
    /// The names that the module re-exports, with their original paths.
    re_exported: BTreeMap<String, Module>,
}

impl ModuleGraph {
    /// Reads all files below `src`.
    pub(crate) fn of_crate(src: &Path) -> Self {
        let module = |path: &Path| -> Module {
            let path = path.strip_prefix(src).unwrap().with_extension("");
            let parts = path.iter().map(|part| part.to_string_lossy().into_owned());
            parts
                .filter(|part| !["lib", "main", "mod"].contains(&part.as_str()))
                .collect()
        };
        let paths = files(src, &[".rs"]).into_iter();
        // A program's `main.rs` would take the place of the library's root.
        let paths = paths.filter(|path| *path != src.join("main.rs"));
        let texts: Vec<_> = paths.map(|path| (module(&path), read(&path))).collect();
        Self::of_sources(texts.iter().map(|(at, text)| (at.clone(), text.as_str())))
    }

    fn of_sources<'a>(files: impl IntoIterator<Item = (Module, &'a str)>) -> Self {
        let sources: BTreeMap<Module, Source> = files
            .into_iter()
            .map(|(at, text)| {
                let file = syn::parse_file(text);
                let file = file.unwrap_or_else(|error| panic!("{}: {error}", at.join("::")));
                let source = Source::of(&at, &file);
                (at, source)
            })
            .collect();
        let mut graph = ModuleGraph::default();
        // `compat` adapts the rest of its crate to old releases, so it may use the modules that use it.
        for (at, source) in sources
            .iter()
            .filter(|(at, _)| !at.starts_with(&["compat".to_owned()]))
        {
            let used = source.used.iter().map(|path| owner(&sources, path, 0));
            graph
                .uses
                .insert(at.clone(), used.filter(|used| used != at).collect());
        }
        graph
    }

    pub(crate) fn len(&self) -> usize {
        self.uses.len()
    }

    /// The groups of modules that depend on each other. Among its siblings, a folder counts as one module.
    pub(crate) fn cycles(&self) -> Vec<Vec<String>> {
        let deepest = self.uses.keys().map(Vec::len).max().unwrap_or(0);
        let mut cycles = BTreeSet::new();
        for graph in (1..=deepest).map(|depth| self.merged_below(depth)) {
            for at in graph.uses.keys() {
                let reached = graph.reached_from(at);
                if reached.contains(at) {
                    let reaches_back = |other: &&Module| graph.reached_from(other).contains(at);
                    cycles.insert(reached.iter().filter(reaches_back).map(name).collect());
                }
            }
        }
        cycles.into_iter().collect()
    }

    /// The graph in which each module at this depth includes the modules below it.
    fn merged_below(&self, depth: usize) -> Self {
        let merged = |module: &Module| -> Module { module.iter().take(depth).cloned().collect() };
        let mut graph = ModuleGraph::default();
        for (at, used) in &self.uses {
            let others = used.iter().map(merged).filter(|used| *used != merged(at));
            graph.uses.entry(merged(at)).or_default().extend(others);
        }
        graph
    }

    fn reached_from(&self, start: &Module) -> BTreeSet<Module> {
        let mut reached = BTreeSet::new();
        let mut next = vec![start];
        while let Some(at) = next.pop() {
            for used in self.uses.get(at).into_iter().flatten() {
                if reached.insert(used.clone()) {
                    next.push(used);
                }
            }
        }
        reached
    }
}

fn name(module: &Module) -> String {
    if module.is_empty() {
        "lib".to_owned()
    } else {
        module.join("::")
    }
}

/// The module to which a path belongs. This is the longest part of the path that names a module. Re-exported names
/// are resolved.
fn owner(sources: &BTreeMap<Module, Source>, path: &Module, depth: usize) -> Module {
    let longest = (0..=path.len()).rev();
    let module = longest
        .map(|length| path[..length].to_vec())
        .find(|part| sources.contains_key(part))
        .unwrap_or_default();
    let re_exported = path.get(module.len()).and_then(|name| {
        let source = sources.get(&module)?;
        source.re_exported.get(name)
    });
    match re_exported {
        // Valid Rust has no cycles of re-exports. The depth only protects this recursion.
        Some(target) if depth < 9 && *target != *path => owner(sources, target, depth + 1),
        _ => module,
    }
}

impl Source {
    fn of(at: &Module, file: &File) -> Self {
        let children: BTreeSet<String> = file
            .items
            .iter()
            .filter_map(|item| match item {
                Item::Mod(child) => Some(child.ident.to_string()),
                _ => None,
            })
            .collect();
        let mut reader = Reader {
            at,
            children: &children,
            used: Vec::new(),
            re_exported: BTreeMap::new(),
        };
        reader.visit_file(file);
        Source {
            used: reader.used,
            re_exported: reader.re_exported,
        }
    }
}

struct Reader<'a> {
    at: &'a Module,
    children: &'a BTreeSet<String>,
    used: Vec<Module>,
    re_exported: BTreeMap<String, Module>,
}

impl Reader<'_> {
    /// A path from the root of the crate; `None` for a path into another crate.
    fn absolute(&self, segments: &[String]) -> Option<Module> {
        let (first, mut rest) = segments.split_first()?;
        let mut base = match first.as_str() {
            "crate" => Vec::new(),
            "self" => self.at.clone(),
            "super" => self.at.split_last()?.1.to_vec(),
            child if self.children.contains(child) => {
                let mut base = self.at.clone();
                base.push(first.clone());
                base
            }
            _ => return None,
        };
        while let [next, others @ ..] = rest
            && next == "super"
        {
            base.pop();
            rest = others;
        }
        base.extend_from_slice(rest);
        Some(base)
    }

    fn walk(&mut self, tree: &UseTree, prefix: &mut Vec<String>, is_re_exported: bool) {
        match tree {
            UseTree::Path(path) => {
                prefix.push(path.ident.to_string());
                self.walk(&path.tree, prefix, is_re_exported);
                prefix.pop();
            }
            UseTree::Group(group) => {
                for tree in &group.items {
                    self.walk(tree, prefix, is_re_exported);
                }
            }
            UseTree::Name(name) => self.leaf(&name.ident, &name.ident, prefix, is_re_exported),
            UseTree::Rename(name) => self.leaf(&name.ident, &name.rename, prefix, is_re_exported),
            UseTree::Glob(_) => self.used.extend(self.absolute(prefix)),
        }
    }

    fn leaf(
        &mut self,
        ident: &syn::Ident,
        known_as: &syn::Ident,
        prefix: &[String],
        is_re_exported: bool,
    ) {
        let mut segments = prefix.to_vec();
        if ident != "self" {
            segments.push(ident.to_string());
        }
        let Some(path) = self.absolute(&segments) else {
            return;
        };
        if is_re_exported {
            self.re_exported.insert(known_as.to_string(), path);
        } else {
            self.used.push(path);
        }
    }
}

/// Whether an item exists only in tests.
fn is_for_tests(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| {
        let is_test = |text: &str| text == "test";
        attribute.path().is_ident("cfg")
            && attribute
                .parse_args::<syn::Path>()
                .is_ok_and(|path| path.get_ident().is_some_and(|i| is_test(&i.to_string())))
    })
}

impl<'ast> Visit<'ast> for Reader<'_> {
    fn visit_item_mod(&mut self, module: &'ast ItemMod) {
        if !is_for_tests(&module.attrs) {
            visit::visit_item_mod(self, module);
        }
    }

    fn visit_item_use(&mut self, item: &'ast ItemUse) {
        if !is_for_tests(&item.attrs) {
            let is_re_exported = !matches!(item.vis, Visibility::Inherited);
            self.walk(&item.tree, &mut Vec::new(), is_re_exported);
        }
    }

    fn visit_path(&mut self, path: &'ast syn::Path) {
        let segments: Vec<String> = path.segments.iter().map(|s| s.ident.to_string()).collect();
        if segments.len() > 1 {
            self.used.extend(self.absolute(&segments));
        }
        visit::visit_path(self, path);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cycles(files: &[(&str, &str)]) -> Vec<Vec<String>> {
        let files = files.iter().map(|(at, text)| {
            let at = at.split("::").filter(|part| !part.is_empty());
            (at.map(str::to_owned).collect(), *text)
        });
        ModuleGraph::of_sources(files).cycles()
    }

    #[test]
    fn cycles_are_found_and_nothing_else() {
        let one_way = [
            ("", "mod a; mod b; pub use a::A;"),
            ("a", "use crate::b::B; pub struct A(B);"),
            (
                "b",
                "pub struct B; #[cfg(test)] mod tests { use crate::a::A; }",
            ),
        ];
        assert!(cycles(&one_way).is_empty());
        let by_path = [
            ("", "mod a; mod b;"),
            ("a", "use crate::b::B; pub struct A(B);"),
            ("b", "pub fn f(_: super::a::A) {}"),
        ];
        assert_eq!(cycles(&by_path), [["a", "b"]]);
        let by_a_name_re_exported = [
            ("", "mod a; mod b; pub use a::A;"),
            ("a", "use crate::b::B; pub struct A(B);"),
            ("b", "use crate::A; pub struct B(Box<A>);"),
        ];
        assert_eq!(cycles(&by_a_name_re_exported), [["a", "b"]]);
        let parent_and_child = [
            ("", "mod a;"),
            ("a", "mod b; use b::B; pub struct A(B);"),
            ("a::b", "use super::A; pub struct B(Box<A>);"),
        ];
        assert_eq!(cycles(&parent_and_child), [["a", "a::b"]]);
    }

    #[test]
    fn a_cycle_through_different_files_of_a_folder_is_found() {
        let mut files = vec![
            ("", "mod a; mod folder;"),
            ("a", "use crate::folder::low::L;"),
            ("folder", "pub mod low; pub mod high;"),
            ("folder::low", "pub struct L;"),
            ("folder::high", "use super::low::L;"),
        ];
        assert!(cycles(&files).is_empty());
        files[4].1 = "use crate::a::A;";
        assert_eq!(cycles(&files), [["a", "folder"]]);
    }
}
