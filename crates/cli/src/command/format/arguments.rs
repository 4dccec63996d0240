//! Reads the options of `kafka-storage format` like the tool's own parser (argparse4j 0.7.0 in every simulated
//! release). Options can be abbreviated, combined (`-gs`), repeated, or read from files. A value must not look like an option.
//!
//! The options are passed to clap as `--name=value`, together with the options that only kraftsim has.

use std::collections::VecDeque;

use itertools::Itertools as _;
use rehearse::input::config_file::read_referenced_file;

struct ToolOption {
    long: &'static str,
    short: char,
    value: ValueMode,
}

impl ToolOption {
    /// Whether this is one of the mutually exclusive options that choose the initial voters.
    fn is_quorum_option(&self) -> bool {
        matches!(self.short, 's' | 'N' | 'I')
    }
}

/// Which values of an option are kept: it takes none, the last occurrence wins, or all occurrences accumulate.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ValueMode {
    None,
    Last,
    All,
}

const OPTIONS: [ToolOption; 10] = [
    option("--config", 'c', ValueMode::Last),
    option("--cluster-id", 't', ValueMode::Last),
    option("--add-scram", 'S', ValueMode::All),
    option("--ignore-formatted", 'g', ValueMode::None),
    option("--release-version", 'r', ValueMode::Last),
    option("--feature", 'f', ValueMode::All),
    option("--standalone", 's', ValueMode::None),
    option("--no-initial-controllers", 'N', ValueMode::None),
    option("--initial-controllers", 'I', ValueMode::Last),
    option("--help", 'h', ValueMode::None),
];

const fn option(long: &'static str, short: char, value: ValueMode) -> ToolOption {
    ToolOption { long, short, value }
}

/// The options that only kraftsim has and that take a value. `KRAFTSIM_FLAGS` lists those that take none.
const KRAFTSIM_OPTIONS: [&str; 6] = [
    "--rule",
    "--kafka",
    "--with",
    "--without",
    "--directory-id",
    "--timestamp-ms",
];
const KRAFTSIM_FLAGS: [&str; 1] = ["--json"];

/// Maximum size of all argument files together. Without a limit, a file that includes itself would be read forever.
const MAX_ARG_FILE_BYTES: usize = 1 << 20;

/// Normalizes the arguments after `format` for clap. The error is a usage message in the style of kafka-storage.
pub(super) fn normalize(arguments: Vec<String>) -> Result<Vec<String>, String> {
    let (kraftsim_args, tool_args) = split(arguments);
    let mut parser = Parser {
        remaining: tool_args.into(),
        ..Parser::default()
    };
    while !parser.remaining.is_empty() && !parser.wants_help {
        parser.parse_next()?;
    }
    if parser.wants_help {
        return Ok(vec!["--help".to_owned()]);
    }
    for required in ["--config", "--cluster-id"] {
        if !parser
            .parsed
            .iter()
            .any(|(option, _)| option.long == required)
        {
            return Err(format!("argument {required} is required"));
        }
    }
    let parsed = parser
        .parsed
        .into_iter()
        .map(|(option, value)| match value {
            Some(value) => format!("{}={value}", option.long),
            None => option.long.to_owned(),
        });
    Ok(kraftsim_args.into_iter().chain(parsed).collect())
}

/// Splits the arguments into `(kraftsim's own, kafka-storage's)`.
fn split(arguments: Vec<String>) -> (Vec<String>, Vec<String>) {
    let (mut kraftsim_args, mut tool_args) = (Vec::new(), Vec::new());
    let mut arguments = arguments.into_iter();
    while let Some(argument) = arguments.next() {
        let name = argument.split_once('=').map(|(name, _)| name.to_owned());
        if KRAFTSIM_FLAGS.contains(&argument.as_str())
            || name.is_some_and(|name| KRAFTSIM_OPTIONS.contains(&&*name))
        {
            kraftsim_args.push(argument);
        } else if KRAFTSIM_OPTIONS.contains(&argument.as_str()) {
            kraftsim_args.push(argument);
            kraftsim_args.extend(arguments.next());
        } else {
            tool_args.push(argument);
        }
    }
    (kraftsim_args, tool_args)
}

