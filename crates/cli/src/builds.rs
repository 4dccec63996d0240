//! Tracks the real Kafka builds that a command runs. A release argument `jars:DIR` selects a build instead of the model.

use std::io;

use engine::describe::{escape_unprintable, shell};
use jvm::Jars;
use output::Block;
use releases::Release;
use serde::Serialize;
use terminal::{Console, Diagnosis};

use crate::jars_args::{self, PREFIX};

/// Parses `jars:DIR`, the name of a release, or the path of a rule-set file (a release with user-defined behaviour).
pub(crate) fn parse_release(text: &str) -> Result<Release, String> {
    if text.starts_with(PREFIX) {
        jars_args::parse_jars(text)
    } else {
        files::rule_files::release(text)
    }
}

/// The quoted argument that [`parse_release`] parses to this release.
pub(crate) fn argument(release: Release) -> String {
    match Jars::for_release(release) {
        Some(jars) => shell::path(format!("{PREFIX}{}", jars.path().display())),
        None => release.to_string(),
    }
}

/// The error for combining `--with`, `--without` or `--rule` with real jars. Only the model supports these overrides.
pub(crate) fn overrides_on_jars_error() -> Diagnosis {
    Diagnosis::new("known bugs and rules cannot be switched in jars")
        .advice("leave out --with, --without and --rule, or name a modelled release")
}

/// The releases of a command that run real Kafka jars. Dropping this stops their JVMs.
pub(crate) struct Builds {
    releases: Vec<Release>,
}

impl Drop for Builds {
    fn drop(&mut self) {
        self.jars().for_each(Jars::shut_down);
    }
}

impl Builds {
    /// Collects the releases that run real jars, and ignores the modelled ones.
    pub(crate) fn new(releases: impl IntoIterator<Item = Release>) -> Self {
        let mut releases = Vec::from_iter(releases);
        releases.retain(|release| release.runs_on_jars());
        Builds { releases }
    }

    fn jars(&self) -> impl Iterator<Item = &'static Jars> {
        self.releases.iter().copied().filter_map(Jars::for_release)
    }

    /// Rebinds the releases so that equal class paths share one release name, and different class paths get different names.
    pub(crate) fn unify<'a>(releases: impl IntoIterator<Item = &'a mut Release>) -> Self {
        let mut bindings: Vec<(&Jars, Release)> = Vec::new();
        for release in releases {
            let Some(jars) = Jars::for_release(*release) else {
                continue;
            };
            if let Some((_, existing_release)) = bindings
                .iter()
                .find(|(other, _)| other.path() == jars.path())
            {
                *release = *existing_release;
            } else {
                let same_base_count = bindings
                    .iter()
                    .filter(|(other, _)| other.base() == jars.base())
                    .count();
                let number = u8::try_from(same_base_count + 1).unwrap_or(u8::MAX);
                *release = jars.bind(jars.base().with_jars(number));
                bindings.push((jars, *release));
            }
        }
        Builds::new(bindings.into_iter().map(|(_, release)| release))
    }

    pub(crate) fn releases(&self) -> &[Release] {
        &self.releases
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.releases.is_empty()
    }

    /// Fails if the JVM driver of any build has failed.
    pub(crate) fn check(&self) -> Result<(), Diagnosis> {
        jars_args::check_drivers(self.releases.iter().copied())
    }

    /// Like [`Self::check`], but also fails if a build never ran, because the result would then describe only the model.
    pub(crate) fn check_jars_ran(&self) -> Result<(), Diagnosis> {
        self.check()?;
        let is_unused =
            |release: &&Release| Jars::for_release(**release).is_some_and(|jars| !jars.were_used());
        let Some(release) = self.releases.iter().find(is_unused) else {
            return Ok(());
        };
        let message = format!(
            "no controller and no tool has run the jars of {release}, so there is no verdict on them"
        );
        Err(Diagnosis::new(message).advice(
            "brokers are always modelled; --jars binds each release once, \
             by the name that the scenario uses (4.4.0 by default)",
        ))
    }

    /// Prints the warnings about each build on standard error.
    pub(crate) fn print_notes(&self, console: &mut Console) -> io::Result<()> {
        for jars in self.jars() {
            let path = jars.path().to_string_lossy();
            for note in jars.notes() {
                let (path, note) = (escape_unprintable(&path), escape_unprintable(&note));
                writeln!(console.err, "note: {path}: {note}")?;
            }
        }
        Ok(())
    }

    /// A note on the checks and faults that do not apply to real nodes; `None` if the command runs no jars.
    pub(crate) fn limitations(&self) -> Option<Block> {
        (!self.is_empty()).then(|| Block::note(jars_args::limitations().join(" ")))
    }

    /// Prints the `--jars` options that the written scenarios need, because scenario files never contain class paths.
    pub(crate) fn print_rerun_hint(&self, console: &mut Console) -> io::Result<()> {
        if self.is_empty() {
            return Ok(());
        }
        let options = jars_args::binding_flags(&self.releases);
        writeln!(
            console.err,
            "note: run a written scenario with: kraftsim run FILE{options}"
        )
    }

    /// The limitations of a verdict on real jars; `None` if the command runs no jars.
    pub(crate) fn caveats(&self) -> Option<JarsCaveats> {
        (!self.is_empty()).then(|| JarsCaveats::new(self.releases.iter().copied()))
    }
}

/// The limitations of a run on real jars, as JSON: the checks and faults that do not apply, and the warnings about each build.
#[derive(Serialize)]
pub(crate) struct JarsCaveats {
    not_on_real_nodes: [&'static str; 2],
    jars_notes: Vec<String>,
}

impl JarsCaveats {
    pub(crate) fn new(releases: impl IntoIterator<Item = Release>) -> Self {
        JarsCaveats {
            not_on_real_nodes: jars_args::limitations(),
            jars_notes: jars_args::notes(releases),
        }
    }
}
