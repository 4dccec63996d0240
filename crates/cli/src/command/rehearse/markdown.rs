//! Prints the summary of a rehearsal as Markdown.

use std::io;

use terminal::Console;

use super::summary::Summary;

pub(super) fn print(console: &mut Console, summary: &Summary) -> io::Result<()> {
    let out = &mut console.out;
    writeln!(out, "### {}\n", escape(&summary.headline.text))?;
    for detail in &summary.details {
        writeln!(out, "* {}", escape(&detail.text))?;
    }
    for unchecked in &summary.not_checked {
        writeln!(out, "* not checked: {}", escape(unchecked))?;
    }
    writeln!(out, "\n| | step | controller | |\n|--:|---|---|---|")?;
    for (at, phase) in summary.phases.iter().enumerate() {
        let lines = phase.lines.iter().map(|line| escape(&line.text));
        let lines = lines.collect::<Vec<_>>().join("<br>");
        let prefix = if phase.failure.is_some() {
            "**failed**: "
        } else {
            ""
        };
        writeln!(
            out,
            "| {} | {} | {prefix}{} | {lines} |",
            at + 1,
            escape(&phase.full_title()),
            escape(&phase.active_controller)
        )?;
    }
    writeln!(out)?;
    for line in summary.outcomes.iter().chain(&summary.advice) {
        writeln!(out, "* {}", escape(line.trim_start()))?;
    }
    Ok(())
}

fn escape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if r"|*_`<>[]\#&~".contains(c) {
            out.push('\\');
        }
        out.push(c);
    }
    out
}
