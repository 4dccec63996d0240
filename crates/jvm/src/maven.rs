//! Fetches published releases, and the library ASM, with the user's Maven, whose mirrors and proxies apply. Nothing else uses the network.

use std::path::{Path, PathBuf};
use std::process::Command;

use node::external::DriverError;

use crate::{cache, version};

/// The library that inserts probes into class files. `.ci/lint` names the same version.
const ASM_VERSION: &str = "9.11.1";

/// Interprets a class path entry as a version such as `4.4.0`; `None` if it is not a version, or a file with that name exists.
pub(crate) fn as_version(entry: &Path) -> Option<&str> {
    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    entry.to_str().filter(|text| {
        text.split('.').map(is_number).eq([true; 3]) && entry.symlink_metadata().is_err()
    })
}

fn folder_name(version: &str) -> String {
    format!("kafka-{version}")
}

pub(crate) fn needs_download(version: &str) -> bool {
    version::base_release(version).is_ok() && cache::find(&folder_name(version)).is_none()
}

/// Returns the directory with a release's server jars, and downloads them unless they are cached.
pub(crate) fn fetch_release(version: &str) -> Result<PathBuf, DriverError> {
    version::base_release(version)?;
    let artifact = ["org.apache.kafka", "kafka_2.13", version];
    fetch(&folder_name(version), artifact, "kafka-raft", |reason| {
        format!(
            "Kafka {version} cannot be fetched: {reason}, or name the directory `libs` of a download"
        )
    })
}

/// Returns the directory with the jars of ASM, and downloads them unless they are cached.
pub(crate) fn fetch_asm() -> Result<PathBuf, DriverError> {
    let artifact = ["org.ow2.asm", "asm-tree", ASM_VERSION];
    fetch(&format!("asm-{ASM_VERSION}"), artifact, "asm", |reason| {
        format!("the library ASM {ASM_VERSION} cannot be fetched: {reason}")
    })
}

/// The directory with the jars in the cache folder `name`. `describe` turns the reason for a failure into a message.
fn fetch(
    name: &str,
    artifact: [&str; 3],
    expected: &str,
    describe: impl Fn(&str) -> String,
) -> Result<PathBuf, DriverError> {
    let error = |reason: &str| DriverError(describe(reason));
    let folder = cache::get_or_create(name, |folder| run_maven(artifact, expected, folder, error))?;
    Ok(folder.join("libs"))
}

/// Copies an artifact and its dependencies, which must include the module `expected`, to `libs` in `folder`.
fn run_maven(
    [group, artifact, version]: [&str; 3],
    expected: &str,
    folder: &Path,
    fetch_error: impl Fn(&str) -> DriverError,
) -> Result<(), DriverError> {
    let pom = format!(
        "<project><modelVersion>4.0.0</modelVersion><groupId>kraftsim</groupId><artifactId>jars</artifactId><version>1</version>\
         <dependencies><dependency><groupId>{group}</groupId><artifactId>{artifact}</artifactId><version>{version}</version>\
         </dependency></dependencies></project>\n"
    );
    std::fs::write(folder.join("pom.xml"), pom).map_err(cache::write_error)?;
    let mut maven = Command::new(if cfg!(windows) { "mvn.cmd" } else { "mvn" });
    maven
        .args(["--quiet", "--batch-mode", "--update-snapshots"])
        .args(["dependency:copy-dependencies", "-DoutputDirectory=libs"])
        .current_dir(folder);
    let output = crate::jdk::allow_non_ascii_paths(&mut maven)
        .output()
        .map_err(|error| fetch_error(&format!("mvn does not start: {error}; install Maven")))?;
    let jar = folder.join(format!("libs/{expected}-{version}.jar"));
    if output.status.success() && jar.is_file() {
        return Ok(());
    }
    let maven_log = crate::jdk::printed(&output);
    let errors = maven_log
        .lines()
        .filter_map(|line| Some(line.split_once("[ERROR]")?.1.trim()));
    // An empty line separates the reason from general advice.
    let mut lines: Vec<&str> = errors.take_while(|line| !line.is_empty()).take(4).collect();
    if lines.is_empty() {
        lines.extend(maven_log.lines().take(4));
    }
    Err(fetch_error(&format!(
        "mvn gives no jars ({}): {}; check the version and Maven's settings",
        output.status,
        lines.join(" ")
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_plain_version_is_fetched() {
        assert_eq!(as_version(Path::new("4.10.0")), Some("4.10.0"));
        for other in [
            "./4.4.0",
            "4.4.0/",
            "4.4",
            "4.4.",
            "4.4.0.1",
            "4.5.0-SNAPSHOT",
            "libs",
            "..",
        ] {
            assert_eq!(as_version(Path::new(other)), None, "{other}");
        }
        assert!(!needs_download("3.8.1"));
    }
}
