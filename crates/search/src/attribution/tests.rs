use std::cell::Cell;
use std::collections::BTreeSet;

use invariants::CheckSummary;
use invariants::Symptom::{self, *};
use node::ExitReason;

use super::*;

fn run(symptoms: &[Symptom], events: u64) -> Evidence {
    let failure = |symptom: &Symptom| Failure {
        id: "LIVE-3",
        symptom: *symptom,
        exit: (*symptom == ProcessExits).then_some(ExitReason::BatchTooLarge),
        label: String::new(),
    };
    Evidence {
        failures: symptoms
            .iter()
            .map(|symptom| (failure(symptom), Time::from_secs(5)))
            .collect(),
        events,
        stuck_at: None,
    }
}

/// Returns the symptom of a run. Its argument, `has(id)`, tells whether the run has the bug `id`.
type SymptomFn = fn(&dyn Fn(&str) -> bool) -> Option<Symptom>;

struct MockRun {
    bugs: Vec<&'static str>,
    symptom_of: SymptomFn,
    mutants: Vec<&'static str>,
    stuck_at: Option<Time>,
    other_schedule_symptom: Option<Symptom>,
    /// Whether other schedules give the original symptom instead of `other_schedule_symptom`.
    recurs: bool,
    /// The symptom with which this bug first violates another invariant.
    earlier_failure: Option<(&'static str, Symptom)>,
    preconditions: BTreeSet<Precondition>,
    /// Whether the failure needs the injected change.
    needs_addition: bool,
    summary: CheckSummary,
    /// Whether every rerun has the events of the original.
    keeps_schedule: bool,
    rerun_count: Cell<usize>,
}

impl MockRun {
    fn new(bugs: &[&'static str], symptom_of: SymptomFn) -> Self {
        MockRun {
            bugs: bugs.to_vec(),
            symptom_of,
            mutants: Vec::new(),
            stuck_at: None,
            other_schedule_symptom: None,
            recurs: false,
            earlier_failure: None,
            preconditions: BTreeSet::new(),
            needs_addition: false,
            summary: CheckSummary::default(),
            keeps_schedule: false,
            rerun_count: Cell::new(0),
        }
    }

    fn causes(&self) -> BTreeSet<&'static str> {
        let mut first = self.rerun(&[], None).unwrap().evidence;
        if !self.keeps_schedule {
            first.events = 7;
        }
        self.rerun_count.set(0);
        causes(self, &first).remove(0).into_iter().collect()
    }
}

impl Rerunnable for MockRun {
    fn may_reach(&self, bug: &KnownBug) -> bool {
        self.bugs.contains(&bug.id)
    }

    fn additions(&self) -> Vec<&'static str> {
        let addition = self.needs_addition.then_some(ADDITION);
        self.mutants.iter().copied().chain(addition).collect()
    }

    fn mutants(&self) -> Vec<&'static str> {
        self.mutants.clone()
    }

    fn rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Rerun> {
        let has = |id: &str| {
            (self.bugs.contains(&id) || self.mutants.contains(&id)) && !without.contains(&id)
        };
        let original_symptom = (self.symptom_of)(&has).filter(|_| !without.contains(&ADDITION));
        let symptom = if schedule.is_none() || self.recurs {
            original_symptom
        } else {
            self.other_schedule_symptom
        };
        self.rerun_count.update(|count| count + 1);
        let extra_events = if self.keeps_schedule {
            0
        } else {
            without.len() as u64
        };
        let mut evidence = run(symptom.as_slice(), 9 + extra_events);
        if let Some((_, symptom)) = self.earlier_failure.filter(|(bug, _)| has(bug)) {
            let (mut earlier, _) = run(&[symptom], 0).failures.remove(0);
            earlier.id = "Y-1";
            evidence.failures.push((earlier, Time::from_secs(1)));
        }
        evidence.stuck_at = self.stuck_at;
        Some(Rerun::new(evidence, &self.summary))
    }

    fn preconditions_of(&self, _: &Failure, _: Time) -> BTreeSet<Precondition> {
        self.preconditions.clone()
    }

    fn observations(&self) -> &CheckSummary {
        &self.summary
    }
}

const ADDITION: &str = "an injected change";

// The ids of three known bugs.
const A: &str = "MISSING-EPOCHS";
const B: &str = "RECORD-AFTER-CHECKPOINT";
const C: &str = "ABORTED-RECORDS";

#[test]
fn several_bugs_are_reported_whether_they_act_together_or_alone() {
    let both = BTreeSet::from([A, B]);
    let causes = |symptom_of: SymptomFn| MockRun::new(&[A, B, C], symptom_of).causes();
    assert_eq!(causes(|has| has(A).then_some(ImageDiffers)), [A].into());
    assert_eq!(
        causes(|has| (has(A) && has(B)).then_some(ImageDiffers)),
        both
    );
    assert_eq!(
        causes(|has| (has(A) || has(B)).then_some(ImageDiffers)),
        both
    );
    let one_hides_the_other: SymptomFn = |has| {
        has(A)
            .then_some(LogsDiffer)
            .or(has(B).then_some(NodeBehind))
    };
    assert_eq!(causes(one_hides_the_other), both);
}

