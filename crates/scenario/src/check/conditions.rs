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
            Fact::Quantified(_, fact) => self.check_fact(fact),
            Fact::Voters(role)
            | Fact::NonVoters(role)
            | Fact::Source(_, Some(role))
            | Fact::BootstrapRecords(_, Some(role)) => self.check_node(role),
            Fact::MovedOn(nodes, _) | Fact::SameLog(nodes) | Fact::SameImage(nodes) => {
                self.check_nodes(nodes)
            }
            Fact::File(file) => {
                self.check_file(file)?;
                names::check_file(&file.value.path, &file.span)
            }
            Fact::Voter(id) | Fact::VoterAt(id, _) | Fact::NonVoter(id) | Fact::Leads(id, _) => {
                self.check_node_id(id)
            }
            // The nodes of the other facts are those that can take a quantifier.
            _ => quantifier::nodes_of(fact).map_or(Ok(()), |nodes| self.check_nodes(&nodes)),
        }
    }
}
