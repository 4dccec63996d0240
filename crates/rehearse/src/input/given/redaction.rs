//! Reduces a configuration to what the checks read, in the forms that they expect, so that a typing error is unlikely to move a secret
//! into an archive. A secret that looks like a valid value, such as a rack or a host, cannot be recognised.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use config::preflight::{JaasEntry, JaasError, REDACTED, pseudonym};
use itertools::Itertools as _;
use releases::is_known_key;
use scenario::nearest_key;

use super::value_forms::{is_account, is_principal, is_read, unexpected_from};

/// Replaces a value that a check needs. It has the form of an unresolved reference, which the checks take as unknown.
pub(super) const UNKNOWN: &str = "${redacted}";
const CHECKSUM_PREFIX: &str = "redacted-checksum-";
pub(super) const JAAS_CONFIG: &str = "sasl.jaas.config";
/// The PBKDF2 iteration count, which equals Kafka's default for SCRAM credentials.
const CHECKSUM_ITERATIONS: u32 = 4096;

/// An unknown key is kept if it is at most this many edits away from a known one. A longer difference may be a secret.
const MAX_TYPOS: usize = 2;

/// Whether an archive has checksums of passwords: those with which the nodes connect to each other, and those in the metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Checksums {
    Stored,
    /// The passwords are unknown, and are not compared.
    Omitted,
}

type Properties = BTreeMap<String, String>;

pub(super) fn redact(mut properties: Properties, checksums: Checksums) -> Properties {
    properties.retain(|key, _| is_kept(key));
    for (key, value) in &mut properties {
        if key == "super.users" {
            *value = redact_super_users(value);
        } else if let Some(start) = unexpected_from(key, value) {
            value.replace_range(start.., UNKNOWN);
        } else if !is_read(key, value) && !key.ends_with(JAAS_CONFIG) {
            *value = placeholder(value).to_owned();
        }
    }
    redact_jaas_entries(&mut properties, checksums);
    properties
}

/// Whether a check reads this value of an archive, and `collect` has left out a part of it.
pub(super) fn is_withheld(key: &str, value: &str) -> bool {
    value.contains(UNKNOWN) && (key == "super.users" || is_read(key, value))
}

fn is_kept(key: &str) -> bool {
    // The providers have done their work on the host, and a parameter can have any name.
    if key.starts_with("config.providers.") {
        return is_known_key(key) && !key.contains(".param.");
    }
    let is_typo = |known: String| {
        strsim::osa_distance(&key.to_lowercase(), &known.to_lowercase()) <= MAX_TYPOS
    };
    is_known_key(key) || key == "authorizer.zookeeper.url" || nearest_key(key).is_some_and(is_typo)
}

/// Kafka refuses an entry without a colon, so its replacement has none either.
fn redact_super_users(users: &str) -> String {
    let mut entries = users.split(';').map(|entry| match entry {
        _ if is_principal(entry) => entry,
        _ if entry.contains(':') => UNKNOWN,
        _ => placeholder(entry),
    });
    entries.join(";")
}

pub(super) fn has_checksum(value: &str) -> bool {
    value.contains(CHECKSUM_PREFIX) || value.contains("${redacted-user-")
}

/// The prefixes of the keys of the listeners over which the nodes connect to each other.
fn node_listener_prefixes(properties: &Properties) -> Vec<String> {
    let get = |key: &str| properties.get(key).map(String::as_str);
    let inter_broker = get("inter.broker.listener.name").or(get("security.inter.broker.protocol"));
    let controllers = get("controller.listener.names").unwrap_or_default();
    let names = controllers
        .split(',')
        .chain([inter_broker.unwrap_or("PLAINTEXT")]);
    names
        .map(|name| format!("listener.name.{}.", name.trim().to_lowercase()))
        .collect()
}

pub(super) fn redact_jaas_entries(properties: &mut Properties, checksums: Checksums) {
    let prefixes = node_listener_prefixes(properties);
    let super_users = properties.get("super.users").cloned().unwrap_or_default();
    for (key, value) in properties
        .iter_mut()
        .filter(|(key, _)| key.ends_with(JAAS_CONFIG))
    {
        *value = match JaasEntry::parse(value) {
            Ok(entry) => {
                let has_class = entry.module.ends_with("LoginModule") && is_account(entry.module);
                let module = if has_class { entry.module } else { REDACTED };
                let mut text = format!("{module} required");
                if prefixes.iter().any(|prefix| key.starts_with(prefix)) {
                    let is_plain = key.ends_with(&format!(".plain.{JAAS_CONFIG}"));
                    text += &redact_accounts(&entry, is_plain, &super_users, checksums);
                }
                text + if entry.is_terminated { ";" } else { "" }
            }
            // One word is as malformed as the entry.
            Err(JaasError::Malformed) => "malformed".to_owned(),
            Err(_) => UNKNOWN.to_owned(),
        };
    }
}

/// The options that the checks read in an entry with which the node connects to the others.
fn redact_accounts(
    entry: &JaasEntry<'_>,
    is_plain: bool,
    super_users: &str,
    checksums: Checksums,
) -> String {
    let own_name = entry.options.get("username").copied();
    let may_hash = |text: &str| checksums == Checksums::Stored && !text.contains("${");
    let stored_name = |name: &str| {
        // A name that the file has twice was not glued to a password, or swapped with it.
        let mut listed = super_users.split(';').map(str::trim);
        let is_repeated = listed.any(|user| user.strip_prefix("User:") == Some(name))
            || own_name == Some(name) && entry.options.contains_key(&*format!("user_{name}"));
        match name {
            _ if is_repeated && is_account(name) => name.to_owned(),
            _ if may_hash(name) => pseudonym(name),
            _ => UNKNOWN.to_owned(),
        }
    };
    // Another node may connect with another account, so a comparison must know that its password is unknown.
    let stored_password = |user: Option<&str>, password: &str| match user {
        Some(user) if own_name == Some(user) && may_hash(password) => checksum(user, password),
        _ => UNKNOWN.to_owned(),
    };
    let mut text = String::new();
    for (&name, &value) in &entry.options {
        let (name, value) = match (name, name.strip_prefix("user_")) {
            ("username", _) => (name.to_owned(), stored_name(value)),
            ("tokenauth", _) => (name.to_owned(), REDACTED.to_owned()),
            ("password", _) if is_plain => (name.to_owned(), stored_password(own_name, value)),
            (_, Some(user)) if is_plain => (
                format!("user_{}", stored_name(user)),
                stored_password(Some(user), value),
            ),
            _ => continue,
        };
        write!(text, " \"{name}\"=\"{value}\"").expect("a string can grow");
    }
    text
}

fn placeholder(secret: &str) -> &'static str {
    match secret.trim() {
        "" => "",
        secret if secret.contains("${") => UNKNOWN,
        _ => REDACTED,
    }
}

fn checksum(user: &str, password: &str) -> String {
    CHECKSUM_PREFIX.to_owned() + &checksum_digits(user, password.as_bytes())
}

/// A 16-bit checksum of the password of a user or a config, which shows a mismatch. It also confirms a guess of a weak password.
pub(super) fn checksum_digits(owner: &str, password: &[u8]) -> String {
    let (salt, mut bits) = (format!("kraftsim collect {owner}"), [0; 2]);
    pbkdf2::pbkdf2_hmac::<sha2::Sha256>(password, salt.as_bytes(), CHECKSUM_ITERATIONS, &mut bits);
    format!("{:04x}", u16::from_be_bytes(bits))
}
