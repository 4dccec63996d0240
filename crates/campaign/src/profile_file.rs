//! Parses a profile file: the TOML that sets the cluster sizes and fault weights of an exploration. Each error names its line and key.

use std::collections::BTreeMap;

use engine::describe::escape_unprintable;
use scenario::{duration, nearest};
use search::explore::{FaultContract, QuorumKind, Recipe, RecipeError};
use serde::Deserialize;
use toml::{Spanned, Value};

type Entries = BTreeMap<String, Spanned<Value>>;

const KEYS: [&str; 13] = [
    "version",
    "voters",
    "max-observers",
    "quorum",
    "small-snapshots",
    "disk-faults",
    "faults-for",
    "max-pause",
    "at-activations",
    "changes",
    "clients",
    "power-fails-everywhere",
    "faults",
];

/// The legacy key names, as `(legacy name, current name)`.
const ALIASES: [(&str, &str); 4] = [
    ("most-observers", "max-observers"),
    ("longest-pause", "max-pause"),
    ("small-checkpoints", "small-snapshots"),
    ("disk-mishaps", "disk-faults"),
];

/// The legacy fault names, as `(legacy name, current name)`.
const FAULT_ALIASES: [(&str, &str); 3] = [
    ("wrong-clocks", "clock-skew"),
    ("wrong-names", "dns-errors"),
    ("hasty-stops", "early-stops"),
];

const MAX_VALUE_EXCERPT_CHARS: usize = 40;

struct ProfileFile<'a> {
    text: &'a str,
    entries: Entries,
    faults: Entries,
}

#[derive(Deserialize)]
struct FaultsOnly {
    faults: Entries,
}

/// Parses a profile file into a [`Recipe`], the parameters from which each seed generates its cluster and its faults.
pub(super) fn parse_recipe(text: &str) -> Result<Recipe, String> {
    let entries: Entries = toml::from_str(text).map_err(|error| {
        let line = error.span().map_or(1, |span| line_of(text, span.start));
        format!("line {line}: {}", escape_unprintable(error.message()))
    })?;
    let faults = toml::from_str::<FaultsOnly>(text).map(|only| only.faults);
    let mut file = ProfileFile {
        text,
        entries,
        faults: faults.unwrap_or_default(),
    };
    // Check the version first, because a newer format may have keys that this build would report as unknown.
    if let Some(version) = file.optional("version", "a number, such as 1", number)? {
        files::format_version::check(version)
            .map_err(|newer| file.error_at(&file.entries["version"], &newer.to_string()))?;
    }
    rename_keys(text, &mut file.entries, &ALIASES)?;
    rename_keys(text, &mut file.faults, &FAULT_ALIASES)?;
    file.check_keys()?;
    let recipe = Recipe {
        voters: file.required(
            "voters",
            "a list of one or more numbers, such as [3, 5]",
            numbers,
        )?,
        most_observers: file.number("max-observers")?,
        quorum: file.optional("quorum", "\"static\" or \"dynamic\"", quorum)?,
        small_checkpoints: file.number("small-snapshots")?,
        disk_mishaps: file.number("disk-faults")?,
        faults_for_ms: file.required(
            "faults-for",
            "two times, the shorter one first, such as [\"20s\", \"60s\"]",
            duration_range_ms,
        )?,
        longest_pause_ms: file.required("max-pause", "a time, such as \"3s\"", duration_ms)?,
        at_activations: file.flag("at-activations")?,
        changes: file.flag("changes")?,
        clients: file.flag("clients")?,
        contract: if file.flag("power-fails-everywhere")? {
            FaultContract::Outside // The cluster need not recover, so only safety is checked.
        } else {
            FaultContract::Within
        },
        faults: file.fault_weights()?,
    };
    recipe.check().map_err(|error| file.recipe_error(&error))?;
    Ok(recipe)
}

fn rename_keys(text: &str, entries: &mut Entries, aliases: &[(&str, &str)]) -> Result<(), String> {
    for &(old, new) in aliases {
        if let Some(value) = entries.remove(old)
            && let Some(other) = entries.insert(new.to_owned(), value)
        {
            let line = line_of(text, other.span().start);
            return Err(format!(
                "line {line}: `{old}` is an earlier name of `{new}`; remove one of them"
            ));
        }
    }
    Ok(())
}

