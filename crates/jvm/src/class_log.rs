//! Tracks which classes the JVMs have initialized, by reading their `-Xlog:class+init` logs.
//!
//! Verification and reflection load classes that never run, but do not initialize them. A JVM writes its log itself, a line at a time,
//! so the log is complete even if the JVM is killed.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::path::Path;
use std::sync::Arc;

use node::external::DriverError;

#[derive(Default)]
pub(crate) struct ClassLogs {
    /// Each log stays open, because a JVM's directory is deleted when it exits. A running JVM's handle holds a clone of the `Arc`.
    open_logs: Vec<(File, Arc<()>)>,
    classes: BTreeSet<String>,
}

fn parse_class_name(line: &str) -> Option<String> {
    let (_, rest) = line.split_once("Initializing '")?;
    Some(rest.split_once('\'')?.0.replace('/', "."))
}

fn read_log(file: &mut File, classes: &mut BTreeSet<String>) -> io::Result<()> {
    let mut log = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut log)?;
    let text = String::from_utf8_lossy(&log);
    classes.extend(text.lines().filter_map(parse_class_name));
    Ok(())
}

impl ClassLogs {
    /// Creates a log in the directory of a new JVM. Returns the JVM option that enables the log, and an `Arc` to hold while it runs.
    pub(crate) fn add(&mut self, directory: &Path) -> io::Result<(String, Arc<()>)> {
        for (mut file, _) in self
            .open_logs
            .extract_if(.., |(_, lease)| Arc::strong_count(lease) == 1)
        {
            read_log(&mut file, &mut self.classes)?;
        }
        let (path, lease) = (directory.join("initialized"), Arc::new(()));
        self.open_logs
            .push((File::create_new(&path)?, lease.clone()));
        let path = path.display();
        let option = format!("-Xlog:class+init=info:file=\"{path}\":none:filecount=0");
        Ok((option, lease))
    }

    pub(crate) fn initialized_classes(&mut self) -> Result<BTreeSet<String>, DriverError> {
        let log_error = |reason: &str| {
            DriverError(format!(
                "it is unknown which classes the JVM has loaded: {reason}"
            ))
        };
        for (file, _) in &mut self.open_logs {
            read_log(file, &mut self.classes).map_err(|error| log_error(&error.to_string()))?;
        }
        if self.classes.is_empty() && !self.open_logs.is_empty() {
            return Err(log_error("it ignores -Xlog:class+init"));
        }
        Ok(self.classes.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn initialized_classes_include_exited_jvms_and_exclude_classes_that_were_only_verified() {
        let mut logs = ClassLogs::default();
        for class in ["a/A", "a/B$C"] {
            let directory = tempfile::tempdir().unwrap();
            logs.add(directory.path()).unwrap();
            let log = format!(
                "Start class verification for: a.D\n7 Initializing '{class}'(no method) (0x08)\n"
            );
            std::fs::write(directory.path().join("initialized"), log).unwrap();
        }
        assert_eq!(
            Vec::from_iter(logs.initialized_classes().unwrap()),
            ["a.A", "a.B$C"]
        );
    }
}
