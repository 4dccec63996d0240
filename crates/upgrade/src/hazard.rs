//! Describes the triggers and workarounds of the known Kafka problems that upgrades can hit.

use invariants::known_failures::findings;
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

const RESTART: &str = "Start the process again.";
const UPGRADE_ONE_BY_ONE: &str = "Until every controller runs 4.1 or later, upgrade features one by one, and leave out kraft.version.";

/// The hazards whose trigger during an upgrade differs from their general description.
#[rustfmt::skip]
const PRECONDITIONS: &[(&str, &str)] = &[
    ("kraft-version-only-pretends", "`upgrade --release-version` reaches a controller before 4.1, which records kraft.version 1 without \
        using it. 3.9 then reads other metadata than 4.x, and an older release does not start."),
    ("KAFKA-18979", "`upgrade --release-version` reaches a controller before 4.1, for example before the roll is complete. Nodes on 3.9 then \
        report a kraft.version that does not come from raft."),
    ("MISSING-EPOCHS", "A node restarts after retention has moved the start of its log, and forgets the epochs of its oldest records. \
        Logs can diverge only if a controller was killed during that deletion."),
];

/// The workarounds by hazard name. `docs/findings` and `tests/workarounds` show that they work.
#[rustfmt::skip]
const WORKAROUNDS: &[(&str, &str)] = &[
    ("first-level-too-old", "Before the roll, let every node write a snapshot. By default that takes an hour."),
    ("lowered-level-in-the-log", "Between the downgrade and the rollback, let every node write a snapshot."),
    ("sole-voter-killed-while-voting", RESTART),
    ("removed-voter-answers", RESTART),
    ("leader-outside-the-voter-set", RESTART),
    ("leader-with-an-empty-disk", "Start the process again after the others have elected a leader."),
    ("vote-left-by-4.x", "Start the process again after the others have elected a leader."),
    ("voter-of-a-lost-directory", "Wait a minute between the start of a reformatted controller and the upgrade of kraft.version."),
    ("kraft-version-only-pretends", UPGRADE_ONE_BY_ONE),
    ("retired-controller-blocks-upgrade", "Run an observer with the retired id on the new release during the update. From 4.4-IV2 on, unregister it."),
    ("cleared-elr", "Do not set min.insync.replicas during a roll. An affected partition needs an unclean election."),
    ("KAFKA-18281", "Skip 3.9.0, or leave the host of the listener empty."),
    ("KAFKA-18979", UPGRADE_ONE_BY_ONE),
    ("KAFKA-19192", "Skip 4.0.0, or move bootstrap.checkpoint away."),
    ("KAFKA-19354", "List every controller in controller.quorum.bootstrap.servers."),
    ("KAFKA-19497", "After changing the cluster's min.insync.replicas, let every node write a snapshot before it restarts."),
    ("CONFIG-OF-A-DELETED-TOPIC", "After deleting a topic, let every node write a snapshot before it restarts."),
    ("LOST-SCRAM-USERS", "After deleting a SCRAM user, let every node write a snapshot before it restarts."),
    ("KAFKA-20247", "Restart the controller that is not registered."),
    ("KAFKA-20839", "Restart all controllers before the first broker registers."),
    ("ELR-NOT-IN-SNAPSHOT", "Disable ELR only while every partition has a leader."),
    ("LATE-REGISTRATION", "Restart the broker."),
    ("LEADER-WITHOUT-ADDRESS", "Start the new controller again, or reformat it."),
    ("MISSING-EPOCHS", "Stop controllers cleanly. After a kill, compare their logs with `kraftsim inspect --diff`."),
    ("OWN-VOTE-OF-NO-VOTER", "Move quorum-state of that controller away."),
    ("RECORD-AFTER-CHECKPOINT", "Restart a controller that lost the leadership soon after its own start."),
    ("REFUSED-UPGRADE", "Run the update with --dry-run first."),
    ("STALE-DIRECTORY-INDEX", "Stop the broker, and remove the failed directory from its log.dirs."),
    ("STALE-ELR-INDEX", "Restart the controllers after they have written a snapshot that includes the deletion."),
    ("TIMED-OUT-REMOVAL", "Restart the removed leader, once the other voters have fetched its removal."),
    ("VOTERS-AFTER-CHECKPOINT", "Restart the controller before it writes its next snapshot."),
    ("VOTERS-AFTER-TRUNCATION", "Restart a controller that has truncated its log, before the voters change."),
];

impl Hazard {
    /// Looks up a bug by its id, or a finding by its name.
    pub fn named(name: &str) -> Option<Self> {
        let finding = findings().find(|(known, _)| known.eq_ignore_ascii_case(name));
        let (name, precondition) =
            finding.or_else(|| KnownBug::named(name).ok().map(|bug| (bug.id, bug.summary)))?;
        let find = |table: &[(&str, &'static str)]| {
            table
                .iter()
                .find(|(known, _)| *known == name)
                .map(|(_, text)| *text)
        };
        Some(Hazard {
            name,
            precondition: find(PRECONDITIONS).unwrap_or(precondition),
            workaround: find(WORKAROUNDS),
        })
    }
}
