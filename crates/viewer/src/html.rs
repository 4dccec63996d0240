//! Renders a [`Summary`] at the top of a report. The HTML is static, because CI systems and mail clients disable scripts.

use std::fmt::{self, Write};

use determinism::escape_unprintable;
use output::{Block, GLUE, Summary, Table, Tone};

/// The element `#result`.
pub(crate) fn result_section(summary: &Summary, is_of_only_run: bool) -> impl fmt::Display {
    fmt::from_fn(move |out| {
        let class = class(Some(summary.tone));
        let only_run = if is_of_only_run { " data-only-run" } else { "" };
        write!(
            out,
            r#"<section id="result"{class} aria-label="Result"{only_run}>"#
        )?;
        write_summary(out, summary, 1)?;
        out.write_str("</section>")
    })
}

fn write_summary(out: &mut impl Write, summary: &Summary, level: usize) -> fmt::Result {
    write!(out, "<h{level}>")?;
    if !summary.label.is_empty() {
        write!(out, "<strong>{}:</strong> ", escape_html(&summary.label))?;
    }
    write!(out, "{}</h{level}>", linked(&summary.headline, summary.run))?;
    write_blocks(out, &summary.blocks, level)
}

fn write_blocks(out: &mut impl Write, blocks: &[Block], level: usize) -> fmt::Result {
    let is_step = |block: &Block| matches!(block, Block::Step(..) | Block::Command(..));
    for group in blocks.chunk_by(|a, b| is_step(a) && is_step(b)) {
        let (open, close) = if is_step(&group[0]) {
            ("<dl>", "</dl>")
        } else {
            ("", "")
        };
        out.write_str(open)?;
        group
            .iter()
            .try_for_each(|block| write_block(out, block, level))?;
        out.write_str(close)?;
    }
    Ok(())
}

fn write_block(out: &mut impl Write, block: &Block, level: usize) -> fmt::Result {
    match block {
        Block::Text(tone, text) => write!(out, "<p{}>{}</p>", class(*tone), inline(text)),
        Block::Step(label, text) => write!(
            out,
            "<dt>{}</dt><dd>{}</dd>",
            escape_html(label),
            inline(text)
        ),
        Block::Command(label, command) => {
            let [label, command] = [label, command].map(|text| escape_html(text));
            write!(out, "<dt>{label}</dt><dd><code>{command}</code></dd>")
        }
        Block::Table(table) => write_table(out, table),
        Block::Lines(lines) => {
            out.write_str("<pre>")?;
            for (tone, line) in lines {
                writeln!(out, "<span{}>{}</span>", class(*tone), escape_html(line))?;
            }
            out.write_str("</pre>")
        }
        Block::Snippet(snippet) => {
            let text: Vec<String> = snippet.text.lines().map(escape_html).collect();
            let file = escape_html(&snippet.file);
            write!(
                out,
                "<pre>{file}:{}  {}</pre>",
                snippet.line,
                text.join("\n")
            )
        }
        Block::Nested(summary) => {
            write!(out, "<article{}>", class(Some(summary.tone)))?;
            write_summary(out, summary, level + 1)?;
            out.write_str("</article>")
        }
        Block::Details(section) => {
            write!(
                out,
                "<details><summary>{}</summary>",
                escape_html(&section.headline)
            )?;
            write_blocks(out, &section.blocks, level)?;
            out.write_str("</details>")
        }
    }
}

fn write_table(out: &mut impl Write, table: &Table) -> fmt::Result {
    out.write_str("<table><tr>")?;
    for heading in &table.headings {
        let tag = if heading.is_empty() { "td" } else { "th" };
        write!(out, "<{tag}>{}</{tag}>", escape_html(heading))?;
    }
    for row in &table.rows {
        out.write_str("</tr><tr>")?;
        for cell in row {
            write!(
                out,
                "<td{}>{}</td>",
                class(cell.tone),
                linked(&cell.text, cell.run)
            )?;
        }
    }
    out.write_str("</tr></table>")
}

fn class(tone: Option<Tone>) -> &'static str {
    match tone {
        None => "",
        Some(Tone::Strong) => r#" class="strong""#,
        Some(Tone::Good) => r#" class="passed""#,
        Some(Tone::Bad) => r#" class="failed""#,
        Some(Tone::Warning) => r#" class="warning""#,
        Some(Tone::Faint) => r#" class="faint""#,
    }
}

fn linked(text: &str, run: Option<usize>) -> String {
    match run {
        Some(run) => format!(r##"<a href="#run={run}">{}</a>"##, inline(text)),
        None => inline(text),
    }
}

/// Escapes a paragraph, and marks the text between backticks as code.
fn inline(text: &str) -> String {
    let parts: Vec<String> = text.split('`').map(escape_html).collect();
    let pairs = parts[1..].chunks(2).map(|pair| match pair {
        [code, after] => format!("<code>{code}</code>{after}"),
        rest => format!("`{}", rest[0]),
    });
    std::iter::once(parts[0].clone()).chain(pairs).collect()
}

/// Escapes text for the content of an HTML element. The result is not safe in attributes.
pub(crate) fn escape_html(text: &str) -> String {
    let text = escape_unprintable(text).replace(GLUE, " ");
    text.replace('&', "&amp;").replace('<', "&lt;")
}

#[cfg(test)]
mod tests {
    use output::Cell;

    use super::*;

    #[test]
    fn every_text_is_escaped() {
        let name = "<b>&";
        let mut summary = Summary::new(Tone::Bad, name, name);
        summary.run = Some(0);
        summary.extend([
            Block::text(format!("`{name}` and ` {name}")),
            Block::step(name, name),
            Block::command(name, name),
            Block::snippet(name, name, 0..1),
            Block::details(name, [Block::lines([name])]),
            Table::new([name], [[Cell::from(name).opening(0)]]).into(),
            Summary::new(Tone::Warning, name, name).into(),
        ]);
        let html = result_section(&summary, false).to_string();
        assert!(!html.contains(name), "{html}");
        assert_eq!(html.matches("&lt;b>&amp;").count(), 16, "{html}");
    }
}
