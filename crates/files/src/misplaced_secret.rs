//! Passwords that a typing error has moved into a name, or into the value of another property.

use config::ConfigError;
use releases::{known_keys, may_be_secret};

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

/// Errors repeat values. This one takes their place if a value contains the line of a secret.
pub(crate) fn joined_lines<'a>(
    mut lines: impl Iterator<Item = (&'a str, &'a str)>,
) -> Option<ConfigError> {
    let has_line = |value: &str| {
        let rest = end_of_secret_key(value).map(|end| value[end..].trim_start());
        rest.is_some_and(|rest| rest.starts_with(['=', ':']))
    };
    let (key, _) = lines.find(|(key, value)| !may_be_secret(key) && has_line(value))?;
    Some(ConfigError::Inconsistent {
        problem: format!("the value of {key} contains the line of a secret, and is not shown"),
        remedy: "give each property a line of its own, without a backslash at its end".to_owned(),
    })
}
