//! The error codes of the protocol (`4.4:clients/…/common/protocol/Errors.java`).

use std::fmt;

use records::visit::Visitor;
use records::wire::{FieldKind, Layout, Path, Reader, Wire};
use records::{DecodeError, EncodeError};

/// An error code as encoded on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Errors(pub i16);

/// Defines the [`Errors`] constants. A row with `=> Variant "Exception"` also defines an [`ErrorCode`] variant.
macro_rules! errors {
    ($($(#[doc = $doc:literal])* $name:ident = $code:literal $(=> $variant:ident $exception:literal)?,)+) => {
        impl Errors {
            $($(#[doc = $doc])* pub const $name: Errors = Errors($code);)+

            /// All codes, in numeric order.
            pub const ALL: &[Errors] = &[$(Errors::$name,)+];

            /// Kafka's name of the code.
            pub fn name(self) -> &'static str {
                match self {
                    $(Errors::$name => stringify!($name),)+
                    _ => "UNKNOWN",
                }
            }
        }

        /// The subset of [`Errors`] with which a controller rejects a request, or one item of it, such as a topic.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum ErrorCode {
            $($(#[doc = concat!("[`Errors::", stringify!($name), "`]")] $variant,)?)+
        }

        impl ErrorCode {
            /// All variants, in numeric order.
            pub const ALL: &[ErrorCode] = &[$($(ErrorCode::$variant,)?)+];

            /// The number on the wire.
            pub fn code(self) -> i16 {
                match self { $($(ErrorCode::$variant => $code,)?)+ }
            }

            /// The class name of Kafka's exception for the code, without its package.
            pub fn exception(self) -> &'static str {
                match self { $($(ErrorCode::$variant => $exception,)?)+ }
            }
        }
    };
}

errors! {
    /// An unexpected failure at the receiver.
    UNKNOWN_SERVER_ERROR = -1 => UnknownServerError "UnknownServerException",
    NONE = 0,
    OFFSET_OUT_OF_RANGE = 1,
    CORRUPT_MESSAGE = 2,
    UNKNOWN_TOPIC_OR_PARTITION = 3 => UnknownTopicOrPartition "UnknownTopicOrPartitionException",
    INVALID_FETCH_SIZE = 4,
    LEADER_NOT_AVAILABLE = 5,
    /// The receiver is not the leader.
    NOT_LEADER_OR_FOLLOWER = 6 => NotLeaderOrFollower "NotLeaderOrFollowerException",
    REQUEST_TIMED_OUT = 7,
    /// The receiver is shutting down, or is not reachable.
    BROKER_NOT_AVAILABLE = 8,
    REPLICA_NOT_AVAILABLE = 9,
    MESSAGE_TOO_LARGE = 10,
    STALE_CONTROLLER_EPOCH = 11,
    OFFSET_METADATA_TOO_LARGE = 12,
    /// Raft reports this code if a connection fails to authenticate.
    NETWORK_EXCEPTION = 13,
    COORDINATOR_LOAD_IN_PROGRESS = 14,
    COORDINATOR_NOT_AVAILABLE = 15,
    NOT_COORDINATOR = 16,
    /// The topic name is invalid.
    INVALID_TOPIC_EXCEPTION = 17 => InvalidTopic "InvalidTopicException",
    RECORD_LIST_TOO_LARGE = 18,
    NOT_ENOUGH_REPLICAS = 19,
    NOT_ENOUGH_REPLICAS_AFTER_APPEND = 20,
    INVALID_REQUIRED_ACKS = 21,
    ILLEGAL_GENERATION = 22,
    INCONSISTENT_GROUP_PROTOCOL = 23,
    INVALID_GROUP_ID = 24,
    UNKNOWN_MEMBER_ID = 25,
    INVALID_SESSION_TIMEOUT = 26,
    REBALANCE_IN_PROGRESS = 27,
    INVALID_COMMIT_OFFSET_SIZE = 28,
    TOPIC_AUTHORIZATION_FAILED = 29,
    GROUP_AUTHORIZATION_FAILED = 30,
    CLUSTER_AUTHORIZATION_FAILED = 31,
    INVALID_TIMESTAMP = 32,
    /// The SCRAM mechanism is unknown.
    UNSUPPORTED_SASL_MECHANISM = 33 => UnsupportedSaslMechanism "UnsupportedSaslMechanismException",
    ILLEGAL_SASL_STATE = 34,
    UNSUPPORTED_VERSION = 35 => UnsupportedVersion "UnsupportedVersionException",
    TOPIC_ALREADY_EXISTS = 36 => TopicAlreadyExists "TopicExistsException",
    INVALID_PARTITIONS = 37 => InvalidPartitions "InvalidPartitionsException",
    INVALID_REPLICATION_FACTOR = 38 => InvalidReplicationFactor "InvalidReplicationFactorException",
    INVALID_REPLICA_ASSIGNMENT = 39 => InvalidReplicaAssignment "InvalidReplicaAssignmentException",
    INVALID_CONFIG = 40 => InvalidConfig "InvalidConfigurationException",
    /// The receiver is not the active controller.
    NOT_CONTROLLER = 41 => NotController "NotControllerException",
    INVALID_REQUEST = 42 => InvalidRequest "InvalidRequestException",
    UNSUPPORTED_FOR_MESSAGE_FORMAT = 43,
    POLICY_VIOLATION = 44 => PolicyViolation "PolicyViolationException",
    OUT_OF_ORDER_SEQUENCE_NUMBER = 45,
    DUPLICATE_SEQUENCE_NUMBER = 46,
    INVALID_PRODUCER_EPOCH = 47,
    INVALID_TXN_STATE = 48,
    INVALID_PRODUCER_ID_MAPPING = 49,
    INVALID_TRANSACTION_TIMEOUT = 50,
    CONCURRENT_TRANSACTIONS = 51,
    TRANSACTION_COORDINATOR_FENCED = 52,
    TRANSACTIONAL_ID_AUTHORIZATION_FAILED = 53,
    SECURITY_DISABLED = 54,
    /// Replaces `INELIGIBLE_REPLICA` in versions 0 and 1 of `AlterPartition`.
    OPERATION_NOT_ATTEMPTED = 55 => OperationNotAttempted "OperationNotAttemptedException",
    KAFKA_STORAGE_ERROR = 56,
    LOG_DIR_NOT_FOUND = 57,
    SASL_AUTHENTICATION_FAILED = 58,
    UNKNOWN_PRODUCER_ID = 59,
    REASSIGNMENT_IN_PROGRESS = 60,
    DELEGATION_TOKEN_AUTH_DISABLED = 61,
    DELEGATION_TOKEN_NOT_FOUND = 62,
    DELEGATION_TOKEN_OWNER_MISMATCH = 63,
    DELEGATION_TOKEN_REQUEST_NOT_ALLOWED = 64,
    DELEGATION_TOKEN_AUTHORIZATION_FAILED = 65,
    DELEGATION_TOKEN_EXPIRED = 66,
    INVALID_PRINCIPAL_TYPE = 67,
    NON_EMPTY_GROUP = 68,
    GROUP_ID_NOT_FOUND = 69,
    FETCH_SESSION_ID_NOT_FOUND = 70,
    INVALID_FETCH_SESSION_EPOCH = 71,
    LISTENER_NOT_FOUND = 72,
    TOPIC_DELETION_DISABLED = 73,
    /// The sender's epoch is older than the receiver's.
    FENCED_LEADER_EPOCH = 74 => FencedLeaderEpoch "FencedLeaderEpochException",
    /// The receiver does not know the sender's epoch yet.
    UNKNOWN_LEADER_EPOCH = 75,
    UNSUPPORTED_COMPRESSION_TYPE = 76,
    /// The broker epoch in the request does not match the broker's current registration.
    STALE_BROKER_EPOCH = 77 => StaleBrokerEpoch "StaleBrokerEpochException",
    OFFSET_NOT_AVAILABLE = 78,
    MEMBER_ID_REQUIRED = 79,
    PREFERRED_LEADER_NOT_AVAILABLE = 80 => PreferredLeaderNotAvailable "PreferredLeaderNotAvailableException",
    GROUP_MAX_SIZE_REACHED = 81,
    FENCED_INSTANCE_ID = 82,
    /// No replica can become leader.
    ELIGIBLE_LEADERS_NOT_AVAILABLE = 83 => EligibleLeadersNotAvailable "EligibleLeadersNotAvailableException",
    ELECTION_NOT_NEEDED = 84 => ElectionNotNeeded "ElectionNotNeededException",
    NO_REASSIGNMENT_IN_PROGRESS = 85 => NoReassignmentInProgress "NoReassignmentInProgressException",
    GROUP_SUBSCRIBED_TO_TOPIC = 86,
    INVALID_RECORD = 87,
    UNSTABLE_OFFSET_COMMIT = 88,
    THROTTLING_QUOTA_EXCEEDED = 89,
    PRODUCER_FENCED = 90,
    /// The credential to delete does not exist.
    RESOURCE_NOT_FOUND = 91 => ResourceNotFound "ResourceNotFoundException",
    /// The request changes the credentials of one user twice.
    DUPLICATE_RESOURCE = 92 => DuplicateResource "DuplicateResourceException",
    /// The user name or the number of iterations is not allowed.
    UNACCEPTABLE_CREDENTIAL = 93 => UnacceptableCredential "UnacceptableCredentialException",
    /// Before KIP-853: a voter-only request whose sender or receiver is not in the expected voter set.
    INCONSISTENT_VOTER_SET = 94,
    /// The requested feature level is invalid or unsupported.
    INVALID_UPDATE_VERSION = 95 => InvalidUpdateVersion "InvalidUpdateVersionException",
    FEATURE_UPDATE_FAILED = 96,
    PRINCIPAL_DESERIALIZATION_FAILURE = 97,
    SNAPSHOT_NOT_FOUND = 98,
    /// The byte position in a `FetchSnapshot` request is outside the snapshot.
    POSITION_OUT_OF_RANGE = 99,
    UNKNOWN_TOPIC_ID = 100 => UnknownTopicId "UnknownTopicIdException",
    /// Another process is registered with this id.
    DUPLICATE_BROKER_REGISTRATION = 101 => DuplicateBrokerRegistration "DuplicateBrokerRegistrationException",
    BROKER_ID_NOT_REGISTERED = 102 => BrokerIdNotRegistered "BrokerIdNotRegisteredException",
    INCONSISTENT_TOPIC_ID = 103,
    /// The cluster id in the request does not match the receiver's.
    INCONSISTENT_CLUSTER_ID = 104 => InconsistentClusterId "InconsistentClusterIdException",
    TRANSACTIONAL_ID_NOT_FOUND = 105,
    FETCH_SESSION_TOPIC_ID_ERROR = 106,
    /// The proposed ISR contains a replica that is not eligible to join the ISR.
    INELIGIBLE_REPLICA = 107 => IneligibleReplica "IneligibleReplicaException",
    /// The ISR change succeeded, but made another replica the partition leader.
    NEW_LEADER_ELECTED = 108 => NewLeaderElected "NewLeaderElectedException",
    OFFSET_MOVED_TO_TIERED_STORAGE = 109,
    FENCED_MEMBER_EPOCH = 110,
    UNRELEASED_INSTANCE_ID = 111,
    UNSUPPORTED_ASSIGNOR = 112,
    STALE_MEMBER_EPOCH = 113,
    MISMATCHED_ENDPOINT_TYPE = 114,
    UNSUPPORTED_ENDPOINT_TYPE = 115,
    UNKNOWN_CONTROLLER_ID = 116,
    UNKNOWN_SUBSCRIPTION_ID = 117,
    TELEMETRY_TOO_LARGE = 118,
    INVALID_REGISTRATION = 119,
    TRANSACTION_ABORTABLE = 120,
    INVALID_RECORD_STATE = 121,
    SHARE_SESSION_NOT_FOUND = 122,
    INVALID_SHARE_SESSION_EPOCH = 123,
    FENCED_STATE_EPOCH = 124,
    /// The request was meant for another replica.
    INVALID_VOTER_KEY = 125,
    /// A voter with this id already exists.
    DUPLICATE_VOTER = 126,
    VOTER_NOT_FOUND = 127,
    INVALID_REGULAR_EXPRESSION = 128,
    REBOOTSTRAP_REQUIRED = 129,
    STREAMS_INVALID_TOPOLOGY = 130,
    STREAMS_INVALID_TOPOLOGY_EPOCH = 131,
    STREAMS_TOPOLOGY_FENCED = 132,
    SHARE_SESSION_LIMIT_REACHED = 133,
    GROUP_DELETION_FAILED = 134,
    STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED = 135,
    CONTROLLER_ID_NOT_REGISTERED = 136,
}

impl Errors {
    /// Looks up a code by its Kafka name, such as `NOT_CONTROLLER`.
    pub fn from_name(name: &str) -> Option<Errors> {
        Errors::ALL.iter().copied().find(|code| code.name() == name)
    }
}

impl ErrorCode {
    /// Kafka's name of the code.
    pub fn name(self) -> &'static str {
        Errors::from(self).name()
    }
}

impl From<ErrorCode> for Errors {
    fn from(code: ErrorCode) -> Self {
        Errors(code.code())
    }
}

impl fmt::Display for Errors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The error code is encoded in two bytes.
impl Wire for Errors {
    const KIND: FieldKind = i16::KIND;

    fn min_size(layout: Layout) -> usize {
        i16::min_size(layout)
    }

    fn write(
        &self,
        field: &'static str,
        layout: Layout,
        out: &mut Vec<u8>,
    ) -> Result<(), EncodeError> {
        self.0.write(field, layout, out)
    }

    fn read(path: &Path<'_>, layout: Layout, reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        i16::read(path, layout, reader).map(Errors)
    }

    fn visit(&self, layout: Layout, visitor: &mut dyn Visitor) {
        self.0.visit(layout, visitor);
    }
}
