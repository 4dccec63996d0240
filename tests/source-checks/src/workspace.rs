//! The files and packages of the workspace.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

pub(crate) fn root() -> PathBuf {
    let manifest = Path::new(env!("CARGO_MANIFEST_DIR"));
    manifest.ancestors().nth(2).unwrap().to_path_buf()
}

/// The files below `folder` whose names end in one of `suffixes`, sorted by name. Build output and hidden folders are left out.
pub(crate) fn files(folder: &Path, suffixes: &[&str]) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let name = entry.file_name().to_string_lossy().into_owned();
        if !entry.path().is_dir() {
            let is_wanted = suffixes.iter().any(|suffix| name.ends_with(suffix));
            paths.extend(is_wanted.then(|| entry.path()));
        } else if !name.starts_with("target") && !name.starts_with('.') {
            paths.extend(files(&entry.path(), suffixes));
        }
    }
    paths.sort();
    paths
}

pub(crate) fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The standard output of a cargo command that builds nothing.
pub(crate) fn cargo(arguments: &str) -> String {
    let output = Command::new(env!("CARGO"))
        .args(arguments.split(' '))
        .current_dir(root())
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "cargo {arguments}: {errors}");
    String::from_utf8(output.stdout).unwrap()
}

pub(crate) struct Package {
    /// The name without the prefix `kraftsim-`, which only some packages have.
    pub(crate) name: String,
    pub(crate) full_name: String,
    /// The short names of the package's dependencies, except dev-dependencies.
    pub(crate) dependencies: BTreeSet<String>,
}

/// The packages that are published.
pub(crate) fn packages() -> Vec<Package> {
    let metadata = cargo("metadata --format-version 1 --no-deps --offline");
    let metadata: Value = serde_json::from_str(&metadata).unwrap();
    let full_name = |package: &Value| package["name"].as_str().unwrap().to_owned();
    let name = |package: &Value| full_name(package).replace("kraftsim-", "");
    let packages = metadata["packages"].as_array().unwrap().iter();
    packages
        .filter(|package| package["publish"].is_null())
        .map(|package| {
            let dependencies = package["dependencies"].as_array().unwrap().iter();
            let dependencies = dependencies.filter(|dependency| dependency["kind"] != "dev");
            Package {
                name: name(package),
                full_name: full_name(package),
                dependencies: dependencies.map(name).collect(),
            }
        })
        .collect()
}
