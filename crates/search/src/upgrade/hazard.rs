//! What an operator must know about the known bugs and findings that upgrade paths hit.

use invariants::known_failures::findings;
use releases::Quirk;

/// A known bug or finding of Kafka. `kraftsim explain NAME` has its details.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hazard {
    /// The id of the bug, or the name of the finding.
    pub name: &'static str,
    /// When it happens, and what goes wrong.
    pub precondition: &'static str,
    /// What an operator can do; `None` if no workaround is recorded.
    pub workaround: Option<&'static str>,
}

const RESTART: &str = "Start the process again.";

/// `docs/findings` and `tests/workarounds` have the evidence.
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
    ("kraft-version-only-pretends", "On 4.0, upgrade the features of a static quorum one by one, and leave out kraft.version."),
    ("retired-controller-blocks-upgrade", "Run an observer with the retired id on the new release during the update. From 4.4-IV2 on, unregister it."),
    ("KAFKA-18281", "Skip 3.9.0, or leave the host of the listener empty."),
    ("KAFKA-18979", "On 4.0, upgrade the features of a static quorum one by one, and leave out kraft.version."),
    ("KAFKA-19192", "Skip 4.0.0, or move bootstrap.checkpoint away."),
    ("KAFKA-19354", "List every controller in controller.quorum.bootstrap.servers."),
    ("KAFKA-20247", "Restart the controller that is not registered."),
    ("KAFKA-20839", "Restart all controllers before the first broker registers."),
    ("ELR-NOT-IN-SNAPSHOT", "Disable ELR only while every partition has a leader."),
    ("LATE-REGISTRATION", "Restart the broker."),
    ("LEADER-WITHOUT-ADDRESS", "Start the new controller again, or reformat it."),
    ("MISSING-EPOCHS", "After a failover, compare the logs with `kraftsim inspect --diff`, and replace the disk of a controller that differs."),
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
    /// Looks up a known bug or a finding.
    pub fn named(name: &str) -> Option<Self> {
        let finding = findings().find(|(known, _)| known.eq_ignore_ascii_case(name));
        let (name, precondition) =
            finding.or_else(|| Quirk::named(name).ok().map(|bug| (bug.id, bug.summary)))?;
        let workaround = WORKAROUNDS
            .iter()
            .find(|(known, _)| *known == name)
            .map(|(_, text)| *text);
        Some(Hazard {
            name,
            precondition,
            workaround,
        })
    }
}
