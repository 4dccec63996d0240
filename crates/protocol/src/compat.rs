//! Aliases for names that earlier kraftsim releases exported.

use crate::controller::ControllerRequest;
pub use crate::controller::{
    IsrChange as InSync, PartitionState as PartitionStanding,
    ReplicationFactorChange as FactorChange, RequestedBrokerState as BrokerWish,
    TopicAddressing as AlterPartitionForm,
};
use crate::message::{Errors, VoterChangeResponse};
pub use crate::payload::FinalizedFeatures as ToldFeatures;
use crate::payload::{Payload, RequestId};
use crate::wire::Api;
use crate::wire::controller_rpc::ControllerApi;
use determinism::deprecated_aliases;

#[doc(hidden)]
impl ControllerRequest {
    deprecated_aliases! {
        general_form => to_general_variant(&self) -> Option<ControllerRequest>;
    }
}

#[doc(hidden)]
impl Errors {
    deprecated_aliases! {
        named => from_name(name: &str) -> Option<Errors>;
    }
}

#[doc(hidden)]
impl VoterChangeResponse {
    deprecated_aliases! {
        because => with_message(error_code: Errors, message: String) -> Self;
    }
}

#[doc(hidden)]
impl Payload {
    deprecated_aliases! {
        answers => in_reply_to(&self) -> Option<RequestId>;
        narrower_kind => subkind(&self) -> Option<&'static str>;
    }
}

#[doc(hidden)]
impl Api {
    deprecated_aliases! {
        of_code => from_code(code: i16) -> Option<Api>;
    }
}

#[doc(hidden)]
impl ControllerApi {
    deprecated_aliases! {
        of => for_request(request: &ControllerRequest) -> Option<Self>;
    }
}
