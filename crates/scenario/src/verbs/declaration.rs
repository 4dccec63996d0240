//! Parses and prints the commands that configure the cluster: `controllers 1 2 3`, `release 4.4.0`, `seed 7`, `without KAFKA-20839`.

use std::fmt;

use protocol::delivery::Wire;
use winnow::combinator::{alt, opt, preceded, repeat, seq};
use winnow::prelude::*;

use super::environment;
use crate::action::{Declaration, QuorumKind};
use crate::grammar::{
    Input, ParseResult, after, from_table, keyword, number, one_of, refuse, release, text,
    verbatim, word_of_kind,
};
use crate::names::canonical_case;
use crate::nodes::{fixed_node, node_numbers};
use crate::token::{quoted, word_or_quoted};
use crate::{Spanned, duration, moment};

const WIRE_MODES: [(&str, Wire); 2] = [("on", Wire::On), ("off", Wire::Off)];

pub(crate) fn declaration(input: &mut Input<'_>) -> ParseResult<Declaration> {
    alt((header, cluster, settings, environment::declaration)).parse_next(input)
}

/// Parses the lines that describe the file itself. `shows` lists its labels for summary tables.
fn header(input: &mut Input<'_>) -> ParseResult<Declaration> {
    alt((
        after("version", number("the version of the format")).map(Declaration::Version),
        after("title", verbatim("a title in quotes")).map(Declaration::Title),
        after("shows", repeat(1.., verbatim("a word"))).map(Declaration::Shows),
    ))
    .parse_next(input)
}

/// `small appends N` splits transactions into batches of `N` records. `wire on` serializes every message, as Kafka does.
fn cluster(input: &mut Input<'_>) -> ParseResult<Declaration> {
    alt((
        after("seed", number("a whole number")).map(Declaration::Seed),
        after("controllers", node_numbers).map(Declaration::Controllers),
        after("observers", node_numbers).map(Declaration::Observers),
        after("brokers", node_numbers).map(Declaration::Brokers),
        quorum.map(Declaration::Quorum),
        clock.map(Declaration::Clock),
        after("random", keyword("delays")).map(|_| Declaration::RandomDelays),
        after("small", after("appends", number("a number"))).map(Declaration::SmallAppends),
        after("wire", from_table("`on` or `off`", &WIRE_MODES)).map(Declaration::Wire),
    ))
    .parse_next(input)
}

/// `strict` and `pedantic` enable more checks. `with` injects a known bug or overrides a rule, and `without` fixes a bug.
fn settings(input: &mut Input<'_>) -> ParseResult<Declaration> {
    alt((
        after("connection", keyword("errors")).map(|_| Declaration::ConnectionErrors),
        after("format-seed", number("a whole number")).map(Declaration::FormatSeed),
        alt((
            keyword("strict").value(Declaration::Strict),
            keyword("pedantic").value(Declaration::Pedantic),
        )),
        after("release", release).map(Declaration::Release),
        after(
            "set",
            seq!(Declaration::Set {
                node: opt(fixed_node),
                key: property_name,
                value: verbatim("a value")
            }),
        ),
        after(
            "unset",
            seq!(Declaration::Unset {
                node: opt(fixed_node),
                key: text("a property name")
            }),
        ),
        after("with", text("a known bug").map(canonical_case)).map(Declaration::With),
        after("without", text("a known bug").map(canonical_case)).map(Declaration::Without),
        after("accept", repeat(1.., text("a known bug")))
            .map(split_at_commas)
            .map(Declaration::Accept),
    ))
    .parse_next(input)
}

/// The names of `accept` may be separated by commas, as those of `--accept` are.
fn split_at_commas(words: Vec<Spanned<String>>) -> Vec<Spanned<String>> {
    let mut names = Vec::new();
    for Spanned { value, span } in words {
        let parts = value.split(',');
        let parts = parts.filter(|name| !name.is_empty() || value.is_empty());
        names.extend(parts.map(|name| Spanned::new(name.to_owned(), span.clone())));
    }
    names
}

/// The words for several nodes that a user may put before the key of `set`.
pub(crate) const NODE_GROUPS: [&str; 3] = ["all", "brokers", "controllers"];

