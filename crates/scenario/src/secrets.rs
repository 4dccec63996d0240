//! Masks passwords in commands, and in the text of a scenario. Everything that prints a command of the user goes through here.
//!
//! A mask replaces each byte by `*`, so all positions in the text stay the same.

use releases::{is_known_key, may_be_secret};

use crate::action::{ClientAction, Declaration, MetadataRequest};
use crate::condition::{Condition, Entity, Fact};
use crate::token::tokenize;
use crate::{Action, Command, Problem, Span, mask_urls, parse_command};

/// Masks each value whose property may be a secret, and the credentials in URLs.
///
/// A masked command can still be parsed. In any other line, everything after such a property is masked, because a typing error
/// must not reveal the value.
pub fn without_secrets(text: &str) -> String {
    let mut follows_secret = false;
    let lines = text.split_inclusive('\n').map(|line| {
        let shown = if follows_secret && continues_value(line) {
            stars(line)
        } else {
            masked_line(line)
        };
        follows_secret = shown != line;
        shown
    });
    lines.collect()
}

/// [`without_secrets`] for a line that a run has printed, or is expected to print.
pub fn output_without_secrets(line: &str) -> String {
    masked_echo(line).unwrap_or_else(|| mask_heuristically(line, Kind::Prose))
}

/// Whether two lines of output differ only in the secrets of a command that they repeat. Transcripts of earlier releases and of
/// `--show-secrets` contain them.
pub fn is_same_output(line: &str, other: &str) -> bool {
    line == other || masked_echo(line).is_some_and(|masked| Some(masked) == masked_echo(other))
}

impl Problem {
    /// Masks any part of a secret that the message quotes from `text`.
    #[must_use]
    pub fn without_secrets(mut self, text: &str) -> Self {
        let masked = without_secrets(text);
        if let (Some(word), Some(shown)) =
            (text.get(self.span.clone()), masked.get(self.span.clone()))
            && word != shown
        {
            self.message = self.message.replace(word, shown);
            for token in tokenize(word, 0).unwrap_or_default().tokens {
                let quoted = format!("`{}`", token.kind.as_written());
                let shown = format!("`{}`", shown.get(token.span).unwrap_or_default());
                self.message = self.message.replace(&quoted, &shown);
            }
        }
        self
    }
}

impl Condition {
    /// The condition for a message, in which each config value that may be a secret is masked.
    #[must_use]
    pub fn without_secrets(&self) -> Self {
        let mut shown = self.clone();
        for clause in &mut shown.clauses {
            mask_fact(&mut clause.fact);
        }
        shown
    }
}

fn mask_fact(fact: &mut Fact) {
    if let Fact::Quantified(_, fact) = fact {
        mask_fact(fact);
    } else if let Fact::Exists(entity, _) = fact
        && let Entity::Config {
            key,
            value: Some(value),
            ..
        } = &mut **entity
    {
        *value = if may_be_secret(key) {
            stars(value)
        } else {
            mask_urls(value)
        };
    }
}

/// Whether a condition of the command compares a value that may be a secret.
fn compares_secret(command: &Command) -> bool {
    let condition = command.condition();
    condition.is_some_and(|condition| condition.without_secrets() != *condition)
        || command.deferred().is_some_and(compares_secret)
}

fn masked_line(line: &str) -> String {
    let (indent, rest) = line.split_at(line.len() - line.trim_start().len());
    if let Some(output) = rest.strip_prefix('|') {
        format!("{indent}|{}", output_without_secrets(output))
    } else if let Some(comment) = rest.strip_prefix('#') {
        let shown = masked_command(comment).filter(|shown| shown != comment);
        let shown = shown.unwrap_or_else(|| mask_heuristically(comment, Kind::Prose));
        format!("{indent}#{shown}")
    } else {
        masked_command(line).unwrap_or_else(|| mask_heuristically(line, Kind::Command))
    }
}

/// Whether a line does not start like a command. After a secret, such a line probably continues it, as in a PEM key.
fn continues_value(line: &str) -> bool {
    let start = line.len() - line.trim_start().len();
    // Strip the value's closing quote, or the parser would report an unterminated string instead of an unknown command.
    let unquoted = line
        .trim_end()
        .strip_suffix('"')
        .filter(|rest| !rest.contains('"'));
    !line.trim_start().starts_with(['#', '|'])
        && !["", "end"].contains(&line.trim())
        && parse_command(unquoted.unwrap_or(line))
            .is_err_and(|problem| problem.span.start == start && problem.suggestion.is_none())
}

