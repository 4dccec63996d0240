//! What a running process has only in memory. A rehearsal stores it beside the copied files, so that the node can continue where the
//! real one was, and so that a scenario which loads these files repeats the run.

use bytes::Bytes;
use config::ServerConfig;
use records::Uuid;

/// The roles that a process keeps if it continues, and would lose in a restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RunningState {
    /// Whether it leads the epoch of its `quorum-state`.
    pub is_leader: bool,
    /// The incarnation id and the epoch of its broker, if that is unfenced.
    pub session: Option<(Uuid, i64)>,
}

impl RunningState {
    /// The file that holds the state. The next start takes it away.
    pub fn path(server: &ServerConfig) -> String {
        disk::path::join(&server.metadata_log_dir, "kraftsim-running")
    }

    pub fn to_bytes(self) -> Bytes {
        let session = self.session.map(|(id, epoch)| format!("{id} {epoch}"));
        format!("{} {}\n", self.is_leader, session.unwrap_or_default()).into()
    }

    /// `None` if the content is not that of [`Self::to_bytes`].
    pub fn parse(content: &[u8]) -> Option<Self> {
        let words: Vec<_> = std::str::from_utf8(content)
            .ok()?
            .split_whitespace()
            .collect();
        let (is_leader, session) = match words[..] {
            [is_leader] => (is_leader, None),
            [is_leader, id, epoch] => (is_leader, Some((id.parse().ok()?, epoch.parse().ok()?))),
            _ => return None,
        };
        Some(RunningState {
            is_leader: is_leader.parse().ok()?,
            session,
        })
    }
}
