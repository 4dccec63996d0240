use std::collections::VecDeque;
use std::sync::Arc;

/// The capacity of the history. One event changes fewer paths, except at startup and when old segments and snapshots are deleted.
const MAX_CHANGES: usize = 16;

/// A bounded history of changed paths, which lets an observer find changes without listing directories.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    recent: VecDeque<Change>,
    /// The operation count after which every change is in `recent`.
    complete_after: u64,
}

#[derive(Clone, Debug)]
pub(super) struct Change {
    pub(super) path: Arc<str>,
    /// The disk's operation count after the last change to this path.
    last_operation: u64,
    /// Like `last_operation`, but ignoring appends and syncs.
    pub(super) last_non_append: u64,
}

impl Changes {
    /// Records that the latest operation changed the current or the durable state of a path. `is_append` also covers file syncs.
    pub(super) fn record(&mut self, path: &Arc<str>, operation_count: u64, is_append: bool) {
        let newest = self.recent.back();
        if newest.is_none_or(|change| !Arc::ptr_eq(&change.path, path)) {
            if self.recent.len() == MAX_CHANGES {
                let evicted = self
                    .recent
                    .pop_front()
                    .map_or(0, |oldest| oldest.last_operation);
                self.complete_after = self.complete_after.max(evicted);
            }
            self.recent.push_back(Change {
                path: path.clone(),
                last_operation: 0,
                last_non_append: 0,
            });
        }
        if let Some(change) = self.recent.back_mut() {
            change.last_operation = operation_count;
            if !is_append {
                change.last_non_append = operation_count;
            }
        }
    }

    /// Marks the history as incomplete up to and including this operation count, because a change was not recorded in `recent`.
    pub(super) fn invalidate(&mut self, operation_count: u64) {
        self.complete_after = operation_count + 1;
    }

    /// The changes after the given operation count, newest first; `None` if some were evicted or not tracked.
    pub(super) fn since(&self, operation_count: u64) -> Option<impl Iterator<Item = &Change>> {
        (self.complete_after <= operation_count).then(|| {
            self.recent
                .iter()
                .rev()
                .take_while(move |change| change.last_operation > operation_count)
        })
    }
}
