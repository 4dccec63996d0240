//! Typed access to `server.properties` values, checked against a release's key definitions (Kafka's `ConfigDef`).

use std::collections::{BTreeMap, BTreeSet};

use records::feature::{FeatureTable, ReleaseLine};
use releases::config::ZooKeeperServer;
use releases::definitions::{Comparison, Default, Definition, Relation, Validator, ValueKind};
use releases::{ConfigRules, Definitions};

use super::error::{abbreviate, invalid_value, reject};
use super::{ConfigError, quorum};
use crate::{parse_java_double, parse_java_integer};

/// Maximum number of comma-separated items in a value.
pub const MAX_ITEMS: usize = 1000;

/// The raw properties of a configuration by key. If a key appears several times, the last line applies.
pub(crate) type Entries = BTreeMap<String, String>;

/// The configured properties, with the release's defaults for the missing ones.
pub(super) struct Values<'a> {
    pub(super) definitions: &'static Definitions,
    pub(super) rules: &'a ConfigRules,
    pub(super) entries: &'a Entries,
}

/// Removes the characters that Java's `String.trim` removes: all code points up to U+0020.
pub fn trim(text: &str) -> &str {
    text.trim_matches(|character| character <= ' ')
}

fn is_java_regex_whitespace(character: char) -> bool {
    matches!(character, ' ' | '\t' | '\n' | '\u{b}' | '\u{c}' | '\r')
}

/// Splits a trimmed value at its commas, and removes the whitespace around each item.
pub(super) fn items(text: &str) -> impl Iterator<Item = &str> {
    text.split(',')
        .map(|item| item.trim_matches(is_java_regex_whitespace))
}

