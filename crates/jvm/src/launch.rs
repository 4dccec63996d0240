//! Compiles the Java side, starts a JVM, and exchanges frames with it.

use std::ffi::OsString;
use std::io::{self, BufReader, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use bytes::Bytes;
use determinism::Digest;
use node::external::DriverError;
use tempfile::TempDir;

use crate::directory::name_of;

macro_rules! sources {
    ($($name:literal)*) => {
        &[$((concat!($name, ".java"), include_str!(concat!("../java/kraftsim/", $name, ".java"))),)*]
    };
}

const SOURCES: &[(&str, &str)] = sources!(
    "Apis" "Bridge" "Classes" "Clock" "Controller" "Determinism" "EventLoop" "Faults" "Format" "Listeners" "MetaProperties"
    "Metadata" "Mirror" "Outgoing" "Pipe" "Raft" "RaftThread" "Records" "Reflect" "Responses" "Server" "StreamSyncs" "Timers"
    "TracedChannel" "TracedFileSystem" "TracedPath" "TracedProvider" "Undrivable" "Watchdog" "Xoshiro"
);

const OPTIONS: [&str; 16] = [
    // The optimizing compiler needs more time than it saves in runs of up to a minute.
    "-XX:TieredStopAtLevel=1",
    "-XX:+UseSerialGC",
    "-Xms512m",
    "-XX:+UseTransparentHugePages",
    "-Xmx2g",
    "-XX:-UsePerfData",
    // Kafka iterates over maps whose keys have identity hashes, such as its listeners. This makes all of those hashes equal.
    "-XX:+UnlockExperimentalVMOptions",
    "-XX:hashCode=2",
    // Compiled code would omit the stack trace that names the place of a fault.
    "-XX:-OmitStackTraceInFastThrow",
    // `Determinism` replaces the salt of these classes, which code that was compiled earlier would keep.
    "-XX:CompileCommand=quiet",
    "-XX:CompileCommand=CompileThresholdScaling,java/util/ImmutableCollections*.*,20.0",
    // The JVM's own messages go to standard output by default.
    "-XX:+DisplayVMOutputToStderr",
    "-Xlog:disable",
    "-Djava.nio.file.spi.DefaultFileSystemProvider=kraftsim.TracedProvider",
    "-Duser.timezone=UTC",
    "-Duser.language=en",
];
/// Further options of the JVM, separated by spaces. With it, the JVM's standard error is shown, and Kafka's logging is available.
const USER_OPTIONS: &str = "KRAFTSIM_JAVA_OPTS";
const NEEDS_JDK: &str =
    "real nodes need a JDK 17 or later, in JAVA_HOME or, if that is not set, on the PATH";

/// The two pipes to a JVM. Each frame that is sent has exactly one frame as its reply.
pub(crate) trait Pipe: Send {
    fn exchange(&mut self, frame: &[u8]) -> Result<Bytes, DriverError>;
}

fn tool(name: &str) -> Command {
    let home = std::env::var_os("JAVA_HOME").filter(|home| !home.is_empty());
    Command::new(home.map_or(name.into(), |home| Path::new(&home).join("bin").join(name)))
}

/// The first line of standard error that is not a notice.
fn first_error(text: &str) -> Option<&str> {
    const NOTICES: [&str; 4] = ["SLF4J", "WARNING", "Picked up ", "NOTE: "];
    text.lines()
        .find(|line| !NOTICES.iter().any(|notice| line.starts_with(notice)))
}

/// The directory with the compiled Java side. It is compiled once for each user and version of the sources.
pub(crate) fn compiled() -> Result<PathBuf, DriverError> {
    let mut digest = Digest::new();
    for (_, source) in SOURCES {
        digest.write_bytes(source.as_bytes());
    }
    let cache = std::env::var_os("XDG_CACHE_HOME")
        .filter(|dir| !dir.is_empty())
        .map(PathBuf::from);
    let cache = cache.or_else(|| Some(std::env::home_dir()?.join(".cache")));
    let cache = cache
        .ok_or_else(|| {
            DriverError("set HOME or XDG_CACHE_HOME, for the compiled Java classes".to_owned())
        })?
        .join("kraftsim");
    let classes = cache.join(format!("bridge-{:016x}", digest.value()));
    if classes.is_dir() {
        return Ok(classes);
    }
    let unwritable = |error: io::Error| {
        DriverError(format!(
            "{} cannot be written: {error}; XDG_CACHE_HOME names another place",
            cache.display()
        ))
    };
    let fresh = std::fs::create_dir_all(&cache)
        .and_then(|()| TempDir::new_in(&cache))
        .map_err(unwritable)?;
    let mut javac = tool("javac");
    javac
        .args([
            "--release",
            "17",
            "-encoding",
            "UTF-8",
            "-proc:none",
            "-d",
            ".",
        ])
        .current_dir(&fresh);
    for (name, source) in SOURCES {
        std::fs::write(fresh.path().join(name), source).map_err(unwritable)?;
        javac.arg(name);
    }
    let output = javac
        .output()
        .map_err(|error| DriverError(format!("javac does not start: {error}; {NEEDS_JDK}")))?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        return Err(DriverError(format!(
            "javac fails: {}; {NEEDS_JDK}",
            first_error(&errors).unwrap_or_default()
        )));
    }
    // Another process may have been faster.
    match std::fs::rename(&fresh, &classes) {
        Err(error) if !classes.is_dir() => Err(unwritable(error)),
        _ => Ok(classes),
    }
}

