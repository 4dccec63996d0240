//! Parses and prints the declarations of the environment: `environment`, `start-time`, `zone` and `latency`.

use std::fmt;

use determinism::Time;
use winnow::combinator::{alt, cut_err, opt};
use winnow::prelude::*;
use winnow::stream::Stream;

use crate::action::{Declaration, EnvironmentKind};
use crate::grammar::{Input, ParseResult, abort, after, time, word_of_kind};
use crate::nodes::{node_numbers, zone_name};
use crate::{Problem, duration};

/// Every timeout of the quorum is far shorter, so a longer time is a mistake in the unit.
pub(crate) const MAX_TIME: Time = Time::from_secs(60);

/// A large broker can need minutes to load its logs.
const MAX_START_TIME: Time = Time::from_secs(3_600);

pub(super) fn declaration(input: &mut Input<'_>) -> ParseResult<Declaration> {
    let start_time = |input: &mut Input<'_>| range_up_to(input, MAX_START_TIME);
    let zones = opt((zone_name, cut_err(zone_name)).map(<[_; 2]>::from));
    alt((
        after(
            "environment",
            alt((after("lan", lan), after("ideal", ideal))),
        )
        .map(Declaration::Environment),
        after("start-time", start_time).map(|(min, max)| Declaration::StartTime(min, max)),
        after("zone", (zone_name, node_numbers)).map(|(name, ids)| Declaration::Zone(name, ids)),
        after("latency", (zones, time)).map(|(zones, time)| Declaration::Latency(zones, time)),
    ))
    .parse_next(input)
}

fn ideal(input: &mut Input<'_>) -> ParseResult<EnvironmentKind> {
    let option = input.peek_token();
    let Some(option) = option.filter(|option| ["link", "sync"].contains(&option.kind.as_written()))
    else {
        return Ok(EnvironmentKind::Ideal);
    };
    let name = option.kind.as_written();
    let message = format!("`environment ideal` has fixed times, so it takes no `{name}`");
    let hint = format!("write `environment lan {name} …`, or remove `{name}` and its times");
    abort(
        input,
        Problem::new(option.span.clone(), message).with_suggestion(hint),
    )
}

fn lan(input: &mut Input<'_>) -> ParseResult<EnvironmentKind> {
    let mut link = opt(after("link", range)).parse_next(input)?;
    let sync = opt(after("sync", range)).parse_next(input)?;
    if link.is_none() {
        link = opt(after("link", range)).parse_next(input)?;
    }
    Ok(EnvironmentKind::Lan { link, sync })
}

fn range(input: &mut Input<'_>) -> ParseResult<(Time, Time)> {
    range_up_to(input, MAX_TIME)
}

/// Parses `1ms..5ms`, or `2ms` for a fixed time.
fn range_up_to(input: &mut Input<'_>, limit: Time) -> ParseResult<(Time, Time)> {
    let word = word_of_kind(input, "times such as 1ms..5ms", |word| {
        word.starts_with(|c: char| c.is_ascii_digit())
            .then_some(word)
    })?;
    parse_range(word.value, limit).or_else(|mut problem| {
        problem.span = word.span.clone();
        abort(input, problem)
    })
}

fn parse_range(word: &str, limit: Time) -> Result<(Time, Time), Problem> {
    let reject =
        |message: String, hint: String| Err(Problem::new(0..0, message).with_suggestion(hint));
    let (first, last) = word.split_once("..").unwrap_or((word, word));
    if last.is_empty() {
        return reject(
            format!("`{word}` has no end"),
            "write both times, as in 1ms..5ms".to_owned(),
        );
    }
    let time = |text| {
        let hint = "give each time its unit, as in 2ms or 500us..5ms";
        duration::parse(text).map_err(|problem| problem.with_suggestion(hint))
    };
    let (min, max) = (time(first)?, time(last)?);
    if min > max {
        return reject(
            format!("`{word}` ends before it begins"),
            format!("write `{last}..{first}`"),
        );
    }
    if max > limit {
        return reject(
            format!("`{last}` is too long for every message, sync or start"),
            format!("the longest time is {}", duration::print(limit)),
        );
    }
    Ok((min, max))
}

impl fmt::Display for EnvironmentKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let EnvironmentKind::Lan { link, sync } = self else {
            return f.write_str("ideal");
        };
        f.write_str("lan")?;
        for (name, range) in [("link", link), ("sync", sync)] {
            if let Some((min, max)) = *range {
                write!(
                    f,
                    " {name} {}..{}",
                    duration::print(min),
                    duration::print(max)
                )?;
            }
        }
        Ok(())
    }
}
