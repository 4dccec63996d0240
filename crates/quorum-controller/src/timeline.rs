//! In-memory snapshots of the controller's state at certain offsets
//! (`4.4:server-common/…/timeline/SnapshotRegistry.java`).
//!
//! Kafka keeps one set of data structures and undoes changes. In this crate, the state is cheap to clone, so a snapshot is a
//! clone. A revert returns to that clone, and [`Revert`] reproduces the order in which Kafka's hash tables iterate after an undo.

use std::collections::BTreeMap;
use std::sync::Arc;

/// A state that a [`Timeline`] can revert to an earlier snapshot.
pub trait Revert: Clone {
    /// Returns the result of undoing all changes that `self` has made since `earlier`.
    #[must_use]
    fn reverted_to(&self, earlier: &Self) -> Self;

    /// Discards the undo history that is needed only for a revert to a state before `earliest`.
    fn forget(&mut self, earliest: &Self);
}

/// A state and its earlier versions.
#[derive(Clone, Debug)]
pub struct Timeline<S> {
    initial: S,
    current: S,
    /// A cached copy of `current`, cleared on mutation. Consecutive snapshots of an unchanged state share the copy.
    cached_snapshot: Option<Arc<S>>,
    snapshots: BTreeMap<i64, Arc<S>>,
}

/// Errors of the in-memory snapshots.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TimelineError {
    /// A snapshot cannot be created before an existing one.
    #[error(
        "an in-memory snapshot at offset {offset} cannot be created: there is one at the later offset {latest}"
    )]
    Behind {
        offset: i64,
        /// The latest offset with a snapshot.
        latest: i64,
    },
    #[error("no in-memory snapshot at offset {offset}; there are {}", known.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "))]
    Missing {
        offset: i64,
        /// The offsets with a snapshot.
        known: Vec<i64>,
    },
}

impl<S: Revert> Timeline<S> {
    /// A timeline with the state `initial`, which is also the snapshot at −1.
    pub fn new(initial: S) -> Self {
        let snapshots = BTreeMap::from([(-1, Arc::new(initial.clone()))]);
        Timeline {
            current: initial.clone(),
            initial,
            cached_snapshot: None,
            snapshots,
        }
    }

    pub fn current(&self) -> &S {
        &self.current
    }

    pub fn current_mut(&mut self) -> &mut S {
        self.cached_snapshot = None;
        &mut self.current
    }

    /// Saves the current state as a snapshot at `offset`. An existing snapshot at that offset is kept.
    pub fn create_snapshot(&mut self, offset: i64) -> Result<(), TimelineError> {
        match self.snapshots.last_key_value() {
            Some((latest, _)) if *latest > offset => Err(TimelineError::Behind {
                offset,
                latest: *latest,
            }),
            Some((latest, _)) if *latest == offset => Ok(()),
            _ => {
                let cached_snapshot = self
                    .cached_snapshot
                    .get_or_insert_with(|| Arc::new(self.current.clone()));
                self.snapshots.insert(offset, cached_snapshot.clone());
                Ok(())
            }
        }
    }

    /// Reverts to the state at `offset`, and removes all later snapshots.
    pub fn revert_to(&mut self, offset: i64) -> Result<(), TimelineError> {
        let Some(state) = self.snapshots.get(&offset) else {
            return Err(TimelineError::Missing {
                offset,
                known: self.snapshots.keys().copied().collect(),
            });
        };
        *self.current_mut() = self.current.reverted_to(state);
        self.snapshots.split_off(&(offset + 1));
        Ok(())
    }

    /// The state at `offset`, if there is a snapshot.
    pub fn state_at(&self, offset: i64) -> Option<&S> {
        self.snapshots.get(&offset).map(AsRef::as_ref)
    }

    /// Removes the snapshots below `offset`.
    pub fn delete_below(&mut self, offset: i64) {
        let old_earliest = self.snapshots.values().next().cloned();
        while let Some(old) = self
            .snapshots
            .first_entry()
            .filter(|old| *old.key() < offset)
        {
            old.remove();
        }
        let earliest = match self.snapshots.values().next() {
            Some(earliest) => earliest,
            None => self
                .cached_snapshot
                .get_or_insert_with(|| Arc::new(self.current.clone())),
        };
        if old_earliest.is_none_or(|old_earliest| !Arc::ptr_eq(&old_earliest, earliest)) {
            self.current.forget(earliest);
        }
    }

    /// Removes all snapshots and returns to the initial state.
    pub fn reset(&mut self) {
        self.snapshots.clear();
        *self.current_mut() = self.current.reverted_to(&self.initial);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Revert for i64 {
        fn reverted_to(&self, earlier: &Self) -> Self {
            *earlier
        }

        fn forget(&mut self, _: &Self) {}
    }

    #[test]
    fn revert_restores_the_state_and_drops_later_snapshots() {
        let mut timeline = Timeline::new(0_i64);
        for offset in [4, 6, 9] {
            *timeline.current_mut() = offset * 10;
            timeline.create_snapshot(offset).unwrap();
        }
        assert_eq!(
            timeline.create_snapshot(5),
            Err(TimelineError::Behind {
                offset: 5,
                latest: 9
            })
        );
        timeline.revert_to(6).unwrap();
        assert_eq!(*timeline.current(), 60);
        assert!(timeline.snapshots.keys().eq(&[-1, 4, 6]));
        assert_eq!(
            timeline.revert_to(9),
            Err(TimelineError::Missing {
                offset: 9,
                known: vec![-1, 4, 6]
            })
        );
    }

    #[test]
    fn a_snapshot_at_a_known_offset_keeps_the_older_content() {
        let mut timeline = Timeline::new(0_i64);
        *timeline.current_mut() = 1;
        timeline.create_snapshot(3).unwrap();
        *timeline.current_mut() = 2;
        timeline.create_snapshot(3).unwrap();
        timeline.revert_to(3).unwrap();
        assert_eq!(*timeline.current(), 1);
    }

    #[test]
    fn reset_restores_the_initial_state() {
        let mut timeline = Timeline::new(1_i64);
        *timeline.current_mut() = 2;
        timeline.create_snapshot(3).unwrap();
        timeline.delete_below(3);
        assert_eq!(timeline.state_at(-1), None);
        timeline.reset();
        assert_eq!((*timeline.current(), timeline.snapshots.len()), (1, 0));
    }
}