#[derive(Default)]
struct Parser {
    remaining: VecDeque<String>,
    parsed: Vec<(&'static ToolOption, Option<String>)>,
    bytes_read: usize,
    after_separator: bool,
    wants_help: bool,
}

impl Parser {
    fn parse_next(&mut self) -> Result<(), String> {
        if !self.is_option_next()? {
            let rest: Vec<String> = self.remaining.drain(..).collect();
            return if rest.is_empty() {
                Ok(())
            } else {
                Err(self.unrecognized(&rest))
            };
        }
        let token = self.remaining.pop_front().expect("an option is next");
        if token == "--" {
            self.after_separator = true;
            return Ok(());
        }
        let (flag, inline_value) = match token.split_once('=') {
            Some((flag, value)) => (flag, Some(value.to_owned())),
            None => (token.as_str(), None),
        };
        match match_option(flag)? {
            Some(option) => self.parse_option(option, inline_value),
            None => self.parse_short_options(&token),
        }
    }

    /// The error for unknown arguments. It redacts values, because one may be part of a credential that contains a space.
    fn unrecognized(&self, tokens: &[String]) -> String {
        let is_scram = |(option, _): &(&ToolOption, _)| option.long == "--add-scram";
        if self.parsed.iter().any(is_scram) {
            let count = tokens.len();
            return format!(
                "unrecognized arguments: {count} after --add-scram, not shown: put a credential in quotes"
            );
        }
        let mut redacted = tokens.iter().map(|token| match token.split_once('=') {
            Some((name, _)) => format!("{name}=…"),
            None => token.clone(),
        });
        format!("unrecognized arguments: {}", redacted.join(" "))
    }

    /// Parses combined short options, such as `-gs`. The last one may have its value attached, as in `-gcFILE`.
    fn parse_short_options(&mut self, token: &str) -> Result<(), String> {
        let unknown = |parser: &Self| Err(parser.unrecognized(&[token.to_owned()]));
        let letters = token
            .strip_prefix('-')
            .filter(|letters| !letters.starts_with('-'));
        let Some(letters) = letters else {
            return unknown(self);
        };
        for (at, letter) in letters.char_indices() {
            if self.wants_help {
                break;
            }
            let Some(option) = OPTIONS.iter().find(|option| option.short == letter) else {
                return unknown(self);
            };
            if option.value == ValueMode::None {
                self.parse_option(option, None)?;
                continue;
            }
            let rest = &letters[at + letter.len_utf8()..];
            return self.parse_option(option, (!rest.is_empty()).then(|| rest.to_owned()));
        }
        Ok(())
    }

    fn parse_option(
        &mut self,
        option: &'static ToolOption,
        inline_value: Option<String>,
    ) -> Result<(), String> {
        if option.long == "--help" {
            self.wants_help = true;
            return Ok(());
        }
        let error = |reason: &str| format!("argument {}: {reason}", option.long);
        let earlier = self
            .parsed
            .iter()
            .find(|(other, _)| other.is_quorum_option());
        if let Some((other, _)) = earlier.filter(|_| option.is_quorum_option())
            && other.long != option.long
        {
            return Err(error(&format!("not allowed with argument {}", other.long)));
        }
        let value = match (option.value, inline_value) {
            (ValueMode::None, Some(_)) => return Err(error("it takes no value")),
            (ValueMode::Last | ValueMode::All, None) => {
                if self.remaining.is_empty() || self.is_option_next()? {
                    return Err(error("expected one argument"));
                }
                self.remaining.pop_front()
            }
            (_, value) => value,
        };
        // Reject a misplaced credential now, because later error messages would print the value.
        let is_credential = |value: &str| value.to_ascii_lowercase().contains("password=");
        if option.long != "--add-scram" && value.as_deref().is_some_and(is_credential) {
            return Err(error(
                "its value is a credential, which belongs after --add-scram",
            ));
        }
        if option.value != ValueMode::All {
            self.parsed.retain(|(other, _)| other.long != option.long);
        }
        self.parsed.push((option, value));
        Ok(())
    }

