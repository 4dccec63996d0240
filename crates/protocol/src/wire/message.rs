use super::api::{Api, Kind};
use super::controller_rpc::{ControllerApi, ControllerMessage, with_controller_apis};
use crate::message::{
    ControllerRegistrationRequest, ControllerRegistrationResponse, Request, Response,
};

/// A wire message. `Request` and `Response` hold Raft messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    Request(Request),
    Response(Response),
    /// Registers a controller with the active controller.
    ControllerRegistrationRequest(ControllerRegistrationRequest),
    ControllerRegistrationResponse(ControllerRegistrationResponse),
    /// A request or response of any other controller API, such as `CreateTopics` or `BrokerHeartbeat`.
    Controller(ControllerMessage),
}

impl Message {
    pub fn kind(&self) -> Kind {
        match self {
            Message::Request(request) => Api::Raft(request.api()).request(),
            Message::Response(response) => Api::Raft(response.api()).response(),
            Message::ControllerRegistrationRequest(_) => Api::ControllerRegistration.request(),
            Message::ControllerRegistrationResponse(_) => Api::ControllerRegistration.response(),
            Message::Controller(message) => message.kind(),
        }
    }
}

macro_rules! impl_controller_message_kind {
    ($($api:ident = $code:literal, flexible since $flexible:literal: $request:ident, $response:ident;)*) => {
        impl ControllerMessage {
            pub fn kind(&self) -> Kind {
                match self {
                    $(Self::$request(_) => Api::from(ControllerApi::$api).request(),
                    Self::$response(_) => Api::from(ControllerApi::$api).response(),)*
                }
            }
        }
    };
}

with_controller_apis!(impl_controller_message_kind);