fn numbers(value: &Value) -> Option<Vec<u64>> {
    let list = value.as_array().filter(|list| !list.is_empty())?;
    list.iter().map(number).collect()
}

fn number(value: &Value) -> Option<u64> {
    value.as_integer()?.try_into().ok()
}

fn quorum(value: &Value) -> Option<QuorumKind> {
    let name = value.as_str()?;
    QuorumKind::ALL.into_iter().find(|kind| kind.name() == name)
}

fn duration_ms(value: &Value) -> Option<u64> {
    Some(duration::parse(value.as_str()?).ok()?.as_millis())
}

fn duration_range_ms(value: &Value) -> Option<(u64, u64)> {
    match value.as_array()?.as_slice() {
        [min, max] => Some((duration_ms(min)?, duration_ms(max)?)).filter(|(min, max)| min <= max),
        _ => None,
    }
}

impl ProfileFile<'_> {
    fn check_keys(&self) -> Result<(), String> {
        if let Some((key, value)) = self.faults.iter().find(|(key, _)| {
            KEYS.contains(&key.as_str()) || ALIASES.iter().any(|(old, _)| old == key)
        }) {
            return Err(self.error_at(
                value,
                &format!("`{key}` is not a fault; move it above the line [faults]"),
            ));
        }
        let is_unknown = |(key, _): &(&String, _)| !KEYS.contains(&key.as_str());
        let Some((key, value)) = self.entries.iter().find(is_unknown) else {
            return Ok(());
        };
        let advice = match nearest(key, KEYS) {
            Some(suggestion) => format!("did you mean `{suggestion}`?"),
            None => format!("there are {}", KEYS.join(", ")),
        };
        let message = format!("there is no key `{}`; {advice}", escape_unprintable(key));
        Err(self.error_at(value, &message))
    }

    fn required<T>(
        &self,
        key: &str,
        expected: &str,
        read: impl Fn(&Value) -> Option<T>,
    ) -> Result<T, String> {
        self.optional(key, expected, read)?
            .ok_or_else(|| format!("the key `{key}` is missing; it is {expected}"))
    }

    fn optional<T>(
        &self,
        key: &str,
        expected: &str,
        read: impl Fn(&Value) -> Option<T>,
    ) -> Result<Option<T>, String> {
        self.entries
            .get(key)
            .map(|value| {
                read(value.get_ref()).ok_or_else(|| self.value_error(key, value, expected))
            })
            .transpose()
    }

    fn number(&self, key: &str) -> Result<u64, String> {
        Ok(self
            .optional(key, "a whole number, such as 20", number)?
            .unwrap_or(0))
    }

    fn flag(&self, key: &str) -> Result<bool, String> {
        Ok(self.optional(key, "true or false", Value::as_bool)? == Some(true))
    }

    fn fault_weights(&self) -> Result<BTreeMap<String, u32>, String> {
        let expected = "a part of the file that begins with the line [faults]";
        self.optional("faults", expected, |value| value.as_table().map(|_| ()))?;
        self.faults
            .iter()
            .map(|(fault, value)| {
                let weight = number(value.get_ref()).and_then(|weight| weight.try_into().ok());
                let expected = "a whole number, such as 3";
                let weight = weight.ok_or_else(|| self.value_error(fault, value, expected))?;
                Ok((fault.clone(), weight))
            })
            .collect()
    }

    fn value_error(&self, key: &str, value: &Spanned<Value>, expected: &str) -> String {
        let source = self.text.get(value.span()).unwrap_or_default();
        let mut excerpt = source.lines().next().unwrap_or_default().to_owned();
        if let Some((end, _)) = excerpt.char_indices().nth(MAX_VALUE_EXCERPT_CHARS) {
            excerpt.truncate(end);
            excerpt.push('…');
        }
        let message = format!(
            "`{}` is {}, and must be {expected}",
            escape_unprintable(key),
            escape_unprintable(&excerpt)
        );
        self.error_at(value, &message)
    }

    /// The error for a value that parses but does not describe a valid cluster.
    fn recipe_error(&self, error: &RecipeError) -> String {
        let value = match error {
            RecipeError::Number { key, .. } => self.entries.get(*key),
            RecipeError::Fault(fault) => self.faults.get(&fault.0),
            RecipeError::Quirk(_) => None, // An unknown bug name, which no key of the file sets.
        };
        value.map_or(error.to_string(), |value| {
            self.error_at(value, &error.to_string())
        })
    }

    fn error_at(&self, value: &Spanned<Value>, message: &str) -> String {
        format!("line {}: {message}", line_of(self.text, value.span().start))
    }
}

