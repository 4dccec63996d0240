//! Prints the lines of a scenario that have failed, or whose output differs.

use engine::describe::{counted, escape_unprintable};
use engine::playback::Mismatch;
use files::problems::render;
use scenario::LineColumn;
use terminal::console::Tone;
use terminal::{CommandError, Console};

use super::report::RunReport;
use crate::output::{print_line, strings};

/// Prints the failed lines up to the first refused `format`. A node without its files makes most later lines fail too.
pub(super) fn print_failed_lines(
    console: &mut Console,
    report: &RunReport,
    name: &str,
    text: &str,
) -> std::io::Result<()> {
    let failures = &report.outcome.failures;
    let ineffective = report.outcome.ineffective.iter();
    let formats = ineffective.filter(|command| command.is_refused_format());
    let last = formats
        .map(|command| command.problem.span.start)
        .find(|start| failures.iter().any(|failure| failure.span.start == *start));
    let (later, printed): (Vec<_>, Vec<_>) = failures
        .iter()
        .partition(|failure| last.is_some_and(|last| failure.span.start > last));
    for failure in printed {
        let failure = render(name, text, failure, console.style);
        write!(console.out, "{failure}")?;
    }
    if !later.is_empty() {
        let count = counted(later.len() as u64, "failure");
        writeln!(
            console.out,
            "{name}: and {count} after that `format`, which --json lists"
        )?;
    }
    Ok(())
}

pub(super) fn print_diff(
    console: &mut Console,
    name: &str,
    text: &str,
    mismatch: &Mismatch,
) -> Result<(), CommandError> {
    let LineColumn { line, .. } = LineColumn::from_offset(text, mismatch.span.start);
    let command = escape_unprintable(&text[mismatch.span.clone()]);
    let message = if mismatch.expected.is_empty() {
        "printed lines that are not in the scenario"
    } else {
        "did not print the lines that are in the scenario"
    };
    writeln!(console.out, "{name}:{line}: `{command}` {message}")?;
    let escape = |lines: &[String]| strings(lines.iter().map(|line| escape_unprintable(line)));
    let (expected, printed) = (&escape(&mismatch.expected), &escape(&mismatch.printed));
    let head = expected
        .iter()
        .zip(printed)
        .take_while(|(line, other)| line == other)
        .count();
    let rest = (expected.len() - head).min(printed.len() - head);
    let tail = expected.iter().rev().zip(printed.iter().rev()).take(rest);
    let tail = tail.take_while(|(line, other)| line == other).count();
    for line in &expected[..head] {
        writeln!(console.out, "    {line}")?;
    }
    for (tone, sign, lines) in [(Tone::Bad, '-', expected), (Tone::Good, '+', printed)] {
        for line in &lines[head..lines.len() - tail] {
            print_line(console, tone, &format!("  {sign} {line}"))?;
        }
    }
    for line in &expected[expected.len() - tail..] {
        writeln!(console.out, "    {line}")?;
    }
    Ok(())
}
