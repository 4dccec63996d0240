//! How the nodes of a path are formatted, and how an upgrade can overtake their first start.

use std::fmt;

use engine::describe::counted;
use releases::Release;
use releases::storage::BootstrapFile;

use crate::step::FeatureLevel;

/// The release and the options of `kafka-storage format`. By default, the release that the node runs formats it at the cluster's
/// metadata.version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[must_use]
pub struct FormatOptions {
    /// The release of the tool, if it is not the one that the node runs.
    pub release: Option<Release>,
    /// Whether `--release-version` is left out, so that the tool uses its newest metadata.version.
    pub has_default_version: bool,
    /// The value of `--feature`.
    pub feature: Option<FeatureLevel>,
    /// The number of users of `--add-scram`.
    pub scram_users: usize,
    /// Whether the only voter of a dynamic quorum is formatted with `--standalone`.
    pub is_standalone: bool,
    /// An older tool that has formatted the directory before, and whose `bootstrap.checkpoint` is still there: state 4 of KIP-1170.
    pub leftover: Option<Release>,
}

impl FormatOptions {
    /// Sets [`Self::release`](#structfield.release).
    pub fn by(mut self, release: Release) -> Self {
        self.release = Some(release);
        self
    }

    /// Sets [`Self::has_default_version`].
    pub fn default_version(mut self) -> Self {
        self.has_default_version = true;
        self
    }

    /// Sets [`Self::feature`].
    pub fn with_feature(mut self, feature: FeatureLevel) -> Self {
        self.feature = Some(feature);
        self
    }

    /// Sets [`Self::scram_users`].
    pub fn with_scram_users(mut self, scram_users: usize) -> Self {
        self.scram_users = scram_users;
        self
    }

    /// Sets [`Self::is_standalone`].
    pub fn standalone(mut self) -> Self {
        self.is_standalone = true;
        self
    }

    /// Sets [`Self::leftover`].
    pub fn over_leftover_of(mut self, release: Release) -> Self {
        self.leftover = Some(release);
        self
    }

    pub(crate) fn releases_mut(&mut self) -> impl Iterator<Item = &mut Release> {
        self.release.iter_mut().chain(&mut self.leftover)
    }
}

pub(crate) fn writes_legacy_file(tool: Release) -> bool {
    tool.rules().storage.bootstrap_file == BootstrapFile::LegacyFile
}

/// Prints what differs from the default, with a space before each part.
impl fmt::Display for FormatOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(release) = self.release {
            write!(f, " by {release}")?;
        }
        if self.has_default_version {
            f.write_str(" without --release-version")?;
        }
        if let Some(FeatureLevel { feature, level }) = self.feature {
            write!(f, " with {feature}={level}")?;
        }
        if self.scram_users > 0 {
            let users = counted(self.scram_users as u64, "SCRAM user");
            write!(f, " with {users}")?;
        }
        if self.is_standalone {
            f.write_str(" as standalone")?;
        }
        match self.leftover {
            Some(release) => write!(f, " over the bootstrap.checkpoint of {release}"),
            None => Ok(()),
        }
    }
}

/// An upgrade that comes before the first activation is complete, so that the new release may have to write the bootstrap records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[non_exhaustive]
pub enum EarlyUpgrade {
    /// All nodes have their first start on the new release.
    #[strum(to_string = "before the first start")]
    BeforeStart,
    /// Some nodes have their first start on the new release, and the others on the old one.
    #[strum(to_string = "in part before the first start")]
    OfSomeNodes,
    /// All nodes start on the old release, are killed around the first activation, and start again on the new one.
    #[strum(to_string = "during the first activation")]
    DuringActivation,
}

impl EarlyUpgrade {
    pub const ALL: &[Self] = &[Self::BeforeStart, Self::OfSomeNodes, Self::DuringActivation];
}
