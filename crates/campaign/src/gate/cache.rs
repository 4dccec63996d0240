//! Caches the baseline's results, one JSON line per seed. Any I/O or parse error counts as a miss.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::Path;

use files::limits::MAX_SHARD_BYTES;

use crate::result::BuildRun;

#[derive(Debug, Default)]
pub(super) struct Cache {
    runs: BTreeMap<u64, BuildRun>,
    file: Option<File>,
}

impl Cache {
    /// Opens or creates the cache file. The caller must derive `path` from every input that affects a run.
    pub(super) fn open(path: &Path) -> Self {
        let _ = path.parent().map(fs::create_dir_all);
        let bytes = disk::regular::read(path, MAX_SHARD_BYTES).unwrap_or_default();
        let lines = bytes.split(|byte| *byte == b'\n');
        Cache {
            runs: lines
                .filter_map(|line| serde_json::from_slice(line).ok())
                .collect(),
            file: File::options().create(true).append(true).open(path).ok(),
        }
    }

    pub(super) fn get(&self, seed: u64) -> Option<BuildRun> {
        self.runs.get(&seed).cloned()
    }

    /// Appends with one write, so that concurrent processes do not interleave. The leading newline terminates a torn line.
    pub(super) fn add(&self, seed: u64, build_run: &BuildRun) {
        if let Some(mut file) = self.file.as_ref()
            && let Ok(line) = serde_json::to_string(&(seed, build_run))
        {
            let _ = file.write_all(format!("\n{line}").as_bytes());
        }
    }
}
