//! [`ClassLogs`]: which classes the JVMs have initialized.
//!
//! Verification and reflection load classes that never run, but do not initialize them. A JVM writes its log itself, a line at a time,
//! so the log is complete however the JVM ends.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::path::Path;
use std::sync::Arc;

use node::external::DriverError;

#[derive(Default)]
pub(crate) struct ClassLogs {
    /// Each log stays open, because a JVM's directory is deleted when it exits. The `Arc` is a lease that the JVM holds while it runs.
    open: Vec<(File, Arc<()>)>,
    classes: BTreeSet<String>,
}

fn class_in(line: &str) -> Option<String> {
    let (_, rest) = line.split_once("Initializing '")?;
    Some(rest.split_once('\'')?.0.replace('/', "."))
}

fn read(file: &mut File, classes: &mut BTreeSet<String>) -> io::Result<()> {
    let mut log = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut log)?;
    classes.extend(String::from_utf8_lossy(&log).lines().filter_map(class_in));
    Ok(())
}

impl ClassLogs {
    /// Creates a log in the directory of a new JVM. Returns the JVM's option, and its lease.
    pub(crate) fn add(&mut self, directory: &Path) -> io::Result<(String, Arc<()>)> {
        for (mut file, _) in self
            .open
            .extract_if(.., |(_, lease)| Arc::strong_count(lease) == 1)
        {
            read(&mut file, &mut self.classes)?;
        }
        let (path, lease) = (directory.join("initialized"), Arc::new(()));
        self.open.push((File::create_new(&path)?, lease.clone()));
        Ok((
            format!(
                "-Xlog:class+init=info:file=\"{}\":none:filecount=0",
                path.display()
            ),
            lease,
        ))
    }

    pub(crate) fn initialized(&mut self) -> Result<BTreeSet<String>, DriverError> {
        let unknown = |why: &str| {
            DriverError(format!(
                "it is unknown which classes the JVM has loaded: {why}"
            ))
        };
        for (file, _) in &mut self.open {
            read(file, &mut self.classes).map_err(|error| unknown(&error.to_string()))?;
        }
        if self.classes.is_empty() && !self.open.is_empty() {
            return Err(unknown("it ignores -Xlog:class+init"));
        }
        Ok(self.classes.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_classes_of_ended_jvms_count_and_verified_ones_do_not() {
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
            Vec::from_iter(logs.initialized().unwrap()),
            ["a.A", "a.B$C"]
        );
    }
}
