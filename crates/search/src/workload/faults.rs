use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use determinism::{Rng, Time};
use records::NodeId;

use crate::workload::fault::{Fault, PROFILE_KINDS, UnknownFault, names, parse_kind};

/// When faults happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultTiming {
    /// At random times, and also shortly after a node became leader or its controller became active.
    AfterElections,
    /// At random times.
    Random,
}

/// Whether a run is limited to faults from which a correct cluster must recover (docs/random-testing.md).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultContract {
    /// Within the contract: only a minority can lose unsynced data, and those nodes never crash between an append and its sync.
    Within,
    /// Outside the contract: every node can lose unsynced data, so the cluster is not required to recover.
    Outside,
}

/// The random fault generator of one run.
#[derive(Clone, Debug)]
pub struct Faults {
    pub(crate) kinds: Vec<Fault>,
    max_interval_ms: u64,
    timing: FaultTiming,
    /// The nodes that can lose unsynced data. Within the fault contract, they never crash between an append and its sync: Kafka would treat
    /// the unsynced batch as durable after the restart, and a later power loss would remove it.
    pub(crate) lossy_nodes: BTreeSet<NodeId>,
    pub(crate) contract: FaultContract,
    pub(crate) rng: Rng,
}

/// The kinds of faults that a run can have, with their frequency and timing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultPlan {
    /// A kind that is listed twice is chosen twice as often.
    kinds: Vec<Fault>,
    max_interval_ms: u64,
    timing: FaultTiming,
    contract: FaultContract,
}

impl FaultPlan {
    /// Builds the plan from the weight of each kind of fault, by name.
    pub fn new(
        weights: &BTreeMap<String, u32>,
        max_interval_ms: u64,
        timing: FaultTiming,
        contract: FaultContract,
    ) -> Result<Self, UnknownFault> {
        let mut kinds = Vec::new();
        for (name, weight) in weights {
            kinds.extend(std::iter::repeat_n(parse_kind(name)?, *weight as usize));
        }
        Ok(FaultPlan {
            kinds,
            max_interval_ms,
            timing,
            contract,
        })
    }
}

impl Faults {
    /// Enables a random subset of these fault kinds: one of weight `n` in `n` of eight runs. A run with only a few kinds tests each of
    /// them more thoroughly.
    pub fn random(
        mut rng: Rng,
        mut ids: Vec<NodeId>,
        weights: &[(&str, u32)],
        timing: FaultTiming,
    ) -> Self {
        let kinds: Vec<_> = weights
            .iter()
            .filter(|(_, weight)| rng.chance((*weight).into(), 8))
            .map(|(name, _)| parse_kind(name).expect("a built-in profile names known faults"))
            .collect();
        rng.shuffle(&mut ids);
        let can_lose_data = kinds.contains(&Fault::PowerLoss);
        let minority = ids.len().saturating_sub(1) / 2;
        ids.truncate(if can_lose_data { minority } else { 0 });
        let max_interval_ms = *rng.pick(&[300, 1_500, 4_000]).expect("not empty");
        let timing = match timing {
            FaultTiming::AfterElections if rng.chance(3, 4) => FaultTiming::AfterElections,
            _ => FaultTiming::Random,
        };
        Faults {
            kinds,
            max_interval_ms,
            timing,
            lossy_nodes: ids.into_iter().collect(),
            contract: FaultContract::Within,
            rng,
        }
    }

    /// Enables a random subset of the plan's fault kinds for one run.
    pub fn from_plan(mut rng: Rng, mut ids: Vec<NodeId>, plan: &FaultPlan) -> Self {
        let is_disabled: Vec<bool> = PROFILE_KINDS.iter().map(|_| rng.chance(1, 3)).collect();
        let mut kinds = plan.kinds.clone();
        kinds.retain(|kind| !is_disabled[*kind as usize]);
        rng.shuffle(&mut ids);
        if !kinds.contains(&Fault::PowerLoss) {
            // Without power losses, every node can crash at any disk operation.
            ids.clear();
        } else if plan.contract == FaultContract::Within {
            ids.truncate((ids.len() - 1) / 2);
        }
        Faults {
            kinds,
            max_interval_ms: rng.range(100, plan.max_interval_ms.max(100)),
            timing: plan.timing,
            lossy_nodes: ids.into_iter().collect(),
            contract: plan.contract,
            rng,
        }
    }

