//! Checks of the source and the manifests. This crate depends on no other crate of the workspace, so it reports a long file
//! or a cycle even while the program does not compile.
#![cfg(test)]

mod bug_names;
mod features;
mod history;
mod hygiene;
mod layers;
mod module_graph;
mod promises;
mod workspace;
