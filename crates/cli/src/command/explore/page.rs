use std::io;

use engine::describe::counted;
use search::explore::SeedOutcome;

use super::arguments::ExploreArgs;
use super::summary::{FailingSeeds, Summary, TriagedSeed};
use crate::command::run::report::cause_words;
use crate::output_args::OutputForm;
use terminal::Console;
use terminal::console::Tone;

/// How many failing seeds are told in full.
const TOLD: usize = 10;

/// Prints the failing seeds and the sum of all.
pub(super) fn print(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
) -> io::Result<()> {
    for outcome in summary.failures.iter().take(TOLD) {
        failure(console, args, outcome)?;
    }
    let more: Vec<String> = summary
        .failures
        .iter()
        .skip(TOLD)
        .map(|one| one.outcome.seed.to_string())
        .collect();
    if !more.is_empty() {
        writeln!(console.out, "… and of seeds {}\n", more.join(" "))?;
    }
    if args.seeds.count() == 1
        && let Some(outcome) = &summary.last
    {
        one(console, outcome)?;
    }
    sum(console, args, summary)
}

/// Prints a line at once, while seeds still run: on standard output, unless that is for a JSON document.
pub(super) fn at_once(console: &mut Console, args: &ExploreArgs, line: &str) -> io::Result<()> {
    let stream: &mut dyn io::Write = match args.output.form() {
        OutputForm::Text => console.out,
        OutputForm::Json => console.err,
    };
    writeln!(stream, "{line}")?;
    stream.flush()
}

/// The line for a failure that no earlier seed had.
pub(super) fn found(first: &FailingSeeds) -> String {
    let (seed, cause) = (first.earliest.seed, cause_words(&first.bugs));
    format!("found with seed {seed} ({cause}): {}", first.violation)
}

fn failure(console: &mut Console, args: &ExploreArgs, seed: &TriagedSeed) -> io::Result<()> {
    let outcome = &seed.outcome;
    let bad = console.paint(Tone::Bad, &format!("seed {}", outcome.seed));
    for (violation, bugs) in seed.violations() {
        writeln!(console.out, "{bad}: {violation}")?;
        let context = format!("  at {}: {}", violation.at, violation.sentence);
        writeln!(console.out, "{}", console.paint(Tone::Faint, &context))?;
        writeln!(console.out, "  {}", cause_words(bugs))?;
    }
    writeln!(console.out, "  drawn: {}", outcome.drawn)?;
    writeln!(console.out, "  hash {:016x}", outcome.hash)?;
    writeln!(
        console.out,
        "  again: {}\n",
        args.again(&args.releases(), &args.selection(), outcome.seed)
    )
}

/// What happened in a single seed.
fn one(console: &mut Console, outcome: &SeedOutcome) -> io::Result<()> {
    writeln!(console.out, "seed {}: {}", outcome.seed, outcome.drawn)?;
    for command in &outcome.script {
        writeln!(console.out, "  {command}")?;
    }
    if let Some(took) = outcome.recovered_in {
        writeln!(console.out, "  works again {took} after the last fault")?;
    }
    writeln!(console.out)
}

fn sum(console: &mut Console, args: &ExploreArgs, summary: &Summary) -> io::Result<()> {
    let failed = summary.failed;
    let verdict = if summary.ran == 0 {
        "nothing was checked".to_owned()
    } else if failed == 0 && args.new_only {
        console.paint(Tone::Good, "no new failure")
    } else if failed == 0 {
        console.paint(Tone::Good, "all held")
    } else {
        let counts = summary.by_invariant.iter();
        let counts: Vec<String> = counts.map(|(id, count)| format!("{id}: {count}")).collect();
        let text = format!(
            "{failed} failed ({}), {} of them in a new way",
            counts.join(", "),
            summary.new
        );
        console.paint(Tone::Bad, &text)
    };
    let ran = counted(summary.ran, "seed");
    let seeds = match summary.is_interrupted() {
        false => ran,
        true if args.seeds.are_without_end() => format!("{ran}, then interrupted"),
        true => {
            let all = counted(args.seeds.count(), "seed");
            format!("{} of {all}, then interrupted", summary.ran)
        }
    };
    let (profile, releases) = (&args.profile, args.releases());
    writeln!(console.out, "{profile}, {releases}: {seeds}: {verdict}")?;
    if profile.leaves_contract() {
        writeln!(
            console.out,
            "outside of the fault contract, so only safety was judged"
        )?;
    }
    if args.counting.until_saturated {
        writeln!(console.out, "{}", summary.coverage.saturation())?;
    }
    writeln!(
        console.out,
        "{}, {}, {}, {}, hash {:016x}",
        counted(summary.events, "event"),
        counted(summary.messages, "message"),
        counted(summary.faults, "fault"),
        counted(summary.simulated_us / 1_000_000, "simulated second"),
        summary.hash()
    )?;
    if let Some((took, seed)) = summary.slowest {
        writeln!(console.out, "the slowest recovery took {took}: seed {seed}")?;
    }
    Ok(())
}
