//! The workarounds that a scenario can express. Their texts are in the tables of known bugs.

use determinism::Time;

use super::Remedy::{self, Repair, Set, SnapshotAfter, WaitAfter, WaitBefore};

const RUNS: &str = "running NODE";
const START: &str = "start NODE";
const WAIT: &str = "run 15s";

#[rustfmt::skip]
const REMEDIES: &[(&[&str], Remedy)] = &[
    (&["FORGOTTEN-TRANSACTION", "DUPLICATE-FETCH", "IGNORED-LEADER-ADDRESS", "SOLE-CANDIDATE-RESTART", "sole-voter-killed-while-voting",
       "removed-voter-answers", "leader-outside-the-voter-set", "snapshot-of-an-older-epoch"], Repair(&[START], RUNS)),
    (&["LEADER-WITHOUT-ADDRESS"], Repair(&[START, WAIT, START, WAIT, START, WAIT, START, WAIT, START], RUNS)),
    (&["leader-with-an-empty-disk", "vote-left-by-4.x"], Repair(&[WAIT, START], RUNS)),
    (&["OWN-VOTE-OF-NO-VOTER"], Repair(&["remove NODE:__cluster_metadata-0/quorum-state", START], RUNS)),
    (&["KAFKA-19192"], Repair(&["remove NODE:bootstrap.checkpoint", START], RUNS)),
    (&["TIMED-OUT-REMOVAL", "OLD-LEADER-ADDRESS"], Repair(&["restart leader"], "stable")),
    (&["LATE-REGISTRATION", "stuck-snapshot-download"], Repair(&["restart brokers"], "unfenced brokers")),
    (&["KAFKA-20839"], Repair(&["stop controllers", "start controllers"], "ready")),
    (&["KAFKA-21234"], Set("metadata.log.segment.bytes", "8388608")),
    (&["fenced-despite-heartbeats"], Set("broker.session.timeout.ms", "60000")),
    (&["KAFKA-18106"], WaitBefore("start", Time::from_secs(15))),
    (&["voter-of-a-lost-directory"], WaitBefore("upgrade-feature", Time::from_secs(60))),
    // By then, the kernel has written the file, as `sync` would.
    (&["UNSYNCED-BOOTSTRAP"], WaitAfter("format", Time::from_secs(45))),
    (&["CONFIG-OF-A-DELETED-TOPIC"], SnapshotAfter("delete-topic")),
    (&["LOST-SCRAM-USERS"], SnapshotAfter("delete-credential")),
    (&["KAFKA-19497"], SnapshotAfter("min.insync.replicas")),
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
            assert!(
                of_bug
                    .or_else(|| KnownFailure::named(name)?.workaround)
                    .is_some(),
                "{name}"
            );
        }
    }
}
