use determinism::Time;
use invariants::{Breach, Invariants, StrictProperty};
use records::NodeId;

use super::*;

const BUG: &str = "MISSING-EPOCHS";
const OTHER_BUG: &str = "KAFKA-20839";

/// A run with one violation that has these causes.
fn judged(accepted: AcceptedBugs, causes: &[&'static str], injected: &[String]) -> Judgement {
    let mut run = Invariants::strict();
    let breach = Breach::HighWatermarkDecreased { from: 2, to: 1 };
    run.report(Time::ZERO, NodeId(1), StrictProperty::EffectsMatch, breach);
    let mut judgement = Judgement::new(run.check_summary(), Policy::for_random_runs(accepted));
    judgement.attribute(Status::Failed, injected, |_| vec![causes.to_vec()]);
    judgement
}

#[test]
fn acceptance_decides_the_status_and_never_the_result() {
    for (accepted, is_accepted) in [
        (AcceptedBugs::All, true),
        (AcceptedBugs::named(["missing-epochs", "20839"]), true),
        (AcceptedBugs::named([BUG]), false),
        (AcceptedBugs::NONE, false),
    ] {
        let judgement = judged(accepted, &[BUG, OTHER_BUG], &[]);
        assert_eq!(judgement.result(), RunResult::KnownBug);
        assert_eq!(judgement.passed(), is_accepted);
    }
}

#[test]
fn an_unknown_or_injected_cause_fails_whatever_is_accepted() {
    for (causes, injected) in [
        (&[][..], vec![]),
        (&[BUG, OTHER_BUG], vec!["20839".to_owned()]),
    ] {
        let judgement = judged(AcceptedBugs::All, causes, &injected);
        assert_eq!(judgement.result(), RunResult::Failed);
        assert!(!judgement.passed());
    }
}

#[test]
fn only_the_named_bugs_are_accepted() {
    for bug in releases::KNOWN_BUGS {
        let other = if bug.id == BUG { OTHER_BUG } else { BUG };
        for (accepted, expected) in [
            (AcceptedBugs::default(), Acceptance::NotAccepted),
            (AcceptedBugs::named([other]), Acceptance::NotAccepted),
            (AcceptedBugs::named([bug.id]), Acceptance::Explicitly),
        ] {
            let bugs = judged(accepted, &[bug.id], &[]).known_bugs();
            assert_eq!(bugs.iter().collect::<Vec<_>>(), [(bug.id, expected)]);
        }
    }
}

#[test]
fn names_add_to_the_lines_of_a_scenario_and_none_replaces_them() {
    let policy = Policy::of(&scenario::parse("accept missing-epochs\ncontrollers 1\n").unwrap());
    let with = |name| {
        let option = Some(AcceptedBugs::named([name]));
        policy.clone().accepting(option).accepted
    };
    assert_eq!(with(OTHER_BUG), AcceptedBugs::named([BUG, OTHER_BUG]));
    assert_eq!(with("none"), AcceptedBugs::NONE);
}

#[test]
fn a_batch_succeeds_only_if_it_is_complete_and_all_that_is_wrong_is_accepted() {
    let known = judged(AcceptedBugs::NONE, &[BUG], &[]).kind();
    let mut batch = Batch::default();
    assert_eq!(batch.conclusion(), Conclusion::NoVerdict);
    for (seed, kind) in [(9, known.clone()), (4, known), (1, RunKind::default())] {
        batch.add(seed, kind);
    }
    let groups = batch.failures().into_values();
    let groups: Vec<_> = groups.map(|group| (group.count, group.example)).collect();
    assert_eq!(groups, [(2, 4)]);
    let end = |batch: &Batch<u64>| (batch.conclusion(), batch.result());
    let (known_bug, failed) = (Some(RunResult::KnownBug), Some(RunResult::Failed));
    assert_eq!(end(&batch), (Conclusion::Failure, known_bug));
    batch.accept(&AcceptedBugs::All);
    assert_eq!(end(&batch), (Conclusion::Success, known_bug));
    batch.doubts.insert(Doubt::Unchecked);
    assert_eq!(end(&batch), (Conclusion::NoVerdict, None));
    batch.is_incomplete = true;
    assert_eq!(end(&batch), (Conclusion::Incomplete, None));
    let injected = judged(AcceptedBugs::All, &[BUG], &[BUG.to_owned()]);
    batch.add(2, injected.kind());
    batch.accept(&AcceptedBugs::All);
    assert_eq!(end(&batch), (Conclusion::Failure, failed));
}
