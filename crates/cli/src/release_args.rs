//! Reads `--kafka`, `--with` and `--without`: the release whose behaviour (its rules) is simulated, and the bugs to inject or fix.

use std::ffi::OsStr;

use clap::Args;
use clap::builder::{PossibleValue, TypedValueParser};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use engine::playback::Options;
use engine::run::BugOverrides;
use releases::{KNOWN_BUGS, Release, RuleChange, RuleError, Rules};
use terminal::Diagnosis;

use crate::printing::strings;

/// The options of a command that follows one release's rules.
#[derive(Clone, Debug, Args)]
pub struct ReleaseArgs {
    /// The release whose rules are followed
    #[arg(long, value_name = "RELEASE", value_parser = release_parser())]
    pub kafka: Release,
    /// The bug and rule overrides.
    #[command(flatten)]
    pub overrides: OverrideArgs,
}

impl ReleaseArgs {
    /// The rules of the release, with the bug and rule overrides applied.
    pub fn rules(&self) -> Result<Rules, Diagnosis> {
        self.overrides.rules_of(self.kafka)
    }
}

/// The options that inject or fix known bugs, and change rules.
#[derive(Clone, Debug, Default, Args)]
pub struct OverrideArgs {
    /// Inject a known bug into every release that does not have it (kraftsim explain lists them); or, with a rule-set file, use its
    /// rules wherever its base release runs
    #[arg(long = "with", value_name = "BUG", value_parser = KnownBugParser, hide_possible_values = true)]
    pub injected_bugs: Vec<&'static str>,
    /// Fix a known bug in every release that has it
    #[arg(long = "without", value_name = "BUG", value_parser = KnownBugParser, hide_possible_values = true)]
    pub fixed_bugs: Vec<&'static str>,
    /// Give a rule another behaviour, in the release of --kafka or the target of an upgrade, or else in every release
    /// (kraftsim explain activation lists some)
    #[arg(id = "rule", long = "rule", value_name = "RULE=BEHAVIOUR")]
    pub rules: Vec<RuleChange>,
}

impl OverrideArgs {
    /// The requested bug and rule overrides. Fails if a bug is both injected and fixed, or if a rule is set twice.
    pub fn overrides(&self) -> Result<BugOverrides, Diagnosis> {
        let mut injected = self.injected_bugs.iter();
        if let Some(bug) = injected.find(|bug| self.fixed_bugs.contains(bug)) {
            let message = format!("--with {bug} and --without {bug} contradict each other");
            return Err(Diagnosis::new(message).advice("keep one of them"));
        }
        // The release is arbitrary, because only duplicate rules are checked here.
        if let Err(error @ RuleError::Twice(..)) = Release::V4_4_0.with_rules(&self.rules) {
            return Err(Diagnosis::new(error));
        }
        Ok(BugOverrides {
            with: strings(self.added_ids()),
            without: strings(&self.fixed_bugs),
        })
    }

    /// The ids of the injected bugs and of the changed rules.
    pub(crate) fn added_ids(&self) -> Vec<&'static str> {
        self.injected_bugs
            .iter()
            .copied()
            .chain(self.rules.iter().map(|change| change.id()))
            .collect()
    }

    pub(crate) fn reject_overrides_on_jars(&self, release: Release) -> Result<(), Diagnosis> {
        if release.runs_on_jars() && !self.overrides()?.is_empty() {
            return Err(crate::builds::overrides_on_jars_error());
        }
        Ok(())
    }

    pub(crate) fn rules_of(&self, release: Release) -> Result<Rules, Diagnosis> {
        self.reject_overrides_on_jars(release)?;
        let rules = self.overrides()?.rules(release).map_err(Diagnosis::new)?;
        rules.check().map_err(Diagnosis::new)?;
        Ok(rules)
    }

    pub(crate) fn apply_rules(&self, release: Release) -> Result<Release, Diagnosis> {
        self.reject_overrides_on_jars(release)?;
        with_rules(release, &self.rules)
    }

    /// The options for running a scenario. `--rule` changes only the release `kafka` if it is set, and otherwise every release.
    pub(crate) fn options(&self, kafka: Option<Release>) -> Result<Options, Diagnosis> {
        let release = kafka.map(|release| self.apply_rules(release)).transpose()?;
        let mut args = self.clone();
        if release.is_some() {
            args.rules.clear();
        }
        Ok(Options {
            release,
            bug_overrides: args.overrides()?,
            ..Options::default()
        })
    }
}

