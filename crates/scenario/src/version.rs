//! The version of the scenario format.

use super::command::Command;
use super::document::Scenario;
use crate::action::Declaration;

/// The version of the scenarios that kraftsim generates. In a later one, the same commands would not repeat the recorded run.
pub const GENERATED_VERSION: u32 = 3;

/// A default behaviour that depends on the format version. The syntax is the same in all versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum VersionDefault {
    /// A command that is refused or has no effect fails the run.
    Effects,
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
    /// Without an `environment` line, the environment is `lan`.
    Lan,
}

impl VersionDefault {
    /// The first version that has this default.
    pub fn since(self) -> u32 {
        match self {
            Self::Effects => 2,
            Self::Strict
            | Self::ExitsFail
            | Self::IgnoredSettingsFail
            | Self::RollWaitsForIsrs
            | Self::ConstantConditionsFail
            | Self::Quantifiers => 3,
            Self::Lan => 4,
        }
    }
}

impl Scenario {
    /// Whether `default` applies to the scenario's format version.
    pub fn has_default(&self, default: VersionDefault) -> bool {
        self.version() >= Some(default.since())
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
