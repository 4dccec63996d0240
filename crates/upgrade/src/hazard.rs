//! Describes the triggers and workarounds of the known Kafka problems that upgrades can hit.

use invariants::known_failures::{self, KNOWN_FAILURES, KnownFailure};
use releases::replication::EligibleLeaders;
use releases::{KnownBug, Release};

/// A known Kafka bug, a finding (a Kafka problem for which no fix is modelled), or a side effect of an upgrade.
/// `kraftsim explain NAME` has its details.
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
    /// Kafka documents this behaviour (4.4:docs/operations/eligible-leader-replicas.md), so no path fails because of it.
    pub const MIN_ISR_OVERRIDDEN: Hazard =
        Self::of_finding(&known_failures::MIN_ISR_OVERRIDDEN).expect("the row has a name");

    /// `None` for the row of a known bug.
    const fn of_finding(row: &KnownFailure) -> Option<Self> {
        let Some((name, description)) = row.finding else {
            return None;
        };
        Some(Hazard {
            name,
            precondition: match row.upgrade_trigger {
                Some(trigger) => trigger,
                None => description,
            },
            workaround: row.workaround,
        })
    }

    /// The hazards that an upgrade between one of these pairs of releases can have although every step succeeds. The old release does not
    /// matter, because a cluster keeps its feature levels until it is finalized.
    pub fn side_effects(pairs: &[(Release, Release)]) -> Vec<Hazard> {
        let has_elr =
            |to: Release| to.rules().replication.eligible_leaders == EligibleLeaders::ByFeature;
        let can_enable_elr = pairs.iter().any(|(_, to)| has_elr(*to));
        let hazards = [Self::MIN_ISR_OVERRIDDEN]
            .into_iter()
            .chain(Self::named("elr-enabled-while-offline"));
        hazards.filter(|_| can_enable_elr).collect()
    }

    /// Whether an upgrade between one of these pairs of releases causes the hazard: it needs another release or level, or the upgrade brings the bug.
    /// The other hazards also come with restarts and maintenance on the old release.
    pub fn is_of_upgrade(&self, pairs: &[(Release, Release)]) -> bool {
        let is_brought = |bug: &KnownBug| {
            let mut pairs = pairs.iter();
            pairs.any(|(from, to)| !bug.is_in(*from) && bug.is_in(*to))
        };
        KnownFailure::named(self.name).is_some_and(|row| row.is_of_upgrade)
            || Self::side_effects(pairs).contains(self)
            || KnownBug::named(self.name).is_ok_and(is_brought)
    }

    /// Looks up a bug by its id, or a finding or side effect by its name.
    pub fn named(name: &str) -> Option<Self> {
        let findings = KNOWN_FAILURES.iter().filter_map(Self::of_finding);
        let finding = findings
            .chain([Self::MIN_ISR_OVERRIDDEN])
            .find(|hazard| hazard.name.eq_ignore_ascii_case(name));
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
