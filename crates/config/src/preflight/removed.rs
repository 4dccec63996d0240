//! Finds configured properties that the selected Kafka release no longer reads.

use std::fmt;

use releases::Release;
use releases::keys::{removed_in, replacement};

use crate::ServerConfig;

/// A property that an earlier release read. Kafka starts and ignores it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct RemovedProperty {
    pub key: String,
    /// The first simulated release that ignores it.
    pub since: Release,
    /// The setting to use instead, if there is one.
    pub replacement: Option<&'static str>,
}

/// The properties that the release of `config` no longer reads, sorted by key.
pub fn removed_properties(config: &ServerConfig) -> Vec<RemovedProperty> {
    let removed = config.lines.keys().filter_map(|key| {
        Some(RemovedProperty {
            since: removed_in(key, config.release)?,
            key: key.clone(),
            replacement: replacement(key),
        })
    });
    removed.collect()
}

impl fmt::Display for RemovedProperty {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (key, since) = (&self.key, self.since);
        write!(f, "{key} was removed: Kafka {since} and later ignore it")?;
        self.replacement
            .map_or(Ok(()), |replacement| write!(f, "; use {replacement}"))
    }
}
