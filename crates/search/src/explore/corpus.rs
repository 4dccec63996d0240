//! The runs that a guided search keeps, and the choice of the next one to continue.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use determinism::Rng;

use super::continuation::{Abstraction, Aspect, Branch, Lineage, Origin, State};

/// A choice takes the best of this many random candidates, which prefers rare states without sorting all of them.
const TOURNAMENT_SIZE: usize = 16;
/// After this many picks of a state, another run that reaches it may replace its entry, if it is at most this much longer.
const PICKS_PER_ENTRY: u64 = 4;
const MAX_EXTRA_EVENTS: u64 = 1_000;
/// An entry with this many events is picked half as readily as a new cluster, because its failures take longer to attribute and shrink.
const TYPICAL_EVENTS: u64 = 4_000;
/// Later states are ignored, so that the tables alone cannot exceed the memory limit.
const MAX_STATES: usize = 200_000;
/// The memory of a state in all tables, and of an entry without its cluster.
const STATE_BYTES: usize = 600;

/// A cluster at the moment at which it reached a new state.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) lineage: Lineage,
    /// `None` after an eviction. The lineage then rebuilds it, so the memory limit changes no result.
    pub(super) saved: Option<Arc<(Branch, Abstraction)>>,
    pub(super) events: u64,
}

impl Entry {
    /// A cluster before its first start.
    pub(super) fn new_cluster(seed: u64) -> Self {
        Entry {
            lineage: Lineage::new(Origin::Start, seed),
            saved: None,
            events: 0,
        }
    }
}

#[derive(Debug)]
struct StoredEntry {
    entry: Entry,
    bytes: usize,
    /// The number of states that refer to it.
    references: usize,
}

#[derive(Debug)]
struct Cell {
    key: u64,
    entry: u64,
    /// The number of runs that have reached the state.
    hits: u64,
    picks: u64,
}

/// The cells of the states with the same violations, by aspect.
#[derive(Debug, Default)]
struct Group {
    cells: BTreeMap<Aspect, Vec<usize>>,
    picks: u64,
}

#[derive(Debug)]
pub(super) struct Corpus {
    cells: Vec<Cell>,
    cell_of: BTreeMap<u64, usize>,
    /// The keys of the states for which a run need not save its cluster.
    pub(super) settled: imbl::OrdSet<u64>,
    correct: Group,
    /// For each first violation, a group for each last one. Both are in the order of their discovery.
    violated: Vec<(u64, Vec<(u64, Group)>)>,
    entries: BTreeMap<u64, StoredEntry>,
    entry_count: u64,
    /// The entries that have a cluster, by size.
    resident: BTreeSet<(usize, u64)>,
    resident_bytes: usize,
    max_bytes: usize,
}

impl Corpus {
    pub(super) fn new(max_bytes: usize) -> Self {
        Corpus {
            cells: Vec::new(),
            cell_of: BTreeMap::new(),
            settled: imbl::OrdSet::new(),
            correct: Group::default(),
            violated: Vec::new(),
            entries: BTreeMap::new(),
            entry_count: 0,
            resident: BTreeSet::new(),
            resident_bytes: 0,
            max_bytes,
        }
    }

    pub(super) fn state_count(&self) -> usize {
        self.cells.len()
    }

    pub(super) fn has_violations(&self) -> bool {
        !self.violated.is_empty()
    }

    fn bytes(&self) -> usize {
        self.resident_bytes + STATE_BYTES * self.cells.len()
    }

    pub(super) fn count_hits(&mut self, keys: &[u64]) {
        for key in keys {
            if let Some(cell) = self.cell_of.get(key) {
                self.cells[*cell].hits += 1;
            }
        }
    }

