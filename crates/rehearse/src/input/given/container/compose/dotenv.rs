//! Parses `.env` and `env_file` files, which Compose reads without a shell (`compose-spec/compose-go`: `dotenv/parser.go`).
//! The dotenv crates on crates.io are not used: they treat spaces, escapes and defaults differently, and report no line numbers.

use terminal::Diagnosis;

use crate::input::given::container::interpolation::{Dialect, Interpolation, printable_names};
use crate::input::given::container::variables::{Environment, Lookup};

/// The `format` of an `env_file`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Dotenv,
    /// A value is the rest of its line.
    Raw,
}

/// A parsed assignment: the variable name (empty if the line sets nothing), its value if any, and the rest of the file.
type Statement<'t> = (&'t str, Option<RawValue>, &'t str);

enum RawValue {
    Literal(String),
    Template(String),
}

/// Adds the variables of a file. References take their values from `outer_env`, or else from `env`.
pub(super) fn read(
    file: &str,
    text: &str,
    format: Format,
    outer_env: &Lookup,
    env: &mut Environment,
) -> Result<(), Diagnosis> {
    let (mut rest, mut line) = (text, 1);
    while !rest.is_empty() {
        // The line is left out of the error, because it may hold a secret.
        let error = |reason: &str| {
            Diagnosis::new(format!(
                "Compose cannot read the environment file: {reason}"
            ))
            .at(format!("{file}:{line}"))
            .expected("NAME=value, or a comment")
        };
        let (first, next) = rest.split_once('\n').unwrap_or((rest, ""));
        let (name, raw_value, after) = match format {
            _ if first.trim().is_empty() || first.trim_start().starts_with('#') => ("", None, next),
            Format::Dotenv => parse_statement(rest.trim_start()).map_err(error)?,
            Format::Raw => parse_raw_statement(first, next).map_err(error)?,
        };
        let value = match raw_value {
            Some(RawValue::Literal(value)) => Some(value),
            Some(RawValue::Template(template)) => {
                let lookup = &|name: &str| outer_env(name).or_else(|| env.raw_value(name));
                let mut compose = Interpolation::new(Dialect::Compose, lookup);
                let value = compose.expand(&template).map_err(|reason| error(&reason))?;
                let names = printable_names(compose.unset, Some(name), &template, name);
                env.unset.extend(names);
                Some(value)
            }
            None => outer_env(name),
        };
        match value {
            _ if name.is_empty() => {}
            Some(value) => env.assign(name, value, file, line)?,
            None => env.record_unset(name, file, line),
        }
        line += rest[..rest.len() - after.len()].matches('\n').count();
        rest = after;
    }
    Ok(())
}

fn parse_raw_statement<'t>(line: &'t str, next: &'t str) -> Result<Statement<'t>, &'static str> {
    let line = line.strip_suffix('\r').unwrap_or(line).trim_start();
    let (name, value) = line.split_once('=').unzip();
    match name.unwrap_or(line) {
        name if name.is_empty() || name.contains([' ', '\t']) => Err("this is not an assignment"),
        name => Ok((name, value.map(|text| RawValue::Literal(text.into())), next)),
    }
}

fn parse_statement(text: &str) -> Result<Statement<'_>, &'static str> {
    let is_blank = |ch: char| ch != '\n' && ch.is_whitespace();
    let exported = text.strip_prefix("export");
    let exported = exported.filter(|rest| rest.starts_with(char::is_whitespace));
    let text = exported.unwrap_or(text).trim_start_matches(is_blank);
    let (name, rest) = text.split_at(text.find(['=', ':', '\n']).unwrap_or(text.len()));
    let name = name.trim_end();
    if !name
        .chars()
        .all(|ch| ch.is_alphanumeric() || "_.-[]".contains(ch))
    {
        return Err("this is not an assignment");
    }
    let Some(value) = rest.strip_prefix(['=', ':']) else {
        // Compose ignores a name without a value at the very end of the file, where no line break follows it.
        return Ok((if rest.is_empty() { "" } else { name }, None, rest));
    };
    let value = value.trim_start_matches(is_blank);
    let (raw_value, rest) = if let Some(inner) = value.strip_prefix('\'') {
        let (inner, rest) = split_quoted(inner, '\'')?;
        (RawValue::Literal(inner), rest)
    } else if let Some(inner) = value.strip_prefix('"') {
        let (inner, rest) = split_quoted(inner, '"')?;
        (RawValue::Template(unescape(&inner)), rest)
    } else {
        let (line, rest) = value.split_once('\n').unwrap_or((value, ""));
        let line = line.split_once(" #").map_or(line, |(value, _)| value);
        (RawValue::Template(line.trim_end().to_owned()), rest)
    };
    Ok((name, Some(raw_value), rest))
}

/// The text up to the closing quote, and the text after it. Only an escaped quote loses its backslash.
fn split_quoted(text: &str, quote: char) -> Result<(String, &str), &'static str> {
    let (mut inner, mut chars) = (String::new(), text.chars());
    while let Some(ch) = chars.next() {
        match ch {
            '\\' => {
                let next = chars.next();
                inner.extend((next != Some(quote)).then_some(ch).into_iter().chain(next));
            }
            _ if ch == quote => return Ok((inner, chars.as_str())),
            _ => inner.push(ch),
        }
    }
    Err("a quote is not closed")
}

/// Expands the backslash escapes of a double-quoted value. Variable references are left for interpolation.
fn unescape(text: &str) -> String {
    let (mut result, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once('\\') {
        result.push_str(before);
        let (replacement, length) = match after.chars().next() {
            Some('a') => ("\x07".into(), 1),
            Some('b') => ("\x08".into(), 1),
            Some('f') => ("\x0c".into(), 1),
            Some('n') => ("\n".into(), 1),
            Some('r') => ("\r".into(), 1),
            Some('t') => ("\t".into(), 1),
            Some('v') => ("\x0b".into(), 1),
            Some('$') => ("$$".into(), 1),
            Some('\\') => ("\\".into(), 1),
            Some('0') => {
                let count = after.bytes().take(4).take_while(u8::is_ascii_digit).count();
                let digits = &after[1..count];
                let byte = u8::from_str_radix(digits, 8).ok().filter(|_| count == 4);
                let text =
                    byte.map_or_else(|| format!("\\{digits}"), |byte| char::from(byte).into());
                (text, count)
            }
            _ => ("\\".to_owned(), 0),
        };
        result.push_str(&replacement);
        rest = &after[length..];
    }
    result + rest
}
