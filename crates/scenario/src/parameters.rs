//! Parameters: `parameter NAME DEFAULT` declares one, and `$NAME` or `${NAME}` uses it.
//!
//! A value replaces tokens, not text. So it cannot become a further command, and all positions stay those of the file.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use crate::token::{Token, TokenKind, lines, stray_quote, tokenize, word_or_quoted};
use crate::{Problem, Span, Spanned};

pub(crate) const KEYWORD: &str = "parameter";
pub(crate) const QUOTE_ADVICE: &str = "a value with `$` goes in double quotes";

/// The parameters of a text, and the tokens that use them.
#[derive(Debug, Default)]
pub(crate) struct Parameters {
    /// The span is that of the value.
    values: BTreeMap<String, Spanned<String>>,
    /// The tokens that replace each word with a parameter, by the word's position.
    replacements: BTreeMap<usize, (Span, Vec<TokenKind>)>,
}

fn is_name_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '-' | '_')
}

fn is_declaration(line: &str) -> bool {
    line.split_whitespace().next() == Some(KEYWORD)
}

/// Whether a value is several node numbers, which is the only value that stands for several words.
fn is_node_list(value: &str) -> bool {
    let mut words = value.split(' ');
    words.all(|word| word.parse::<u32>().is_ok())
}

fn is_name(word: &str) -> bool {
    word.starts_with(|c: char| c.is_ascii_alphabetic()) && word.chars().all(is_name_character)
}

/// Splits what follows a `$` into the name and the rest.
fn split_name(part: &str) -> (&str, &str) {
    let braced = part.strip_prefix('{').and_then(|rest| rest.split_once('}'));
    let end = part.find(|c| !is_name_character(c)).unwrap_or(part.len());
    braced.unwrap_or(part.split_at(end))
}

/// A `$NAME` or `${NAME}` that no value replaces, because it is in quotes, or because the text has no parameters.
pub(crate) struct LiteralUse<'a> {
    pub(crate) line: &'a str,
    pub(crate) token: Token,
    /// The error, if this is not plain text.
    pub(crate) problem: Problem,
}

