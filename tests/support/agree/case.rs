//! Reads and unpacks test cases that were recorded from real Kafka.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use flate2::read::GzDecoder;
use tempfile::TempDir;

use crate::recorded::{self, ReadError, golden};

/// A recorded test case, identified by its folder.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordedCase {
    folder: PathBuf,
}

/// The cases of a folder, sorted by name. If the folder itself is a case, the result contains only this case.
pub fn cases_in(folder: &Path) -> Result<Vec<RecordedCase>, ReadError> {
    if is_case(folder) {
        let folder = folder.to_path_buf();
        return Ok(vec![RecordedCase { folder }]);
    }
    let io_error = |error| ReadError::Io {
        path: folder.to_path_buf(),
        error,
    };
    let mut cases = Vec::new();
    for entry in fs::read_dir(folder).map_err(io_error)? {
        let path = entry.map_err(io_error)?.path();
        if is_case(&path) {
            cases.push(RecordedCase { folder: path });
        }
    }
    cases.sort();
    Ok(cases)
}

fn is_case(folder: &Path) -> bool {
    folder.join("spec.json").is_file()
}

impl RecordedCase {
    pub fn id(&self) -> String {
        let name = self.folder.file_name().unwrap_or_default();
        name.display().to_string()
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Reads the case's specification and results, and unpacks its log directories to a temporary folder.
    pub fn unpack(&self) -> Result<UnpackedCase, ReadError> {
        let archive = self.folder.join("input.tar.gz");
        let io_error = |error| ReadError::Io {
            path: archive.clone(),
            error,
        };
        let work_dir = tempfile::tempdir().map_err(io_error)?;
        let file = File::open(&archive).map_err(io_error)?;
        tar::Archive::new(GzDecoder::new(file))
            .unpack(work_dir.path())
            .map_err(io_error)?;
        Ok(UnpackedCase {
            spec: recorded::read(&self.folder.join("spec.json"))?,
            outcome: recorded::read(&self.folder.join("result.json"))?,
            work_dir,
        })
    }
}

/// A case with its unpacked log directories, which are deleted on drop.
pub struct UnpackedCase {
    pub spec: golden::Spec,
    /// The results of real Kafka.
    pub outcome: golden::Outcome,
    work_dir: TempDir,
}

impl UnpackedCase {
    /// The temporary folder. It holds the log directories from before each server run (`phase-N/`) and from the end (`final/`), or,
    /// if the case only formats storage, the formatted directories (`formatted/`).
    pub fn work_dir(&self) -> &Path {
        self.work_dir.path()
    }
}

/// The folders `node-ID` below `folder`, as (ID, path), sorted by name.
pub fn node_folders(folder: &Path) -> Vec<(String, PathBuf)> {
    let mut nodes = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if let Some(id) = name.strip_prefix("node-") {
            nodes.push((id.to_owned(), entry.path()));
        }
    }
    nodes.sort_by(|a, b| a.1.cmp(&b.1));
    nodes
}

/// All files below `folder`, as (relative path, path), sorted by the relative path.
pub fn files_below(folder: &Path) -> Vec<(String, PathBuf)> {
    let mut files = Vec::new();
    let mut folders = vec![folder.to_path_buf()];
    while let Some(next) = folders.pop() {
        for entry in fs::read_dir(&next).into_iter().flatten().flatten() {
            let path = entry.path();
            if path.is_dir() {
                folders.push(path);
            } else {
                let name = path.strip_prefix(folder).expect("found below the folder");
                files.push((name.display().to_string(), path));
            }
        }
    }
    files.sort();
    files
}

/// Replaces the placeholder `@WORK@` with `base` in a node's `server.properties`, and returns the path of the file.
pub fn relocate_config(node: &Path, base: &Path) -> io::Result<String> {
    let path = node.join("server.properties");
    let text = fs::read_to_string(&path)?;
    fs::write(&path, text.replace("@WORK@", &base.display().to_string()))?;
    Ok(path.display().to_string())
}
