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
            let raw = bytes.slice(position..end);
            lines.push(LogicalLine { raw, property });
            position = end;
        }
        Ok(Properties { lines })
    }

    /// The value of `key`. If the key appears several times, it is the last value.
    pub fn get(&self, key: &str) -> Option<&str> {
        let (_, value) = self.lines[self.index_of(key)?].property.as_ref()?;
        Some(value)
    }

    /// The byte position of the line that sets `key`.
    pub fn position(&self, key: &str) -> Option<u64> {
        let earlier = &self.lines[..self.index_of(key)?];
        Some(earlier.iter().map(|line| line.raw.len() as u64).sum())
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

    /// Sets a value, by replacing the key's line or appending a new one.
    pub fn set(&mut self, key: &str, value: &str) {
        let raw = Bytes::from(escape_non_ascii(&format_line(key, value)));
        let property = Some((key.to_owned(), value.to_owned()));
        if let Some(index) = self.index_of(key) {
            self.lines[index] = LogicalLine { raw, property };
            return;
        }
        if let Some(last) = self.lines.last_mut()
            && !last.raw.ends_with(b"\n")
        {
            last.raw = [&last.raw[..], b"\n"].concat().into();
        }
        self.lines.push(LogicalLine { raw, property });
    }

    pub fn to_bytes(&self) -> Bytes {
        let raw: Vec<&[u8]> = self.lines.iter().map(|line| &line.raw[..]).collect();
        Bytes::from(raw.concat())
    }

    /// The index of the last line that sets `key`.
    fn index_of(&self, key: &str) -> Option<usize> {
        let sets_key =
            |line: &LogicalLine| matches!(&line.property, Some((name, _)) if name == key);
        self.lines.iter().rposition(sets_key)
    }
}

/// Serializes properties to the same bytes as Kafka's `PropertiesUtils.writePropertiesFile`: an empty comment, a comment with the date, and
/// then the properties in the order of Java 17's hash map. `date` is the text after `#`, such as `Sat Jan 04 12:00:00 UTC 2026`.
/// The keys must be distinct.
pub(crate) fn store<'a>(
    properties: impl IntoIterator<Item = (&'a str, String)>,
    date: &str,
) -> Bytes {
    let mut text = format!("#\n#{date}\n");
    let mut table = ConcurrentTable::new();
    for (key, value) in properties {
        table.insert(hash_string(key), format_line(key, &value));
    }
    for line in table.iter() {
        text.push_str(line);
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
    let mut input = bytes.iter().copied().enumerate().skip(start).peekable();
    let (mut at_line_start, mut is_comment, mut is_escaped) = (true, false, false);
    while let Some((position, byte)) = input.next() {
        if byte == b'\n' || byte == b'\r' {
            input.next_if(|(_, next)| (byte, *next) == (b'\r', b'\n'));
            if !is_escaped {
                break;
            }
            characters.pop();
            (at_line_start, is_escaped) = (true, false);
        } else if !(is_comment || at_line_start && is_space(byte)) {
            is_comment = at_line_start && characters.is_empty() && matches!(byte, b'#' | b'!');
            (at_line_start, is_escaped) = (false, byte == b'\\' && !is_escaped);
            characters.push((position, byte));
        }
    }
    // A single backslash at the end of the file has no effect.
    if is_escaped {
        characters.pop();
    }
    let end = input.peek().map_or(bytes.len(), |(position, _)| *position);
    let is_property = !is_comment && !characters.is_empty();
    (end, is_property.then_some(characters))
}

/// The key ends at the first unescaped `=`, `:` or space.
fn split_key_value(file: &str, characters: &[PositionedByte]) -> Result<(String, String), Corrupt> {
    let mut is_escaped = false;
    let ends_key = |(_, byte): &PositionedByte| {
        let is_end = !is_escaped && (matches!(byte, b'=' | b':') || is_space(*byte));
        is_escaped = *byte == b'\\' && !is_escaped;
        is_end
    };
    let end = characters.iter().position(ends_key);
    let (key, mut value) = characters.split_at(end.unwrap_or(characters.len()));
    let mut has_separator = false;
    while let [(_, byte), rest @ ..] = value {
        match byte {
            b'=' | b':' if !has_separator => has_separator = true,
            byte if is_space(*byte) => {}
            _ => break,
        }
        value = rest;
    }
    Ok((unescape(file, key)?, unescape(file, value)?))
}

fn unescape(file: &str, characters: &[PositionedByte]) -> Result<String, Corrupt> {
    let mut units: Vec<u16> = Vec::with_capacity(characters.len());
    let mut input = characters.iter().copied();
    while let Some((_, byte)) = input.next() {
        if byte != b'\\' {
            units.push(u16::from(byte));
            continue;
        }
        let Some((position, escaped)) = input.next() else {
            break;
        };
        units.push(match escaped {
            b't' => u16::from(b'\t'),
            b'n' => u16::from(b'\n'),
            b'r' => u16::from(b'\r'),
            b'f' => 0x0c,
            b'u' => {
                let unit = (0..4).try_fold(0, |unit, _| {
                    Some(unit << 4 | char::from(input.next()?.1).to_digit(16)? as u16)
                });
                let Some(unit) = unit else {
                    let expected = "four hex digits after \\u";
                    // Do not print the characters, which may be part of a password.
                    let found = "other characters";
                    return Err(Corrupt::invalid(file, position as u64 + 1, expected, found));
                };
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
    let (key, value) = (escape(key, Part::Key), escape(value, Part::Value));
    format!("{key}={value}\n")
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
        let continued = parse("a=1\\\n 2\n\nb=2\n");
        assert!(
            continued
                .iter_with_line_numbers()
                .eq([(1, "a", "12"), (4, "b", "2")])
        );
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
        let properties = properties.map(|(key, value)| (key, value.to_owned()));
        let stored = store(properties, "Sat Jan 04 12:00:00 UTC 2026");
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
            let stored = store([(key.as_str(), value.clone())], "date");
            let properties = Properties::parse("p", &stored).unwrap();
            prop_assert_eq!(properties.get(&key), Some(value.as_str()));
        }
    }
}
