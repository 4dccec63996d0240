//! The first start of a path, with which an upgrade can overlap.

use determinism::Time;
use engine::operator::Purpose;
use releases::Release;
use scenario::action::{Nodes, ProcessAction};
use scenario::condition::Fact;

use super::Operator;
use crate::format::EarlyUpgrade;

/// The longest time from the first election until the kill. It is about as long as the bootstrap records take to commit.
const MAX_KILL_DELAY_US: u64 = 40_000;

impl Operator<'_> {
    pub(super) fn first_start(&mut self) -> Option<()> {
        let old = self.goal.setup.release;
        match self.goal.setup.early_upgrade {
            None | Some((_, EarlyUpgrade::BeforeStart)) => self.start_all(),
            Some((new, EarlyUpgrade::OfSomeNodes)) => {
                let nodes = self.goal.nodes();
                let new_count = self.rng.range(1, nodes.len() as u64) as usize;
                self.start_shuffled(|position| if position < new_count { new } else { old });
                self.await_recovery(&nodes)
            }
            Some((_, EarlyUpgrade::DuringActivation)) => {
                self.interrupt_activation(old)?;
                self.start_all()
            }
        }
    }

    fn interrupt_activation(&mut self, old: Release) -> Option<()> {
        let nodes = self.goal.nodes();
        for id in &nodes {
            self.cluster.start(*id, old);
        }
        self.wait_for([Fact::Leader(None)], Purpose::Quorum)?;
        // Half of the kills follow the election at once, before the controller has written anything.
        let delay = self.rng.below(MAX_KILL_DELAY_US) * self.rng.below(2);
        self.cluster.run_for(Time::from_micros(delay));
        for id in &nodes {
            self.cluster.director.disable_restart(*id);
        }
        self.cluster
            .perform(ProcessAction::Crash(Nodes::from_ids(nodes)));
        Some(())
    }
}
