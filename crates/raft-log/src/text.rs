//! Parses lines and numbers in text files with the semantics of Java's standard library.

use crate::Corrupt;

/// One line: its byte offset in the file, and its text without the line terminator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TextLine<'a> {
    pub position: usize,
    pub text: &'a str,
}

/// Splits text like `BufferedReader.readLine`: at `\n`, `\r` and `\r\n`.
pub(crate) fn lines<'a>(file: &str, bytes: &'a [u8]) -> Result<Vec<TextLine<'a>>, Corrupt> {
    let text = std::str::from_utf8(bytes).map_err(|error| {
        let at = error.valid_up_to();
        let found = format!("byte {:#04x}", bytes[at]);
        Corrupt::invalid(file, at as u64, "UTF-8 text", found)
    })?;
    let mut lines = Vec::new();
    let mut position = 0;
    while position < text.len() {
        let rest = &text[position..];
        let end = rest.find(['\n', '\r']).unwrap_or(rest.len());
        lines.push(TextLine {
            position,
            text: &rest[..end],
        });
        let terminator_len = if rest[end..].starts_with("\r\n") {
            2
        } else {
            1
        };
        position += end + terminator_len;
    }
    Ok(lines)
}

/// Quotes text for an error message, truncated to 60 characters.
pub fn quoted(text: &str) -> String {
    const MAX_CHARS: usize = 60;
    match text.char_indices().nth(MAX_CHARS) {
        None => format!("`{text}`"),
        Some((end, _)) => format!("`{}…`", &text[..end]),
    }
}

/// Reads an integer like `Integer.parseInt` and similar methods.
pub(crate) fn number<N: std::str::FromStr>(
    file: &str,
    position: usize,
    field_name: &str,
    text: &str,
) -> Result<N, Corrupt> {
    text.parse().map_err(|_| {
        let expected = format!("{field_name} as a number");
        Corrupt::invalid(file, position as u64, expected, quoted(text))
    })
}

/// `format!("{number:0width$}")` for widths up to 20. It is faster than the macro, which pads one character at a time.
pub(crate) fn padded(number: i64, width: usize) -> String {
    let digits = number.unsigned_abs().to_string();
    let sign = if number < 0 { "-" } else { "" };
    let zeros = width.saturating_sub(sign.len() + digits.len());
    [sign, &"00000000000000000000"[..zeros], &digits].concat()
}

/// Parses a text checkpoint file such as `leader-epoch-checkpoint`: a version line, a count line, and one line per entry
/// (`4.4:server-common/…/CheckpointFile.java`). `parse_entry` gets the position and the text of a line.
pub(crate) fn checkpoint_entries<T>(
    file: &str,
    bytes: &[u8],
    parse_entry: impl Fn(usize, &str) -> Result<T, Corrupt>,
) -> Result<Vec<T>, Corrupt> {
    let mut lines = lines(file, bytes)?.into_iter();
    let Some(version) = lines.next() else {
        return Ok(Vec::new());
    };
    let found: i32 = number(file, version.position, "the version", version.text)?;
    if found != 0 {
        return Err(Corrupt::invalid(file, 0, "version 0", found.to_string()));
    }
    let Some(count) = lines.next() else {
        return Ok(Vec::new());
    };
    let entry_count: i32 = number(file, count.position, "the number of entries", count.text)?;
    let entries: Result<Vec<T>, Corrupt> = lines
        .map(|line| parse_entry(line.position, line.text))
        .collect();
    let entries = entries?;
    if i32::try_from(entries.len()) != Ok(entry_count) {
        let expected = format!("the {} entries that follow", entries.len());
        let at = count.position as u64;
        return Err(Corrupt::invalid(file, at, expected, quoted(count.text)));
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_end_as_in_java() {
        let texts = |bytes| -> Vec<(usize, String)> {
            let lines = lines("f", bytes).unwrap();
            lines
                .into_iter()
                .map(|line| (line.position, line.text.to_owned()))
                .collect()
        };
        let line = |at, text: &str| (at, text.to_owned());
        assert_eq!(texts(b""), []);
        assert_eq!(texts(b"\n"), [line(0, "")]);
        assert_eq!(
            texts(b"a\nb\r\nc\rd"),
            [line(0, "a"), line(2, "b"), line(5, "c"), line(7, "d")]
        );
        assert_eq!(lines("f", b"ab\xff").unwrap_err().position, 2);
    }
}
