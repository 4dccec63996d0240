//! The workarounds that a scenario can express. Their texts are in the tables of known bugs.

use determinism::Time;
use releases::KnownBug;

use super::Remedy::{self, Repair, Set, SnapshotAfter, WaitAfter, WaitBefore};

const RUNS: &str = "running NODE";
const START: &str = "start NODE";
const WAIT: &str = "run 15s";

#[rustfmt::skip]
const REMEDIES: &[(&[&str], Remedy)] = &[
    (&[KnownBug::FORGOTTEN_TRANSACTION.id, KnownBug::DUPLICATE_FETCH.id, KnownBug::IGNORED_LEADER_ADDRESS.id, KnownBug::SOLE_CANDIDATE_RESTART.id,
       "sole-voter-killed-while-voting", "removed-voter-answers", "leader-outside-the-voter-set", "snapshot-of-an-older-epoch"], Repair(&[START], RUNS)),
    (&[KnownBug::LEADER_WITHOUT_ADDRESS.id], Repair(&["restart leader", WAIT, START], RUNS)),
    (&["leader-with-an-empty-disk", "vote-left-by-4.x"], Repair(&[WAIT, START], RUNS)),
    (&[KnownBug::OWN_VOTE_OF_NO_VOTER.id], Repair(&["remove NODE:__cluster_metadata-0/quorum-state", START], RUNS)),
    (&[KnownBug::KAFKA_19192.id], Repair(&["remove NODE:bootstrap.checkpoint", START], RUNS)),
    (&[KnownBug::TIMED_OUT_REMOVAL.id, KnownBug::OLD_LEADER_ADDRESS.id], Repair(&["restart leader"], "stable")),
    (&[KnownBug::LATE_REGISTRATION.id, "stuck-snapshot-download"], Repair(&["restart brokers"], "unfenced brokers")),
    (&[KnownBug::KAFKA_20839.id], Repair(&["stop controllers", "start controllers"], "ready")),
    (&[KnownBug::KAFKA_21234.id], Set("metadata.log.segment.bytes", "8388608")),
    (&["fenced-despite-heartbeats"], Set("broker.session.timeout.ms", "60000")),
    (&["voter-of-a-lost-directory"], WaitBefore("upgrade-feature", Time::from_secs(60))),
    // By then, the kernel has written the file, as `sync` would.
    (&[KnownBug::UNSYNCED_BOOTSTRAP.id], WaitAfter("format", Time::from_secs(45))),
    (&[KnownBug::CONFIG_OF_A_DELETED_TOPIC.id], SnapshotAfter("delete-topic")),
    (&[KnownBug::LOST_SCRAM_USERS.id], SnapshotAfter("delete-credential")),
    (&[KnownBug::KAFKA_19497.id], SnapshotAfter("min.insync.replicas")),
    (&["first-level-too-old"], SnapshotAfter("upgrade-feature")),
    (&["lowered-level-in-the-log"], SnapshotAfter("downgrade-feature")),
];

impl Remedy {
    /// The steps of a known bug's workaround; `None` if a scenario cannot express them.
    pub fn of_workaround(bug: &str) -> Option<Remedy> {
        let row = REMEDIES.iter().find(|(names, _)| names.contains(&bug));
        row.map(|(_, remedy)| *remedy)
    }
}

#[cfg(test)]
mod tests {
    use invariants::known_failures::KnownFailure;
    use releases::KnownBug;

    #[test]
    fn each_remedy_belongs_to_a_workaround() {
        for name in super::REMEDIES.iter().flat_map(|row| row.0) {
            let of_bug = KnownBug::named(name).ok().and_then(|bug| bug.workaround);
            let workaround = of_bug.or_else(|| KnownFailure::named(name)?.workaround);
            assert!(workaround.is_some(), "{name}");
        }
    }
}