impl Values<'_> {
    pub(super) fn supports_zookeeper(&self) -> bool {
        self.rules.zookeeper_server == ZooKeeperServer::Known
    }
    pub(super) fn voters(&self) -> Result<Vec<(records::NodeId, quorum::HostAndPort)>, String> {
        let list = self.list(quorum::VOTERS).unwrap_or_default();
        quorum::voters(list, self.rules.host_prefix)
    }

    pub(super) fn bootstrap_servers(&self) -> Result<Vec<quorum::HostAndPort>, String> {
        let list = self.list(quorum::BOOTSTRAP_SERVERS).unwrap_or_default();
        quorum::bootstrap_servers(&list, self.rules.host_prefix)
    }

    /// Checks that all values are valid and all required keys are present. Returns the error that Kafka would report first.
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        for (key, value) in self.entries {
            let item_count = value.split(',').count();
            if item_count > MAX_ITEMS && self.definitions.get(key).is_some() {
                return Err(ConfigError::TooMuch {
                    what: format!("{key} contains {item_count} items"),
                    most: MAX_ITEMS,
                });
            }
        }
        let invalid = self.entries.iter().filter_map(|(key, value)| {
            let (position, definition) = self.definitions.get(key)?;
            let expected = value_error(definition, value, self)?;
            let error = invalid_value(key, &display_value(definition, value), &expected);
            Some((position, error))
        });
        let missing = self
            .definitions
            .required()
            .filter_map(|(position, definition)| {
                let key = definition.key;
                let is_missing = !self.entries.contains_key(key);
                is_missing.then_some((position, ConfigError::Missing { key }))
            });
        match invalid.chain(missing).min_by_key(|(position, _)| *position) {
            Some((_, error)) => Err(error),
            None => Ok(()),
        }
    }

    /// Checks the constraints between properties, for keys that start with one of `prefixes`. `relation.is` is the comparison operator.
    pub(super) fn check_relations(&self, prefixes: &[&str]) -> Result<(), ConfigError> {
        let keys = self.entries.keys().map(String::as_str);
        for relation in self.definitions.relations(keys) {
            let mut prefixes = prefixes.iter();
            let applies = prefixes.any(|prefix| relation.left.starts_with(prefix));
            if applies && !self.relation_holds(relation) {
                let (left, right, comparison) =
                    (relation.left, relation.right, relation.is.description());
                let found = self.text(left).unwrap_or("nothing");
                let remedy = format!("it must be {comparison} {right}");
                return reject(format!("{left} is {found}"), &remedy);
            }
        }
        Ok(())
    }

    fn relation_holds(&self, relation: &Relation) -> bool {
        let items = || self.list(relation.left).unwrap_or_default();
        let operand = |operand: &str| operand.parse().ok().or_else(|| self.number(operand));
        let operands = || operand(relation.left).zip(operand(relation.right));
        match relation.is {
            // The list property `left` must have exactly `right` items.
            Comparison::Counts => relation.right.parse() == Ok(items().len()),
            // Each item of the list property `left` must be a qualified class name, or one of the names in `right`.
            Comparison::Names => items().iter().all(|item| {
                item.contains('.') || relation.right.split(',').any(|name| name == item)
            }),
            Comparison::AtLeast => operands().is_none_or(|(left, right)| left >= right),
            Comparison::AtMost => operands().is_none_or(|(left, right)| left <= right),
            Comparison::Below => operands().is_none_or(|(left, right)| left < right),
        }
    }

    pub(super) fn is_set(&self, key: &str) -> bool {
        self.entries.contains_key(key)
    }

    /// The value in the file, or else the default, trimmed; `None` if there is neither, or if the release lacks the key.
    pub(super) fn text(&self, key: &str) -> Option<&str> {
        if let Some(value) = self.entries.get(key) {
            return self.definitions.get(key).map(|_| trim(value));
        }
        match self.definitions.get(key)?.1.default {
            Default::Value(value) => Some(value),
            Default::Absent | Default::Required => None,
        }
    }

    pub(super) fn number(&self, key: &str) -> Option<i64> {
        parse_java_integer(self.text(key)?)
    }

    /// An integer that is known to fit in 32 bits; `fallback` in a release that does not have the key.
    pub(super) fn int(&self, key: &str, fallback: i32) -> i32 {
        let number = self.number(key).map(i32::try_from);
        number.map_or(fallback, |number| {
            number.expect("a checked value fits its type")
        })
    }

    /// A 64-bit integer, for a key with a default in every release.
    pub(super) fn long(&self, key: &str) -> i64 {
        self.number(key).expect("every release has a default")
    }

    /// A boolean; false in a release that does not have the key.
    pub(super) fn is_enabled(&self, key: &str) -> bool {
        self.text(key)
            .is_some_and(|text| text.eq_ignore_ascii_case("true"))
    }

    pub(super) fn select_by_flag<T>(&self, key: &str, off: T, on: T) -> T {
        if self.is_enabled(key) { on } else { off }
    }

    /// A list, for keys that the release defines as a list or as comma-separated text; `None` if there is no value.
    pub(super) fn list(&self, key: &str) -> Option<Vec<String>> {
        let text = self.text(key)?;
        let (_, definition) = self.definitions.get(key)?;
        let mut list: Vec<String> = items(text).map(str::to_owned).collect();
        // An empty value has no items. For text, `Csv.parseCsvList` removes all empty items.
        if text.is_empty() || !matches!(definition.kind, ValueKind::List) {
            list.retain(|item| !item.is_empty());
        }
        if let Validator::Distinct { .. } = definition.valid {
            let mut seen = BTreeSet::new();
            list.retain(|item| seen.insert(item.clone()));
        }
        Some(list)
    }

    /// The `NAME:VALUE` items, read like `Csv.parseCsvMap`. If a name appears several times, its last value applies.
    pub(super) fn map(&self, key: &'static str) -> Result<Vec<(String, String)>, ConfigError> {
        let text = self.text(key).unwrap_or("");
        let mut pairs: Vec<(String, String)> = Vec::new();
        // Java's `split` removes empty items only at the end.
        let mut entries: Vec<&str> = items(text).collect();
        while entries.pop_if(|item| item.is_empty()).is_some() {}
        for item in entries {
            let Some((name, value)) = item.rsplit_once(':') else {
                let expected = "NAME:VALUE, and more after commas";
                return Err(invalid_value(key, &abbreviate(item), expected));
            };
            pairs.retain(|(earlier, _)| earlier != trim(name));
            pairs.push((trim(name).to_owned(), trim(value).to_owned()));
        }
        Ok(pairs)
    }
}

fn display_value(definition: &Definition, value: &str) -> String {
    match definition.kind {
        ValueKind::Password => "(hidden)".to_owned(),
        _ => abbreviate(value),
    }
}

