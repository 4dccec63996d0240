//! Generates the list of example files that `lib.rs` embeds.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn sorted_entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = fs::read_dir(folder)?
        .map(|entry| Ok(entry?.path()))
        .collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

fn append_file_entries(path: &Path, prefix: &str, code: &mut String) -> io::Result<()> {
    let name = format!("{prefix}{}", path.file_name().unwrap_or_default().display());
    if path.is_dir() {
        return sorted_entries(path)?
            .iter()
            .try_for_each(|child| append_file_entries(child, &format!("{name}/"), code));
    }
    let source = path.display().to_string();
    writeln!(code, "({name:?}, include_bytes!({source:?})),").map_err(io::Error::other)
}

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=.");
    let mut code = String::new();
    for path in sorted_entries(&env::current_dir()?)? {
        // Skip the folder `lived` (its scenarios load recordings of real clusters), and `target`, which `cargo package` creates.
        if path.is_dir() && !path.ends_with("lived") && !path.ends_with("target") {
            append_file_entries(&path, "", &mut code)?;
        }
    }
    let out_dir = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(out_dir.join("files.rs"), format!("&[{code}]"))
}
