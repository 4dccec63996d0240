//! Tests the attribution on jars without Java: the run of a model stands for that of a build, and a mutant for a patch.

use engine::judge::Judgement;
use engine::playback::{Sim, no_files};
use invariants::{Breach, Skip};
use records::NodeId;
use releases::KnownBug;

use super::*;

#[expect(clippy::disallowed_methods, reason = "a test reads its stored input")]
fn read(path: &str) -> String {
    let path = format!("{}/../../{path}.scenario", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).expect(&path);
    let lines = text.lines().filter(|line| {
        !["|", "expect", "#"]
            .iter()
            .any(|start| line.starts_with(start))
    });
    lines.map(|line| line.to_owned() + "\n").collect()
}

/// Runs a scenario with the observations that a run with real nodes makes.
fn observe(text: &str) -> Judgement {
    let (header, commands) = text.split_at(text.find("\nformat ").unwrap() + 1);
    let mut sim = Sim::begin(header).unwrap();
    sim.run.observer_mut().skip(Skip::RealNode);
    // A wait can fail after the violation.
    let _ = sim.enter(commands, &mut no_files);
    sim.judge()
}

/// The causes of each violation of `id`, from the observations alone.
fn observed_causes(text: &str, id: &str) -> Vec<Causes> {
    let judgement = observe(text);
    let summary = judgement.check_summary();
    let mut violations = summary.violations().to_vec();
    violations.retain(|violation| violation.id == id);
    assert!(!violations.is_empty(), "{id} holds in {text}");
    causes_on_jars(summary, None, &violations)
}

#[test]
fn an_observed_mechanism_names_its_bug() {
    for (path, id, bug) in [
        (
            "museum/CONFIG-OF-A-DELETED-TOPIC",
            "SNAP-3",
            KnownBug::CONFIG_OF_A_DELETED_TOPIC,
        ),
        (
            "museum/LOST-SCRAM-USERS",
            "SNAP-3",
            KnownBug::LOST_SCRAM_USERS,
        ),
        ("museum/MISSING-EPOCHS", "DUR-3", KnownBug::MISSING_EPOCHS),
        (
            "museum/VOTERS-AFTER-CHECKPOINT",
            "DUR-3",
            KnownBug::VOTERS_AFTER_CHECKPOINT,
        ),
        (
            "museum/VOTERS-AFTER-TRUNCATION",
            "DUR-3",
            KnownBug::VOTERS_AFTER_TRUNCATION,
        ),
        (
            "findings/elr-not-in-snapshot",
            "SNAP-3",
            KnownBug::ELR_NOT_IN_SNAPSHOT,
        ),
        (
            "findings/record-after-a-checkpoint",
            "BOOT-2",
            KnownBug::RECORD_AFTER_CHECKPOINT,
        ),
    ] {
        for causes in observed_causes(&read(&format!("simulations/{path}")), id) {
            assert_eq!(causes, [bug.id], "{path}");
        }
    }
}

#[test]
fn a_new_bug_with_the_symptom_of_a_known_one_has_no_cause() {
    for (mutant, id) in [
        ("MUTANT-RENOUNCED-STATE-STAYS", "BOOT-2"),
        ("MUTANT-VERSION-CHANGE-DROPS-USERS", "SNAP-3"),
    ] {
        let text = read(&format!("tests/scenarios/regressions/mutants/{mutant}"));
        assert_eq!(observed_causes(&text, id).concat(), [""; 0], "{mutant}");
    }
}

/// The causes of `violation`, if a build of 4.4.0 has shown it in this scenario, and the run has observed nothing.
fn causes_on_model(text: &str, violation: &Violation) -> Causes {
    let scenario = scenario::parse(&format!("release 4.4.0+jars\n{text}")).unwrap();
    let (summary, options, files) = Default::default();
    let inputs = ScenarioInputs::new(&scenario, &options, &files);
    causes_on_jars(&summary, Some(inputs), std::slice::from_ref(violation)).concat()
}

fn first_violation(text: &str) -> Violation {
    observe(text).check_summary().violations()[0].clone()
}

#[test]
fn the_model_names_a_cause_only_for_the_same_node_and_subject() {
    let text = read("simulations/museum/KAFKA-21252");
    let violation = first_violation(&text);
    assert_eq!(causes_on_model(&text, &violation), ["KAFKA-21252"]);

    let on_another_node = Violation {
        node: Some(NodeId(2)),
        ..violation.clone()
    };
    let breach = Breach::ReplicationFactorMismatch {
        topic: "orders".to_owned(),
        found: 2,
        expected: 3,
    };
    let with_another_value = Violation {
        breach,
        ..violation
    };
    for other in [on_another_node, with_another_value] {
        assert_eq!(causes_on_model(&text, &other), [""; 0], "{other}");
    }
}

#[test]
fn the_offset_of_a_differing_record_may_differ_from_the_model_but_not_the_record() {
    let text = read("simulations/museum/LOST-SCRAM-USERS");
    let modelled = first_violation(&text);
    let on_jars = |difference: &str| {
        let (offset, difference) = (9_999, difference.to_owned());
        let breach = Breach::RecordDiffers { offset, difference };
        Violation {
            breach,
            ..modelled.clone()
        }
    };
    let record = modelled.difference.as_deref().unwrap();
    assert_eq!(
        causes_on_model(&text, &on_jars(record)),
        ["LOST-SCRAM-USERS"]
    );
    let other_record = on_jars(&format!("{record}, and another"));
    assert_eq!(causes_on_model(&text, &other_record), [""; 0]);
}

#[test]
fn each_build_is_replaced_by_its_base_release() {
    let parse = |text: &str| scenario::parse(text).unwrap();
    let text = "controllers 1\nrelease 4.3.1+jars\nformat 1 with 4.4.0+jars2\nat 1s start 1 on 4.4.0+jars\n";
    let modelled = "controllers 1\nrelease 4.3.1\nformat 1 with 4.4.0\nat 1s start 1 on 4.4.0\n";
    assert_eq!(without_jars(&parse(text)), Some(parse(modelled)));
}
