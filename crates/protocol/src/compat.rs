//! Aliases for names that earlier kraftsim releases exported.

use crate::controller::ControllerRequest;
pub use crate::controller::{
    IsrChange as InSync, PartitionState as PartitionStanding, RequestedBrokerState as BrokerWish,
};
use crate::message::Errors;
use crate::message::VoterChangeResponse;
pub use crate::payload::FinalizedFeatures as ToldFeatures;
use crate::payload::Payload;
use crate::payload::RequestId;
use crate::wire::Api;
use crate::wire::controller_rpc::ControllerApi;

#[doc(hidden)]
impl ControllerRequest {
    #[deprecated = "use `to_general_variant`"]
    pub fn general_form(&self) -> Option<ControllerRequest> {
        self.to_general_variant()
    }
}

#[doc(hidden)]
impl Errors {
    #[deprecated = "use `from_name`"]
    pub fn named(name: &str) -> Option<Errors> {
        Self::from_name(name)
    }
}

#[doc(hidden)]
impl VoterChangeResponse {
    #[deprecated = "use `with_message`"]
    pub fn because(error_code: Errors, message: String) -> Self {
        Self::with_message(error_code, message)
    }
}

#[doc(hidden)]
impl Payload {
    #[deprecated = "use `in_reply_to`"]
    pub fn answers(&self) -> Option<RequestId> {
        self.in_reply_to()
    }

    #[deprecated = "use `subkind`"]
    pub fn narrower_kind(&self) -> Option<&'static str> {
        self.subkind()
    }
}

#[doc(hidden)]
impl Api {
    #[deprecated = "use `from_code`"]
    pub fn of_code(code: i16) -> Option<Api> {
        Self::from_code(code)
    }
}

#[doc(hidden)]
impl ControllerApi {
    #[deprecated = "use `for_request`"]
    pub fn of(request: &ControllerRequest) -> Option<Self> {
        Self::for_request(request)
    }
}
