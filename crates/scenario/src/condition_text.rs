//! Prints conditions.

use std::fmt;

use itertools::Itertools;

use crate::action::Nodes;
use crate::condition::{Condition, Count, Fact, OnNode, Polarity, Quantifier};
use crate::token::{quoted, word_or_quoted};

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let clauses = self.clauses.iter().map(|clause| match clause.polarity {
            Polarity::Positive => clause.fact.to_string(),
            Polarity::Negative => format!("no {}", clause.fact),
        });
        write!(f, "{}", clauses.format(" and "))
    }
}

fn time_bound(bound: Count) -> String {
    let (word, micros) = match bound {
        Count::Exactly(micros) => ("", micros),
        Count::AtLeast(micros) => ("at-least ", micros),
        Count::AtMost(micros) => ("at-most ", micros),
    };
    let time = determinism::Time::from_micros(micros.unsigned_abs());
    format!("{word}{}", crate::duration::print(time))
}

fn format_quantified_nodes(fact: &Fact, nodes: &Nodes) -> String {
    match fact {
        Fact::Quantified(Quantifier::Any, _) if *nodes == Nodes::all() => "any".to_owned(),
        Fact::Quantified(Quantifier::Any, _) => format!("any of {nodes}"),
        Fact::Quantified(Quantifier::All, _) => format!("all of {nodes}"),
        _ => nodes.to_string(),
    }
}

impl fmt::Display for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let group = |nodes: &Nodes| format_quantified_nodes(self, nodes);
        let prefixed_node = |prefix: &str, on: &OnNode| match on {
            Some(node) => format!("{prefix}{}", group(&Nodes(vec![node.clone()]))),
            None => String::new(),
        };
        let on = |on| prefixed_node(" on ", on);
        let fact = self.unquantified();
        let keyword: &str = fact.into();
        match fact {
            Fact::Stable
            | Fact::Writable
            | Fact::LeaderUnchanged
            | Fact::Ready
            | Fact::Converged
            | Fact::Quiescent
            | Fact::RequestsCompleted
            | Fact::FetchedSnapshot(None) => f.write_str(keyword),
            Fact::InIsr(nodes)
            | Fact::CaughtUp(nodes)
            | Fact::Down(nodes)
            | Fact::Running(nodes)
            | Fact::Exited(nodes, None)
            | Fact::Registered(nodes)
            | Fact::Unfenced(nodes)
            | Fact::Fenced(nodes)
            | Fact::FetchedSnapshot(Some(nodes)) => write!(f, "{keyword} {}", group(nodes)),
            Fact::SameLog(nodes) | Fact::SameImage(nodes) => write!(f, "{keyword} {nodes}"),
            Fact::Active(node) | Fact::Claimed(node) | Fact::Leader(node) => {
                write!(f, "{keyword}{}", prefixed_node(" ", node))
            }
            Fact::MetadataVersion(None, node) | Fact::OpenTransaction(node) => {
                write!(f, "{keyword}{}", on(node))
            }
            Fact::Epoch(count) | Fact::Elections(count) => write!(f, "{keyword} {count}"),
            Fact::LogEnd(count, node)
            | Fact::Committed(count, node)
            | Fact::BootstrapRecords(count, node) => write!(f, "{keyword} {count}{}", on(node)),
            Fact::Voter(id) | Fact::NonVoter(id) => write!(f, "{keyword} {id}"),
            Fact::VoterAt(id, port) => write!(f, "voter {id} port {port}"),
            Fact::Voters(role) => write!(f, "voter {role}"),
            Fact::NonVoters(role) => write!(f, "non-voter {role}"),
            Fact::Quantified(_, fact) => fact.fmt(f),
            Fact::Exists(entity, node) => write!(f, "{entity}{}", on(node)),
            Fact::Leads(id, epoch) => write!(f, "leads {id} epoch {epoch}"),
            Fact::MovedOn(nodes, offset) => write!(f, "advanced {nodes} beyond {offset}"),
            Fact::Exited(nodes, Some(reason)) => {
                write!(f, "exited {} {}", group(nodes), quoted(reason))
            }
            Fact::Partitions(state, count) => write!(f, "partitions {} {count}", state.name()),
            Fact::Outage(bound) => write!(f, "outage {}", time_bound(*bound)),
            Fact::MetadataVersion(Some(v), node) => write!(f, "metadata-version {v}{}", on(node)),
            Fact::Feature(name, level, node) => write!(f, "feature {name}={level}{}", on(node)),
            Fact::Source(source, node) => write!(f, "source {source}{}", on(node)),
            Fact::Records(name, count, node) => {
                write!(f, "records {} {count}{}", word_or_quoted(name), on(node))
            }
            Fact::File(file) => write!(f, "file {file}"),
            Fact::Response(code) => write!(f, "response {code}"),
        }
    }
}
