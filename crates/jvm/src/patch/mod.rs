//! Finds the lines that a patch changes, and measures which of them the JVMs execute.
//!
//! * Removed code counts as one line, with the baseline's number. It is executed if a run comes to the place where it was.
//! * A removed guard, such as `if (…) return`, is executed only if its condition held. Only the baseline can show that,
//!   so it then runs every seed. A guard inside a removed call is not recognised.
//! * Moved code and renumbered anonymous classes count as changes, and so can the differences between two compilers. Shifted lines do not.
//! * Without line numbers (`javac -g:none`), each changed method counts as one line.
//!
//! Reading order: `alignment` pairs the instructions of two versions of a method. `method_diff` turns the unpaired ones into changed
//! lines, with the probes that show their execution. `class_diff` does that for each method of a class. `probes` inserts the probes.

mod alignment;
mod class_diff;
mod method_diff;
mod probes;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

pub(crate) use class_diff::{Patch, Side};
pub(crate) use probes::Probes;

/// A line that differs from the baseline's. In a class without line numbers, it stands for all changes of its method.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChangedLine {
    /// The class, named like `kafka.Outer$Inner`.
    pub class: String,
    /// The method's name. A lambda counts as a part of the method that contains it.
    pub method: String,
    /// The name of the source file, if the class has it.
    pub file: Option<String>,
    /// The line number, if the class has it. It is the baseline's if the line was removed.
    pub line: Option<u16>,
    /// Whether the line begins code that only the baseline has. It is executed if a run reaches the place where that code was.
    pub is_removed: bool,
    /// The number of places that a run must reach to execute all changes of the line.
    pub places: usize,
    /// The indexes of the places that a run has reached.
    pub reached: BTreeSet<usize>,
}

/// The differences between a build and its baseline, and how far the runs have executed them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PatchCoverage {
    /// The changed lines.
    pub lines: Vec<ChangedLine>,
    /// A description of each change whose execution cannot be measured, such as a new value of a constant.
    pub unmeasured: BTreeSet<String>,
}
