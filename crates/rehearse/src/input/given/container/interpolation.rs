//! References to variables, as shells and Compose expand them.

use std::collections::BTreeSet;

use files::limits::{MAX_CONFIG_BYTES, MAX_CONFIG_DEPTH};
use files::misplaced_secret::may_hold_secret;

use super::variables::Lookup;

/// The program whose expansion rules apply.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dialect {
    Shell,
    /// Compose has no command substitution, and only the operators `-`, `+` and `?` (`compose-spec/compose-go`: `template/template.go`).
    Compose,
}

/// Expands `$NAME`, `${NAME}`, the operators `-`, `+`, `?` and (in a shell) `=` with or without a colon, and `$$`.
///
/// A reference to an unset variable stays as `${NAME}` and is added to `unset`. It may well be set where the file is
/// deployed, so an empty value would be a guess.
pub(super) struct Interpolation<'a> {
    dialect: Dialect,
    lookup: &'a Lookup<'a>,
    pub(super) unset: BTreeSet<String>,
}

impl<'a> Interpolation<'a> {
    pub(super) fn new(dialect: Dialect, lookup: &'a Lookup<'a>) -> Self {
        Interpolation {
            dialect,
            lookup,
            unset: BTreeSet::new(),
        }
    }
    pub(super) fn expand(&mut self, text: &str) -> Result<String, String> {
        let (mut expanded, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once('$') {
            expanded.push_str(before);
            rest = self.expand_reference(after, &mut expanded)?;
        }
        Ok(expanded + rest)
    }

    /// Appends the value of the reference that follows a `$`, and returns the remaining text.
    pub(super) fn expand_reference<'t>(
        &mut self,
        text: &'t str,
        output: &mut String,
    ) -> Result<&'t str, String> {
        if output.len() as u64 > MAX_CONFIG_BYTES {
            return Err(format!(
                "a value grows to more than {MAX_CONFIG_BYTES} bytes, which is the limit"
            ));
        }
        if let Some(inner) = text.strip_prefix('{') {
            let end = match self.dialect {
                Dialect::Shell => closing_bracket(inner, '{', '}')?,
                Dialect::Compose => closing_brace_in_compose(inner)?,
            };
            output.push_str(&self.expand_braced(&inner[..end])?);
            return Ok(&inner[end + 1..]);
        }
        if let Some(inner) = text.strip_prefix('(')
            && self.dialect == Dialect::Shell
            && let Ok(end) = closing_bracket(inner, '(', ')')
        {
            self.unset.insert("the output of a command".to_owned());
            output.push_str("${command}");
            return Ok(&inner[end + 1..]);
        }
        let (name, rest) = split_name(text);
        if name.is_empty() {
            output.push('$');
            return Ok(text.strip_prefix('$').unwrap_or(text));
        }
        let value = (self.lookup)(name).unwrap_or_else(|| {
            // `pa$word` is more often a password than a reference, and must not be printed.
            if name.contains(char::is_lowercase) || output.ends_with(char::is_alphanumeric) {
                self.unset.insert("a name after a bare $".to_owned());
            } else {
                self.unset.insert(name.to_owned());
            }
            format!("${{{name}}}")
        });
        output.push_str(&value);
        Ok(rest)
    }

    fn expand_braced(&mut self, inner: &str) -> Result<String, String> {
        let (name, rest) = split_name(inner);
        let value = (self.lookup)(name);
        let (value, operation) = match rest.strip_prefix(':') {
            Some(operation) => (value.filter(|value| !value.is_empty()), operation),
            None => (value, rest),
        };
        match (operation.chars().next(), value) {
            (None | Some('-' | '=' | '?'), Some(value)) => Ok(value),
            (Some('-' | '='), None) | (Some('+'), Some(_)) => self.expand(&operation[1..]),
            (Some('+'), None) => Ok(String::new()),
            (None | Some('?'), None) => {
                self.unset.insert(name.to_owned());
                Ok(format!("${{{name}}}"))
            }
            // A reference to a config provider, or a shell's pattern operator.
            (Some(operator), _) => {
                if !rest.starts_with(':') && operator != '.' {
                    self.unset.insert(name.to_owned());
                }
                Ok(format!("${{{inner}}}"))
            }
        }
    }
}

/// Returns the `unset` variable names for a report, hiding any that may be part of a secret. `text` is the value of `variable`.
pub(super) fn printable_names(
    unset: BTreeSet<String>,
    variable: Option<&str>,
    text: &str,
    location: &str,
) -> Vec<String> {
    let is_secret =
        || variable.is_some_and(may_hold_secret) || releases::secrets::mask_urls(text) != text;
    if unset.is_empty() || !is_secret() {
        return unset.into_iter().collect();
    }
    let redact = |name| redact_name(name, text, location);
    unset.into_iter().map(redact).collect()
}

