//! Test utilities, shared with the system tests in `tests/system`.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;
use tempfile::TempDir;

#[path = "../../../../tests/support/words.rs"]
#[allow(unreachable_pub, reason = "the system tests export it")]
mod words;

pub(crate) use words::unwrapped;

/// A temporary folder, which is deleted on drop. It is nested, so that the search around a log directory finds no other test's files.
pub(crate) struct Workdir(
    TempDir,
    #[expect(dead_code, reason = "deleted on drop")] TempDir,
);

impl Workdir {
    pub(crate) fn new() -> Self {
        let parent = TempDir::new().unwrap();
        Workdir(TempDir::new_in(&parent).unwrap(), parent)
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    pub(crate) fn join(&self, name: &str) -> PathBuf {
        self.path().join(name)
    }

    /// The path of `name` as a command-line argument.
    pub(crate) fn arg(&self, name: &str) -> String {
        self.join(name).display().to_string()
    }

    /// Writes a file, and returns its path as a command-line argument.
    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        fs::write(self.join(name), content).expect(name);
        self.arg(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.join(name)).expect(name)
    }
}

#[track_caller]
pub(crate) fn assert_contains(text: &str, expected: &str) {
    assert!(
        unwrapped(text).contains(&unwrapped(expected)),
        "no `{expected}` in:\n{text}"
    );
}

/// The elements of a JSON array. Panics if `value` is not an array.
#[track_caller]
pub(crate) fn list(value: &Value) -> &[Value] {
    value.as_array().expect("the value is an array")
}

/// The string value of `key` in each object of a JSON array.
pub(crate) fn strings_at<'a>(value: &'a Value, key: &str) -> Vec<&'a str> {
    let entries = list(value).iter();
    entries.filter_map(|entry| entry[key].as_str()).collect()
}
