use engine::playback::{self, Options};
use records::NodeId;
use releases::Release;
use scenario::parse;

use super::{OutcomeKind, Path, PathStep, Scope, Table, UnsupportedOperation, run};
use rehearse::{NodeChanges, RollOrder, Step};

#[test]
fn an_exported_scenario_replays_with_the_same_hash() {
    for (seed, scope) in
        (1..=12).flat_map(|seed| [(seed, Scope::Supported), (seed, Scope::WITH_UNSUPPORTED)])
    {
        let outcome = run(&Path::generate(seed, scope), seed);
        let text = outcome.scenario().to_string();
        let scenario = parse(&text).expect("the exported scenario should parse");
        let replayed = playback::run(&scenario, &Options::default(), &mut |_| {
            unreachable!("the scenario refers to no file")
        });
        let replayed = replayed.expect("the exported scenario should run");
        assert_eq!(replayed.hash, outcome.rehearsal.hash, "seed {seed}: {text}");
    }
}

#[test]
fn simpler_paths_are_smaller_and_stay_supported() {
    let text_len = |path: &Path| path.to_string().len();
    for seed in 0..200 {
        let path = Path::generate(seed, Scope::Supported);
        assert_eq!(path.expected_state().1, None, "{path}");
        for simpler in path.simpler() {
            assert_eq!(simpler.expected_state().1, None, "{simpler}");
            assert!(text_len(&simpler) <= text_len(&path), "{simpler} of {path}");
        }
    }
}

#[test]
fn simpler_paths_do_not_roll_removed_nodes() {
    let mut path = Path::generate(1, Scope::Supported);
    (path.voters, path.observers) = (3, 0);
    let roll = |order: &[NodeId]| PathStep {
        step: Step::Roll(NodeChanges::default(), RollOrder::Given(order.to_vec())),
        trouble: None,
    };
    let nodes = path.nodes();
    *path.steps_mut() = vec![roll(&nodes), roll(&nodes[2..])];
    let simpler = path.simpler().into_iter().find(|path| path.voters == 1);
    assert_eq!(simpler.unwrap().steps(), [roll(&nodes[..1])]);
}

#[test]
fn display_labels_are_separate_from_stored_names() {
    let texts = |kind: OutcomeKind| [kind.name(), kind.label()];
    assert_eq!(
        texts(OutcomeKind::AS_REQUESTED),
        ["as asked", "as requested"]
    );
    assert_eq!(
        texts(OutcomeKind::NOT_AS_REQUESTED),
        ["not as asked", "not as requested"]
    );
    assert_eq!(texts(OutcomeKind::NoLeader), ["no leader"; 2]);
    assert_eq!(
        UnsupportedOperation::MajorityLost.name(),
        "formats a majority of the voters anew"
    );
    assert_eq!(
        UnsupportedOperation::MajorityLost.description(),
        "reformats a majority of the voters"
    );
    let table = Table::default().to_string();
    assert!(
        table.contains("| as requested |") && !table.contains("anew"),
        "{table}"
    );
}

#[test]
fn an_unsupported_operation_is_reported() {
    let is_removal = |entry: &PathStep| matches!(entry.step, Step::RemoveVoter(_));
    let example = (0..200).find_map(|seed| {
        let path = Path::generate(seed, Scope::WITH_UNSUPPORTED);
        let is_wanted = path.expected_state().1 == Some(UnsupportedOperation::StaticVoters);
        (is_wanted && path.steps().last().is_some_and(is_removal)).then_some((seed, path))
    });
    let (seed, path) = example.expect("some path ends with the removal of a static voter");
    let outcome = run(&path, seed);
    assert_eq!(outcome.kind(), OutcomeKind::Refused, "{outcome}");
}

/// KAFKA-20839 occurs if newly elected leaders are isolated from the network, on a release that has the bug.
#[test]
fn a_known_bug_is_reported_as_the_cause() {
    let outcome = run(
        &Path::generate(SEED_OF_KAFKA_20839, Scope::Supported),
        SEED_OF_KAFKA_20839,
    );
    assert_eq!(outcome.kind(), OutcomeKind::Violated, "{outcome}");
    assert_eq!(outcome.known_bugs(), ["KAFKA-20839"]);
}

const SEED_OF_KAFKA_20839: u64 = 633;

#[test]
fn a_start_needs_a_known_node_and_adds_its_release() {
    use releases::Release::{V4_3_1, V4_4_0};
    let path = |id| {
        Path::builder(V4_3_1)
            .step(Step::Start(records::NodeId(id), V4_4_0))
            .build()
    };
    assert!(matches!(path(9), Err(super::PathError::UnknownNode { .. })));
    assert!(path(workload::FIRST_BROKER).is_ok());
    assert!(path(1).is_ok_and(|path| path.releases().contains(&V4_4_0)));
}

#[test]
fn only_the_profile_counts_a_lower_group_version_as_unsupported() {
    use crate::expected::{Downgrades, ExpectedState};
    let lower = |downgrades| {
        let mut state = ExpectedState::initial(crate::Setup::new(Release::V4_4_0), downgrades);
        state.set_level("group.version", 0, false)
    };
    assert_eq!(lower(Downgrades::Lossless), Ok(()));
    let step = Step::UpdateFeature {
        feature: "group.version".to_owned(),
        level: 0,
        change: scenario::action::UpgradeType::Downgrade,
    };
    let path = Path::builder(Release::V4_4_0).step(step).build().unwrap();
    let (state, unsupported) = path.expected_state();
    assert_eq!(unsupported, Some(UnsupportedOperation::Downgrade));
    assert_eq!(state.facts.level("group.version"), 0);
}
