//! Wraps standard output and standard error to escape control characters from external input and to tolerate closed pipes.
//!
//! Commands write to both streams without checking that they are still open. If the reader has closed a stream, the guard
//! ignores all further output, so that the command can finish with its normal exit status.

use std::io::{self, Write};

use determinism::{needs_escape, push_escape};

use crate::Style;

/// The kind of output stream, which determines how write errors are handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    /// Standard output: it is not an error if the reader closes the stream, but a full disk is an error.
    Results,
    /// Standard error: all write errors are ignored.
    Diagnostics,
}

/// A writer that escapes control characters and tolerates a closed pipe.
pub struct Guard<'a> {
    inner: &'a mut dyn Write,
    stream: Stream,
    style: Style,
    is_closed: bool,
    is_used: bool,
    /// The buffered start of an incomplete UTF-8 character or colour sequence.
    pending: Vec<u8>,
}

const MAX_COLOUR_SEQUENCE_LEN: usize = 24;

impl<'a> Guard<'a> {
    /// Adds a guard to a stream. `style` determines whether colours are allowed.
    pub fn new(inner: &'a mut dyn Write, stream: Stream, style: Style) -> Self {
        Guard {
            inner,
            stream,
            style,
            is_closed: false,
            is_used: false,
            pending: Vec::new(),
        }
    }

    /// Whether anything has been written.
    pub fn is_used(&self) -> bool {
        self.is_used
    }

    fn forward(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.is_closed || bytes.is_empty() {
            return Ok(());
        }
        let result = self.inner.write_all(bytes);
        self.suppress_tolerated_error(result)
    }

    /// Marks the stream as closed, and returns `Ok`, if `result` is an error that this kind of [`Stream`] tolerates.
    fn suppress_tolerated_error(&mut self, result: io::Result<()>) -> io::Result<()> {
        match result {
            Err(error)
                if self.stream == Stream::Diagnostics
                    || error.kind() == io::ErrorKind::BrokenPipe =>
            {
                self.is_closed = true;
                Ok(())
            }
            result => result,
        }
    }

    /// The length of the next character or colour sequence, and its escaped text if needed. `None` if more bytes are required.
    fn next_token(&self, bytes: &[u8]) -> Option<(usize, Option<String>)> {
        if bytes[0] == 0x1b && self.style == Style::Colour {
            match match_colour(bytes) {
                ColourMatch::Complete(length) => return Some((length, None)),
                ColourMatch::Prefix => return None,
                ColourMatch::None => {}
            }
        }
        let length = match bytes[0] {
            0xc2..=0xdf => 2,
            0xe0..=0xef => 3,
            0xf0..=0xf4 => 4,
            _ => 1,
        };
        if bytes.len() < length {
            return None;
        }
        let character = std::str::from_utf8(&bytes[..length]).ok();
        let character = character.and_then(|text| text.chars().next());
        let Some(character) = character else {
            // Invalid UTF-8 becomes the replacement character.
            return Some((1, Some(String::from("\u{fffd}"))));
        };
        if !needs_escape(character) || matches!(character, '\n' | '\t') {
            return Some((length, None));
        }
        let mut escaped = String::new();
        push_escape(&mut escaped, character);
        Some((length, Some(escaped)))
    }
}

enum ColourMatch {
    Complete(usize),
    Prefix,
    None,
}

/// Matches an ANSI colour sequence (`ESC [`, digits and semicolons, `m`) at the start of `bytes`.
fn match_colour(bytes: &[u8]) -> ColourMatch {
    for (position, byte) in bytes.iter().enumerate().take(MAX_COLOUR_SEQUENCE_LEN) {
        match (position, byte) {
            (0, 0x1b) | (1, b'[') | (2.., b'0'..=b'9' | b';') => {}
            (2.., b'm') => return ColourMatch::Complete(position + 1),
            _ => return ColourMatch::None,
        }
    }
    if bytes.len() < MAX_COLOUR_SEQUENCE_LEN {
        ColourMatch::Prefix
    } else {
        ColourMatch::None
    }
}

impl Write for Guard<'_> {
    fn write(&mut self, buf: &[u8]) -> io::Result<usize> {
        self.is_used |= !buf.is_empty();
        let joined;
        let bytes = if self.pending.is_empty() {
            buf
        } else {
            joined = [std::mem::take(&mut self.pending).as_slice(), buf].concat();
            joined.as_slice()
        };
        let (mut written, mut position) = (0, 0);
        while position < bytes.len() {
            let is_plain = matches!(bytes[position], b' '..=b'~' | b'\n' | b'\t');
            if is_plain {
                position += 1;
                continue;
            }
            match self.next_token(&bytes[position..]) {
                Some((length, None)) => position += length,
                Some((length, Some(escape))) => {
                    self.forward(&bytes[written..position])?;
                    self.forward(escape.as_bytes())?;
                    position += length;
                    written = position;
                }
                None => break,
            }
        }
        self.forward(&bytes[written..position])?;
        self.pending = bytes[position..].to_vec();
        Ok(buf.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.is_closed {
            return Ok(());
        }
        let result = self.inner.flush();
        self.suppress_tolerated_error(result)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filtered(style: Style, parts: &[&[u8]]) -> String {
        let mut out = Vec::new();
        let mut guard = Guard::new(&mut out, Stream::Results, style);
        for part in parts {
            guard.write_all(part).unwrap();
        }
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(
            filtered(Style::Plain, &[b"a\x1b]0;title\x07b\rc\n\td"]),
            "a\\u001b]0;title\\u0007b\\u000dc\n\td"
        );
        assert_eq!(
            filtered(Style::Plain, &["\u{9b}31m ž 日 \u{202e}".as_bytes()]),
            "\\u009b31m ž 日 \\u202e"
        );
        assert_eq!(
            filtered(Style::Plain, &[b"\x1b[31mred\x1b[0m"]),
            "\\u001b[31mred\\u001b[0m"
        );
    }

    #[test]
    fn only_colour_sequences_pass_unescaped() {
        let text = "\u{1b}[1;31mred\u{1b}[0m";
        assert_eq!(filtered(Style::Colour, &[text.as_bytes()]), text);
        assert_eq!(
            filtered(Style::Colour, &[b"\x1b[2J\x1b]0;t\x07"]),
            "\\u001b[2J\\u001b]0;t\\u0007"
        );
    }

    #[test]
    fn output_does_not_depend_on_write_boundaries() {
        let text = "é\u{1b}[31m日\u{1b}[2J\u{9b}.";
        let whole = filtered(Style::Colour, &[text.as_bytes()]);
        let bytes: Vec<&[u8]> = text.as_bytes().chunks(1).collect();
        assert_eq!(filtered(Style::Colour, &bytes), whole);
        assert_eq!(whole, "é\u{1b}[31m日\\u001b[2J\\u009b.");
    }

    #[test]
    fn a_closed_pipe_is_not_an_error() {
        let (_, mut broken_pipe) = io::pipe().unwrap();
        let mut guard = Guard::new(&mut broken_pipe, Stream::Results, Style::Plain);
        assert!(guard.write_all(b"x").is_ok() && guard.flush().is_ok());
        assert!(guard.is_closed);
        let mut full_disk = io::Cursor::new([0; 0]);
        let mut guard = Guard::new(&mut full_disk, Stream::Results, Style::Plain);
        assert!(guard.write_all(b"x").is_err());
        let mut guard = Guard::new(&mut full_disk, Stream::Diagnostics, Style::Plain);
        assert!(guard.write_all(b"x").is_ok());
    }
}
