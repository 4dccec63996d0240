//! [`RollOrder`]: which node a rolling restart takes first.

use config::ProcessRole;
use records::NodeId;
use strum::VariantArray;

use crate::run::Run;

/// The order of the nodes in a roll.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
#[non_exhaustive]
pub enum RollOrder {
    /// The followers, the leader, and then the brokers.
    LeaderLast,
    /// The leader, the followers, and then the brokers.
    LeaderFirst,
    /// The brokers, the followers, and then the leader.
    BrokersFirst,
    /// Any order, which the seed decides.
    Random,
}

impl RollOrder {
    /// Sorts the nodes. Those that the order does not distinguish keep their places, so the caller shuffles them for `Random`.
    pub fn sort(self, ids: &mut [NodeId], run: &Run) {
        let leader = run.leader();
        ids.sort_by_key(|id| {
            let leads = Some(*id) == leader;
            let is_controller = run.has_role(*id, ProcessRole::Controller);
            match self {
                RollOrder::LeaderLast => (!is_controller, leads),
                RollOrder::LeaderFirst => (false, !leads),
                RollOrder::BrokersFirst => (is_controller, leads),
                RollOrder::Random => (false, false),
            }
        });
    }
}