    /// Replaces a leading `@FILE` argument by the lines of the file, and then returns whether the next argument is an option.
    fn is_option_next(&mut self) -> Result<bool, String> {
        while let Some(file) = self
            .remaining
            .front()
            .and_then(|next| next.strip_prefix('@'))
        {
            let file = file.trim_start_matches('@').to_owned();
            if file.is_empty() {
                break;
            }
            let content = read_referenced_file(&file);
            self.bytes_read += content.as_ref().map_or(0, Vec::len);
            let content = content
                .filter(|_| self.bytes_read <= MAX_ARG_FILE_BYTES)
                .ok_or_else(|| format!("Could not read arguments from file '{file}'"))?;
            self.remaining.pop_front();
            let content = String::from_utf8_lossy(&content)
                .replace("\r\n", "\n")
                .replace('\r', "\n");
            for line in content.lines().rev() {
                self.remaining.push_front(line.to_owned());
            }
            if self.remaining.is_empty() {
                return Err(format!(
                    "file '{file}' has no arguments, and nothing follows it"
                ));
            }
        }
        let Some(next) = self.remaining.front() else {
            return Ok(false);
        };
        let is_option = next == "--" || (next.starts_with('-') && next.bytes().any(|b| b != b'-'));
        Ok(!self.after_separator && is_option && !is_negative_number(next))
    }
}

/// Finds the option that `flag` matches, either exactly or as a prefix. Fails if the prefix is ambiguous.
fn match_option(flag: &str) -> Result<Option<&'static ToolOption>, String> {
    let names = OPTIONS.iter().flat_map(|option| {
        [option.long.to_owned(), format!("-{}", option.short)].map(|name| (name, option))
    });
    let candidates: Vec<_> = names.filter(|(name, _)| name.starts_with(flag)).collect();
    let exact = candidates.iter().find(|(name, _)| name == flag);
    if exact.is_none() && candidates.len() > 1 {
        let names = candidates.iter().map(|(name, _)| name).join(", ");
        return Err(format!("ambiguous option: {flag} could match {names}"));
    }
    Ok(exact.or(candidates.first()).map(|(_, option)| *option))
}

fn is_negative_number(text: &str) -> bool {
    let digits = text.strip_prefix('-').unwrap_or("");
    !digits.is_empty() && digits.bytes().all(|digit| digit.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::normalize;

    fn normalized(arguments: &str) -> Result<String, String> {
        let arguments = arguments.split(' ').map(str::to_owned).collect();
        normalize(arguments).map(|parsed| parsed.join(" "))
    }

    #[test]
    fn options_are_parsed_like_kafka_storage() {
        for (input, expected) in [
            ("-c f -t x", "--config=f --cluster-id=x"),
            ("--con f --cl=x", "--config=f --cluster-id=x"),
            ("-c f -t x -t y", "--config=f --cluster-id=y"),
            (
                "-cf -tx -gs",
                "--config=f --cluster-id=x --ignore-formatted --standalone",
            ),
            ("-c=f -t=-abc", "--config=f --cluster-id=-abc"),
            (
                "-c f -gt=x",
                "--config=f --ignore-formatted --cluster-id==x",
            ),
            ("-c f -t -5", "--config=f --cluster-id=-5"),
            (
                "-c f -t x -f a=1 --fe b=2",
                "--config=f --cluster-id=x --feature=a=1 --feature=b=2",
            ),
            (
                "--kafka 4.4.0 -c f -t x --json",
                "--kafka 4.4.0 --json --config=f --cluster-id=x",
            ),
            ("-c f --help -x", "--help"),
            (
                "-c f -t x --stand --standalone",
                "--config=f --cluster-id=x --standalone",
            ),
        ] {
            assert_eq!(normalized(input), Ok(expected.to_owned()), "{input}");
        }
    }

    #[test]
    fn invalid_arguments_are_rejected_like_kafka_storage() {
        for (input, message) in [
            ("-c f -t -abc", "expected one argument"),
            ("-c f -t", "expected one argument"),
            ("-c f", "--cluster-id is required"),
            ("-t x", "--config is required"),
            ("--c f -t x", "ambiguous"),
            ("-c f -t x -s -N", "not allowed with"),
            ("-c f -t x -sN", "not allowed with"),
            ("-c f -t x --standalone=yes", "takes no value"),
            ("-c f -t x extra", "unrecognized arguments: extra"),
            ("-c f -t x --scram=a=b", "unrecognized arguments: --scram=…"),
            (
                "-c f -t x -S SCRAM-SHA-256=[name=a, password=b]",
                "unrecognized arguments: 1 after --add-scram",
            ),
            ("-c f -t x -x", "unrecognized arguments: -x"),
            ("-c f -t x -- -s", "unrecognized arguments: -s"),
            ("-c f -t @nowhere", "Could not read"),
        ] {
            let error = normalized(input).unwrap_err();
            assert!(error.contains(message), "{input}: {error}");
        }
    }
}
