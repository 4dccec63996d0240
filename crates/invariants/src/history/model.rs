//! [`Model`]: the committed state with which LIN-2 compares responses.

use crate::controller_model::State;
use crate::follower::Follower;

#[derive(Clone, Debug, Default)]
pub(super) struct Model {
    pub(super) follower: Follower,
    /// The metadata of `follower`, with the voters.
    pub(super) state: State,
}

impl Model {
    /// The state without the records of the open transaction.
    pub(super) fn stable(&self) -> State {
        State {
            metadata: self.follower.stable().clone(),
            ..self.state.clone()
        }
    }
}
