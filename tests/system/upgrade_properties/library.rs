//! Tests the upgrade path builder, the checker and the proptest strategy of `kraftsim::property`.

use kraftsim::Release::{V3_7_2, V3_9_2, V4_0_2, V4_4_0};
use kraftsim::property::{
    Brokers, Checker, Error, Fault, Generator, Step, Unsupported, UpgradePath, upgrade_paths,
};
use kraftsim::{Invariant, Logs, NodeId, Observation, Observed, QuorumKind};
use proptest::test_runner::{TestError, TestRunner};

/// A deliberate bug that the simulated controller can be run with.
const MUTANT: &str = "MUTANT-UPGRADE-WITHOUT-MIN-ISR";

/// A custom invariant that counts elections, and fails on the second.
#[derive(Clone, Debug)]
struct SingleElection(u32);

impl Invariant for SingleElection {
    fn id(&self) -> &'static str {
        "OWN-1"
    }

    fn sentence(&self) -> &'static str {
        "There is one election."
    }

    fn source(&self) -> &'static str {
        "this test"
    }

    fn observe(&mut self, _: &Logs, observation: &Observation<'_>) -> Result<(), String> {
        self.0 += u32::from(matches!(observation.what, Observed::Leads(_))); // `Leads`: a replica became the leader.
        if self.0 > 1 {
            Err("a second leader was elected".to_owned())
        } else {
            Ok(())
        }
    }
}

#[test]
fn the_strategy_shrinks_an_injected_bug() {
    let checker = Checker::accepting_known_hazards().with_bug(MUTANT);
    let result = TestRunner::deterministic()
        .run(&upgrade_paths(Generator::new([V3_9_2], [V4_4_0])), |path| {
            Ok(checker.check(&path).map(drop)?)
        });
    let Err(TestError::Fail(_, path)) = result else {
        panic!("{result:?}");
    };
    assert!(
        path.steps().len() <= 3 && path.setup().voters == 1,
        "{path}"
    );
}

#[test]
fn a_path_shrinks_for_a_custom_invariant() {
    let path = UpgradePath::builder(V3_9_2)
        .brokers(Brokers::Combined)
        .roll(V4_4_0)
        .with_fault(Fault::Pause)
        .finalize()
        .build()
        .unwrap();
    Checker::strict().check(&path).unwrap();
    let Err(Error::Failed(verdict)) = Checker::accepting_known_hazards()
        .with_invariant(SingleElection(0))
        .check_and_shrink(&path)
    else {
        panic!("{path}");
    };
    assert_eq!(
        (verdict.path.steps().len(), verdict.path.setup().brokers),
        (1, Brokers::None)
    );
    assert_eq!(verdict.decisive_violation().unwrap().violation.id, "OWN-1");
}

#[test]
fn an_unsupported_step_is_an_error() {
    let from_3_9 = || UpgradePath::builder(V3_9_2);
    let dynamic = from_3_9().quorum(QuorumKind::Dynamic);
    for (builder, step_number, expected) in [
        (
            from_3_9()
                .roll(V4_4_0)
                .finalize()
                .downgrade("metadata.version", "3.9"),
            3,
            Unsupported::LossyDowngrade,
        ),
        (
            from_3_9().roll(V4_0_2).upgrade("kraft.version", "1"),
            2,
            Unsupported::ReleaseTooOld(V4_0_2),
        ),
        (
            from_3_9().step(Step::AddController),
            1,
            Unsupported::StaticQuorum,
        ),
        (
            dynamic.step(Step::RetireController(NodeId(4))),
            1,
            Unsupported::NotRemovable(NodeId(4)),
        ),
        (
            from_3_9()
                .roll(V4_4_0)
                .step(Step::ReplaceController(NodeId(1)))
                .roll(V3_9_2),
            3,
            Unsupported::NewerFormat,
        ),
    ] {
        let result = builder.build();
        assert!(
            matches!(result, Err(Error::UnsupportedStep { step, reason }) if (step, reason) == (step_number, expected)),
            "{result:?}"
        );
    }
    let dynamic = Generator::new([V3_7_2], [V4_4_0]).quorum(QuorumKind::Dynamic);
    assert!(matches!(
        dynamic.generate(1),
        Err(Error::UnsupportedCluster(_))
    ));
    assert!(matches!(
        Generator::new([V4_4_0], [V3_9_2]).generate(1),
        Err(Error::NoUpgrade)
    ));
    let strict = Checker::strict;
    for checker in [
        strict().with_bug("MUTANT-X"),
        strict().accept("x"),
        strict().with_bug(MUTANT).without_bug(MUTANT),
    ] {
        assert!(matches!(
            checker.check(&from_3_9().build().unwrap()),
            Err(Error::InvalidArgument(_))
        ));
    }
}

#[test]
fn a_config_request_may_share_the_batch_that_enables_elr() {
    let text = "version 5\nenvironment ideal\ncontrollers 1\nformat 1 metadata-version 4.0-IV3\nstart 1\nrun 2s\nalter-config cluster set log.retention.ms 1000\n\
                upgrade-feature eligible.leader.replicas.version 1\nrun 1s\n";
    assert!(kraftsim::judge(text).unwrap().passed());
    assert!(
        !kraftsim::judge(&text.replace("format", &format!("with {MUTANT}\nformat")))
            .unwrap()
            .passed()
    );
}
