//! The error codes of Kafka that a controller returns (`4.4:clients/…/common/protocol/Errors.java`).

/// Declares the error codes.
macro_rules! error_codes {
    ($($(#[doc = $about:literal])+ $variant:ident = $code:literal, $name:literal, $exception:literal;)+) => {
        /// The error of a request, or of one part of it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum ErrorCode { $($(#[doc = $about])+ $variant,)+ }

        impl ErrorCode {
            /// In the order of their numbers.
            pub const ALL: &[ErrorCode] = &[$(ErrorCode::$variant,)+];

            /// The number on the wire.
            pub fn code(self) -> i16 {
                match self { $(ErrorCode::$variant => $code,)+ }
            }

            /// Kafka's name of the code.
            pub fn name(self) -> &'static str {
                match self { $(ErrorCode::$variant => $name,)+ }
            }

            /// The class name of Kafka's exception for the code, without its package.
            pub fn exception(self) -> &'static str {
                match self { $(ErrorCode::$variant => $exception,)+ }
            }
        }
    };
}

error_codes! {
    /// An unexpected error.
    UnknownServerError = -1, "UNKNOWN_SERVER_ERROR", "UnknownServerException";
    /// The topic or the partition does not exist.
    UnknownTopicOrPartition = 3, "UNKNOWN_TOPIC_OR_PARTITION", "UnknownTopicOrPartitionException";
    /// The broker has no replica of the partition.
    NotLeaderOrFollower = 6, "NOT_LEADER_OR_FOLLOWER", "NotLeaderOrFollowerException";
    /// The name is not allowed for a topic.
    InvalidTopic = 17, "INVALID_TOPIC_EXCEPTION", "InvalidTopicException";
    /// The SCRAM mechanism is unknown.
    UnsupportedSaslMechanism = 33, "UNSUPPORTED_SASL_MECHANISM", "UnsupportedSaslMechanismException";
    /// The current metadata.version is too old.
    UnsupportedVersion = 35, "UNSUPPORTED_VERSION", "UnsupportedVersionException";
    /// A topic with this name already exists.
    TopicAlreadyExists = 36, "TOPIC_ALREADY_EXISTS", "TopicExistsException";
    /// The number of partitions is not allowed.
    InvalidPartitions = 37, "INVALID_PARTITIONS", "InvalidPartitionsException";
    /// The number of replicas is not allowed.
    InvalidReplicationFactor = 38, "INVALID_REPLICATION_FACTOR", "InvalidReplicationFactorException";
    /// The list of replicas is not allowed.
    InvalidReplicaAssignment = 39, "INVALID_REPLICA_ASSIGNMENT", "InvalidReplicaAssignmentException";
    /// The configuration is not valid.
    InvalidConfig = 40, "INVALID_CONFIG", "InvalidConfigurationException";
    /// This controller has no sufficiently recent metadata.
    NotController = 41, "NOT_CONTROLLER", "NotControllerException";
    /// The request contradicts itself or the current state.
    InvalidRequest = 42, "INVALID_REQUEST", "InvalidRequestException";
    /// The request exceeds a limit.
    PolicyViolation = 44, "POLICY_VIOLATION", "PolicyViolationException";
    /// The sender is not an eligible replica (3.9, for old versions of a request).
    OperationNotAttempted = 55, "OPERATION_NOT_ATTEMPTED", "OperationNotAttemptedException";
    /// The leader belongs to an earlier epoch.
    FencedLeaderEpoch = 74, "FENCED_LEADER_EPOCH", "FencedLeaderEpochException";
    /// The broker uses an earlier registration.
    StaleBrokerEpoch = 77, "STALE_BROKER_EPOCH", "StaleBrokerEpochException";
    /// The preferred leader cannot become leader.
    PreferredLeaderNotAvailable = 80, "PREFERRED_LEADER_NOT_AVAILABLE", "PreferredLeaderNotAvailableException";
    /// No replica can become leader.
    EligibleLeadersNotAvailable = 83, "ELIGIBLE_LEADERS_NOT_AVAILABLE", "EligibleLeadersNotAvailableException";
    /// The right replica is already the leader.
    ElectionNotNeeded = 84, "ELECTION_NOT_NEEDED", "ElectionNotNeededException";
    /// There is no reassignment to cancel.
    NoReassignmentInProgress = 85, "NO_REASSIGNMENT_IN_PROGRESS", "NoReassignmentInProgressException";
    /// The credential to delete does not exist.
    ResourceNotFound = 91, "RESOURCE_NOT_FOUND", "ResourceNotFoundException";
    /// The request changes the credentials of one user twice.
    DuplicateResource = 92, "DUPLICATE_RESOURCE", "DuplicateResourceException";
    /// The user name or the number of iterations is not allowed.
    UnacceptableCredential = 93, "UNACCEPTABLE_CREDENTIAL", "UnacceptableCredentialException";
    /// The change is based on an older state.
    InvalidUpdateVersion = 95, "INVALID_UPDATE_VERSION", "InvalidUpdateVersionException";
    /// No topic has this id.
    UnknownTopicId = 100, "UNKNOWN_TOPIC_ID", "UnknownTopicIdException";
    /// Another process is registered with this id.
    DuplicateBrokerRegistration = 101, "DUPLICATE_BROKER_REGISTRATION", "DuplicateBrokerRegistrationException";
    /// The broker is not registered.
    BrokerIdNotRegistered = 102, "BROKER_ID_NOT_REGISTERED", "BrokerIdNotRegisteredException";
    /// A replica is not allowed to be in sync.
    IneligibleReplica = 107, "INELIGIBLE_REPLICA", "IneligibleReplicaException";
    /// The change caused the election of another leader.
    NewLeaderElected = 108, "NEW_LEADER_ELECTED", "NewLeaderElectedException";
}

/// An error code with an explanation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct ApiError {
    pub error: ErrorCode,
    /// The explanation in plain words.
    pub reason: String,
}

impl ApiError {
    /// An error with an explanation in our own words.
    pub fn new(error: ErrorCode, reason: impl Into<String>) -> Self {
        ApiError {
            error,
            reason: reason.into(),
        }
    }
}
