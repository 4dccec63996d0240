//! Rejects requests between nodes whose listener, authentication or authorization settings do not match.

use std::collections::BTreeSet;

use config::preflight::{self, AclMatch, Cause, LoadedMetadata, Misconfiguration};
use image::MetadataImage;
use node::{Destination, NodeView};
use raft::message::Errors;
use records::metadata::AccessControlEntryRecord;

use super::World;
use crate::Direction;

// Kafka's codes for `ResourceType`, `PatternType`, `AclOperation` and `AclPermissionType`.
const CLUSTER: i8 = 4;
const PREFIXED: i8 = 4;
const ALL_OPERATIONS: i8 = 2;
const CLUSTER_ACTION: i8 = 9;
const ALLOW: i8 = 3;
const CLUSTER_NAME: &str = "kafka-cluster";

impl World {
    /// Validates the configurations of all machines. Missing ACLs and SCRAM credentials are reported only after a node loads metadata.
    pub fn configuration_problems(&self) -> Vec<Misconfiguration> {
        let nodes = self
            .machines()
            .map(|machine| (machine.config().server(), machine.rules()));
        let image = self
            .machines()
            .find_map(|machine| LoadedImage::from_node(machine.process()?));
        let mut problems = preflight::problems_with(
            &nodes.collect::<Vec<_>>(),
            image.as_ref().map(LoadedImage::as_dyn),
        );
        problems.retain(|problem| {
            !matches!(problem.cause, Cause::VoterSetsDiffer { .. }) || self.static_voters_differ()
        });
        problems
    }

    /// Whether nodes disagree on `controller.quorum.voters`. Ignores nodes that never started or that use kraft.version 1.
    fn static_voters_differ(&self) -> bool {
        let static_nodes = self.machines().filter(|machine| {
            machine.starts() > 0
                && machine
                    .last_process()
                    .is_none_or(|node| node.log_kraft_version() == 0)
        });
        let voter_sets = static_nodes.map(|machine| {
            let voters = machine.config().server().quorum_voters.iter();
            voters.map(|(id, _)| *id).collect::<BTreeSet<_>>()
        });
        voter_sets.collect::<BTreeSet<_>>().len() > 1
    }

    /// The error if the receiver's listener, authentication or authorization settings reject a request; `None` if they accept it.
    pub(super) fn rejection(
        &self,
        direction: Direction,
        destination: &Destination,
    ) -> Option<Errors> {
        if !self.may_reject {
            return None;
        }
        let sender = self.machine(direction.from)?.process()?.config().server();
        let machine = self.machine(direction.to)?;
        let receiver = machine.process()?;
        let port = match destination {
            Destination::Address { address, .. } => Some(address.port),
            _ => sender.quorum_voter(direction.to).map(|voter| voter.port),
        };
        let image = LoadedImage::from_node(receiver);
        let resumed = machine.resumed_as_leader.then_some(&LoadedBeforeCopy as _);
        let metadata = image.as_ref().map(LoadedImage::as_dyn).or(resumed);
        // Raft treats an authorization failure as fatal and retries after any other error, so all other causes map to one code
        // (`4.0:raft/…/KafkaRaftClient.java`, `handleTopLevelError`).
        Some(
            match preflight::rejection(sender, receiver.config().server(), port, metadata)? {
                Cause::ClusterActionDenied { .. } => Errors::CLUSTER_AUTHORIZATION_FAILED,
                _ => Errors::BROKER_NOT_AVAILABLE,
            },
        )
    }
}

/// Stands in for the metadata of a running leader until the simulated process has loaded it too. The real one had its followers.
struct LoadedBeforeCopy;

impl LoadedMetadata for LoadedBeforeCopy {
    fn has_scram_credential(&self, _: i8, _: &str) -> bool {
        true
    }

    fn cluster_action(&self, _: &str) -> AclMatch {
        AclMatch::Allowed
    }
}

/// The metadata image of a node whose loader has caught up.
struct LoadedImage<'a>(&'a MetadataImage);

impl<'a> LoadedImage<'a> {
    fn from_node(node: NodeView<'a>) -> Option<Self> {
        let loader = node.loader().filter(|loader| !loader.is_catching_up)?;
        Some(LoadedImage(loader.image))
    }

    fn as_dyn(&self) -> &dyn LoadedMetadata {
        self
    }
}

impl LoadedMetadata for LoadedImage<'_> {
    fn has_scram_credential(&self, mechanism: i8, user: &str) -> bool {
        self.0.scram().has(mechanism, user)
    }

    fn cluster_action(&self, principal: &str) -> AclMatch {
        evaluate_acls(self.0.acls().iter(), principal)
    }
}

/// Evaluates the ACLs for `CLUSTER_ACTION` by `principal`. Simulated machines have no IP addresses, so a host-specific ALLOW
/// always matches, and a host-specific DENY never does.
fn evaluate_acls<'a>(
    acls: impl Iterator<Item = &'a AccessControlEntryRecord>,
    principal: &str,
) -> AclMatch {
    let mut result = AclMatch::NoAcls;
    for acl in acls.filter(|acl| is_cluster_acl(acl)) {
        let applies = [principal, "User:*"].contains(&acl.principal.as_str())
            && [ALL_OPERATIONS, CLUSTER_ACTION].contains(&acl.operation);
        if applies && acl.permission_type == ALLOW {
            result = AclMatch::Allowed;
        } else if applies && acl.host == "*" {
            return AclMatch::Denied;
        } else if result == AclMatch::NoAcls {
            result = AclMatch::Denied;
        }
    }
    result
}

fn is_cluster_acl(acl: &AccessControlEntryRecord) -> bool {
    let name = acl.resource_name.as_str();
    acl.resource_type == CLUSTER
        && match acl.pattern_type {
            PREFIXED => CLUSTER_NAME.starts_with(name),
            _ => [CLUSTER_NAME, "*"].contains(&name),
        }
}

#[cfg(test)]
mod tests {
    use super::AclMatch::{Allowed, Denied, NoAcls};
    use super::*;

    const TOPIC: i8 = 2;
    const LITERAL: i8 = 3;
    const DENY: i8 = 2;

    #[test]
    fn deny_wins_and_any_cluster_acl_denies_unlisted_principals() {
        let acl = |resource_type, principal: &str, permission_type| AccessControlEntryRecord {
            resource_type,
            resource_name: "*".to_owned(),
            pattern_type: LITERAL,
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation: ALL_OPERATIONS,
            permission_type,
            ..Default::default()
        };
        let acls = [
            acl(TOPIC, "User:a", ALLOW),
            acl(CLUSTER, "User:b", ALLOW),
            acl(CLUSTER, "User:*", ALLOW),
            acl(CLUSTER, "User:a", DENY),
        ];
        let results = [1, 2, 3, 4].map(|count| evaluate_acls(acls[..count].iter(), "User:a"));
        assert_eq!(results, [NoAcls, Denied, Allowed, Denied]);
    }
}
