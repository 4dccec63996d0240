//! The properties whose values a check reads, each with the form that the check expects. A value of another form may have
//! swallowed the next line or a comment, and with it a secret.

use std::iter::once;
use std::mem::replace;
use std::path::Path;

use files::misplaced_secret::has_secret_key;
use releases::definitions::{Definition, Validator, ValueKind};
use releases::{Definitions, Release, split_listener_prefix};

use super::pattern::pattern;

/// The pattern of an address after `$prefix`. Only an IPv6 address has more colons; another one may be that of a `key:value` line.
macro_rules! address {
    ($prefix:literal) => {
        pattern!(concat!(
            $prefix,
            r"(\[?[\w.%-]*\]?|\[?[\da-fA-F:.]+(%[\w.-]+)?\]?):-?\d+$"
        ))
    };
}

pub(super) const DIRECTORY_KEYS: [&str; 4] = [
    "log.dir",
    "log.dirs",
    "metadata.log.dir",
    "cordoned.log.dirs",
];

/// Whether a check reads this value of `key`. Of other values, it matters at most that they are set.
pub(super) fn is_read(key: &str, value: &str) -> bool {
    has_form(key, "").is_some()
        || DIRECTORY_KEYS.contains(&key)
        || key.ends_with("ssl.principal.mapping.rules") && value.trim() == "DEFAULT"
}

/// The position of the first list item in `value` that a check reads, and that has an unexpected form.
pub(super) fn unexpected_from(key: &str, value: &str) -> Option<usize> {
    let is_unexpected = |item: &str| {
        // An unresolved reference names a secret, and does not contain it.
        let text = pattern!(r"\$\{[\w./:-]*\}").replace_all(item.trim(), "0");
        !text.is_empty() && text != "0" && has_form(key, &text) == Some(false)
    };
    Some(items(key, value).find(|(_, item)| is_unexpected(item))?.0)
}

/// The list items of a value, with their positions.
fn items<'a>(key: &str, value: &'a str) -> impl Iterator<Item = (usize, &'a str)> {
    let items = value.split(if key == "super.users" { ';' } else { ',' });
    items.scan(0, |start, item| {
        Some((replace(start, *start + item.len() + 1), item))
    })
}

/// Whether a list item of `key` has the expected form; `None` if there is no such form.
fn has_form(key: &str, item: &str) -> Option<bool> {
    let form = match split_listener_prefix(key).1 {
        "listeners" | "advertised.listeners" => address!(r"^[\w.-]+://"),
        "controller.quorum.voters" => address!(r"^\d+@([\w-]+://)?"),
        "controller.quorum.bootstrap.servers" | "max.connections.per.ip.overrides" => {
            address!(r"^([\w-]+://)?")
        }
        "listener.security.protocol.map" => {
            pattern!(r"(?i)^[\w.-]+\s*:\s*((SASL_)?(PLAINTEXT|SSL)|0)$")
        }
        "allow.everyone.if.no.acl.found"
        | "config.providers"
        | "control.plane.listener.name"
        | "controller.listener.names"
        | "early.start.listeners"
        | "inter.broker.listener.name"
        | "metrics.recording.level" => pattern!(r"^[\w-]+$"),
        "sasl.enabled.mechanisms"
        | "sasl.mechanism.controller.protocol"
        | "sasl.mechanism.inter.broker.protocol" => {
            return Some(is_usual_mechanism(item) || pattern!(r"^[A-Z\d_-]{1,20}$").is_match(item));
        }
        "broker.rack" => pattern!(r"^[\w/-]+$"),
        key if names_classes(key) => pattern!(r"^[\w.$]+$"),
        key => {
            let definitions = definitions(key);
            return definitions
                .filter_map(|definition| has_type(definition, item))
                .max();
        }
    };
    Some(form.is_match(item) && !has_secret_key(once(item)))
}

fn is_usual_mechanism(item: &str) -> bool {
    pattern!(r"(?i)^(plain|gssapi|oauthbearer|scram-sha-(256|512))$").is_match(item)
}

/// The position of the first list item in `value` that a stray backslash may have taken from another line. `line_starts` has the
/// positions at which the value continues on a new line. A name can be any word, so its form does not tell it from a password.
pub(super) fn continued_from(
    key: &str,
    value: &str,
    line_starts: &[usize],
    listeners: &[&str],
) -> Option<usize> {
    let is_continued = |(start, item): &(usize, &str)| {
        let (text, first) = (item.trim(), start + item.len() - item.trim_start().len());
        line_starts.iter().any(|at| {
            let starts_attribute = || pattern!(r"^,?\s*[A-Za-z]+=").is_match(&value[*at..]);
            match text.get(at.saturating_sub(first)..) {
                None | Some("") => false,
                Some(_) if *at > first => key != "super.users" || !starts_attribute(),
                Some(_) => !listeners.contains(&text) && !is_unlike_a_password(key, text),
            }
        })
    };
    Some(items(key, value).find(is_continued)?.0)
}

