use std::fmt;

use records::wire::Layout;

use super::controller_rpc::ControllerApi;
use crate::message::ApiKey;

/// An API of the Kafka protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Api {
    Raft(ApiKey),
    /// `CONTROLLER_REGISTRATION` (KIP-919).
    ControllerRegistration,
    /// Any other RPC of the controller.
    Controller(ControllerApi),
}

/// Whether a message is a request or a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Side {
    Request,
    Response,
}

/// The type of a message: its API, and whether it is the request or the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Kind {
    pub api: Api,
    pub side: Side,
}

impl From<ApiKey> for Api {
    fn from(api: ApiKey) -> Self {
        Api::Raft(api)
    }
}

impl From<ControllerApi> for Api {
    fn from(api: ControllerApi) -> Self {
        Api::Controller(api)
    }
}

impl Api {
    /// All APIs, ordered by API key.
    pub fn all() -> impl Iterator<Item = Api> {
        let mut all: Vec<Api> = ApiKey::ALL.into_iter().map(Api::Raft).collect();
        all.push(Api::ControllerRegistration);
        all.extend(ControllerApi::ALL.iter().copied().map(Api::Controller));
        all.sort_by_key(|api| api.code());
        all.into_iter()
    }

    /// The API key.
    pub fn code(self) -> i16 {
        match self {
            Api::Raft(api) => api.code(),
            Api::ControllerRegistration => 70,
            Api::Controller(api) => api as i16,
        }
    }

    /// Looks up an API by its key.
    pub fn from_code(code: i16) -> Option<Api> {
        Api::all().find(|api| api.code() == code)
    }

    /// Kafka's name in the message definitions, such as `FetchSnapshot`.
    pub fn name(self) -> &'static str {
        self.names()[0]
    }

    /// The names of the API, its request and its response.
    fn names(self) -> [&'static str; 3] {
        match self {
            Api::Raft(api) => api.schema_names(),
            Api::ControllerRegistration => [
                "ControllerRegistration",
                "ControllerRegistrationRequest",
                "ControllerRegistrationResponse",
            ],
            Api::Controller(api) => api.names(),
        }
    }

    pub fn request(self) -> Kind {
        Kind {
            api: self,
            side: Side::Request,
        }
    }

    pub fn response(self) -> Kind {
        Kind {
            api: self,
            side: Side::Response,
        }
    }

    /// First version with varint lengths and tagged fields.
    pub fn first_flexible_version(self) -> i16 {
        match self {
            Api::Raft(ApiKey::Fetch) => 12,
            Api::Raft(ApiKey::ApiVersions) => 3,
            Api::Raft(ApiKey::BeginQuorumEpoch | ApiKey::EndQuorumEpoch) => 1,
            Api::Raft(_) | Api::ControllerRegistration => 0,
            Api::Controller(api) => api.first_flexible_version(),
        }
    }

    pub(super) fn layout(self, version: i16) -> Layout {
        Layout::for_version(version, self.first_flexible_version())
    }
}

impl fmt::Display for Api {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Kind {
    /// Kafka's name of the message, such as `VoteRequest`.
    pub fn name(self) -> &'static str {
        let [_, request, response] = self.api.names();
        match self.side {
            Side::Request => request,
            Side::Response => response,
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
