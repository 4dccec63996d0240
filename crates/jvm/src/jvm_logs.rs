//! Collects names from a log that each JVM writes, such as the classes that it has initialized.
//!
//! A JVM writes its log itself, a line at a time, so the log is complete even if the JVM is killed.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::path::Path;
use std::sync::Arc;

pub(crate) struct JvmLogs<T> {
    parse_line: fn(&str) -> Option<T>,
    /// Each log stays open, because a JVM's directory is deleted when it exits. A running JVM's handle holds a clone of the `Arc`.
    open_logs: Vec<(File, Arc<()>)>,
    entries: BTreeSet<T>,
}

/// Parses a line of `-Xlog:class+init`. Verification and reflection load classes that never run, but do not initialize them.
pub(crate) fn initialized_class(line: &str) -> Option<String> {
    let (_, rest) = line.split_once("Initializing '")?;
    Some(rest.split_once('\'')?.0.replace('/', "."))
}

impl<T: Ord + Clone> JvmLogs<T> {
    pub(crate) fn new(parse_line: fn(&str) -> Option<T>) -> Self {
        JvmLogs {
            parse_line,
            open_logs: Vec::new(),
            entries: BTreeSet::new(),
        }
    }

    /// Creates the log of a new JVM. Returns an `Arc` to hold while that JVM runs.
    pub(crate) fn add(&mut self, path: &Path) -> io::Result<Arc<()>> {
        self.read_open_logs()?;
        let lease = Arc::new(());
        self.open_logs
            .push((File::create_new(path)?, lease.clone()));
        Ok(lease)
    }

    /// The entries of all JVMs so far; `None` if no JVM has started.
    pub(crate) fn entries(&mut self) -> io::Result<Option<BTreeSet<T>>> {
        let has_started = !self.open_logs.is_empty() || !self.entries.is_empty();
        self.read_open_logs()?;
        Ok(has_started.then(|| self.entries.clone()))
    }

    /// Reads each log, and closes those whose JVM had exited before.
    fn read_open_logs(&mut self) -> io::Result<()> {
        let is_running = |(_, lease): &(File, Arc<()>)| Arc::strong_count(lease) > 1;
        let mut exited: Vec<_> = self
            .open_logs
            .extract_if(.., |log| !is_running(log))
            .collect();
        for (file, _) in exited.iter_mut().chain(&mut self.open_logs) {
            let mut log = Vec::new();
            file.rewind()?;
            file.read_to_end(&mut log)?;
            let text = String::from_utf8_lossy(&log);
            self.entries
                .extend(text.lines().filter_map(self.parse_line));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn initialized_classes_include_exited_jvms_and_exclude_classes_that_were_only_verified() {
        let mut logs = JvmLogs::new(initialized_class);
        for class in ["a/A", "a/B$C"] {
            let directory = tempfile::tempdir().unwrap();
            let path = directory.path().join("initialized");
            logs.add(&path).unwrap();
            let log = format!(
                "Start class verification for: a.D\n7 Initializing '{class}'(no method) (0x08)\n"
            );
            std::fs::write(path, log).unwrap();
        }
        let classes = logs.entries().unwrap().unwrap();
        assert_eq!(Vec::from_iter(classes), ["a.A", "a.B$C"]);
    }
}
