//! Prints the coverage of random upgrade sequences ("paths") as two tables: by pair of releases, and by fault and upgrade step.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use campaign::{Counts, Transition};
use terminal::Console;
use terminal::console::Tone;
use upgrade::profile::{STEPS, fault_names};

use crate::output::print_line;

/// The number of leading entries of `STEPS` that can change the release.
const RELEASE_CHANGING_STEPS: usize = 3;

pub(super) fn print(console: &mut Console, coverage: &Counts<Transition>) -> io::Result<()> {
    print_by_release(console, coverage)?;
    print_by_fault(console, coverage)
}

/// Prints how many combinations of a step and a fault were reached for each pair of releases.
fn print_by_release(console: &mut Console, coverage: &Counts<Transition>) -> io::Result<()> {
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
    print_line(console, Tone::Strong, &heading)?;
    let names = releases.iter().map(|to| format!("{to:>6}"));
    let names = names.collect::<Vec<_>>().concat();
    writeln!(console.out, "{:8}{names}", "")?;
    for from in &releases {
        let cells = releases.iter().map(|to| match counts.get(&(*from, *to)) {
            Some(count) => format!("{count:>6}"),
            None => format!("{:>6}", "."),
        });
        writeln!(console.out, "{from:8}{}", cells.collect::<String>())?;
    }
    writeln!(console.out)
}

fn print_by_fault(console: &mut Console, coverage: &Counts<Transition>) -> io::Result<()> {
    let mut counts: BTreeMap<(Option<&str>, &str), u64> = BTreeMap::new();
    for (transition, count) in coverage.iter() {
        let key = (transition.fault.as_deref(), &*transition.step);
        *counts.entry(key).or_default() += count.times;
    }
    let names = STEPS.join("  ");
    let heading = format!("{:44}{names}", "fault during the step");
    print_line(console, Tone::Strong, &heading)?;
    let faults = fault_names();
    let rows = std::iter::once(None).chain(faults.iter().map(|fault| Some(fault.as_str())));
    for fault in rows {
        let cells = STEPS.iter().map(|step| {
            let count = counts.get(&(fault, *step));
            let count = count.map_or_else(|| ".".to_owned(), ToString::to_string);
            format!("  {count:>width$}", width = step.len())
        });
        let name = fault.unwrap_or("none");
        writeln!(console.out, "{name:42}{}", cells.collect::<String>())?;
    }
    writeln!(console.out)
}
