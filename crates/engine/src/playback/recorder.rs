//! [`Recorder`]: records the files and the metadata of all nodes during a run.

use std::collections::BTreeMap;

use bytes::Bytes;
use disk::path;
use quorum_controller::Controller;
use raft_log::FileKind;
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;
use world::{Direction, LinkState, Machine};

use super::saver::SavePoint;
use super::show::abridged_image;
use crate::describe::escape_unprintable;
use crate::observer::{JournalEntry, JournalEvent};
use crate::run::Run;

/// If more bytes than this appear in a file at once, only the size is recorded. Production segments can reach a gigabyte.
pub const MAX_RECORDED_BYTES: u64 = 1 << 20;
/// The maximum number of configs, and of SCRAM users, that are recorded for an image.
const MAX_IMAGE_ENTRIES: usize = 50;

/// A change of a node's files or of its metadata image.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateChange {
    /// The length of the journal up to and including the entry that caused the change.
    pub entries: usize,
    pub node: NodeId,
    pub what: StateDelta,
}

/// A change to the node state that an HTML report shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateDelta {
    /// The new content is the first `kept` bytes of the old content, then `rest`. The path is relative to the metadata directory.
    /// `kept` includes bytes that were never recorded: see [`MAX_RECORDED_BYTES`].
    File {
        path: String,
        kept: u64,
        rest: Bytes,
    },
    Removed {
        path: String,
    },
    /// The output of the `image` command; empty if no process is running.
    Image(Vec<String>),
    /// The nodes that the messages of this node cannot reach, because a command cut the links.
    Unreachable(Vec<NodeId>),
    Paused(bool),
    /// The events in the controller's queue, and the offsets that must be committed before its deferred responses are sent.
    Queue(Vec<&'static str>, Vec<i64>),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Recorder {
    nodes: BTreeMap<NodeId, RecordedNode>,
    changes: Vec<StateChange>,
    steps: Vec<u64>,
    journal_len: usize, // At the last observation.
}

#[derive(Clone, Debug, Default)]
struct RecordedNode {
    disk_operations: u64,
    files: BTreeMap<String, RecordedFile>,
    image: Option<ImageKey>,
    unreachable: Vec<NodeId>,
    paused: bool,
    queue: (Vec<&'static str>, Vec<i64>),
}

#[derive(Clone, Debug, Default)]
struct RecordedFile {
    /// The length of the file prefix that was too large to record.
    skipped: u64,
    /// The content after the skipped prefix, split as it was written.
    parts: Vec<Bytes>,
}

/// The values that determine the output of `image`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct ImageKey {
    hash: u64,
    kraft_version: i16,
    voters: Vec<NodeId>,
}

impl Recorder {
    pub(super) fn observe(&mut self, run: &Run, point: SavePoint) {
        let journal = run.observer().journal();
        let new_entries = &journal[self.journal_len.min(journal.len())..];
        // Only commands cut network links, so the links are examined only after one.
        let has_command = new_entries
            .iter()
            .any(|entry| entry.what.as_command().is_some());
        for machine in run.machines() {
            let node = machine.id();
            let state = self.nodes.entry(node).or_default();
            // One event can add many journal entries. Attribute file changes to its first log write, which precedes the listener callbacks.
            let is_log_write = |entry: &JournalEntry| {
                let is_write = matches!(
                    entry.what,
                    JournalEvent::Appended(_) | JournalEvent::Truncated { .. }
                );
                is_write && entry.node == Some(node)
            };
            let entries_at_write =
                self.journal_len + new_entries.iter().position(is_log_write).unwrap_or(0) + 1;
            let entries_at_write = entries_at_write.min(journal.len());
            let mut push = |entries, what| {
                self.changes.push(StateChange {
                    entries,
                    node,
                    what,
                });
            };
            for what in state.update_files(machine, point) {
                push(entries_at_write, what);
            }
            let others = [
                state.update_image(machine, run),
                state.update_paused(machine),
                state.update_queue(machine),
            ];
            for what in others.into_iter().flatten() {
                push(journal.len(), what);
            }
            if has_command && let Some(what) = state.update_unreachable(node, run) {
                push(journal.len(), what);
            }
        }
        self.journal_len = journal.len();
    }

    /// Assigns the new journal entries to `step`, which is the number of events and actions so far.
    pub(super) fn observe_step(&mut self, run: &Run, step: u64) {
        self.steps.resize(run.observer().journal().len(), step);
    }

    /// All changes in the order of the journal, and the step of each entry.
    pub(super) fn finish(mut self) -> (Vec<StateChange>, Vec<u64>) {
        self.changes.sort_by_key(|change| change.entries);
        (self.changes, self.steps)
    }
}