/// Parses the key of `set`. Other commands take `all` as their nodes, so `set all KEY VALUE` is a likely mistake.
fn property_name(input: &mut Input<'_>) -> ParseResult<Spanned<String>> {
    let has_extra_word = input.len() > 2;
    let name = text("a property name").parse_next(input)?;
    if has_extra_word && NODE_GROUPS.contains(&name.value.as_str()) {
        let message = format!("`set` takes one node number or none, and not `{name}`");
        let hint = "leave it out to set the property on every node";
        return refuse(input, name.span, message, hint);
    }
    Ok(name)
}

/// Parses `quorum static` or `quorum dynamic`. The word `quorum` alone is a different command, which prints the quorum.
pub(super) fn quorum(input: &mut Input<'_>) -> ParseResult<QuorumKind> {
    let kind = one_of("a kind of quorum", &QuorumKind::ALL, QuorumKind::name);
    preceded(keyword("quorum"), kind).parse_next(input)
}

/// Parses the initial time, `clock 2026-12-17`, into ms since 1970. `clock 2 forward 3s` is a different command.
fn clock(input: &mut Input<'_>) -> ParseResult<i64> {
    keyword("clock").parse_next(input)?;
    Ok(word_of_kind(input, moment::FORMAT_HINT, moment::parse)?.value)
}

impl fmt::Display for Declaration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Declaration::Title(title) => write!(f, "title {}", quoted(title)),
            Declaration::Shows(words) => write_words(f, "shows", words),
            Declaration::FormatSeed(seed) => write!(f, "format-seed {seed}"),
            Declaration::Seed(seed) => write!(f, "seed {seed}"),
            Declaration::Controllers(nodes) => write_words(f, "controllers", nodes),
            Declaration::Observers(nodes) => write_words(f, "observers", nodes),
            Declaration::Brokers(nodes) => write_words(f, "brokers", nodes),
            Declaration::Release(release) => write!(f, "release {release}"),
            Declaration::Quorum(kind) => write!(f, "quorum {}", kind.name()),
            Declaration::Set { node, key, value } => {
                write_words(f, "set", node.as_slice())?;
                let (key, value) = (word_or_quoted(&key.value), word_or_quoted(value));
                write!(f, " {key} {value}")
            }
            Declaration::Unset { node, key } => {
                write_words(f, "unset", node.as_slice())?;
                write!(f, " {}", word_or_quoted(&key.value))
            }
            Declaration::Clock(ms) => write!(f, "clock {}", moment::format(*ms)),
            Declaration::With(bug) => write!(f, "with {}", word_or_quoted(&bug.value)),
            Declaration::Without(bug) => write!(f, "without {}", word_or_quoted(&bug.value)),
            Declaration::Accept(names) => write_words(f, "accept", names),
            // A syntax tree is always in the current language.
            Declaration::Version(_) => write!(f, "version {}", crate::VERSION),
            Declaration::ConnectionErrors => f.write_str("connection errors"),
            Declaration::Environment(kind) => write!(f, "environment {kind}"),
            Declaration::StartTime(min, max) if min == max => {
                write!(f, "start-time {}", duration::print(*min))
            }
            Declaration::StartTime(min, max) => {
                let [min, max] = [*min, *max].map(duration::print);
                write!(f, "start-time {min}..{max}")
            }
            Declaration::Zone(name, nodes) => write_words(f, &format!("zone {name}"), nodes),
            Declaration::Latency(None, time) => write!(f, "latency {}", duration::print(*time)),
            Declaration::Latency(Some([a, b]), time) => {
                write!(f, "latency {a} {b} {}", duration::print(*time))
            }
            Declaration::Strict => f.write_str("strict"),
            Declaration::Pedantic => f.write_str("pedantic"),
            Declaration::RandomDelays => f.write_str("random delays"),
            Declaration::SmallAppends(records) => write!(f, "small appends {records}"),
            Declaration::Wire(Wire::On) => f.write_str("wire on"),
            Declaration::Wire(Wire::Off) => f.write_str("wire off"),
        }
    }
}

/// Writes a verb and its arguments, with quotes where they are needed.
fn write_words(f: &mut fmt::Formatter<'_>, verb: &str, words: &[impl ToString]) -> fmt::Result {
    f.write_str(verb)?;
    words
        .iter()
        .try_for_each(|word| write!(f, " {}", word_or_quoted(&word.to_string())))
}
