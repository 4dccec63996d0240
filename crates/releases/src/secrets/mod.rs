//! Finds the secrets in the values of configs and in records, for all code that prints them.

mod embedded;
mod url;

pub use embedded::{as_key, end_of_secret_key, is_token_id, joined_line_start, token_id_field};
pub use url::mask_urls;

use crate::{is_known_key, may_be_secret};

/// Whether a character cannot be a part of a config's key.
pub fn ends_key(c: char) -> bool {
    !c.is_alphanumeric() && !"._-".contains(c)
}

/// Whether a word that may be no key of Kafka's sounds like that of a secret.
pub fn looks_secret(word: &str) -> bool {
    let word = word.to_lowercase();
    let markers = ["passw", "passphrase", "secret", "jaas"];
    markers.iter().any(|marker| word.contains(marker))
}

/// The byte offset after the first key in `text` that may be a secret's. Its value can only follow `=`, or a known key and a space.
pub fn assigned_secret_start(text: &str) -> Option<usize> {
    let mut offset = 0;
    text.split_inclusive(ends_key).find_map(|piece| {
        offset += piece.len();
        let word = piece.trim_end_matches(ends_key);
        let has_value = piece.ends_with('=') && looks_secret(word)
            || piece.ends_with(['=', ' ']) && is_known_key(word);
        (has_value && may_be_secret(word)).then_some(offset)
    })
}

/// The position from which the value of a public config may be a secret, because the name of one precedes it.
pub fn secret_start(value: &str) -> Option<usize> {
    let assigned = value.contains(['=', ' ']).then_some(value);
    let assigned = assigned.and_then(assigned_secret_start);
    assigned.into_iter().chain(joined_line_start(value)).min()
}

/// Replaces by `*` each byte of the value of a public config that may belong to a secret.
pub fn mask_value(value: &str) -> String {
    let start = secret_start(value).unwrap_or(value.len());
    mask_urls(value)[..start].to_owned() + &"*".repeat(value.len() - start)
}

/// Whether this value of a config may be a credential, or contain one.
pub fn is_secret(key: &str, value: &str) -> bool {
    may_be_secret(key) || mask_value(value) != value
}
