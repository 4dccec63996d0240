//! Checks which crates may depend on each other, and which of them may use certain external libraries.

use crate::module_graph::ModuleGraph;
use crate::workspace::{Package, packages, root};

/// The crates in layers. A crate may use those of earlier layers only.
const LAYERS: &[&[&str]] = &[
    &["determinism", "simulations", "output"],
    &["disk", "records"],
    &["raft-log", "releases", "terminal"],
    &["config", "listener", "protocol"],
    &["image", "raft", "storage-tool", "scenario"],
    &["quorum-controller"],
    &["node"],
    &["world", "invariants", "live"],
    &["engine"],
    &["search", "jvm"],
    &["upgrade", "viewer"],
    &["files"],
    &["campaign"],
    // The tools for real clusters are a leaf: only the program and the library use them.
    &["rehearse"],
    &["cli"],
    &["kraftsim"],
];

/// Stricter rules for the lower crates: (crate, the only workspace crates that it may depend on, separated by spaces).
const ALLOWED: &[(&str, &str)] = &[
    ("determinism", ""),
    ("disk", "determinism"),
    ("terminal", "determinism disk output"),
    ("records", "determinism"),
    ("raft-log", "determinism disk records"),
    ("releases", "records"),
    ("config", "determinism disk raft-log records releases"),
    ("listener", "determinism raft-log records releases"),
    ("protocol", "determinism raft-log records releases"),
    ("image", "determinism listener raft-log records releases"),
    (
        "raft",
        "determinism disk listener protocol raft-log records releases",
    ),
    (
        "storage-tool",
        "config determinism disk raft-log records releases",
    ),
    (
        "quorum-controller",
        "config determinism image listener protocol raft-log records releases",
    ),
    (
        "node",
        "config determinism disk image listener protocol quorum-controller raft raft-log records releases",
    ),
    (
        "live",
        "config determinism disk node protocol raft raft-log records releases",
    ),
    (
        "world",
        "config determinism disk image node protocol quorum-controller raft raft-log records releases",
    ),
    (
        "invariants",
        "config determinism image listener node protocol raft raft-log records releases",
    ),
    (
        "scenario",
        "determinism disk protocol raft-log records releases",
    ),
];

/// External libraries, each with the only crates that may depend on it.
const RESTRICTED_LIBRARIES: &[(&str, &[&str])] = &[
    ("kafka-protocol", &[]),
    ("clap", &["rehearse", "cli"]),
    ("comfy-table", &["terminal"]),
    ("ratatui", &["cli"]),
    (
        "serde",
        &[
            "raft-log", "engine", "output", "rehearse", "viewer", "files", "campaign", "cli",
            "live",
        ],
    ),
    (
        "serde_json",
        &[
            "raft-log", "viewer", "files", "rehearse", "campaign", "cli", "live",
        ],
    ),
    ("rayon", &["campaign", "cli"]),
    ("tokio", &["live"]),
];

/// Describes each crate that is missing from `LAYERS`, and each forbidden dependency.
fn forbidden_dependencies(packages: &[Package]) -> Vec<String> {
    let layer = |name: &str| LAYERS.iter().position(|layer| layer.contains(&name));
    let mut violations = Vec::new();
    for Package {
        name, dependencies, ..
    } in packages
    {
        if layer(name).is_none() {
            violations.push(format!("{name} has no layer"));
        }
        let allowed = ALLOWED.iter().find(|(owner, _)| owner == name);
        let is_forbidden = |dependency: &&String| {
            let is_listed =
                allowed.is_none_or(|(_, all)| all.split(' ').any(|name| name == *dependency));
            layer(dependency) >= layer(name) || layer(dependency).is_some() && !is_listed
        };
        violations.extend(
            dependencies
                .iter()
                .filter(is_forbidden)
                .map(|dependency| format!("{name} -> {dependency}")),
        );
    }
    violations
}

#[test]
fn dependencies_follow_the_layers() {
    assert_eq!(forbidden_dependencies(&packages()), [""; 0]);
}

#[test]
fn a_forbidden_dependency_is_detected() {
    let raft = Package {
        name: "raft".to_owned(),
        full_name: "kraftsim-raft".to_owned(),
        dependencies: ["bytes", "config", "image", "protocol"]
            .map(str::to_owned)
            .into(),
    };
    assert_eq!(
        forbidden_dependencies(&[raft]),
        ["raft -> config", "raft -> image"]
    );
}

#[test]
fn only_listed_crates_use_restricted_libraries() {
    for package in packages() {
        for (library, users) in RESTRICTED_LIBRARIES {
            let uses_library = package.dependencies.contains(*library);
            assert!(
                !uses_library || users.contains(&package.name.as_str()),
                "{} uses {library}, which only {users:?} may use",
                package.name
            );
        }
    }
}

#[test]
fn modules_have_no_cycles() {
    let has_modules = |package: &Package| package.name != "simulations";
    let mut cycles = Vec::new();
    for Package { name, .. } in packages().into_iter().filter(has_modules) {
        let modules = ModuleGraph::from_crate(&root().join("crates").join(&name).join("src"));
        assert!(modules.len() > 1, "{name} has modules");
        let crate_cycles = modules.cycles().into_iter();
        cycles.extend(crate_cycles.map(|cycle| format!("{name}: {}", cycle.join(", "))));
    }
    assert!(cycles.is_empty(), "{}", cycles.join("\n"));
}
