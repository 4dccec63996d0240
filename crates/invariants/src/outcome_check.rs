//! Reports a run that has ended in another state than its caller has asked for.

use determinism::Time;

use crate::breach::Breach;
use crate::check_summary::CheckSummary;
use crate::liveness_property::LIVENESS_PROPERTIES;
use crate::reports::Reports;
use crate::violation::Violation;

impl CheckSummary {
    /// Reports a violation of LIVE-1, which `unmet` describes, after the end of the run. Returns the violation that stands for it.
    #[doc(hidden)]
    pub fn report_unexpected_outcome(&mut self, at: Time, unmet: String) -> Option<Violation> {
        let property = LIVENESS_PROPERTIES
            .iter()
            .find(|property| property.id == "LIVE-1")?;
        let breach = Breach::NoProgress { unmet };
        let identity = (property.id, breach.symptom());
        let mut reports = Reports {
            summary: std::mem::take(self),
            ..Reports::default()
        };
        reports.add(at, None, property.definition(), breach);
        *self = reports.summary;
        let mut violations = self.violations().iter();
        violations
            .find(|violation| (violation.id, violation.breach.symptom()) == identity)
            .cloned()
    }
}