impl Parameters {
    /// The words that look like a parameter and are none. A condition about such a word would check nothing.
    pub(crate) fn literal_uses<'a>(&self, text: &'a str) -> Vec<LiteralUse<'a>> {
        let mut uses = Vec::new();
        for (line, start) in lines(text).filter(|(line, _)| line.contains('$')) {
            let tokens = tokenize(line, start).unwrap_or_default().tokens;
            let verb = tokens.first().map(|token| token.kind.as_written());
            if matches!(verb, Some("|" | "title" | "shows")) {
                continue;
            }
            for token in tokens.clone() {
                let problem = self.literal_problem(&token, &text[token.span.clone()], verb);
                uses.extend(problem.map(|problem| LiteralUse {
                    line,
                    token,
                    problem,
                }));
            }
        }
        uses
    }

    fn literal_problem(&self, token: &Token, written: &str, verb: Option<&str>) -> Option<Problem> {
        let is_quoted = matches!(token.kind, TokenKind::Text(_));
        let dollars = written.match_indices('$').map(|(at, _)| at);
        let dollars = dollars.filter(|at| !(is_quoted && written[..*at].ends_with('\\')));
        let mut names = dollars.map(|at| split_name(&written[at + 1..]).0);
        let span = token.span.clone();
        if is_quoted {
            let name = names.find(|name| self.values.contains_key(*name))?;
            let message = format!("in quotes, ${name} is not the parameter `{name}`");
            let advice = format!("remove the quotes, or write \\${name} for this very text");
            return Some(Problem::new(span, message).with_suggestion(advice));
        }
        let name = names.find(|name| is_name(name))?;
        if verb == Some(KEYWORD) {
            let message = "a default cannot use a parameter";
            return Some(Problem::new(span, message).with_suggestion(QUOTE_ADVICE));
        }
        self.value(name, &span).err()
    }

    pub(crate) fn of(text: &str) -> Result<Self, Problem> {
        let mut parameters = Parameters::default();
        for (line, start) in lines(text).filter(|(line, _)| is_declaration(line)) {
            parameters.declare(&tokenize(line, start)?.tokens)?;
        }
        if parameters.values.is_empty() {
            return Ok(parameters);
        }
        let mut used = BTreeSet::new();
        for (line, start) in lines(text) {
            if line.contains('$') && !is_declaration(line) && !line.trim_start().starts_with('|') {
                for (index, token) in tokenize(line, start)?.tokens.iter().enumerate() {
                    parameters.replace(token, index == 0, &mut used)?;
                }
            }
        }
        // Varying it would give a table of equal runs.
        match (parameters.values.iter()).find(|(name, _)| !used.contains(*name)) {
            Some((name, value)) => {
                let message = format!("no line uses the parameter `{name}`");
                let advice = format!("write ${name} where its value stands, outside of quotes");
                Err(Problem::new(value.span.clone(), message).with_suggestion(advice))
            }
            None => Ok(parameters),
        }
    }

    fn declare(&mut self, tokens: &[Token]) -> Result<(), Problem> {
        let end = tokens.last().map_or(0, |token| token.span.end);
        let error = |message: &str| {
            Problem::new(tokens[0].span.start..end, message)
                .with_suggestion("write a name and one value, such as `parameter from 3.9.2`")
        };
        let [_, name, first, rest @ ..] = tokens else {
            return Err(error("a parameter needs a name and a default"));
        };
        let name = name.kind.as_written();
        if !is_name(name) {
            return Err(error(
                "the name of a parameter has only letters, digits, `-` and `_`",
            ));
        }
        let value = (tokens[2..].iter().map(|token| token.kind.as_written())).join(" ");
        if !rest.is_empty() && !is_node_list(&value) {
            return Err(error(
                "a default is one word, a text in quotes, or node numbers",
            ));
        }
        if let Some(problem) = first.foreign_quote_problem() {
            return Err(problem);
        }
        let value = Spanned::new(value, first.span.start..end);
        match self.values.insert(name.to_owned(), value) {
            Some(_) => Err(error("this parameter is declared twice")),
            None => Ok(()),
        }
    }

    /// Records what replaces a token, if it uses a parameter.
    fn replace(
        &mut self,
        token: &Token,
        is_command: bool,
        used: &mut BTreeSet<String>,
    ) -> Result<(), Problem> {
        let TokenKind::Word(word) = &token.kind else {
            return Ok(());
        };
        let mut parts = word.split('$');
        let mut text = parts.next().unwrap_or_default().to_owned();
        if text == *word {
            return Ok(());
        }
        if is_command {
            let message = "a parameter stands for a value, and not for a command";
            return Err(Problem::new(token.span.clone(), message));
        }
        for part in parts {
            let (name, rest) = split_name(part);
            text.push_str(&self.value(name, &token.span)?.value);
            text.push_str(rest);
            used.insert(name.to_owned());
        }
        let tokens = if is_node_list(&text) {
            let numbers = text.split(' ').map(str::to_owned);
            numbers.map(TokenKind::Word).collect()
        } else if word_or_quoted(&text) == text
            || (token.has_stray_quote() && stray_quote(&text).is_some())
        {
            vec![TokenKind::Word(text)]
        } else {
            vec![TokenKind::Text(text)]
        };
        (self.replacements).insert(token.span.start, (token.span.clone(), tokens));
        Ok(())
    }

    fn value(&self, name: &str, span: &Span) -> Result<&Spanned<String>, Problem> {
        self.values.get(name).ok_or_else(|| {
            let names: Vec<&str> = self.values.keys().map(String::as_str).collect();
            let advice = if names.is_empty() {
                format!("declare it with the line `{KEYWORD} {name} DEFAULT`; {QUOTE_ADVICE}")
            } else {
                format!("the file declares {}", names.join(", "))
            };
            Problem::new(span.clone(), format!("there is no parameter `{name}`"))
                .with_suggestion(advice)
        })
    }

    /// Whether this line of the text declares a parameter.
    pub(crate) fn is_declared_by(&self, line: &str) -> bool {
        !self.values.is_empty() && is_declaration(line)
    }

    pub(crate) fn substitute(&self, tokens: Vec<Token>) -> Vec<Token> {
        if self.replacements.is_empty() {
            return tokens;
        }
        let tokens = tokens.into_iter().flat_map(|token| {
            let replacement = self.replacements.get(&token.span.start);
            let kinds = replacement.map_or(vec![token.kind], |(_, kinds)| kinds.clone());
            let span = token.span;
            kinds.into_iter().map(move |kind| Token {
                kind,
                span: span.clone(),
            })
        });
        tokens.collect()
    }

    /// The text with the values in place of the parameters, and with empty lines in place of their declarations.
    pub(crate) fn expand(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for (span, tokens) in self.replacements.values().rev() {
            let mut words = tokens.iter().map(|kind| word_or_quoted(kind.as_written()));
            text.replace_range(span.clone(), &words.join(" "));
        }
        without_lines(&text, |line| self.is_declared_by(line))
    }

    /// The text with these values as the defaults. It lacks the transcript, which belongs to other values.
    pub(crate) fn bind(&self, text: &str, values: &[(String, String)]) -> Result<String, Problem> {
        let mut edits = BTreeMap::new();
        for (name, value) in values {
            let span = self.value(name, &(0..0))?.span.clone();
            edits.insert(span.start, (span, word_or_quoted(value)));
        }
        let mut text = text.to_owned();
        for (span, value) in edits.into_values().rev() {
            text.replace_range(span, &value);
        }
        Ok(without_lines(&text, |line| {
            line.trim_start().starts_with('|')
        }))
    }
}

/// Empties some lines, so that the others keep their numbers.
fn without_lines(text: &str, is_removed: impl Fn(&str) -> bool) -> String {
    let lines = text.split_inclusive('\n');
    lines
        .map(|line| if is_removed(line) { "\n" } else { line })
        .collect()
}
