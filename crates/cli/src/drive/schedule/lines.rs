use std::io::{self, BufRead, Read as _};

/// The lines of a command file. A line longer than `max_bytes` is skipped and yields [`ScheduleLine::TooLong`].
pub fn read_lines(
    mut reader: impl BufRead,
    max_bytes: usize,
) -> impl Iterator<Item = io::Result<ScheduleLine>> {
    let mut read_line = move || {
        let (mut bytes, max) = (Vec::new(), max_bytes as u64 + 1);
        if (&mut reader).take(max).read_until(b'\n', &mut bytes)? == 0 {
            return Ok(None);
        }
        if bytes.pop_if(|byte| *byte == b'\n').is_none() && bytes.len() > max_bytes {
            reader.skip_until(b'\n')?;
            return Ok(Some(ScheduleLine::TooLong));
        }
        let text = String::from_utf8_lossy(&bytes).into_owned();
        Ok(Some(ScheduleLine::Whole(text)))
    };
    std::iter::from_fn(move || read_line().transpose())
}

/// A line of a command file, or a marker for a line that exceeds the size limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScheduleLine {
    /// A complete line, without its newline. Invalid UTF-8 is replaced by U+FFFD.
    Whole(String),
    TooLong,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_oversized_line_is_reported_and_skipped() {
        let text = format!("abc\n{}\n\ndef", "x".repeat(1000));
        let lines = read_lines(text.as_bytes(), 5).map(Result::unwrap);
        let line = |text: &str| ScheduleLine::Whole(text.to_owned());
        let expected = [line("abc"), ScheduleLine::TooLong, line(""), line("def")];
        assert_eq!(lines.collect::<Vec<_>>(), expected);
    }
}