/// Replaces `name` with its `location`, unless all of `text` is one `${NAME}`. The name could be part of a password that contains `$`.
fn redact_name(name: String, text: &str, location: &str) -> String {
    let inner = text.trim().trim_matches('"').strip_prefix("${");
    let is_entire_value = inner.is_some_and(|inner| {
        closing_bracket(inner, '{', '}') == Ok(inner.len().saturating_sub(1))
            && split_name(inner).0 == name
    });
    // If `name` contains spaces, it is a description rather than a variable name, and is safe to print.
    if is_entire_value || name.contains(' ') {
        name
    } else {
        format!("a name after a $ in {location}")
    }
}

fn check_depth(depth: usize) -> Result<(), String> {
    if depth > MAX_CONFIG_DEPTH {
        return Err(format!(
            "references are nested more than {MAX_CONFIG_DEPTH} deep, which is the limit"
        ));
    }
    Ok(())
}

fn split_name(text: &str) -> (&str, &str) {
    if text.starts_with(|ch: char| ch.is_ascii_digit()) {
        return ("", text);
    }
    let end = text.find(|ch: char| ch != '_' && !ch.is_ascii_alphanumeric());
    text.split_at(end.unwrap_or(text.len()))
}

/// The position of the matching `close` in `text`, which begins just after an `open` bracket.
fn closing_bracket(text: &str, open: char, close: char) -> Result<usize, String> {
    let mut depth = 1;
    for (position, ch) in text.char_indices() {
        depth = depth + usize::from(ch == open) - usize::from(ch == close);
        if depth == 0 {
            return Ok(position);
        }
        check_depth(depth)?;
    }
    Err(format!("`${open}` has no closing `{close}`"))
}

/// The position of the `}` that ends a reference. Compose skips the character after a nested `{`, and takes the last `}` of the line if
/// the braces are unbalanced.
fn closing_brace_in_compose(text: &str) -> Result<usize, String> {
    let invalid = || {
        "a `${` does not begin a valid variable reference; write `$$` for a dollar sign".to_owned()
    };
    let (name, rest) = split_name(text);
    let has_operator = rest
        .strip_prefix(':')
        .unwrap_or(rest)
        .starts_with(['-', '+', '?']);
    if name.is_empty() || !has_operator && !rest.starts_with('}') {
        return Err(invalid());
    }
    let (mut depth, mut open_braces, mut last) = (1, 1, None);
    let mut bytes = text
        .bytes()
        .enumerate()
        .take_while(|(_, byte)| *byte != b'\n');
    while let Some((position, byte)) = bytes.next().filter(|_| depth > 0) {
        if byte == b'}' {
            (depth, last) = (depth - 1, Some(position));
        } else if byte == b'{' {
            (depth, open_braces) = (depth + 1, open_braces + 1);
            match bytes.next() {
                Some((position, b'}')) => last = Some(position),
                Some((_, b'{')) => open_braces += 1,
                _ => {}
            }
        }
        // Limit the number of opening braces, because `depth` does not count skipped ones.
        check_depth(open_braces)?;
    }
    last.ok_or_else(invalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operators_distinguish_empty_from_unset() {
        let lookup = &|name: &str| match name {
            "A" => Some("a".to_owned()),
            "E" => Some(String::new()),
            _ => None,
        };
        let mut interpolation = Interpolation::new(Dialect::Shell, lookup);
        for (text, expected) in [
            ("$A.${A}$$A $1 $", "a.a$A $1 $"),
            ("${E:-x}|${E-x}|${U-x}|${U:-${V:-$A}}", "x||x|a"),
            ("${E:+x}|${E+x}|${U+x}|${A:?no}", "|x||a"),
            (
                "$N ${E:?no} ${file:/p:k} pa$word",
                "${N} ${E} ${file:/p:k} pa${word}",
            ),
        ] {
            assert_eq!(interpolation.expand(text).as_deref(), Ok(expected));
        }
        assert!(interpolation.expand("${A").is_err());
        let nested = "${U:-".repeat(999) + &"}".repeat(999);
        assert!(interpolation.expand(&nested).is_err());
        let unset = Vec::from_iter(interpolation.unset);
        assert_eq!(unset, ["E", "N", "a name after a bare $"]);
    }
}