    /// Enables a random subset of the weighted fault kinds, with [`FaultTiming::AfterElections`].
    pub fn weighted(
        rng: Rng,
        ids: Vec<NodeId>,
        weights: &[(&str, u32)],
        max_interval_ms: u64,
    ) -> Self {
        let weights = weights
            .iter()
            .map(|(name, weight)| ((*name).to_owned(), *weight))
            .collect();
        let plan = FaultPlan::new(
            &weights,
            max_interval_ms,
            FaultTiming::AfterElections,
            FaultContract::Within,
        );
        let plan = plan.expect("a built-in profile names known faults");
        Faults::from_plan(rng, ids, &plan)
    }

    /// Enables every kind of fault but long pauses. Only `lossy_node` can lose power, and only the others can crash before a sync.
    pub fn of_all_kinds(rng: Rng, lossy_node: Option<NodeId>) -> Self {
        let mut kinds = PROFILE_KINDS.to_vec();
        kinds.retain(|kind| match kind {
            Fault::LongPause => false,
            Fault::PowerLoss => lossy_node.is_some(),
            _ => true,
        });
        Faults {
            kinds,
            max_interval_ms: u64::MAX,
            timing: FaultTiming::Random,
            lossy_nodes: lossy_node.into_iter().collect(),
            contract: FaultContract::Within,
            rng,
        }
    }

    /// Creates a generator whose only fault is to isolate a node that has just become leader or active.
    pub fn isolating_leaders(rng: Rng) -> Self {
        Faults {
            kinds: vec![Fault::Partition],
            max_interval_ms: u64::MAX,
            timing: FaultTiming::AfterElections,
            lossy_nodes: BTreeSet::new(),
            contract: FaultContract::Within,
            rng,
        }
    }

    pub(crate) fn can_lose_data(&self) -> bool {
        !self.lossy_nodes.is_empty()
    }

    /// Allows `brokers` to lose unsynced data, which is safe because they are not voters.
    #[must_use]
    pub fn allow_data_loss_on(mut self, brokers: impl IntoIterator<Item = NodeId>) -> Self {
        self.lossy_nodes.extend(brokers);
        self
    }

    /// Allows at most one node to lose unsynced data. One node is a minority in every quorum of three or more voters.
    #[must_use]
    pub fn limit_data_loss_to_one_node(mut self) -> Self {
        while self.lossy_nodes.len() > 1 {
            self.lossy_nodes.pop_last();
        }
        self
    }

    /// Disables power losses. For runs in which a node has already lost its whole disk.
    #[must_use]
    pub fn without_data_loss(mut self) -> Self {
        self.lossy_nodes.clear();
        self.kinds.retain(|kind| *kind != Fault::PowerLoss);
        self
    }

    /// Returns the delay until the next fault, and the node on which to inject a fault now.
    pub(crate) fn next(&mut self, ids: &[NodeId]) -> (Time, Option<NodeId>) {
        let delay_ms = self.rng.range(20, self.max_interval_ms);
        (Time::from_millis(delay_ms), self.rng.pick(ids).copied())
    }

    /// Picks the delay of a fault on a node that has just become leader or active; `None` if no fault is to be injected.
    pub(crate) fn fault_delay_after_election(&mut self) -> Option<Time> {
        let has_fault = self.timing == FaultTiming::AfterElections && self.rng.chance(1, 2);
        has_fault.then(|| Time::from_micros(self.rng.below(40_000)))
    }
}

impl fmt::Display for Faults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut names = names(&self.kinds);
        names.dedup();
        if names.is_empty() {
            return f.write_str("no faults");
        }
        write!(f, "faults: {}", names.join(", "))?;
        if self.timing == FaultTiming::AfterElections {
            f.write_str("; some come just after an election or an activation")?;
        }
        if self.contract == FaultContract::Outside {
            f.write_str("; outside of the fault contract, so only safety is checked")?;
        }
        Ok(())
    }
}
