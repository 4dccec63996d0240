//! The version of the scenario format.

use super::command::Command;
use super::document::Scenario;
use crate::action::{Declaration, EnvironmentKind};

/// The version of the scenarios that kraftsim generates. In a later one, the same commands would not repeat the recorded run.
pub const GENERATED_VERSION: u32 = 3;

/// A default behaviour that depends on the format version. The syntax is the same in all versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum VersionDefault {
    /// A command that is refused or has no effect fails the run.
    Effects,
    /// A file without expected output is not compared with its output.
    OptionalTranscript,
    /// The invariants that the `strict` declaration enables are checked without that declaration.
    Strict,
    /// A process exit that the scenario neither injects nor expects fails the run.
    ExitsFail,
    /// Setting a property that the simulator ignores fails the run.
    IgnoredSettingsFail,
    /// A rolling restart (`roll`) waits until the restarted broker is back in its ISRs.
    RollWaitsForIsrs,
    /// A negated condition on a group of nodes must say `any` or `all`.
    Quantifiers,
    /// A condition that is always true or always false is an error.
    ConstantConditionsFail,
    /// Failures quote conditions by their standard names.
    StandardNames,
    /// `back-up` of a killed node saves all that it has written.
    BackupKeepsUnsynced,
    /// Without an `environment` line, the environment is `lan`.
    Lan,
    /// In `lan`, another seed also moves the first fault in time.
    SeedsVaryPhase,
    /// `roll` keeps the written order, and skips the stopped nodes of a group.
    RollAsWritten,
    /// The quotes around a value of `scram` are no part of it.
    QuotedScram,
    /// `resolve` also changes how a combined node resolves its own name.
    OwnNameResolution,
    /// Only the file or an option accepts a known bug.
    NothingAccepted,
    /// Transcripts show fencing, restarts and kraft.version.
    DetailedTranscript,
}

impl VersionDefault {
    /// The first version that has this default.
    pub fn since(self) -> u32 {
        match self {
            Self::Effects | Self::OptionalTranscript => 2,
            Self::Strict
            | Self::ExitsFail
            | Self::IgnoredSettingsFail
            | Self::RollWaitsForIsrs
            | Self::ConstantConditionsFail
            | Self::Quantifiers
            | Self::StandardNames
            | Self::BackupKeepsUnsynced => 3,
            Self::Lan
            | Self::SeedsVaryPhase
            | Self::RollAsWritten
            | Self::QuotedScram
            | Self::OwnNameResolution
            | Self::NothingAccepted
            | Self::DetailedTranscript => 4,
        }
    }

    /// Whether scenarios of this version have the default.
    pub fn applies_to(self, version: u32) -> bool {
        version >= self.since()
    }
}

impl Scenario {
    /// Whether `default` applies to the scenario's format version.
    pub fn has_default(&self, default: VersionDefault) -> bool {
        default.applies_to(self.version().unwrap_or(1))
    }

    /// The declared environment, or else that of the scenario's version.
    pub fn environment(&self) -> EnvironmentKind {
        let declared = self
            .statements()
            .find_map(|statement| match statement.command.value {
                Command::Declaration(Declaration::Environment(kind)) => Some(kind),
                _ => None,
            });
        declared.unwrap_or(if self.has_default(VersionDefault::Lan) {
            EnvironmentKind::LAN
        } else {
            EnvironmentKind::Ideal
        })
    }

    /// The declared format version; `None` if there is no `version` line.
    pub fn version(&self) -> Option<u32> {
        self.statements()
            .find_map(|statement| match statement.command.value {
                Command::Declaration(Declaration::Version(version)) => Some(version),
                _ => None,
            })
    }

    /// From version 2, a command that is refused or has no effect fails the run.
    pub fn is_version_2_or_later(&self) -> bool {
        self.has_default(VersionDefault::Effects)
    }

    /// Adds a declaration to the scenario's `text`. It replaces one of the same kind, or else goes above the first command.
    pub fn with_declaration(&self, text: &str, new: &Declaration) -> String {
        let existing = self.statements().find(|statement| {
            matches!(&statement.command.value, Command::Declaration(old)
                if std::mem::discriminant(old) == std::mem::discriminant(new))
        });
        let mut text = text.to_owned();
        if let Some(old) = existing {
            text.replace_range(old.command.span.clone(), &new.to_string());
        } else {
            let first = self
                .statements()
                .next()
                .map_or(0, |statement| statement.command.span.start);
            let line_start = text[..first].rfind('\n').map_or(0, |end| end + 1);
            let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
            text.insert_str(line_start, &format!("{new}{newline}"));
        }
        text
    }
}

/// Adds `version 1` to a scenario that declares no version. Invalid text is returned unchanged.
pub fn with_version_line(text: &str) -> String {
    match super::parse(text) {
        Ok(scenario) if !scenario.is_version_2_or_later() => {
            scenario.with_declaration(text, &Declaration::Version(1))
        }
        _ => text.to_owned(),
    }
}
