//! The summary of a rehearsal as terminal text.

use std::io;

use terminal::Console;
use terminal::console::Tone;

use super::summary::{Summary, SummaryLine};

pub(super) fn print(console: &mut Console, summary: &Summary) -> io::Result<()> {
    print_indented(console, "", &summary.headline)?;
    for detail in &summary.details {
        print_indented(console, "  ", detail)?;
    }
    for unchecked in &summary.not_checked {
        let label = console.paint(Tone::Warning, "not checked");
        writeln!(console.out, "  {label}: {unchecked}")?;
    }
    for (number, phase) in (1..).zip(&summary.phases) {
        let title = console.paint(Tone::Strong, &phase.title);
        let active = if phase.failure.is_some() {
            console.paint(Tone::Bad, &phase.active_controller)
        } else {
            phase.active_controller.clone()
        };
        if let Some(implied) = &phase.implied_roll {
            let implied = console.paint(Tone::Strong, implied);
            writeln!(console.out, "{number}a. {implied}")?;
        }
        let suffix = if phase.implied_roll.is_some() {
            "b"
        } else {
            ""
        };
        writeln!(console.out, "{number}{suffix}. {title}: {active}")?;
        for line in &phase.lines {
            print_indented(console, "   ", line)?;
        }
    }
    for outcome in &summary.outcomes {
        writeln!(console.out, "{outcome}")?;
    }
    for advice in &summary.advice {
        let label = console.paint(Tone::Strong, "what to do");
        writeln!(console.out, "{label}: {advice}")?;
    }
    Ok(())
}

pub(in crate::command) fn print_indented(
    console: &mut Console,
    indent: &str,
    line: &SummaryLine,
) -> io::Result<()> {
    let text = console.paint(line.tone, &line.text);
    writeln!(console.out, "{indent}{text}")
}
