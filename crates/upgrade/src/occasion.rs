//! Says when an operator must act on a [`Hazard`].

use releases::KnownBug as Bug;

use crate::Hazard;

/// The occasion on which a hazard needs attention.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion {
    /// Before the first node starts on the new release.
    BeforeRoll,
    /// Before a feature level is raised.
    BeforeFinalizing,
    /// Before a downgrade of a feature, or a rollback.
    BeforeDowngrade,
    /// A client sends an unusual request. No node needs to restart.
    UnusualRequest,
    /// A restart, a failure, or other maintenance.
    Operation,
}

#[rustfmt::skip]
const OCCASIONS: [(Occasion, &[&str]); 4] = [
    (Occasion::BeforeRoll, &[
        Bug::KAFKA_16842.id, Bug::KAFKA_18281.id, Bug::KAFKA_19192.id, Bug::KAFKA_19851.id, "acl-operation-unknown",
        "first-level-too-old", "formatted-by-4.4-for-an-older-server", "stored-config-rejected", "vote-left-by-4.x",
    ]),
    (Occasion::BeforeFinalizing, &[
        Bug::KAFKA_17305.id, Bug::KAFKA_18979.id, Bug::KAFKA_19522.id, Bug::REFUSED_UPGRADE.id, Hazard::MIN_ISR_OVERRIDDEN.name,
        "elr-enabled-while-offline", "kraft-version-only-pretends", "retired-controller-blocks-upgrade", "voter-of-a-lost-directory",
        "unregistered-voter-of-a-dynamic-quorum",
    ]),
    (Occasion::BeforeDowngrade, &[Bug::ELR_NOT_IN_SNAPSHOT.id, "elr-disabled-while-in-use", "lowered-level-in-the-log"]),
    (Occasion::UnusualRequest, &[
        Bug::KAFKA_13503.id, Bug::KAFKA_17870.id, Bug::KAFKA_18051.id, Bug::KAFKA_18907.id, Bug::KAFKA_18928.id, Bug::KAFKA_19411.id,
        Bug::KAFKA_19673.id, Bug::KAFKA_20532.id, Bug::KAFKA_21252.id, Bug::PARTITION_COUNT_OVERFLOW.id, "repeated-quota-entity",
    ]),
];

impl Occasion {
    /// The occasion of the hazard with this name.
    pub fn of(name: &str) -> Self {
        let row = OCCASIONS.iter().find(|(_, names)| names.contains(&name));
        row.map_or(Occasion::Operation, |(occasion, _)| *occasion)
    }

    /// The name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Occasion::BeforeRoll => "before-roll",
            Occasion::BeforeFinalizing => "before-finalizing",
            Occasion::BeforeDowngrade => "before-downgrade",
            Occasion::UnusualRequest => "unusual-request",
            Occasion::Operation => "operation",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_listed_name_is_a_hazard_with_one_occasion() {
        for (occasion, names) in OCCASIONS {
            for name in names {
                assert_eq!(Hazard::named(name).map(|hazard| hazard.name), Some(*name));
                assert_eq!(Occasion::of(name), occasion, "{name}");
            }
        }
    }

    #[test]
    fn a_hazard_of_every_upgrade_belongs_to_one_of_its_stages() {
        let findings = invariants::known_failures::findings().map(|(name, _)| name);
        for name in findings.chain(releases::KNOWN_BUGS.iter().map(|bug| bug.id)) {
            if Hazard::named(name).is_some_and(|hazard| hazard.is_of_upgrade(&[])) {
                assert_ne!(Occasion::of(name), Occasion::Operation, "{name}");
            }
        }
    }
}
