//! Files of environment variables: for a shell, for `docker run --env-file`, or printed by `env`.
//! The dotenv crates on crates.io are not used: they reject unquoted values with spaces (as `env` prints them), and report no line numbers.

use terminal::Diagnosis;

use super::interpolation::{Dialect, Interpolation, printable_names};
use super::variables::{Environment, Lookup};

const BLANKS: [char; 2] = [' ', '\t'];

pub(crate) fn sets_kafka_variable(line: &str) -> bool {
    let line = line.trim_start();
    strip_export(line).unwrap_or(line).starts_with("KAFKA_")
}

fn strip_export(line: &str) -> Option<&str> {
    let mut keywords = ["export", "declare -x", "typeset -x"].into_iter();
    let rest = keywords.find_map(|keyword| line.strip_prefix(keyword)?.strip_prefix(BLANKS))?;
    Some(rest.trim_start_matches(BLANKS))
}

/// Adds the variables of a file to `env`. Unsupported syntax is an error.
pub(crate) fn read(
    file: &str,
    text: &str,
    outer_env: &Lookup,
    env: &mut Environment,
) -> Result<(), Diagnosis> {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let mut parser = Parser {
        file,
        outer_env,
        env,
        line: 1,
        has_export: false,
        pending: Vec::new(),
        first_docker_mismatch: None,
    };
    let mut rest = text.as_str();
    while !rest.is_empty() {
        let after = parser.parse_statement(rest.trim_start_matches(BLANKS))?;
        for (name, value) in std::mem::take(&mut parser.pending) {
            parser.env.assign(&name, value, file, parser.line)?;
        }
        parser.line += rest[..rest.len() - after.len()].matches('\n').count();
        rest = after;
    }
    if let (false, Some(line)) = (parser.has_export, parser.first_docker_mismatch) {
        parser.env.notes.push(format!(
            "{file}:{line} is read as a shell reads it; `docker run --env-file` would keep quotes, comments and $ in the value"
        ));
    }
    Ok(())
}

struct Parser<'a> {
    file: &'a str,
    outer_env: &'a Lookup<'a>,
    env: &'a mut Environment,
    line: usize,
    has_export: bool,
    /// The assignments of the current statement. A shell expands all words of an `export` before it assigns any of them.
    pending: Vec<(String, String)>,
    /// The first line that `docker run --env-file` would read differently.
    first_docker_mismatch: Option<usize>,
}

/// Where a value ends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    Word,
    Line,
}

