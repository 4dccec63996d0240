use std::cmp::Ordering;

use engine::describe::without_numbers;
use invariants::known_failures::KnownFailure;
use invariants::{LIVENESS_PROPERTIES, Symptom, Violation};
use node::ExitReason;

/// Identifies a failure, so that runs that fail in the same way compare equal. Message texts are not part of the identity.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The invariant's id.
    pub id: &'static str,
    pub symptom: Symptom,
    /// Why the process exited; `None` unless the symptom is [`Symptom::ProcessExits`].
    pub exit: Option<ExitReason>,
    /// A label for reports: the violation's message with its numbers removed.
    pub label: String,
}

impl Failure {
    /// The failure that a violation is an instance of.
    pub fn of(violation: &Violation) -> Self {
        // A violation without a node is about liveness. Keep the awaited condition, and drop the cluster state that follows it.
        let description = violation.breach.to_string();
        let label = match violation.node {
            Some(_) => &description,
            None => description.split([':', ';']).next().unwrap_or_default(),
        };
        Failure {
            id: violation.id,
            symptom: violation.breach.symptom(),
            exit: violation.breach.exit_reason(),
            label: without_numbers(label),
        }
    }

    /// Whether `row`, an entry in the table of known failures, lists this failure's symptom or exit reason.
    #[doc(hidden)]
    pub fn matches_known(&self, row: &KnownFailure) -> bool {
        row.matches(self.symptom, self.exit)
    }

    /// Whether the state that this failure has left can cause the `later` one.
    pub(crate) fn can_lead_to(&self, later: &Failure) -> bool {
        self.symptom.can_lead_to(later.symptom, later.exit)
    }

    /// Whether a wait has run out. Promptness is no such wait, because a single event violates it.
    pub(crate) fn is_lack_of_progress(&self) -> bool {
        matches!(self.id, "LIVE-1" | "LIVE-2" | "LIVE-3")
    }

    /// Whether a line that waits has reported it.
    pub(crate) fn is_wait(&self) -> bool {
        LIVENESS_PROPERTIES
            .iter()
            .any(|property| property.id == self.id)
    }

    fn identity(&self) -> (&'static str, Symptom, Option<ExitReason>) {
        (self.id, self.symptom, self.exit)
    }
}

impl PartialEq for Failure {
    fn eq(&self, other: &Self) -> bool {
        self.identity() == other.identity()
    }
}

impl Eq for Failure {}

impl PartialOrd for Failure {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Failure {
    fn cmp(&self, other: &Self) -> Ordering {
        self.identity().cmp(&other.identity())
    }
}

#[cfg(test)]
mod tests {
    use determinism::Time;
    use invariants::Breach;

    use super::*;

    fn failure(breach: Breach, difference: &str) -> Failure {
        let (id, at, difference) = ("X-1", Time::ZERO, Some(difference.to_owned()));
        Failure::of(&Violation {
            id,
            at,
            node: None,
            breach,
            difference,
            others: None,
            source: "",
            statement: "",
        })
    }

    #[test]
    fn equality_ignores_the_message() {
        let differs = |offset| Breach::ImageDiffers { offset };
        assert_eq!(
            failure(differs(1), "one text"),
            failure(differs(2), "another")
        );
        assert_ne!(
            failure(differs(1), "same"),
            failure(Breach::FeaturesDiffer { offset: 1 }, "same")
        );
        let exits = |reason| {
            failure(
                Breach::ProcessExits {
                    reason,
                    unmet: String::new(),
                },
                "same",
            )
        };
        assert_ne!(exits(ExitReason::Replay), exits(ExitReason::DamagedFile));
    }
}
