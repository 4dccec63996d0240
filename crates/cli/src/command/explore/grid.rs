//! Shows the coverage of random upgrade sequences ("paths") as two tables: by pair of releases, and by fault and upgrade step.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;

use campaign::{Counts, Transition};
use summary::{Block, Table};
use upgrade::profile::{STEPS, fault_names};

/// The number of leading entries of `STEPS` that can change the release.
const RELEASE_CHANGING_STEPS: usize = 3;

fn cell(count: Option<&u64>) -> String {
    count.map_or_else(|| ".".to_owned(), ToString::to_string)
}

/// How many combinations of a step and a fault were reached for each pair of releases.
pub(super) fn by_release(coverage: &Counts<Transition>) -> [Block; 2] {
    let mut counts: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    let mut releases = BTreeSet::new();
    for (transition, _) in coverage.iter() {
        releases.extend([&*transition.from, &*transition.to]);
        if STEPS[..RELEASE_CHANGING_STEPS].contains(&&*transition.step) {
            *counts
                .entry((&*transition.from, &*transition.to))
                .or_default() += 1;
        }
    }
    let combinations = RELEASE_CHANGING_STEPS * (fault_names().len() + 1);
    let steps = STEPS[..RELEASE_CHANGING_STEPS].join(", ");
    let heading = format!(
        "reached from release (down) to release, of {combinations} combinations of {steps} with a fault"
    );
    let rows = releases.iter().map(|from| {
        let cells = releases.iter().map(|to| cell(counts.get(&(*from, *to))));
        once((*from).to_owned()).chain(cells).collect::<Vec<_>>()
    });
    [
        Block::text(heading),
        Table::new(once("from").chain(releases.iter().copied()), rows).into(),
    ]
}

pub(super) fn by_fault(coverage: &Counts<Transition>) -> Block {
    let mut counts: BTreeMap<(Option<&str>, &str), u64> = BTreeMap::new();
    for (transition, count) in coverage.iter() {
        let key = (transition.fault.as_deref(), &*transition.step);
        *counts.entry(key).or_default() += count.times;
    }
    let faults = fault_names();
    let rows = once(None)
        .chain(faults.iter().map(|fault| Some(fault.as_str())))
        .map(|fault| {
            let cells = STEPS.iter().map(|step| cell(counts.get(&(fault, *step))));
            once(fault.unwrap_or("none").to_owned())
                .chain(cells)
                .collect::<Vec<_>>()
        });
    Table::new(once("fault during the step").chain(STEPS), rows).into()
}
