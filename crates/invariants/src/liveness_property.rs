use crate::invariant::Check;

/// A property that requires progress within a time limit. No single event can violate it, so the code that waits for the progress
/// checks it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LivenessProperty {
    pub id: &'static str,
    /// The rule in one sentence.
    pub sentence: &'static str,
    /// Which runs check the rule, and what they allow.
    pub details: &'static str,
    /// Where Kafka or its documents state the rule.
    pub source: &'static str,
}

/// All liveness properties. A scenario checks one by waiting for a condition, as in `run until … within … else LIVE-1`.
pub const LIVENESS_PROPERTIES: [LivenessProperty; 5] = [
    LivenessProperty {
        id: "LDR-3",
        sentence: "If every voter has pre-vote, and none is in a later epoch, a leader that can reach a majority of the voters \
                stays leader (KIP-996).",
        details: "It is checked in the profile `quorum`, and in profile files when a partitioned minority returns.",
        source: "KIP-996; StableLeadership in the public TLA+ specification of KRaft",
    },
    LivenessProperty {
        id: "LIVE-1",
        sentence: "Within 60 simulated seconds after the last fault or operation, a controller is active, the committed log \
                contains a metadata.version, the high watermark increases, and a valid change of the voters, the features or \
                the release succeeds.",
        details: "Every random run checks it at its end.",
        source: "Kafka's own simulation of raft (`4.4:raft/src/test/…/RaftEventSimulationTest.java`), and kraftsim's own time limit",
    },
    LivenessProperty {
        id: "LIVE-2",
        sentence: "Within 60 simulated seconds after the quorum has recovered, every broker is unfenced, and every partition has a leader and a full ISR.",
        details: "The profiles `brokers` and `combined` check it before and after the faults. Upgrade paths check it too, and \
            so do runs that follow the roles.",
        source: "KIP-631; 4.4:server/src/main/java/org/apache/kafka/server/BrokerLifecycleManager.java",
    },
    LivenessProperty {
        id: "LIVE-3",
        sentence: "After the faults, within a bound derived from its timeouts, every node runs, knows the leader, loads the \
                committed records and registers, and every request gets a response.",
        details: "It covers every node, where LIVE-1 needs only a majority. The bound is three rounds of the fetch, request \
            and election timeouts, an admin timeout, and the registration backoff. As in Kafka, a controller that was \
            unregistered while it ran need not register again.",
        source: "KIP-595; KIP-919; 4.4:core/src/main/scala/kafka/server/ControllerRegistrationManager.scala",
    },
    PROMPTNESS,
];

pub(crate) const PROMPTNESS: LivenessProperty = LivenessProperty {
    id: "LIVE-4",
    sentence: "Nothing waits for a timeout needlessly: followers learn of a commit before their fetch expires, a former leader \
        leaves no fetch waiting, the followers of a resigned leader grant pre-votes and replace it before a fetch timeout, and a \
        broker's shutdown does not wait for its session to expire.",
    details: "The profiles `setup`, `admin`, `brokers` and `combined` check it in a quorum at rest. Four cases need \
        `pedantic`: a pre-vote that is refused after a resignation, a fetch that a former leader leaves waiting, a new \
        address that a voter does not report for ten fetch timeouts, and a late retry of a snapshot request whose \
        connection has failed.",
    source: "KIP-595, EndQuorumEpoch; KIP-1166",
};

impl LivenessProperty {
    pub(crate) fn check(self) -> Check {
        Check {
            id: self.id,
            statement: self.sentence,
            details: self.details,
            source: self.source,
            input: "a wait or an expectation that names it",
        }
    }
}
