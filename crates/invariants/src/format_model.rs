//! A model of the options that `kafka-storage format` accepts for a controller (invariant TOOL-2). It shares no code with the tool.

use records::feature::{
    Capability, FeatureTable, KRAFT_VERSION, METADATA_VERSION, MetadataVersion,
};
use records::metadata::{MetadataRecord, VersionedRecord};

use super::Breach;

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

    /// Why the tool must refuse these options; `None` if it must accept them.
    fn rejection_reason(&self, table: &FeatureTable) -> Option<&'static str> {
        let version = match (self.release_version, self.requested_level(METADATA_VERSION)) {
            (Some(_), Some(_)) => return Some("the metadata.version is given twice"),
            (Some(name), None) => table.metadata_version_named(name).map(|info| info.version),
            (None, level) => Some(level.map_or(table.latest_production, MetadataVersion)),
        };
        let Some(version) = version.filter(|version| {
            (table.minimum_bootstrap..=table.latest_production).contains(version)
        }) else {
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
            _ if !self.users.is_empty() && !table.supports(version, Capability::Scram) => {
                Some("this metadata.version has no credentials")
            }
            _ => None,
        }
    }

    fn check_records(&self, records: &[VersionedRecord]) -> Result<(), Breach> {
        let written_level = |feature: &str| {
            records.iter().find_map(|record| match &record.record {
                MetadataRecord::FeatureLevel(record) if record.name == feature => {
                    Some(record.feature_level)
                }
                _ => None,
            })
        };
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
        let has_credential = |user: &String| {
            records.iter().any(|record| {
                matches!(&record.record, MetadataRecord::UserScramCredential(credential)
                if credential.name == *user)
            })
        };
        self.users
            .iter()
            .find(|user| !has_credential(user))
            .map_or(Ok(()), |user| {
                Err(Breach::FormattedCredential { user: user.clone() })
            })
    }
}
