use crate::ListenerName;

/// What is needed to respond to a request: its token, the listener that received it, and its version.
#[derive(Clone, Debug)]
pub(super) struct RequestContext {
    pub(super) token: u64,
    pub(super) listener_name: ListenerName,
    pub(super) api_version: i16,
}
