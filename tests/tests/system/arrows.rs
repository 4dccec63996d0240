//! Checks which crates may depend on each other, and that no core crate gets a new external dependency unnoticed.

use std::collections::BTreeSet;
use std::process::Command;

use kraftsim_tests::module_arrows::ModuleArrows;
use kraftsim_tests::repository;
use serde_json::Value;

/// The crates in layers. A crate may use those of earlier layers only.
const LAYERS: &[&[&str]] = &[
    &["determinism", "disk", "simulations"],
    &["records"],
    &["raft-log", "releases"],
    &["config", "listener", "protocol"],
    &["image", "raft", "storage-tool"],
    &["quorum-controller"],
    &["node"],
    &["world", "invariants", "server"],
    &["scenario", "live"],
    &["engine"],
    &["search", "terminal"],
    &["rehearse", "viewer"],
    &["files"],
    &["drive", "campaign", "tui"],
    &["cli", "simulator"],
    &["kraftsim"],
];

/// The crates below the engine may use only these.
const ALLOWED: &[(&str, &str)] = &[
    ("determinism", ""),
    ("disk", ""),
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
        "determinism disk invariants quorum-controller raft-log records releases world",
    ),
];

/// Dependencies of other crates that the layers would allow, and the design does not.
const FORBIDDEN: &[(&str, &str)] = &[("rehearse", "terminal"), ("viewer", "terminal")];

/// Libraries that only the outer crates may use, with these crates.
const EDGE: &[(&str, &[&str])] = &[
    ("kafka-protocol", &[]),
    ("clap", &["files", "cli"]),
    ("comfy-table", &["cli"]),
    ("ratatui", &["tui"]),
    (
        "serde",
        &["raft-log", "viewer", "files", "campaign", "cli", "live"],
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

struct Package {
    name: String,
    uses: BTreeSet<String>,
}

/// All packages below `crates/` with their dependencies, except those for tests.
fn packages() -> Vec<Package> {
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned());
    let output = Command::new(cargo)
        .args([
            "metadata",
            "--format-version",
            "1",
            "--no-deps",
            "--offline",
        ])
        .current_dir(repository::root())
        .output()
        .expect("cargo metadata runs");
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let metadata: Value =
        serde_json::from_slice(&output.stdout).expect("cargo metadata prints JSON");
    // The packages whose names are taken in the registry have a prefix, and their libraries do not.
    let text = |value: &Value| {
        let name = value.as_str().expect("text");
        name.strip_prefix("kraftsim-").unwrap_or(name).to_owned()
    };
    metadata["packages"]
        .as_array()
        .expect("a list of packages")
        .iter()
        .filter(|package| package["name"] != "kraftsim-tests")
        .map(|package| Package {
            name: text(&package["name"]),
            uses: package["dependencies"]
                .as_array()
                .expect("a list of dependencies")
                .iter()
                .filter(|dependency| dependency["kind"] != "dev")
                .map(|dependency| text(&dependency["name"]))
                .collect(),
        })
        .collect()
}

/// The crates without a layer, and the dependencies that are not allowed.
fn new_arrows(packages: &[Package]) -> Vec<String> {
    let layer = |name: &str| LAYERS.iter().position(|layer| layer.contains(&name));
    let mut wrong = Vec::new();
    for Package { name, uses } in packages {
        if layer(name).is_none() {
            wrong.push(format!("{name} has no layer"));
        }
        let allowed = ALLOWED.iter().find(|(user, _)| user == name);
        let is_wrong = |used: &&String| {
            let is_listed = allowed.is_none_or(|(_, all)| all.split(' ').any(|one| one == *used));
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
fn arrows_go_one_way() {
    assert_eq!(new_arrows(&packages()), [""; 0]);
}

#[test]
fn a_new_arrow_is_noticed() {
    let raft = Package {
        name: "raft".to_owned(),
        uses: ["bytes", "config", "image", "protocol"]
            .map(str::to_owned)
            .into(),
    };
    assert_eq!(new_arrows(&[raft]), ["raft -> config", "raft -> image"]);
}

#[test]
fn the_edge_stays_at_the_edge() {
    for package in packages() {
        for (library, edge) in EDGE {
            let uses = package.uses.contains(*library);
            assert!(
                !uses || edge.contains(&package.name.as_str()),
                "{} uses {library}, which only {edge:?} may know",
                package.name
            );
        }
    }
}

#[test]
fn modules_do_not_run_in_circles() {
    let has_modules = |package: &Package| !["simulations", "simulator"].contains(&&*package.name);
    for package in packages().into_iter().filter(has_modules) {
        let src = repository::root()
            .join("crates")
            .join(&package.name)
            .join("src");
        let modules = ModuleArrows::of_crate(&src);
        assert!(modules.len() > 1, "{} has modules", package.name);
        let circles = modules.circles();
        assert!(circles.is_empty(), "{}: {circles:?}", package.name);
    }
}

/// A circle between a control manager and the controller must be found.
#[test]
fn a_circle_in_the_controller_is_noticed() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let file = |name: &str, text: &str| {
        std::fs::write(folder.path().join(name), text).expect("it can be written");
    };
    file("lib.rs", "mod controller; mod manager;");
    file(
        "controller.rs",
        "use crate::manager; pub struct C; fn f() { manager::g() }",
    );
    file("manager.rs", "pub fn g() {}");
    assert!(ModuleArrows::of_crate(folder.path()).circles().is_empty());
    file(
        "manager.rs",
        "use crate::controller::C; pub fn g() { let _ = C; }",
    );
    assert_eq!(
        ModuleArrows::of_crate(folder.path()).circles(),
        [["controller", "manager"]]
    );
}
