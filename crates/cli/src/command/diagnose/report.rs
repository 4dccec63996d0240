use rehearse::ToolOutput;
use rehearse::diagnose::{Finding, NodeFacts, Trial};

use super::remedy::Remedy;
use super::script::Instruction;
use crate::command::rehearse::verdict::{Kind, Status, Verdict};

/// What is known in the end.
pub(super) struct Report<'a> {
    pub(super) verdict: Verdict<'a>,
    /// The nodes as they were found.
    pub(super) facts: Vec<NodeFacts>,
    /// What they do as they are.
    pub(super) now: Trial,
    pub(super) findings: Vec<Finding>,
    pub(super) remedies: Vec<(Remedy, Vec<Instruction>)>,
    /// What is left to do if there is a problem and no remedy.
    pub(super) backup: Vec<Instruction>,
    /// What Kafka's tools would print of the nodes as they are, under the first seed.
    pub(super) tools: Vec<ToolOutput>,
}

impl Report<'_> {
    pub(super) fn headline(&self) -> String {
        let Some(worst) = self.verdict.worst() else {
            return "no problem found".to_owned();
        };
        match worst.kind {
            Kind::NoController if self.now.led_by.is_empty() => "there is no leader".to_owned(),
            Kind::NoController => "there is not always a leader".to_owned(),
            Kind::NodesDown(_) => "there is a leader, but not every node follows it".to_owned(),
            _ if worst.kind.status() == Status::Warning => format!(
                "the quorum works, but {}",
                worst.headline(self.verdict.timings)
            ),
            _ => worst.headline(self.verdict.timings),
        }
    }
}
