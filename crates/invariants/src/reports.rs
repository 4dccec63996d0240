//! [`Reports`] collects the violations of a run in one list.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use determinism::Time;
use records::NodeId;

use crate::breach::{Breach, Symptom};
use crate::check_summary::CheckSummary;
use crate::exit_justification::ExitJustification;
use crate::inspection::Exit;
use crate::invariant::Check;
use crate::known_failures::Precondition;
use crate::process_exit::ProcessExit;
use crate::promise::exits::justification;
use crate::signature::signature;
use crate::skip::{Skip, Subject};
use crate::strict_property::StrictProperty;
use crate::violation::Violation;

#[derive(Clone, Default)]
pub(crate) struct Reports {
    pub(crate) summary: CheckSummary,
    /// The nodes whose current process has been reported for metadata that do not match the committed log.
    pub(crate) diverged_nodes: BTreeSet<NodeId>,
    /// The nodes whose current process has been the active controller.
    pub(crate) activated_nodes: BTreeSet<NodeId>,
    /// The invariant and the [matter](Violation::matter) of all that was found on the current process of each node.
    pub(crate) found: BTreeMap<Option<NodeId>, BTreeSet<(&'static str, String)>>,
    /// The violations that are so new that nobody has looked for their mechanisms.
    pub(crate) unexamined: Vec<Violation>,
}

/// This output is hashed to detect equal simulation states, so it omits the fields that do not affect the rest of a run.
impl fmt::Debug for Reports {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reports")
            .field("violations", &self.summary.violations)
            .field("skipped", &self.summary.skipped)
            .finish_non_exhaustive()
    }
}

impl Reports {
    /// Records a violation, and returns whether its symptom is new. A later one becomes a [repeat](CheckSummary::repeats), so that an
    /// accepted cause cannot hide another. With real nodes, each signature counts as a symptom, and there are no repeats.
    pub(crate) fn add(
        &mut self,
        at: Time,
        node: Option<NodeId>,
        check: Check,
        breach: Breach,
    ) -> bool {
        let (id, symptom) = (check.id, breach.symptom());
        let summary = &mut self.summary;
        summary.checked.insert(id);
        if matches!(
            symptom,
            Symptom::ImageDiffers | Symptom::ReplayDiffers | Symptom::Contract
        ) {
            self.diverged_nodes.extend(node);
        }
        // A controller that works on wrong metadata breaks the promises about its decisions as a consequence.
        if symptom.is_of_metadata_promise()
            && !self.diverged_nodes.is_disjoint(&self.activated_nodes)
            && Skip::DivergedNode.invariants().contains(&id)
        {
            for node in self.diverged_nodes.intersection(&self.activated_nodes) {
                summary.skip_once(at, Skip::DivergedNode, Subject::Node(*node));
            }
            return false;
        }
        let violation = Violation::new(at, node, check, breach);
        let own_signature = summary
            .skipped
            .contains(&Skip::RealNode)
            .then(|| signature(&violation));
        let is_same = |other: &Violation| match &own_signature {
            Some(own) => other.id == id && signature(other) == *own,
            None => other.id == id && other.breach.symptom() == symptom,
        };
        let is_new = !summary.violations.iter().any(is_same);
        let found = self.found.entry(node).or_default();
        let is_other = found.insert((id, violation.matter()));
        if is_new {
            self.push(violation);
        } else if is_other && own_signature.is_none() {
            summary.repeats.push(violation.clone());
            self.unexamined.push(violation);
        }
        is_new
    }

    fn push(&mut self, violation: Violation) {
        self.summary.violations.push(violation.clone());
        self.unexamined.push(violation);
    }

    /// Adds an exit to `summary.process_exits`. Only [`Self::report_exit`] turns it into a reported violation. A node
    /// `is_left_behind` if a level that it lacks was finalized while it ran.
    pub(crate) fn record_exit(
        &mut self,
        at: Time,
        node: NodeId,
        exit: &Exit,
        is_left_behind: bool,
    ) {
        let justification = match justification(exit) {
            Some(ExitJustification::UnsupportedLevel) if is_left_behind => {
                Some(ExitJustification::FinalizedWhileRunning)
            }
            other => other,
        };
        let breach = Breach::ProcessExits {
            reason: exit.reason,
            unmet: format!("it exits without an injected cause: {}", exit.description),
        };
        let mut preconditions = exit.preconditions.clone();
        let mut violations = self.summary.violations().iter();
        if is_left_behind
            && violations.any(|violation| violation.breach.symptom() == Symptom::LevelNotOfVoter)
        {
            preconditions.insert(Precondition::UnregisteredVoter);
        }
        self.summary.process_exits.push(ProcessExit {
            violation: Violation::new(at, Some(node), StrictProperty::NoExit.check(), breach),
            is_refused_start: exit.is_refused_start,
            justification,
            preconditions,
            description: exit.description.clone(),
        });
    }

