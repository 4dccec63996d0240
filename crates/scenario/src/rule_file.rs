//! Parses rule-set files. A rule is a Kafka behaviour that varies by release; a rule set is a base release plus overrides.

use releases::{Release, RuleChange};
use toml::de::{DeTable, DeValue};

use crate::token::{TokenKind, lines, tokenize};
use crate::{Problem, Span, Spanned};

const VERSION: &str = "1";
const FORMAT_HINT: &str = "a rule set has `version = 1`, `base = \"4.4.0\"`, and `[rules]` with lines such as `both_files = \"LegacyFile\"`";

fn format_error(span: Span, message: impl Into<String>) -> Problem {
    Problem::new(span, message).with_suggestion(FORMAT_HINT)
}

/// Whether `word` is the path of a rule-set file (`*.toml`) rather than a release name.
pub fn is_rule_file(word: &str) -> bool {
    word.rsplit_once('.')
        .is_some_and(|(_, suffix)| suffix.eq_ignore_ascii_case("toml"))
}

/// Parses the TOML of a rule-set file, and returns its base release with the overrides applied.
///
/// # Errors
///
/// If a key, a rule or a behaviour is unknown, or if the simulator does not support this combination of rules.
pub fn parse_rule_set(text: &str) -> Result<Release, Problem> {
    let table = DeTable::parse(text)
        .map_err(|error| format_error(error.span().unwrap_or(0..0), error.message()))?;
    let table = table.get_ref();
    let required = |key: &str| {
        table
            .get(key)
            .ok_or_else(|| format_error(0..0, format!("`{key}` is missing")))
    };
    let version = required("version")?;
    if !matches!(version.get_ref(), DeValue::Integer(number) if number.as_str() == VERSION) {
        let message = format!("this kraftsim reads rule sets of version {VERSION}");
        let hint = "write `version = 1`, or use a newer kraftsim for a newer file";
        return Err(Problem::new(version.span(), message).with_suggestion(hint));
    }
    for key in table.keys() {
        if !["version", "base", "rules"].contains(&&**key.get_ref()) {
            let message = format!("there is no key `{}`", key.get_ref());
            return Err(format_error(key.span(), message));
        }
    }
    let (base, rules) = (required("base")?, required("rules")?);
    let name = base
        .get_ref()
        .as_str()
        .ok_or_else(|| format_error(base.span(), "expected a release in quotes"))?;
    let release: Release = name
        .trim()
        .parse()
        .map_err(|error| Problem::new(base.span(), format!("{error}")))?;
    let mut changes = Vec::new();
    collect_overrides("", rules, &mut changes)?;
    if changes.is_empty() {
        return Err(format_error(rules.span(), "this rule set changes no rule"));
    }
    release
        .with_rules(&changes)
        .map_err(|error| Problem::new(rules.span(), error.to_string()))
}

/// Collects the rule overrides under `name`. Recurses, because TOML parses a dotted key as nested tables.
fn collect_overrides(
    name: &str,
    value: &toml::Spanned<DeValue<'_>>,
    changes: &mut Vec<RuleChange>,
) -> Result<(), Problem> {
    let invalid = |message: String| Problem::new(value.span(), message);
    match value.get_ref() {
        DeValue::Table(table) => table.iter().try_for_each(|(key, value)| {
            let dot = if name.is_empty() { "" } else { "." };
            collect_overrides(&format!("{name}{dot}{}", key.get_ref()), value, changes)
        }),
        DeValue::String(behaviour) if !name.is_empty() => {
            let change = RuleChange::named(name, behaviour);
            changes.push(change.map_err(|error| invalid(error.to_string()))?);
            Ok(())
        }
        _ => Err(invalid("expected a behaviour in quotes".to_owned()).with_suggestion(FORMAT_HINT)),
    }
}

/// Returns the tokens of a scenario that may be release names, because they follow `on`, `to`, `with` or `release`.
pub fn release_words(text: &str) -> Vec<Spanned<String>> {
    let mut words = Vec::new();
    for (line, start) in lines(text) {
        let tokens = tokenize(line, start).unwrap_or_default().tokens;
        let is_word = |kind: &TokenKind, keywords: &[&str]| {
            matches!(kind, TokenKind::Word(word)
            if keywords.contains(&word.as_str()))
        };
        let is_free_text =
            |kind: &TokenKind| *kind == TokenKind::Bar || is_word(kind, &["title", "shows", "set"]);
        if tokens.first().is_none_or(|first| is_free_text(&first.kind)) {
            continue;
        }
        let is_default = is_word(&tokens[0].kind, &[crate::parameters::KEYWORD]);
        for pair in tokens
            .windows(2)
            .skip(usize::from(is_default))
            .filter(|pair| is_default || is_word(&pair[0].kind, &["on", "to", "with", "release"]))
        {
            if let TokenKind::Word(word) | TokenKind::Text(word) = &pair[1].kind {
                words.push(Spanned::new(word.clone(), pair[1].span.clone()));
            }
        }
    }
    words
}

/// Returns a scenario's rule overrides, from `4.4.0+rule=value` and `with rule=value`.
pub fn rule_changes(text: &str) -> Vec<RuleChange> {
    let changes = |word: Spanned<String>| match word.value.parse::<Release>() {
        Ok(release) => release.changes().to_vec(),
        Err(_) if word.value.contains('=') => word.value.parse().into_iter().collect(),
        Err(_) => Vec::new(),
    };
    release_words(text).into_iter().flat_map(changes).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADER: &str = "version = 1\nbase = \"4.4.0\"\n";

    #[test]
    fn all_spellings_give_the_same_release() {
        let expected = "4.4.0+both_files=LegacyFile".parse().ok();
        for rules in [
            "[rules]\nboth_files = \"LegacyFile\"",
            "[rules]\nbootstrap.both-files = 'legacy-file' # why",
            "[rules]\n\"bootstrap.both_files\" = \"LegacyFile\"\r\n",
            "[rules.bootstrap]\nboth_files = \"LegacyFile\"",
        ] {
            let release = parse_rule_set(&format!("{HEADER}{rules}"));
            assert_eq!(release.ok(), expected, "{rules}");
        }
    }

    #[test]
    fn errors_report_their_line() {
        for (text, line) in [
            (format!("{HEADER}both_files = \"LegacyFile\""), 3),
            (format!("{HEADER}[rules]"), 3),
            (format!("{HEADER}[rules]\nboth_files = LegacyFile"), 4),
            (format!("{HEADER}[rules]\nboth_files = true"), 4),
            (format!("{HEADER}[rules]\n\nboth_files = \"Newer\""), 5),
            (HEADER.replace('1', "2"), 1),
            (HEADER.replace("4.4.0", "4.9") + "[rules]", 2),
        ] {
            let problem = parse_rule_set(&text).unwrap_err();
            assert_eq!(problem.position(&text).line, line, "{text}");
        }
    }
}
