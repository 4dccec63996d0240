//! Checks the nodes and files that conditions refer to. A condition is a conjunction of [`Fact`]s, predicates on the cluster state.

use super::{CheckResult, Checker};
use crate::condition::{Condition, Fact};
use crate::{Command, Span, names, quantifier};

impl Checker {
    /// Rejects an ambiguous condition on a group of nodes.
    pub(super) fn check_quantifiers(&self, command: &Command, span: &Span) -> CheckResult {
        if self.node_ids.len() > 1 {
            return quantifier::missing_quantifier(command, span).map_or(Ok(()), Err);
        }
        Ok(())
    }

    pub(super) fn check_condition(&self, condition: &Condition) -> CheckResult {
        let mut clauses = condition.clauses.iter();
        clauses.try_for_each(|clause| self.check_fact(&clause.fact))
    }

    fn check_fact(&self, fact: &Fact) -> CheckResult {
        match fact {
            Fact::Active(node) | Fact::Claimed(node) | Fact::Leader(node) => {
                node.iter().try_for_each(|node| self.check_node(node))
            }
            Fact::Voters(role) | Fact::NonVoters(role) => self.check_node(role),
            Fact::Quantified(_, fact) => self.check_fact(fact),
            // `MovedOn`: one of the nodes is active, with its high watermark above an offset.
            Fact::Running(nodes)
            | Fact::InIsr(nodes)
            | Fact::Down(nodes)
            | Fact::MovedOn(nodes, _)
            | Fact::Exited(nodes, _)
            | Fact::Registered(nodes)
            | Fact::CaughtUp(nodes)
            | Fact::Unfenced(nodes)
            | Fact::Fenced(nodes)
            | Fact::SameLog(nodes)
            | Fact::SameImage(nodes) => self.check_nodes(nodes),
            Fact::LogEnd(_, on)
            | Fact::Committed(_, on)
            | Fact::MetadataVersion(_, on)
            | Fact::Feature(_, _, on)
            | Fact::Source(_, on)
            | Fact::BootstrapRecords(_, on)
            | Fact::OpenTransaction(on)
            | Fact::Exists(_, on)
            | Fact::Records(_, _, on) => on.iter().try_for_each(|node| self.check_node(node)),
            Fact::File(file) => {
                self.check_file(file)?;
                names::check_file(&file.value.path, &file.span)
            }
            Fact::Voter(id) | Fact::VoterAt(id, _) | Fact::NonVoter(id) | Fact::Leads(id, _) => {
                self.check_node_id(id)
            }
            Fact::FetchedSnapshot(nodes) => {
                nodes.iter().try_for_each(|nodes| self.check_nodes(nodes))
            }
            Fact::Partitions(..)
            | Fact::Response(_)
            | Fact::Quiescent
            | Fact::RequestsCompleted
            | Fact::Epoch(_)
            | Fact::Elections(_)
            | Fact::Outage(_)
            | Fact::Ready
            | Fact::Stable
            | Fact::Writable
            | Fact::LeaderUnchanged
            | Fact::Converged => Ok(()),
        }
    }
}
