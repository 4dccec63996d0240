//! Java's `.properties` format, which `server.properties` and `meta.properties` use.

use bytes::Bytes;
use determinism::java::{ConcurrentTable, hash_string};
use raft_log::Corrupt;

/// A parsed properties file. The original bytes are kept, so unmodified lines are written back unchanged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Properties {
    lines: Vec<LogicalLine>,
}

/// A property, a comment or a blank line, with its bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
struct LogicalLine {
    /// Byte offset in the file.
    position: usize,
    raw: Bytes,
    property: Option<(String, String)>,
}

impl Properties {
    /// Parses `bytes` like `java.util.Properties.load(InputStream)`; `file` is the name for errors. Each byte is one character
    /// (ISO 8859-1). Comments begin with `#` or `!`. A backslash continues a line or escapes a character.
    pub fn parse(file: &str, bytes: &Bytes) -> Result<Properties, Corrupt> {
        let mut lines = Vec::new();
        let mut position = 0;
        while position < bytes.len() {
            let (end, characters) = logical_line(bytes, position);
            let property = characters
                .map(|line| split_key_value(file, &line))
                .transpose()?;
            lines.push(LogicalLine {
                position,
                raw: bytes.slice(position..end),
                property,
            });
            position = end;
        }
        Ok(Properties { lines })
    }

    /// The value of `key`. If the key appears several times, it is the last value.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.line_of(key)
            .and_then(|line| line.property.as_ref())
            .map(|(_, value)| value.as_str())
    }

    /// The byte position of the line that sets `key`.
    pub fn position(&self, key: &str) -> Option<u64> {
        self.line_of(key).map(|line| line.position as u64)
    }

    /// The 1-based number of the last line that sets `key`.
    pub fn line_number(&self, key: &str) -> Option<usize> {
        let lines = self
            .iter_with_line_numbers()
            .filter(|(_, name, _)| *name == key);
        lines.last().map(|(number, ..)| number)
    }

    /// Like [`Properties::iter`], with the number of each line.
    pub fn iter_with_line_numbers(&self) -> impl Iterator<Item = (usize, &str, &str)> {
        let mut next_number = 1;
        self.lines.iter().filter_map(move |line| {
            let number = next_number;
            next_number += line.raw.split(|byte| *byte == b'\n').count() - 1;
            let (key, value) = line.property.as_ref()?;
            Some((number, key.as_str(), value.as_str()))
        })
    }

    /// Keys and values in the order of the file, including values that a later line replaces.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        let properties = self.lines.iter().filter_map(|line| line.property.as_ref());
        properties.map(|(key, value)| (key.as_str(), value.as_str()))
    }

    /// The comment lines in order, without their line ends.
    pub fn comments(&self) -> impl Iterator<Item = String> {
        let comments = self.lines.iter().filter(|line| line.property.is_none());
        comments
            .map(|line| {
                decode_latin1(&line.raw)
                    .trim_end_matches(['\n', '\r'])
                    .to_owned()
            })
            .filter(|text| !text.trim().is_empty())
    }

    /// Maps each key and value through `rewrite`. A line for which it returns `None` is treated as a comment.
    #[must_use]
    pub fn filter_map(mut self, rewrite: impl Fn(&str, &str) -> Option<(String, String)>) -> Self {
        for line in &mut self.lines {
            let property = line.property.take();
            line.property = property.and_then(|(key, value)| rewrite(&key, &value));
        }
        self
    }

    /// Sets a value, by replacing the key's line or appending a new one.
    pub fn set(&mut self, key: &str, value: &str) {
        let raw = Bytes::from(escape_non_ascii(&format_line(key, value)));
        let property = Some((key.to_owned(), value.to_owned()));
        let is_key =
            |line: &&mut LogicalLine| line.property.as_ref().is_some_and(|(k, _)| k == key);
        if let Some(line) = self.lines.iter_mut().rev().find(is_key) {
            (line.raw, line.property) = (raw, property);
            return;
        }
        if let Some(last) = self.lines.last_mut()
            && !last.raw.ends_with(b"\n")
        {
            last.raw = [&last.raw[..], b"\n"].concat().into();
        }
        let position = self.lines.iter().map(|line| line.raw.len()).sum();
        self.lines.push(LogicalLine {
            position,
            raw,
            property,
        });
    }

    pub fn to_bytes(&self) -> Bytes {
        let raw: Vec<&[u8]> = self.lines.iter().map(|line| &line.raw[..]).collect();
        Bytes::from(raw.concat())
    }

    fn line_of(&self, key: &str) -> Option<&LogicalLine> {
        let is_key = |line: &&LogicalLine| line.property.as_ref().is_some_and(|(k, _)| k == key);
        self.lines.iter().rev().find(is_key)
    }
}

