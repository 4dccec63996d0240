//! Lists the files of the subfolders for `lib.rs`.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = fs::read_dir(folder)?
        .map(|entry| Ok(entry?.path()))
        .collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

fn list(path: &Path, above: &str, code: &mut String) -> io::Result<()> {
    let name = format!("{above}{}", path.file_name().unwrap_or_default().display());
    if path.is_dir() {
        return entries(path)?
            .iter()
            .try_for_each(|inner| list(inner, &format!("{name}/"), code));
    }
    let source = path.display().to_string();
    writeln!(code, "({name:?}, include_bytes!({source:?})),").map_err(io::Error::other)
}

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=.");
    let mut code = String::new();
    for path in entries(&env::current_dir()?)? {
        // `lived` reads the recordings of the tests, and `cargo package` builds in a copy that has a target folder.
        if path.is_dir() && !path.ends_with("lived") && !path.ends_with("target") {
            list(&path, "", &mut code)?;
        }
    }
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(out.join("files.rs"), format!("&[{code}]"))
}
