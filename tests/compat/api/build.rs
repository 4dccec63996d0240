//! Writes the distinct uses of the API in the frozen files of all releases.

mod distinct;

use std::path::PathBuf;
use std::{env, fs};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=..");
    let mut paths = Vec::new();
    for folder in fs::read_dir("..")? {
        let folder = folder?.path();
        if folder.join("files.tar.xz").exists() {
            paths.extend(["api.rs.frozen", "model.rs.frozen"].map(|name| folder.join(name)));
        }
    }
    paths.sort();
    let files: Vec<String> = paths
        .iter()
        .map(fs::read_to_string)
        .collect::<Result<_, _>>()?;
    let target = PathBuf::from(env::var("OUT_DIR")?).join("uses.rs");
    Ok(fs::write(target, distinct::distinct_uses(&files))?)
}
