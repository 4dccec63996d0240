//! Pairs the instructions of two versions of a method.

use std::collections::BTreeSet;

use itertools::Itertools as _;
use similar::{Algorithm, DiffTag, capture_diff_slices};

use crate::class_file::{Instruction, Local, Method};

pub(super) struct Alignment {
    /// For each old instruction, the index of the new one with the same operation.
    pub(super) new_of: Vec<Option<usize>>,
    pub(super) old_of: Vec<Option<usize>>,
}

/// The pairs of indexes in a longest common subsequence.
fn common<T: Ord + std::hash::Hash>(old: &[T], new: &[T]) -> Vec<(usize, usize)> {
    let operations = capture_diff_slices(Algorithm::Myers, old, new).into_iter();
    let equal = operations.filter(|operation| operation.tag() == DiffTag::Equal);
    equal
        .flat_map(|operation| operation.old_range().zip(operation.new_range()))
        .collect()
}

/// The operations of each run of instructions with the same line number, and the indexes at which the runs begin and end.
fn lines(code: &[Instruction]) -> (Vec<Vec<u64>>, Vec<usize>) {
    let operations = |run: &[Instruction]| run.iter().map(|step| step.operation).collect_vec();
    let runs = code.chunk_by(|a, b| a.line == b.line);
    let runs = runs.map(operations).collect_vec();
    let mut bounds = vec![0];
    for run in &runs {
        bounds.push(bounds[bounds.len() - 1] + run.len());
    }
    (runs, bounds)
}

impl Alignment {
    /// Pairs whole lines first, because single instructions such as `aload` recur everywhere.
    pub(super) fn new(old: &[Instruction], new: &[Instruction]) -> Self {
        let mut alignment = Alignment {
            new_of: vec![None; old.len()],
            old_of: vec![None; new.len()],
        };
        let ((old_lines, old_bounds), (new_lines, new_bounds)) = (lines(old), lines(new));
        for hunk in capture_diff_slices(Algorithm::Myers, &old_lines, &new_lines) {
            let (from, to) = (hunk.old_range(), hunk.new_range());
            let (old_start, new_start) = (old_bounds[from.start], new_bounds[to.start]);
            for (old_at, new_at) in common(&old_lines[from].concat(), &new_lines[to].concat()) {
                alignment.new_of[old_start + old_at] = Some(new_start + new_at);
                alignment.old_of[new_start + new_at] = Some(old_start + old_at);
            }
        }
        alignment
    }

    /// The old and the new index of each pair.
    pub(super) fn pairs(&self) -> impl Iterator<Item = (usize, usize)> {
        let pairs = self.new_of.iter().enumerate();
        pairs.filter_map(|(old, new)| Some((old, (*new)?)))
    }

    /// Whether two targets of jumps are the same place, apart from the code that was added or removed there.
    pub(super) fn is_same_place(&self, old: usize, new: usize) -> bool {
        let next_paired = (new..self.old_of.len()).find(|new| self.old_of[*new].is_some());
        self.new_of[old..].iter().find_map(|new| *new) == next_paired
    }

    /// The new indexes of the paired instructions that access another variable than before.
    ///
    /// A new variable moves others to higher slots. So two slots hold the same variable if both a write and a read pair them.
    pub(super) fn other_variables(&self, old: &Method, new: &Method) -> BTreeSet<usize> {
        let accesses = || {
            self.pairs()
                .filter_map(|(from, to)| Some((to, old.code[from].local?, new.code[to].local?)))
        };
        let mut written =
            BTreeSet::from_iter(common(&old.parameter_slots(), &new.parameter_slots()));
        let mut read = BTreeSet::new();
        for access in accesses() {
            match access {
                (_, Local::Store(from), Local::Store(to)) => written.insert((from, to)),
                (_, Local::Load(from), Local::Load(to)) => read.insert((from, to)),
                _ => false,
            };
        }
        let stores = |method: &Method| {
            let is_store =
                |instruction: &&Instruction| matches!(instruction.local, Some(Local::Store(_)));
            method.code.iter().filter(is_store).count()
        };
        let paired_stores = accesses()
            .filter(|(_, local, _)| matches!(local, Local::Store(_)))
            .count();
        let may_have_moved =
            old.descriptor != new.descriptor || [stores(old), stores(new)] != [paired_stores; 2];
        let differs = |(_, before, now): &(usize, Local, Local)| match (*before, *now) {
            (Local::Load(from), Local::Load(to)) if may_have_moved => {
                !written.contains(&(from, to))
            }
            (Local::Store(from), Local::Store(to)) if may_have_moved => {
                from != to && !read.contains(&(from, to))
            }
            _ => before != now,
        };
        accesses().filter(differs).map(|(at, ..)| at).collect()
    }
}
