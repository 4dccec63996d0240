//! Renders a [`Summary`] as text of a limited width.

mod table;
#[cfg(test)]
mod tests;
mod wrap;

use std::sync::OnceLock;

use annotate_snippets::{AnnotationKind, Group, Level, Renderer};
use determinism::escape_unprintable;
use output::{Block, GLUE, Snippet, Summary, Tone};

use self::wrap::{width_of, wrap};
use crate::Style;

/// The width of output that does not go to a terminal. Paragraphs are no wider in a terminal either, since long lines are hard to read.
pub const PIPE_WIDTH: usize = 100;
const MIN_WIDTH: usize = 40;
const INDENT: usize = 2;

static TERMINAL_WIDTH: OnceLock<usize> = OnceLock::new();

/// Makes all later output fit the terminal, if standard output is one. Only a program's `main` calls this, so that the output of
/// the library does not depend on where its caller runs.
pub fn fit_to_terminal() {
    if let Some((width, _)) = terminal_size::terminal_size_of(std::io::stdout()) {
        TERMINAL_WIDTH.get_or_init(|| usize::from(width.0));
    }
}

/// Whether [`Block::Details`] are printed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Detail {
    /// One last line names them.
    #[default]
    Brief,
    Verbose,
}

impl Detail {
    /// The level for the value of `--verbose`.
    pub fn verbose_if(is_verbose: bool) -> Self {
        if is_verbose {
            Detail::Verbose
        } else {
            Detail::Brief
        }
    }
}

/// How blocks become text.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Layout {
    style: Style,
    width: usize,
    detail: Detail,
}

impl Layout {
    /// The layout for this process's output.
    pub fn new(style: Style) -> Self {
        let width = TERMINAL_WIDTH.get().copied().unwrap_or(PIPE_WIDTH);
        Layout {
            style,
            width: width.max(MIN_WIDTH),
            detail: Detail::Brief,
        }
    }

    /// The same layout, with another level of detail.
    #[must_use]
    pub fn with_detail(self, detail: Detail) -> Self {
        Layout { detail, ..self }
    }

    /// The number of columns that a line can have.
    pub fn width(self) -> usize {
        self.width
    }

    /// The text of a summary, with a final newline.
    pub fn summary(self, summary: &Summary) -> String {
        let mut lines = self.headline(summary, 0);
        self.body(&summary.blocks, 0, &mut lines);
        self.finish(&summary.blocks, lines)
    }

    /// The text of blocks without a headline.
    pub fn blocks(self, blocks: &[Block]) -> String {
        let mut lines = Vec::new();
        self.body(blocks, 0, &mut lines);
        self.finish(blocks, lines)
    }

    fn finish(self, blocks: &[Block], mut lines: Vec<String>) -> String {
        let mut omitted = Vec::new();
        if self.detail == Detail::Brief {
            details_in(blocks, &mut omitted);
        }
        if !omitted.is_empty() {
            let last = blocks.iter().rfind(|block| self.is_shown(block));
            if last.is_some_and(stands_apart) {
                lines.push(String::new());
            }
            let text = format!("--verbose adds: {}", omitted.join("; "));
            lines.extend(self.paragraph(Some(Tone::Faint), &text, 0));
        }
        let lines = lines.iter().map(|line| line.replace(GLUE, " ") + "\n");
        lines.collect()
    }

    fn is_shown(self, block: &Block) -> bool {
        self.detail == Detail::Verbose || !matches!(block, Block::Details(_))
    }

    fn body(self, blocks: &[Block], indent: usize, lines: &mut Vec<String>) {
        let blocks: Vec<&Block> = blocks.iter().filter(|block| self.is_shown(block)).collect();
        let mut previous = None;
        for group in blocks.chunk_by(|a, b| label_of(a).and(label_of(b)).is_some()) {
            // Blank lines separate only the outermost parts, so that a problem reads as one piece.
            let is_apart = stands_apart(group[0]) || previous.is_some_and(stands_apart);
            if indent == 0 && is_apart && !lines.is_empty() {
                lines.push(String::new());
            }
            let labels = group.iter().filter_map(|block| label_of(block));
            let label_width = labels.map(width_of).max().unwrap_or(0);
            for block in group {
                self.block(block, indent, label_width, lines);
            }
            previous = Some(group[0]);
        }
    }

