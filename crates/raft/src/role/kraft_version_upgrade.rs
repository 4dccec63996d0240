use crate::VoterSet;

/// The progress of a leader that raises kraft.version from 0 to 1 (4.1+).
///
/// Source: `4.4:raft/…/internals/KRaftVersionUpgrade.java`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum KRaftVersionUpgrade {
    /// No upgrade is possible: kraft.version is already 1, or the release cannot raise it.
    Unavailable,
    /// kraft.version is 0. The leader collects the voters' directory ids, endpoints and supported versions.
    CollectingVoters(VoterSet),
    /// An upgrade to this version was accepted. Its control records may not have reached the log yet.
    Requested(i16),
}

impl KRaftVersionUpgrade {
    pub(crate) fn requested_version(&self) -> Option<i16> {
        match self {
            KRaftVersionUpgrade::Requested(version) => Some(*version),
            _ => None,
        }
    }
}
