//! Parses the conditions of `run until`, `when`, `never` and `expect`. A [`Fact`] is one predicate of a condition.

use std::cell::Cell;

use raft_log::SourceKind;
use winnow::combinator::{alt, cut_err, empty, opt, peek, preceded, separated, seq};
use winnow::prelude::*;

use super::file_ref::file_ref;
use super::furthest_failure::CONDITION;
use super::grammar::{
    Input, ParseResult, after, after_either, keyword, known_name, node_number, number, quoted_text,
    record_expected,
};
use super::names;
use super::nodes::{fixed_node, node, nodes};
use crate::Spanned;
use crate::action::{NodeSelector, Nodes};
use crate::condition::{Clause, Condition, Fact, OnNode, Polarity, Quantifier};
use crate::entity::{bound, count, entity};
use crate::grammar::{flag, from_table, numeric_word, time, variant};

const VERSION_HINT: &str = "a metadata.version such as 4.4-IV2";

pub(crate) fn condition(input: &mut Input<'_>) -> ParseResult<Condition> {
    let clauses = separated(1.., clause, keyword("and")).parse_next(input)?;
    Ok(Condition { clauses })
}

fn clause(input: &mut Input<'_>) -> ParseResult<Clause> {
    let (is_negated, fact) = (flag("no"), fact).parse_next(input)?;
    let polarity = if is_negated {
        Polarity::Negative
    } else {
        Polarity::Positive
    };
    Ok(Clause { polarity, fact })
}

fn fact(input: &mut Input<'_>) -> ParseResult<Fact> {
    record_expected(input, CONDITION);
    let group = GroupParser::default();
    let fact = alt((
        |input: &mut Input<'_>| role_facts(input, &group),
        |input: &mut Input<'_>| process_facts(input, &group),
        |input: &mut Input<'_>| offset_facts(input, &group),
        |input: &mut Input<'_>| metadata_facts(input, &group),
        |input: &mut Input<'_>| other_facts(input, &group),
        cluster_facts,
    ))
    .parse_next(input)?;
    Ok(match group.quantifier.get() {
        Some(quantifier) => Fact::Quantified(quantifier, Box::new(fact)),
        None => fact,
    })
}

/// Parses the nodes of one fact, and records their `any of` or `all of` quantifier.
#[derive(Default)]
struct GroupParser {
    quantifier: Cell<Option<Quantifier>>,
}

impl GroupParser {
    /// Parses an optional quantifier. Returns the selector for `running` or a bare `any`; `None` if the caller must parse the nodes.
    fn quantifier(&self, input: &mut Input<'_>) -> ParseResult<OnNode> {
        let any = preceded(keyword("any"), flag("of")).map(|has_of| (Quantifier::Any, has_of));
        let all = (keyword("all"), keyword("of")).value((Quantifier::All, true));
        let Some((quantifier, has_of)) = opt(alt((any, all))).parse_next(input)? else {
            return Ok(None);
        };
        self.quantifier.set(Some(quantifier));
        cut_err(alt((
            keyword("running").map(|span| Some(Spanned::new(NodeSelector::Running, span))),
            peek(nodes).value(None),
            empty
                .verify(|(): &()| !has_of)
                .value(Some(Spanned::unspanned(NodeSelector::All))),
        )))
        .parse_next(input)
    }

    fn nodes(&self) -> impl Fn(&mut Input<'_>) -> ParseResult<Nodes> {
        |input| match self.quantifier(input)? {
            Some(selector) => Ok(Nodes(vec![selector])),
            None => nodes(input),
        }
    }

    fn node(&self) -> impl Fn(&mut Input<'_>) -> ParseResult<Spanned<NodeSelector>> {
        |input| self.quantifier(input)?.map_or_else(|| node(input), Ok)
    }

    fn on(&self) -> impl Fn(&mut Input<'_>) -> ParseResult<OnNode> {
        |input| opt(preceded(keyword("on"), self.node())).parse_next(input)
    }
}

fn cluster_facts(input: &mut Input<'_>) -> ParseResult<Fact> {
    alt((
        keyword("ready").value(Fact::Ready),
        keyword("converged").value(Fact::Converged),
        keyword("quiescent").value(Fact::Quiescent),
        keyword("requests-completed").value(Fact::RequestsCompleted),
        keyword("stable").value(Fact::Stable),
        keyword("writable").value(Fact::Writable),
        keyword("leader-unchanged").value(Fact::LeaderUnchanged),
    ))
    .parse_next(input)
}

