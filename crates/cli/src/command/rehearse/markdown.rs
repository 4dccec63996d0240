//! The summary for a pull request.

use std::io;

use terminal::Console;

use super::summary::Summary;

/// Prints a heading, a table of phases, and what follows from them.
pub(super) fn print(console: &mut Console, summary: &Summary) -> io::Result<()> {
    let out = &mut console.out;
    writeln!(out, "### {}\n", escaped(&summary.headline.text))?;
    for detail in &summary.details {
        writeln!(out, "* {}", escaped(&detail.text))?;
    }
    for what in &summary.not_checked {
        writeln!(out, "* not checked: {}", escaped(what))?;
    }
    writeln!(out, "\n| | step | controller | |\n|--:|---|---|---|")?;
    for (at, phase) in summary.phases.iter().enumerate() {
        let lines = phase.lines.iter().map(|line| escaped(&line.text));
        let lines = lines.collect::<Vec<_>>().join("<br>");
        let mark = if phase.failure.is_some() {
            "**failed**: "
        } else {
            ""
        };
        writeln!(
            out,
            "| {} | {} | {mark}{} | {lines} |",
            at + 1,
            escaped(&phase.full_title()),
            escaped(&phase.active)
        )?;
    }
    writeln!(out)?;
    for line in summary.outcomes.iter().chain(&summary.advice) {
        writeln!(out, "* {}", escaped(line.trim_start()))?;
    }
    Ok(())
}

/// Escapes the characters that are special in Markdown.
fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if r"|*_`<>[]\#&~".contains(c) {
            out.push('\\');
        }
        out.push(c);
    }
    out
}