/// The release with the changes of `--rule`.
pub(crate) fn with_rules(release: Release, rules: &[RuleChange]) -> Result<Release, Diagnosis> {
    release
        .with_rules(rules)
        .map_err(|error| Diagnosis::new(error).at("--rule"))
}

/// The `--with`, `--rule` and `--without` flags that reproduce these overrides, each after a space. `with` holds ids of bugs and of
/// rule changes.
pub(crate) fn override_flags(with: &[impl AsRef<str>], without: &[impl AsRef<str>]) -> String {
    let with = with.iter().map(AsRef::as_ref).map(|id| {
        let is_rule = id.parse::<RuleChange>().is_ok();
        format!(" --{} {id}", if is_rule { "rule" } else { "with" })
    });
    let without = without
        .iter()
        .map(|id| format!(" --without {}", id.as_ref()));
    with.chain(without).collect()
}

/// Reads the name of a release, or a rule-set file. Shells can complete it, and an error suggests the most similar name.
pub fn release_parser() -> impl TypedValueParser<Value = Release> {
    ReleaseParser(files::rule_files::release)
}

/// Like [`release_parser`], but also accepts `jars:DIR`.
pub(crate) fn release_or_jars_parser() -> impl TypedValueParser<Value = Release> {
    ReleaseParser(crate::builds::parse_release)
}

#[derive(Clone, Copy, Debug)]
struct ReleaseParser(fn(&str) -> Result<Release, String>);

impl TypedValueParser for ReleaseParser {
    type Value = Release;

    fn parse_ref(
        &self,
        command: &clap::Command,
        arg: Option<&clap::Arg>,
        value: &OsStr,
    ) -> Result<Release, clap::Error> {
        self.0.parse_ref(command, arg, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(
            Release::ALL.iter().map(|release| release.name().into()),
        ))
    }
}

/// Parses a known bug's id, with or without `KAFKA-`, or the path of a rule-set file. An error suggests the most similar id.
#[derive(Clone, Copy, Debug)]
struct KnownBugParser;

impl TypedValueParser for KnownBugParser {
    type Value = &'static str;

    fn parse_ref(
        &self,
        command: &clap::Command,
        arg: Option<&clap::Arg>,
        value: &OsStr,
    ) -> Result<Self::Value, clap::Error> {
        let text_value = value.to_string_lossy();
        let invalid = |reason: &dyn std::fmt::Display| {
            clap::Error::raw(ErrorKind::InvalidValue, format!("{reason}\n"))
        };
        if scenario::rule_file::is_rule_file(&text_value) {
            return files::rule_files::release(&text_value)
                .map(Release::name)
                .map_err(|reason| invalid(&reason));
        }
        let unknown = match Rules::known_bug(&text_value) {
            Ok(id) => return Ok(id),
            Err(unknown) => unknown,
        };
        if unknown.hint().is_some() || text_value.contains('=') {
            return Err(invalid(&unknown));
        }
        let mut error = clap::Error::new(ErrorKind::InvalidValue).with_cmd(command);
        let text = |text: &str| ContextValue::String(text.to_owned());
        if let Some(arg) = arg {
            error.insert(ContextKind::InvalidArg, text(&arg.to_string()));
        }
        error.insert(ContextKind::InvalidValue, text(&text_value));
        let known = KNOWN_BUGS.iter().map(|bug| bug.id.to_owned());
        error.insert(
            ContextKind::ValidValue,
            ContextValue::Strings(known.collect()),
        );
        error.insert(ContextKind::SuggestedValue, text(unknown.nearest));
        Err(error)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(
            KNOWN_BUGS.iter().map(|bug| PossibleValue::new(bug.id)),
        ))
    }
}
