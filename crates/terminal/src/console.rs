//! The output streams, and the style of the output.

use std::io::{self, Write};

pub use output::Tone;
use output::{Block, Summary};

pub use crate::style::Style;
use crate::{Detail, Layout};

/// The two output streams: results go to `out`, and progress and errors to `err`.
pub struct Console<'a> {
    pub out: &'a mut dyn Write,
    pub err: &'a mut dyn Write,
    /// The style for `out`.
    pub style: Style,
    /// The command-line arguments as the user typed them, including the program name. Empty if there is no command line.
    pub typed: Vec<String>,
    /// The errors that have been printed, which the other forms of the verdict repeat.
    #[doc(hidden)]
    pub errors: Vec<Summary>,
}

impl<'a> Console<'a> {
    /// Makes a console from two writers.
    pub fn new(out: &'a mut dyn Write, err: &'a mut dyn Write, style: Style) -> Self {
        Console {
            out,
            err,
            style,
            typed: Vec::new(),
            errors: Vec::new(),
        }
    }

    /// Wraps `text` in the ANSI escape codes for `tone`. With [`Style::Plain`], returns it unchanged.
    pub fn paint(&self, tone: Tone, text: &str) -> String {
        self.style.paint(tone, text)
    }

    /// Prints the answer of a command.
    pub fn print(&mut self, summary: &Summary, detail: Detail) -> io::Result<()> {
        let layout = Layout::new(self.style).with_detail(detail);
        self.out.write_all(layout.summary(summary).as_bytes())
    }

    /// Prints a summary to standard error, for a command whose standard output has other content.
    pub fn print_aside(&mut self, summary: &Summary, detail: Detail) -> io::Result<()> {
        let layout = Layout::new(Style::Plain).with_detail(detail);
        self.err.write_all(layout.summary(summary).as_bytes())
    }

    /// Prints an error in the usage or the input to standard error.
    pub fn print_error(&mut self, error: Summary) -> io::Result<()> {
        let text = Layout::new(self.style).summary(&error);
        self.errors.push(error);
        self.err.write_all(text.as_bytes())
    }

    /// Prints blocks that have no headline, such as a listing.
    pub fn print_blocks(&mut self, blocks: &[Block]) -> io::Result<()> {
        let text = Layout::new(self.style).blocks(blocks);
        self.out.write_all(text.as_bytes())
    }

    /// Prints a paragraph to standard error, such as a note about the options.
    pub fn notify(&mut self, text: &str) -> io::Result<()> {
        let text = Layout::new(Style::Plain).blocks(&[Block::text(text)]);
        self.err.write_all(text.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;

    use super::*;

    #[test]
    fn colour_needs_a_terminal_without_no_color() {
        assert_eq!(Style::detect(true, None), Style::Colour);
        assert_eq!(Style::detect(true, Some(OsStr::new(""))), Style::Colour);
        assert_eq!(Style::detect(true, Some(OsStr::new("1"))), Style::Plain);
        assert_eq!(Style::detect(false, None), Style::Plain);
    }

    #[test]
    fn paint_adds_escape_codes_only_in_the_colour_style() {
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let console = Console::new(&mut out, &mut err, Style::Plain);
        assert_eq!(console.paint(Tone::Bad, "ended"), "ended");
        let console = Console::new(&mut out, &mut err, Style::Colour);
        assert_eq!(
            console.paint(Tone::Bad, "ended"),
            "\u{1b}[31mended\u{1b}[0m"
        );
    }
}
