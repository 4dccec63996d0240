//! Tests the library against Kafka's published jars. The environment variable `JARS_4_4_0` holds the path of their directory.

use std::num::NonZeroU8;
use std::time::Duration;

use kraftsim::judge::Policy;
use kraftsim::property::{self, Checker, UpgradePath};
use kraftsim::{Action, Cluster, Error, Jars, QuorumKind, Release, State, Target};

#[test]
fn a_directory_without_jars_is_an_error() {
    assert!(Jars::open(tempfile::tempdir().unwrap()).is_err());
}

#[test]
fn jars_are_usable_until_dropped() {
    let open = || Jars::open(std::env::var_os("JARS_4_4_0").unwrap()).unwrap();
    let jars = open();
    let scenario = "version 3\ncontrollers 1\nformat 1\nstart 1\nrun until working within 10s\n";
    assert!(jars.judge(scenario).unwrap().passed());
    let failing_scenario = format!("{scenario}expect down 1\n");
    assert!(!jars.judge(&failing_scenario).unwrap().passed());
    assert!(jars.judge(&format!("release 4.3.1\n{scenario}")).is_err());

    let mut cluster = Cluster::strict(1, 3, QuorumKind::Dynamic).unwrap();
    cluster.format("all", Release::V4_3_1).unwrap();
    cluster.start("all", Release::V4_3_1).unwrap();
    cluster
        .wait_until(State::Working, Duration::from_secs(20))
        .unwrap();
    cluster.apply(Action::Roll(jars.release())).unwrap();
    let judgement = cluster.judge(Policy::default());
    assert!(judgement.passed(), "{judgement}");
    assert!(
        judgement
            .checks()
            .skipped()
            .any(|skip| skip == invariants::Skip::RealNode)
    );
    // Two sets of jars cannot share a release name in one cluster, so the second needs a number (`4.4.0+jars2`).
    let other_jars = open();
    assert!(cluster.bind(other_jars.release()).is_err());
    cluster
        .bind(other_jars.numbered(NonZeroU8::new(2).unwrap()).release())
        .unwrap();

    // Kafka 4.4.0 keeps the config of a deleted topic, which violates invariant SNAP-3. Find a seed whose random requests delete a topic.
    let first_failure = (1..100).find_map(|seed| {
        let builder = UpgradePath::builder(Release::V4_3_1).seed(seed);
        let path = builder.roll(jars.release()).finalize().build().unwrap();
        match Checker::strict().check(&path) {
            Err(property::Error::Failed(verdict)) => Some((path, verdict)),
            _ => None,
        }
    });
    let (path, verdict) = first_failure.expect("some path shows the bug of 4.4.0");
    let mut checker = Checker::strict().accept_signature("LOG-1/other");
    assert!(checker.check(&path).is_err());
    for failure in verdict.judgement.failures() {
        assert_eq!(failure.violation.id, "SNAP-3");
        checker = checker.accept_signature(&kraftsim::signature(&failure.violation));
    }
    assert_eq!(checker.check(&path).unwrap().steps.len(), 3);
    let result = checker.clone().with_bug("KAFKA-20247").check(&path);
    assert!(matches!(result, Err(property::Error::InvalidArgument(_))));

    drop(jars);
    assert!(matches!(
        cluster.apply(Action::Crash(Target::Leader)),
        Err(Error::Failed(_))
    ));
    assert!(!cluster.judge(Policy::default()).passed());
    assert!(matches!(
        checker.check(&path),
        Err(property::Error::DriverFailed(_))
    ));
}
