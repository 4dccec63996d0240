//! Paths in the repository.

use std::path::{Path, PathBuf};

pub fn root() -> PathBuf {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    tests
        .parent()
        .expect("the tests package is in the root of the workspace")
        .to_path_buf()
}

/// The folder with the test cases recorded from real Kafka.
pub fn golden() -> PathBuf {
    root().join("tests/kafka-recordings/restarts")
}

/// The files below `folder` whose names end in one of `suffixes`, sorted by name. Build output and hidden folders are left out.
pub fn files(folder: &Path, suffixes: &[&str]) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if !entry.path().is_dir() {
            let is_match = suffixes.iter().any(|suffix| name.ends_with(suffix));
            paths.extend(is_match.then(|| entry.path()));
        } else if !name.starts_with("target") && !name.starts_with('.') {
            paths.extend(files(&entry.path(), suffixes));
        }
    }
    paths.sort();
    paths
}