    /// Keeps `entry` for those of its states that are new, or whose entry has been tried often enough.
    pub(super) fn offer(&mut self, entry: Entry, states: &[State]) {
        let (id, mut references) = (self.entry_count, 0);
        for state in states {
            if self.settled.contains(&state.key) {
                continue;
            }
            if let Some(&cell) = self.cell_of.get(&state.key) {
                // Otherwise an entry would mostly be replaced by its own continuation, and the runs would get ever longer.
                if entry.events
                    > self.entries[&self.cells[cell].entry].entry.events + MAX_EXTRA_EVENTS
                {
                    continue;
                }
                let old = std::mem::replace(&mut self.cells[cell].entry, id);
                self.release(old);
            } else if self.cells.len() == MAX_STATES {
                continue;
            } else {
                let cell = self.cells.len();
                self.cells.push(Cell {
                    key: state.key,
                    entry: id,
                    hits: 0,
                    picks: 0,
                });
                self.cell_of.insert(state.key, cell);
                self.group(state.violations)
                    .cells
                    .entry(state.aspect)
                    .or_default()
                    .push(cell);
            }
            self.settled.insert(state.key);
            references += 1;
        }
        if references > 0 {
            let bytes = entry.saved.as_ref().map_or(0, |saved| saved.0.bytes());
            self.entry_count += 1;
            self.resident_bytes += bytes;
            self.resident.insert((bytes, id));
            self.entries.insert(
                id,
                StoredEntry {
                    entry,
                    bytes,
                    references,
                },
            );
            self.evict();
        }
    }

    fn group(&mut self, violations: Option<(u64, u64)>) -> &mut Group {
        fn slot<T: Default>(list: &mut Vec<(u64, T)>, key: u64) -> &mut T {
            let index = list
                .iter()
                .position(|(other, _)| *other == key)
                .unwrap_or_else(|| {
                    list.push((key, T::default()));
                    list.len() - 1
                });
            &mut list[index].1
        }
        match violations {
            None => &mut self.correct,
            Some((first, last)) => slot(slot(&mut self.violated, first), last),
        }
    }

    fn release(&mut self, id: u64) {
        let Some(stored) = self.entries.get_mut(&id) else {
            return;
        };
        stored.references -= 1;
        if stored.references == 0 {
            if self.resident.remove(&(stored.bytes, id)) {
                self.resident_bytes -= stored.bytes;
            }
            self.entries.remove(&id);
        }
    }

    /// Drops the largest clusters until the rest fits.
    fn evict(&mut self) {
        while self.bytes() > self.max_bytes
            && let Some((bytes, id)) = self.resident.pop_last()
        {
            self.resident_bytes -= bytes;
            self.entries
                .entry(id)
                .and_modify(|stored| stored.entry.saved = None);
        }
    }

    /// Picks the entry of a rare state, with or without violations. `None` if there is none yet.
    pub(super) fn pick(&mut self, rng: &mut Rng, is_violated: bool) -> Option<Entry> {
        let group = if is_violated {
            let picks =
                |groups: &[(u64, Group)]| groups.iter().map(|(_, group)| group.picks).sum::<u64>();
            // A violation that has led to more kinds of others gets more attention.
            let (_, groups) = self
                .violated
                .iter_mut()
                .min_by_key(|(_, groups)| picks(groups) / groups.len().pow(2) as u64)?;
            let index = if rng.chance(1, 3) {
                0
            } else {
                (0..groups.len()).min_by_key(|index| groups[*index].1.picks)?
            };
            &mut groups[index].1
        } else {
            &mut self.correct
        };
        group.picks += 1;
        let aspects: Vec<_> = group.cells.values().collect();
        let cells = rng.pick(&aspects)?;
        let candidates = (0..TOURNAMENT_SIZE).filter_map(|_| rng.pick(cells).copied());
        let best = candidates.min_by_key(|index| {
            let cell = &self.cells[*index];
            (cell.hits + cell.picks) * (TYPICAL_EVENTS + self.entries[&cell.entry].entry.events)
        })?;
        let cell = &mut self.cells[best];
        cell.picks += 1;
        // One entry can be a dead end, for example because of its configuration, so another one may take its place.
        if cell.picks.is_multiple_of(PICKS_PER_ENTRY) {
            self.settled.remove(&cell.key);
        }
        Some(self.entries[&cell.entry].entry.clone())
    }
}
