use std::fmt;

use records::visit::Visitor;
use records::wire::{FieldKind, Layout, Path, Reader, Wire};
use records::{DecodeError, EncodeError};

/// An error code of the protocol.
///
/// Source: `clients/…/common/protocol/Errors.java`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Errors(pub i16);

macro_rules! errors {
    ($( $(#[doc = $doc:literal])+ $name:ident = $code:literal, )+) => {
        impl Errors {
            $( $(#[doc = $doc])+ pub const $name: Errors = Errors($code); )+

            /// Every code that has a name here.
            pub const ALL: &[Errors] = &[$(Errors::$name,)+];

            /// Kafka's name of the code.
            pub fn name(self) -> &'static str {
                match self {
                    $( Errors::$name => stringify!($name), )+
                    _ => "UNKNOWN",
                }
            }
        }
    };
}

errors! {
    /// An unexpected failure at the receiver.
    UNKNOWN_SERVER_ERROR = -1,
    /// The request succeeded.
    NONE = 0,
    /// The topic or partition does not exist.
    UNKNOWN_TOPIC_OR_PARTITION = 3,
    /// The receiver is not the leader.
    NOT_LEADER_OR_FOLLOWER = 6,
    /// The request was not completed in time.
    REQUEST_TIMED_OUT = 7,
    /// The receiver is shutting down, or is not reachable.
    BROKER_NOT_AVAILABLE = 8,
    /// The connection could not be authenticated.
    NETWORK_EXCEPTION = 13,
    /// The name is not allowed for a topic.
    INVALID_TOPIC_EXCEPTION = 17,
    /// The sender is not authorized.
    CLUSTER_AUTHORIZATION_FAILED = 31,
    /// The receiver does not support the version.
    UNSUPPORTED_VERSION = 35,
    /// A topic with this name exists.
    TOPIC_ALREADY_EXISTS = 36,
    /// The number of partitions is not allowed.
    INVALID_PARTITIONS = 37,
    /// The number of replicas is not allowed.
    INVALID_REPLICATION_FACTOR = 38,
    /// The configuration is not valid.
    INVALID_CONFIG = 40,
    /// The receiver is not the active controller.
    NOT_CONTROLLER = 41,
    /// The request is invalid.
    INVALID_REQUEST = 42,
    /// The request violates a limit or a policy.
    POLICY_VIOLATION = 44,
    /// The sender's epoch is older than the receiver's.
    FENCED_LEADER_EPOCH = 74,
    /// The receiver does not know the sender's epoch yet.
    UNKNOWN_LEADER_EPOCH = 75,
    /// The broker uses an earlier registration.
    STALE_BROKER_EPOCH = 77,
    /// Only one of the sender and the receiver is a voter, before KIP-853.
    INCONSISTENT_VOTER_SET = 94,
    /// The requested feature level is not possible.
    INVALID_UPDATE_VERSION = 95,
    /// The checkpoint does not exist.
    SNAPSHOT_NOT_FOUND = 98,
    /// The position is outside the checkpoint.
    POSITION_OUT_OF_RANGE = 99,
    /// No topic has this id.
    UNKNOWN_TOPIC_ID = 100,
    /// Another process is registered with this id.
    DUPLICATE_BROKER_REGISTRATION = 101,
    /// The broker is not registered.
    BROKER_ID_NOT_REGISTERED = 102,
    /// The request names another cluster id.
    INCONSISTENT_CLUSTER_ID = 104,
    /// The registration is invalid.
    INVALID_REGISTRATION = 119,
    /// The request was meant for another replica.
    INVALID_VOTER_KEY = 125,
    /// A voter with this id already exists.
    DUPLICATE_VOTER = 126,
    /// The voter does not exist.
    VOTER_NOT_FOUND = 127,
    /// The controller is not registered.
    CONTROLLER_ID_NOT_REGISTERED = 136,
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

    fn read(at: &Path<'_>, layout: Layout, reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        i16::read(at, layout, reader).map(Errors)
    }

    fn visit(&self, layout: Layout, visitor: &mut dyn Visitor) {
        self.0.visit(layout, visitor);
    }
}
