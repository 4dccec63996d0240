//! [`Builds`]: the builds of Kafka that one command names, wherever it takes a release.

use std::io;

use clap::{Arg, ArgMatches, Args as _, Command, FromArgMatches as _};
use engine::describe::shell;
use jvm::Jars;
use releases::Release;
use serde::Serialize;
use terminal::console::Tone;
use terminal::{Console, Diagnosis};

use crate::jars_args::{self, JarsArgs, JarsInUse, PREFIX};
use crate::output::print_line;

/// Reads `jars:DIR`, the name of a release, or a rule-set file.
pub(crate) fn release(text: &str) -> Result<Release, String> {
    if text.starts_with(PREFIX) {
        jars_args::release(text)
    } else {
        files::rule_files::release(text)
    }
}

/// The quoted argument that [`release`] parses to this release.
pub(crate) fn argument(release: Release) -> String {
    match Jars::of(release) {
        Some(jars) => shell::path(format!("{PREFIX}{}", jars.path().display())),
        None => release.to_string(),
    }
}

/// `--jars` for `sweep`. It is not a field, because that would break callers that build `SweepArgs` with a literal.
pub(crate) fn flags() -> Vec<Arg> {
    let command = JarsArgs::augment_args(Command::new("jars"));
    let flags = command.get_arguments().cloned();
    flags.map(|flag| flag.conflicts_with("kafka")).collect()
}

/// The values of [`flags`], if the command has them.
pub(crate) fn requested(matches: &ArgMatches) -> Result<JarsArgs, clap::Error> {
    match matches.subcommand() {
        Some(("sweep", args)) => JarsArgs::from_arg_matches(args),
        _ => Ok(JarsArgs::default()),
    }
}

/// The error for `--with`, `--without` and `--rule`, which would otherwise turn jars into their modelled base release.
pub(crate) fn unchangeable() -> Diagnosis {
    Diagnosis::new("known bugs and rules cannot be switched in jars")
        .advice("leave out --with, --without and --rule, or name a modelled release")
}

/// The releases of jars that a command runs. Their JVMs end when this is dropped.
pub(crate) struct Builds {
    releases: Vec<Release>,
    in_use: JarsInUse,
}

impl Builds {
    /// Keeps only the releases that are jars.
    pub(crate) fn of(releases: impl IntoIterator<Item = Release>) -> Self {
        let releases: Vec<_> = releases
            .into_iter()
            .filter(|release| release.is_jars())
            .collect();
        let in_use = JarsInUse::of(releases.iter().copied());
        Builds { releases, in_use }
    }

    /// Makes every mention of the same jars the same release, and gives different jars different names.
    pub(crate) fn unify<'a>(mentions: impl IntoIterator<Item = &'a mut Release>) -> Self {
        let mut known: Vec<(&Jars, Release)> = Vec::new();
        for mention in mentions {
            let Some(jars) = Jars::of(*mention) else {
                continue;
            };
            if let Some((_, same)) = known.iter().find(|(other, _)| other.path() == jars.path()) {
                *mention = *same;
            } else {
                let earlier = known
                    .iter()
                    .filter(|(other, _)| other.base() == jars.base())
                    .count();
                *mention = jars.bind(
                    jars.base()
                        .of_jars(u8::try_from(earlier + 1).unwrap_or(u8::MAX)),
                );
                known.push((jars, *mention));
            }
        }
        Builds::of(known.into_iter().map(|(_, release)| release))
    }

    pub(crate) fn releases(&self) -> &[Release] {
        &self.releases
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.releases.is_empty()
    }

    /// Fails if any of them could not be driven.
    pub(crate) fn check(&self) -> Result<(), Diagnosis> {
        jars_args::check(self.releases.iter().copied())
    }

    /// Like [`Self::check`], and fails if any of them has not run, because the result would be that of the model.
    pub(crate) fn check_used(&self) -> Result<(), Diagnosis> {
        self.check()?;
        let is_unused =
            |release: &&Release| Jars::of(**release).is_some_and(|jars| !jars.were_used());
        let Some(release) = self.releases.iter().find(is_unused) else {
            return Ok(());
        };
        let what = format!(
            "no controller and no tool has run the jars of {release}, so there is no verdict on them"
        );
        Err(Diagnosis::new(what).advice(
            "brokers are always modelled; --jars binds each release once, \
             by the name that the scenario uses (4.4.0 by default)",
        ))
    }

    /// Prints the notes about the jars on standard error.
    pub(crate) fn print_notes(&self, console: &mut Console) -> io::Result<()> {
        self.in_use.print_limits(console)
    }

    /// Prints what does not apply to real nodes.
    pub(crate) fn print_limits(&self, console: &mut Console) -> io::Result<()> {
        if self.is_empty() {
            return Ok(());
        }
        let line = jars_args::not_applied().join(" ");
        print_line(console, Tone::Faint, &line)
    }

    /// Says how to run the scenarios that a command has written. They name jars, but never their paths.
    pub(crate) fn print_bindings(&self, console: &mut Console) -> io::Result<()> {
        if self.is_empty() {
            return Ok(());
        }
        let options = jars_args::options(&self.releases);
        writeln!(
            console.err,
            "note: run a written scenario with: kraftsim run FILE{options}"
        )
    }

    /// `None` if the command runs no jars.
    pub(crate) fn caveats(&self) -> Option<JarsCaveats> {
        (!self.is_empty()).then(|| JarsCaveats::of(self.releases.iter().copied()))
    }
}

/// The JSON keys that say what a verdict on jars does not cover.
#[derive(Serialize)]
pub(crate) struct JarsCaveats {
    not_on_real_nodes: [&'static str; 2],
    jars_notes: Vec<String>,
}

impl JarsCaveats {
    pub(crate) fn of(releases: impl IntoIterator<Item = Release>) -> Self {
        JarsCaveats {
            not_on_real_nodes: jars_args::not_applied(),
            jars_notes: jars_args::notes(releases),
        }
    }
}