fn role_facts(input: &mut Input<'_>, group: &GroupParser) -> ParseResult<Fact> {
    let voter = (fixed_node, opt(after("port", number("a port")))).map(|(node, port)| {
        match (node.value.id(), port) {
            (_, Some(port)) => Fact::VoterAt(node, port),
            (Some(id), None) => Fact::Voter(Spanned::new(id, node.span)),
            (None, None) => Fact::Voters(node),
        }
    });
    alt((
        after("active", opt(group.node())).map(Fact::Active),
        after("claimed", opt(group.node())).map(Fact::Claimed),
        after("leader", opt(group.node())).map(Fact::Leader),
        after(
            "leads",
            seq!(Fact::Leads(fixed_node, after("epoch", number("an epoch")))),
        ),
        after(
            "advanced",
            seq!(Fact::MovedOn(nodes, after("beyond", number("an offset")))),
        ),
        after("voter", alt((voter, node.map(Fact::Voters)))),
        after(
            "non-voter",
            alt((node_number.map(Fact::NonVoter), node.map(Fact::NonVoters))),
        ),
    ))
    .parse_next(input)
}

fn process_facts(input: &mut Input<'_>, group: &GroupParser) -> ParseResult<Fact> {
    alt((
        after("running", group.nodes()).map(Fact::Running),
        after("down", group.nodes()).map(Fact::Down),
        after(
            "exited",
            seq!(Fact::Exited(group.nodes(), opt(quoted_text))),
        ),
        after("registered", group.nodes()).map(Fact::Registered),
        after("unfenced", group.nodes()).map(Fact::Unfenced),
        after("in-isr", group.nodes()).map(Fact::InIsr),
        after("fenced", group.nodes()).map(Fact::Fenced),
        after(
            "partitions",
            seq!(Fact::Partitions(variant("a state of partitions"), count)),
        ),
    ))
    .parse_next(input)
}

fn offset_facts(input: &mut Input<'_>, group: &GroupParser) -> ParseResult<Fact> {
    let micros = || time.map(|time| i64::try_from(time.as_micros()).unwrap_or(i64::MAX));
    alt((
        after("epoch", count).map(Fact::Epoch),
        after("elections", count).map(Fact::Elections),
        after("outage", bound(micros)).map(Fact::Outage),
        after("log-end", seq!(Fact::LogEnd(count, group.on()))),
        after_either(
            ["committed", "high-watermark"],
            seq!(Fact::Committed(count, group.on())),
        ),
        after("bootstrap-records", seq!(Fact::BootstrapRecords(count, on))),
        after(
            "records",
            seq!(Fact::Records(
                known_name("a record type", names::record_types),
                count,
                group.on()
            )),
        ),
    ))
    .parse_next(input)
}

fn metadata_facts(input: &mut Input<'_>, group: &GroupParser) -> ParseResult<Fact> {
    let level = super::grammar::feature_level;
    alt((
        after(
            "metadata-version",
            seq!(Fact::MetadataVersion(opt(known_version), group.on())),
        ),
        after("feature", (level, group.on()))
            .map(|((name, level), on)| Fact::Feature(name, level, on)),
        after(
            "source",
            seq!(Fact::Source(
                from_table("a bootstrap source", &SourceKind::NAMES),
                on
            )),
        ),
        seq!(Fact::Exists(entity.map(Box::new), group.on())),
    ))
    .parse_next(input)
}

fn other_facts(input: &mut Input<'_>, group: &GroupParser) -> ParseResult<Fact> {
    let error_code = known_name("an error code such as NONE", names::error_codes);
    alt((
        after("file", file_ref).map(Fact::File),
        after("caught-up", group.nodes()).map(Fact::CaughtUp),
        after("same-log", nodes).map(Fact::SameLog),
        after("same-image", nodes).map(Fact::SameImage),
        after("response", error_code).map(Fact::Response),
        after("open-transaction", group.on()).map(Fact::OpenTransaction),
        after("fetched-snapshot", opt(group.nodes())).map(Fact::FetchedSnapshot),
    ))
    .parse_next(input)
}

/// Parses the name of a known metadata.version. Backtracks if the token does not start with a digit.
fn known_version(input: &mut Input<'_>) -> ParseResult<String> {
    peek(metadata_version).parse_next(input)?;
    cut_err(known_name(VERSION_HINT, names::metadata_versions)).parse_next(input)
}

/// Parses a word that looks like the name of a metadata.version, such as `4.4-IV2`.
pub(crate) fn metadata_version(input: &mut Input<'_>) -> ParseResult<String> {
    Ok(numeric_word(input, VERSION_HINT)?.value.to_owned())
}

/// Parses an optional `on NODE`. Unlike `GroupParser::on`, it accepts no quantifier.
fn on(input: &mut Input<'_>) -> ParseResult<OnNode> {
    opt(preceded(keyword("on"), node)).parse_next(input)
}
