//! Checks the nodes and files that conditions name.

use super::{Checked, Checker};
use crate::action::NodeSelector;
use crate::condition::{Condition, Fact, Quantifier};
use crate::verbs::judging::Judging;
use crate::{Command, Problem, Span, group, known};

impl Checker {
    /// Refuses a condition on a group that can be read in two ways, if the version of the scenario says so.
    pub(super) fn quantifiers(&self, command: &Command, span: &Span) -> Checked {
        let applies = self.needs_quantifiers && self.members.len() > 1;
        let Some(condition) = command.condition().filter(|_| applies) else {
            return Ok(());
        };
        let is_forbidden = matches!(command, Command::Judging(Judging::Never(_)));
        let mut clauses = condition.without_secrets().clauses.into_iter();
        let Some(clause) = clauses.find(|clause| group::is_ambiguous(clause, is_forbidden)) else {
            return Ok(());
        };
        let mut nodes = group::nodes_of(&clause.fact).expect("only a group is ambiguous");
        if nodes.0[0].value == NodeSelector::All {
            nodes.0.remove(0);
        }
        let meant = group::about(&clause.fact, nodes);
        let [any, all] =
            [Quantifier::Any, Quantifier::All].map(|word| group::quantified(word, &meant));
        let what = format!(
            "`{}` is about several nodes, and must say `any of` or `all of` here",
            clause.fact
        );
        Err(Problem::new(span.clone(), what).suggesting(format!(
            "write `{any}` for at least one of them, or `{all}` for all at once"
        )))
    }

    pub(super) fn condition(&self, condition: &Condition) -> Checked {
        let mut clauses = condition.clauses.iter();
        clauses.try_for_each(|clause| self.fact(&clause.fact))
    }

    fn fact(&self, fact: &Fact) -> Checked {
        match fact {
            Fact::Active(node) | Fact::Claimed(node) | Fact::Leader(node) => {
                node.iter().try_for_each(|node| self.node(node))
            }
            Fact::Quantified(_, fact) => self.fact(fact),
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
            | Fact::SameImage(nodes) => self.nodes(nodes),
            Fact::LogEnd(_, on)
            | Fact::Committed(_, on)
            | Fact::MetadataVersion(_, on)
            | Fact::Feature(_, _, on)
            | Fact::Source(_, on)
            | Fact::BootstrapRecords(_, on)
            | Fact::OpenTransaction(on)
            | Fact::Exists(_, on)
            | Fact::Records(_, _, on) => on.iter().try_for_each(|node| self.node(node)),
            Fact::File(file) => {
                self.file(file)?;
                known::file(&file.value.path, &file.span)
            }
            Fact::Voter(id) | Fact::VoterAt(id, _) | Fact::NonVoter(id) | Fact::Leads(id, _) => {
                self.number(id)
            }
            Fact::FetchedSnapshot(nodes) => nodes.iter().try_for_each(|nodes| self.nodes(nodes)),
            Fact::Partitions(..)
            | Fact::Response(_)
            | Fact::Quiet
            | Fact::Answered
            | Fact::Epoch(_)
            | Fact::Working
            | Fact::Writable
            | Fact::LeaderUnchanged
            | Fact::InStep => Ok(()),
        }
    }
}
