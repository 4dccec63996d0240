use std::borrow::Cow;
use std::fmt::Write as _;

/// Makes text from external input (names, configuration values, strings in records) safe for printing on one line.
/// Some characters are replaced by an escape such as `\n` or `\u001b`: those that end a line, move the cursor, change the text direction,
/// or are invisible.
///
/// ```
/// use determinism::escape_unprintable;
/// assert_eq!(escape_unprintable("a\u{1b}[2Jb\n"), "a\\u001b[2Jb\\n");
/// ```
pub fn escape_unprintable(text: &str) -> Cow<'_, str> {
    if !text.contains(needs_escape) {
        return Cow::Borrowed(text);
    }
    let mut escaped = String::with_capacity(text.len() + 8);
    for c in text.chars() {
        match c {
            '\n' => escaped.push_str("\\n"),
            '\r' => escaped.push_str("\\r"),
            '\t' => escaped.push_str("\\t"),
            c if needs_escape(c) => push_escape(&mut escaped, c),
            c => escaped.push(c),
        }
    }
    Cow::Owned(escaped)
}

/// Appends a character as a JSON escape, such as `\u001b`. A character above U+FFFF becomes a UTF-16 surrogate pair.
pub fn push_escape(escaped: &mut String, c: char) {
    let mut units = [0; 2];
    for unit in c.encode_utf16(&mut units) {
        write!(escaped, "\\u{unit:04x}").expect("writing to a String cannot fail");
    }
}

/// Whether a character must be escaped. This is true for control characters, for characters that change the text
/// direction or separate lines and paragraphs, and for characters without width.
pub fn needs_escape(c: char) -> bool {
    c.is_control()
        || matches!(c,
            '\u{00ad}' | '\u{061c}' | '\u{180e}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e007f}')
}

#[cfg(test)]
mod tests {
    use super::escape_unprintable;

    #[test]
    fn only_invisible_characters_are_escaped() {
        assert_eq!(escape_unprintable("žluť — \\n 日本"), "žluť — \\n 日本");
        assert_eq!(escape_unprintable("a\r\n\tb"), "a\\r\\n\\tb");
        assert_eq!(escape_unprintable("\u{7f}\u{9b}31m"), "\\u007f\\u009b31m");
        assert_eq!(escape_unprintable("gpj.\u{202e}exe"), "gpj.\\u202eexe");
        assert_eq!(escape_unprintable("\u{e0041}"), "\\udb40\\udc41");
    }
}
