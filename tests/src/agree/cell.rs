//! Reads and unpacks a cell: one recorded test case of real Kafka.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use flate2::read::GzDecoder;
use tempfile::TempDir;

use crate::recorded::{self, ReadError, golden};

/// A cell in a folder.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cell {
    folder: PathBuf,
}

/// The cells of a folder, sorted by name. If the folder itself is a cell, the result contains only this cell.
pub fn cells_in(folder: &Path) -> Result<Vec<Cell>, ReadError> {
    if is_cell(folder) {
        return Ok(vec![Cell {
            folder: folder.to_path_buf(),
        }]);
    }
    let failed = |error| ReadError::Io {
        path: folder.to_path_buf(),
        error,
    };
    let mut cells = Vec::new();
    for entry in fs::read_dir(folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        if is_cell(&path) {
            cells.push(Cell { folder: path });
        }
    }
    cells.sort();
    Ok(cells)
}

fn is_cell(folder: &Path) -> bool {
    folder.join("spec.json").is_file()
}

impl Cell {
    /// The folder's name.
    pub fn id(&self) -> String {
        self.folder
            .file_name()
            .map(|name| name.to_string_lossy().into_owned())
            .unwrap_or_default()
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Reads the description and the result of the cell. The directories are unpacked to a temporary folder, which is
    /// removed together with the value.
    pub fn unpack(&self) -> Result<UnpackedCell, ReadError> {
        let archive = self.folder.join("input.tar.gz");
        let failed = |error| ReadError::Io {
            path: archive.clone(),
            error,
        };
        let work = tempfile::tempdir().map_err(failed)?;
        let file = File::open(&archive).map_err(failed)?;
        tar::Archive::new(GzDecoder::new(file))
            .unpack(work.path())
            .map_err(failed)?;
        Ok(UnpackedCell {
            spec: recorded::read(&self.folder.join("spec.json"))?,
            outcome: recorded::read(&self.folder.join("result.json"))?,
            work,
        })
    }
}

/// A cell with its unpacked directories.
pub struct UnpackedCell {
    /// The steps of the cell.
    pub spec: golden::Spec,
    /// The results of real Kafka.
    pub outcome: golden::Outcome,
    work: TempDir,
}

impl UnpackedCell {
    /// The folder with `phase-N/`, `final/` or `formatted/`.
    pub fn work(&self) -> &Path {
        self.work.path()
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
                let name = path
                    .strip_prefix(folder)
                    .expect("found below the folder")
                    .display()
                    .to_string();
                files.push((name, path));
            }
        }
    }
    files.sort();
    files
}

/// Replaces `@WORK@` with `base` in a node's `server.properties`, and returns the path of the file.
pub fn relocate_config(node: &Path, base: &Path) -> io::Result<String> {
    let path = node.join("server.properties");
    let text = fs::read_to_string(&path)?;
    fs::write(&path, text.replace("@WORK@", &base.display().to_string()))?;
    Ok(path.display().to_string())
}
