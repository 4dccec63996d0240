//! Passwords that a typing error has moved into a name, or into the value of another property.

use releases::{known_keys, may_be_secret};
use terminal::Diagnosis;

/// The end of the first key of a secret in a text, as a property or as a variable.
fn end_of_secret_key(text: &str) -> Option<usize> {
    let text = text.to_ascii_lowercase().replace('_', ".");
    let keys = known_keys().filter(|key| may_be_secret(key));
    keys.filter_map(|key| Some(text.find(key)? + key.len()))
        .min()
}

/// The name of a property or a variable, without the value that follows a secret's key if the separator is missing.
pub(crate) fn shown_name(name: &str) -> String {
    let Some((key, rest)) = end_of_secret_key(name).map(|end| name.split_at(end)) else {
        return name.to_owned();
    };
    // The images read a secret from the file that such a variable names.
    let mask = if ["", "_FILE"].contains(&rest) {
        rest
    } else {
        "***"
    };
    format!("{key}{mask}")
}

/// Whether the value of a property that is no secret contains the line of one.
pub(crate) fn has_joined_line(key: &str, value: &str) -> bool {
    // In the reference to a config provider, a colon follows a path.
    let separators: &[char] = if value.contains("${") {
        &['=']
    } else {
        &['=', ':']
    };
    let rest = end_of_secret_key(value).map(|end| value[end..].trim_start());
    rest.is_some_and(|rest| rest.starts_with(separators)) && !may_be_secret(key)
}

/// Refuses joined lines, because paths, addresses and errors would repeat the value.
pub(crate) fn check_joined_lines<'a>(
    mut lines: impl Iterator<Item = (&'a str, &'a str)>,
) -> Result<(), Diagnosis> {
    match lines.find(|(key, value)| has_joined_line(key, value)) {
        None => Ok(()),
        Some((key, _)) => Err(Diagnosis::new(format!(
            "the value of {key} contains the line of a secret"
        ))
        .advice("give each property a line of its own, without a backslash at its end")),
    }
}

/// Whether one of these properties or variables is a secret. An unknown name beside it may then be the rest of its value.
pub(crate) fn has_secret<'a>(mut names: impl Iterator<Item = &'a str>) -> bool {
    names.any(|name| end_of_secret_key(name).is_some())
}
