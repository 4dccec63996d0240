use records::Uuid;
use records::wire::message;

use super::errors::Errors;
use super::rpc::{ContentError, Rpc};

message! {
    /// `CONTROLLER_REGISTRATION` (KIP-919).
    pub struct ControllerRegistrationRequest {
        controller_id: i32 = "controllerId";
        /// A random id that is regenerated at each process start.
        incarnation_id: Uuid = "incarnationId";
        /// Whether the controller is ready for a migration from `ZooKeeper`.
        zk_migration_ready: bool = "zkMigrationReady";
        /// Listeners of the controller. The metadata records preserve this order.
        listeners: Vec<RegisteredListener> = "listeners";
        /// Features that the controller supports. The metadata records preserve this order.
        features: Vec<RegisteredFeature> = "features";
    }

    /// A listener of a [`ControllerRegistrationRequest`].
    pub struct RegisteredListener {
        name: String = "name";
        host: String = "host";
        port: u16 = "port";
        /// Id of the security protocol; 0 is PLAINTEXT.
        security_protocol: i16 = "securityProtocol";
    }

    /// A feature of a [`ControllerRegistrationRequest`].
    pub struct RegisteredFeature {
        name: String = "name";
        min_supported_version: i16 = "minSupportedVersion";
        max_supported_version: i16 = "maxSupportedVersion";
    }

    /// Response to [`ControllerRegistrationRequest`].
    pub struct ControllerRegistrationResponse {
        /// How long the receiver throttled the sender, in ms.
        throttle_time_ms: i32 = "throttleTimeMs";
        error_code: Errors = "errorCode";
        error_message: Option<String> = "errorMessage";
    }
}

/// Implements [`Rpc`] for types that serve as both the message and its wire struct, so that the conversions change nothing.
macro_rules! impl_identity_rpc {
    ($($message:ty),*) => {$(
        impl Rpc for $message {
            type Data = Self;

            fn to_data(&self, _: i16) -> Self {
                self.clone()
            }

            fn from_data(data: Self, _: i16) -> Result<Self, ContentError> {
                Ok(data)
            }
        }
    )*};
}

pub(crate) use impl_identity_rpc;

impl_identity_rpc!(
    ControllerRegistrationRequest,
    ControllerRegistrationResponse
);
