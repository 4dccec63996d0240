//! Compiles the bridge, the Java code that drives Kafka's classes, and starts the JVMs of one build.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex, OnceLock};

use determinism::Digest;
use node::external::DriverError;
use tempfile::TempDir;

use crate::cache;
use crate::class_path::ClassPath;
use crate::entry::is_logging_backend;
use crate::jdk::{allow_non_ascii_paths, compile, jdk_release, jdk_tool, join_class_path};
use crate::jvm::Jvm;
use crate::jvm_logs::{JvmLogs, initialized_class};
use crate::options::{self, Options};
use crate::patch::{Probes, Side};
use crate::process::lock;

macro_rules! sources {
    ($($name:literal)*) => {
        &[$((concat!($name, ".java"), include_str!(concat!("../java/kraftsim/", $name, ".java"))),)*]
    };
}

const SOURCES: &[(&str, &str)] = sources!(
    "Apis" "Bridge" "Builder" "Classes" "Clock" "Controller" "Determinism" "EventLoop" "Faults" "Format" "HostDisk" "LargeBuffers"
    "Listeners" "Logs" "MetaProperties" "Metadata" "Mirror" "Notes" "Outgoing" "Pipe" "Publishers" "Raft" "RaftThread" "Records"
    "Reflect" "Responses" "Scala" "Server" "Shutdown" "SnapshotOptions" "StableState" "StreamSyncs" "Timers" "TracedChannel"
    "TracedFileSystem" "TracedPath" "TracedProvider" "Undrivable" "Versions" "Watchdog" "Xoshiro"
);

fn sources_digest() -> Digest {
    let mut digest = Digest::new();
    for (_, source) in SOURCES {
        digest.write_bytes(source.as_bytes());
    }
    digest
}

/// Each running JVM with a debugger holds a clone of this `Arc`, so its reference count shows whether the debug port is in use.
static DEBUGGER_LEASE: Mutex<Option<Arc<()>>> = Mutex::new(None);

/// Starts JVMs with the class path and options of one Kafka build.
pub(crate) struct Launcher {
    pub(crate) class_path: ClassPath,
    bridge_directory: PathBuf,
    options: Options,
    class_logs: Mutex<JvmLogs<String>>,
    /// Unset unless the build is compared with a baseline.
    pub(crate) probes: OnceLock<Result<Probes, DriverError>>,
}

impl Launcher {
    /// Reads a class path. Compiles the bridge too, unless the user's cache has the classes for these sources.
    pub(crate) fn new(class_path: &Path) -> Result<Self, DriverError> {
        Ok(Launcher {
            class_path: ClassPath::read(class_path)?,
            bridge_directory: cache::get_or_create(
                &format!("bridge-{:016x}", sources_digest().value()),
                |directory| compile(SOURCES, &[], directory),
            )?,
            options: Options::from_environment(),
            class_logs: Mutex::new(JvmLogs::new(initialized_class)),
            probes: OnceLock::new(),
        })
    }

    pub(crate) fn digest(&self) -> String {
        let mut digest = sources_digest();
        digest.write_u64(self.class_path.digest());
        digest.write_bytes(&jdk_release().unwrap_or_default());
        let arguments = self.options.arguments();
        for option in arguments.into_iter().chain(self.options.user_options()) {
            digest.write_bytes(option.as_bytes());
        }
        format!("{:016x}", digest.value())
    }

    pub(crate) fn loaded_classes(&self) -> Result<BTreeSet<String>, DriverError> {
        let log_error = |reason: &str| {
            DriverError(format!(
                "it is unknown which classes the JVM has loaded: {reason}"
            ))
        };
        let classes = lock(&self.class_logs)
            .entries()
            .map_err(|error| log_error(&error.to_string()))?;
        if classes.as_ref().is_some_and(BTreeSet::is_empty) {
            return Err(log_error("it ignores -Xlog:class+init"));
        }
        let mut classes = classes.unwrap_or_default();
        let files = self.class_path.classes();
        classes.retain(|class| files.contains_key(class));
        Ok(classes)
    }

    /// Makes the JVMs that start from now on record which of the differences between the builds they execute.
    pub(crate) fn add_probes(&self, [patched, baseline]: [&ClassPath; 2], side: Side) {
        self.probes
            .get_or_init(|| Probes::new(patched.patch(baseline, side)?, &self.bridge_directory));
    }

    /// The bridge and the build.
    pub(crate) fn java_class_path(&self) -> impl Iterator<Item = &Path> {
        // Omit logging backends unless output is shown, because their startup takes longer than a simulation.
        let entries = self
            .class_path
            .paths()
            .filter(|entry| self.options.shows_output() || !is_logging_backend(entry));
        std::iter::once(self.bridge_directory.as_path()).chain(entries)
    }

    pub(crate) fn start(&self) -> Result<Jvm, DriverError> {
        self.class_path.check_unchanged()?;
        // Prefer a RAM disk, because the bridge cannot turn off Kafka's fsync of small files.
        let ram_directory = TempDir::with_prefix_in("kraftsim-", "/dev/shm");
        let directory = ram_directory
            .or_else(|_| TempDir::with_prefix("kraftsim-"))
            .map_err(|error| DriverError(format!("the JVM has no temporary directory: {error}")))?;
        let write_error = |error: io::Error| {
            let path = directory.path().display();
            DriverError(format!(
                "the JVM's temporary files in {path} cannot be written: {error}"
            ))
        };
        let classes = self.class_path.kafka_class_files().join("\n");
        std::fs::write(directory.path().join("classes"), classes).map_err(write_error)?;
        let class_log = directory.path().join("initialized");
        let lease = lock(&self.class_logs).add(&class_log);
        let mut leases = vec![lease.map_err(write_error)?];
        let mut arguments = self.options.arguments();
        if self.options.has_debugger() {
            let mut debugger_lease = lock(&DEBUGGER_LEASE);
            let lease = debugger_lease.get_or_insert_default();
            if Arc::strong_count(lease) > 1 {
                arguments = arguments.into_iter().map(options::with_free_port).collect();
            }
            leases.push(lease.clone());
        }
        let mut java = Command::new(jdk_tool("java"));
        let error_file = std::env::temp_dir().join("kraftsim-hs_err_%p.log");
        java.arg(format!("-XX:ErrorFile={}", error_file.display()));
        let mut class_path = Vec::new();
        if let Some(Ok(probes)) = self.probes.get() {
            let (options, lease) = probes.add_log(directory.path()).map_err(write_error)?;
            java.args(options);
            leases.push(lease);
            class_path.extend(probes.directories.iter().map(PathBuf::as_path));
        }
        class_path.extend(self.java_class_path());
        let class_log = class_log.display();
        java.args(arguments)
            .arg(format!(
                "-Xlog:class+init=info:file=\"{class_log}\":none:filecount=0"
            ))
            .arg("-cp")
            .arg(join_class_path(class_path)?)
            .arg("kraftsim.Bridge")
            .arg(directory.path());
        allow_non_ascii_paths(&mut java);
        Jvm::start(java, &self.options, directory, leases)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_java_source_is_embedded() {
        let folder =
            std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/java/kraftsim")).unwrap();
        let mut names: Vec<_> = folder.map(|entry| entry.unwrap().file_name()).collect();
        names.sort();
        let mut embedded: Vec<_> = SOURCES.iter().map(|(name, _)| *name).collect();
        embedded.sort_unstable();
        assert_eq!(names, embedded);
    }
}
