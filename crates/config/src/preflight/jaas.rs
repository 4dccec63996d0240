//! [`JaasEntry`]: the value of `sasl.jaas.config` (`4.4:clients/…/common/security/JaasConfig.java`, `JaasContext.java`).

use std::collections::BTreeMap;

use super::lines::is_unresolved;

const FLAGS: [&str; 4] = ["required", "requisite", "sufficient", "optional"];
const PSEUDONYM_PREFIX: &str = "${redacted-user-";

/// A login module with its options. It holds passwords, so it does not implement `Debug`.
#[non_exhaustive]
pub struct JaasEntry<'a> {
    pub module: &'a str,
    pub options: BTreeMap<&'a str, &'a str>,
    /// Whether the entry ends with the required semicolon.
    pub is_terminated: bool,
}

/// Why a text gives no [`JaasEntry`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum JaasError {
    /// Kafka refuses it.
    Malformed,
    /// It has an escape, or an unresolved reference outside quotes.
    Unknown,
}

/// A token of Java's `StreamTokenizer`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Token<'a> {
    /// A word or a quoted string.
    Text(&'a str),
    /// Any other character. A number is a sequence of these, which is as invalid in an entry as the number itself.
    Other(char),
}

impl<'a> JaasEntry<'a> {
    /// Parses `MODULE FLAG NAME=VALUE …;`.
    pub fn parse(text: &'a str) -> Result<Self, JaasError> {
        use Token::{Other, Text};
        let tokens = tokens(text).ok_or(JaasError::Unknown)?;
        let [Text(module), Text(flag), rest @ ..] = tokens.as_slice() else {
            return Err(JaasError::Malformed);
        };
        let (mut rest, mut options) = (rest, BTreeMap::new());
        while let [Text(name), Other('='), Text(value), tail @ ..] = rest {
            options.insert(*name, *value);
            rest = tail;
        }
        let has_flag = FLAGS.iter().any(|known| known.eq_ignore_ascii_case(flag));
        if !has_flag || !matches!(rest, [] | [Other(';')]) {
            return Err(JaasError::Malformed);
        }
        Ok(JaasEntry {
            module,
            options,
            is_terminated: !rest.is_empty(),
        })
    }

    /// The value of an option, or `None` if the option is missing or refers to an unresolved variable.
    pub(super) fn option(&self, name: &str) -> Option<&'a str> {
        let value = self.options.get(name).copied();
        value.filter(|value| is_comparable(value))
    }

    /// Whether the `user_NAME` options of a PLAIN listener have this account; `None` if that is unknown.
    pub(super) fn accepts(&self, user: &str, password: Option<&str>) -> Option<bool> {
        let options = self.options.iter();
        let mut accounts =
            options.filter_map(|(name, value)| Some((name.strip_prefix("user_")?, *value)));
        // Two names can share a pseudonym, so every matching account counts.
        let matching = accounts
            .clone()
            .filter(|(name, _)| is_same_user(name, user));
        let stored: Vec<&str> = matching.map(|(_, stored)| stored).collect();
        if !stored.is_empty() && stored.contains(&password?) {
            return Some(true);
        }
        let is_known = !stored.into_iter().any(is_unresolved);
        (is_known && accounts.all(|(name, _)| is_comparable(name))).then_some(false)
    }
}

/// What an archive stores for a user name that may contain a secret: 16 bits, which still show whether two names are equal. It has the
/// form of a reference, so that any check without `is_same_user` takes it as unknown.
pub fn pseudonym(user: &str) -> String {
    let mut digest = determinism::Digest::new();
    digest.write_bytes(user.as_bytes());
    format!("{PSEUDONYM_PREFIX}{:04x}}}", digest.value() % 65_521)
}

fn is_comparable(value: &str) -> bool {
    !is_unresolved(value) || value.starts_with(PSEUDONYM_PREFIX)
}

pub(super) fn is_same_user(left: &str, right: &str) -> bool {
    left == right || left == pseudonym(right) || pseudonym(left) == right
}

/// `None` if the tokens cannot be determined.
fn tokens(mut text: &str) -> Option<Vec<Token<'_>>> {
    let starts_word = |ch: char| ch.is_ascii_alphabetic() || ch >= '\u{a0}' || "_$".contains(ch);
    let ends_word = |ch: char| !starts_word(ch) && !ch.is_ascii_digit() && !".-".contains(ch);
    let mut tokens = Vec::new();
    while let Some(first) = text.chars().next() {
        let rest = &text[first.len_utf8()..];
        text = match first {
            '\0'..=' ' => rest,
            '/' if rest.starts_with('*') => rest[1..].split_once("*/").unwrap_or_default().1,
            '/' => rest.split_once(['\n', '\r']).unwrap_or_default().1,
            '"' | '\'' => {
                let (string, rest) = rest.split_once([first, '\n', '\r']).unwrap_or((rest, ""));
                tokens.push((!string.contains('\\')).then_some(Token::Text(string))?);
                rest
            }
            _ if starts_word(first) => {
                let (word, rest) = text.split_at(text.find(ends_word).unwrap_or(text.len()));
                let is_reference = word.ends_with('$') && rest.starts_with('{');
                tokens.push((!is_reference).then_some(Token::Text(word))?);
                rest
            }
            _ => {
                tokens.push(Token::Other(first));
                rest
            }
        };
    }
    Some(tokens)
}

#[cfg(test)]
mod tests {
    use super::JaasError::{Malformed, Unknown};
    use super::*;

    #[test]
    fn entries_are_accepted_and_refused_as_by_kafka() {
        for (text, expected) in [
            ("a.M REQUIRED a=b user_c-1.d='e;f' \"g h\"=\"\";", Ok(true)),
            ("a.M optional /* a */ b=$c; // d", Ok(true)),
            ("a.M required a=\"b\"", Ok(false)),
            ("a.M required a=\"b;", Ok(false)),
            ("a.M required a=b/c;", Ok(false)),
            ("", Err(Malformed)),
            ("a.M requried a=b;", Err(Malformed)),
            ("a.M a=b;", Err(Malformed)),
            ("a.M required a=12345;", Err(Malformed)),
            ("a.M required a=b@c;", Err(Malformed)),
            ("a.M required a=\"b\", c=\"d\";", Err(Malformed)),
            ("a.M required a=b; c=d;", Err(Malformed)),
            ("a.M required; b.M required;", Err(Malformed)),
            ("a.M required a=b; # c", Err(Malformed)),
            ("\"a.M required a=b;\"", Err(Malformed)),
            ("a.M required a=\"b\\\"c\";", Err(Unknown)),
            ("a.M required a=${env:B};", Err(Unknown)),
        ] {
            let actual = JaasEntry::parse(text).map(|entry| entry.is_terminated);
            assert_eq!(actual, expected, "{text}");
        }
    }
}