/// Describes what the key expects; `None` if `value` is valid.
fn value_error(definition: &Definition, value: &str, values: &Values) -> Option<String> {
    let text = trim(value);
    let is_boolean = || text.eq_ignore_ascii_case("true") || text.eq_ignore_ascii_case("false");
    let expected = match definition.kind {
        ValueKind::Boolean if !is_boolean() => "true or false",
        ValueKind::Short if parse_java_integer::<i16>(text).is_none() => {
            "a whole number of 16 bits"
        }
        ValueKind::Int if parse_java_integer::<i32>(text).is_none() => "a whole number of 32 bits",
        ValueKind::Long if parse_java_integer::<i64>(text).is_none() => "a whole number of 64 bits",
        ValueKind::Double if parse_java_double(text).is_none() => "a decimal number",
        ValueKind::Class if text.is_empty() => "the name of a class",
        _ => return validator_error(definition, text, values),
    };
    Some(expected.to_owned())
}

fn validator_error(definition: &Definition, text: &str, values: &Values) -> Option<String> {
    let one_of = |allowed: &[&str]| format!("one of {}", allowed.join(", "));
    match &definition.valid {
        Validator::Any => None,
        Validator::Whole { min, max, also } => {
            let number: i64 = parse_java_integer(text)?;
            let is_valid = (*min..=*max).contains(&number) || *also == Some(number);
            let alternative = also.map_or_default(|value| format!(", or {value}"));
            (!is_valid).then(|| match max {
                &i64::MAX => format!("at least {min}{alternative}"),
                _ => format!("at least {min}, at most {max}{alternative}"),
            })
        }
        Validator::Decimal { min, max } => {
            let number = parse_java_double(text)?;
            // As in Kafka, NaN is accepted, because both comparisons are false.
            let is_outside = number < *min || number > *max;
            is_outside.then(|| format!("a number from {min} to {max}"))
        }
        Validator::NonEmpty => text
            .is_empty()
            .then(|| "a text that is not empty".to_owned()),
        Validator::OneOf(allowed) => (!allowed.contains(&text)).then(|| one_of(allowed)),
        Validator::OneOfAnyCase(allowed) => {
            let is_allowed = allowed
                .iter()
                .any(|choice| choice.eq_ignore_ascii_case(text));
            (!is_allowed).then(|| one_of(allowed))
        }
        Validator::ListOf(allowed) => {
            let is_known = |item: &str| allowed.contains(&item);
            let is_valid = text.is_empty() || items(text).all(is_known);
            (!is_valid).then(|| format!("a list of {}", allowed.join(", ")))
        }
        Validator::Distinct { words, needs_item } => {
            let is_known =
                |item: &str| !item.is_empty() && (words.is_empty() || words.contains(&item));
            let is_valid = text.is_empty() && !needs_item || items(text).all(is_known);
            (!is_valid).then(|| match words[..] {
                [] => "a list without empty items".to_owned(),
                _ => format!("a list of {} without empty items", words.join(", ")),
            })
        }
        Validator::Voters => values.voters().err(),
        Validator::Servers => values.bootstrap_servers().err(),
        Validator::MetadataVersion => {
            (!is_metadata_version(text)).then(|| "a release such as 3.9".to_owned())
        }
    }
}

/// The pre-KRaft metadata.version names that 3.9 still accepts, each with its number of internal versions (`-IV0`, `-IV1`, ...).
const PRE_KRAFT_VERSIONS: [(&str, u8); 20] = [
    ("0.8.0", 0),
    ("0.8.1", 0),
    ("0.8.2", 0),
    ("0.9.0", 0),
    ("0.10.0", 2),
    ("0.10.1", 3),
    ("0.10.2", 1),
    ("0.11.0", 3),
    ("1.0", 1),
    ("1.1", 1),
    ("2.0", 2),
    ("2.1", 3),
    ("2.2", 2),
    ("2.3", 2),
    ("2.4", 2),
    ("2.5", 1),
    ("2.6", 1),
    ("2.7", 3),
    ("2.8", 2),
    ("3.0", 1),
];

/// Whether 3.9 accepts this metadata.version name (3.9:server-common/…/MetadataVersion.java, `fromVersionString`).
pub fn is_metadata_version(name: &str) -> bool {
    let segments = if name.starts_with("0.") { 3 } else { 2 };
    let key: Vec<&str> = name.split('.').take(segments).collect();
    let key = key.join(".");
    let is_before_kraft = PRE_KRAFT_VERSIONS.iter().any(|(release, version_count)| {
        let versions = (0..*version_count).map(|number| format!("{release}-IV{number}"));
        key == *release || versions.into_iter().any(|version| key == version)
    });
    is_before_kraft
        || FeatureTable::for_line(ReleaseLine::V3_9)
            .metadata_version_named(name)
            .is_some()
}
