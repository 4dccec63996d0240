//! Describes the triggers and workarounds of the known Kafka problems that upgrades can hit.

use invariants::known_failures::{KNOWN_FAILURES, KnownFailure, Precondition};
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

/// The bugs that need a change of the release or of a feature level.
const BUGS_OF_UPGRADES: [&KnownBug; 8] = [
    KnownBug::KAFKA_18979,
    KnownBug::REFUSED_UPGRADE,
    KnownBug::ELR_NOT_IN_SNAPSHOT,
    KnownBug::KAFKA_17305,
    KnownBug::KAFKA_18281,
    KnownBug::KAFKA_16842,
    KnownBug::KAFKA_19192,
    KnownBug::KAFKA_19851,
];

/// The preconditions that only such a change can make true.
const PRECONDITIONS_OF_UPGRADES: [Precondition; 11] = [
    Precondition::UnregisteredVoter,
    Precondition::OfflineWithoutElr,
    Precondition::DisabledElr,
    Precondition::OldFirstLevel,
    Precondition::Downgrade,
    Precondition::OldVote,
    Precondition::KRaftVersionUpgrade,
    Precondition::KRaftVersionTooEarly,
    Precondition::OlderThanTool,
    Precondition::MixedReleases,
    Precondition::RetiredController,
];

impl Hazard {
    /// Kafka documents this behaviour (4.4:docs/operations/eligible-leader-replicas.md), so no path fails because of it.
    pub const MIN_ISR_OVERRIDDEN: Hazard = Hazard {
        name: "min-isr-overridden",
        precondition: "Eligible leader replicas get enabled: by their feature, or from 4.1 on by `upgrade --release-version` or at bootstrap. \
            Unless the cluster has a dynamic min.insync.replicas, the value in the active controller's file, by default 1, then overrides \
            the brokers' files. Dynamic values of single brokers are removed.",
        workaround: Some(
            "Set min.insync.replicas in the server.properties of all controllers, or run \
            `kafka-configs.sh --alter --broker-defaults --add-config min.insync.replicas=N`.",
        ),
    };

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
        let needs = KnownFailure::named(self.name).map_or(&[][..], |row| row.needs);
        needs
            .iter()
            .any(|needed| PRECONDITIONS_OF_UPGRADES.contains(needed))
            || Self::side_effects(pairs).contains(self)
            || KnownBug::named(self.name).is_ok_and(|bug| {
                BUGS_OF_UPGRADES.contains(&bug)
                    || pairs
                        .iter()
                        .any(|(from, to)| !bug.is_in(*from) && bug.is_in(*to))
            })
    }

    /// Looks up a bug by its id, or a finding or side effect by its name.
    pub fn named(name: &str) -> Option<Self> {
        if name.eq_ignore_ascii_case(Self::MIN_ISR_OVERRIDDEN.name) {
            return Some(Self::MIN_ISR_OVERRIDDEN);
        }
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
