//! The invariant and bug ids that a scenario can use. The lists duplicate the `invariants` crate to avoid a dependency on it.

use releases::KnownBug;

pub(crate) const INVARIANTS: &[&str] = &[
    "BOOT-1", "BOOT-2", "BOOT-3", "BOOT-4", "BOOT-5", "BRK-1", "BRK-2", "BRK-3", "BRK-4", "BRK-5",
    "BRK-6", "BRK-7", "CB-1", "CB-2", "CB-3", "DIR-1", "DIR-2", "DUR-1", "DUR-2", "DUR-3", "ELR-1",
    "ELR-2", "EXIT-1", "EXIT-2", "FEAT-1", "FEAT-2", "FEAT-3", "FEAT-4", "LDR-1", "LDR-2", "LDR-3",
    "LDR-4", "LIN-1", "LIN-2", "LIN-3", "LIN-4", "LIN-5", "LIVE-1", "LIVE-2", "LIVE-3", "LIVE-4",
    "LIVE-5", "LIVE-6", "LOG-1", "LOG-2", "LOG-3", "META-1", "META-2", "META-3", "META-4",
    "PART-1", "PART-2", "PART-3", "PART-4", "Q-1", "RPC-1", "SNAP-1", "SNAP-2", "SNAP-3", "SNAP-4",
    "SNAP-5", "SNAP-6", "TOOL-1", "TOOL-2", "TOOL-3", "TOOL-4", "TXN-1",
];

/// The liveness properties, which the `else ID` clause of an assertion accepts.
pub(crate) const LIVENESS: &[&str] = &["LDR-3", "LIVE-1", "LIVE-2", "LIVE-3", "LIVE-4"];

/// The bug ids that `expect violation` accepts in place of the invariants that detect them.
pub(crate) const BUGS: &[&str] = &[
    "KAFKA-14155",
    KnownBug::KAFKA_15489.id,
    KnownBug::KAFKA_17870.id,
    KnownBug::KAFKA_19964.id,
    KnownBug::KAFKA_20839.id,
];

/// The name by which an `accept` line accepts the exits that EXIT-1 permits.
pub const PERMITTED_EXITS: &str = "permitted-exits";

/// The skips that stop a safety check, which an `accept` line can name too.
pub(crate) const STOPS: &[&str] = &[
    "SNAP-3/unknown-effect",
    "LOG-1/changed-files",
    "EXIT-1/unfinished-start",
];

#[cfg(test)]
mod tests {
    use invariants::{Invariants, LIVENESS_PROPERTIES};

    use super::*;

    #[test]
    fn ids_match_the_invariant_catalogue() {
        let catalogue = Invariants::catalogue();
        let ids: Vec<&str> = catalogue.iter().map(|(id, ..)| *id).collect();
        assert_eq!(INVARIANTS, ids);
        assert_eq!(LIVENESS, LIVENESS_PROPERTIES.map(|property| property.id));
        let sources = catalogue.iter().map(|(.., source)| source);
        let words = sources.flat_map(|source| source.split([' ', ';', ',', '(', ')']));
        let mut bugs: Vec<&str> = words.filter(|word| word.starts_with("KAFKA-")).collect();
        bugs.sort_unstable();
        bugs.dedup();
        assert_eq!(BUGS, bugs);
    }

    #[test]
    fn every_skip_that_stops_a_check_can_be_accepted() {
        let stops = invariants::Skip::ALL.iter();
        let stops = stops.filter(|skip| skip.kind() == invariants::SkipKind::Stopped);
        let stops = stops.map(|skip| skip.name());
        assert_eq!(stops.collect::<Vec<_>>(), super::STOPS);
    }
}
