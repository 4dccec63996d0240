//! Masks passwords in commands, and in the text of a scenario. All code that prints user commands must use this module.
//!
//! A mask replaces each byte by `*`, so all positions in the text stay the same.

use releases::secrets::{
    assigned_secret_start, ends_key, is_secret, is_token_id, joined_line_start, looks_secret,
    mask_urls, mask_value,
};
use releases::{is_known_key, may_be_secret};

use crate::action::{ClientAction, Declaration, MetadataRequest, NodeName};
use crate::condition::{Condition, Entity, Fact};
use crate::old::parse_command_as_written;
use crate::token::tokenize;
use crate::verbs::declaration::NODE_GROUPS;
use crate::{Command, Problem, Span};

/// The word for the ACLs of delegation tokens.
const TOKEN_RESOURCE: &str = "delegation-token";

/// Masks each value whose property may be a secret, and the credentials in URLs.
///
/// A masked command can still be parsed. In a line that does not parse, everything after the property name is masked, so that
/// a typo cannot reveal the value.
pub fn without_secrets(text: &str) -> String {
    let mut follows_secret = false;
    let lines = text.split_inclusive('\n').map(|line| {
        let masked = if follows_secret && continues_value(line) {
            asterisks(line)
        } else {
            mask_line(line)
        };
        follows_secret = masked != line;
        masked
    });
    lines.collect()
}

/// Like [`without_secrets`], for a line that a run has printed, or is expected to print.
pub fn output_without_secrets(line: &str) -> String {
    mask_quoted_command(line).unwrap_or_else(|| mask_heuristically(line, TextKind::Prose))
}

/// Whether two output lines are equal after masking the commands that they quote. Expected output may be unmasked, if
/// an older kraftsim or a run with `--show-secrets` wrote it.
pub fn is_same_output(line: &str, other: &str) -> bool {
    line == other
        || mask_quoted_command(line)
            .is_some_and(|masked| Some(masked) == mask_quoted_command(other))
}

impl ClientAction {
    /// Whether [`without_secrets`] can change `text`, which is this request as it is printed. Masking parses the text, which is slow.
    #[doc(hidden)]
    pub fn may_have_secret(&self, text: &str) -> bool {
        let mut configs = self.items().iter().flat_map(requested_configs);
        text.bytes().any(|byte| b"=\"'#/".contains(&byte))
            || configs.any(|(key, value)| is_secret(key, value))
            || text.contains(TOKEN_RESOURCE)
    }
}

impl Problem {
    /// Masks any part of a secret that the message quotes from `text`.
    #[must_use]
    pub fn without_secrets(mut self, text: &str) -> Self {
        let masked_text = without_secrets(text);
        if let (Some(word), Some(masked)) = (
            text.get(self.span.clone()),
            masked_text.get(self.span.clone()),
        ) && word != masked
        {
            self.message = self.message.replace(word, masked);
            for token in tokenize(word, 0).unwrap_or_default().tokens {
                let quoted = format!("`{}`", token.kind.as_written());
                let masked = format!("`{}`", masked.get(token.span).unwrap_or_default());
                self.message = self.message.replace(&quoted, &masked);
            }
        }
        self
    }
}

impl Condition {
    /// Returns a copy for display, in which each config value that may be a secret is masked.
    #[must_use]
    pub fn without_secrets(&self) -> Self {
        let mut masked = self.clone();
        for clause in &mut masked.clauses {
            mask_fact(&mut clause.fact);
        }
        masked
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
            asterisks(value)
        } else {
            mask_value(value)
        };
    } else if let Fact::Exists(entity, _) = fact
        && let Entity::Acl(acl) = &mut **entity
        && is_token_id(acl.resource_type, &acl.resource_name)
    {
        acl.resource_name = asterisks(&acl.resource_name);
    }
}

/// Whether a condition of the command compares a value that may be a secret.
fn compares_secret(command: &Command) -> bool {
    let condition = command.condition();
    condition.is_some_and(|condition| condition.without_secrets() != *condition)
        || command.deferred().is_some_and(compares_secret)
}

