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
    /// A controller asks the active controller to register it.
    ControllerRegistrationRequest(ControllerRegistrationRequest),
    ControllerRegistrationResponse(ControllerRegistrationResponse),
    /// Any other request or response of the controller.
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

macro_rules! controller_kinds {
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

with_controller_apis!(controller_kinds);
