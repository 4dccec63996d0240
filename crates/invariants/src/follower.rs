//! [`Follower`]: how a check reads the reference replay of the committed log, record by record.

use std::sync::Arc;

use records::metadata::MetadataRecord;

use crate::committed_history::Replay;
use crate::logs::Logs;
use crate::metadata::Metadata;

/// The metadata of a check that goes through the committed records one by one.
///
/// It shares the states of the reference replay as long as that has them. Where the log does not determine the metadata, the check
/// can continue with other ones, such as a node's. It must then apply the records by itself, because SNAP-3 may trust no node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Follower {
    replay: Replay,
    is_forked: bool,
}

impl Follower {
    pub(crate) fn forked(metadata: Metadata) -> Self {
        Follower {
            replay: Replay::new(Arc::new(metadata)),
            is_forked: true,
        }
    }

    /// Applies a record of the last commit that is not a no-op record, and returns whether that was possible.
    pub(crate) fn advance(&mut self, logs: &Logs, offset: i64, record: &MetadataRecord) -> bool {
        let shared = &logs.replays.reference.last_commit;
        if !self.is_forked
            && let Ok(index) = shared.binary_search_by_key(&offset, |(offset, ..)| *offset)
        {
            let (_, replay, is_applied) = &shared[index];
            self.replay = replay.clone();
            return *is_applied;
        }
        self.fork().apply(record)
    }

    /// Stops sharing, so that the metadata can be changed.
    pub(crate) fn fork(&mut self) -> &mut Replay {
        self.is_forked = true;
        &mut self.replay
    }
}

impl std::ops::Deref for Follower {
    type Target = Replay;

    fn deref(&self) -> &Replay {
        &self.replay
    }
}
