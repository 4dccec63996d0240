//! The result of a search, as text or as a document.

use engine::describe::{counted, visible};
use search::exhaust::{Bounds, Searched};
use serde_json::{Value, json};
use terminal::console::Tone;
use terminal::{CommandError, Console};

use crate::command::run::report::RunReport;
use crate::output_args::OutputForm;

/// What ended a search before all its paths had run.
#[derive(Clone, Copy, Debug)]
pub(super) enum Limit {
    Time,
    Memory,
    Signal,
}

impl Limit {
    fn name(self) -> &'static str {
        ["time", "memory", "signal"][self as usize]
    }
}

pub(super) struct Outcome {
    pub(super) searched: Searched,
    /// All paths with at most so many faults have run and held.
    pub(super) complete_depth: Option<u32>,
    pub(super) limit: Option<Limit>,
}

fn known_bugs(report: Option<&RunReport>) -> &[&str] {
    let first =
        report.and_then(|report| report.known_bugs.get(report.outcome.violations.first()?.id));
    first.map_or(&[], Vec::as_slice)
}

fn bounds_text(bounds: Bounds) -> String {
    let counts = [
        (bounds.crashes, "crash", "crashes"),
        (bounds.power_losses, "power loss", "power losses"),
        (bounds.drops, "lost message", "lost messages"),
        (bounds.reorderings, "reordering", "reorderings"),
        (bounds.timeouts, "early timeout", "early timeouts"),
    ];
    let counts =
        counts.map(|(count, one, many)| format!("{count} {}", if count == 1 { one } else { many }));
    let window = Some(bounds.window)
        .filter(|window| window.as_micros() > 0)
        .map(|window| format!(", and for at least {}", window.with_unit()));
    format!(
        "{}; restarts after {}; until the cluster has settled{}",
        counts.join(", "),
        bounds.restart_after.with_unit(),
        window.unwrap_or_default()
    )
}

fn document(
    (name, bounds): (&str, Bounds),
    outcome: &Outcome,
    report: Option<&RunReport>,
) -> Value {
    let Searched {
        states,
        paths,
        pruned,
        counterexample,
        ..
    } = &outcome.searched;
    let lines = |commands: &[scenario::Command]| {
        commands.iter().map(ToString::to_string).collect::<Vec<_>>()
    };
    json!({
        "file": name,
        "result": match (counterexample, outcome.limit) {
            (Some(_), _) => "violation",
            (None, Some(_)) => "incomplete",
            (None, None) => "no-violation",
        },
        "bounds": {
            "crashes": bounds.crashes,
            "power_losses": bounds.power_losses,
            "drops": bounds.drops,
            "reorderings": bounds.reorderings,
            "timeouts": bounds.timeouts,
            "restart_after_us": bounds.restart_after.as_micros(),
            "window_us": bounds.window.as_micros(),
        },
        "states": states,
        "paths": paths,
        "pruned": pruned,
        "limit": outcome.limit.map(Limit::name),
        "complete_up_to_faults": outcome.complete_depth,
        "counterexample": counterexample.as_ref().map(|found| json!({
            "violation": files::json::violation(&found.violation),
            "known_bugs": known_bugs(report),
            "faults": lines(&found.deviations),
            "commands": lines(&found.commands),
        })),
    })
}

/// `report` is the run of the counterexample, and `again` the command that repeats it.
pub(super) fn print(
    console: &mut Console,
    form: OutputForm,
    (name, bounds): (&str, Bounds),
    outcome: &Outcome,
    report: Option<&RunReport>,
    again: Option<&str>,
) -> Result<(), CommandError> {
    if form == OutputForm::Json {
        return files::json::print(console, &document((name, bounds), outcome, report));
    }
    let Searched {
        states,
        paths,
        counterexample,
        ..
    } = &outcome.searched;
    let size = format!("{}, {}", counted(*states, "state"), counted(*paths, "path"));
    writeln!(
        console.out,
        "{}\nbounds: {}",
        console.paint(Tone::Strong, &visible(name)),
        bounds_text(bounds)
    )?;
    if let Some(found) = counterexample {
        let heading = format!(
            "a counterexample with {}, and none with fewer; {size}",
            counted(found.deviations.len() as u64, "fault")
        );
        writeln!(
            console.out,
            "{}\n{}",
            console.paint(Tone::Bad, &heading),
            visible(&found.violation.to_string())
        )?;
        let causes = known_bugs(report);
        writeln!(
            console.out,
            "{}",
            crate::command::run::report::cause_words(causes)
        )?;
        writeln!(
            console.out,
            "These commands at the end of the scenario repeat it:"
        )?;
        for command in &found.commands {
            writeln!(console.out, "  {command}")?;
        }
        again
            .iter()
            .try_for_each(|command| writeln!(console.out, "again: {command}"))?;
    } else if let Some(limit) = outcome.limit {
        let why = [
            "the time of --for is over",
            "the memory of --max-memory is used",
            "a signal came",
        ][limit as usize];
        let done = outcome.complete_depth.map(|depth| {
            format!(
                "; only the paths with at most {} have all held",
                counted(depth.into(), "fault")
            )
        });
        writeln!(
            console.out,
            "{}: {why} after {size}{}",
            console.paint(Tone::Bad, "incomplete"),
            done.unwrap_or_default()
        )?;
    } else {
        writeln!(
            console.out,
            "{}, {size}",
            console.paint(Tone::Good, "no violation within these bounds")
        )?;
    }
    Ok(())
}
