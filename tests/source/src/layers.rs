//! Checks which crates may depend on each other, and that no core crate gets a new external dependency unnoticed.

use crate::module_graph::ModuleGraph;
use crate::workspace::{Package, packages, root};

/// The crates in layers. A crate may use those of earlier layers only.
const LAYERS: &[&[&str]] = &[
    &["determinism", "simulations"],
    &["disk", "records"],
    &["raft-log", "releases", "terminal"],
    &["config", "listener", "protocol"],
    &["image", "raft", "storage-tool", "scenario"],
    &["quorum-controller"],
    &["node"],
    &["world", "invariants", "server"],
    &["engine", "live"],
    &["search", "files", "jvm"],
    &["rehearse", "viewer"],
    &["drive", "campaign", "tui"],
    &["cli", "simulator"],
    &["kraftsim"],
];

/// The crates below the engine may use only these.
const ALLOWED: &[(&str, &str)] = &[
    ("determinism", ""),
    ("disk", "determinism"),
    ("terminal", "determinism disk"),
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
        "determinism image listener protocol raft-log records releases",
    ),
    (
        "node",
        "config determinism disk image listener protocol quorum-controller raft raft-log records releases",
    ),
    ("server", "determinism disk node protocol records releases"),
    (
        "live",
        "config determinism disk node protocol raft raft-log releases server",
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

/// Dependencies of other crates that the layers would allow, and the design does not.
const FORBIDDEN: &[(&str, &str)] = &[
    ("engine", "terminal"),
    ("search", "terminal"),
    ("rehearse", "terminal"),
    ("rehearse", "files"),
    ("viewer", "terminal"),
    ("viewer", "files"),
];

/// Libraries that only the outer crates may use, with these crates.
const RESTRICTED_LIBRARIES: &[(&str, &[&str])] = &[
    ("kafka-protocol", &[]),
    ("clap", &["files", "cli"]),
    ("comfy-table", &["cli"]),
    ("ratatui", &["tui"]),
    (
        "serde",
        &[
            "raft-log", "rehearse", "viewer", "files", "drive", "campaign", "cli", "live",
        ],
    ),
    (
        "serde_json",
        &[
            "raft-log", "viewer", "files", "drive", "campaign", "cli", "live",
        ],
    ),
    ("rayon", &["campaign", "cli"]),
    ("tokio", &["live"]),
];

/// The crates without a layer, and the dependencies that are not allowed.
fn forbidden_dependencies(packages: &[Package]) -> Vec<String> {
    let layer = |name: &str| LAYERS.iter().position(|layer| layer.contains(&name));
    let mut wrong = Vec::new();
    for Package { name, uses, .. } in packages {
        if layer(name).is_none() {
            wrong.push(format!("{name} has no layer"));
        }
        let allowed = ALLOWED.iter().find(|(user, _)| user == name);
        let is_wrong = |used: &&String| {
            let is_listed = allowed.is_none_or(|(_, all)| all.split(' ').any(|name| name == *used));
            layer(used) >= layer(name)
                || layer(used).is_some() && !is_listed
                || FORBIDDEN.contains(&(name, used))
        };
        wrong.extend(
            uses.iter()
                .filter(is_wrong)
                .map(|used| format!("{name} -> {used}")),
        );
    }
    wrong
}

#[test]
fn dependencies_follow_the_layers() {
    assert_eq!(forbidden_dependencies(&packages()), [""; 0]);
}

#[test]
fn a_forbidden_dependency_is_noticed() {
    let raft = Package {
        name: "raft".to_owned(),
        full_name: "kraftsim-raft".to_owned(),
        uses: ["bytes", "config", "image", "protocol"]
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
            let uses = package.uses.contains(*library);
            assert!(
                !uses || users.contains(&package.name.as_str()),
                "{} uses {library}, which only {users:?} may know",
                package.name
            );
        }
    }
}

#[test]
fn modules_have_no_cycles() {
    let has_modules = |package: &Package| !["simulations", "simulator"].contains(&&*package.name);
    let mut cycles = Vec::new();
    for Package { name, .. } in packages().into_iter().filter(has_modules) {
        let modules = ModuleGraph::of_crate(&root().join("crates").join(&name).join("src"));
        assert!(modules.len() > 1, "{name} has modules");
        let found = modules.cycles().into_iter();
        cycles.extend(found.map(|cycle| format!("{name}: {}", cycle.join(", "))));
    }
    assert!(cycles.is_empty(), "{}", cycles.join("\n"));
}
