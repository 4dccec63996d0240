use records::ReplicaKey;

use crate::Endpoints;
use crate::timer::Timer;

/// A voter that is being added. The leader first sends it `API_VERSIONS`, then appends the voter set, and then waits
/// for the commit.
///
/// Source: `4.4:raft/…/internals/AddVoterHandlerState.java`.
#[derive(Clone, Debug)]
pub(crate) struct AddVoter {
    pub(crate) voter_key: ReplicaKey,
    pub(crate) voter_endpoints: Endpoints,
    pub(crate) ack_when_committed: bool,
    pub(crate) timeout: Timer,
    /// Identifies the pending `ADD_RAFT_VOTER` request; `None` after the response was sent.
    pub(crate) token: Option<u64>,
    /// Offset of the VOTERS record; `None` until it is appended.
    pub(crate) last_offset: Option<i64>,
}

/// A voter that is being removed. The VOTERS record is appended but not committed.
///
/// Source: `4.4:raft/…/internals/RemoveVoterHandlerState.java`.
#[derive(Clone, Debug)]
pub(crate) struct RemoveVoter {
    pub(crate) timeout: Timer,
    pub(crate) token: u64,
    pub(crate) last_offset: i64,
}
