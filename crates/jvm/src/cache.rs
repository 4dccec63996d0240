//! Manages the per-user cache of downloaded Kafka releases and compiled Java classes.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use node::external::DriverError;
use tempfile::TempDir;

use crate::entry::list_files_recursively;

/// The file that lists the contents of a cache folder with their sizes, to detect files that a cache cleaner has deleted.
const MANIFEST: &str = ".manifest";

/// kraftsim's directory in the user's cache, which may not exist yet; `None` if the user has no home directory.
pub fn cache_directory() -> Option<PathBuf> {
    let configured = std::env::var_os("XDG_CACHE_HOME").filter(|directory| !directory.is_empty());
    let cache = configured
        .map(PathBuf::from)
        .or_else(|| Some(std::env::home_dir()?.join(".cache")))?;
    std::path::absolute(cache.join("kraftsim")).ok()
}

pub(crate) fn write_error(error: impl std::error::Error) -> DriverError {
    let cache = cache_directory().unwrap_or_default();
    let (cache, advice) = (cache.display(), "XDG_CACHE_HOME names another place");
    DriverError(format!("{cache} cannot be written: {error}; {advice}"))
}

fn build_manifest(folder: &Path) -> io::Result<String> {
    let line = |name: String| {
        let size = fs::metadata(folder.join(&name))?.len();
        Ok(format!("{name} {size}\n"))
    };
    list_files_recursively(folder)?
        .into_iter()
        .map(line)
        .collect()
}

fn is_complete(folder: &Path) -> bool {
    let stored = fs::read_to_string(folder.join(MANIFEST));
    matches!((stored, build_manifest(folder)), (Ok(stored), Ok(actual)) if stored == actual)
}

/// The cache folder `name`; `None` if it is missing or does not match its manifest.
pub(crate) fn find(name: &str) -> Option<PathBuf> {
    Some(cache_directory()?.join(name)).filter(|folder| is_complete(folder))
}

/// Returns the cache folder `name`. If it is missing or damaged, `fill` populates a temporary folder, which replaces it.
pub(crate) fn get_or_create(
    name: &str,
    fill: impl FnOnce(&Path) -> Result<(), DriverError>,
) -> Result<PathBuf, DriverError> {
    let cache = cache_directory().ok_or_else(|| {
        DriverError("set HOME or XDG_CACHE_HOME, for the cached Java classes".to_owned())
    })?;
    get_or_create_in(&cache, name, fill)
}

fn get_or_create_in(
    cache: &Path,
    name: &str,
    fill: impl FnOnce(&Path) -> Result<(), DriverError>,
) -> Result<PathBuf, DriverError> {
    let folder = cache.join(name);
    if is_complete(&folder) {
        return Ok(folder);
    }
    fs::create_dir_all(cache).map_err(write_error)?;
    let lock = File::create(cache.join(format!(".{name}.lock"))).map_err(write_error)?;
    // On a file system without locks, each process fills its own temporary folder, and the first rename wins.
    let _ = lock.lock();
    if is_complete(&folder) {
        return Ok(folder);
    }
    if folder.exists() {
        fs::remove_dir_all(&folder).map_err(write_error)?;
    }
    let staging = TempDir::new_in(cache).map_err(write_error)?;
    fill(staging.path())?;
    let write_result = build_manifest(staging.path())
        .and_then(|manifest| fs::write(staging.path().join(MANIFEST), manifest));
    match write_result.and_then(|()| fs::rename(&staging, &folder)) {
        Err(error) if !is_complete(&folder) => Err(write_error(error)),
        _ => Ok(folder),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_filled_once_and_again_after_damage() {
        let cache = tempfile::tempdir().unwrap();
        let write = |folder: &Path| fs::write(folder.join("A.class"), "code").map_err(write_error);
        let fail = |folder: &Path| write(folder).and(Err(DriverError(String::new())));
        assert!(get_or_create_in(cache.path(), "x", fail).is_err());
        assert!(!cache.path().join("x").exists());
        let folder = get_or_create_in(cache.path(), "x", write).unwrap();
        let file = folder.join("A.class");
        assert!(get_or_create_in(cache.path(), "x", fail).is_ok());
        fs::remove_file(&file).unwrap();
        get_or_create_in(cache.path(), "x", write).unwrap();
        assert_eq!(fs::read(&file).unwrap(), b"code");
    }
}
