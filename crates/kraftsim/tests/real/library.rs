//! The library on Kafka's published jars, whose directory is in `JARS_4_4_0`.

use std::num::NonZeroU8;
use std::time::Duration;

use kraftsim::judge::Policy;
use kraftsim::property::{Checker, Generator, UpgradePath};
use kraftsim::{Action, Cluster, Error, Jars, QuorumKind, Release, State, Target};

#[test]
fn a_directory_without_jars_is_an_error() {
    assert!(Jars::open(tempfile::tempdir().unwrap()).is_err());
}

#[test]
fn jars_run_for_as_long_as_their_owner_lives() {
    let open = || Jars::open(std::env::var_os("JARS_4_4_0").unwrap()).unwrap();
    let jars = open();
    let scenario = "version 3\ncontrollers 1\nformat 1\nstart 1\nrun until working within 10s\n";
    assert!(jars.judge(scenario).unwrap().passed());
    assert!(
        !jars
            .judge(&format!("{scenario}expect down 1\n"))
            .unwrap()
            .passed()
    );
    assert!(jars.judge(&format!("release 4.3.1\n{scenario}")).is_err());

    let mut cluster = Cluster::new(1, 3, QuorumKind::Dynamic).unwrap();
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
    let other = open();
    assert!(cluster.bind(other.release()).is_err());
    cluster
        .bind(other.numbered(NonZeroU8::new(2).unwrap()).release())
        .unwrap();

    let path = UpgradePath::builder(Release::V4_3_1)
        .roll(jars.release())
        .finalize()
        .build()
        .unwrap();
    Checker::strict().check(&path).unwrap();
    let generated = Generator::new([Release::V4_3_1], [jars.release()])
        .generate(1)
        .unwrap();
    Checker::accepting_known_hazards()
        .check(&generated)
        .unwrap();

    drop(jars);
    assert!(matches!(
        cluster.apply(Action::Crash(Target::Leader)),
        Err(Error::Failed(_))
    ));
    assert!(!cluster.judge(Policy::default()).passed());
    assert!(Checker::accepting_known_hazards().check(&path).is_err());
}
