//! Renders a summary as Markdown. Its details are folded.

use itertools::join;
use output::{Block, Cell, GLUE, Summary, Tone};

pub(super) fn render(summary: &Summary) -> String {
    format!("### {}\n\n{}", headline(summary), blocks(&summary.blocks))
}

fn headline(summary: &Summary) -> String {
    match summary.label.as_str() {
        "" => escape(&summary.headline),
        label => escape(&format!("{label}: {}", summary.headline)),
    }
}

fn blocks(all: &[Block]) -> String {
    let cell = |cell: &Cell| match cell.tone {
        Some(Tone::Bad) => format!("**{}**", escape(&cell.text)),
        _ => escape(&cell.text),
    };
    let render = |block: &Block| match block {
        Block::Text(_, text) => format!("* {}\n", escape(text)),
        Block::Step(label, text) if label.is_empty() => format!("* {}\n", escape(text)),
        Block::Step(label, text) | Block::Command(label, text) => {
            format!(
                "* {}: {}\n",
                escape(label.trim_end_matches(':')),
                escape(text)
            )
        }
        Block::Table(table) => {
            let rows = table
                .rows
                .iter()
                .map(|row| join(row.iter().map(cell), " | "));
            // Markdown has no table without a row of headings.
            let width = table.rows.iter().map(Vec::len).max().unwrap_or(0);
            let heading = |at| escape(table.headings.get(at).map_or("", String::as_str));
            let (headings, rule) = (join((0..width).map(heading), " | "), "---|".repeat(width));
            let rows = join(rows.map(|row| format!("| {row} |\n")), "");
            format!("\n| {headings} |\n|{rule}\n{rows}\n")
        }
        Block::Nested(part) => format!("\n**{}**\n\n{}", headline(part), blocks(&part.blocks)),
        Block::Details(part) => format!(
            "\n<details><summary>{}</summary>\n\n{}\n</details>\n\n",
            headline(part),
            blocks(&part.blocks)
        ),
        Block::Lines(lines) => code(lines.iter().map(|(_, line)| line.as_str())),
        Block::Snippet(snippet) => {
            let place = escape(&format!("{}:{}", snippet.file, snippet.line));
            format!("* {place}\n{}", code(snippet.text.lines()))
        }
    };
    all.iter().map(render).collect()
}

/// A code block, whose fence is longer than any backticks in it.
fn code<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    let text = join(lines.map(engine::describe::escape_unprintable), "\n");
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    format!("\n{fence}\n{text}\n{fence}\n\n")
}

fn escape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in engine::describe::escape_unprintable(&text.replace(GLUE, " ")).chars() {
        if r"|*_`<>[]\#&~".contains(c) {
            out.push('\\');
        }
        out.push(c);
    }
    out
}
