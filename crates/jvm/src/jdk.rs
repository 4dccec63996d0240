//! Finds the JDK, and runs its compiler and kraftsim's helper programs.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use node::external::DriverError;

use crate::cache;
use crate::jvm::{NEEDS_JDK, failure_reason};
use crate::options::JAVA_VARIABLES;

pub(crate) fn jdk_tool(name: &str) -> PathBuf {
    let home = std::env::var_os("JAVA_HOME").filter(|home| !home.is_empty());
    home.map_or(name.into(), |home| Path::new(&home).join("bin").join(name))
}

/// Reads the JDK's `release` file, which contains its vendor and version; `None` if the file is not found.
pub(crate) fn jdk_release() -> Option<Vec<u8>> {
    let java = jdk_tool("java").with_extension(std::env::consts::EXE_EXTENSION);
    let path = std::env::var_os("PATH").unwrap_or_default();
    let java = std::env::split_paths(&path)
        .find_map(|directory| directory.join(&java).canonicalize().ok())?;
    std::fs::read(java.parent()?.with_file_name("release")).ok()
}

/// Selects a UTF-8 locale if the arguments or the directory of `java` need one. On Linux, a JVM decodes paths in the encoding of
/// its locale, which is ASCII if the locale is `C`, unset or not installed.
pub(crate) fn allow_non_ascii_paths(java: &mut Command) -> &mut Command {
    let directory = java.get_current_dir().map(Path::as_os_str);
    let needs_utf8 = java
        .get_args()
        .chain(directory)
        .any(|text| text.to_str().is_some_and(|text| !text.is_ascii()));
    if needs_utf8 && cfg!(target_os = "linux") {
        java.env("LC_ALL", "C.UTF-8");
    }
    java
}

pub(crate) fn join_class_path<'a>(
    entries: impl IntoIterator<Item = &'a Path>,
) -> Result<OsString, DriverError> {
    std::env::join_paths(entries)
        .map_err(|error| DriverError(format!("Java cannot use this class path: {error}")))
}

/// Runs a tool of the JDK without the user's JVM options, which are meant for the nodes: it must not wait for their debugger.
fn run_without_options(tool: &mut Command) -> io::Result<Output> {
    for variable in JAVA_VARIABLES {
        tool.env_remove(variable);
    }
    allow_non_ascii_paths(tool).output()
}

/// Everything that a program has printed.
pub(crate) fn printed(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}

/// Runs the helper class `main`.
pub(crate) fn run_helper(
    class_path: OsString,
    main: &str,
    arguments: &[&Path],
) -> io::Result<Output> {
    let mut java = Command::new(jdk_tool("java"));
    java.args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp"]);
    run_without_options(java.arg(class_path).arg(main).args(arguments))
}

/// Compiles `sources`, which are the names and contents of files, into `directory`.
pub(crate) fn compile(
    sources: &[(&str, &str)],
    class_path: &[&Path],
    directory: &Path,
) -> Result<(), DriverError> {
    let mut javac = Command::new(jdk_tool("javac"));
    javac.args(["-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"]);
    javac.args(["--release", "25", "-encoding", "UTF-8", "-proc:none"]);
    javac.args(["-d", "."]).current_dir(directory);
    javac
        .arg("-cp")
        .arg(join_class_path([&[directory], class_path].concat())?);
    for (name, source) in sources {
        std::fs::write(directory.join(name), source).map_err(cache::write_error)?;
        javac.arg(name);
    }
    let output = run_without_options(&mut javac)
        .map_err(|error| DriverError(format!("javac does not start: {error}; {NEEDS_JDK}")))?;
    if output.status.success() {
        return Ok(());
    }
    let reason = failure_reason(&printed(&output));
    Err(DriverError(format!("javac fails: {reason}; {NEEDS_JDK}")))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn only_a_non_ascii_path_changes_the_locale() {
        let sets_locale = |argument: &str, directory: &str| {
            let mut java = Command::new("java");
            allow_non_ascii_paths(java.arg(argument).current_dir(directory));
            java.get_envs().any(|(name, _)| name == "LC_ALL")
        };
        assert!(!sets_locale("/cache", "/work"));
        assert!(sets_locale("/cäche", "/work"));
        assert!(sets_locale("/cache", "/wörk"));
    }
}
