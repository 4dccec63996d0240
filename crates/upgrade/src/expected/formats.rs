//! The `format` commands that Kafka's documentation supports, and the releases that can run on their directories.

use records::feature::{Capability, KRAFT_VERSION, METADATA_VERSION, MetadataVersion};
use releases::{KnownBug, Release};

use super::{ExpectedState, applies, check_level};
use crate::format::{FormatOptions, writes_legacy_file};
use crate::step::FeatureLevel;
use crate::unsupported::Unsupported;

/// The most users of `--add-scram`.
const MAX_SCRAM_USERS: usize = 100;

impl ExpectedState {
    pub(super) fn record_first_format(&mut self) -> Result<(), Unsupported> {
        let (tool, options) = (self.setup.tool(), self.setup.format);
        let version = self.setup.metadata_version;
        applies(
            !options.has_default_version || version == tool.features().latest_production.0,
            "without --release-version, the tool uses its newest metadata.version",
        )?;
        applies(
            !options.is_standalone || self.has_bootstrap_servers && self.setup.voters == 1,
            "--standalone is for a dynamic quorum with one voter",
        )?;
        applies(
            options
                .leftover
                .is_none_or(|older| writes_legacy_file(older) && !writes_legacy_file(tool)),
            "a leftover needs an earlier tool that writes bootstrap.checkpoint, and a later one that does not",
        )?;
        if let Some(older) = options.leftover.filter(|_| self.has_bootstrap_servers) {
            check_level(older, KRAFT_VERSION, 1)?;
        }
        self.record_format(tool, version, options)
    }

    /// The tool and the metadata.version with which a later node is formatted now.
    pub(crate) fn later_format(&self) -> (Release, i16) {
        let options = self.setup.later_format;
        let tool = options.release.unwrap_or(self.release);
        let default = options
            .has_default_version
            .then(|| tool.features().latest_production.0);
        (tool, default.unwrap_or(self.level(METADATA_VERSION)))
    }

    pub(super) fn record_later_format(&mut self) -> Result<(), Unsupported> {
        let ((tool, version), options) = (self.later_format(), self.setup.later_format);
        applies(
            !options.is_standalone && options.leftover.is_none(),
            "a later node joins a quorum, and has an empty disk",
        )?;
        self.record_format(tool, version, options)?;
        self.check_can_run(self.release)
    }

    /// Fails for options that the tool refuses. That includes a dynamic quorum whose metadata.version predates `kraft.version` 1, which
    /// only some tools refuse (KAFKA-19719).
    fn record_format(
        &mut self,
        tool: Release,
        version: i16,
        options: FormatOptions,
    ) -> Result<(), Unsupported> {
        let features = tool.features();
        let needs_version = |minimum: i16| {
            let needed = FeatureLevel::new(METADATA_VERSION, minimum);
            (version >= minimum).ok_or(Unsupported::Dependency(needed))
        };
        let too_old = Unsupported::Level(tool, FeatureLevel::new(METADATA_VERSION, version));
        (version >= features.minimum_bootstrap.0).ok_or(too_old)?;
        check_level(tool, METADATA_VERSION, version)?;
        applies(
            !(self.setup.has_wildcard_listener && KnownBug::KAFKA_18281.is_in(tool)),
            "this tool refuses a listener on 0.0.0.0 (KAFKA-18281)",
        )?;
        if self.has_bootstrap_servers {
            check_level(tool, KRAFT_VERSION, 1)?;
            let feature = features.feature(KRAFT_VERSION);
            let level = feature.and_then(|feature| feature.level(1));
            needs_version(level.map_or(0, |level| level.bootstrap_metadata_version.0))?;
        }
        if let Some(FeatureLevel { feature, level }) = options.feature {
            let known = features
                .feature(feature)
                .filter(|_| feature != KRAFT_VERSION);
            let known = known.ok_or(Unsupported::NotApplicable("--feature needs a feature of the tool, other than the versions of raft and metadata"))?;
            check_level(tool, feature, level)?;
            let dependencies = known
                .level(level)
                .into_iter()
                .flat_map(|level| level.dependencies);
            dependencies
                .filter(|(other, _)| *other == METADATA_VERSION)
                .try_for_each(|(_, minimum)| needs_version(*minimum))?;
        }
        applies(
            options.scram_users <= MAX_SCRAM_USERS,
            "a format has at most 100 SCRAM users",
        )?;
        applies(
            options.scram_users == 0
                || features.supports(MetadataVersion(version), Capability::Scram),
            "this metadata.version has no SCRAM users",
        )?;
        self.formats.push((tool, version));
        Ok(())
    }

    /// Whether only a formatted directory keeps the initial release from running again.
    pub(crate) fn has_newer_format(&self) -> bool {
        self.check_can_run(self.setup.release) == Err(Unsupported::NewerFormat)
    }

    pub(crate) fn check_can_run(&self, release: Release) -> Result<(), Unsupported> {
        self.levels
            .iter()
            .try_for_each(|(feature, level)| check_level(release, feature, *level))?;
        let newest = release.features().latest_production.0;
        let knows_formats = self.formats.iter().all(|(_, version)| *version <= newest);
        (knows_formats && !self.is_older_than_a_tool(release)).ok_or(Unsupported::NewerFormat)
    }

    /// Whether a newer release has formatted a directory without the legacy file.
    pub(super) fn is_older_than_a_tool(&self, release: Release) -> bool {
        self.formats
            .iter()
            .any(|(tool, _)| release.base() < tool.base() && !writes_legacy_file(*tool))
    }
}
