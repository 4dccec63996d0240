//! The syncs that are still under way.
//!
//! An event performs all its operations at once, and its thread then waits for their time. If the power fails meanwhile, the thread was
//! in fact blocked in one of the syncs. The disk therefore goes back to the beginning of that sync, before it loses what is not durable.

use determinism::Time;

use super::file::{DurableContent, FileId};
use super::sim_disk::SimDisk;
use super::sync_state::{State, UnfinishedSync};

/// Each sync can keep a copy of the disk's state. Further ones end together with the last of these.
const MAX_SYNCS: usize = 16;

impl SimDisk {
    fn state(&self) -> Box<State> {
        Box::new(State {
            names: self.names.clone(),
            durable_names: self.durable_names.clone(),
            files: self.files.clone(),
            unlinked: self.unlinked.clone(),
            unsynced_entries: self.unsynced_entries.clone(),
            changed_paths: self.changed_paths.clone(),
            truncated: self.truncated.clone(),
            write_back: self.write_back.clone(),
        })
    }

    #[inline]
    pub(crate) fn begin_event(&mut self, now: Time) {
        self.unfinished.is_in_event = self.syncs_take_time;
        self.unfinished.syncs.retain(|sync| sync.ends_at > now);
    }

    /// Call it before a sync takes effect. `file` is `None` for a directory.
    pub(super) fn before_sync(&mut self, position: u32, file: Option<FileId>) {
        if !self.unfinished.is_in_event || self.unfinished.syncs.len() >= MAX_SYNCS {
            return self.before_change();
        }
        let file = file.filter(|_| self.truncated.is_empty());
        let file = file.and_then(|id| match self.files.get(&id)?.durable {
            DurableContent::Prefix(size) => Some((id, size)),
            DurableContent::Truncated { .. } => None,
        });
        let state = file.is_none().then(|| self.state());
        self.unfinished.syncs.push(UnfinishedSync {
            position,
            ends_at: Time::MAX,
            file,
            state,
        });
    }

    /// Call it before any other change but an append. Appended bytes are not durable, so they need not be taken back.
    pub(super) fn before_change(&mut self) {
        if let Some(mut last) = self.unfinished.syncs.pop() {
            last.state.get_or_insert_with(|| self.state());
            self.unfinished.syncs.push(last);
        }
    }

    /// Gives each of the event's syncs the time that `draw` returns. Returns for how long they block their thread.
    #[inline]
    pub(crate) fn end_event(
        &mut self,
        now: Time,
        count: u32,
        mut draw: impl FnMut() -> Time,
    ) -> Time {
        self.unfinished.is_in_event = false;
        if count == 0 {
            return Time::ZERO;
        }
        let syncs = &mut self.unfinished.syncs;
        let earlier = syncs.partition_point(|sync| sync.ends_at < Time::MAX);
        let mut time = syncs[..earlier].last().map_or(now, |sync| sync.ends_at);
        let mut new = syncs[earlier..].iter_mut().peekable();
        for position in 0..count {
            time += draw();
            if let Some(sync) = new.next_if(|sync| sync.position == position) {
                sync.ends_at = time;
            }
        }
        time.since(now)
    }

    pub(crate) fn finish_syncs(&mut self) {
        self.unfinished.syncs.clear();
    }

    /// Goes back to the beginning of the first sync that has not ended by `now`. Returns whether there is one.
    pub fn undo_unfinished_syncs(&mut self, now: Time) -> bool {
        let mut syncs = std::mem::take(&mut self.unfinished.syncs);
        syncs.retain(|sync| sync.ends_at > now);
        let has_unfinished = !syncs.is_empty();
        for UnfinishedSync { file, state, .. } in syncs.into_iter().rev() {
            if let Some(state) = state {
                State {
                    names: self.names,
                    durable_names: self.durable_names,
                    files: self.files,
                    unlinked: self.unlinked,
                    unsynced_entries: self.unsynced_entries,
                    changed_paths: self.changed_paths,
                    truncated: self.truncated,
                    write_back: self.write_back,
                } = *state;
            }
            if let Some((id, size)) = file {
                self.file_mut(id).durable = DurableContent::Prefix(size);
            }
        }
        has_unfinished
    }
}
