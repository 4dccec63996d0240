//! A model of the options that `kafka-storage format` accepts for a controller (invariant TOOL-2). It shares no code with the tool.

use std::collections::BTreeMap;

use records::feature::{
    Capability, FeatureTable, KRAFT_VERSION, METADATA_VERSION, MetadataVersion,
};
use records::metadata::{MetadataRecord, VersionedRecord};

use super::Breach;
use crate::content::level_in;

/// The options of `kafka-storage format` in Kafka 3.9 and later.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct FormatOptions<'a> {
    /// Whether the configuration has `controller.quorum.voters`.
    pub is_static: bool,
    pub quorum: QuorumOption,
    pub release_version: Option<&'a str>,
    pub features: &'a [(String, i16)],
    /// The user names passed to `--add-scram`.
    pub users: &'a [String],
    /// Further values of `--add-scram`, as the tool receives them.
    pub scram_arguments: &'a [String],
    /// The state of the metadata log directory before the tool runs.
    pub directory: DirectoryState,
    /// Whether `--ignore-formatted` is passed.
    pub ignores_formatted: bool,
    /// `unstable.feature.versions.enable`
    pub allows_unstable_versions: bool,
}

/// What the `meta.properties` of a directory says.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum DirectoryState {
    /// There is no `meta.properties`.
    #[default]
    Unformatted,
    /// It cannot be parsed, and the node has no other directory that can.
    Unreadable,
    /// It cannot be parsed, so the tool goes on with the node's other directories.
    Skipped,
    /// It has the cluster id that is passed to the tool.
    Formatted,
    /// It has another cluster id.
    OfOtherCluster,
}

/// The credential that a value of `--add-scram` asks for.
struct Credential<'a> {
    user: &'a str,
    mechanism: i8,
    iterations: i32,
}

impl<'a> Credential<'a> {
    /// `None` if the tool must refuse the value (KIP-900).
    fn parse(argument: &'a str) -> Option<Self> {
        let (mechanism, parts) = argument.strip_suffix(']')?.split_once("=[")?;
        let parts = parts.split(',').map(|part| {
            let (key, value) = part.split_once('=')?;
            Some((key, value.trim_matches('"')))
        });
        let parts: BTreeMap<&str, &str> = parts.collect::<Option<_>>()?;
        let has = |key| parts.get(key).is_some_and(|value| !value.is_empty());
        let is_known =
            |key: &&str| ["name", "salt", "iterations", "password", "saltedpassword"].contains(key);
        let is_base64 = |key| {
            let text = parts.get(key).map_or("", |text| text.trim_end_matches('='));
            text.len() % 4 != 1
                && text
                    .bytes()
                    .all(|byte| byte.is_ascii_alphanumeric() || b"+/".contains(&byte))
        };
        let has_secret = has("password")
            || (has("saltedpassword") && has("salt") && is_base64("saltedpassword"));
        let credential = Credential {
            user: parts.get("name")?,
            mechanism: match mechanism {
                "SCRAM-SHA-256" => 1,
                "SCRAM-SHA-512" => 2,
                _ => return None,
            },
            iterations: parts.get("iterations").unwrap_or(&"4096").parse().ok()?,
        };
        let is_valid = has_secret
            && is_base64("salt")
            && parts.keys().all(is_known)
            && (4096..=16_384).contains(&credential.iterations);
        is_valid.then_some(credential)
    }
}

/// The command-line option that selects the initial voters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum QuorumOption {
    /// No quorum option was passed.
    #[default]
    Nothing,
    /// `--standalone` or `--initial-controllers`
    Voters,
    /// `--no-initial-controllers`
    NoVoters,
    /// `--initial-controllers` with a value that is not a list of voters.
    MalformedVoters,
}

