//! Finds the characters that look like a space or like nothing, and that text pasted from a web page or a chat brings along.

use std::fmt;

/// An invisible character and its place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Invisible {
    character: char,
    /// Counted from 1.
    pub line: usize,
}

/// U+FFFD stands for a byte that is not UTF-8, such as the no-break space of ISO 8859-1.
fn is_invisible(character: char) -> bool {
    character == char::REPLACEMENT_CHARACTER
        || !character.is_ascii()
            && (character.is_whitespace() || determinism::needs_escape(character))
}

impl Invisible {
    /// The first one outside comments.
    pub fn first_in(text: &str) -> Option<Self> {
        (1..).zip(text.split('\n')).find_map(|(line, content)| {
            let before_comment = content.split(" #").next()?.trim_ascii_start();
            if before_comment.starts_with('#') {
                return None;
            }
            let character = before_comment.chars().find(|c| is_invisible(*c))?;
            Some(Invisible { character, line })
        })
    }
}

/// A sentence that names the first invisible character in `text`, its place in `file`, and what to do.
pub fn describe_invisible(text: &str, file: &str) -> Option<String> {
    let found = Invisible::first_in(text)?;
    let advice = match found.character {
        char::REPLACEMENT_CHARACTER => "check that it is not a no-break space",
        space if space.is_whitespace() => "replace it with an ordinary space, or remove it",
        _ => "remove it",
    };
    Some(format!("{file}:{} has {found}: {advice}", found.line))
}

impl fmt::Display for Invisible {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self.character {
            char::REPLACEMENT_CHARACTER => return f.write_str("a byte that is not UTF-8"),
            '\u{a0}' => " (no-break space)",
            '\u{202f}' => " (narrow no-break space)",
            '\u{200b}' => " (zero-width space)",
            '\u{feff}' => " (byte order mark)",
            _ => "",
        };
        let code = u32::from(self.character);
        write!(f, "the invisible character U+{code:04X}{name}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_are_ignored() {
        let line = |text| Invisible::first_in(text).map(|found| found.line);
        assert_eq!(line("  # a\u{a0}b\nc = d # e\u{200b}\nf = é"), None);
        assert_eq!(line("# a\u{a0}b\n\u{a0}# c"), Some(2));
    }
}
