//! The known bugs that released invocations accept by default, because kraftsim 0.1.3 passed the runs that show them.

use crate::BugProperty::{self, FormerRule, SymptomOverlooked};
use crate::{KnownBug, Mutants, Rules};

/// The bugs, each with the reason why 0.1.3 did not report it. The table is frozen: a new bug gets no row.
///
/// * [`FormerRule`]: the bug counted as ordinary behaviour. So that seeds keep their events and searches their exit status, a search
///   for new failures does not remove it, but accepts it. A rule change that selects its behaviour adds it.
/// * [`SymptomOverlooked`]: only the bug's later consequences were reported. Its first symptom counts like that of a former rule.
const ACCEPTED_BY_DEFAULT: &[(&KnownBug, BugProperty)] = &[
    (KnownBug::DUPLICATE_FETCH, FormerRule),
    (KnownBug::ELR_CLEARED_BY_ASSIGNMENT, FormerRule),
    (KnownBug::IGNORED_LEADER_ADDRESS, FormerRule),
    (KnownBug::IGNORED_SNAPSHOT_ERROR, FormerRule),
    (KnownBug::KAFKA_14619, FormerRule),
    (KnownBug::KAFKA_15665, FormerRule),
    (KnownBug::KAFKA_16363, FormerRule),
    (KnownBug::KAFKA_16624, FormerRule),
    (KnownBug::KAFKA_16952, FormerRule),
    (KnownBug::KAFKA_17305, FormerRule),
    (KnownBug::KAFKA_17713, FormerRule),
    (KnownBug::KAFKA_17870, FormerRule),
    (KnownBug::KAFKA_18028, FormerRule),
    (KnownBug::KAFKA_18051, FormerRule),
    (KnownBug::KAFKA_18106, FormerRule),
    (KnownBug::KAFKA_18858, FormerRule),
    (KnownBug::KAFKA_18928, FormerRule),
    (KnownBug::KAFKA_19130, FormerRule),
    (KnownBug::KAFKA_19347, FormerRule),
    (KnownBug::KAFKA_19411, FormerRule),
    (KnownBug::KAFKA_19522, FormerRule),
    (KnownBug::KAFKA_19673, FormerRule),
    (KnownBug::KAFKA_19851, FormerRule),
    (KnownBug::KAFKA_19975, FormerRule),
    (KnownBug::KAFKA_20832, FormerRule),
    (KnownBug::LOST_FETCH_SNAPSHOT, FormerRule),
    (KnownBug::MISSING_SNAPSHOT_FILE, FormerRule),
    (KnownBug::OFFLINE_REPLICA_ELECTED, FormerRule),
    (KnownBug::PARTIAL_NEW_PARTITIONS, FormerRule),
    (KnownBug::REFUSED_UPGRADE, SymptomOverlooked),
    (KnownBug::REMOVED_REPLICA_IN_ELR, FormerRule),
    (KnownBug::SOLE_CANDIDATE_RESTART, FormerRule),
    (KnownBug::STALE_VOTER_ADDRESS, FormerRule),
    (KnownBug::UNMARKED_UNCLEAN_CANCEL, FormerRule),
    (KnownBug::VOTER_UPDATE_SPINS, FormerRule),
];

impl KnownBug {
    /// Whether the bug has this property.
    pub fn has(&self, property: BugProperty) -> bool {
        match property {
            FormerRule | SymptomOverlooked => ACCEPTED_BY_DEFAULT.contains(&(self, property)),
            _ => self.properties.contains(&property),
        }
    }

    /// Whether kraftsim 0.1.3 passed runs that show this bug, so that released invocations accept it by default.
    #[doc(hidden)]
    pub fn was_overlooked(&self) -> bool {
        ACCEPTED_BY_DEFAULT.iter().any(|(bug, _)| *bug == self)
    }

    /// Whether a search for new failures leaves the bug in its releases, although it removes other known bugs.
    #[doc(hidden)]
    pub fn stays_in_searches(&self) -> bool {
        self.has(FormerRule)
    }

    /// Whether a rule change that selects the bug's behaviour adds the bug to a release.
    #[doc(hidden)]
    pub fn comes_with_its_behaviour(&self) -> bool {
        self.has(FormerRule)
    }
}

impl Rules {
    /// The active [overlooked bugs](KnownBug::was_overlooked) that were not injected. None count if a mutant could imitate them.
    #[doc(hidden)]
    pub fn former_rules(&self) -> impl Iterator<Item = &'static KnownBug> + '_ {
        self.active_bugs().filter(|bug| {
            bug.was_overlooked()
                && !self.injected_bugs.contains(bug)
                && self.mutants == Mutants::default()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{KNOWN_BUGS, Release};

    #[test]
    fn only_the_table_gives_a_bug_the_released_properties() {
        let count = |property| KNOWN_BUGS.iter().filter(|bug| bug.has(property)).count();
        assert_eq!((count(FormerRule), count(SymptomOverlooked)), (34, 1));
        for bug in KNOWN_BUGS {
            assert!(!bug.properties.contains(&FormerRule), "{bug}");
            assert!(!bug.properties.contains(&SymptomOverlooked), "{bug}");
            let has_row = bug.has(FormerRule) || bug.has(SymptomOverlooked);
            assert_eq!(bug.was_overlooked(), has_row, "{bug}");
        }
        assert!(KnownBug::KAFKA_19130.has(BugProperty::Pedantic));
    }

    #[test]
    fn an_injected_bug_is_no_former_rule() {
        let bug = KnownBug::REMOVED_REPLICA_IN_ELR;
        let lists_bug = |rules: &Rules| rules.former_rules().any(|other| other == bug);
        let rules = Release::V4_4_0.rules();
        assert!(lists_bug(&rules));
        assert!(!lists_bug(&rules.with(bug.id).unwrap()));
    }
}
