//! The round-robin that gives each seed its profile.

use std::sync::Arc;

use search::explore::{Exploration, Lineage, keeps_frozen_run};

#[derive(Clone, Debug)]
pub(crate) struct Slot {
    /// The prefix of each seed's description, which identifies the profile.
    pub(crate) label: String,
    pub(crate) exploration: Arc<Exploration>,
}

impl Slot {
    pub(crate) fn continuing(&self, lineage: &Lineage) -> Self {
        let mut slot =
            Slot::unlabelled(Exploration::clone(&self.exploration).continuing(lineage.clone()));
        if lineage.begins_with_seed() {
            slot.label.clone_from(&self.label);
        }
        slot
    }

    pub(crate) fn unlabelled(exploration: Exploration) -> Self {
        Slot {
            label: String::new(),
            exploration: Arc::new(exploration),
        }
    }
}

/// A round-robin of profiles. The seed selects one slot.
#[derive(Clone, Debug)]
pub(crate) struct Slots {
    pub(crate) slots: Vec<Slot>,
    /// Under the profile `latest`, the slots of `all`, for the seeds that keep their run. Otherwise it is empty.
    pub(crate) frozen: Vec<Slot>,
}

impl Slots {
    pub(crate) fn of(&self, seed: u64) -> &Slot {
        let is_frozen = !self.frozen.is_empty() && keeps_frozen_run(seed);
        let slots = if is_frozen { &self.frozen } else { &self.slots };
        &slots[(seed % slots.len() as u64) as usize]
    }
}

/// Spreads the slots of each profile over the round, so that even a few seeds are a fair sample.
pub(crate) fn round_robin(profiles: Vec<(&str, Exploration, usize)>) -> Vec<Slot> {
    let mut positioned_slots = Vec::new();
    for (name, exploration, count) in profiles {
        let slot = Slot {
            label: format!("profile {name}: "),
            exploration: Arc::new(exploration),
        };
        positioned_slots
            .extend((0..count).map(|number| ((2 * number + 1) * 1_000 / count, slot.clone())));
    }
    assert!(!positioned_slots.is_empty(), "some profile has a slot");
    positioned_slots.sort_by_key(|(position, _)| *position);
    positioned_slots.into_iter().map(|(_, slot)| slot).collect()
}
