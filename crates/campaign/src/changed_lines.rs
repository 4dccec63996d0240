//! [`ChangedLines`]: which lines of a patch to Kafka the seeds have executed.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// The lines in which the patched builds differ from the baseline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedLines {
    /// Number of seeds in which execution was measured.
    pub seeds: u64,
    /// Sorted by build, class and line.
    pub lines: Vec<ChangedLine>,
    /// A description of each change whose execution cannot be measured.
    pub unmeasured: BTreeSet<String>,
    /// Why some seeds were not measured.
    pub problems: BTreeSet<String>,
}

/// One changed line, or all changes of a method that has no line numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedLine {
    /// The position of the build among the patched ones, from 0.
    pub build: usize,
    /// The class, named like `kafka.Outer$Inner`.
    pub class: String,
    pub method: String,
    /// The name of the source file.
    pub file: Option<String>,
    /// The line number, which is the baseline's if `is_removed`.
    pub line: Option<u16>,
    /// Whether the line begins code that only the baseline has.
    pub is_removed: bool,
    /// The number of places that runs must reach to execute all changes of the line.
    pub places: usize,
    /// The indexes of the places that a run has reached.
    pub reached: BTreeSet<usize>,
    /// How many of the last places belong to a removed guard. The baseline reaches them if its condition holds.
    #[serde(default)]
    pub guard_places: usize,
}

/// How much of the changed code of a line the runs have executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Executed {
    No,
    Partly,
    Yes,
}

impl ChangedLine {
    pub fn executed(&self) -> Executed {
        match self.reached.len() {
            0 => Executed::No,
            _ if self.is_idle_guard() => Executed::No,
            count if count < self.places => Executed::Partly,
            _ => Executed::Yes,
        }
    }

    /// Whether the line is a removed guard whose condition has never held.
    pub fn is_idle_guard(&self) -> bool {
        let first = self.places.saturating_sub(self.guard_places);
        self.guard_places > 0 && self.reached.range(first..).next().is_none()
    }

    fn key(&self) -> impl Ord {
        (
            self.build,
            &self.class,
            self.line,
            self.is_removed,
            &self.method,
            self.places,
        )
    }
}

impl ChangedLines {
    pub fn is_empty(&self) -> bool {
        *self == ChangedLines::default()
    }

    /// The number of lines with this result.
    pub fn count(&self, executed: Executed) -> usize {
        self.lines
            .iter()
            .filter(|line| line.executed() == executed)
            .count()
    }

    /// Adds what other seeds, or other builds, have executed.
    pub fn merge(&mut self, other: ChangedLines) {
        self.seeds += other.seeds;
        self.unmeasured.extend(other.unmeasured);
        self.problems.extend(other.problems);
        for line in other.lines {
            match self
                .lines
                .binary_search_by(|known| known.key().cmp(&line.key()))
            {
                Ok(index) => self.lines[index].reached.extend(line.reached),
                Err(index) => self.lines.insert(index, line),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removed_guard_is_executed_only_if_its_condition_has_held() {
        let executed = |reached: &[usize]| {
            let line = ChangedLine {
                places: 2,
                guard_places: 1,
                reached: reached.iter().copied().collect(),
                ..ChangedLine::default()
            };
            line.executed()
        };
        assert_eq!(executed(&[0]), Executed::No);
        assert_eq!(executed(&[0, 1]), Executed::Yes);
    }

    #[test]
    fn shards_add_up_the_places_of_a_line_but_builds_do_not() {
        let shard = |build, place| ChangedLines {
            seeds: 1,
            lines: vec![ChangedLine {
                build,
                places: 2,
                reached: BTreeSet::from([place]),
                ..ChangedLine::default()
            }],
            ..ChangedLines::default()
        };
        let mut all = shard(0, 0);
        all.merge(shard(0, 0));
        all.merge(shard(1, 1));
        assert_eq!(all.count(Executed::Partly), 2);
        all.merge(shard(0, 1));
        let executed: Vec<_> = all.lines.iter().map(ChangedLine::executed).collect();
        assert_eq!(
            (all.seeds, executed),
            (4, vec![Executed::Yes, Executed::Partly])
        );
    }
}