impl RecordedNode {
    fn update_files(&mut self, machine: &Machine, point: SavePoint) -> Vec<StateDelta> {
        let (disk, dir) = (machine.disk(), machine.metadata_dir());
        let is_process_event = point == SavePoint::Iteration;
        if is_process_event && disk.operations() == self.disk_operations {
            return Vec::new();
        }
        self.disk_operations = disk.operations();
        let mut deltas = Vec::new();
        let mut old_files = std::mem::take(&mut self.files);
        for file in disk.files_in(dir).filter(|file| !is_topic_data(file.name)) {
            let (name, size) = (file.name.to_owned(), file.size());
            let kind = FileKind::from_name(path::file_name(&name));
            if matches!(kind, FileKind::Index | FileKind::Lock) {
                continue;
            }
            let previous = old_files.remove(&name);
            let is_new = previous.is_none();
            let RecordedFile {
                mut skipped,
                mut parts,
            } = previous.unwrap_or_default();
            let old_size = skipped + parts.iter().map(|part| part.len() as u64).sum::<u64>();
            let is_segment = kind == FileKind::Segment;
            // A process only appends to a segment, or truncates it.
            let is_append_only = is_process_event && is_segment && size >= old_size;
            let base_size = if is_segment { old_size } else { 0 };
            if size < skipped || size > base_size + MAX_RECORDED_BYTES {
                skipped = if size > MAX_RECORDED_BYTES { size } else { 0 };
                parts.clear();
            }
            let read_from = |at| {
                disk.peek_from(&path::join(dir, &name), at)
                    .unwrap_or_default()
            };
            let (kept, rest) = if is_append_only && skipped <= old_size {
                (old_size, read_from(old_size))
            } else {
                let content = read_from(skipped);
                let common = keep_common_prefix(&mut parts, &content);
                (skipped + common, content.slice(common as usize..))
            };
            if is_new || !rest.is_empty() || size != old_size {
                let (path, rest) = (name.clone(), rest.clone());
                deltas.push(StateDelta::File { path, kept, rest });
            }
            if !rest.is_empty() {
                parts.push(rest);
            }
            self.files.insert(name, RecordedFile { skipped, parts });
        }
        let removed = old_files.into_keys();
        deltas.extend(removed.map(|path| StateDelta::Removed { path }));
        deltas
    }

    fn update_unreachable(&mut self, from: NodeId, run: &Run) -> Option<StateDelta> {
        let network = run.world().network();
        let is_cut = |to: &NodeId| network.state(Direction { from, to: *to }) == LinkState::Cut;
        let cut = run.machines().map(Machine::id).filter(is_cut);
        let cut: Vec<NodeId> = cut.collect();
        let changed = cut != self.unreachable;
        self.unreachable.clone_from(&cut);
        changed.then_some(StateDelta::Unreachable(cut))
    }

    fn update_paused(&mut self, machine: &Machine) -> Option<StateDelta> {
        let paused = machine.is_paused();
        let changed = paused != std::mem::replace(&mut self.paused, paused);
        changed.then_some(StateDelta::Paused(paused))
    }

    fn update_queue(&mut self, machine: &Machine) -> Option<StateDelta> {
        let controller = machine
            .process()
            .and_then(|node| node.model()?.controller());
        let events = || controller.into_iter().flat_map(Controller::queued_events);
        let offsets = || controller.into_iter().flat_map(Controller::awaited_offsets);
        if events().eq(self.queue.0.iter().copied()) && offsets().eq(self.queue.1.iter().copied()) {
            return None;
        }
        self.queue = (events().collect(), offsets().collect());
        Some(StateDelta::Queue(events().collect(), offsets().collect()))
    }

    fn update_image(&mut self, machine: &Machine, run: &Run) -> Option<StateDelta> {
        let key = machine.process().map(|node| ImageKey {
            hash: node.image().hash(),
            kraft_version: node.kraft_version(),
            voters: node.voters().voter_ids().collect(),
        });
        if key == self.image {
            return None;
        }
        let lines = machine
            .process()
            .map_or_else(Vec::new, |node| abridged_image(node, MAX_IMAGE_ENTRIES));
        self.image = key;
        let lines = lines
            .iter()
            .map(|line| run.placeholders().replace(&escape_unprintable(line)));
        Some(StateDelta::Image(lines.collect()))
    }
}

/// Whether a file belongs to a topic partition of a combined broker and controller. No controller reads those.
fn is_topic_data(name: &str) -> bool {
    !name.starts_with(METADATA_LOG_DIR_NAME) && name.contains('/')
}

/// Truncates `parts` at the first one that differs from the new content. Returns the size of the remaining parts.
fn keep_common_prefix(parts: &mut Vec<Bytes>, content: &Bytes) -> u64 {
    let mut kept = 0;
    let is_same = |part: &Bytes| {
        // An unchanged file usually shares its memory with the recorded part.
        let slice = content.get(kept..kept + part.len());
        let same =
            slice.is_some_and(|slice| std::ptr::eq(slice, &raw const **part) || slice == part);
        kept += if same { part.len() } else { 0 };
        same
    };
    let count = parts.iter().map(is_same).take_while(|same| *same).count();
    parts.truncate(count);
    kept as u64
}
