//! Finds the characters that look like a space or like nothing, and that text pasted from a web page or a chat brings along.

use std::fmt;

use terminal::Diagnosis;

/// An invisible character and its place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Invisible {
    pub character: char,
    /// Counted from 1.
    pub line: usize,
}

fn is_invisible(character: char) -> bool {
    !character.is_ascii() && (character.is_whitespace() || determinism::needs_escape(character))
}

/// The lines that are not comments, each with its first invisible character.
fn by_line(text: &str) -> impl Iterator<Item = Invisible> {
    let lines = (1..).zip(text.split('\n'));
    lines.filter_map(|(line, content)| {
        let mut before_comment = content.split(" #").next()?.trim_ascii_start().chars();
        let is_comment = before_comment.as_str().starts_with('#');
        let character = before_comment.find(|character| is_invisible(*character));
        Some(Invisible {
            character: character.filter(|_| !is_comment)?,
            line,
        })
    })
}

/// The text as it looks, except that the first `kept_lines` lines stay as they are.
fn as_it_looks(text: &str, kept_lines: usize) -> String {
    let mut lines = text.split_inclusive('\n');
    let mut result: String = lines.by_ref().take(kept_lines).collect();
    result.extend(lines.flat_map(str::chars).filter_map(|character| {
        if is_invisible(character) {
            character.is_whitespace().then_some(' ')
        } else {
            Some(character)
        }
    }));
    result
}

impl Invisible {
    /// The first one outside comments.
    pub fn first_in(text: &str) -> Option<Self> {
        by_line(text).next()
    }

    /// The one that explains why `text` is refused; `None` if the text has the same error as it looks. `error_of` parses a text.
    pub fn cause_of_error<E: PartialEq>(
        text: &str,
        error_of: impl Fn(&str) -> Option<E>,
    ) -> Option<Self> {
        let candidates: Vec<Self> = by_line(text).collect();
        if candidates.is_empty() {
            return None;
        }
        let expected = error_of(&as_it_looks(text, 0));
        let is_harmless = |found: &Self| error_of(&as_it_looks(text, found.line)) == expected;
        candidates
            .get(candidates.partition_point(is_harmless))
            .copied()
    }

    pub fn advice(&self) -> &'static str {
        if self.character.is_whitespace() {
            "replace it with an ordinary space, or remove it"
        } else {
            "remove it"
        }
    }

    /// The error for a `file` that cannot be read because of this character.
    pub fn diagnosis(&self, file: &str) -> Diagnosis {
        Diagnosis::new(format!(
            "the file cannot be read: line {} has {self}",
            self.line
        ))
        .at(format!("{file}:{}", self.line))
        .advice(self.advice())
    }

    /// A sentence that names the character, its place in `file`, and what to do.
    pub fn describe_in(&self, file: &str) -> String {
        format!("{file}:{} has {self}: {}", self.line, self.advice())
    }
}

impl fmt::Display for Invisible {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self.character {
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

    #[test]
    fn only_the_character_that_causes_the_error_is_blamed() {
        let is_bad =
            |line: &str| !line.starts_with('"') && line.trim_ascii().parse::<u8>().is_err();
        let cause = |text| {
            let found = Invisible::cause_of_error(text, |text| text.lines().position(is_bad));
            found.map(|found| (found.line, found.character))
        };
        assert_eq!(
            cause("\"a\u{a0}b\"\n\u{2009}1\n2\u{a0}"),
            Some((2, '\u{2009}'))
        );
        assert_eq!(cause("1\u{200b}2"), Some((1, '\u{200b}')));
        assert_eq!(cause("\"a\u{a0}b\"\nx\n2\u{a0}"), None);
    }
}
