//! Tests upgrades of clusters with brokers. A path passes if the cluster ends as requested, or if a known bug (`causes`) explains why not.
#![cfg(feature = "full-tests")]

use std::collections::BTreeSet;

use kraftsim::Release;
use kraftsim::upgrade::{BrokerPath, BugOverrides, Path, Topology, broker_paths};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

#[test]
fn generated_paths_pass_in_every_topology() {
    let mut runner = TestRunner::deterministic();
    let mut topologies = BTreeSet::new();
    for seed in 0..24 {
        let path = broker_paths().new_tree(&mut runner).unwrap().current();
        topologies.insert((path.topology.is_combined, path.topology.brokers_first));
        let outcome = path.run(seed, &BugOverrides::default());
        assert!(
            outcome.is_as_requested() || !outcome.causes().is_empty(),
            "{outcome}"
        );
    }
    assert_eq!(topologies.len(), 4);
}

#[test]
fn a_broker_that_stays_fenced_fails_the_path() {
    let path = Path::builder(Release::V3_9_2)
        .roll(Release::V4_4_0)
        .build()
        .unwrap();
    let path = BrokerPath::new(path, Topology::of_brokers(2));
    assert!(path.run(1, &BugOverrides::default()).is_as_requested());
    let mut bugs = BugOverrides::default();
    bugs.with.push("MUTANT-HEARTBEAT-NOT-REPEATED".to_owned());
    let outcome = path.run(1, &bugs);
    assert!(
        !outcome.is_as_requested() && outcome.causes().is_empty(),
        "{outcome}"
    );
}
