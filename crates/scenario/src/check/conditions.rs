//! Checks the quantifiers and the files that conditions refer to. A condition is a conjunction of [`Fact`]s, predicates on the cluster state.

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

    pub(super) fn check_condition(condition: &Condition) -> CheckResult {
        (condition.clauses.iter()).try_for_each(|clause| match clause.fact.unquantified() {
            Fact::File(file) => names::check_file(&file.value.path, &file.span),
            _ => Ok(()),
        })
    }
}
