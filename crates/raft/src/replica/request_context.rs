use crate::ListenerName;

/// The properties of an inbound request that are needed to respond to it.
#[derive(Clone, Debug)]
pub(super) struct RequestContext {
    /// An opaque id with which the transport matches the response to the request.
    pub(super) token: u64,
    pub(super) listener_name: ListenerName,
    pub(super) api_version: i16,
}
