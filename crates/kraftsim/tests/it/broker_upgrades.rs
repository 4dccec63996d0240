//! Tests upgrades of clusters with brokers.
#![cfg(feature = "full-tests")]

use kraftsim::Release;
use kraftsim::property::{Brokers, Checker, Error, UpgradePath};

#[test]
fn a_broker_that_stays_fenced_fails_the_path() {
    let path = UpgradePath::builder(Release::V3_9_2).roll(Release::V4_4_0);
    let path = path.brokers(Brokers::Separate(2)).build().unwrap();
    let checker = Checker::accepting_known_hazards();
    checker.check(&path).unwrap();
    let result = checker
        .with_bug("MUTANT-HEARTBEAT-NOT-REPEATED")
        .check(&path);
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}
