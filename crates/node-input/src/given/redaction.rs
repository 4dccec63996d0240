//! Keeps only those parts of a configuration that a check reads, so that no typing error can move a secret into an archive.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use releases::is_known_key;
use scenario::nearest_key;

use super::value_forms::{is_account, is_expected, is_principal};

const REDACTED: &str = "redacted";
/// Replaces a secret that contains an unresolved reference. The preflight checks report such a value as unchecked.
const UNRESOLVED: &str = "${redacted}";
const CHECKSUM_PREFIX: &str = "redacted-checksum-";
const JAAS_CONFIG: &str = "sasl.jaas.config";
/// The PBKDF2 iteration count, which equals Kafka's default for SCRAM credentials.
const CHECKSUM_ITERATIONS: u32 = 4096;

/// An unknown key is kept if it is at most this many edits away from a known one. A longer difference may be a secret.
const MAX_TYPOS: usize = 2;

pub(super) fn redact(mut properties: BTreeMap<String, String>) -> BTreeMap<String, String> {
    properties.retain(|key, _| is_kept(key));
    for (key, value) in &mut properties {
        if key == "super.users" {
            *value = redact_super_users(value);
        } else if !key.ends_with(JAAS_CONFIG) && !is_expected(key, value) {
            *value = placeholder(value).to_owned();
        }
    }
    redact_jaas_entries(&mut properties);
    properties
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
    let entries = users.split(';').map(|entry| match entry {
        _ if is_principal(entry) => entry,
        _ if entry.contains(':') => UNRESOLVED,
        _ => placeholder(entry),
    });
    entries.collect::<Vec<_>>().join(";")
}

pub(super) fn has_checksum(value: &str) -> bool {
    value.contains(CHECKSUM_PREFIX)
}

/// The keys of the PLAIN entries with which the nodes connect to each other.
fn keys_of_node_accounts(properties: &BTreeMap<String, String>) -> Vec<String> {
    let keys = [
        "controller.listener.names",
        "inter.broker.listener.name",
        "security.inter.broker.protocol",
    ];
    let lists = keys.into_iter().filter_map(|key| properties.get(key));
    let listeners = lists.flat_map(|list| list.split(','));
    listeners
        .map(|name| {
            format!(
                "listener.name.{}.plain.{JAAS_CONFIG}",
                name.trim().to_lowercase()
            )
        })
        .collect()
}

