use std::collections::BTreeSet;

use records::NodeId;

use super::path::{Checkpoints, Path};
use rehearse::{PhaseFault, RollOrder, Step};

impl Path {
    /// Repeatedly replaces the path with the first [simpler](Self::simpler) one for which `fails` is true, until none fails.
    #[must_use]
    pub fn shrink(mut self, mut fails: impl FnMut(&Path) -> bool) -> Path {
        while let Some(simpler) = self.simpler().into_iter().find(&mut fails) {
            self = simpler;
        }
        self
    }

    /// The paths that are simpler in one respect, the largest reduction first. If this path is supported, so are all of them.
    pub fn simpler(&self) -> Vec<Path> {
        let variant = |change: &dyn Fn(&mut Path)| {
            let mut path = self.clone();
            change(&mut path);
            path
        };
        let mut paths = vec![
            variant(&|path| path.limit_nodes(1, 0)),
            variant(&|path| path.limit_nodes(3, 0)),
            variant(&|path| path.limit_nodes(path.voters, 0)),
        ];
        for index in (0..self.steps().len()).rev() {
            paths.push(variant(&|path| _ = path.steps_mut().remove(index)));
        }
        // Remove each injected fault (`trouble`).
        paths.push(variant(&|path| path.start.trouble = None));
        for index in 0..self.steps().len() {
            paths.push(variant(&|path| path.steps_mut()[index].trouble = None));
        }
        paths.push(variant(&|path| path.checkpoints = Checkpoints::Hourly));
        paths.push(variant(&|path| path.metadata_version = None));
        paths.push(variant(&|path| path.tool = path.start.release));
        let is_supported = self.expected_state().1.is_none();
        paths.retain(|path| path != self && (!is_supported || path.expected_state().1.is_none()));
        paths
    }

    /// Limits the number of voters and observers, and drops the steps and faults of the removed nodes.
    fn limit_nodes(&mut self, voters: usize, observers: usize) {
        if voters < self.voters && self.observers > 0 {
            // Removing voters would renumber the observers, whose ids follow those of the voters.
            return;
        }
        self.voters = self.voters.min(voters);
        self.observers = self.observers.min(observers);
        let remaining: BTreeSet<NodeId> = self.nodes().into_iter().collect();
        let still_applies = |fault: &PhaseFault| match fault {
            PhaseFault::Crash(id, _) => remaining.contains(id),
            PhaseFault::LeadersCutOff => true,
        };
        self.steps_mut().retain(|entry| match &entry.step {
            Step::AddVoter(id)
            | Step::RemoveVoter(id)
            | Step::Kill(id)
            | Step::Reformat(id)
            | Step::Stop(id)
            | Step::Start(id, _)
            | Step::UnregisterController(id) => remaining.contains(id),
            Step::Restart(..)
            | Step::Roll(..)
            | Step::UpdateFeature { .. }
            | Step::RollBrokers(_)
            | Step::UnregisterBroker(_)
            | Step::CreateTopic(..) => true,
        });
        self.start.trouble = self.start.trouble.take().filter(still_applies);
        for entry in self.steps_mut() {
            entry.trouble = entry.trouble.take().filter(still_applies);
            if let Step::Restart(changes, _) | Step::Roll(changes, _) = &mut entry.step {
                changes.releases.retain(|id, _| remaining.contains(id));
                changes.configs.retain(|id, _| remaining.contains(id));
            }
            if let Step::Roll(_, RollOrder::Given(order)) = &mut entry.step {
                order.retain(|id| remaining.contains(id));
            }
        }
        self.steps_mut().retain(
            |entry| !matches!(&entry.step, Step::Roll(_, RollOrder::Given(order)) if order.is_empty()),
        );
    }
}
