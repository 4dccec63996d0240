//! [`Reports`] collects and deduplicates the violations of a run. The run hash identifies a deterministic run. To keep stored hashes
//! valid, it omits some violations: these are called unhashed, and go to `summary.exits` with the other supplementary results.

use std::collections::BTreeSet;
use std::fmt;

use determinism::Time;
use node::ExitReason;
use records::NodeId;

use crate::breach::{Breach, Symptom};
use crate::check_summary::CheckSummary;
use crate::inspection::{Damage, Exit};
use crate::known_failures::{Precondition, is_unhashed_exit};
use crate::logs::Logs;
use crate::promise::exits::justification;
use crate::signature::signature;
use crate::skip::{Skip, Subject};
use crate::violation::{Definition, Violation};
use crate::{ExitJustification, ProcessExit, StrictProperty};

/// The invariants whose violations are unhashed on the [`Reports::unhashed_nodes`].
pub(crate) const DISK_INVARIANTS: [&str; 4] = ["EXIT-1", "DUR-3", "EXIT-2", "SNAP-6"];

#[derive(Clone, Default)]
pub(crate) struct Reports {
    /// The first violation of each invariant. Run hashes cover these.
    pub(crate) violations: Vec<Violation>,
    pub(crate) summary: CheckSummary,
    symptoms: BTreeSet<(&'static str, Symptom, Option<ExitReason>)>,
    /// The nodes whose violations are unhashed if a disk fault can cause them.
    pub(crate) unhashed_nodes: BTreeSet<NodeId>,
    /// Whether the current comparison is one that earlier releases of kraftsim left out, so that its violations are unhashed.
    pub(crate) is_unhashed: bool,
    pub(crate) has_brokers: bool,
    /// The nodes whose current process has been reported for metadata that do not match the committed log.
    pub(crate) diverged_nodes: BTreeSet<NodeId>,
}

/// This output is hashed to detect equal simulation states, so it omits the fields that do not affect the rest of a run.
impl fmt::Debug for Reports {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reports")
            .field("violations", &self.violations)
            .field("exits", &self.summary.exits)
            .field("skipped", &self.summary.skipped)
            .finish_non_exhaustive()
    }
}

impl Reports {
    /// Records a violation. Returns whether it was added to [`Self::violations`].
    pub(crate) fn add(
        &mut self,
        at: Time,
        node: Option<NodeId>,
        definition: Definition,
        breach: Breach,
    ) -> bool {
        let id = definition.0;
        self.summary.checked.insert(id);
        // kraftsim 0.1.3 checked BRK-3 only in runs with brokers.
        let is_hashed = breach.is_hashed()
            && !self.is_unhashed
            && (self.has_brokers || breach.symptom() != Symptom::PartitionState);
        let has_diverged = match breach.symptom() {
            Symptom::ImageDiffers | Symptom::ReplayDiffers => true,
            // The unhashed case is a resigned leader, which can write nothing.
            Symptom::Contract => is_hashed,
            _ => false,
        };
        if has_diverged {
            self.diverged_nodes.extend(node);
        } else if !is_hashed
            && !self.diverged_nodes.is_empty()
            && Skip::DivergedNode.invariants().contains(&id)
        {
            for node in &self.diverged_nodes {
                self.summary
                    .skip_once(at, Skip::DivergedNode, Subject::Node(*node));
            }
            return false;
        }
        let is_new_symptom = self
            .symptoms
            .insert((id, breach.symptom(), breach.exit_reason()));
        if is_new_symptom {
            self.summary.last_symptom.insert(id, at);
        }
        if !is_hashed {
            // Each symptom is reported once, so that an accepted one cannot hide another.
            self.summary
                .exits
                .extend(is_new_symptom.then(|| Violation::new(at, node, definition, breach)));
            return false;
        }
        let has_id = |list: &[Violation]| list.iter().any(|other| other.id == id);
        if has_id(&self.violations) {
            // With real Kafka nodes, keep one violation per signature, so that an accepted failure cannot hide a different one.
            if self.summary.skipped.contains(&Skip::RealNode) {
                let new_violation = Violation::new(at, node, definition, breach);
                let mut reported = self.violations.iter().chain(&self.summary.exits);
                if reported
                    .all(|other| other.id != id || signature(other) != signature(&new_violation))
                {
                    self.summary.exits.push(new_violation);
                }
            }
            return false;
        }
        let is_unhashed = node.is_some_and(|node| self.unhashed_nodes.contains(&node))
            && DISK_INVARIANTS.contains(&id);
        if !is_unhashed {
            self.violations
                .push(Violation::new(at, node, definition, breach));
        } else if !has_id(&self.summary.exits) {
            let violation = Violation::new(at, node, definition, breach);
            self.summary.exits.push(violation);
        }
        !is_unhashed
    }