/// A running JVM. It is killed when this is dropped, and exits by itself when its standard input closes.
pub(crate) struct Jvm {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    /// The files of its nodes, and its standard error.
    directory: TempDir,
}

impl Jvm {
    pub(crate) fn start(classes: &Path, jars: &[PathBuf]) -> Result<Self, DriverError> {
        let failed =
            |error: io::Error| DriverError(format!("java does not start: {error}; {NEEDS_JDK}"));
        // Kafka syncs its small files in a way that the bridge cannot turn off, which is slow on a real disk.
        let in_memory = TempDir::with_prefix_in("kraftsim-", "/dev/shm");
        let directory = in_memory
            .or_else(|_| TempDir::with_prefix("kraftsim-"))
            .map_err(failed)?;
        let own = std::env::var(USER_OPTIONS).ok();
        // Without a binding, SLF4J discards every message before it is formatted.
        let is_binding =
            |jar: &Path| name_of(jar).contains("slf4j") && !name_of(jar).starts_with("slf4j-api");
        let jars = jars
            .iter()
            .map(PathBuf::as_path)
            .filter(|jar| own.is_some() || !is_binding(jar));
        let path: OsString = std::env::join_paths(std::iter::once(classes).chain(jars))
            .map_err(io::Error::other)
            .map_err(failed)?;
        let errors = match own {
            Some(_) => Stdio::inherit(),
            None => std::fs::File::create(directory.path().join("stderr"))
                .map_err(failed)?
                .into(),
        };
        let mut java = tool("java");
        java.args(OPTIONS)
            .args(own.iter().flat_map(|options| options.split_whitespace()));
        java.arg("-cp")
            .arg(path)
            .arg("kraftsim.Bridge")
            .arg(directory.path());
        // Ctrl-C is for kraftsim, which then ends the run in order.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut java, 0);
        let mut child = java
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(errors)
            .spawn()
            .map_err(failed)?;
        Ok(Jvm {
            input: child.stdin.take().expect("it is piped"),
            output: BufReader::with_capacity(1 << 16, child.stdout.take().expect("it is piped")),
            child,
            directory,
        })
    }

    fn transfer(&mut self, frame: &[u8]) -> io::Result<Bytes> {
        let size = u32::try_from(frame.len()).map_err(io::Error::other)?;
        self.input
            .write_all(&[&size.to_be_bytes(), frame].concat())?;
        let mut size = [0; 4];
        self.output.read_exact(&mut size)?;
        // Text on standard output, such as that of a Java agent, would read as a size of at least 512 MiB.
        if size[0] >= b' ' {
            return Err(io::Error::other(
                "something else writes to its standard output",
            ));
        }
        let mut reply = vec![0; u32::from_be_bytes(size) as usize];
        self.output.read_exact(&mut reply)?;
        Ok(reply.into())
    }
}

impl Pipe for Jvm {
    fn exchange(&mut self, frame: &[u8]) -> Result<Bytes, DriverError> {
        self.transfer(frame).map_err(|error| {
            let log =
                std::fs::read_to_string(self.directory.path().join("stderr")).unwrap_or_default();
            let why = first_error(&log).map_or(error.to_string(), str::to_owned);
            let is_too_old = log.contains("UnsupportedClassVersionError");
            let advice = is_too_old.then(|| format!("; {NEEDS_JDK}"));
            DriverError(format!(
                "the JVM has failed: {why}{}",
                advice.unwrap_or_default()
            ))
        })
    }
}

impl Drop for Jvm {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_java_file_is_shipped() {
        let folder =
            std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/java/kraftsim")).unwrap();
        let mut names: Vec<_> = folder.map(|entry| entry.unwrap().file_name()).collect();
        names.sort();
        assert_eq!(
            names,
            SOURCES.iter().map(|(name, _)| *name).collect::<Vec<_>>()
        );
    }
}
