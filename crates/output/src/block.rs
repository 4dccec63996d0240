//! The parts of a summary.

use std::ops::Range;

use crate::{Summary, Table, Tone};

/// One part of a [`Summary`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Block {
    /// A paragraph.
    Text(Option<Tone>, String),
    /// A label, such as `workaround` or `1.`, and a paragraph. The paragraphs of adjacent steps and commands are aligned.
    Step(String, String),
    /// A label and a command to paste, which is never wrapped.
    Command(String, String),
    Table(Table),
    /// Lines that are not wrapped, such as a script or a diff.
    Lines(Vec<(Option<Tone>, String)>),
    Snippet(Snippet),
    /// A problem or a section.
    Nested(Summary),
    /// A section that needs `--verbose` in a terminal, and a click in a report. Its heading is a short noun phrase, such as
    /// `14 less severe bugs`. A loss, a warning or a stopped safety check does not belong here.
    Details(Summary),
}

impl Block {
    /// A plain paragraph.
    pub fn text(text: impl Into<String>) -> Self {
        Block::Text(None, text.into())
    }

    /// A paragraph that the reader can skip.
    pub fn note(text: impl Into<String>) -> Self {
        Block::Text(Some(Tone::Faint), text.into())
    }

    /// A paragraph that begins with `warning:`.
    pub fn warning(text: impl AsRef<str>) -> Self {
        Block::Text(Some(Tone::Warning), format!("warning: {}", text.as_ref()))
    }

    /// A [`Block::Step`].
    pub fn step(label: impl Into<String>, text: impl Into<String>) -> Self {
        Block::Step(label.into(), text.into())
    }

    /// A [`Block::Command`].
    pub fn command(label: impl Into<String>, command: impl Into<String>) -> Self {
        Block::Command(label.into(), command.into())
    }

    /// [`Block::Lines`] without tones.
    pub fn lines(lines: impl IntoIterator<Item: Into<String>>) -> Self {
        Block::Lines(lines.into_iter().map(|line| (None, line.into())).collect())
    }

    /// [`Block::Details`] with this heading.
    pub fn details(
        heading: impl Into<String>,
        blocks: impl IntoIterator<Item: Into<Block>>,
    ) -> Self {
        Block::Details(Summary::section(heading).with_all(blocks))
    }

    pub(crate) fn is_empty(&self) -> bool {
        match self {
            Block::Table(table) => table.rows.is_empty(),
            Block::Lines(lines) => lines.is_empty(),
            Block::Nested(section) | Block::Details(section) => {
                section.label.is_empty() && section.blocks.is_empty()
            }
            _ => false,
        }
    }
}

impl From<Summary> for Block {
    fn from(summary: Summary) -> Self {
        Block::Nested(summary)
    }
}

impl From<Table> for Block {
    fn from(table: Table) -> Self {
        Block::Table(table)
    }
}

/// The lines of a file in which one place is marked.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Snippet {
    pub file: String,
    /// The number of the first line of `text`, counted from 1.
    pub line: usize,
    pub text: String,
    /// The marked bytes of `text`.
    pub span: Range<usize>,
}

impl Block {
    /// The lines of `text`, the content of `file`, that contain the bytes of `span`.
    pub fn snippet(file: impl Into<String>, text: &str, span: Range<usize>) -> Self {
        let [start, end] = [span.start, span.end].map(|at| text.floor_char_boundary(at));
        let first = text[..start].rfind('\n').map_or(0, |at| at + 1);
        let last = text[end..].find('\n').map_or(text.len(), |at| end + at + 1);
        Block::Snippet(Snippet {
            file: file.into(),
            line: text[..first].matches('\n').count() + 1,
            text: text[first..last].to_owned(),
            span: start - first..end - first,
        })
    }
}