impl FormatOptions<'_> {
    /// Compares the model with the bootstrap records that the tool wrote, or with its refusal.
    pub fn check(
        &self,
        table: &FeatureTable,
        outcome: Result<&[VersionedRecord], String>,
    ) -> Result<(), Breach> {
        match (self.rejection_reason(table), outcome) {
            (Some(reason), Ok(_)) => Err(Breach::FormatAccepted { reason }),
            // The tool leaves a formatted directory as it is, and it can have further reasons to refuse one.
            (None, _) if self.directory != DirectoryState::Unformatted => Ok(()),
            (None, Ok(records)) => self.check_records(records),
            (None, Err(error))
                if !self.is_static && self.requested_level(KRAFT_VERSION) == Some(1) =>
            {
                Err(Breach::DynamicFormatRefused { error })
            }
            // Releases differ in the other explicit levels of kraft.version that they accept.
            (None, Err(error)) if self.requested_level(KRAFT_VERSION).is_none() => {
                Err(Breach::FormatRefused { error })
            }
            (_, Err(_)) => Ok(()),
        }
    }

    fn requested_level(&self, feature: &str) -> Option<i16> {
        self.features
            .iter()
            .rfind(|(name, _)| name == feature)
            .map(|(_, level)| *level)
    }

    fn has_forbidden_unstable_level(&self, table: &FeatureTable) -> bool {
        let mut features = table.features.iter();
        !self.allows_unstable_versions
            && features
                .any(|feature| self.requested_level(feature.name) > Some(feature.latest_production))
    }

    /// Why the tool must refuse these options; `None` if it must accept them.
    fn rejection_reason(&self, table: &FeatureTable) -> Option<&'static str> {
        let newest = if self.allows_unstable_versions {
            table.latest_testing
        } else {
            table.latest_production
        };
        let version = match (self.release_version, self.requested_level(METADATA_VERSION)) {
            (Some(_), Some(_)) => return Some("the metadata.version is given twice"),
            (Some(name), None) => table.metadata_version_named(name).map(|info| info.version),
            (None, level) => Some(level.map_or(newest, MetadataVersion)),
        };
        let Some(version) =
            version.filter(|version| (table.minimum_bootstrap..=newest).contains(version))
        else {
            return Some("the release cannot bootstrap this metadata.version");
        };
        let level_of = |name: &str| match table.feature(name) {
            _ if name == METADATA_VERSION => version.0,
            Some(feature) => self
                .requested_level(name)
                .unwrap_or(feature.default_level(version)),
            None => 0,
        };
        let is_valid_level = |name: &str, level: i16| {
            let level = table.feature(name).and_then(|feature| feature.level(level));
            level.is_some_and(|level| {
                level
                    .dependencies
                    .iter()
                    .all(|(other, min)| level_of(other) >= *min)
            })
        };
        let mut other_features = self
            .features
            .iter()
            .filter(|(name, _)| name != METADATA_VERSION);
        match (self.is_static, self.quorum) {
            _ if self.directory == DirectoryState::Unreadable => {
                Some("the only directory cannot be read")
            }
            _ if self.directory == DirectoryState::OfOtherCluster => {
                Some("the directory belongs to another cluster")
            }
            _ if self.directory == DirectoryState::Formatted && !self.ignores_formatted => {
                Some("the directory is formatted already")
            }
            (_, QuorumOption::MalformedVoters) => Some("the list of voters is malformed"),
            (_, QuorumOption::Voters) if self.requested_level(KRAFT_VERSION) == Some(0) => {
                Some("a dynamic quorum needs kraft.version 1")
            }
            (true, QuorumOption::Nothing) if self.requested_level(KRAFT_VERSION) > Some(0) => {
                Some("a static quorum needs kraft.version 0")
            }
            (true, QuorumOption::Voters) => Some("the voters are both configured and given"),
            (false, QuorumOption::Nothing) => {
                Some("neither the configuration nor an option names the voters")
            }
            (false, _) if !is_valid_level(KRAFT_VERSION, 1) => {
                Some("a dynamic quorum needs a newer metadata.version")
            }
            _ if !other_features.all(|(name, level)| is_valid_level(name, *level)) => {
                Some("a feature level is unknown, or lacks a dependency")
            }
            _ if self.has_forbidden_unstable_level(table) => Some("a feature level is unstable"),
            _ if self
                .scram_arguments
                .iter()
                .any(|text| Credential::parse(text).is_none()) =>
            {
                Some("a credential is malformed")
            }
            _ if self.users.len() + self.scram_arguments.len() > 0
                && !table.supports(version, Capability::Scram) =>
            {
                Some("this metadata.version has no credentials")
            }
            _ => None,
        }
    }

    fn check_records(&self, records: &[VersionedRecord]) -> Result<(), Breach> {
        let written_level = |feature| records.iter().find_map(|record| level_in(record, feature));
        let mut requested_features = self
            .features
            .iter()
            .filter(|(name, _)| name != KRAFT_VERSION);
        if let Some((name, level)) = requested_features.find(|(name, _)| {
            written_level(name).unwrap_or(0) != self.requested_level(name).unwrap_or(0)
        }) {
            return Err(Breach::FormattedLevel {
                name: name.clone(),
                level: *level,
            });
        }
        let written = || {
            records.iter().filter_map(|record| match &record.record {
                MetadataRecord::UserScramCredential(credential) => Some(credential),
                _ => None,
            })
        };
        let missing = |user: &str| {
            Err(Breach::FormattedCredential {
                user: user.to_owned(),
            })
        };
        for user in self.users {
            if written().all(|record| record.name != *user) {
                return missing(user);
            }
        }
        for asked in self
            .scram_arguments
            .iter()
            .filter_map(|text| Credential::parse(text))
        {
            if written().all(|record| {
                (&*record.name, record.mechanism, record.iterations)
                    != (asked.user, asked.mechanism, asked.iterations)
            }) {
                return missing(asked.user);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use releases::Release;

    use super::*;
    use crate::Symptom;

    /// The symptom if the tool accepts the options of a static quorum after `edit`, and writes no records.
    fn if_accepted<'a>(edit: impl FnOnce(&mut FormatOptions<'a>)) -> Option<Symptom> {
        let mut options = FormatOptions {
            is_static: true,
            ..FormatOptions::default()
        };
        edit(&mut options);
        let result = options.check(Release::V4_4_0.features(), Ok(&[]));
        result.err().map(|breach| breach.symptom())
    }

    #[test]
    fn the_tool_must_refuse_each_mistake() {
        let accepted = Some(Symptom::FormatAccepted);
        let dynamic = [(KRAFT_VERSION.to_owned(), 1)];
        assert_eq!(if_accepted(|_| ()), None);
        assert_eq!(if_accepted(|options| options.features = &dynamic), accepted);
        assert_eq!(
            if_accepted(|options| options.quorum = QuorumOption::MalformedVoters),
            accepted
        );
        for (directory, ignores_formatted, expected) in [
            (DirectoryState::Formatted, false, accepted),
            (DirectoryState::Formatted, true, None),
            (DirectoryState::Unreadable, true, accepted),
            (DirectoryState::OfOtherCluster, true, accepted),
        ] {
            let symptom = if_accepted(|options| {
                (options.directory, options.ignores_formatted) = (directory, ignores_formatted);
            });
            assert_eq!(symptom, expected);
        }
        for (parts, expected) in [
            ("name=a,password=b", Some(Symptom::FormattedCredential)),
            ("name=a,saltedpassword=Yg==", accepted),
            ("name=a,password=b,iterations=1", accepted),
        ] {
            let arguments = [format!("SCRAM-SHA-512=[{parts}]")];
            assert_eq!(
                if_accepted(|options| options.scram_arguments = &arguments),
                expected
            );
        }
    }
}