    /// Like [`Self::add`], for a violation that is unhashed unless `logs` says otherwise.
    pub(crate) fn add_compared(
        &mut self,
        at: Time,
        node: NodeId,
        definition: Definition,
        breach: Breach,
        logs: &Logs,
    ) {
        let was_unhashed = self.is_unhashed;
        self.is_unhashed |= !logs.is_hashed(definition.0, breach.symptom());
        self.add(at, Some(node), definition, breach);
        self.is_unhashed = was_unhashed;
    }

    /// Adds an exit to `summary.process_exits`. Only [`Self::report_exit`] turns it into a reported violation.
    pub(crate) fn record_exit(&mut self, at: Time, node: NodeId, exit: &Exit) {
        let breach = Breach::ProcessExits {
            reason: exit.reason,
            unmet: format!("it exits without an injected cause: {}", exit.description),
        };
        self.summary.preconditions_mut().extend(&exit.preconditions);
        self.summary.process_exits.push(ProcessExit {
            violation: Violation::new(at, Some(node), StrictProperty::NoExit.definition(), breach),
            is_refused_start: exit.is_refused_start,
            justification: justification(exit),
            preconditions: exit.preconditions.clone(),
            description: exit.description.clone(),
        });
    }

    /// Reports the last recorded exit, and returns it if it belongs in the journal, the run's event log. To keep stored outputs valid,
    /// the journal has only the exit that the run hash covers, and the first unhashed exit for each reason.
    pub(crate) fn report_exit(&mut self, node: NodeId, exit: &Exit) -> Option<Violation> {
        let (last, earlier) = self.summary.process_exits.split_last()?;
        if let Some(cause) = last.justification {
            let skip = match cause {
                ExitJustification::DiskFault => Skip::DiskFault,
                ExitJustification::OtherCluster => Skip::OtherCluster,
                ExitJustification::Outage => Skip::Outage,
                ExitJustification::UnsupportedLevel => return None,
            };
            self.summary
                .skip_once(last.violation.at, skip, Subject::Node(node));
            return None;
        }
        let violation = &last.violation;
        let has_reason = |other: &Violation| other.breach.exit_reason() == Some(exit.reason);
        let is_repeated = earlier.iter().any(|other| {
            other.justification.is_none()
                && other.violation.node == violation.node
                && has_reason(&other.violation)
                && without_restart(&other.preconditions).eq(without_restart(&last.preconditions))
        });
        let can_be_hashed = !self.unhashed_nodes.contains(&node) && !is_unhashed(exit);
        let is_journaled =
            if can_be_hashed && self.violations.iter().all(|other| other.id != violation.id) {
                self.violations.push(violation.clone());
                true
            } else if is_repeated {
                return None;
            } else {
                let is_first = !self.summary.exits.iter().any(has_reason);
                self.summary.exits.push(violation.clone());
                is_first && !can_be_hashed
            };
        self.summary.last_symptom.insert(violation.id, violation.at);
        is_journaled.then(|| violation.clone())
    }
}

fn is_unhashed(exit: &Exit) -> bool {
    is_unhashed_exit(exit.reason, &exit.preconditions)
        // An exit after disk damage is left out of the run hash, unless an ignored fsync caused the damage. `Election` and `Content`
        // imply that cause here, because nodes whose files were altered in another way are already in `unhashed_nodes`.
        || exit.damage.iter().any(|damage| !matches!(damage, Damage::Election | Damage::Content))
        || exit.reason == ExitReason::BrokerRegistration
        || (exit.reason == ExitReason::LevelTooOld && exit.has_too_new_level)
}

/// Drops the restart from the preconditions, so that all exits of a crash loop count as one failure.
fn without_restart(preconditions: &BTreeSet<Precondition>) -> impl Iterator<Item = &Precondition> {
    preconditions
        .iter()
        .filter(|item| **item != Precondition::Restart)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn with_real_nodes_each_signature_is_reported_once() {
        let mut reports = Reports::default();
        reports.summary.skipped.insert(Skip::RealNode);
        for request in [
            "add voter 1",
            "add voter 2",
            "remove voter 1",
            "remove voter 2",
        ] {
            let request = request.to_owned();
            let breach = Breach::WrongResult { request };
            reports.add(Time::ZERO, None, ("LIN-2", "", ""), breach);
        }
        assert_eq!(
            (reports.violations.len(), reports.summary.exits.len()),
            (1, 1)
        );
    }
}
