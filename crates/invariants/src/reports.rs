//! [`Reports`] collects the violations of a run in one list.

use std::collections::BTreeSet;
use std::fmt;

use determinism::Time;
use records::NodeId;

use crate::breach::{Breach, Symptom};
use crate::check_summary::CheckSummary;
use crate::compat::frozen_view::{Age, Candidate};
use crate::exit_justification::ExitJustification;
use crate::inspection::Exit;
use crate::known_failures::Precondition;
use crate::logs::Logs;
use crate::occasion::{Occasion, ReportContext};
use crate::process_exit::ProcessExit;
use crate::promise::exits::justification;
use crate::signature::signature;
use crate::skip::{Skip, Subject};
use crate::strict_property::StrictProperty;
use crate::violation::{Definition, Violation};

#[derive(Clone, Default)]
pub(crate) struct Reports {
    pub(crate) summary: CheckSummary,
    pub(crate) context: ReportContext,
    /// The nodes whose current process has been reported for metadata that do not match the committed log.
    pub(crate) diverged_nodes: BTreeSet<NodeId>,
    /// How many violations at the end of the list are so new that nobody has looked for their mechanisms.
    pub(crate) unexamined: usize,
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
    /// Records a violation, once for each symptom, so that an accepted one cannot hide another. With real nodes, whose symptoms are
    /// less specific, that is once for each signature. Returns whether the run's journal has it.
    pub(crate) fn add(
        &mut self,
        at: Time,
        node: Option<NodeId>,
        definition: Definition,
        breach: Breach,
        logs: Option<&Logs>,
    ) -> bool {
        let (id, symptom) = (definition.0, breach.symptom());
        self.summary.checked.insert(id);
        let has_diverged = match symptom {
            Symptom::ImageDiffers | Symptom::ReplayDiffers => true,
            Symptom::Contract => self.context.occasion != Occasion::ResignedLeader,
            _ => false,
        };
        self.diverged_nodes.extend(node.filter(|_| has_diverged));
        let is_consequence = !has_diverged
            && !self.diverged_nodes.is_empty()
            && Skip::DivergedNode.invariants().contains(&id);
        let summary = &mut self.summary;
        let real = summary
            .skipped
            .contains(&Skip::RealNode)
            .then(|| signature(&Violation::new(at, node, definition, breach.clone())));
        let is_same = |other: &Violation| match &real {
            Some(own) => other.id == id && signature(other) == *own,
            None => other.id == id && other.breach.symptom() == symptom,
        };
        let is_new = !summary.violations.iter().any(is_same);
        let has_new_signature = is_new && real.is_some();
        let new = Candidate {
            id,
            symptom,
            node,
            exit: None,
            logs,
            is_consequence,
            has_new_signature,
            is_repeated_exit: false,
        };
        let age = summary.frozen.mark(new, &self.context, &summary.violations);
        if age.was_reported() || is_new && !is_consequence {
            let index = summary.frozen.superseded(&summary.violations, is_same);
            return self.insert(index, Violation::new(at, node, definition, breach), age);
        }
        for node in self.diverged_nodes.iter().filter(|_| is_consequence) {
            summary.skip_once(at, Skip::DivergedNode, Subject::Node(*node));
        }
        false
    }

    /// Appends a violation, which replaces the one at `index`. Returns whether the run's journal has it.
    fn insert(&mut self, index: Option<usize>, violation: Violation, age: Age) -> bool {
        let CheckSummary {
            violations,
            frozen,
            last_symptom,
            ..
        } = &mut self.summary;
        last_symptom.insert(violation.id, violation.at);
        let is_journaled = frozen.insert(index.unwrap_or(violations.len()), &violation, age);
        if let Some(index) = index {
            self.unexamined -= usize::from(index >= violations.len() - self.unexamined);
            violations.remove(index);
        }
        violations.push(violation);
        self.unexamined += 1;
        is_journaled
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
        if is_left_behind && violations.any(|it| it.breach.symptom() == Symptom::LevelNotOfVoter) {
            preconditions.insert(Precondition::UnregisteredVoter);
        }
        self.summary.preconditions_mut().extend(&preconditions);
        self.summary.process_exits.push(ProcessExit {
            violation: Violation::new(at, Some(node), StrictProperty::NoExit.definition(), breach),
            is_refused_start: exit.is_refused_start,
            justification,
            preconditions,
            description: exit.description.clone(),
        });
    }

