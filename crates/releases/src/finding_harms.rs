//! The harm of each finding, and the lookup of any harm by name. A finding is a known bug that is not a [`KnownBug`] of that name.

use crate::Severity::{High, Low, Medium};
use crate::{Harm, KnownBug};

#[rustfmt::skip]
const FINDING_HARMS: &[(&str, Harm)] = &[
    ("first-level-too-old", Harm::new(Medium, "After an upgrade to 4.x, no controller without a recent snapshot starts.")),
    ("lowered-level-in-the-log",
        Harm::new(Medium, "After a rollback, the older release does not start until the newer one has written a snapshot.")),
    ("new-controller-killed-early", KnownBug::LEADER_WITHOUT_ADDRESS.harm),
    ("sole-voter-killed-while-voting", KnownBug::SOLE_CANDIDATE_RESTART.harm),
    ("removed-voter-voted-for-itself", KnownBug::OWN_VOTE_OF_NO_VOTER.harm),
    ("leader-with-an-empty-disk", Harm::new(Low, "One start of a reformatted controller fails.")),
    ("voter-of-a-lost-directory",
        Harm::new(Medium, "The quorum has one working voter fewer than it lists, so one more failure can stop it.")),
    ("leader-of-two-removes-itself", Harm::new(Medium, "After the removal of one of two voters, no controller becomes the leader again.")),
    ("removed-voter-answers", Harm::new(Low, "The active controller exits, and the other voters elect a new one.")),
    ("vote-left-by-4.x", Harm::new(Low, "One start of one controller fails.")),
    ("formatted-by-4.4-for-an-older-server",
        Harm::new(High, "A node can have SCRAM users and feature levels of its format that are never committed.")),
    ("kraft-version-only-pretends",
        Harm::new(Low, "The quorum stays static although the upgrade reports success, and a rollback can fail.")),
    ("leader-outside-the-voter-set", Harm::new(Low, "One node exits, and works again after a restart.")),
    ("batch-larger-than-a-segment", Harm::new(Low, "A node exits if an internal config makes its log segments smaller than a batch.")),
    ("retired-controller-blocks-upgrade", Harm::new(Low, "Feature upgrades are refused because of a controller that no longer exists.")),
    ("cleared-elr", Harm::new(Medium, "A partition stays offline until an operator forces an unclean election.")),
    ("removed-candidate-raises-epochs", Harm::new(Low, "Removed controllers that still run stop receiving metadata.")),
    ("long-split-vote", Harm::new(Low, "The cluster can be without an active controller for minutes.")),
    ("elr-disabled-while-in-use", Harm::new(High, "Acknowledged messages can be lost, and a partition can stay offline.")),
    ("stored-config-rejected", Harm::new(Medium, "No broker starts on the new release until a topic config is corrected.")),
    ("acl-operation-unknown",
        Harm::new(High, "A node before 4.1 silently changes an ACL for TWO_PHASE_COMMIT, so nodes disagree about it.")),
    ("repeated-quota-entity", Harm::new(Low, "A quota is changed although the request is refused.")),
    ("stuck-snapshot-download", Harm::new(Low, "One broker receives no metadata until it is restarted.")),
    ("unclean-election-ends-recovery",
        Harm::new(Low, "Where unclean elections are enabled, one can lose messages without being marked as unclean.")),
    ("elr-enabled-while-offline", Harm::new(Medium, "A partition stays offline until an operator forces an unclean election.")),
    ("unregistered-voter-of-a-dynamic-quorum",
        Harm::new(Medium, "Voters on the old release exit when the upgrade is finalized, which can end the quorum.")),
    ("snapshot-of-an-older-epoch", Harm::new(Low, "One follower exits, and stays behind until the leader writes its next snapshot.")),
    ("fenced-despite-heartbeats", Harm::new(Low, "Healthy brokers lose their leaderships until their next heartbeat is handled.")),
    ("formatted-during-an-outage",
        Harm::new(High, "Committed metadata can be lost with a disk that is erased while other voters are down.")),
    ("forgotten-old-epochs", Harm::new(Low, "A node forgets the leader epochs of old records, which does no harm after a clean stop.")),
    ("standby-refuses-deletion", Harm::new(Low, "A client is told that a topic does not exist, and the topic is not deleted.")),
];

/// The harm of the known bug or finding with this name, in any letter case.
///
/// ```
/// use releases::{Severity, harm};
///
/// assert_eq!(harm("unsynced-tail").map(|harm| harm.severity), Some(Severity::High));
/// ```
pub fn harm(name: &str) -> Option<Harm> {
    let mut findings = FINDING_HARMS.iter();
    match findings.find(|(finding, _)| finding.eq_ignore_ascii_case(name)) {
        Some((_, harm)) => Some(*harm),
        None => KnownBug::named(name).ok().map(|bug| bug.harm),
    }
}
