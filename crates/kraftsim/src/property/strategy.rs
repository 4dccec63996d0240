//! A proptest strategy for [`UpgradePath`].

use proptest::prelude::any;
use proptest::strategy::{NewTree, Strategy, ValueTree as _};
use proptest::test_runner::TestRunner;
use upgrade::{Generator, UpgradePath};

use crate::upgrade::Shrinking;

/// Returns a strategy that generates paths with `generator`. Shrinking removes steps first, then faults and nodes. An invalid
/// generator configuration aborts the test.
pub fn upgrade_paths(generator: Generator) -> impl Strategy<Value = UpgradePath> + Clone {
    UpgradePaths(generator)
}

#[derive(Clone, Debug)]
struct UpgradePaths(Generator);

impl Strategy for UpgradePaths {
    type Tree = Shrinking<UpgradePath>;
    type Value = UpgradePath;

    fn new_tree(&self, runner: &mut TestRunner) -> NewTree<Self> {
        // A short seed is easier to type into `explore --seeds`.
        let seed = any::<u32>().new_tree(runner)?.current();
        let path = self
            .0
            .generate(seed.into())
            .map_err(|error| error.to_string())?;
        Ok(Shrinking::new(path, UpgradePath::simpler))
    }
}
