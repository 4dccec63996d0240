//! Describes the triggers and workarounds of the known Kafka problems that upgrades can hit.

use invariants::known_failures::KNOWN_FAILURES;
use releases::KnownBug;

/// A known Kafka bug, or a finding (a Kafka problem for which no fix is modelled). `kraftsim explain NAME` has its details.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hazard {
    /// The id of the bug, or the name of the finding.
    pub name: &'static str,
    /// The trigger and the effect of the problem.
    pub precondition: &'static str,
    /// What an operator can do; `None` if no workaround is recorded.
    pub workaround: Option<&'static str>,
}

impl Hazard {
    /// Looks up a bug by its id, or a finding by its name.
    pub fn named(name: &str) -> Option<Self> {
        let finding = KNOWN_FAILURES.iter().find_map(|row| {
            let (name, description) = row
                .finding
                .filter(|(known, _)| known.eq_ignore_ascii_case(name))?;
            Some(Hazard {
                name,
                precondition: row.upgrade_trigger.unwrap_or(description),
                workaround: row.workaround,
            })
        });
        finding.or_else(|| {
            let bug = KnownBug::named(name).ok()?;
            Some(Hazard {
                name: bug.id,
                precondition: bug.precondition,
                workaround: bug.workaround,
            })
        })
    }
}
