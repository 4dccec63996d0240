//! Builds the dependency graph of the modules of a crate from the paths in their source, and finds cycles.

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

/// The paths that one module uses and re-exports.
#[derive(Default)]
struct ModuleImports {
    module: Module,
    children: BTreeSet<String>,
    /// The paths that the module uses, from the root of the crate. Paths in tests are left out.
    used: Vec<Module>,
    /// The names that the module re-exports, with their original paths.
    re_exported: BTreeMap<String, Module>,
}

impl ModuleGraph {
    pub(crate) fn from_crate(src: &Path) -> Self {
        let module_of = |path: &Path| -> Module {
            let path = path.strip_prefix(src).unwrap().with_extension("");
            let parts = path.iter().map(|part| part.to_string_lossy().into_owned());
            parts
                .filter(|part| !["lib", "main", "mod"].contains(&part.as_str()))
                .collect()
        };
        let paths = files(src, &[".rs"]).into_iter();
        // Skip `main.rs`, which would have the same (empty) module path as `lib.rs`.
        let paths = paths.filter(|path| *path != src.join("main.rs"));
        Self::from_sources(paths.map(|path| (module_of(&path), read(&path))))
    }

    fn from_sources(files: impl Iterator<Item = (Module, String)>) -> Self {
        let sources: BTreeMap<Module, ModuleImports> = files
            .map(|(current, text)| {
                let file = syn::parse_file(&text);
                let file = file.unwrap_or_else(|error| panic!("{}: {error}", current.join("::")));
                let imports = ModuleImports::from_file(&current, &file);
                (current, imports)
            })
            .collect();
        let mut graph = ModuleGraph::default();
        for (current, imports) in &sources {
            let used = imports
                .used
                .iter()
                .map(|path| defining_module(&sources, path, 0));
            graph.uses.insert(
                current.clone(),
                used.filter(|used| used != current).collect(),
            );
        }
        graph
    }

    pub(crate) fn len(&self) -> usize {
        self.uses.len()
    }

    /// The groups of modules that depend on each other. A folder also counts as one module, together with all its files.
    pub(crate) fn cycles(&self) -> Vec<Vec<String>> {
        let max_depth = self.uses.keys().map(Vec::len).max().unwrap_or(0);
        let cycles = (1..=max_depth).flat_map(|depth| self.collapsed_to_depth(depth).file_cycles());
        cycles.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// The groups of files that depend on each other.
    fn file_cycles(&self) -> BTreeSet<Vec<String>> {
        let mut cycles = BTreeSet::new();
        for current in self.uses.keys() {
            let reached = self.reachable_from(current);
            if reached.contains(current) {
                let reaches_back = |other: &&Module| self.reachable_from(other).contains(current);
                cycles.insert(reached.iter().filter(reaches_back).map(name_of).collect());
            }
        }
        cycles
    }

    /// The graph in which each module at this depth includes the modules below it.
    fn collapsed_to_depth(&self, depth: usize) -> Self {
        let collapse = |module: &Module| -> Module { module.iter().take(depth).cloned().collect() };
        let mut graph = ModuleGraph::default();
        for (current, used) in &self.uses {
            let others = used
                .iter()
                .map(collapse)
                .filter(|used| *used != collapse(current));
            graph
                .uses
                .entry(collapse(current))
                .or_default()
                .extend(others);
        }
        graph
    }

    fn reachable_from(&self, start: &Module) -> BTreeSet<Module> {
        let mut reached = BTreeSet::new();
        let mut stack = vec![start];
        while let Some(current) = stack.pop() {
            for used in self.uses.get(current).into_iter().flatten() {
                if reached.insert(used.clone()) {
                    stack.push(used);
                }
            }
        }
        reached
    }
}

fn name_of(module: &Module) -> String {
    if module.is_empty() {
        "lib".to_owned()
    } else {
        module.join("::")
    }
}

/// The module that defines the item at `path`, following re-exports. `depth` is the number of re-exports followed so far.
fn defining_module(
    sources: &BTreeMap<Module, ModuleImports>,
    path: &Module,
    depth: usize,
) -> Module {
    let prefix_lengths = (0..=path.len()).rev();
    let module = prefix_lengths
        .map(|length| path[..length].to_vec())
        .find(|part| sources.contains_key(part))
        .unwrap_or_default();
    let re_exported = path.get(module.len()).and_then(|name| {
        let imports = sources.get(&module)?;
        imports.re_exported.get(name)
    });
    match re_exported {
        // Valid Rust has no cycles of re-exports. The limit only guards against endless recursion.
        Some(target) if depth < 9 && *target != *path => {
            defining_module(sources, target, depth + 1)
        }
        _ => module,
    }
}

impl ModuleImports {
    fn from_file(current: &Module, file: &File) -> Self {
        let children = file.items.iter().filter_map(|item| match item {
            Item::Mod(child) => Some(child.ident.to_string()),
            _ => None,
        });
        let mut imports = ModuleImports {
            module: current.clone(),
            children: children.collect(),
            ..ModuleImports::default()
        };
        imports.visit_file(file);
        imports
    }

    /// Resolves `segments` to a path from the crate root. Returns `None` for a path into another crate.
    fn absolute_path(&self, segments: &[String]) -> Option<Module> {
        let (first, mut rest) = segments.split_first()?;
        let mut base = match first.as_str() {
            "crate" => Vec::new(),
            "self" => self.module.clone(),
            "super" => self.module.split_last()?.1.to_vec(),
            child if self.children.contains(child) => {
                [self.module.as_slice(), &segments[..1]].concat()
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
            UseTree::Name(name) => {
                self.add_import(&name.ident, &name.ident, prefix, is_re_exported);
            }
            UseTree::Rename(name) => {
                self.add_import(&name.ident, &name.rename, prefix, is_re_exported);
            }
            UseTree::Glob(_) => self.used.extend(self.absolute_path(prefix)),
        }
    }

    fn add_import(
        &mut self,
        ident: &syn::Ident,
        alias: &syn::Ident,
        prefix: &[String],
        is_re_exported: bool,
    ) {
        let mut segments = prefix.to_vec();
        if ident != "self" {
            segments.push(ident.to_string());
        }
        let Some(path) = self.absolute_path(&segments) else {
            return;
        };
        if is_re_exported {
            self.re_exported.insert(alias.to_string(), path);
        } else {
            self.used.push(path);
        }
    }
}

fn is_for_tests(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| {
        attribute.path().is_ident("cfg")
            && attribute
                .parse_args::<syn::Path>()
                .is_ok_and(|path| path.is_ident("test"))
    })
}

impl<'ast> Visit<'ast> for ModuleImports {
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
            self.used.extend(self.absolute_path(&segments));
        }
        visit::visit_path(self, path);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cycles(files: &[(&str, &str)]) -> Vec<Vec<String>> {
        let files = files.iter().map(|(current, text)| {
            let current = current.split("::").filter(|part| !part.is_empty());
            (current.map(str::to_owned).collect(), (*text).to_owned())
        });
        ModuleGraph::from_sources(files).cycles()
    }

    #[test]
    fn only_real_cycles_are_reported() {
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
        let by_re_export = [
            ("", "mod a; mod b; pub use a::A;"),
            ("a", "use crate::b::B; pub struct A(B);"),
            ("b", "use crate::A; pub struct B(Box<A>);"),
        ];
        assert_eq!(cycles(&by_re_export), [["a", "b"]]);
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
