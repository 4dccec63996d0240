//! Caches the last inventory, so that rehearsing a plan under many seeds reads the files only once.

use std::sync::{Arc, Mutex, PoisonError};

use disk::Disk;

use super::Inventory;
use crate::plan::{Plan, PlannedNode};

/// An inventory with all the inputs of [`Inventory::of`].
struct CacheEntry {
    nodes: Vec<PlannedNode>,
    clock_ms: i64,
    inventory: Arc<Inventory>,
}

impl CacheEntry {
    fn of(plan: &Plan) -> Self {
        // The entry is stored in the disks' shared file cache, so a disk that still referenced that cache would form an `Arc` cycle.
        let detached = |node: &PlannedNode| PlannedNode {
            disk: node.disk.without_sharing(),
            ..node.clone()
        };
        CacheEntry {
            nodes: plan.nodes.iter().map(detached).collect(),
            clock_ms: plan.clock_ms,
            inventory: Arc::new(Inventory::of(plan)),
        }
    }

    fn matches(&self, plan: &Plan) -> bool {
        let is_same = |(a, b): (&PlannedNode, &PlannedNode)| {
            a.disk.is_unchanged_clone_of(&b.disk)
                && (a.release, &a.config) == (b.release, &b.config)
        };
        (self.clock_ms, self.nodes.len()) == (plan.clock_ms, plan.nodes.len())
            && self.nodes.iter().zip(&plan.nodes).all(is_same)
    }
}

impl Inventory {
    /// Like [`Self::of`], but reuses the previous inventory if the inputs are unchanged.
    pub(crate) fn cached(plan: &Plan) -> Arc<Self> {
        let slot = plan.nodes.iter().find_map(|node| {
            let files = node.disk.shared_files();
            let memo = files.any_memo()?;
            Some(memo.get_or_compute((), Mutex::<Option<CacheEntry>>::default))
        });
        let slot = slot.unwrap_or_default();
        let mut last = slot.lock().unwrap_or_else(PoisonError::into_inner);
        last.take_if(|last| !last.matches(plan));
        let cached = last.get_or_insert_with(|| CacheEntry::of(plan));
        cached.inventory.clone()
    }
}
