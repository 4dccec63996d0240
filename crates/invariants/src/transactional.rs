//! [`Transactional`]: a state that follows the transactions of the metadata log (KIP-868).

use records::metadata::MetadataRecord;

/// A state whose changes within a transaction take effect at its end, or never.
#[derive(Clone, Debug, Default)]
pub(crate) struct Transactional<T> {
    /// The state including the records of the open transaction.
    pub(crate) current: T,
    /// The state at the beginning of the open transaction.
    pub(crate) before: Option<T>,
}

impl<T: Clone> Transactional<T> {
    pub(crate) fn new(current: T) -> Self {
        Transactional {
            current,
            before: None,
        }
    }

    pub(crate) fn is_in_transaction(&self) -> bool {
        self.before.is_some()
    }

    /// The state without the records of the open transaction.
    pub(crate) fn stable(&self) -> &T {
        self.before.as_ref().unwrap_or(&self.current)
    }

    /// Begins, ends or aborts a transaction, and returns whether that marker may come here; `None` for any other record.
    pub(crate) fn apply_marker(&mut self, record: &MetadataRecord) -> Option<bool> {
        Some(match record {
            MetadataRecord::BeginTransaction(_) => {
                self.before.replace(self.current.clone()).is_none()
            }
            MetadataRecord::EndTransaction(_) => self.before.take().is_some(),
            MetadataRecord::AbortTransaction(_) => {
                let before = self.before.take();
                before.map(|before| self.current = before).is_some()
            }
            _ => return None,
        })
    }
}
