//! [`Cause`]: why a process exits or a request fails.

use itertools::join;
use records::NodeId;
use releases::{Release, classes};

use crate::HostAndPort;

/// How a problem shows itself to an operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Effect {
    /// The process exits during startup.
    Exits,
    /// The process runs, but requests between controllers fail.
    RequestsFail,
}

/// Why a process exits or a request fails. No variant holds a password.
#[derive(
    Clone, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantNames, thiserror::Error,
)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Cause {
    /// A property refers to a Kafka class that this release does not contain.
    #[error("{key} names the class {class}, which {}", describe_missing_class(class, *release))]
    MissingClass {
        key: String,
        class: String,
        release: Release,
    },
    /// `AclAuthorizer` is configured without `ZooKeeper`.
    #[error(
        "authorizer.class.name is {}, which needs zookeeper.connect",
        classes::ZOOKEEPER_AUTHORIZER
    )]
    #[strum(serialize = "authorizer-needs-zookeeper")]
    AuthorizerNeedsZooKeeper,
    /// An entry of `super.users` is not `TYPE:NAME`.
    #[error("an entry of super.users has no principal type, as in User:NAME")]
    MalformedSuperUser,
    /// A JAAS entry lacks its final semicolon.
    #[error("{key} does not end with a semicolon")]
    UnterminatedJaasConfig { key: String },
    /// The OAuth validator has no expected value for `claim`, which is `audience` or `issuer`.
    #[error(
        "the listener {listener} validates OAuth tokens without sasl.oauthbearer.expected.{claim}, which this release requires"
    )]
    #[strum(serialize = "oauth-claim-not-verified")]
    OAuthClaimNotVerified {
        listener: String,
        claim: &'static str,
    },
    /// Tiered storage is enabled on a broker that has no plug-in for it.
    #[error(
        "remote.log.storage.system.enable is true, but remote.log.storage.manager.class.name is not set"
    )]
    RemoteStorageWithoutPlugin,
    /// A value passes Kafka's validation, but makes a component fail at startup.
    #[error(
        "{key} must be {expected}: Kafka's validation accepts other values, but its start fails"
    )]
    InvalidAtStart {
        key: &'static str,
        expected: &'static str,
    },
    /// A list of static voters lacks ids that another node lists.
    #[error(
        "controller.quorum.voters does not list all of the voters {} that the configurations name, so the nodes count different majorities and may elect two leaders",
        join(voters, ", ")
    )]
    VoterSetsDiffer { voters: Vec<NodeId> },
    /// A static voter has the wildcard address.
    #[error(
        "controller.quorum.voters contains the host 0.0.0.0, which Kafka refuses as not routable"
    )]
    UnroutableVoter,
    /// Several voters have the same address.
    #[error(
        "the voters {} all have the address {address}, so requests for them reach one process at most",
        join(voters, ", ")
    )]
    VotersShareAnAddress {
        voters: Vec<NodeId>,
        address: HostAndPort,
    },
    /// The connecting controller and the listener use different security protocols.
    #[error("the listener {listener} expects {expected}, but a controller connects with {used}")]
    SecurityProtocolMismatch {
        listener: String,
        expected: &'static str,
        used: &'static str,
    },
    /// The listener does not offer the sender's mechanism.
    #[error(
        "controllers authenticate with {mechanism} (sasl.mechanism.controller.protocol), which is not in sasl.enabled.mechanisms of the listener {listener}"
    )]
    SaslMechanismNotEnabled { listener: String, mechanism: String },
    /// The sender's PLAIN credentials are not among the users of the listener.
    #[error(
        "the PLAIN user name and password of a controller match no user_NAME option in sasl.jaas.config of the listener {listener}"
    )]
    PlainCredentialsRejected { listener: String },
    /// SCRAM credentials are not available before the metadata is loaded.
    #[error(
        "controllers cannot authenticate each other with {mechanism} before a quorum exists: SCRAM credentials are loaded from the metadata log only after an election"
    )]
    ScramBetweenControllers { mechanism: String },
    /// The loaded metadata has no credential for the sender.
    #[error(
        "the metadata has no {mechanism} credential for the user with which controllers authenticate"
    )]
    UnknownScramUser { mechanism: String },
    /// The controller listener opens only once the authorizer is ready, which in turn needs an election.
    #[error(
        "the listener {listener} is not in early.start.listeners, so it accepts no votes until the authorizer is ready, which needs an election"
    )]
    ListenerStartsLate { listener: String },
    /// The sender is not a super user. `principal` is `None` if it is unknown, which is reported only if no entry of `super.users` can match.
    #[error("{}, and the authorizer is not ready before an election, so votes fail whatever \
         the ACLs and allow.everyone.if.no.acl.found say", not_super_user_message(principal.as_deref()))]
    AuthorizerBlocksVotes { principal: Option<String> },
    /// The loaded ACLs do not let the sender act as a node of the cluster.
    #[error(
        "{}, and the ACLs do not allow it ClusterAction, so the authorizer denies fetches and registrations",
        not_super_user_message(Some(principal))
    )]
    ClusterActionDenied { principal: String },
    /// The loaded ACLs do not let other brokers fetch from this broker.
    #[error(
        "the other brokers connect as {principal}, who is not in super.users, and the ACLs do not allow it ClusterAction, so they cannot replicate"
    )]
    ReplicationDenied { principal: String },
    /// Kafka cannot parse a JAAS entry.
    #[error("{key} is not one entry of the form MODULE required NAME=\"VALUE\" …;")]
    MalformedJaasConfig { key: String },
}

