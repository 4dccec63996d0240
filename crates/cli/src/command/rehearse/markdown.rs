//! Renders a summary as Markdown. Its details are folded.

use summary::{Block, Cell, GLUE, Summary, Tone};

use crate::output::join;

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
        Block::Step(label, text) | Block::Command(label, text) => {
            format!("* {}: {}\n", escape(label), escape(text))
        }
        Block::Table(table) => {
            let rows = table
                .rows
                .iter()
                .map(|row| join(row.iter().map(cell), " | "));
            let (headings, rule) = (
                table.headings.join(" | "),
                "---|".repeat(table.headings.len()),
            );
            let rows = join(rows.map(|row| format!("| {row} |\n")), "");
            format!("\n| {headings} |\n|{rule}\n{rows}\n")
        }
        Block::Nested(part) => format!("\n**{}**\n\n{}", headline(part), blocks(&part.blocks)),
        Block::Details(part) => format!(
            "\n<details><summary>{}</summary>\n\n{}\n</details>\n\n",
            headline(part),
            blocks(&part.blocks)
        ),
        _ => String::new(),
    };
    all.iter().map(render).collect()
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
