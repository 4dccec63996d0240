//! Breaks text into lines, between words and outside of backticks.

use determinism::escape_unprintable;
use output::whole;
use textwrap::{Options, WordSplitter};

pub(super) fn width_of(text: &str) -> usize {
    textwrap::core::display_width(&text.replace(output::GLUE, " "))
}

/// Escapes `text`, and glues the words between backticks, since they can be a command to paste.
pub(super) fn prepare(text: &str) -> String {
    let text = escape_unprintable(text);
    let parts: Vec<&str> = text.split('`').collect();
    let is_quoted = |index: usize| index % 2 == 1 && index + 1 < parts.len();
    let parts = parts.iter().enumerate().map(|(index, part)| {
        if is_quoted(index) {
            whole(part)
        } else {
            (*part).to_owned()
        }
    });
    parts.collect::<Vec<_>>().join("`")
}

/// The lines of `text`. The first begins with `start`, and the others with `indent` spaces. A word that is too long stays whole.
pub(super) fn wrap(text: &str, width: usize, start: &str, indent: usize) -> Vec<String> {
    // `textwrap` would count two columns for the glue. `prepare` has escaped all control characters, so one of them is free to use.
    let text = prepare(text).replace(output::GLUE, "\u{1}");
    let indent = " ".repeat(indent);
    let options = Options::new(width)
        .initial_indent(start)
        .subsequent_indent(&indent)
        .break_words(false)
        .word_splitter(WordSplitter::NoHyphenation);
    let lines = textwrap::wrap(&text, options);
    let lines = lines
        .iter()
        .map(|line| line.trim_end().replace('\u{1}', " "));
    lines.collect()
}