/// Serializes properties to the same bytes as Kafka's `PropertiesUtils.writePropertiesFile`: an empty comment, a comment with the date, and
/// then the properties in the order of Java 17's hash map. `date` is the text after `#`, such as `Sat Jan 04 12:00:00 UTC 2026`.
pub fn store(properties: &[(&str, &str)], date: &str) -> Bytes {
    let mut text = format!("#\n#{date}\n");
    let mut table = ConcurrentTable::new();
    for &(key, value) in properties {
        match table.find_mut(|(name, _)| *name == key) {
            Some((_, old_value)) => *old_value = value,
            None => table.insert(hash_string(key), (key, value)),
        }
    }
    for (key, value) in table.iter() {
        text.push_str(&format_line(key, value));
    }
    Bytes::from(text)
}

fn decode_latin1(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| char::from(*byte)).collect()
}

/// One ISO 8859-1 character of a logical line, as (offset in the file, byte).
type PositionedByte = (usize, u8);

fn is_space(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | 0x0c)
}

/// Reads the logical line at `start`. Returns the position of the next line, and the characters without leading
/// spaces and continuations; `None` for a comment or a blank line.
fn logical_line(bytes: &[u8], start: usize) -> (usize, Option<Vec<PositionedByte>>) {
    let mut characters: Vec<PositionedByte> = Vec::with_capacity(64);
    let mut cursor = start;
    let mut at_line_start = true;
    let mut is_comment = false;
    let mut backslashes = 0;
    while cursor < bytes.len() {
        let byte = bytes[cursor];
        if byte == b'\n' || byte == b'\r' {
            cursor += if bytes[cursor..].starts_with(b"\r\n") {
                2
            } else {
                1
            };
            if backslashes % 2 == 1 {
                characters.pop();
                (at_line_start, backslashes) = (true, 0);
                continue;
            }
            break;
        }
        let byte_position = cursor;
        cursor += 1;
        if at_line_start && is_space(byte) {
            continue;
        }
        if at_line_start && characters.is_empty() && matches!(byte, b'#' | b'!') {
            is_comment = true;
        }
        at_line_start = false;
        if is_comment {
            continue;
        }
        backslashes = if byte == b'\\' { backslashes + 1 } else { 0 };
        characters.push((byte_position, byte));
    }
    // A single backslash at the end of the file has no effect.
    if cursor == bytes.len() && backslashes % 2 == 1 {
        characters.pop();
    }
    (
        cursor,
        (!is_comment && !characters.is_empty()).then_some(characters),
    )
}

/// The key ends at the first unescaped `=`, `:` or space.
fn split_key_value(file: &str, characters: &[PositionedByte]) -> Result<(String, String), Corrupt> {
    let mut end = 0;
    while end < characters.len() {
        match characters[end].1 {
            b'\\' => end += 1,
            b'=' | b':' => break,
            byte if is_space(byte) => break,
            _ => {}
        }
        end += 1;
    }
    let end = end.min(characters.len());
    let mut value_start = end;
    let mut has_separator = false;
    while let Some((_, byte)) = characters.get(value_start) {
        match byte {
            b'=' | b':' if !has_separator => has_separator = true,
            byte if is_space(*byte) => {}
            _ => break,
        }
        value_start += 1;
    }
    Ok((
        unescape(file, &characters[..end])?,
        unescape(file, &characters[value_start..])?,
    ))
}

fn unescape(file: &str, characters: &[PositionedByte]) -> Result<String, Corrupt> {
    let mut units: Vec<u16> = Vec::with_capacity(characters.len());
    let mut cursor = 0;
    while cursor < characters.len() {
        let byte = characters[cursor].1;
        cursor += 1;
        if byte != b'\\' {
            units.push(u16::from(byte));
            continue;
        }
        let Some((position, escaped)) = characters.get(cursor).copied() else {
            break;
        };
        cursor += 1;
        units.push(match escaped {
            b't' => u16::from(b'\t'),
            b'n' => u16::from(b'\n'),
            b'r' => u16::from(b'\r'),
            b'f' => 0x0c,
            b'u' => {
                let digits: String = characters[cursor..]
                    .iter()
                    .take(4)
                    .map(|(_, digit)| char::from(*digit))
                    .collect();
                let unit = (digits.len() == 4 && digits.bytes().all(|b| b.is_ascii_hexdigit()))
                    .then(|| u16::from_str_radix(&digits, 16).ok())
                    .flatten();
                let Some(unit) = unit else {
                    let expected = "four hex digits after \\u";
                    // Do not print the characters, which may be part of a password.
                    let found = "other characters";
                    return Err(Corrupt::invalid(file, position as u64 + 1, expected, found));
                };
                cursor += 4;
                unit
            }
            other => u16::from(other),
        });
    }
    Ok(String::from_utf16_lossy(&units))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Key,
    Value,
}

fn format_line(key: &str, value: &str) -> String {
    format!(
        "{}={}\n",
        escape(key, Part::Key),
        escape(value, Part::Value)
    )
}

