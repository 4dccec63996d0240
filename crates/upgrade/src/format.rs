//! How the nodes of a path are formatted, and how an upgrade can overtake their first start.

use std::fmt;

use engine::describe::counted;
use releases::Release;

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
    pub fn by(self, release: Release) -> Self {
        FormatOptions {
            release: Some(release),
            ..self
        }
    }

    /// Sets [`Self::has_default_version`].
    pub fn default_version(self) -> Self {
        FormatOptions {
            has_default_version: true,
            ..self
        }
    }

    /// Sets [`Self::feature`].
    pub fn with_feature(self, feature: FeatureLevel) -> Self {
        FormatOptions {
            feature: Some(feature),
            ..self
        }
    }

    /// Sets [`Self::scram_users`].
    pub fn with_scram_users(self, scram_users: usize) -> Self {
        FormatOptions {
            scram_users,
            ..self
        }
    }

    /// Sets [`Self::is_standalone`].
    pub fn standalone(self) -> Self {
        FormatOptions {
            is_standalone: true,
            ..self
        }
    }

    /// Sets [`Self::leftover`].
    pub fn over_leftover_of(self, release: Release) -> Self {
        FormatOptions {
            leftover: Some(release),
            ..self
        }
    }

    pub(crate) fn releases_mut(&mut self) -> impl Iterator<Item = &mut Release> {
        self.release.iter_mut().chain(&mut self.leftover)
    }
}

/// Prints what differs from the default, with a space before each part.
impl fmt::Display for FormatOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let users = counted(self.scram_users as u64, "SCRAM user");
        let parts = [
            self.release.map(|release| format!("by {release}")),
            self.has_default_version
                .then(|| "without --release-version".to_owned()),
            self.feature
                .map(|level| format!("with {}={}", level.feature, level.level)),
            (self.scram_users > 0).then(|| format!("with {users}")),
            self.is_standalone.then(|| "as standalone".to_owned()),
            self.leftover
                .map(|release| format!("over the bootstrap.checkpoint of {release}")),
        ];
        parts
            .iter()
            .flatten()
            .try_for_each(|part| write!(f, " {part}"))
    }
}

/// An upgrade that comes before the first activation is complete, so that the new release may have to write the bootstrap records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EarlyUpgrade {
    /// All nodes have their first start on the new release.
    BeforeStart,
    /// Some nodes have their first start on the new release, and the others on the old one.
    OfSomeNodes,
    /// All nodes start on the old release, are killed around the first activation, and start again on the new one.
    DuringActivation,
}

impl EarlyUpgrade {
    pub const ALL: &[Self] = &[Self::BeforeStart, Self::OfSomeNodes, Self::DuringActivation];
}

impl fmt::Display for EarlyUpgrade {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            EarlyUpgrade::BeforeStart => "before the first start",
            EarlyUpgrade::OfSomeNodes => "in part before the first start",
            EarlyUpgrade::DuringActivation => "during the first activation",
        })
    }
}
