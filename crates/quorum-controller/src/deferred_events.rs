//! Defers events until their log offsets are committed (`4.4:server-common/…/deferred/DeferredEventQueue.java`).

use std::collections::BTreeMap;

/// Pending events, sorted by the offset that they wait for.
#[derive(Clone, Debug)]
pub struct DeferredEvents<E> {
    pending: BTreeMap<i64, Vec<E>>,
}

impl<E> Default for DeferredEvents<E> {
    fn default() -> Self {
        DeferredEvents {
            pending: BTreeMap::new(),
        }
    }
}

/// The error for adding an event with a lower offset than a pending event.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "a result already waits for offset {highest}: none may be added that waits for the lower offset {offset}"
)]
pub struct OutOfOrder {
    pub offset: i64,
    /// The highest offset for which an event waits.
    pub highest: i64,
}

impl<E> DeferredEvents<E> {
    /// Adds an event that waits for `offset`. Fails if a pending event waits for a higher offset.
    pub fn add(&mut self, offset: i64, event: E) -> Result<(), OutOfOrder> {
        if let Some(highest) = self
            .highest_pending_offset()
            .filter(|highest| offset < *highest)
        {
            return Err(OutOfOrder { offset, highest });
        }
        self.pending.entry(offset).or_default().push(event);
        Ok(())
    }

    /// Removes and returns the events for offsets up to `offset`, in order.
    pub fn complete_up_to(&mut self, offset: i64) -> Vec<E> {
        let rest = self.pending.split_off(&(offset.saturating_add(1)));
        std::mem::replace(&mut self.pending, rest)
            .into_values()
            .flatten()
            .collect()
    }

    /// Removes and returns all events, so that the caller can fail them.
    pub fn drain(&mut self) -> Vec<E> {
        std::mem::take(&mut self.pending)
            .into_values()
            .flatten()
            .collect()
    }

    /// The offsets for which events wait, in ascending order.
    pub fn pending_offsets(&self) -> impl Iterator<Item = i64> {
        self.pending.keys().copied()
    }

    /// The highest offset for which an event waits.
    pub fn highest_pending_offset(&self) -> Option<i64> {
        self.pending.last_key_value().map(|(offset, _)| *offset)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn completion_includes_the_given_offset() {
        let mut events = DeferredEvents::default();
        events.add(3, "a").unwrap();
        events.add(3, "b").unwrap();
        events.add(7, "c").unwrap();
        assert_eq!(
            events.add(6, "d"),
            Err(OutOfOrder {
                offset: 6,
                highest: 7
            })
        );
        assert_eq!(events.complete_up_to(2), Vec::<&str>::new());
        assert_eq!(events.complete_up_to(3), ["a", "b"]);
        assert_eq!(events.highest_pending_offset(), Some(7));
        assert_eq!(events.drain(), ["c"]);
    }
}