fn is_unlike_a_password(key: &str, item: &str) -> bool {
    let form = match split_listener_prefix(key).1 {
        _ if pattern!(r"^\$\{\w+:[\w./:-]*\}$").is_match(item) => return true,
        "super.users" => pattern!(r"^(User|Group):"),
        key if DIRECTORY_KEYS.contains(&key) => {
            return Path::new(item).is_dir()
                || pattern!(r"^/[a-z][a-z\d._-]*(/[\w.-]*)*$").is_match(item);
        }
        key if key.starts_with("sasl.") && key.contains("mechanism") => {
            return is_usual_mechanism(item);
        }
        key if names_classes(key) => pattern!(r"^([a-z][a-z\d_]*\.)+[A-Z][\w$]*$"),
        // The password of a keystore has at least six characters.
        _ if pattern!(r"^[+-]?[\d.]+[eEdDfF]?\d*$").is_match(item) => return item.len() < 6,
        key => {
            let is_typed =
                definitions(key).any(|definition| has_type(definition, item) == Some(true));
            // An address or an entry of a map has a colon, and then its form decides.
            return is_typed || item.contains(':');
        }
    };
    form.is_match(item)
}

/// Whether an entry of `super.users` is a plain name, a URI, or a distinguished name with the attributes that Java knows.
pub(super) fn is_principal(entry: &str) -> bool {
    let (kind, name) = entry.trim().split_once(':').unwrap_or(("=", ""));
    let attribute = pattern!(
        r"(?i)^\s*(CN|L|ST|O|OU|C|STREET|DC|UID|EMAILADDRESS|SERIALNUMBER|[\d.]+)=(#[0-9a-f]+|[\w.@*-]*|[a-z &'-]+\.?)\s*$"
    );
    let letters = name
        .replace("\\,", "")
        .replace(|c: char| !c.is_ascii(), "a");
    let is_name = is_account(name)
        || pattern!(r"^[a-z]+://[\w./-]+$").is_match(name)
        || letters.split(',').all(|part| attribute.is_match(part));
    is_account(kind) && is_name && !has_secret_key(once(entry))
}

pub(super) fn is_account(name: &str) -> bool {
    pattern!(r"^[\w.@/*+-]+$").is_match(name)
}

/// Whether a value of [`DIRECTORY_KEYS`] has only paths. One that does not exist must not look like a property or a comment.
pub(super) fn has_only_paths(value: &str) -> bool {
    let mut paths = value.split(',').map(str::trim);
    paths.all(|path| {
        // A parent directory may be named after a host, which has as many dots as a property.
        let rest = pattern!(r"^([a-z\d._-]*/)*").replace(path, "");
        Path::new(path).is_dir()
            || !pattern!(r"(?i)[=#!\t\n]|: |[a-z]\.[a-z]+([ :]|\.[a-z])|\$\{redacted")
                .is_match(&rest)
    })
}

fn definitions(key: &str) -> impl Iterator<Item = &'static Definition> {
    let releases = Release::ALL.into_iter();
    releases.filter_map(move |release| Some(Definitions::of(release).get(key)?.1))
}

fn names_classes(key: &str) -> bool {
    let suffixes = [
        ".class",
        ".class.name",
        ".reporters",
        ".assignors",
        "security.providers",
    ];
    suffixes.iter().any(|suffix| key.ends_with(suffix))
}

/// Whether `item` is a number, a truth value or one of a fixed set of words, as the definition requires. Kafka validates all of these.
fn has_type(definition: &Definition, item: &str) -> Option<bool> {
    let is_among = |words: &[&str]| words.iter().any(|word| word.eq_ignore_ascii_case(item));
    Some(match (definition.kind, &definition.valid) {
        (ValueKind::Boolean, _) => is_among(&["true", "false"]),
        (ValueKind::Short | ValueKind::Int | ValueKind::Long | ValueKind::Double, _) => {
            pattern!(r"^[+-]?[\d.]+([eE][+-]?\d+)?[dDfF]?$").is_match(item)
        }
        (_, Validator::MetadataVersion) => pattern!(r"^[\d.]+(-IV\d+)?$").is_match(item),
        (
            _,
            Validator::OneOf(words)
            | Validator::OneOfAnyCase(words)
            | Validator::ListOf(words)
            | Validator::Distinct { words, .. },
        ) if !words.is_empty() => is_among(words),
        _ => return None,
    })
}