/// Masks a command; `None` if the line does not parse. Lines that cannot contain a secret are not parsed.
fn masked_command(line: &str) -> Option<String> {
    if !line.contains("set")
        && !line.contains("config")
        && mask_heuristically(line, Kind::Command) == line
    {
        return None;
    }
    let command = parse_command(line).ok()?;
    let properties = properties(&command);
    let tokens = tokenize(line, 0).ok()?.tokens;
    let mut shown = mask_urls(line);
    let mut mask = |span: Span| shown.replace_range(span.clone(), &"*".repeat(span.len()));
    let is_compared = compares_secret(&command);
    let secret_start = |word: &str| match word.split_once('=') {
        Some((key, _)) if is_compared && crate::known::features().all(|name| name != key) => {
            Some(key.len() + 1)
        }
        _ => value_start(word, Kind::Word),
    };
    let mut has_secret = is_compared;
    for (key, value) in tokens.iter().zip(&tokens[1..]) {
        let pair = (key.kind.as_written(), value.kind.as_written());
        if properties.contains(&pair) && may_be_secret(pair.0) {
            mask(value.span.clone());
            has_secret = true;
        } else if let Some(start) = secret_start(&line[value.span.clone()]) {
            let closing = usize::from(line[value.span.clone()].ends_with('"'));
            mask(value.span.start + start..value.span.end - closing);
        }
    }
    let (command, rest) = shown.split_at(tokens.last()?.span.end);
    Some(match rest.split_once('#') {
        // A password without quotes can contain ` #`.
        Some((blanks, comment)) if has_secret => format!("{command}{blanks}#{}", stars(comment)),
        _ => command.to_owned() + &mask_heuristically(rest, Kind::Prose),
    })
}

/// The properties to which a command gives a value.
fn properties(command: &Command) -> Vec<(&str, &str)> {
    match command {
        Command::Declaration(Declaration::Set { key, value, .. }) => vec![(&key.value, value)],
        Command::Action(Action::Client(action)) => match action {
            ClientAction::SetTopicConfig { key, value, .. } => vec![(&key.value, &value.value)],
            ClientAction::Metadata(MetadataRequest::CreateTopic { configs, .. }) => {
                let configs = configs.iter();
                configs.map(|(key, value)| (&**key, &**value)).collect()
            }
            ClientAction::Metadata(MetadataRequest::AlterConfig { changes, .. }) => changes
                .iter()
                .filter_map(|change| Some((&*change.name, change.value.as_deref()?)))
                .collect(),
            _ => Vec::new(),
        },
        _ => command.deferred().map_or_else(Vec::new, properties),
    }
}

/// How many backticks are tried as the end of a command. The bound keeps a long line cheap.
const MAX_CLOSING_BACKTICKS: usize = 16;

/// Masks a command that a line of output quotes in backticks or after `when:`. `None` if no such command was parsed.
fn masked_echo(line: &str) -> Option<String> {
    let masked = |span: Span| {
        let command = masked_command(&line[span.clone()])?;
        Some([&line[..span.start], &command, &line[span.end..]].concat())
    };
    if let Some(command) = line.trim_start().strip_prefix("when: ") {
        return masked(line.len() - command.len()..line.len());
    }
    let start = line.find('`')? + 1;
    // The value can contain backticks too.
    let mut ends = line[start..]
        .rmatch_indices('`')
        .take(MAX_CLOSING_BACKTICKS);
    ends.find_map(|(length, _)| masked(start..start + length))
}

/// The kind of a text that could not be parsed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// A command with a mistake.
    Command,
    /// A comment or output, in which `set` and `password` are ordinary words.
    Prose,
    /// One word of a command. A secret can only follow `=`, or a known key and a space.
    Word,
}

/// Masks everything after the first word that may name a secret.
fn mask_heuristically(text: &str, kind: Kind) -> String {
    match value_start(text, kind).map(|start| text.split_at(start)) {
        Some((before, value)) if value.trim() != "= (redacted)" => {
            mask_urls(before) + &stars(value)
        }
        _ => mask_urls(text),
    }
}

fn value_start(text: &str, kind: Kind) -> Option<usize> {
    const SETTERS: [&str; 4] = ["set", "append", "subtract", "config"];
    const HINTS: [&str; 4] = ["passw", "passphrase", "secret", "jaas"];
    let ends_word = |letter: char| !letter.is_alphanumeric() && !"._-".contains(letter);
    let (mut at, mut follows_setter, mut has_setter) = (0, false, false);
    for piece in text.split_inclusive(ends_word) {
        at += piece.len();
        let word = piece.trim_end_matches(ends_word);
        if word.bytes().all(|byte| byte.is_ascii_digit()) {
            continue;
        }
        let is_assigned = piece.ends_with('=');
        let is_dotted = word.trim_matches('.').contains('.');
        let has_hint = || {
            let word = word.to_lowercase();
            HINTS.iter().any(|hint| word.contains(hint))
        };
        let is_key = match kind {
            Kind::Command => follows_setter || has_setter && is_dotted || has_hint(),
            Kind::Prose => follows_setter && is_dotted || is_assigned && has_hint(),
            Kind::Word => has_hint(),
        };
        if (is_key || is_known_key(word))
            && may_be_secret(word)
            && (is_assigned || kind != Kind::Word || is_known_key(word) && piece.ends_with(' '))
        {
            return Some(at);
        }
        follows_setter = SETTERS.contains(&word);
        has_setter |= follows_setter || word == "set-topic-config";
    }
    None
}

/// Replaces each byte with `*`, except whitespace, so that an error can still point to a word.
fn stars(value: &str) -> String {
    let hidden = |letter: char| {
        if letter.is_whitespace() {
            letter.to_string()
        } else {
            "*".repeat(letter.len_utf8())
        }
    };
    value.chars().map(hidden).collect()
}
