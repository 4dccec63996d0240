use std::collections::BTreeSet;
use std::fmt;

use determinism::{Rng, Time};
use records::NodeId;

use crate::workload::Draw;
use crate::workload::fault::{Fault, PROFILE_KINDS, names};

/// When faults happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FaultTiming {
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
    /// A kind that is listed twice is chosen twice as often.
    pub(crate) kinds: Vec<Fault>,
    max_interval_ms: u64,
    pub(crate) timing: FaultTiming,
    /// The nodes that can lose unsynced data. Within the fault contract, they never crash between an append and its sync: Kafka would treat
    /// the unsynced batch as durable after the restart, and a later power loss would remove it.
    pub(crate) lossy_nodes: BTreeSet<NodeId>,
    pub(crate) contract: FaultContract,
    pub(crate) rng: Rng,
}

impl Faults {
    /// Faults of these kinds at random times, without power losses and without a schedule of their own.
    fn new(kinds: Vec<Fault>, rng: Rng) -> Self {
        Faults {
            kinds,
            max_interval_ms: u64::MAX,
            timing: FaultTiming::Random,
            lossy_nodes: BTreeSet::new(),
            contract: FaultContract::Within,
            rng,
        }
    }

    /// Enables a random subset of these fault kinds: one of weight `n` in `n` of eight runs. A run with only a few kinds tests each of
    /// them more thoroughly.
    pub(crate) fn random(
        mut rng: Rng,
        mut ids: Vec<NodeId>,
        weights: &[(Fault, u32)],
        timing: FaultTiming,
    ) -> Self {
        let is_enabled = |(_, weight): &&(Fault, u32)| rng.chance((*weight).into(), 8);
        let kinds = weights.iter().filter(is_enabled).map(|(kind, _)| *kind);
        let mut faults = Faults::new(kinds.collect(), rng);
        faults.rng.shuffle(&mut ids);
        if faults.kinds.contains(&Fault::PowerLoss) {
            let minority = ids.len().saturating_sub(1) / 2;
            faults.lossy_nodes.extend(&ids[..minority]);
        }
        faults.max_interval_ms = faults.rng.choose(&[300, 1_500, 4_000]);
        if timing == FaultTiming::AfterElections && faults.rng.chance(3, 4) {
            faults.timing = timing;
        }
        faults
    }

    /// Enables a random subset of the weighted fault kinds, with [`FaultTiming::AfterElections`].
    pub(crate) fn weighted(
        mut rng: Rng,
        mut ids: Vec<NodeId>,
        weights: &[(Fault, u32)],
        max_interval_ms: u64,
        contract: FaultContract,
    ) -> Self {
        let is_disabled: Vec<bool> = PROFILE_KINDS.iter().map(|_| rng.chance(1, 3)).collect();
        let enabled = weights
            .iter()
            .filter(|(kind, _)| !is_disabled[*kind as usize]);
        let kinds = enabled.flat_map(|(kind, weight)| std::iter::repeat_n(*kind, *weight as usize));
        let kinds: Vec<Fault> = kinds.collect();
        rng.shuffle(&mut ids);
        if !kinds.contains(&Fault::PowerLoss) {
            // Without power losses, every node can crash at any disk operation.
            ids.clear();
        } else if contract == FaultContract::Within {
            ids.truncate((ids.len() - 1) / 2);
        }
        Faults {
            kinds,
            max_interval_ms: rng.range(100, max_interval_ms.max(100)),
            timing: FaultTiming::AfterElections,
            lossy_nodes: ids.into_iter().collect(),
            contract,
            rng,
        }
    }

    /// Enables every kind of fault but long pauses. Only `lossy_node` can lose power, and only the others can crash before a sync.
    pub(crate) fn of_all_kinds(rng: Rng, lossy_node: Option<NodeId>) -> Self {
        let mut kinds = PROFILE_KINDS.to_vec();
        kinds.retain(|kind| match kind {
            Fault::LongPause => false,
            Fault::PowerLoss => lossy_node.is_some(),
            _ => true,
        });
        Faults::new(kinds, rng).allow_data_loss_on(lossy_node)
    }

    /// Creates a generator whose only fault is to isolate a node that has just become leader or active.
    pub fn isolating_leaders(rng: Rng) -> Self {
        Faults {
            timing: FaultTiming::AfterElections,
            ..Faults::new(vec![Fault::Partition], rng)
        }
    }

    /// Allows these nodes to lose unsynced data. That is safe for brokers, which are not voters.
    pub(crate) fn allow_data_loss_on(mut self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        self.lossy_nodes.extend(nodes);
        self
    }

    /// Allows at most one node to lose unsynced data. One node is a minority in every quorum of three or more voters.
    pub(crate) fn limit_data_loss_to_one_node(mut self) -> Self {
        while self.lossy_nodes.len() > 1 {
            self.lossy_nodes.pop_last();
        }
        self
    }

    /// Disables power losses. For runs in which a node has already lost its whole disk.
    pub(crate) fn without_data_loss(mut self) -> Self {
        self.lossy_nodes.clear();
        self.kinds.retain(|kind| *kind != Fault::PowerLoss);
        self
    }

    /// Returns the delay until the next fault, and the node on which to inject a fault now.
    pub(crate) fn next(&mut self, ids: &[NodeId]) -> (Time, Option<NodeId>) {
        let delay = self.rng.millis(20..self.max_interval_ms);
        (delay, self.rng.pick(ids).copied())
    }

    /// Picks the delay of a fault on a node that has just become leader or active; `None` if no fault is to be injected.
    pub(crate) fn fault_delay_after_election(&mut self) -> Option<Time> {
        let has_fault = self.timing == FaultTiming::AfterElections && self.rng.chance(1, 2);
        has_fault.then(|| Time::from_micros(self.rng.below(40_000)))
    }
}

impl fmt::Display for Faults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.kinds.is_empty() {
            return f.write_str("no faults");
        }
        write!(f, "faults: {}", names(&self.kinds))?;
        if self.timing == FaultTiming::AfterElections {
            f.write_str("; some come just after an election or an activation")?;
        }
        if self.contract == FaultContract::Outside {
            f.write_str("; outside of the fault contract, so only safety is checked")?;
        }
        Ok(())
    }
}
