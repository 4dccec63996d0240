//! Detects passwords that a typo has moved into a property name or into another property's value, so that they are never printed.

use std::sync::LazyLock;

use releases::{known_keys, may_be_secret};
use terminal::Diagnosis;

static SECRET_KEYS: LazyLock<Vec<&str>> =
    LazyLock::new(|| known_keys().filter(|key| may_be_secret(key)).collect());

/// Normalizes the name of a variable or a property to a dotted key in lower case.
fn as_key(name: &str) -> String {
    name.to_ascii_lowercase().replace('_', ".")
}

/// The position after the first secret key (such as `ssl.key.password`) in `text`, whether it is spelled as a property or as a variable.
fn end_of_secret_key(text: &str) -> Option<usize> {
    let text = as_key(text);
    let keys = SECRET_KEYS.iter();
    keys.filter_map(|key| Some(text.find(key)? + key.len()))
        .min()
}

/// Whether `text` ends in a secret key, allowing for up to two typos.
fn ends_in_misspelt_key(text: &str) -> bool {
    let text = as_key(text.trim_end());
    SECRET_KEYS.iter().any(|key| {
        let end = &text[text.floor_char_boundary(text.len().saturating_sub(key.len()))..];
        // The limit is 3, not 2: a missing or an extra character shifts the start of `end`, which costs one more edit.
        strsim::osa_distance(end, key) <= 3
    })
}

/// Whether an environment variable may hold a secret. True for any non-`KAFKA_` variable, which could be interpolated into a password.
pub fn may_hold_secret(variable: &str) -> bool {
    let name = variable
        .strip_prefix("KAFKA_CFG_")
        .or(variable.strip_prefix("KAFKA_"));
    name.is_none_or(|name| may_be_secret(&as_key(name)))
}

/// Masks any text after a secret key in `name`. If the user forgot the `=`, that text is the secret.
pub fn masked_name(name: &str) -> String {
    let Some((key, rest)) = end_of_secret_key(name).map(|end| name.split_at(end)) else {
        return name.to_owned();
    };
    // The Docker images read a secret from the file that a `*_FILE` variable points to.
    let mask = if ["", "_FILE"].contains(&rest) {
        rest
    } else {
        "***"
    };
    format!("{key}{mask}")
}

/// Whether a text ends in a name such as `DB_PASSWORD` that follows whitespace.
fn ends_in_secret_name(text: &str) -> bool {
    let name = text
        .rsplit_once(char::is_whitespace)
        .map(|(_, name)| as_key(name));
    name.is_some_and(|name| name.contains("password") || name.contains("secret"))
}

fn has_secret_assignment(value: &str) -> bool {
    // Config provider references contain colons, so only `=` counts as a separator in such values.
    let separators: &[char] = if value.contains("${") {
        &['=']
    } else {
        &['=', ':', ' ', '\t']
    };
    let rest = end_of_secret_key(value).map(|end| value[end..].trim_end());
    let mut possible_keys = value.split_terminator('=').rev().skip(1);
    rest.is_some_and(|rest| {
        rest.starts_with(separators) || rest.trim_start().starts_with(separators)
    }) || possible_keys.any(|text| ends_in_misspelt_key(text) || ends_in_secret_name(text))
}

/// Whether a non-secret property's value contains a secret assignment, because two lines were joined by mistake.
pub(crate) fn has_joined_line(key: &str, value: &str) -> bool {
    !may_be_secret(key) && has_secret_assignment(value)
}

/// Rejects a value that was accidentally joined with a line that sets a secret, because error messages would print the secret.
pub fn check_joined_lines<'a>(
    mut lines: impl Iterator<Item = (&'a str, &'a str)>,
) -> Result<(), Diagnosis> {
    // A Docker image's cluster id variable is not a property, but errors print it too.
    let is_printed = |key: &str| !may_be_secret(key) || key.ends_with("CLUSTER_ID");
    match lines.find(|(key, value)| is_printed(key) && has_secret_assignment(value)) {
        None => Ok(()),
        Some((key, _)) => Err(Diagnosis::new(format!(
            "the value of {key} contains the line of a secret"
        ))
        .advice("give each property a line of its own, without a backslash at its end")),
    }
}

/// Whether one of the names contains the key of a secret.
pub fn has_secret_key<'a>(mut names: impl Iterator<Item = &'a str>) -> bool {
    names.any(|name| end_of_secret_key(name).is_some())
}
