use super::request_context::RequestContext;
use crate::message::{FetchRequest, FetchResponse};

/// A fetch request that is held in the fetch purgatory.
#[derive(Clone, Debug)]
pub(super) struct WaitingFetch {
    pub(super) context: RequestContext,
    pub(super) request: FetchRequest,
    /// The response that is sent if there are no new records in time.
    pub(super) response: FetchResponse,
}
