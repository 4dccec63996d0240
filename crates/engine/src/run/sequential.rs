//! What a run remembers for LIN-3.

use invariants::controller_model::{ControllerState, Sessions};
use quorum_controller::ControllerRequest;

#[derive(Clone, Debug, Default)]
pub(super) struct Sequential {
    /// A verdict reads all metadata twice, so there is none in runs whose requests LIN-2 covers.
    pub(super) is_enabled: bool,
    pub(super) open: Option<Open>,
    pub(super) sessions: Sessions,
    /// The epoch of the controller that has these sessions.
    pub(super) epoch: i32,
    /// Up to this epoch, a request without a verdict may have changed the sessions, or may still arrive.
    pub(super) unknown_until: i32,
    /// The numbers of such requests that have no response yet.
    pub(super) unjudged: Vec<u32>,
}

#[derive(Clone, Debug)]
pub(super) struct Open {
    pub(super) number: u32,
    pub(super) epoch: i32,
    pub(super) request: ControllerRequest,
    pub(super) before: ControllerState,
}
