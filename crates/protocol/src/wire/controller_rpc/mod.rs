//! The RPCs that the active controller serves, in the form of Kafka's schemas.
//!
//! [`ControllerMessage::into_request`] and [`ControllerMessage::of_request`] convert between a form and the typed
//! [request](crate::controller::ControllerRequest). A valid request with
//! content that the model does not implement, such as a rack, is an error and is never dropped silently.

mod admin_forms;
mod broker_forms;
mod reading;
mod writing;

pub use admin_forms::*;
pub use broker_forms::*;

use super::codec::{OnMessage, Task};
use super::{Api, Kind, Message, Side};
use crate::message::{Content, Rpc, as_they_are};

macro_rules! controller_apis {
    ($($api:ident = $code:literal, flexible since $flexible:literal: $request:ident, $response:ident;)*) => {
        /// An RPC of the controller.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum ControllerApi { $($api = $code,)* }

        /// A request or response of a [`ControllerApi`].
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum ControllerMessage { $($request($request), $response($response),)* }

        impl ControllerApi {
            /// Ordered by number.
            pub const ALL: &[ControllerApi] = &[$(ControllerApi::$api,)*];

            /// The names of the API, its request and its response.
            pub(crate) fn names(self) -> [&'static str; 3] {
                match self { $(Self::$api => [stringify!($api), stringify!($request), stringify!($response)],)* }
            }

            pub(crate) fn first_flexible_version(self) -> i16 {
                match self { $(Self::$api => $flexible,)* }
            }
        }

        impl ControllerMessage {
            pub fn kind(&self) -> Kind {
                match self {
                    $(Self::$request(_) => Api::from(ControllerApi::$api).request(),
                    Self::$response(_) => Api::from(ControllerApi::$api).response(),)*
                }
            }

            pub(crate) fn run<T: OnMessage>(&self, task: T) -> T::Out {
                match self { $(Self::$request(it) => task.run(it), Self::$response(it) => task.run(it),)* }
            }
        }

        pub(crate) fn with_type<T: Task>(api: ControllerApi, side: Side, task: T) -> T::Out {
            match (api, side) {
                $((ControllerApi::$api, Side::Request) => task.run(|it| Message::Controller(ControllerMessage::$request(it))),
                (ControllerApi::$api, Side::Response) => task.run(|it| Message::Controller(ControllerMessage::$response(it))),)*
            }
        }

        as_they_are!($($request, $response),*);
    };
}

controller_apis! {
    CreateTopics = 19, flexible since 5: CreateTopicsRequest, CreateTopicsResponse;
    DeleteTopics = 20, flexible since 4: DeleteTopicsRequest, DeleteTopicsResponse;
    ElectLeaders = 43, flexible since 2: ElectLeadersRequest, ElectLeadersResponse;
    IncrementalAlterConfigs = 44, flexible since 1: IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse;
    AlterPartitionReassignments = 45, flexible since 0: AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse;
    AlterPartition = 56, flexible since 0: AlterPartitionRequest, AlterPartitionResponse;
    UpdateFeatures = 57, flexible since 0: UpdateFeaturesRequest, UpdateFeaturesResponse;
    BrokerRegistration = 62, flexible since 0: BrokerRegistrationRequest, BrokerRegistrationResponse;
    BrokerHeartbeat = 63, flexible since 0: BrokerHeartbeatRequest, BrokerHeartbeatResponse;
    UnregisterBroker = 64, flexible since 0: UnregisterBrokerRequest, UnregisterBrokerResponse;
    AllocateProducerIds = 67, flexible since 0: AllocateProducerIdsRequest, AllocateProducerIdsResponse;
    AssignReplicasToDirs = 73, flexible since 0: AssignReplicasToDirsRequest, AssignReplicasToDirsResponse;
    UnregisterController = 94, flexible since 0: UnregisterControllerRequest, UnregisterControllerResponse;
}
