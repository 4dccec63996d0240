//! The state after a roll of named nodes. Several such rolls can add up to a whole one.

use std::collections::BTreeSet;

use engine::operator::RollOrder;
use records::NodeId;
use releases::Release;
use scenario::action::NodeSelector::{All, Brokers, Controllers, Followers, Leader, Number};

use super::{ExpectedState, applies};
use crate::step::{NodeList, Step};
use crate::unsupported::Unsupported;

impl ExpectedState {
    pub(super) fn after_roll_of(
        &self,
        list: &NodeList,
        release: Release,
    ) -> Result<Self, Unsupported> {
        let (ids, all) = (self.select(list)?, BTreeSet::from_iter(self.nodes()));
        let whole_roll = |release| self.after(Step::Roll(release, RollOrder::LeaderLast));
        if ids == all {
            return whole_roll(release);
        }
        let (mut target, mut moved) = (release, &self.moved_nodes | &ids);
        if release == self.release {
            target = self.partial_release.unwrap_or(release);
            moved = &self.moved_nodes - &ids;
        }
        // The result is unknown if the seed has chosen the nodes of an earlier part, and a path has no third release.
        let is_continued = |other| other == target && !self.moved_nodes.is_empty();
        self.partial_release
            .is_none_or(is_continued)
            .ok_or(Unsupported::RollIncomplete)?;
        if moved.is_empty() {
            return whole_roll(self.release);
        }
        if moved == all {
            return whole_roll(target);
        }
        let mut state = self.clone();
        state.partial_release = None;
        let roll = Step::PartialRoll(target, RollOrder::LeaderLast, moved.len());
        state = state.after(roll)?;
        state.moved_nodes = moved;
        Ok(state)
    }

    /// The nodes of a list. They must not depend on who leads.
    fn select(&self, list: &NodeList) -> Result<BTreeSet<NodeId>, Unsupported> {
        let has = |wanted| list.selectors().any(|selector| selector == wanted);
        let has_controllers = has(All) || has(Controllers) || has(Leader) && has(Followers);
        let mut ids = BTreeSet::new();
        for selector in list.selectors() {
            match selector {
                Number(id) => ids.extend([id]),
                All => ids.extend(self.nodes()),
                Brokers => ids.extend(self.setup.broker_ids()),
                Controllers | Leader | Followers if has_controllers => {
                    ids.extend(&self.voters | &self.observers);
                }
                _ => {
                    let advice = "its nodes depend on who leads; name them by id, or add `stop-after N` to a roll of all nodes";
                    return Err(Unsupported::NotApplicable(advice));
                }
            }
        }
        applies(
            !ids.is_empty() && ids.iter().all(|id| self.nodes().contains(id)),
            "the cluster does not have these nodes; the ids of controllers begin at 1, and those of separate brokers at 11",
        )?;
        Ok(ids)
    }
}
