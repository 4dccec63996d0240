//! Sends the request of a mistake, and waits for its refusal.

use config::ProcessRole;
use records::NodeId;
use scenario::action::{ClientAction, Nodes, UpgradeType};
use search::workload::{add_voter, remove_voter, supports};

use super::{Operator, Progress};
use crate::expected::INVALID_UPDATE;
use crate::step::{FeatureLevel, Mistake};

impl Operator<'_> {
    pub(super) fn make_mistake(&mut self, mistake: Mistake) -> Progress {
        let error = self
            .goal
            .error_of(mistake)
            .expect("only supported paths can be built");
        match mistake {
            Mistake::Upgrade(update) => self.update(update, UpgradeType::Upgrade, error),
            Mistake::Downgrade(update) => self.update(update, UpgradeType::Downgrade, error),
            Mistake::UnsafeDowngrade(update) => {
                self.update(update, UpgradeType::UnsafeDowngrade, error)
            }
            Mistake::UpgradeWhileOldNodeIsDown(update) => self.upgrade_without_old_node(update),
            Mistake::AddVoter(id) => self.expect_error(&add_voter(id), error),
            Mistake::RemoveVoter(id) => self.expect_error(&remove_voter(id), error),
        }
    }

    fn expect_error(&mut self, request: &ClientAction, error: &str) -> Progress {
        self.operator()
            .update_feature(request, error, Vec::new())
            .map(drop)
    }

    /// Restarts leaders until one supports the level, so that the refusal has to come from the registrations of the others.
    fn elect_new_node(&mut self, update: FeatureLevel) -> Progress {
        self.restart_leaders_until(|_, release| {
            supports(release, update.deciding_feature(), update.level)
        })?;
        self.reregister_brokers()
    }

    /// If the quorum needs every old node, none is stopped.
    fn upgrade_without_old_node(&mut self, update: FeatureLevel) -> Progress {
        self.elect_new_node(update)?;
        let stoppable = |id: NodeId| {
            let release = self.cluster.director.release_of(id)?;
            let is_spare = self.goal.voters.len() >= 3
                || !self.cluster.run.has_role(id, ProcessRole::Controller);
            (is_spare && !supports(release, update.deciding_feature(), update.level))
                .then_some((id, release))
        };
        let nodes = self.goal.nodes().into_iter();
        let old_nodes: Vec<_> = nodes.filter_map(stoppable).collect();
        let Some(&(id, release)) = self.rng.pick(&old_nodes) else {
            return self.update(update, UpgradeType::Upgrade, INVALID_UPDATE);
        };
        self.stop(id)?;
        self.update(update, UpgradeType::Upgrade, INVALID_UPDATE)?;
        self.operator().start(Nodes::single(id), Some(release))?;
        self.await_recovery(&[id])
    }
}
