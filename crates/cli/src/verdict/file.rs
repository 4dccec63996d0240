//! Writes the files of `--junit` and `--markdown`. Each may replace an earlier one, but no other file.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use files::new_folder::{check_new_file, save_file, write_error};
use terminal::Diagnosis;

/// A kind of file, which a later run knows by its beginning.
pub(super) struct Kind {
    option: &'static str,
    start: &'static str,
}

pub(super) const JUNIT: Kind = Kind {
    option: "--junit",
    start: "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"kraftsim\"",
};

pub(super) const MARKDOWN: Kind = Kind {
    option: "--markdown",
    start: "<!-- Written by kraftsim, which may replace this file. -->\n",
};

impl Kind {
    /// Whether `path` is an earlier file of this kind. An empty one counts too, because CI servers provide such files.
    fn is_replaceable(&self, path: &Path) -> bool {
        let mut start = Vec::new();
        let read = |file: File| file.take(self.start.len() as u64).read_to_end(&mut start);
        path.symlink_metadata().is_ok_and(|file| file.is_file())
            && File::open(path).and_then(read).is_ok()
            && (start.is_empty() || start == self.start.as_bytes())
    }

    /// Whether `path` is an earlier file of this kind, and not empty.
    pub(super) fn exists(&self, path: &Path) -> bool {
        self.is_replaceable(path) && path.metadata().is_ok_and(|file| file.len() > 0)
    }

    /// The content of a file with this `text`.
    pub(super) fn content(&self, text: &str) -> String {
        self.start.to_owned() + text.strip_prefix(self.start).unwrap_or(text)
    }

    pub(super) fn check(&self, path: &Path) -> Result<(), Diagnosis> {
        if path.as_os_str().is_empty() {
            let error = Diagnosis::new(format!("{}= names no file", self.option));
            Err(error.advice("write its name after the =, or leave out the ="))
        } else if self.is_replaceable(path) {
            files::check_replaceable(path).map_err(|error| write_error(path, &error))
        } else {
            check_new_file(path, self.option)
        }
    }

    pub(super) fn save(&self, path: &Path, text: &str) -> Result<(), Diagnosis> {
        self.check(path)?;
        save_file(path, &self.content(text)).map_err(|error| write_error(path, &error))
    }
}
