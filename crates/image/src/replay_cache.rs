//! Caches the results of replaying metadata, so that Raft listeners that read the same bytes compute their state only once.
//!
//! Only input from [`SharedFiles`] is cached. These are read-only files that many simulated nodes or runs start from.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use raft_log::batch::Batch;
use raft_log::{Memo, SharedFiles};

/// Maximum number of cached states that share the same first input. Each simulation run groups batches into commits differently,
/// so without a limit the cache would grow with the number of runs.
const MAX_STATES_PER_FIRST_INPUT: usize = 64;

/// One listener's handle to the cache. The cached states form a tree, in which each edge is one replayed input.
///
/// A new listener is at the root. Each checkpoint or commit from a shared file leads to a child, which only the first listener
/// computes. After any other input, the listener must [`detach`](Self::detach).
#[derive(Clone, Debug, Default)]
pub struct ReplayCache {
    files: SharedFiles,
    position: Position,
}

#[derive(Clone, Debug, Default)]
enum Position {
    Root,
    At(Arc<State>),
    #[default]
    Detached,
}

#[derive(Debug, Default)]
struct State {
    children: Memo,
    /// A counter shared by all states that descend from the same first input. It enforces [`MAX_STATES_PER_FIRST_INPUT`].
    tree_size: Arc<AtomicUsize>,
}

/// Bytes that are compared by their address. Holding them keeps the address from being reused.
struct ByAddress(Bytes);

impl PartialEq for ByAddress {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq::<[u8]>(self.0.as_ref(), other.0.as_ref())
    }
}

impl ReplayCache {
    /// Creates a handle at the root, for a new listener.
    pub fn new(files: SharedFiles) -> Self {
        ReplayCache {
            files,
            position: Position::Root,
        }
    }

    pub fn files(&self) -> &SharedFiles {
        &self.files
    }

    /// Whether the checkpoint `bytes` can be loaded from its cached decoding: it is a shared file, and the listener's first input.
    pub fn can_bulk_load(&self, bytes: &[u8]) -> bool {
        matches!(self.position, Position::Root) && self.files.find(bytes).is_some()
    }

    /// Stops caching, because the state of the listener now depends on more than shared files.
    pub fn detach(&mut self) {
        self.position = Position::Detached;
    }

    /// The count and bytes of the leading batches that come from one shared file; `None` if there are none, or if the
    /// listener is detached.
    pub fn shared_prefix(&self, batches: &[Batch]) -> Option<(usize, Bytes)> {
        match self.position {
            Position::Detached => None,
            Position::Root | Position::At(_) => self.files.join(batches.iter().map(Batch::bytes)),
        }
    }

    /// Returns the cached result of `replay`, computing it if necessary, and advances to the resulting state.
    /// `replay` must be a pure function of the listener's state, `bytes` and `key`.
    pub fn get_or_replay<K, V>(&mut self, bytes: &Bytes, key: K, replay: impl FnOnce() -> V) -> V
    where
        K: PartialEq + Send + Sync + 'static,
        V: Clone + Send + Sync + 'static,
    {
        let position = std::mem::take(&mut self.position);
        if self.files.find(bytes).is_none() {
            return replay();
        }
        let entry = match position {
            Position::Detached => return replay(),
            Position::Root => self
                .files
                .cached(bytes, key, || (replay(), Position::At(Arc::default()))),
            Position::At(state) => state
                .children
                .get_or_compute((ByAddress(bytes.clone()), key), || {
                    (replay(), state.child())
                }),
        };
        let (result, next_position) = &*entry;
        self.position = next_position.clone();
        result.clone()
    }
}

impl State {
    fn child(&self) -> Position {
        if self.tree_size.fetch_add(1, Ordering::Relaxed) >= MAX_STATES_PER_FIRST_INPUT {
            return Position::Detached;
        }
        Position::At(Arc::new(State {
            children: Memo::default(),
            tree_size: self.tree_size.clone(),
        }))
    }
}