/// Replaces the secrets in JAAS entries with checksums or placeholders. The operation is idempotent.
pub(super) fn redact_jaas_entries(properties: &mut BTreeMap<String, String>) {
    let node_keys = keys_of_node_accounts(properties);
    for (key, value) in properties
        .iter_mut()
        .filter(|(key, _)| key.ends_with(JAAS_CONFIG))
    {
        *value = redact_jaas_entry(value.trim(), node_keys.contains(key))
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
/// If it `connects_nodes`, the passwords of its own account become checksums.
fn redact_jaas_entry(mut text: &str, connects_nodes: bool) -> Option<String> {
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
    let module = if module.ends_with("LoginModule") && is_account(module) {
        module
    } else {
        REDACTED
    };
    let mut entry = format!("{module} required");
    let own_account = options
        .get("username")
        .copied()
        .filter(|name| is_account(name));
    for (&name, &value) in &options {
        let user = name.strip_prefix("user_").filter(|user| is_account(user));
        let value = match (name, user.or(own_account)) {
            ("username", _) => own_account.unwrap_or(UNRESOLVED).to_owned(),
            _ if user.is_none() && !["password", "tokenauth"].contains(&name) => continue,
            _ if is_checksum(value) => value.to_owned(),
            _ if !connects_nodes || name == "tokenauth" => placeholder(value).to_owned(),
            (_, Some(account)) if own_account == Some(account) && !value.contains("${") => {
                checksum(account, value)
            }
            // Another node may connect with this account, so a comparison must know that the password is unknown.
            _ => UNRESOLVED.to_owned(),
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

fn is_checksum(value: &str) -> bool {
    value
        .strip_prefix(CHECKSUM_PREFIX)
        .is_some_and(|digits| digits.len() == 4)
}

/// A 16-bit checksum of a PLAIN password, which shows a mismatch between nodes. It also confirms a guess of a weak password.
fn checksum(user: &str, password: &str) -> String {
    let (salt, mut bits) = (format!("kraftsim collect {user}"), [0; 2]);
    pbkdf2::pbkdf2_hmac::<sha2::Sha256>(
        password.as_bytes(),
        salt.as_bytes(),
        CHECKSUM_ITERATIONS,
        &mut bits,
    );
    format!("{CHECKSUM_PREFIX}{:04x}", u16::from_be_bytes(bits))
}

#[cfg(test)]
mod tests {
    use config::properties::Properties;
    use determinism::Rng;

    use super::*;

    const MARKER: &str = "ZQXJ4711";
    const LINES: [&str; 18] = [
        "broker.rack=eu-1",
        "super.users=User:admin;User:CN=node,O=example",
        "log.retention.hours=168",
        "metric.reporters=org.example.Reporter",
        "compression.type=lz4",
        "inter.broker.listener.name=INTERNAL",
        "advertised.listeners=INTERNAL://host:9092",
        "ssl.keystore.location=/etc/k.jks",
        "ssl.key.password=ZQXJ4711",
        "ssl.keystore.pasword=ZQXJ4711",
        "rsm.config.storage.secret.access.key=ZQXJ4711",
        "confluent.license=header.ZQXJ4711.signature",
        "config.providers.vault.param.token=ZQXJ4711",
        "# password ZQXJ4711",
        "sasl.oauthbearer.token.endpoint.url=user:ZQXJ4711@example.invalid/t",
        "listener.name.internal.plain.sasl.jaas.config=a.PlainLoginModule required username=\"a\" password=\"ZQXJ4711\" user_a=\"ZQXJ4711\";",
        "listener.name.client.plain.sasl.jaas.config=a.PlainLoginModule required user_b=\"ZQXJ4711\" token=\"ZQXJ4711\";",
        "ssl.keystore.key=-----BEGIN KEY----- \\\nZQXJ4711 \\\n-----END KEY-----",
    ];

    fn redacted(text: &str) -> BTreeMap<String, String> {
        let properties = Properties::parse("server.properties", &text.to_owned().into()).unwrap();
        redact(
            properties
                .iter()
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .collect(),
        )
    }

    #[test]
    fn no_typing_error_keeps_a_secret() {
        for seed in 0..320 {
            let (mut rng, mut lines) = (Rng::from_seed(seed), LINES);
            rng.shuffle(&mut lines);
            let mut text = lines[..8].join("\n");
            for _ in 0..rng.range(1, 3) {
                let positions: Vec<_> = text
                    .match_indices(['\n', '=', '"', '\\', ';', ' '])
                    .map(|(at, _)| at)
                    .collect();
                let at = *rng.pick(&positions).unwrap();
                text.replace_range(
                    at..=at,
                    rng.pick(&["", "", " ", "\\\n", "=\n", "\n"]).unwrap(),
                );
            }
            let stored = format!("{:?}", redacted(&text));
            assert!(!stored.contains(MARKER), "seed {seed}:\n{text}\n{stored}");
        }
    }

    #[test]
    fn the_values_that_checks_read_are_kept_and_only_the_account_of_the_nodes_has_checksums() {
        let stored = redacted(&LINES.join("\n"));
        for (key, value) in LINES[..7].iter().filter_map(|line| line.split_once('=')) {
            assert_eq!(stored[key], value);
        }
        assert_eq!(stored["ssl.keystore.pasword"], REDACTED);
        for line in [
            "sasl.enabled.mechanisms=PLAIN,hunter2",
            "sasl.jaas.config=a.PlainLoginModule required username=\"admin:hunter2\";",
        ] {
            assert!(
                !format!("{:?}", redacted(line)).contains("hunter2"),
                "{line}"
            );
        }
        let with_checksum = stored.iter().filter(|(_, value)| has_checksum(value));
        assert!(
            with_checksum
                .map(|(key, _)| key)
                .eq(["listener.name.internal.plain.sasl.jaas.config"])
        );
    }
}
