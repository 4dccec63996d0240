//! A proptest strategy for [`UpgradePath`].

use proptest::prelude::any;
use proptest::strategy::{NewTree, Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use upgrade::{Generator, UpgradePath};

/// Returns a strategy that generates paths with `generator`. Shrinking removes steps first, then faults and nodes. An invalid
/// generator configuration aborts the test.
pub fn upgrade_paths(generator: Generator) -> impl Strategy<Value = UpgradePath> + Clone {
    UpgradePaths(generator)
}

#[derive(Clone, Debug)]
struct UpgradePaths(Generator);

impl Strategy for UpgradePaths {
    type Tree = Shrinking;
    type Value = UpgradePath;

    fn new_tree(&self, runner: &mut TestRunner) -> NewTree<Self> {
        // A short seed is easier to type into `explore --seed`.
        let seed = any::<u32>().new_tree(runner)?.current();
        let path = self
            .0
            .generate(seed.into())
            .map_err(|error| error.to_string())?;
        Ok(Shrinking::new(path))
    }
}

/// The state of shrinking a failing path.
#[derive(Clone, Debug)]
struct Shrinking {
    shortest_failing: UpgradePath,
    current: UpgradePath,
    /// Simplifications of the shortest path. The last one is tried next.
    candidates: Vec<UpgradePath>,
}

impl Shrinking {
    fn new(path: UpgradePath) -> Self {
        Shrinking {
            shortest_failing: path.clone(),
            current: path,
            candidates: Vec::new(),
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

impl ValueTree for Shrinking {
    type Value = UpgradePath;

    fn current(&self) -> UpgradePath {
        self.current.clone()
    }

    /// Called when the current path fails the test. Records it as the shortest, and tries its first simplification.
    fn simplify(&mut self) -> bool {
        self.shortest_failing = self.current.clone();
        self.candidates = self.shortest_failing.simpler();
        self.candidates.reverse();
        self.advance()
    }

    /// Called when the current path passes the test. Tries the next simplification of the shortest failing path.
    fn complicate(&mut self) -> bool {
        self.advance()
    }
}
