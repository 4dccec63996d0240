//! [`JaasEntry`]: the value of `sasl.jaas.config` (`4.4:clients/…/common/security/JaasConfig.java`).

use std::collections::BTreeMap;

use super::lines::is_unresolved;

/// A login module with its options. It holds passwords, so it does not implement `Debug`.
pub(super) struct JaasEntry<'a> {
    pub(super) module: &'a str,
    pub(super) options: BTreeMap<&'a str, &'a str>,
    /// Whether the entry ends with the required semicolon.
    pub(super) is_terminated: bool,
}

impl<'a> JaasEntry<'a> {
    /// Parses `MODULE FLAG NAME=VALUE …;`. Returns `None` for any other syntax, such as comments or escapes.
    pub(super) fn parse(mut text: &'a str) -> Option<Self> {
        if text.contains('\\') {
            return None;
        }
        let module = take_token(&mut text)?;
        let _flag = take_token(&mut text)?;
        let mut options = BTreeMap::new();
        while !matches!(text, "" | ";") {
            let name = take_token(&mut text)?;
            text = text.strip_prefix('=')?;
            options.insert(name, take_token(&mut text)?);
        }
        Some(JaasEntry {
            module,
            options,
            is_terminated: text == ";",
        })
    }

    /// The value of an option, or `None` if the option is missing or refers to an unresolved variable.
    pub(super) fn option(&self, name: &str) -> Option<&'a str> {
        self.options
            .get(name)
            .copied()
            .filter(|value| !is_unresolved(value))
    }
}

/// Removes a word or a quoted string from the front of `text`.
fn take_token<'a>(text: &mut &'a str) -> Option<&'a str> {
    let start = text.trim_start();
    let (token, rest) = match start.chars().next()? {
        quote @ ('"' | '\'') => start[1..].split_once(quote)?,
        first if first.is_alphabetic() => {
            let end = start.find(|character: char| {
                !character.is_alphanumeric() && !"._-$".contains(character)
            });
            start.split_at(end.unwrap_or(start.len()))
        }
        _ => return None,
    };
    *text = rest.trim();
    Some(token)
}
