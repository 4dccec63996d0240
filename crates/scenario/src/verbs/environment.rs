//! Parses and prints the declarations of the environment: `environment`, `start-time`, `zone` and `latency`.

use std::fmt;

use determinism::Time;
use winnow::combinator::{alt, cut_err, opt, seq};
use winnow::prelude::*;
use winnow::stream::Stream;

use crate::action::{Declaration, EnvironmentKind};
use crate::grammar::{Input, ParseResult, abort, after, numeric_word, refuse, time};
use crate::nodes::{node_numbers, zone_name};
use crate::{Problem, Spanned, duration};

/// Every timeout of the quorum is far shorter, so a longer time is a mistake in the unit.
pub(crate) const MAX_TIME: Time = Time::from_secs(60);

/// A large broker can need minutes to load its logs.
const MAX_START_TIME: Time = Time::from_secs(3_600);

pub(super) fn declaration(input: &mut Input<'_>) -> ParseResult<Declaration> {
    let start_time = |input: &mut Input<'_>| range_up_to(input, MAX_START_TIME);
    let kind = alt((after("lan", lan), after("ideal", ideal)));
    alt((
        after("environment", kind).map(Declaration::Environment),
        after("start-time", start_time).map(|(min, max)| Declaration::StartTime(min, max)),
        after("zone", seq!(Declaration::Zone(zone_name, node_numbers))),
        after(
            "latency",
            seq!(Declaration::Latency(
                opt((zone_name, cut_err(zone_name)).map(<[_; 2]>::from)),
                time
            )),
        ),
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
    refuse(input, option.span.clone(), message, &hint)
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
    let Spanned { value, span } = numeric_word(input, "times such as 1ms..5ms")?;
    parse_range(value, limit).or_else(|problem| abort(input, Problem { span, ..problem }))
}

fn parse_range(word: &str, limit: Time) -> Result<(Time, Time), Problem> {
    let reject = |message, hint: &str| Err(Problem::new(0..0, message).with_suggestion(hint));
    let (first, last) = word.split_once("..").unwrap_or((word, word));
    if last.is_empty() {
        let hint = "write both times, as in 1ms..5ms";
        return reject(format!("`{word}` has no end"), hint);
    }
    let time = |text| {
        let hint = "give each time its unit, as in 2ms or 500us..5ms";
        duration::parse(text).map_err(|problem| problem.with_suggestion(hint))
    };
    let (min, max) = (time(first)?, time(last)?);
    if min > max {
        let hint = format!("write `{last}..{first}`");
        return reject(format!("`{word}` ends before it begins"), &hint);
    }
    if max > limit {
        return reject(
            format!("`{last}` is too long for every message, sync or start"),
            &format!("the longest time is {}", duration::print(limit)),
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
                let [min, max] = [min, max].map(duration::print);
                write!(f, " {name} {min}..{max}")?;
            }
        }
        Ok(())
    }
}