    fn block(self, block: &Block, indent: usize, label_width: usize, lines: &mut Vec<String>) {
        let indented = |line: &str| format!("{:indent$}{line}", "").trim_end().to_owned();
        let labelled = |label: &str| match label_width {
            0 => " ".repeat(indent),
            _ => format!("{:indent$}{:label_width$}  ", "", escape_unprintable(label)),
        };
        match block {
            Block::Text(tone, text) => lines.extend(self.paragraph(*tone, text, indent)),
            Block::Step(label, text) => {
                let start = labelled(label);
                lines.extend(wrap(text, self.text_width(), &start, width_of(&start)));
            }
            Block::Command(label, command) => {
                // With escapes, the command would name another file.
                let is_printable = escape_unprintable(command) == *command;
                let omitted = "# left out, because a name in it has a control character";
                lines.push(labelled(label) + if is_printable { command } else { omitted });
            }
            Block::Table(table) => match table::lines(table, self.width - indent, self.style) {
                Some(rows) => lines.extend(rows.iter().map(|row| indented(row))),
                None => self.body(&table::as_sections(table), indent, lines),
            },
            Block::Lines(verbatim) => lines.extend(
                verbatim
                    .iter()
                    .map(|(tone, line)| indented(&self.paint(*tone, &escape_unprintable(line)))),
            ),
            Block::Snippet(snippet) => {
                lines.extend(self.snippet(snippet, indent).lines().map(indented));
            }
            Block::Nested(summary) | Block::Details(summary) => {
                lines.extend(self.headline(summary, indent));
                self.body(&summary.blocks, indent + INDENT, lines);
            }
        }
    }

    fn headline(self, summary: &Summary, indent: usize) -> Vec<String> {
        if summary.label.is_empty() {
            return self.paragraph(Some(summary.tone), &summary.headline, indent);
        }
        let label = self
            .style
            .paint(summary.tone, &escape_unprintable(&summary.label));
        let start = format!("{:indent$}{label}: ", "");
        wrap(
            &summary.headline,
            self.text_width(),
            &start,
            indent + INDENT,
        )
    }

    fn paragraph(self, tone: Option<Tone>, text: &str, indent: usize) -> Vec<String> {
        let lines = wrap(text, self.text_width(), &" ".repeat(indent), indent);
        lines.iter().map(|line| self.paint(tone, line)).collect()
    }

    fn snippet(self, snippet: &Snippet, indent: usize) -> String {
        let source = annotate_snippets::Snippet::source(&snippet.text)
            .line_start(snippet.line)
            .path(escape_unprintable(&snippet.file))
            .annotation(AnnotationKind::Primary.span(snippet.span.clone()));
        let renderer = match self.style {
            Style::Plain => Renderer::plain(),
            Style::Colour => Renderer::styled(),
        };
        let group = Group::with_level(Level::ERROR).element(source);
        renderer.term_width(self.width - indent).render(&[group])
    }

    fn text_width(self) -> usize {
        self.width.min(PIPE_WIDTH)
    }

    fn paint(self, tone: Option<Tone>, text: &str) -> String {
        tone.map_or_else(|| text.to_owned(), |tone| self.style.paint(tone, text))
    }
}

fn label_of(block: &Block) -> Option<&str> {
    match block {
        Block::Step(label, _) | Block::Command(label, _) => Some(label),
        _ => None,
    }
}

fn stands_apart(block: &Block) -> bool {
    matches!(
        block,
        Block::Table(_) | Block::Nested(_) | Block::Details(_)
    )
}

/// Collects the distinct headings of the details.
fn details_in<'a>(blocks: &'a [Block], headings: &mut Vec<&'a str>) {
    for block in blocks {
        match block {
            Block::Nested(summary) => details_in(&summary.blocks, headings),
            Block::Details(section) if !headings.contains(&section.headline.as_str()) => {
                headings.push(&section.headline);
            }
            _ => {}
        }
    }
}
