use std::io::{self, BufRead, Read as _};

/// An iterator over the lines of a command file. A line longer than `max_bytes` is skipped and yields [`ScheduleLine::TooLong`].
#[derive(Debug)]
pub struct ScheduleLines<R> {
    reader: R,
    max_bytes: usize,
}

impl<R: BufRead> ScheduleLines<R> {
    /// Reads lines of at most `max_bytes` bytes.
    pub fn new(reader: R, max_bytes: usize) -> Self {
        ScheduleLines { reader, max_bytes }
    }

    fn read_line(&mut self) -> io::Result<Option<ScheduleLine>> {
        let mut bytes = Vec::new();
        let max = self.max_bytes as u64 + 1;
        let count = (&mut self.reader).take(max).read_until(b'\n', &mut bytes)?;
        if count == 0 {
            return Ok(None);
        }
        let is_too_long = bytes.len() > self.max_bytes && bytes.last() != Some(&b'\n');
        if is_too_long {
            self.reader.skip_until(b'\n')?;
            return Ok(Some(ScheduleLine::TooLong));
        }
        bytes.pop_if(|byte| *byte == b'\n');
        let text = String::from_utf8_lossy(&bytes).into_owned();
        Ok(Some(ScheduleLine::Whole(text)))
    }
}

/// A line of a command file, or a marker for a line that exceeds the size limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScheduleLine {
    /// A complete line, without its newline. Invalid UTF-8 is replaced by U+FFFD.
    Whole(String),
    TooLong,
}

impl<R: BufRead> Iterator for ScheduleLines<R> {
    type Item = io::Result<ScheduleLine>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read_line().transpose()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_oversized_line_is_reported_and_skipped() {
        let text = format!("abc\n{}\n\ndef", "x".repeat(1000));
        let lines = ScheduleLines::new(text.as_bytes(), 5).map(Result::unwrap);
        let line = |text: &str| ScheduleLine::Whole(text.to_owned());
        let expected = [line("abc"), ScheduleLine::TooLong, line(""), line("def")];
        assert_eq!(lines.collect::<Vec<_>>(), expected);
    }
}
