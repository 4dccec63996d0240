//! Holds the results of controller writes until their offsets are stable (`4.4:server-common/…/deferred/DeferredEventQueue.java`).

use std::collections::BTreeMap;

/// Waiting results, sorted by their offset.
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

/// A result would wait for a lower offset than an earlier result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "a result already waits for offset {highest}: none may be added that waits for the lower offset {offset}"
)]
pub struct OutOfOrder {
    pub offset: i64,
    /// The highest offset for which a result waits.
    pub highest: i64,
}

impl<E> DeferredEvents<E> {
    /// Adds a result that waits for `offset`.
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

    /// Removes and returns the results for offsets up to `offset`, in order.
    pub fn complete_up_to(&mut self, offset: i64) -> Vec<E> {
        let rest = self.pending.split_off(&(offset.saturating_add(1)));
        std::mem::replace(&mut self.pending, rest)
            .into_values()
            .flatten()
            .collect()
    }

    /// Removes and returns all results, so that the caller can fail them.
    pub fn drain(&mut self) -> Vec<E> {
        std::mem::take(&mut self.pending)
            .into_values()
            .flatten()
            .collect()
    }

    /// The offsets for which results wait, in ascending order.
    pub fn pending_offsets(&self) -> impl Iterator<Item = i64> {
        self.pending.keys().copied()
    }

    /// The highest offset for which a result waits.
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
