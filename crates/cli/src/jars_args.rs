//! The `--jars` option, and helpers for commands that run real Kafka nodes.

use std::io::Write as _;
use std::path::Path;

use clap::Args;
use engine::describe::shell;
use invariants::Skip;
use jvm::Jars;
use releases::Release;
use terminal::Diagnosis;

/// Marks a class path where an option expects a release name, as in `jars:kafka/libs`.
pub(crate) const PREFIX: &str = "jars:";

/// The `--jars` option, which runs releases from real Kafka jars instead of the model.
#[derive(Clone, Debug, Default, Args)]
#[non_exhaustive]
pub struct JarsArgs {
    /// Run RELEASE on Kafka's own classes; DIR is a directory of jars, a class path, or a version for Maven; needs a JDK 25 or later
    #[arg(long = "jars", value_name = "RELEASE=DIR", value_parser = parse_binding)]
    pub bound: Vec<Release>,
}

fn open(class_path: &str) -> Result<&'static Jars, String> {
    let class_path = Path::new(class_path);
    for version in jvm::releases_to_fetch(class_path) {
        // Options are parsed before there is a console, and a closed standard error must not stop the command.
        let _ = writeln!(std::io::stderr(), "fetching Kafka {version} with Maven");
    }
    Jars::open(class_path).map_err(|error| error.to_string())
}

fn parse_binding(text: &str) -> Result<Release, String> {
    let (name, directory) = text
        .split_once('=')
        .ok_or("expected RELEASE=DIR, such as 4.4.0=kafka/libs")?;
    let release = Release::parse_jars_name(name)
        .map_or_else(|| name.parse::<Release>(), Ok)
        .map_err(|error| error.to_string())?;
    if release.base() == Release::Kip1170 || release.base() < Release::V3_9_0 {
        return Err(format!(
            "{release} has no real nodes; name a release from 3.9.0 on"
        ));
    }
    Ok(open(directory)?.bind(release))
}

/// Opens the jars of a class path, with or without [`PREFIX`], and returns a release that runs them, such as `4.4.0+jars`.
pub(crate) fn parse_jars(text: &str) -> Result<Release, String> {
    let jars = open(text.strip_prefix(PREFIX).unwrap_or(text))?;
    Ok(jars.bind(jars.base().with_jars(1)))
}

/// The `--jars` flags that bind these releases to their jars, each preceded by a space.
pub(crate) fn binding_flags(releases: &[Release]) -> String {
    let flag = |release: &Release| {
        let binding = format!(
            "{release}={}",
            Jars::for_release(*release)?.path().display()
        );
        Some(format!(" --jars {}", shell::path(binding)))
    };
    releases.iter().filter_map(flag).collect()
}

/// The warnings that the runs so far have produced about these jars.
pub(crate) fn notes(releases: impl IntoIterator<Item = Release>) -> Vec<String> {
    releases
        .into_iter()
        .filter_map(Jars::for_release)
        .flat_map(Jars::notes)
        .collect()
}

/// Two sentences for the user: which checks, and which injected faults, do not apply to real nodes.
pub(crate) fn limitations() -> [&'static str; 2] {
    [Skip::RealNode.reason(), Skip::RealFault.reason()]
}

/// Fails if the JVM driver of any release has failed, in which case no verdict may be printed.
pub(crate) fn check_drivers(releases: impl IntoIterator<Item = Release>) -> Result<(), Diagnosis> {
    for jars in releases.into_iter().filter_map(Jars::for_release) {
        jars.check().map_err(|error| {
            Diagnosis::new("kraftsim cannot drive these jars, so there is no verdict")
                .at(jars.path().display())
                .found(error)
                .advice(
                    "docs/real-nodes.md says what a build needs; \
                         KRAFTSIM_JAVA_OPTS=-ea shows the JVM's output",
                )
        })?;
    }
    Ok(())
}
