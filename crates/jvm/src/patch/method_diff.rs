//! Finds the changed lines of a method, and the probes that show whether they were executed.

use std::collections::{BTreeMap, BTreeSet};

use itertools::chain;

use super::alignment::Alignment;
use crate::class_file::{Flow, Instruction, Method};

/// Where a probe is, relative to an instruction. `Instrument.java` reads the names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Position {
    Before,
    /// On the way to the next instruction. A jump to that one does not pass it.
    After,
    /// On the way to the target of this jump.
    Taken,
}

/// A place in the new code. It is reached if any of its probes is hit, each of which is at the instruction with that index.
pub(super) type Place = BTreeSet<(usize, Position)>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Line {
    pub(super) number: Option<u16>,
    pub(super) is_removed: bool,
}

/// The places of each changed line. An empty place is one that no probe can show.
pub(super) type Changes = BTreeMap<Line, BTreeSet<Place>>;

pub(super) struct MethodDiff<'a> {
    old: &'a Method,
    new: &'a Method,
    pub(super) alignment: Alignment,
}

fn present(instruction: &Instruction) -> Line {
    Line {
        number: instruction.line,
        is_removed: false,
    }
}

/// The instructions at which control can arrive other than from the preceding one.
fn successors(instruction: &Instruction) -> impl Iterator<Item = usize> {
    let handlers = instruction.handlers.iter().map(|(_, handler)| *handler);
    instruction.targets.iter().copied().chain(handlers)
}

impl<'a> MethodDiff<'a> {
    /// For an added method, `old` has no code.
    pub(super) fn new(old: &'a Method, new: &'a Method) -> Self {
        MethodDiff {
            old,
            new,
            alignment: Alignment::new(&old.code, &new.code),
        }
    }

    pub(super) fn changes(&self) -> Changes {
        let mut changes = Changes::new();
        for (line, place) in chain!(self.edits(), self.redirections(), self.removals()) {
            changes.entry(line).or_default().insert(place);
        }
        changes
    }

    /// The new and altered instructions. Within a line and a basic block, the first and the last of them stand for the others.
    fn edits(&self) -> Vec<(Line, Place)> {
        let code = &self.new.code;
        let mut edited = self.alignment.other_variables(self.old, self.new);
        let caught = |instruction: &Instruction| {
            let handlers = instruction.handlers.iter();
            handlers
                .map(|(exception, _)| *exception)
                .collect::<Vec<_>>()
        };
        edited.extend((0..code.len()).filter(|at| {
            self.alignment.old_of[*at]
                .is_none_or(|old| caught(&self.old.code[old]) != caught(&code[*at]))
        }));
        let targets: BTreeSet<usize> = code.iter().flat_map(successors).collect();
        let continues = |at: usize| {
            code[at - 1].flow == Flow::Next
                && code[at - 1].line == code[at].line
                && !targets.contains(&at)
        };
        let edited = Vec::from_iter(edited);
        let segments = edited.chunk_by(|first, second| (first + 1..=*second).all(continues));
        let ends = segments.flat_map(|segment| [segment[0], segment[segment.len() - 1]]);
        ends.map(|at| (present(&code[at]), Place::from([(at, Position::Before)])))
            .collect()
    }

    /// The jumps that have another target. Only their execution in each direction shows the change.
    fn redirections(&self) -> Vec<(Line, Place)> {
        let mut places = Vec::new();
        for (old, at) in self.alignment.pairs() {
            let (before, now) = (&self.old.code[old], &self.new.code[at]);
            for (from, to) in before.targets.iter().zip(&now.targets) {
                let probes: &[_] = match now.flow {
                    _ if self.alignment.is_same_place(*from, *to) => &[],
                    Flow::Conditional => &[(at, Position::Taken), (at, Position::After)],
                    // Other cases can share the target, so its execution does not show this one.
                    Flow::Switch => {
                        places.push((present(now), Place::new()));
                        &[(at, Position::Before)]
                    }
                    _ => &[(at, Position::Before)],
                };
                for probe in probes {
                    places.push((present(now), Place::from([*probe])));
                }
            }
        }
        places
    }

