//! Detects passwords that a typo has moved into a property name or into another property's value, so that they are never printed.

use releases::may_be_secret;
use releases::secrets::{as_key, end_of_secret_key, joined_line_start};
use terminal::Diagnosis;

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

/// Rejects a value that was accidentally joined with a line that sets a secret, because error messages would print the secret.
pub fn check_joined_lines<'a>(
    mut lines: impl Iterator<Item = (&'a str, &'a str)>,
) -> Result<(), Diagnosis> {
    // A Docker image's cluster id variable is not a property, but errors print it too.
    let is_printed = |key: &str| !may_be_secret(key) || key.ends_with("CLUSTER_ID");
    match lines.find(|(key, value)| is_printed(key) && joined_line_start(value).is_some()) {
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