impl Cause {
    /// Every result of [`Self::name`].
    pub const NAMES: &[&str] = <Self as strum::VariantNames>::VARIANTS;

    /// A stable, machine-readable name.
    pub fn name(&self) -> &'static str {
        self.into()
    }

    pub fn effect(&self) -> Effect {
        match self {
            Cause::MissingClass { .. }
            | Cause::AuthorizerNeedsZooKeeper
            | Cause::MalformedSuperUser
            | Cause::UnterminatedJaasConfig { .. }
            | Cause::MalformedJaasConfig { .. }
            | Cause::OAuthClaimNotVerified { .. }
            | Cause::RemoteStorageWithoutPlugin
            | Cause::InvalidAtStart { .. }
            | Cause::UnroutableVoter => Effect::Exits,
            Cause::VoterSetsDiffer { .. }
            | Cause::VotersShareAnAddress { .. }
            | Cause::SecurityProtocolMismatch { .. }
            | Cause::SaslMechanismNotEnabled { .. }
            | Cause::PlainCredentialsRejected { .. }
            | Cause::ScramBetweenControllers { .. }
            | Cause::UnknownScramUser { .. }
            | Cause::ListenerStartsLate { .. }
            | Cause::AuthorizerBlocksVotes { .. }
            | Cause::ClusterActionDenied { .. }
            | Cause::ReplicationDenied { .. } => Effect::RequestsFail,
        }
    }

    /// Whether the rejections stop once the receiver has loaded the metadata. A quorum with such a problem can survive a rolling restart,
    /// but cannot elect a leader after a full restart.
    pub fn ends_when_metadata_is_loaded(&self) -> bool {
        matches!(
            self,
            Cause::ScramBetweenControllers { .. }
                | Cause::ListenerStartsLate { .. }
                | Cause::AuthorizerBlocksVotes { .. }
        )
    }
}

fn describe_missing_class(class: &str, release: Release) -> String {
    match classes::removed_in(class, release) {
        Some(removed) => format!("was removed in Kafka {removed}"),
        None => format!("Kafka {release} does not contain"),
    }
}

fn not_super_user_message(principal: Option<&str>) -> String {
    match principal {
        Some(principal) => format!("controllers connect as {principal}, who is not in super.users"),
        None => "no entry of super.users can be a controller (it has no wildcards, and a certificate counts with its distinguished name)".to_owned(),
    }
}