#[test]
fn bugs_that_change_nothing_together_are_not_tried_one_by_one() {
    let attribute = |symptom_of: SymptomFn| {
        let mut run = MockRun::new(&[A, B, C], symptom_of);
        run.keeps_schedule = true;
        (run.causes(), run.rerun_count.get())
    };
    // One rerun has all three fixes, and the other has none.
    assert_eq!(attribute(|_| Some(ImageDiffers)), ([].into(), 2));
    assert_eq!(
        attribute(|has| has(B).then_some(ImageDiffers)).0,
        [B].into()
    );
}

#[test]
fn no_fix_is_credited_for_a_failure_that_an_unchanged_rerun_lacks() {
    let without_failure = MockRun::new(&[A, B, C], |_| None);
    assert!(causes(&without_failure, &run(&[ImageDiffers], 7))[0].is_empty());
}

#[test]
fn a_failure_is_new_unless_all_attribution_criteria_hold() {
    let is_new = |simulation: MockRun| simulation.causes().is_empty();
    let known = || MockRun::new(&[A], |has| has(A).then_some(ImageDiffers));
    assert!(!is_new(known()));
    assert!(
        is_new(MockRun::new(&[A], |has| has(A).then_some(TwoLeaders))),
        "an unusual symptom vanished only once"
    );
    assert!(
        is_new(MockRun::new(&[A, B], |_| Some(ImageDiffers))),
        "the failure persists after the fixes"
    );
    let masking_bug: SymptomFn = |has| Some(if has(A) { ImageDiffers } else { TwoLeaders });
    assert!(
        is_new(MockRun::new(&[A, B], masking_bug)),
        "the failure masked an unknown failure"
    );
    assert!(is_new(MockRun {
        stuck_at: Some(Time::from_secs(1)),
        ..known()
    }));
    let needs_mutant: SymptomFn = |has| (has(A) && has("MUTANT")).then_some(ImageDiffers);
    assert!(is_new(MockRun {
        mutants: vec!["MUTANT"],
        symptom_of: needs_mutant,
        ..known()
    }));
    let delay_bug = || {
        MockRun::new(&["KAFKA-14145"], |has| {
            has("KAFKA-14145").then_some(NodeBehind)
        })
    };
    assert!(!is_new(delay_bug()));
    assert!(
        is_new(MockRun {
            other_schedule_symptom: Some(NodeBehind),
            ..delay_bug()
        }),
        "the failure disappeared by coincidence"
    );
}

#[test]
fn a_finding_is_the_cause_only_if_its_preconditions_hold_without_injected_bugs() {
    let mut simulation = MockRun::new(&[], |_| Some(ProcessExits));
    assert!(simulation.causes().is_empty());
    simulation.preconditions.insert(Precondition::SmallSegments);
    assert_eq!(simulation.causes(), ["batch-larger-than-a-segment"].into());
    simulation.needs_addition = true;
    assert!(simulation.causes().is_empty());
}

#[test]
fn a_common_symptom_is_new_if_other_schedules_have_it_without_known_bugs() {
    let causes = |symptom_of: SymptomFn, other_schedule_symptom| {
        let simulation = MockRun {
            other_schedule_symptom,
            ..MockRun::new(&[B], symptom_of)
        };
        simulation.causes()
    };
    let lucky: SymptomFn = |has| has(B).then_some(NodeBehind);
    assert_eq!(causes(lucky, None), [B].into());
    assert_eq!(causes(lucky, Some(NodeBehind)), [].into());
}

#[test]
fn an_unlisted_symptom_is_attributed_unless_a_mutant_causes_it() {
    for (recurs, earlier_failure) in [(true, None), (false, Some((A, EpochsIncomplete)))] {
        let causes = |symptom_of: SymptomFn| {
            MockRun {
                recurs,
                earlier_failure,
                mutants: vec!["MUTANT"],
                ..MockRun::new(&[A, B], symptom_of)
            }
            .causes()
        };
        assert_eq!(causes(|has| has(A).then_some(TwoLeaders)), [A].into());
        assert!(causes(|_| Some(TwoLeaders)).is_empty());
        assert!(causes(|has| (has(A) && has("MUTANT")).then_some(TwoLeaders)).is_empty());
        assert!(causes(|has| (has(A) || has("MUTANT")).then_some(TwoLeaders)).is_empty());
    }
}

#[test]
fn a_later_failure_is_a_consequence_only_of_damage_that_can_lead_to_it() {
    const SCRAM: &str = "LOST-SCRAM-USERS";
    const RESIGNS: &str = "KAFKA-13503";
    let is_named = |bug, earlier, symptom_of: SymptomFn, recurs| {
        let simulation = MockRun {
            earlier_failure: Some((bug, earlier)),
            recurs,
            ..MockRun::new(&[bug], symptom_of)
        };
        simulation.causes() == [bug].into()
    };
    let wrong_response: SymptomFn = |has| has(SCRAM).then_some(WrongResponse);
    assert!(is_named(SCRAM, ImageDiffers, wrong_response, false));
    let two_leaders: SymptomFn = |has| has(SCRAM).then_some(TwoLeaders);
    assert!(!is_named(SCRAM, ImageDiffers, two_leaders, false));
    // A resignation damages nothing, so only control runs can show that it blocks progress.
    let no_progress: SymptomFn = |has| has(RESIGNS).then_some(NoProgress);
    assert!(!is_named(RESIGNS, UnexpectedError, no_progress, false));
    assert!(is_named(RESIGNS, UnexpectedError, no_progress, true));
}