fn line_of(text: &str, byte: usize) -> usize {
    let prefix = text.bytes().take(byte);
    prefix.filter(|byte| *byte == b'\n').count() + 1
}

#[cfg(test)]
mod tests {
    use super::{ALIASES, FAULT_ALIASES, parse_recipe};

    #[test]
    fn legacy_and_current_key_names_give_the_same_recipe() {
        let text = include_str!("../profiles/chaos3.toml");
        let current = parse_recipe(text).unwrap();
        for (old, new) in ALIASES[2..].iter().chain(&FAULT_ALIASES) {
            assert!(text.contains(new), "{new}");
            assert_eq!(parse_recipe(&text.replace(new, old)).unwrap(), current);
            let both = parse_recipe(&text.replace(new, &format!("{old} = 1\n{new}")));
            assert!(both.unwrap_err().contains("remove one of them"), "{new}");
        }
        let error = parse_recipe(&text.replace("disk-faults = 20", "disk-faults = 101"));
        assert!(error.unwrap_err().starts_with("line 6: "));
    }

    #[test]
    fn errors_are_reported_with_their_line_and_key() {
        let text = include_str!("../profiles/tiny.toml");
        assert!(parse_recipe(text).is_ok());
        assert_eq!(
            parse_recipe(&text.replace("max-pause", "longest-pause")),
            parse_recipe(text)
        );
        assert!(parse_recipe(&format!("longest-pause = \"1s\"\n{text}")).is_err());
        let line_number = |key: &str| {
            let index = text.lines().position(|line| line.starts_with(key));
            index.unwrap_or_else(|| panic!("{key}")) + 1
        };
        for (key, bad_line, message) in [
            ("crash =", "crahs = 1", "unknown fault `crahs`"),
            (
                "crash =",
                "crash = -1",
                "`crash` is -1, and must be a whole number, such as 3",
            ),
            (
                "voters =",
                "votres = [1]",
                "there is no key `votres`; did you mean `voters`?",
            ),
            (
                "voters =",
                "voters = \"3\"",
                "`voters` is \"3\", and must be a list of one or more numbers, such as [3, 5]",
            ),
            (
                "voters =",
                "voters = [50]",
                "a number of voters is 50, and must be 1 to 9",
            ),
            ("voters =", "voters = [1", ""),
            (
                "voters =",
                "voters = []",
                "`voters` is [], and must be a list of one or more",
            ),
            (
                "crash =",
                "disk-mishaps = 5",
                "`disk-mishaps` is not a fault; move it above",
            ),
            (
                "faults-for =",
                "faults-for = [\"2s\", \"1s\"]",
                "`faults-for` is [\"2s\", \"1s\"], and must be two times, the shorter one first",
            ),
            (
                "faults-for =",
                "faults-for = [\"1s\"]",
                "`faults-for` is [\"1s\"], and must be two times",
            ),
            (
                "max-pause =",
                "max-pause = \"500\"",
                "`max-pause` is \"500\", and must be a time",
            ),
        ] {
            let mut lines: Vec<_> = text.lines().collect();
            lines[line_number(key) - 1] = bad_line;
            let error = parse_recipe(&lines.join("\n")).unwrap_err();
            let prefix = if message.is_empty() {
                "line ".to_owned()
            } else {
                format!("line {}: ", line_number(key))
            };
            assert!(
                error.starts_with(&(prefix + message)),
                "{bad_line}: {error}"
            );
        }
    }

    #[test]
    fn a_missing_key_is_reported() {
        let missing = parse_recipe("voters = [1]\n").unwrap_err();
        assert!(
            missing.contains("the key `faults-for` is missing; it is two times"),
            "{missing}"
        );
    }
}
