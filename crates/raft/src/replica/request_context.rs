use crate::ListenerName;

/// The receiver and the version of a response: the data of a request without its content.
#[derive(Clone, Debug)]
pub(super) struct Asker {
    pub(super) token: u64,
    pub(super) listener_name: ListenerName,
    pub(super) api_version: i16,
}
