//! Compiles the bridge, the Java code that drives Kafka's classes, and starts the JVMs of one build.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex};

use determinism::Digest;
use node::external::DriverError;
use tempfile::TempDir;

use crate::cache;
use crate::class_log::ClassLogs;
use crate::class_path::ClassPath;
use crate::entry::is_logging_backend;
use crate::jvm::{Jvm, NEEDS_JDK, failure_reason};
use crate::options::{self, JAVA_VARIABLES, Options};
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

fn jdk_tool(name: &str) -> PathBuf {
    let home = std::env::var_os("JAVA_HOME").filter(|home| !home.is_empty());
    home.map_or(name.into(), |home| Path::new(&home).join("bin").join(name))
}

/// Reads the JDK's `release` file, which contains its vendor and version; `None` if the file is not found.
fn jdk_release() -> Option<Vec<u8>> {
    let java = jdk_tool("java").with_extension(std::env::consts::EXE_EXTENSION);
    let path = std::env::var_os("PATH").unwrap_or_default();
    let java = std::env::split_paths(&path)
        .find_map(|directory| directory.join(&java).canonicalize().ok())?;
    std::fs::read(java.parent()?.with_file_name("release")).ok()
}

fn sources_digest() -> Digest {
    let mut digest = Digest::new();
    for (_, source) in SOURCES {
        digest.write_bytes(source.as_bytes());
    }
    digest
}

fn compile_bridge(directory: &Path) -> Result<(), DriverError> {
    let mut javac = Command::new(jdk_tool("javac"));
    javac.args(["-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"]);
    javac.args(["--release", "17", "-encoding", "UTF-8", "-proc:none"]);
    javac.args(["-d", "."]).current_dir(directory);
    // The compiler must not wait for a debugger that is meant for Kafka.
    for variable in JAVA_VARIABLES {
        javac.env_remove(variable);
    }
    for (name, source) in SOURCES {
        std::fs::write(directory.join(name), source).map_err(cache::write_error)?;
        javac.arg(name);
    }
    let output = javac
        .output()
        .map_err(|error| DriverError(format!("javac does not start: {error}; {NEEDS_JDK}")))?;
    if output.status.success() {
        return Ok(());
    }
    let compiler_output = [output.stdout, output.stderr].concat();
    Err(DriverError(format!(
        "javac fails: {}; {NEEDS_JDK}",
        failure_reason(&String::from_utf8_lossy(&compiler_output))
    )))
}

/// Each running JVM with a debugger holds a clone of this `Arc`, so its reference count shows whether the debug port is in use.
static DEBUGGER_LEASE: Mutex<Option<Arc<()>>> = Mutex::new(None);

/// Starts JVMs with the class path and options of one Kafka build.
pub(crate) struct Launcher {
    pub(crate) class_path: ClassPath,
    bridge_directory: PathBuf,
    options: Options,
    class_logs: Mutex<ClassLogs>,
}

impl Launcher {
    /// Reads a class path. Compiles the bridge too, unless the user's cache has the classes for these sources.
    pub(crate) fn new(class_path: &Path) -> Result<Self, DriverError> {
        Ok(Launcher {
            class_path: ClassPath::read(class_path)?,
            bridge_directory: cache::get_or_create(
                &format!("bridge-{:016x}", sources_digest().value()),
                compile_bridge,
            )?,
            options: Options::from_environment(),
            class_logs: Mutex::default(),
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
        let mut classes = lock(&self.class_logs).initialized_classes()?;
        let files = self.class_path.classes();
        classes.retain(|class| files.contains_key(class));
        Ok(classes)
    }

    fn java_class_path(&self) -> Result<OsString, DriverError> {
        // Omit logging backends unless output is shown, because their startup takes longer than a simulation.
        let entries = self
            .class_path
            .paths()
            .filter(|entry| self.options.shows_output() || !is_logging_backend(entry));
        std::env::join_paths(std::iter::once(self.bridge_directory.as_path()).chain(entries))
            .map_err(|error| DriverError(format!("Java cannot use this class path: {error}")))
    }

    /// Builds the command that runs the helper class `main`. It omits the user's JVM options, which are meant for the nodes.
    pub(crate) fn helper_command(&self, main: &str) -> Result<Command, DriverError> {
        let mut java = Command::new(jdk_tool("java"));
        java.args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp"])
            .arg(self.java_class_path()?)
            .arg(main);
        for variable in JAVA_VARIABLES {
            java.env_remove(variable);
        }
        Ok(java)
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
        let (class_log_option, log_lease) = lock(&self.class_logs)
            .add(directory.path())
            .map_err(write_error)?;
        let mut leases = vec![log_lease];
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
        java.args(arguments)
            .arg(class_log_option)
            .arg("-cp")
            .arg(self.java_class_path()?)
            .arg("kraftsim.Bridge")
            .arg(directory.path());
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
