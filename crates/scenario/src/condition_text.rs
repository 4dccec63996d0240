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
        match self.unquantified() {
            Fact::Quantified(_, fact) => fact.fmt(f),
            Fact::Stable => f.write_str("stable"),
            Fact::Writable => f.write_str("writable"),
            Fact::LeaderUnchanged => f.write_str("leader-unchanged"),
            Fact::InIsr(nodes) => write!(f, "in-isr {}", group(nodes)),
            Fact::Exists(entity, node) => write!(f, "{entity}{}", on(node)),
            Fact::Active(node) => write!(f, "active{}", prefixed_node(" ", node)),
            Fact::Claimed(node) => write!(f, "claimed{}", prefixed_node(" ", node)),
            Fact::Leader(node) => write!(f, "leader{}", prefixed_node(" ", node)),
            Fact::Leads(id, epoch) => write!(f, "leads {id} epoch {epoch}"),
            Fact::Ready => f.write_str("ready"),
            Fact::MovedOn(nodes, offset) => write!(f, "advanced {nodes} beyond {offset}"),
            Fact::CaughtUp(nodes) => write!(f, "caught-up {}", group(nodes)),
            Fact::Converged => f.write_str("converged"),
            Fact::Voter(id) => write!(f, "voter {id}"),
            Fact::VoterAt(id, port) => write!(f, "voter {id} port {port}"),
            Fact::NonVoter(id) => write!(f, "non-voter {id}"),
            Fact::Voters(role) => write!(f, "voter {role}"),
            Fact::NonVoters(role) => write!(f, "non-voter {role}"),
            Fact::Down(nodes) => write!(f, "down {}", group(nodes)),
            Fact::Running(nodes) => write!(f, "running {}", group(nodes)),
            Fact::Exited(nodes, None) => write!(f, "exited {}", group(nodes)),
            Fact::Exited(nodes, Some(reason)) => {
                write!(f, "exited {} {}", group(nodes), quoted(reason))
            }
            Fact::Registered(nodes) => write!(f, "registered {}", group(nodes)),
            Fact::Unfenced(nodes) => write!(f, "unfenced {}", group(nodes)),
            Fact::Fenced(nodes) => write!(f, "fenced {}", group(nodes)),
            Fact::Partitions(state, count) => write!(f, "partitions {} {count}", state.name()),
            Fact::Quiescent => f.write_str("quiescent"),
            Fact::RequestsCompleted => f.write_str("requests-completed"),
            Fact::Epoch(count) => write!(f, "epoch {count}"),
            Fact::Elections(count) => write!(f, "elections {count}"),
            Fact::Outage(bound) => write!(f, "outage {}", time_bound(*bound)),
            Fact::LogEnd(count, node) => write!(f, "log-end {count}{}", on(node)),
            Fact::Committed(count, node) => write!(f, "committed {count}{}", on(node)),
            Fact::MetadataVersion(None, node) => write!(f, "metadata-version{}", on(node)),
            Fact::MetadataVersion(Some(v), node) => write!(f, "metadata-version {v}{}", on(node)),
            Fact::Feature(name, level, node) => write!(f, "feature {name}={level}{}", on(node)),
            Fact::Source(source, node) => write!(f, "source {source}{}", on(node)),
            Fact::BootstrapRecords(n, node) => write!(f, "bootstrap-records {n}{}", on(node)),
            Fact::Records(name, count, node) => {
                write!(f, "records {} {count}{}", word_or_quoted(name), on(node))
            }
            Fact::File(file) => write!(f, "file {file}"),
            Fact::SameLog(nodes) => write!(f, "same-log {nodes}"),
            Fact::SameImage(nodes) => write!(f, "same-image {nodes}"),
            Fact::Response(code) => write!(f, "response {code}"),
            Fact::OpenTransaction(node) => write!(f, "open-transaction{}", on(node)),
            Fact::FetchedSnapshot(None) => f.write_str("fetched-snapshot"),
            Fact::FetchedSnapshot(Some(nodes)) => write!(f, "fetched-snapshot {}", group(nodes)),
        }
    }
}