/// Each `parse_*` method returns the text that it did not consume.
impl Parser<'_> {
    /// An error at the current line. The line's text is omitted, because it may contain a secret.
    fn error(&self, reason: &str) -> Diagnosis {
        Diagnosis::new(format!("the environment file cannot be read: {reason}"))
            .at(format!("{}:{}", self.file, self.line))
            .expected("NAME=value, export NAME=value, or a comment")
            .advice("kraftsim runs no commands; for a script, give the output of `env` after it has run")
    }

    fn parse_statement<'t>(&mut self, text: &'t str) -> Result<&'t str, Diagnosis> {
        let (line, next) = text.split_once('\n').unwrap_or((text, ""));
        let is_shell_option =
            (line.starts_with("set -") || line.starts_with("set +")) && !line.contains([';', '&']);
        if line.trim().is_empty() || line.starts_with('#') || is_shell_option {
            return Ok(next);
        }
        if let Some(names) = line.strip_prefix("unset ")
            && !names.contains([';', '&'])
        {
            let words = names.split_whitespace();
            for name in words.take_while(|word| !word.starts_with('#')) {
                self.env.variables.remove(name);
            }
            return Ok(next);
        }
        let mut rest = match strip_export(text) {
            Some(list) => {
                self.has_export = true;
                list
            }
            None => self.parse_assignment(text, Extent::Line)?,
        };
        loop {
            rest = rest.trim_start_matches(BLANKS);
            rest = match rest.chars().next() {
                None | Some('\n' | '#') => return Ok(rest),
                Some(';') => return Ok(&rest[1..]),
                _ if rest.starts_with("\\\n") => &rest[2..],
                _ => self.parse_assignment(rest, Extent::Word)?,
            };
        }
    }

    fn parse_assignment<'t>(
        &mut self,
        text: &'t str,
        extent: Extent,
    ) -> Result<&'t str, Diagnosis> {
        let is_name_char = |ch: char| ch.is_ascii_alphanumeric() || "_.-".contains(ch);
        let (name, rest) = text.split_at(text.find(|ch| !is_name_char(ch)).unwrap_or(text.len()));
        if !name.starts_with(|ch: char| ch == '_' || ch.is_ascii_alphabetic()) {
            return Err(self.error("this is not an assignment"));
        }
        let rest = rest.trim_start_matches(BLANKS);
        let Some(raw) = rest.strip_prefix(['=', ':']) else {
            let is_bare_name = extent == Extent::Word || rest.is_empty() || rest.starts_with('\n');
            if !is_bare_name || name.contains(char::is_lowercase) && extent == Extent::Word {
                return Err(self.error("this is not an assignment"));
            }
            self.inherit(name)?;
            return Ok(rest);
        };
        let lookup = &|name: &str| self.env.raw_value(name).or_else(|| (self.outer_env)(name));
        let mut shell = Interpolation::new(Dialect::Shell, lookup);
        let (value, rest) =
            parse_value(raw, extent, &mut shell).map_err(|reason| self.error(&reason))?;
        let raw_value = &raw[..raw.len() - rest.len()];
        let unset = printable_names(shell.unset, Some(name), raw_value, name);
        self.env.unset.extend(unset);
        let is_literal = raw
            .trim_start_matches(BLANKS)
            .strip_prefix(&value)
            .map(|rest| rest.trim_start_matches(BLANKS))
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('\n'));
        if name.starts_with("KAFKA_") && !is_literal {
            self.first_docker_mismatch.get_or_insert(self.line);
        }
        if extent == Extent::Line {
            self.env.assign(name, value, self.file, self.line)?;
        } else {
            self.env.charge(value.len(), self.file, self.line)?;
            self.pending.push((name.to_owned(), value));
        }
        Ok(rest)
    }

    /// Handles a name without a value, which inherits the variable from `outer_env`.
    fn inherit(&mut self, name: &str) -> Result<(), Diagnosis> {
        if self.env.variables.contains_key(name) {
            return Ok(());
        }
        if let Some(value) = (self.outer_env)(name) {
            return self.env.set(name, value, self.file, self.line);
        }
        self.env.record_unset(name, self.file, self.line);
        Ok(())
    }
}

fn parse_value<'t>(
    raw: &'t str,
    extent: Extent,
    interpolation: &mut Interpolation,
) -> Result<(String, &'t str), String> {
    let line_end = |from: usize| raw[from..].find('\n').map_or(raw.len(), |at| from + at);
    let mut end = line_end(0);
    let trimmed = raw.trim_start_matches(BLANKS);
    if trimmed.starts_with(['"', '\'']) {
        return parse_word(trimmed, interpolation);
    }
    if extent == Extent::Word {
        return parse_word(raw, interpolation);
    }
    let comment = |line: &str| itertools::chain(line.find(" #"), line.find("\t#")).min();
    let mut start = 0;
    while end < raw.len() && raw[..end].ends_with('\\') && comment(&raw[start..end]).is_none() {
        (start, end) = (end, line_end(end + 1));
    }
    let line = &raw[..comment(&raw[..end]).unwrap_or(end)];
    let joined: String = line.split("\\\n").map(str::trim_ascii_start).collect();
    Ok((interpolation.expand(joined.trim_ascii_end())?, &raw[end..]))
}

