//! The answer of a command, as a headline and a few kinds of [`Block`]. `terminal` renders it as text, and `viewer` as HTML.
//!
//! The answer comes first, in Kafka's terms. The problems follow, the most severe first, and each says what happened, how bad that
//! is, and what to do. All text is plain: the renderers wrap and escape it. It must hold no secrets.
//!
//! ```
//! use output::{Block, Summary, Tone};
//!
//! let problem = Summary::new(Tone::Bad, "loss", "the SCRAM user alice is missing")
//!     .with(Block::step("workaround", "Format with the release that will start the node."));
//! let summary = Summary::new(Tone::Bad, "failed", "1 of 3 scenarios").with(problem);
//! assert_eq!(summary.blocks.len(), 1);
//! ```

mod block;
mod mapped_slice;
mod table;

pub use block::{Block, Snippet};
pub use mapped_slice::MappedSlice;
pub use table::{Cell, Table};

/// The meaning of a piece of text. The renderer decides how it looks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// A heading or an important name.
    Strong,
    /// Success, or an active controller.
    Good,
    /// A failure, or a process that exited.
    Bad,
    /// Something that the user should check.
    Warning,
    /// Additional information that the reader can skip.
    Faint,
}

/// A headline and the blocks below it. A problem or a section is a summary within a summary.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Summary {
    pub tone: Tone,
    /// The status in a word or two, such as `known bug`; empty for a plain heading.
    pub label: String,
    pub headline: String,
    pub blocks: Vec<Block>,
    /// The index of the run that the headline opens in a report.
    pub run: Option<usize>,
}

impl Summary {
    /// A summary that reads `label: headline`.
    pub fn new(tone: Tone, label: impl Into<String>, headline: impl Into<String>) -> Self {
        Summary {
            tone,
            label: label.into(),
            headline: headline.into(),
            blocks: Vec::new(),
            run: None,
        }
    }

    /// A heading without a status. Within a summary, it is left out unless it has a block.
    pub fn section(heading: impl Into<String>) -> Self {
        Summary::new(Tone::Strong, "", heading)
    }

    /// Appends a block, unless it is empty.
    pub fn push(&mut self, block: impl Into<Block>) {
        let block = block.into();
        if !block.is_empty() {
            self.blocks.push(block);
        }
    }

    /// Like [`Self::push`], for a chain of calls.
    #[must_use]
    pub fn with(mut self, block: impl Into<Block>) -> Self {
        self.push(block);
        self
    }

    /// Like [`Self::with`], for several blocks.
    #[must_use]
    pub fn with_all(mut self, blocks: impl IntoIterator<Item: Into<Block>>) -> Self {
        self.extend(blocks);
        self
    }
}

impl<B: Into<Block>> Extend<B> for Summary {
    fn extend<T: IntoIterator<Item = B>>(&mut self, blocks: T) {
        blocks.into_iter().for_each(|block| self.push(block));
    }
}

/// A space at which no line is broken. It is a Unicode noncharacter, so a user's own non-breaking spaces stay what they are.
pub const GLUE: char = '\u{fdd0}';

/// Keeps a path or a name with spaces on one line. Text between backticks is kept whole anyway.
pub fn whole(text: impl AsRef<str>) -> String {
    text.as_ref().replace(' ', GLUE.encode_utf8(&mut [0; 4]))
}
