//! Decides by their causes which violations the lines `expect violation` cover, and which repeats say something new.
//!
//! If neither of two violations has a known cause, a line covers both if both came before it, if they are about the same records, or if
//! the damage of the first can lead to the second.

use std::collections::BTreeSet;

use invariants::{Symptom, Violation};

use super::evidence::{ExpectedFailures, ExpectedViolation};
use super::judged_violation::JudgedViolation;

/// Sets `is_covered` and `is_hidden` of all entries.
pub(super) fn update(entries: &mut [JudgedViolation], expected: &ExpectedFailures) {
    let mut order: Vec<usize> = (0..entries.len()).collect();
    order.sort_by_key(|index| entries[*index].violation.at);
    keep_only_added_causes(entries, &order);
    let mut cover = Cover {
        expected,
        free_lines: expected.lines.iter().collect(),
        causes: BTreeSet::new(),
        unexplained: Vec::new(),
    };
    let covered: Vec<bool> = order
        .iter()
        .map(|index| cover.take(&entries[*index]))
        .collect();
    let causes = cover.causes;
    let mut shown: Vec<usize> = Vec::new();
    for (index, is_covered) in order.into_iter().zip(covered) {
        // A bug can show first in another invariant than the one that its line names.
        entries[index].is_covered = is_covered || has_only(&entries[index], &causes);
        let entry = &entries[index];
        let earlier = shown.iter().map(|earlier| &entries[*earlier]);
        let is_hidden = entry.is_repeat && (entry.causes.is_none() || is_told(entry, earlier));
        entries[index].is_hidden = is_hidden;
        shown.extend((!is_hidden).then_some(index));
    }
}

/// Whether the line names a bug, and all that it can cover has turned out to have other causes.
pub(super) fn misses_its_bug(line: &ExpectedViolation, entries: &[JudgedViolation]) -> bool {
    let mut seen = (entries.iter())
        .filter(|entry| line.may_cover(&entry.violation))
        .peekable();
    let lacks = |entry: &JudgedViolation, bug| {
        (entry.causes.as_ref()).is_some_and(|causes| !causes.contains(&bug))
    };
    line.bug
        .is_some_and(|bug| seen.peek().is_some() && seen.all(|entry| lacks(entry, bug)))
}

/// A repeat often shows the damage of the earlier causes too. If it has others as well, it is about those.
fn keep_only_added_causes(entries: &mut [JudgedViolation], order: &[usize]) {
    let mut named = BTreeSet::new();
    for index in order {
        let entry = &mut entries[*index];
        let kind = kind_of(entry);
        let Some(causes) = &mut entry.causes else {
            continue;
        };
        let mut added = causes.clone();
        added.retain(|cause| named.insert((kind, *cause)));
        if entry.is_repeat && !added.is_empty() {
            *causes = added;
        }
    }
}

fn kind_of(entry: &JudgedViolation) -> (&'static str, Symptom) {
    (entry.violation.id, entry.violation.breach.symptom())
}

/// What the lines cover so far.
struct Cover<'a> {
    expected: &'a ExpectedFailures,
    /// The lines that cover no cause yet.
    free_lines: Vec<&'a ExpectedViolation>,
    causes: BTreeSet<&'static str>,
    /// The covered violations that have no known cause.
    unexplained: Vec<&'a Violation>,
}

impl<'a> Cover<'a> {
    /// Whether the next violation is covered. If it has a cause of its own, it uses up a line.
    fn take(&mut self, entry: &'a JudgedViolation) -> bool {
        let violation = &entry.violation;
        let is_candidate = self.expected.has_violation(violation);
        let Some(causes) = entry.causes.as_ref().filter(|_| is_candidate) else {
            return is_candidate;
        };
        if has_only(entry, &self.causes) {
            return true;
        }
        let is_covered =
            causes.is_empty() && self.continues(violation) || self.use_line(violation, causes);
        if is_covered {
            self.causes.extend(causes);
            self.unexplained
                .extend(causes.is_empty().then_some(violation));
        }
        is_covered
    }

    fn use_line(&mut self, violation: &Violation, causes: &[&str]) -> bool {
        let fits = |line: &ExpectedViolation| {
            line.may_cover(violation)
                && violation.at <= line.at
                && line.bug.is_none_or(|bug| causes.contains(&bug))
        };
        let lines = self
            .free_lines
            .iter()
            .enumerate()
            .filter(|(_, line)| fits(line));
        let best = lines
            .min_by_key(|(_, line)| line.bug.is_none())
            .map(|(index, _)| index);
        best.map(|index| self.free_lines.remove(index)).is_some()
    }

    /// Whether a violation without a known cause belongs to a covered one. No rerun can compare such causes, so it does if a line has
    /// seen both, if it is about the same records, or if the damage can lead to it.
    fn continues(&self, later: &Violation) -> bool {
        let sees = |line: &ExpectedViolation, found: &Violation| {
            line.may_cover(found) && found.at <= line.at
        };
        self.unexplained.iter().any(|first| {
            let (symptom, breach) = (first.breach.symptom(), &later.breach);
            (self.expected.lines.iter()).any(|line| sees(line, first) && sees(line, later))
                || first.matter() == later.matter()
                || symptom.breaks_quorum()
                || first.node == later.node
                    && symptom.can_lead_to(breach.symptom(), breach.exit_reason())
        })
    }
}

/// Whether the entry has known causes, and all are among these.
fn has_only(entry: &JudgedViolation, causes: &BTreeSet<&str>) -> bool {
    let own = entry.causes.as_deref().unwrap_or_default();
    !own.is_empty() && own.iter().all(|cause| causes.contains(cause))
}

/// Whether a reader of the `earlier` entries learns nothing from `repeat`.
fn is_told<'a>(
    repeat: &JudgedViolation,
    earlier: impl Iterator<Item = &'a JudgedViolation>,
) -> bool {
    let alike = earlier.filter(|entry| {
        kind_of(entry) == kind_of(repeat) && (repeat.is_covered || !entry.is_covered)
    });
    let causes: Vec<_> = alike.map(|entry| &entry.causes).collect();
    let named = causes
        .iter()
        .copied()
        .flatten()
        .flatten()
        .copied()
        .collect();
    causes.contains(&&repeat.causes) || has_only(repeat, &named)
}
