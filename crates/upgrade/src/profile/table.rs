use std::collections::BTreeMap;
use std::fmt;

use super::outcome::{Outcome, OutcomeKind};
use super::unsupported::UnsupportedOperation;

/// Counts paths by their first unsupported operation and their outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Table(BTreeMap<(Option<UnsupportedOperation>, OutcomeKind), u64>);

impl Table {
    /// Counts one more path. A path with an unsupported operation is skipped if its outcome is unexpected, because the effect of a known
    /// bug says nothing about the operation.
    pub fn add(&mut self, outcome: &Outcome) {
        let operation = outcome.unsupported_operation();
        if operation.is_none() || outcome.is_expected() {
            *self.0.entry((operation, outcome.kind())).or_default() += 1;
        }
    }

    /// The non-zero cells: the first unsupported operation (`None` for supported paths), the outcome, and the number of paths.
    pub fn cells(&self) -> impl Iterator<Item = (Option<UnsupportedOperation>, OutcomeKind, u64)> {
        let cells = self.0.iter();
        cells.map(|((operation, kind), count)| (*operation, *kind, *count))
    }

    /// Adds the counts of `other`.
    pub fn merge(&mut self, other: Table) {
        for (cell, count) in other.0 {
            *self.0.entry(cell).or_default() += count;
        }
    }
}

impl FromIterator<(Option<UnsupportedOperation>, OutcomeKind, u64)> for Table {
    fn from_iter<I: IntoIterator<Item = (Option<UnsupportedOperation>, OutcomeKind, u64)>>(
        cells: I,
    ) -> Self {
        let entry = |(operation, kind, count)| ((operation, kind), count);
        Table(cells.into_iter().map(entry).collect())
    }
}

/// Formats the table as Markdown. An empty cell is an outcome that is not allowed, and 0 is one that is allowed but did not occur.
impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let labels = OutcomeKind::ALL.map(OutcomeKind::label).join(" | ");
        writeln!(f, "| the operator | {labels} |")?;
        writeln!(f, "|---{}|", "|---".repeat(OutcomeKind::ALL.len()))?;
        let rows = std::iter::once(None).chain(UnsupportedOperation::ALL.map(Some));
        for operation in rows {
            let description = operation.map_or(
                "does only what is supported",
                UnsupportedOperation::description,
            );
            let cells = OutcomeKind::ALL.map(|kind| {
                let is_allowed = operation.is_none_or(|operation| operation.allows(kind));
                match self.0.get(&(operation, kind)) {
                    Some(count) => count.to_string(),
                    None if is_allowed => "0".to_owned(),
                    None => String::new(),
                }
            });
            writeln!(f, "| {description} | {} |", cells.join(" | "))?;
        }
        Ok(())
    }
}