    /// Reports the last recorded exit, once for each crash loop.
    pub(crate) fn report_exit(&mut self, node: NodeId) {
        let summary = &mut self.summary;
        let Some((last, earlier)) = summary.process_exits.split_last() else {
            return;
        };
        let violation = last.violation.clone();
        if let Some(cause) = last.justification {
            let skip = match cause {
                ExitJustification::DiskFault => Skip::DiskFault,
                ExitJustification::OtherCluster => Skip::OtherCluster,
                ExitJustification::Outage => Skip::Outage,
                ExitJustification::UnsupportedLevel | ExitJustification::FinalizedWhileRunning => {
                    return;
                }
            };
            summary.skip_once(violation.at, skip, Subject::Node(node));
            return;
        }
        let is_repeated_exit = earlier.iter().any(|other| {
            other.justification.is_none()
                && other.violation.node == violation.node
                && other.violation.breach.exit_reason() == violation.breach.exit_reason()
                && without_restart(&other.preconditions).eq(without_restart(&last.preconditions))
        });
        if !is_repeated_exit {
            self.push(violation);
        }
    }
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
    use crate::test_harness::check;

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
            reports.add(Time::ZERO, None, check("LIN-2"), breach);
        }
        assert_eq!(reports.summary.violations().len(), 2);
    }

    #[test]
    fn each_symptom_is_reported_once_at_its_first_time() {
        let mut reports = Reports::default();
        let missing = Breach::CommittedMissing { offset: 2, end: 1 };
        let decreased = Breach::HighWatermarkDecreased { from: 2, to: 1 };
        for (seconds, breach) in (1..).zip([missing.clone(), missing.clone(), decreased, missing]) {
            reports.add(Time::from_secs(seconds), None, check("LOG-2"), breach);
        }
        let times: Vec<_> = reports
            .summary
            .violations()
            .iter()
            .map(|violation| violation.at)
            .collect();
        assert_eq!(times, [1, 3].map(Time::from_secs));
    }

    #[test]
    fn another_node_or_record_is_a_repeat_and_another_offset_is_not() {
        let mut reports = Reports::default();
        for (node, offset, record) in [(1, 5, "a"), (1, 6, "a"), (2, 7, "a"), (1, 8, "b")] {
            let breach = Breach::ImageDiffers { offset }.with_difference(record.to_owned());
            let at = Time::from_secs(offset as u64);
            reports.add(at, Some(NodeId(node)), check("SNAP-3"), breach);
        }
        let times: Vec<_> = reports
            .summary
            .repeats
            .iter()
            .map(|found| found.at)
            .collect();
        assert_eq!(times, [7, 8].map(Time::from_secs));
    }

    #[test]
    fn no_number_of_repeats_hides_a_further_one() {
        let mut reports = Reports::default();
        for offset in 0..100 {
            let breach = Breach::ImageDiffers { offset }.with_difference(format!("topic {offset}"));
            reports.add(Time::ZERO, Some(NodeId(1)), check("SNAP-3"), breach);
        }
        assert_eq!(reports.summary.repeats.len(), 99);
    }

    #[test]
    fn a_diverged_standby_excuses_nothing() {
        let mut reports = Reports::default();
        let mut add = |id, breach| reports.add(Time::ZERO, Some(NodeId(1)), check(id), breach);
        assert!(add("SNAP-3", Breach::ImageDiffers { offset: 1 }));
        let (subject, offset) = (String::new(), 2);
        assert!(add(
            "BRK-3",
            Breach::FencedLeaderElected { subject, offset }
        ));
    }

    #[test]
    fn a_diverged_controller_excuses_a_decision_but_no_invalid_partition() {
        let mut reports = Reports::default();
        reports.activated_nodes.insert(NodeId(1));
        let mut add = |id, breach| reports.add(Time::ZERO, Some(NodeId(1)), check(id), breach);
        assert!(add("SNAP-3", Breach::ImageDiffers { offset: 1 }));
        let (subject, partition, offset) = (String::new(), String::new(), 2);
        assert!(!add(
            "BRK-3",
            Breach::FencedLeaderElected { subject, offset }
        ));
        assert!(add(
            "BRK-3",
            Breach::PartitionState {
                partition,
                offset,
                what: ""
            }
        ));
    }
}