fn mask_line(line: &str) -> String {
    let (indent, rest) = line.split_at(line.len() - line.trim_start().len());
    if let Some(output) = rest.strip_prefix('|') {
        format!("{indent}|{}", output_without_secrets(output))
    } else if let Some(comment) = rest.strip_prefix('#') {
        let masked = mask_command(comment).filter(|masked| masked != comment);
        let masked = masked.unwrap_or_else(|| mask_heuristically(comment, TextKind::Prose));
        format!("{indent}#{masked}")
    } else {
        mask_command(line).unwrap_or_else(|| mask_heuristically(line, TextKind::Command))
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
        && parse_command_as_written(unquoted.unwrap_or(line), &[])
            .is_err_and(|problem| problem.span.start == start && problem.suggestion.is_none())
}

/// Parses a command whose file is not known, and takes a word for the name of a node if nothing else fits.
pub(crate) fn parse_with_any_names(line: &str) -> Result<Command, Problem> {
    let mut names = Vec::new();
    let first = parse_command_as_written(line, &names);
    let mut result = first.clone();
    while let Err(problem) = &result {
        let word = line.get(problem.span.clone()).unwrap_or_default();
        match NodeName::new(word.split_once(':').map_or(word, |(node, _)| node)) {
            Some(name) if !names.contains(&name) => names.push(name),
            _ => return first,
        }
        result = parse_command_as_written(line, &names);
    }
    result
}

/// Masks a command. Returns `None` if the line does not parse, or cannot contain a secret.
fn mask_command(line: &str) -> Option<String> {
    if !line.contains("set")
        && !line.contains("config")
        && !line.contains(TOKEN_RESOURCE)
        && mask_heuristically(line, TextKind::Command) == line
    {
        return None;
    }
    let command = parse_with_any_names(line).ok()?;
    let properties = properties(&command);
    let tokens = tokenize(line, 0).ok()?.tokens;
    let mut masked = mask_urls(line);
    let mut mask = |span: Span| masked.replace_range(span.clone(), &"*".repeat(span.len()));
    let has_secret_condition = compares_secret(&command);
    let secret_start = |word: &str| match word.split_once('=') {
        Some((key, _))
            if has_secret_condition && crate::names::features().all(|name| name != key) =>
        {
            Some(key.len() + 1)
        }
        _ => [assigned_secret_start(word), joined_line_start(word)]
            .into_iter()
            .flatten()
            .min(),
    };
    let mut has_secret = has_secret_condition;
    let token_ids = token_ids(&command);
    for (key, value) in tokens.iter().zip(&tokens[1..]) {
        let pair = (key.kind.as_written(), value.kind.as_written());
        if properties.contains(&pair) && may_be_secret(pair.0)
            || [TOKEN_RESOURCE, "name"].contains(&pair.0) && token_ids.contains(&pair.1)
        {
            mask(value.span.clone());
            has_secret = true;
        } else if let Some(start) = secret_start(&line[value.span.clone()]) {
            let word = &line[value.span.clone()];
            let closing_quote = if word.starts_with("'SCRAM-") && word[start..].ends_with("]'") {
                2
            } else {
                usize::from(word.ends_with('"'))
            };
            mask(value.span.start + start..value.span.end - closing_quote);
        }
    }
    let (command, rest) = masked.split_at(tokens.last()?.span.end);
    Some(match rest.split_once('#') {
        // Mask the comment too: it may be the rest of an unquoted password that contains ` #`.
        Some((blanks, comment)) if has_secret => {
            format!("{command}{blanks}#{}", asterisks(comment))
        }
        _ => command.to_owned() + &mask_heuristically(rest, TextKind::Prose),
    })
}

/// The config `(key, value)` pairs that a command sets.
fn properties(command: &Command) -> Vec<(&str, &str)> {
    if let Command::Declaration(Declaration::Set { key, value, .. }) = command {
        return vec![(&key.value, value)];
    }
    match (command.deferred(), command.client_action()) {
        (Some(inner), _) => properties(inner),
        (None, Some(request)) => request.items().iter().flat_map(requested_configs).collect(),
        (None, None) => Vec::new(),
    }
}

/// The ids of the delegation tokens whose ACLs a command names.
fn token_ids(command: &Command) -> Vec<&str> {
    let requests = command.client_action().into_iter();
    let requests = requests.flat_map(ClientAction::items);
    let requested = requests.filter_map(|item| match item {
        ClientAction::Metadata(request) => acl_resource(request),
        _ => None,
    });
    let clauses = command.condition().into_iter().flat_map(|all| &all.clauses);
    let resources = requested.chain(clauses.filter_map(|clause| compared_resource(&clause.fact)));
    let ids = resources.filter_map(|(kind, name)| is_token_id(kind, name).then_some(name));
    ids.chain(command.deferred().map_or_default(token_ids))
        .collect()
}

fn acl_resource(request: &MetadataRequest) -> Option<(i8, &str)> {
    match request {
        MetadataRequest::Flawed(request, _) => acl_resource(request),
        MetadataRequest::CreateAcl(acl) => Some((acl.resource_type, &acl.resource_name)),
        MetadataRequest::DeleteAcls(filter) => {
            Some((filter.resource_type, filter.resource_name.as_deref()?))
        }
        _ => None,
    }
}

fn compared_resource(fact: &Fact) -> Option<(i8, &str)> {
    match fact {
        Fact::Quantified(_, fact) => compared_resource(fact),
        Fact::Exists(entity, _) if let Entity::Acl(acl) = &**entity => {
            Some((acl.resource_type, &acl.resource_name))
        }
        _ => None,
    }
}

fn requested_configs(item: &ClientAction) -> Vec<(&str, &str)> {
    match item {
        ClientAction::SetTopicConfig { key, value, .. } => vec![(&key.value, &value.value)],
        ClientAction::Metadata(request) => metadata_configs(request),
        _ => Vec::new(),
    }
}

fn metadata_configs(request: &MetadataRequest) -> Vec<(&str, &str)> {
    match request {
        MetadataRequest::Flawed(request, _) => metadata_configs(request),
        MetadataRequest::CreateTopic { configs, .. }
        | MetadataRequest::ReplaceConfig { configs, .. } => {
            let configs = configs.iter();
            configs.map(|(key, value)| (&**key, &**value)).collect()
        }
        MetadataRequest::AlterConfig { changes, .. } => changes
            .iter()
            .filter_map(|change| Some((&*change.name, change.value.as_deref()?)))
            .collect(),
        _ => Vec::new(),
    }
}

/// Maximum number of backticks to try as the end of a quoted command. It bounds the parsing work for a long line.
const MAX_CLOSING_BACKTICKS: usize = 16;

/// Masks a command that a line of output quotes in backticks or after `when:`. `None` if no such command was parsed.
fn mask_quoted_command(line: &str) -> Option<String> {
    let masked = |span: Span| {
        let command = mask_command(&line[span.clone()])?;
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

/// The kind of text in which a secret is searched for without the parser.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TextKind {
    /// A command with a syntax error.
    Command,
    /// A comment or output, in which `set` and `password` are ordinary words.
    Prose,
}

/// Masks everything after the first word that may be the key of a secret.
fn mask_heuristically(text: &str, kind: TextKind) -> String {
    match value_start(text, kind).map(|start| text.split_at(start)) {
        Some((before, value)) if value.trim() != "= (redacted)" => {
            mask_urls(before) + &asterisks(value)
        }
        _ => mask_urls(text),
    }
}

/// The byte offset after the first key whose value may be a secret; `None` if there is no such key.
fn value_start(text: &str, kind: TextKind) -> Option<usize> {
    const SETTERS: [&str; 4] = ["set", "append", "subtract", "config"];
    let (mut offset, mut follows_setter, mut has_setter) = (0, false, false);
    for piece in text.split_inclusive(ends_key) {
        offset += piece.len();
        let word = piece.trim_end_matches(ends_key);
        let names_nodes = follows_setter && NODE_GROUPS.contains(&word);
        if names_nodes || word.bytes().all(|byte| byte.is_ascii_digit()) {
            continue;
        }
        let is_assigned = piece.ends_with('=');
        let is_dotted = word.trim_matches('.').contains('.');
        let is_key = match kind {
            TextKind::Command => follows_setter || has_setter && is_dotted || looks_secret(word),
            TextKind::Prose => follows_setter && is_dotted || is_assigned && looks_secret(word),
        };
        if (is_key || is_known_key(word)) && may_be_secret(word) {
            return Some(offset);
        }
        follows_setter = SETTERS.contains(&word);
        has_setter |= follows_setter || word == "set-topic-config";
    }
    None
}

/// Replaces each byte with `*`, except whitespace, so that an error can still point to a word.
fn asterisks(value: &str) -> String {
    let mask_char = |c: char| {
        if c.is_whitespace() {
            c.to_string()
        } else {
            "*".repeat(c.len_utf8())
        }
    };
    value.chars().map(mask_char).collect()
}