    /// The ways that led into removed code. The instruction after that code would not do, because other ways lead there too.
    fn removals(&self) -> Vec<(Line, Place)> {
        let (code, new_of) = (&self.old.code, &self.alignment.new_of);
        let mut entries: BTreeMap<usize, Place> = BTreeMap::new();
        if new_of.first() == Some(&None) {
            entries.insert(0, Place::from([(0, Position::Before)]));
        }
        for (from, instruction) in code.iter().enumerate() {
            let probe = |position| new_of[from].map(|at| (at, position));
            let falls_through = matches!(instruction.flow, Flow::Next | Flow::Conditional);
            if falls_through && new_of[from].is_some() && new_of.get(from + 1) == Some(&None) {
                let place = entries.entry(from + 1).or_default();
                place.extend(probe(Position::After));
            }
            for to in successors(instruction).filter(|to| new_of[*to].is_none()) {
                let span = &new_of[from.min(to)..=from.max(to)];
                if span.iter().any(Option::is_some) {
                    let place = entries.entry(to).or_default();
                    if instruction.flow != Flow::Switch && instruction.targets.contains(&to) {
                        place.extend(probe(Position::Taken));
                    }
                }
            }
        }
        let places = entries
            .into_iter()
            .map(|(entry, place)| (self.line_of_removal(entry), place));
        // A line that remains has the probes of its new instructions, or of the jump that has changed.
        places
            .filter(|(line, place)| line.is_removed || !place.is_empty())
            .collect()
    }

    /// The conditions that are removed without a replacement. Each place is in the old code, on a way that the new code no longer has.
    pub(super) fn removed_guards(&self) -> Changes {
        let (code, new_of) = (&self.old.code, &self.alignment.new_of);
        let mut guards = Changes::new();
        let is_guard = |at: &usize| code[*at].flow == Flow::Conditional && new_of[*at].is_none();
        for at in (0..code.len()).filter(is_guard) {
            let before = (0..at).rfind(|old| new_of[*old].is_some());
            let after = (at..code.len()).find(|old| new_of[*old].is_some());
            let gap_start = before.and_then(|old| new_of[old]).map_or(0, |new| new + 1);
            let gap_end = after.and_then(|old| new_of[old]);
            if gap_start < gap_end.unwrap_or(self.new.code.len()) {
                continue;
            }
            let ways = [
                (at + 1, Position::After),
                (code[at].targets[0], Position::Taken),
            ];
            let lost = ways.into_iter().filter(|(to, _)| Some(*to) != after);
            let line = self.line_of_removal(before.map_or(0, |old| old + 1));
            let places = lost.map(|(_, position)| Place::from([(at, position)]));
            guards.entry(line).or_default().extend(places);
        }
        guards
    }

    /// The new line that replaces or once contained the removed instruction `at`, or else its old line.
    fn line_of_removal(&self, at: usize) -> Line {
        let (code, new_of) = (&self.old.code, &self.alignment.new_of);
        let paired = |old: usize| Some((old, new_of[old]?));
        let before = (0..at).rev().find_map(paired);
        let after = (at..code.len()).find_map(paired);
        let gap =
            before.map_or(0, |(_, new)| new + 1)..after.map_or(self.new.code.len(), |(_, new)| new);
        let is_first = before.map_or(0, |(old, _)| old + 1) == at;
        let replacement = (is_first && !gap.is_empty()).then_some(gap.start);
        let mut neighbours = before.into_iter().chain(after);
        let same_line =
            neighbours.find(|(old, _)| code[at].line.is_some() && code[*old].line == code[at].line);
        match replacement.or(same_line.map(|(_, new)| new)) {
            Some(new) => present(&self.new.code[new]),
            None => Line {
                number: code[at].line,
                is_removed: true,
            },
        }
    }
}
