//! The options that bind releases to builds of Kafka, and what every command with real nodes does about them.

use std::io::Write as _;
use std::path::Path;

use clap::Args;
use engine::describe::{shell, visible};
use invariants::Skip;
use jvm::Jars;
use releases::Release;
use terminal::{Console, Diagnosis};

/// The prefix of a class path in a list of releases.
pub(crate) const PREFIX: &str = "jars:";

/// The releases of a scenario that are Kafka's own classes.
#[derive(Clone, Debug, Default, Args)]
#[non_exhaustive]
pub struct JarsArgs {
    /// Run RELEASE on Kafka's own classes; DIR is a directory of jars, a class path, or a version for Maven; needs a JDK 17 or later
    #[arg(long = "jars", value_name = "RELEASE=DIR", value_parser = binding)]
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

fn binding(text: &str) -> Result<Release, String> {
    let (name, directory) = text
        .split_once('=')
        .ok_or("expected RELEASE=DIR, such as 4.4.0=kafka/libs")?;
    let release = Release::with_jars_suffix(name).map_or_else(|| name.parse::<Release>(), Ok);
    let release = release.map_err(|error| error.to_string())?;
    if release.base() == Release::Kip1170 || release.base() < Release::V3_9_0 {
        return Err(format!(
            "{release} has no real nodes; name a release from 3.9.0 on"
        ));
    }
    Ok(open(directory)?.bind(release))
}

/// The release for a class path, with or without [`PREFIX`].
pub(crate) fn release(text: &str) -> Result<Release, String> {
    let jars = open(text.strip_prefix(PREFIX).unwrap_or(text))?;
    Ok(jars.bind(jars.base().of_jars(1)))
}

/// The options that bind these releases again, each after a space.
pub(crate) fn options(releases: &[Release]) -> String {
    let bindings = releases.iter().filter_map(|release| {
        Some(format!(
            "{release}={}",
            Jars::of(*release)?.path().display()
        ))
    });
    bindings
        .flat_map(|binding| [" --jars ".to_owned(), shell::path(binding)])
        .collect()
}

/// The jars that a command uses. Their JVMs are killed when this is dropped.
pub(crate) struct JarsInUse(Vec<&'static Jars>);

impl JarsInUse {
    pub(crate) fn of(releases: impl IntoIterator<Item = Release>) -> Self {
        JarsInUse(releases.into_iter().filter_map(Jars::of).collect())
    }

    /// Prints what the verdict does not cover.
    pub(crate) fn print_limits(&self, console: &mut Console) -> std::io::Result<()> {
        for jars in &self.0 {
            for note in jars.notes() {
                writeln!(
                    console.err,
                    "note: {}: {}",
                    visible(&jars.path().to_string_lossy()),
                    visible(&note)
                )?;
            }
        }
        Ok(())
    }
}

impl Drop for JarsInUse {
    fn drop(&mut self) {
        self.0.iter().for_each(|jars| jars.shut_down());
    }
}

/// What the runs so far have shown about these jars, besides the verdict.
pub(crate) fn notes(releases: impl IntoIterator<Item = Release>) -> Vec<String> {
    releases
        .into_iter()
        .filter_map(Jars::of)
        .flat_map(Jars::notes)
        .collect()
}

/// The checks and the faults that do not apply to real nodes.
pub(crate) fn not_applied() -> [&'static str; 2] {
    [Skip::RealNode.reason(), Skip::RealFault.reason()]
}

/// Fails if any of these jars could not be driven. No verdict may be printed then.
pub(crate) fn check(releases: impl IntoIterator<Item = Release>) -> Result<(), Diagnosis> {
    releases
        .into_iter()
        .filter_map(Jars::of)
        .try_for_each(|jars| {
            jars.check().map_err(|error| {
                Diagnosis::new("kraftsim cannot drive these jars, so there is no verdict")
                    .at(jars.path().display().to_string())
                    .found(error.to_string())
                    .advice(
                        "docs/real-nodes.md says what a build needs; \
                         KRAFTSIM_JAVA_OPTS=-ea shows the JVM's output",
                    )
            })
        })
}