/// Reads one shell word, and returns its value and the remaining text.
fn parse_word<'t>(
    text: &'t str,
    interpolation: &mut Interpolation,
) -> Result<(String, &'t str), String> {
    let (mut value, mut rest, mut quote) = (String::new(), text, None);
    while let Some(ch) = rest.chars().next() {
        if quote.is_none() && matches!(ch, ' ' | '\t' | '\n' | ';') {
            break;
        }
        rest = &rest[ch.len_utf8()..];
        match (quote, ch) {
            (Some(open), _) if open == ch => quote = None,
            (None, '"' | '\'') => quote = Some(ch),
            (None | Some('"'), '$') => rest = interpolation.expand_reference(rest, &mut value)?,
            (None | Some('"'), '`') => {
                return Err("the value is the output of a command".to_owned());
            }
            (None | Some('"'), '\\') => match rest.chars().next() {
                Some(next) if quote.is_none() || "\"\\$`\n".contains(next) => {
                    value.extend((next != '\n').then_some(next));
                    rest = &rest[next.len_utf8()..];
                }
                _ => value.push(ch),
            },
            _ => value.push(ch),
        }
    }
    match quote {
        Some(open) => Err(format!("the quote {open} is not closed")),
        None => Ok((value, rest)),
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use proptest::prelude::*;

    use super::*;

    fn parse(text: &str) -> Result<Environment, Diagnosis> {
        let mut env = Environment::default();
        let outer_env = |name: &str| (name == "OUTER").then(|| "o".to_owned());
        read("f", text, &outer_env, &mut env).map(|()| env)
    }

    #[test]
    fn parsed_values_match_a_real_shell() {
        for text in [
            "export X=1 # c",
            "A=0\nexport\tA=1 \\\n  X=$A$OUTER",
            "A=1\nX=\"a $A \\$A \\\" \\n\"'$A\nb'c # d",
            "set -a\nexport A=1; export X=${A}#2;",
            "X=a,\\\nb\nexport X",
            "A=1\nunset A\nX=${A:-none}",
            "A=1 # c\\\nX=2",
            "export X=a\\ b",
        ] {
            let script = format!("{text}\nprintf %s \"$X\"");
            let shell = Command::new("sh")
                .env("OUTER", "o")
                .args(["-c", &script])
                .output()
                .unwrap();
            let expected = str::from_utf8(&shell.stdout).ok();
            assert_eq!(parse(text).unwrap().get("X"), expected, "{text}");
        }
    }

    #[test]
    fn docker_style_unquoted_values_are_accepted() {
        let text = "A=M required user=\"a\";\r\n\r\nOUTER\r\nKAFKA_B='1'\r\nNOT_SET";
        let env = parse(text).unwrap();
        assert_eq!(env.get("A"), Some("M required user=\"a\";"));
        assert_eq!(env.get("OUTER"), Some("o"));
        assert!(env.unset.contains("NOT_SET"));
        assert!(env.notes[0].starts_with("f:4 is read as a shell"));
    }

    #[test]
    fn unsupported_shell_syntax_is_an_error() {
        for line in [
            "source more.env",
            ". ./more",
            "if true; then",
            "X=\"open",
            "export X=a b",
            "=1",
            "export X=`id`",
        ] {
            let error = parse(&format!("A='1\n'\n{line}\n")).unwrap_err();
            assert!(error.to_string().contains("f:3"), "{line}: {error}");
        }
        let doubling = format!("A=1\n{}", "A=$A$A\n".repeat(64));
        let error = parse(&doubling).unwrap_err();
        assert!(error.to_string().contains("the limit"));
    }

    proptest! {
        #[test]
        fn any_text_is_read_or_refused_with_its_line(text in "(export |A|=|[ \n\"'$#;:{}()\\\\\u{e4}-]){0,24}") {
            if let Err(error) = parse(&text) {
                prop_assert!(error.to_string().contains("f:"));
            }
        }
    }
}