    /// Reports the last recorded exit, once for each crash loop. Returns it if the run's journal has it.
    pub(crate) fn report_exit(&mut self, node: NodeId, exit: &Exit) -> Option<Violation> {
        let summary = &mut self.summary;
        let (last, earlier) = summary.process_exits.split_last()?;
        let violation = last.violation.clone();
        if let Some(cause) = last.justification {
            let skip = match cause {
                ExitJustification::DiskFault => Skip::DiskFault,
                ExitJustification::OtherCluster => Skip::OtherCluster,
                ExitJustification::Outage => Skip::Outage,
                ExitJustification::UnsupportedLevel | ExitJustification::FinalizedWhileRunning => {
                    return None;
                }
            };
            summary.skip_once(violation.at, skip, Subject::Node(node));
            return None;
        }
        let is_repeated_exit = earlier.iter().any(|other| {
            other.justification.is_none()
                && other.violation.node == violation.node
                && other.violation.breach.exit_reason() == Some(exit.reason)
                && without_restart(&other.preconditions).eq(without_restart(&last.preconditions))
        });
        let new = Candidate {
            id: violation.id,
            symptom: violation.breach.symptom(),
            node: Some(node),
            exit: Some(exit),
            logs: None,
            is_consequence: false,
            has_new_signature: false,
            is_repeated_exit,
        };
        let age = summary.frozen.mark(new, &self.context, &summary.violations);
        if is_repeated_exit && !age.was_reported() {
            return None;
        }
        self.insert(None, violation.clone(), age);
        let summary = &self.summary;
        summary
            .frozen
            .is_journaled(&summary.violations, exit, &self.context)
            .then_some(violation)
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
            reports.add(Time::ZERO, None, ("LIN-2", "", ""), breach, None);
        }
        assert_eq!(reports.summary.violations().len(), 2);
    }

    #[test]
    fn a_second_symptom_is_reported_and_a_recheck_changes_no_released_list() {
        let mut run = crate::Invariants::new();
        let mut add = |seconds, occasion, breach| {
            run.set_occasion(occasion);
            run.reports.add(
                Time::from_secs(seconds),
                None,
                ("LOG-2", "", ""),
                breach,
                None,
            );
        };
        let missing = Breach::CommittedMissing { offset: 2, end: 1 };
        add(1, Occasion::Recheck, missing.clone());
        add(2, Occasion::Event, missing.clone());
        add(
            3,
            Occasion::Event,
            Breach::HighWatermarkDecreased { from: 2, to: 1 },
        );
        add(4, Occasion::Recheck, missing);
        let times = |list: &[Violation]| {
            list.iter()
                .map(|violation| violation.at)
                .collect::<Vec<_>>()
        };
        let summary = run.check_summary();
        assert_eq!(times(summary.violations()), [2, 3].map(Time::from_secs));
        assert_eq!(times(run.violations()), [Time::from_secs(2)]);
        assert_eq!(run.released_violations().count(), 1);
    }

    #[test]
    fn only_the_replacement_of_a_violation_is_examined_again() {
        let mut run = crate::Invariants::new();
        let missing = Breach::CommittedMissing { offset: 2, end: 1 };
        let decreased = Breach::HighWatermarkDecreased { from: 2, to: 1 };
        for (occasion, breach) in [
            (Occasion::Recheck, missing.clone()),
            (Occasion::Recheck, decreased),
            (Occasion::Event, missing),
        ] {
            run.set_occasion(occasion);
            let reports = &mut run.reports;
            reports.add(Time::ZERO, None, ("LOG-2", "", ""), breach.clone(), None);
            assert_eq!(std::mem::take(&mut reports.unexamined), 1);
            assert_eq!(reports.summary.violations().last().unwrap().breach, breach);
        }
        assert_eq!(run.reports.summary.violations().len(), 2);
    }
}
