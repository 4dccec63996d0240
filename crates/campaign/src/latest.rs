//! The profile `latest`: its revision, and its mix of profiles.

use crate::profile::ProfileKind;

/// Counts the changes of what the seeds of `latest` generate. Stored results record it, because their seeds mean nothing under another.
pub const LATEST_REVISION: u32 = 6;

/// The profiles with their round-robin slots. Those with cheap seeds or many inputs get more.
const MIX: [(&str, usize); 18] = [
    ("setup", 24),
    ("metadata", 20),
    ("admin", 16),
    ("directories", 12),
    ("limits", 12),
    ("voters", 12),
    ("bootstrap", 10),
    ("storage", 10),
    ("quorum", 5),
    ("membership", 5),
    ("chaos3", 3),
    ("tiny", 3),
    ("disk", 3),
    ("brokers", 2),
    ("combined", 2),
    ("swarm", 1),
    ("calm", 1),
    ("snapshot", 1),
];

impl ProfileKind {
    /// The profiles of [`ProfileKind::Latest`], each with its number of slots in the round-robin.
    pub fn latest_mix() -> Vec<(ProfileKind, usize)> {
        Self::named_mix(&MIX)
    }
}
