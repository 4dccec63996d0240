//! The errors in the usage or the input, as `--json` and `--junit` show them.

use output::{Block, GLUE, Summary};
use serde::Serialize;
use terminal::{Exit, Layout, Style};

use super::junit::Case;

#[derive(Default, Serialize)]
pub(super) struct ErrorDocument {
    message: String,
    /// The file or the option, with the position in it if that is known.
    at: Option<String>,
    /// The position in a scenario, counted from 1.
    #[serde(flatten)]
    position: Option<Position>,
    /// All that standard error has about it.
    text: String,
}

#[derive(Serialize)]
struct Position {
    file: String,
    line: usize,
    column: usize,
}

impl ErrorDocument {
    pub(super) fn of(error: &Summary) -> Self {
        let mut document = ErrorDocument {
            message: error.headline.replace(GLUE, " "),
            text: Layout::new(Style::Plain).summary(error),
            ..ErrorDocument::default()
        };
        match error.blocks.first() {
            Some(Block::Command(_, location)) => document.at = Some(location.clone()),
            Some(Block::Snippet(snippet)) => {
                let (file, line) = (snippet.file.clone(), snippet.line);
                let column = snippet.text[..snippet.span.start].chars().count() + 1;
                document.at = Some(format!("{file}:{line}:{column}"));
                document.position = Some(Position { file, line, column });
            }
            _ => {}
        }
        document
    }
}

/// A scenario that cannot run has the name that its test case would have had.
pub(super) fn test_case(error: &Summary) -> Case {
    let document = ErrorDocument::of(error);
    let name = document.position.map(|position| position.file);
    Case {
        name: name
            .or(document.at)
            .unwrap_or_else(|| "the command".to_owned()),
        exit: Some(Exit::BadInput),
        summary: error.clone(),
    }
}
