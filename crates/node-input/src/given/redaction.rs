//! Removes the secrets of a configuration, and keeps what the checks of `config::preflight` depend on.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use releases::{may_be_secret, may_print_key};
use scenario::{mask_urls, nearest_key};

use files::misplaced_secret::{has_secret_key, masked_name};

const REDACTED: &str = "redacted";
/// Replaces a secret that contains an unresolved reference. The preflight checks report such a value as unchecked.
const UNRESOLVED: &str = "${redacted}";
const CHECKSUM_PREFIX: &str = "redacted-checksum-";
const JAAS_CONFIG: &str = "sasl.jaas.config";
/// The PBKDF2 iteration count, which equals Kafka's default for SCRAM credentials.
const CHECKSUM_ITERATIONS: u32 = 4096;

pub(super) fn redact(mut properties: BTreeMap<String, String>) -> BTreeMap<String, String> {
    let has_secret = has_secret_key(properties.keys().map(String::as_str));
    // Drop the unknown keys that may be the second line of a password, but keep those that look like a misspelt property.
    properties.retain(|key, _| {
        masked_name(key) == *key && (may_print_key(key, has_secret) || nearest_key(key).is_some())
            || releases::is_known_key(key)
    });
    for (key, value) in &mut properties {
        let is_provider_allowlist =
            key.ends_with(".param.allowed.paths") || key.ends_with(".param.allowlist.pattern");
        if !may_be_secret(key) || is_provider_allowlist {
            *value = mask_urls(value);
        } else if !key.ends_with(JAAS_CONFIG) {
            *value = placeholder(value).to_owned();
        }
    }
    redact_jaas_entries(&mut properties);
    properties
}

/// Replaces the secrets in JAAS entries with checksums or placeholders. The operation is idempotent.
pub(super) fn redact_jaas_entries(properties: &mut BTreeMap<String, String>) {
    for (key, value) in properties
        .iter_mut()
        .filter(|(key, _)| key.ends_with(JAAS_CONFIG))
    {
        let is_sasl_plain = key.ends_with(".plain.sasl.jaas.config");
        *value = redact_jaas_entry(value.trim(), is_sasl_plain)
            .unwrap_or_else(|| placeholder(value).to_owned());
    }
}

fn placeholder(secret: &str) -> &'static str {
    match secret.trim() {
        "" => "",
        secret if secret.contains("${") => UNRESOLVED,
        _ => REDACTED,
    }
}

/// Redacts a JAAS entry, keeping its module, user names and final semicolon. `None` if the entry cannot be parsed.
fn redact_jaas_entry(mut text: &str, is_sasl_plain: bool) -> Option<String> {
    if text.contains('\\') {
        return None;
    }
    let (module, _flag) = (take_token(&mut text)?, take_token(&mut text)?);
    let mut options = BTreeMap::new();
    while !matches!(text, "" | ";") {
        let name = take_token(&mut text)?;
        text = text.strip_prefix('=')?;
        options.insert(name, take_token(&mut text)?);
    }
    let module = if module.ends_with("LoginModule") {
        module
    } else {
        REDACTED
    };
    let mut entry = format!("{module} required");
    for (&name, &value) in &options {
        let user = match name {
            "password" => options.get("username").copied(),
            _ => name.strip_prefix("user_"),
        };
        let value = match user {
            _ if name == "username" => value.to_owned(),
            Some(user) if is_sasl_plain && !value.contains("${") => checksum(user, value),
            _ => placeholder(value).to_owned(),
        };
        write!(entry, " {}={}", quote_token(name), quote_token(&value)).ok()?;
    }
    Some(entry + text)
}

fn quote_token(token: &str) -> String {
    let quote = if token.contains('"') { '\'' } else { '"' };
    format!("{quote}{token}{quote}")
}

/// Removes a word or a quoted string from the front of `text`.
fn take_token<'a>(text: &mut &'a str) -> Option<&'a str> {
    let start = text.trim_start();
    let is_in_word = |letter: char| letter.is_alphanumeric() || "._-$".contains(letter);
    let (token, rest) = match start.chars().next()? {
        quote @ ('"' | '\'') => start[1..].split_once(quote)?,
        first if first.is_alphabetic() => {
            start.split_at(start.len() - start.trim_start_matches(is_in_word).len())
        }
        _ => return None,
    };
    *text = rest.trim();
    Some(token)
}

/// A 16-bit checksum of a PLAIN password: enough to detect a mismatch between nodes, but too short to identify the password.
fn checksum(user: &str, password: &str) -> String {
    if password
        .strip_prefix(CHECKSUM_PREFIX)
        .is_some_and(|digits| digits.len() == 4)
    {
        return password.to_owned();
    }
    let (salt, mut bits) = (format!("kraftsim collect {user}"), [0; 2]);
    pbkdf2::pbkdf2_hmac::<sha2::Sha256>(
        password.as_bytes(),
        salt.as_bytes(),
        CHECKSUM_ITERATIONS,
        &mut bits,
    );
    format!("{CHECKSUM_PREFIX}{:04x}", u16::from_be_bytes(bits))
}
