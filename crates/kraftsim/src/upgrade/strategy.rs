//! Proptest strategies that generate and shrink upgrade paths.

use proptest::prelude::any;
use proptest::strategy::{NewTree, Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use upgrade::profile::{BrokerPath, Path, Scope, Topology};

/// Generates paths that Kafka's documentation supports. They start from an empty cluster and change only two features, and about half
/// of their faults never fire: prefer [`upgrade_paths`](crate::property::upgrade_paths).
pub fn paths() -> Paths {
    Paths(Scope::Supported)
}

/// Like [`paths`], but most paths contain one step that Kafka's documentation does not support.
pub fn any_paths() -> Paths {
    Paths(Scope::WITH_UNSUPPORTED)
}

/// Generates supported paths of clusters with brokers or combined nodes, in both roll orders.
pub fn broker_paths() -> impl Strategy<Value = BrokerPath> {
    (paths(), any::<bool>(), 0..3_usize, any::<bool>()).prop_map(
        |(path, is_combined, extra_brokers, brokers_first)| {
            let mut topology = Topology::of_brokers(usize::from(!is_combined) + extra_brokers);
            (topology.is_combined, topology.brokers_first) = (is_combined, brokers_first);
            BrokerPath::new(path, topology)
        },
    )
}

/// Generates paths, and shrinks those that fail.
#[derive(Clone, Copy, Debug)]
pub struct Paths(Scope);

impl Strategy for Paths {
    type Tree = Shrinking;
    type Value = Path;

    fn new_tree(&self, runner: &mut TestRunner) -> NewTree<Self> {
        let seed = any::<u64>().new_tree(runner)?.current();
        let path = Path::generate(seed, self.0);
        Ok(Shrinking::new(path, Path::simpler))
    }
}

/// The state of shrinking a failing path.
#[derive(Clone, Debug)]
pub struct Shrinking<P = Path> {
    shortest_failing: P,
    current: P,
    /// Simplifications of the shortest path. The last one is tried next.
    candidates: Vec<P>,
    simplifications: fn(&P) -> Vec<P>,
}

impl<P: Clone> Shrinking<P> {
    pub(crate) fn new(path: P, simplifications: fn(&P) -> Vec<P>) -> Self {
        Shrinking {
            shortest_failing: path.clone(),
            current: path,
            candidates: Vec::new(),
            simplifications,
        }
    }

    /// Selects the next untried path. If none is left, restores the shortest one and returns false.
    fn advance(&mut self) -> bool {
        let next = self.candidates.pop();
        let has_next = next.is_some();
        self.current = next.unwrap_or_else(|| self.shortest_failing.clone());
        has_next
    }
}

impl<P: Clone + std::fmt::Debug> ValueTree for Shrinking<P> {
    type Value = P;

    fn current(&self) -> P {
        self.current.clone()
    }

    /// Called when the current path fails the test. Records it as the shortest, and tries its first simplification.
    fn simplify(&mut self) -> bool {
        self.shortest_failing = self.current.clone();
        self.candidates = (self.simplifications)(&self.shortest_failing);
        self.candidates.reverse();
        self.advance()
    }

    /// Called when the current path passes the test. Tries the next simplification of the shortest failing path.
    fn complicate(&mut self) -> bool {
        self.advance()
    }
}
