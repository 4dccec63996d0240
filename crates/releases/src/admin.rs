//! Differences between releases in how the controller handles admin requests for ACLs, topics and partitions.

use records::feature::ReleaseLine;

pub use crate::rpc::controller_api_versions;
use crate::rule::value_at;
use crate::{KnownBug, Release};

/// The code of the ACL operation of KIP-939.
pub const TWO_PHASE_COMMIT: i8 = 15;

/// How a release creates partitions and ACLs, and deletes ACLs (`metadata/…/controller/AclControlManager.java` and
/// `ReplicationControlManager.java` of each Kafka branch).
#[expect(
    clippy::struct_excessive_bools,
    reason = "each flag reflects an independent change in Kafka"
)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AdminRules {
    /// The highest code of an `AclOperation`. Higher codes are read as unknown.
    pub highest_operation: i8,
    /// Whether an ACL principal without a colon is refused (KAFKA-18051).
    pub checks_principal: bool,
    /// Whether an ACL's host is validated: it must not be empty, and with a slash it must be a CIDR block.
    pub checks_host: bool,
    /// Whether new ACLs enter the controller's in-memory state before their records are replayed (KAFKA-19347).
    pub inserts_before_replay: bool,
    /// Whether a deletion of more ACLs than fit into a batch is refused. If not, the controller resigns (KAFKA-19411).
    pub refuses_large_deletion: bool,
    /// Whether `CreateTopics` limits the number of new partitions before assigning replicas.
    pub limits_new_topics: bool,
    /// Whether `CreatePartitions` also limits the number of new partitions, as it does since 4.3.2 and 4.4.0.
    pub limits_new_partitions: bool,
    /// Whether a random `Uuid` is regenerated if its text has a dash anywhere, not only at the start (`clients/…/common/Uuid.java`).
    pub ids_have_no_dash: bool,
}

impl AdminRules {
    /// Returns the rules of `release`. Patch releases of the same minor version can differ. The model reads the flags that
    /// stand for known bugs from [`crate::SafeguardRules`], where they can be switched.
    pub fn of(release: Release) -> Self {
        let (release, line) = (release.base(), release.rule_set().line());
        AdminRules {
            highest_operation: value_at(line, 14, &[(ReleaseLine::V4_1, TWO_PHASE_COMMIT)]),
            checks_principal: !KnownBug::KAFKA_18051.is_in(release),
            checks_host: line >= ReleaseLine::V4_4,
            inserts_before_replay: KnownBug::KAFKA_19347.is_in(release),
            refuses_large_deletion: !KnownBug::KAFKA_19411.is_in(release),
            limits_new_topics: !KnownBug::KAFKA_17870.is_in(release),
            limits_new_partitions: !KnownBug::KAFKA_19673.is_in(release),
            ids_have_no_dash: line >= ReleaseLine::V4_4,
        }
    }
}
