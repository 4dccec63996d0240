//! Explains a severe violation by the disks that the scenario itself has replaced.

use std::collections::BTreeSet;

use engine::describe::nodes;
use engine::observer::{EventData, JournalEntry};
use releases::Severity;
use scenario::Scenario;

use super::{ClusterState, Problem};

impl Problem {
    /// Names the voters that have lost their disks during `events`, unless the problem has a cause already.
    pub(crate) fn blame_lost_disks(&mut self, scenario: &Scenario, events: &[JournalEntry]) {
        if !self.causes.is_empty() || self.is_by_design || self.severity() < Severity::High {
            return;
        }
        let voters = ClusterState::after(scenario, events).voters;
        // `most` has the largest group of voters that were without their disks at once.
        let (mut started, mut lost, mut most) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
        for entry in events {
            match (&entry.data, entry.node.filter(|id| voters.contains(id))) {
                (EventData::Start(_), Some(id)) => _ = (started.insert(id), lost.remove(&id)),
                (EventData::Format, Some(id)) if started.contains(&id) => {
                    lost.insert(id);
                    if lost.len() == voters.len() {
                        // A new cluster begins.
                        most.clear();
                    } else if lost.len() >= most.len() {
                        most = lost.iter().copied().collect();
                    }
                }
                _ => {}
            }
        }
        let lost = nodes(&most);
        let (explanation, remedy) = match most.len() {
            0 => return,
            count if count * 2 > voters.len() => (
                format!(
                    "a majority of the voters ({lost}) lost its disks, which Kafka does not tolerate"
                ),
                "Replace one disk at a time, and let the node catch up before the next.",
            ),
            _ => (
                format!(
                    "probably the new format of {lost}, which erased votes and records; no known bug of Kafka explains it"
                ),
                "Start a reformatted voter only while the others have a leader, and let it catch up.",
            ),
        };
        (self.explanation, self.remedy) = (Some(explanation), Some(remedy));
    }
}
