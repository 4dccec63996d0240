//! Whether the output has colours.

use std::ffi::OsStr;

use output::Tone;

/// Whether escape codes can be printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    Plain,
    Colour,
}

impl Style {
    /// Returns `Colour` for a terminal, unless `no_color`, the value of `NO_COLOR`, is set and not empty.
    pub fn detect(is_terminal: bool, no_color: Option<&OsStr>) -> Self {
        if is_terminal && no_color.is_none_or(OsStr::is_empty) {
            Style::Colour
        } else {
            Style::Plain
        }
    }

    pub(crate) fn paint(self, tone: Tone, text: &str) -> String {
        let code = match (self, tone) {
            (Style::Plain, _) => return text.to_owned(),
            (Style::Colour, Tone::Strong) => "1",
            (Style::Colour, Tone::Good) => "32",
            (Style::Colour, Tone::Bad) => "31",
            (Style::Colour, Tone::Warning) => "33",
            (Style::Colour, Tone::Faint) => "2",
        };
        format!("\u{1b}[{code}m{text}\u{1b}[0m")
    }
}
