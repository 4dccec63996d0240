//! The result of comparing two metadata logs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use records::NodeId;

use super::entity::{Entity, State};

/// Where two logs diverge, and whether their earlier records agree. The relation is symmetric.
#[derive(Clone, Debug)]
pub(crate) struct Relation {
    /// The first offset at which the logs are known to differ. `None` does not prove that they agree: see `prefix`.
    pub(crate) fork: Option<i64>,
    /// What is known of the records below the fork, or else below the end of the shorter log.
    pub(super) prefix: Prefix,
}

#[derive(Clone, Debug)]
pub(super) enum Prefix {
    Shared(Evidence),
    /// The logs forked in records that are now only in snapshots. These entities differ.
    Forked(BTreeSet<Entity>),
    /// These entities differ, but the files do not show whether the logs have forked.
    Unknown(BTreeSet<Entity>),
}

/// The evidence that two logs have one history. Equal epochs prove nothing, because a restored quorum reuses epochs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The batches are identical. If retention has deleted a log's first batches, the metadata at a common offset is equal too.
    Identical,
    /// A log is corrupt, and what can be read of it is identical.
    ReadablePart,
    /// One log ends before the other begins, and the metadata is equal on both sides of that gap.
    EqualAcrossGap,
    /// One log ends before the other begins, and the later one has every change of the earlier one, and more.
    ExtendedAcrossGap,
}

/// The cached comparisons of one log. A comparison can replay a whole snapshot, and every run needs the same results.
#[derive(Debug, Default)]
pub(super) struct Cache {
    /// By the node and the folder of the other log.
    pub(super) relations: Mutex<BTreeMap<(NodeId, String), Arc<Relation>>>,
    pub(super) state_at_offset: Mutex<Option<(i64, Arc<State>)>>,
}