/// Escapes non-ASCII characters as `\uXXXX`, because Kafka reads properties files as ISO 8859-1.
pub(crate) fn escape_non_ascii(line: &str) -> String {
    let mut escaped = String::with_capacity(line.len());
    for character in line.chars() {
        if character.is_ascii() {
            escaped.push(character);
        } else {
            // Remove an unpaired backslash before this character: Java ignores it, but it would escape the backslash of `\u`.
            let backslashes = escaped.len() - escaped.trim_end_matches('\\').len();
            escaped.truncate(escaped.len() - backslashes % 2);
            let units = character.encode_utf16(&mut [0; 2]).to_vec();
            escaped.extend(units.iter().map(|unit| format!("\\u{unit:04X}")));
        }
    }
    escaped
}

/// Escapes text like `Properties.store(Writer)`: all spaces of a key, but only a leading space of a value.
fn escape(text: &str, part: Part) -> String {
    let mut escaped = String::with_capacity(text.len());
    for (index, character) in text.chars().enumerate() {
        match character {
            ' ' if part == Part::Key || index == 0 => escaped.push_str("\\ "),
            '\t' => escaped.push_str("\\t"),
            '\n' => escaped.push_str("\\n"),
            '\r' => escaped.push_str("\\r"),
            '\u{c}' => escaped.push_str("\\f"),
            '\\' | '=' | ':' | '#' | '!' => escaped.extend(['\\', character]),
            other => escaped.push(other),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parse(text: &str) -> Properties {
        Properties::parse("p", &Bytes::copy_from_slice(text.as_bytes())).unwrap()
    }

    #[test]
    fn splits_keys_and_values_like_java() {
        for (text, key, value) in [
            ("a=b", "a", "b"),
            ("  a : b ", "a", "b "),
            ("a b=c", "a", "b=c"),
            ("a = = b", "a", "= b"),
            ("a", "a", ""),
            ("a\\ b=c", "a b", "c"),
            ("a\\=b=c", "a=b", "c"),
            ("a=b\\\n   c", "a", "bc"),
            ("a=b\\\r\n\tc", "a", "bc"),
            ("a=b\\\\\n", "a", "b\\"),
            ("a=\\u0041\\t\\x", "a", "A\tx"),
            ("a=b\\", "a", "b"),
            ("a\\\n=b", "a", "b"),
            ("=b", "", "b"),
            ("a=b\\\n#c", "a", "b#c"),
        ] {
            assert!(parse(text).iter().eq([(key, value)]), "{text:?}");
        }
        assert!(parse("# c\n\n ! d\\\na=1\n").iter().eq([("a", "1")]));
        assert_eq!(parse("a=1\na=2\n").get("a"), Some("2"));
        assert_eq!(parse("a=1\nb=2\n").position("b"), Some(4));
        assert_eq!(parse("a=1\\\n 2\n\nb=2\n").line_number("b"), Some(4));
        assert_eq!(parse("a=1\n").line_number("b"), None);
        assert_eq!(
            parse("#\n#date\na=1\n").comments().collect::<Vec<_>>(),
            ["#", "#date"]
        );
    }

    #[test]
    fn a_bad_escape_reports_its_position() {
        let error = Properties::parse("p", &Bytes::from_static(b"x=1\na=\\u12")).unwrap_err();
        assert_eq!(
            (error.position, error.found.as_str()),
            (8, "other characters")
        );
    }

    #[test]
    fn a_value_is_changed_in_place() {
        let mut properties = parse("#c\na=1\nb=2");
        properties.set("a", " x y");
        properties.set("c", "ö😀");
        let bytes = properties.to_bytes();
        assert_eq!(bytes, "#c\na=\\ x y\nb=2\nc=\\u00F6\\uD83D\\uDE00\n");
        assert_eq!(
            Properties::parse("p", &bytes).unwrap().get("c"),
            Some("ö😀")
        );
        assert_eq!(properties.get("a"), Some(" x y"));
    }

    #[test]
    fn stored_in_the_order_of_javas_hash_map() {
        let properties = [
            ("version", "1"),
            ("cluster.id", "x"),
            ("node.id", "1"),
            ("directory.id", "d"),
        ];
        let stored = store(&properties, "Sat Jan 04 12:00:00 UTC 2026");
        let expected = "#\n#Sat Jan 04 12:00:00 UTC 2026\n\
            node.id=1\ndirectory.id=d\nversion=1\ncluster.id=x\n";
        assert_eq!(stored, expected);
    }

    proptest! {
        #[test]
        fn parsed_bytes_are_written_back_unchanged(bytes: Vec<u8>) {
            let bytes = Bytes::from(bytes);
            if let Ok(properties) = Properties::parse("p", &bytes) {
                prop_assert_eq!(properties.to_bytes(), bytes);
            }
        }

        #[test]
        fn stored_properties_round_trip(key in "[ -~\t\n]{1,12}", value in "[ -~\t\n\r]{0,12}") {
            let stored = store(&[(&key, &value)], "date");
            let properties = Properties::parse("p", &stored).unwrap();
            prop_assert_eq!(properties.get(&key), Some(value.as_str()));
        }
    }
}
